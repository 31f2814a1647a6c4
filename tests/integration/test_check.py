"""Recorded clients of a real venue under real kills, judged afterwards by `oms check`."""

import asyncio
import json
import random
import re

import pytest
from typer.testing import CliRunner

from oms.admin.samples import SYMBOLS
from oms.check import log_source
from oms.check.history import SUFFIX, Recorder
from oms.check.judge import check
from oms.cli.main import app
from oms.client.aio import AsyncClient
from tests.support.page_examples import assert_same_output, shown_command

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

CLIENTS = 4
SYMBOL = SYMBOLS[0]
ORDERS = 250  # of each client, between two faults
PATIENCE_S = 30.0


async def trade(client, price, draw):
    """Orders that meet each other, a few at a time; some are canceled or replaced."""
    for _ in range(ORDERS // 5):
        orders = [
            client.enter(SYMBOL, draw.choice(("BUY", "SELL")), draw.randint(1, 50), price)
            for _ in range(5)
        ]
        for order in orders:
            await order.outcome(timeout=PATIENCE_S)
        if orders[0].is_open and draw.random() < 0.5:
            client.cancel(orders[0])
        if orders[1].is_open and draw.random() < 0.5:
            client.replace(orders[1], draw.randint(1, 60), price)


async def play(venue, config, users, histories, seed):
    """Kill the leader, then a gateway, under load."""
    draw = random.Random(seed)
    loop = asyncio.get_running_loop()
    price = config.instruments[0].reference_price
    recorders = [Recorder(histories / f"{one.user}{SUFFIX}", one.user) for one in users]
    clients = [
        await AsyncClient.connect(
            venue.gateway_addresses, one.user, one.password, recorder=recorder
        )
        for one, recorder in zip(users, recorders, strict=True)
    ]
    leader = await loop.run_in_executor(None, venue.leader)
    assert leader is not None
    for victim in (leader, venue.folder.venue.gateways[0].name):
        trading = [asyncio.create_task(trade(client, price, draw)) for client in clients]
        await asyncio.sleep(0.2)
        assert venue.kill(victim)
        await asyncio.gather(*trading)
        venue.start_node(victim)
    for client in clients:
        await client.query_account()
        await client.close()
    for recorder in recorders:
        recorder.close()


def assert_the_manual_shows_the_verdict(histories, data):
    """The totals and the duration vary, but the number of each violation is compared."""
    arguments, shown = shown_command("docs/proof.md", "Checking client histories")
    paths = {"histories/": str(histories), "DATA": str(data)}
    done = CliRunner().invoke(app, [paths.get(word, word) for word in arguments])
    totals = r"[\d,.]+(?= (histories|sessions|messages|orders|entries|commands|s\n))"
    printed = re.sub(r"(?m)^[\d,]+ orders? ha(s|ve) no response;.*\n", "", done.stdout)
    # Earlier tests may have entered links at the shared venue.
    printed = re.sub(r"(?m)^[\d,]+ links in the log were checked\n", "", printed)
    assert_same_output(shown, printed, totals)


def test_clients_of_a_venue_under_kills_have_nothing_to_complain_of(
    venue, config, new_user, seed, tmp_path
):
    """What they wrote down agrees with the log, and does not with a log that lacks an entry."""
    histories = tmp_path / "histories"
    histories.mkdir()
    users = [new_user() for _ in range(CLIENTS)]
    begun = venue.wait_equal()[0].applied_index
    asyncio.run(play(venue, config, users, histories, seed))
    venue.stop()
    done = CliRunner().invoke(app, ["check", str(histories), str(venue.folder.path), "--json"])
    assert done.exit_code == 0, (seed, done.output)
    verdict = json.loads(done.stdout)
    assert verdict["acknowledged"] + verdict["unknown_resolved"] > ORDERS
    assert (verdict["histories"], verdict["incomplete"]) == (CLIENTS, 0)
    assert_the_manual_shows_the_verdict(histories, venue.folder.path)
    log = dict(log_source.entries(log_source.choose(venue.folder.path)))
    third = (max(log) - begun) // 3
    middle = [log_index for log_index in log if begun + third < log_index < begun + 2 * third]
    del log[max(middle, key=lambda log_index: len(log[log_index]))]
    (tmp_path / "log.raw").write_bytes(b"".join(log.values()))
    assert not check([histories], tmp_path / "log.raw").is_clean, seed
