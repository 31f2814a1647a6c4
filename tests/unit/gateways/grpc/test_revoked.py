"""A revoked credential ends the `Watch` and `Trade` calls that it opened, and no others."""

import asyncio
from collections.abc import Callable

import grpc
import pytest

from oms.gateways.revocation import REVOKED
from oms.grpc import quorate_pb2 as pb
from tests.unit.gateways import credentials as c
from tests.unit.gateways.grpc.served_grpc import Refused, ServedGrpc, Trading, order, play


async def trades(trading: Trading, name: str, account: str) -> None:
    await trading.send(pb.TradeRequest(enter=order(name, account=account)))
    await trading.until("ACCEPTED")


@pytest.mark.parametrize("revoke", c.REVOCATIONS)
def test_a_revoked_password_ends_watch_and_trade(revoke: Callable) -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in("U2", "P2")
        other = served.trade()
        await trades(other, "other-1", "A2")
        await served.log_in()
        trading, watching = served.trade(), served.watch([pb.Subscribe(channel="cluster")])
        await trades(trading, "own-1", "A1")
        await watching.read()
        c.change_other_things(served.venue)
        await trades(trading, "own-2", "A1")
        assert not watching.done()

        revoke(served.venue)
        assert await trading.ended() == f"UNAUTHENTICATED: {REVOKED}"
        with pytest.raises(grpc.aio.AioRpcError) as found:
            await read_to_the_end(watching)
        refused = Refused(found.value)
        assert (refused.status, refused.reason) == ("UNAUTHENTICATED", "UNKNOWN_CREDENTIALS")
        await trades(other, "other-2", "A2")
        sessions = served.venue.engine.directory().sessions
        assert not any(one.is_logged_in for one in sessions if one.user_id == c.U1)

    play(scenario)


async def read_to_the_end(call: grpc.aio.StreamStreamCall) -> None:
    async with asyncio.timeout(30):
        while await call.read() is not grpc.aio.EOF:
            pass
