"""Reports of a venue that trades, whose leader is killed, and that is down."""

import contextlib
import json
import random
import shutil
import signal
import sqlite3
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.datadir import history_on_demand
from oms.datadir.processes import HISTORY
from oms.venue.history.store import tables_of
from tests.support.admin_verbs import admin
from tests.support.http_client import fetch
from tests.support.seeds import seed_of_this_run
from tests.support.shared_venue import SAMPLE
from tests.unit.venue.history import days_by_hand

KILLS = 6
MOMENT_S = 0.5  # at most, until the next one dies or comes back
pytestmark = [pytest.mark.integration, pytest.mark.timeout(180)]


def told(venue, *words):
    command = ["report", *words, "--data", str(venue.folder.path), "--format", "json"]
    done = CliRunner().invoke(app, command, catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return [json.loads(line) for line in done.stdout.splitlines()]


def trade(client, price, count):
    """Buys that meet the own sells."""
    for _ in range(count):
        client.enter("ALDER", "SELL", 5, price).outcome()
        client.enter("ALDER", "BUY", 5, price).wait()


def rows_of(data):
    with contextlib.closing(sqlite3.connect(tables_of(data))) as db:
        return days_by_hand.told(db)


@pytest.fixture
def price():
    return next(one.reference_price for one in SAMPLE.instruments if one.symbol == "ALDER")


def trade_until(is_over, client, price):
    """How many trades that were."""
    count = 0
    while not is_over.is_set():
        trade(client, price, 1)
        count += 1
    return count


def test_each_fill_is_told_once_whoever_dies(venue, new_user, venue_client, price):
    """By the report itself, and by the process that keeps the tables. That one and the nodes are
    killed at random moments, while orders come without a pause; in the end every table is that of
    an undisturbed rebuild.
    """
    seed = seed_of_this_run()
    print(f"QUORATE_SEED={seed}")
    dice, data, (user, *_) = random.Random(seed), venue.folder.path, new_user()

    def fills():
        return [fill for fill in told(venue, "fills") if fill["user"] == user]

    with contextlib.ExitStack() as end:
        end.callback(venue.settings_of(HISTORY).unlink)
        end.callback(venue.stop, names=[HISTORY])
        with venue_client(user) as client:
            trade(client, price, 3)
            assert len(fills()) == 6
            leader = venue.leader()
            venue.kill(leader)
            trade(client, price, 2)
            assert len(fills()) == 10

            venue.settings_of(HISTORY).touch()
            venue.start()
            is_over = threading.Event()
            with ThreadPoolExecutor(1) as beside:
                trades = beside.submit(trade_until, is_over, client, price)
                try:
                    for _ in range(KILLS):
                        victim = dice.choice((HISTORY, HISTORY, "n1", "n2", "n3"))
                        time.sleep(dice.random() * MOMENT_S)
                        venue.kill(victim)
                        time.sleep(dice.random() * MOMENT_S)
                        assert venue.wait_gone(victim, 20)
                        venue.start_node(victim)
                finally:
                    is_over.set()
            venue.kill(HISTORY, signal.SIGSTOP)  # and it holds up nobody
            trade(client, price, 5)
            venue.kill(HISTORY, signal.SIGCONT)
            expected = 2 * (5 + trades.result() + 5)
            deadline = time.monotonic() + 30
            while len(fills()) < expected and time.monotonic() < deadline:
                time.sleep(0.1)
            found = fills()
            assert len(found) == expected
            lines = told(venue, "processes", "--from", "2026-01-01", "--to", "2999-01-01")
            leads = [line for line in lines if '"role": "leader"' in line["fields"]]
            assert {line["process"] for line in leads} >= {leader}
        venue.stop()
        assert fills() == found
        kept = rows_of(data)
        CliRunner().invoke(app, ["report", "rebuild", "--data", str(data)], catch_exceptions=False)
        made = rows_of(data)
        assert {name for name in made if made[name] != kept[name]} == set()


@pytest.fixture
def without_database(venue):
    """The venue has no reporting database, as after `oms up --no-projector`."""
    shutil.rmtree(tables_of(venue.folder.path).parent, ignore_errors=True)
    history_on_demand.forbid(venue.folder.path)
    yield
    history_on_demand.allow(venue.folder.path)


@pytest.mark.usefixtures("without_database")
def test_days_that_are_over_are_told_by_http(venue, new_user, venue_client, price):
    """The same rows, for a user that may read the account; and why there are none: nobody has made
    a report of this venue yet.
    """
    user, password, _ = new_user()
    with venue_client(user) as client:
        trade(client, price, 2)
    date = str(venue.wait_equal()[0].trading_date)
    admin(venue, "day", "end")
    admin(venue, "day", "start")
    host, port = venue.addresses_of("http")[0]

    def asked(path, token="", body=None):
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        return fetch(f"http://{host}:{port}/v1/{path}", body, headers).json()

    proof = json.dumps({"user": user, "password": password}).encode()
    token = asked("tokens", body=proof)["token"]
    deadline = time.monotonic() + 20
    while asked("cluster", token)["trading_date"] == date and time.monotonic() < deadline:
        time.sleep(0.05)
    assert asked(f"executions?trading_date={date}", token)["code"] == "NOT_OFFERED"
    fills = [fill for fill in told(venue, "fills", "--date", date) if fill["user"] == user]
    page = asked(f"executions?trading_date={date}&limit=3", token)
    rest = asked(f"executions?trading_date={date}&cursor={page['next']}", token)
    found = page["executions"] + rest["executions"]
    assert [one["match_id"] for one in found] == [one["match_id"] for one in fills]
    assert {one["last_price"] for one in found} == {fills[0]["price"]}
    orders = asked(f"orders?trading_date={date}", token)["orders"]
    assert [one["ord_status"] for one in orders] == ["FILLED"] * 4
    assert {one["avg_price"] for one in orders} == {fills[0]["price"]}
    assert asked("executions?trading_date=20990101", token)["code"] == "NOT_YET"
    assert asked("executions?trading_date=soon", token)["code"] == "MALFORMED"
