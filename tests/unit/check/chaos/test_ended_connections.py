"""A client whose connection ends between two requests goes on: uvloop refuses to write to it."""

import asyncio
import itertools
import random

import pytest
import uvloop

from oms.check.chaos.clients import chaos_config
from oms.check.chaos.fix_trader import FixTrader
from oms.check.chaos.http_trader import Line
from oms.check.chaos.trader import Gateways
from oms.check.fix_recorder import FixRecorder
from oms.check.history import Clock
from oms.check.http_recorder import HttpRecorder
from oms.testvenue.robots.market import Market
from oms.testvenue.robots.tally import Tally


async def ended_connection():
    """A connection that has ended: writing to it raises RuntimeError."""
    server = await asyncio.start_server(lambda _, theirs: theirs.close(), "127.0.0.1", 0)
    reader, writer = await asyncio.open_connection(*server.sockets[0].getsockname())
    writer.transport.abort()
    await asyncio.sleep(0.05)
    with pytest.raises(RuntimeError):
        writer.write(b"x")
    server.close()
    return reader, writer


def test_a_fix_order_waits_for_the_next_connection(tmp_path):
    """It stays among those that are sent again after the next Logon."""

    async def scenario():
        config = chaos_config(1)
        draw = random.Random(1)
        trader = FixTrader(config.users[0], Market(config.instruments, draw), draw, Tally())
        with FixRecorder(tmp_path / "history", trader.name, Clock()) as recorder:
            trader._record = recorder.connected("gateway")
            _, trader._writer = await ended_connection()
            trader._session.is_logged_on = True
            trader.burst(3)
        assert trader.in_flight == 3

    uvloop.run(scenario())


def test_a_request_by_http_fails_as_on_any_lost_connection(tmp_path):
    """The caller sends it again, at the next gateway."""

    async def scenario():
        with HttpRecorder(tmp_path / "history", "ALICE", Clock()) as recorder:
            doors = [("127.0.0.1", 1)]
            line = Line(Gateways(doors), itertools.cycle(doors), recorder)
            line._record = recorder.connected("gateway")
            line._reader, line._writer = await ended_connection()
            with pytest.raises(ConnectionResetError):
                await line.ask("GET", "/v1/orders", b"", [])
            assert line._writer is None

    uvloop.run(scenario())
