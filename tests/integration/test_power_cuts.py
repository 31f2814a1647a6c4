"""What clients received is there after the power of every node went at once, under load.

The nodes run on forgetful disks (oms/check/chaos/forgetful_disk.py). The evidence is that of
tests/integration/test_crashes.py. Mounting such disks needs root or a user namespace; without them
these tests are skipped with a reason.
"""

import asyncio

import pytest

from oms.check.chaos.disk.fuse import why_not
from oms.messages.enums import Protocol
from tests.support import troubles
from tests.support.crash_evidence import (
    RATE,
    directory_of,
    messages_of,
    run_and_stop,
    session_stream,
)
from tests.support.crash_load import Load
from tests.support.powered_venue import powered_venue

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]
CUTS = 3
SYNC_MS = (0, 2, 10)


@pytest.fixture
def powered(tmp_path, config):
    """A running venue on forgetful disks."""
    reason = why_not()
    if reason is not None:
        pytest.skip(reason)
    with powered_venue(tmp_path, config) as made:
        yield made


def test_nothing_that_was_acknowledged_is_lost_when_all_power_goes(powered, config, seed):
    """Several times, each time with orders in flight, each disk with a draw of its own; the slower
    the syncs, the more of them are under way.
    """

    async def script(load):
        for number, delay_ms in enumerate(SYNC_MS):
            for disk in powered.disks.values():
                disk.slow_syncs(delay_ms)
            assert await load.aim() > 0
            await load.blocking(lambda: powered.cut(seed + number * 10))  # noqa: B023
            powered.restore()
            await load.leader()
            await load.acknowledged(100)

    run_and_stop(powered.venue, config, seed, script)


def test_a_node_whose_power_goes_again_and_again_comes_back(powered, config, seed):
    """The others go on meanwhile; what its disk kept of the unsynced tail does no harm."""

    async def script(load):
        for number in range(CUTS):
            name = load.draw.choice([node.node_id for node in powered.venue.nodes])
            await load.aim()
            await load.blocking(lambda: powered.cut(seed + number, [name]))  # noqa: B023
            await load.acknowledged(100)
            powered.disks[name].restore()
            await load.restart(name)

    run_and_stop(powered.venue, config, seed, script)


@pytest.mark.parametrize("is_synced", [True, False])
def test_a_node_that_does_not_sync_is_seen_to_lose(
    tmp_path, config, seed, monkeypatch, *, is_synced
):
    """The test of these tests: the same cut, with and without the mistake."""
    reason = why_not()
    if reason is not None:
        pytest.skip(reason)
    monkeypatch.setenv(troubles.UNSYNCED, "1")
    node_module = "" if is_synced else troubles.MODULE
    with powered_venue(tmp_path, config, node_module=node_module) as powered:
        clients = asyncio.run(_trade_until_the_power_goes(powered, config, seed))
        powered.venue.stop(is_killed=True)
        for disk in powered.disks.values():
            disk.restore()
        powered.venue.start()
        powered.venue.wait_equal()
        lost = sum(_missing(powered, name, client) for name, client in clients.items())
    assert bool(lost) is not is_synced, f"{lost} messages are lost"


async def _trade_until_the_power_goes(powered, config, seed):
    load = Load(powered.venue, config, seed=seed, rate=RATE)
    async with load.trading(powered.venue.gateway_addresses):
        await load.acknowledged(300)
        await load.aim()
        await load.blocking(powered.forget)
    return load.clients


def _missing(powered, name, client):
    """Messages that came to this client and that the venue does not replay to it."""
    node_id = powered.venue.nodes[0].node_id
    directory = directory_of(powered.venue, node_id)
    session_id = directory.credentials(name, Protocol.OUCH).session_id
    stream = session_stream(powered.venue, node_id, session_id) if session_id else b""
    replayed = messages_of(stream, directory)[client.taped.first_seq - 1 :]
    tape = client.taped.tape
    assert tape
    return len(tape) - sum(told == logged for told, logged in zip(tape, replayed, strict=False))
