"""The simulated TCP reports what a kernel would."""

import asyncio
from unittest import mock

from tests.simulation.event_loop import Wire


def test_a_connection_that_is_closed_before_its_transport_exists_is_lost():
    """A gateway without a leader closes each connection as soon as it has accepted it."""

    async def connect():
        protocol = mock.Mock(asyncio.Protocol)
        Wire(mock.Mock(is_closed=True), protocol, "gateway")
        await asyncio.sleep(0)
        protocol.connection_lost.assert_called_once_with(None)

    asyncio.run(connect())


def test_a_paused_transport_receives_the_data_before_an_orderly_close():
    """A gateway reads nothing during an election, and a client may log out and close meanwhile."""

    async def connect():
        protocol, end = mock.Mock(asyncio.Protocol), mock.Mock(is_closed=False)
        wire = Wire(end, protocol, "client")
        protocol.reset_mock()
        wire.pause_reading()
        end.take((b"Logout",))
        end.on_closed("closed by the other end")
        await asyncio.sleep(0)
        assert protocol.mock_calls == []
        wire.resume_reading()
        await asyncio.sleep(0)
        received = [mock.call.data_received(b"Logout"), mock.call.connection_lost(None)]
        assert protocol.mock_calls == received

    asyncio.run(connect())
