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
