"""`Watch` has what HTTP's stream has."""

import asyncio

import grpc
import pytest

from oms.grpc import quorate_pb2 as pb
from tests.unit.gateways.grpc.served_grpc import ServedGrpc, order, play

WANTED = [
    pb.Subscribe(channel="orders", account="A1", after="0"),
    pb.Subscribe(channel="market", symbol="OAK", after="0"),
    pb.Subscribe(channel="depth", symbol="OAK"),
    pb.Subscribe(channel="market", symbol="PINE"),
    pb.Subscribe(channel="weather", symbol="OAK"),
]


def test_all_channels_of_one_call() -> None:
    """The client sends its subscriptions and nothing more; a refused one does not end the call."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        bought = await served.call("EnterOrder", order("buy"))
        await served.call("EnterOrder", order("sell", side="SELL", order_qty="4"))
        found: dict[str, list] = {}
        wanted = {"subscribed", "order_event", "market_event", "depth", "heartbeat", "error"}
        async with asyncio.timeout(10):
            async for message in served.watch(WANTED):
                kind = message.WhichOneof("message")
                found.setdefault(kind, []).append(getattr(message, kind))
                is_whole = len(found.get("order_event", ())) >= 4 and len(found["subscribed"]) == 3
                if found.keys() == wanted and is_whole and len(found["error"]) == 2:
                    break
        assert [event.seq for event in found["order_event"]] == ["1", "2", "3", "4"]
        assert found["order_event"][0].order == bought
        fill = next(event for event in found["order_event"] if event.event == "EXECUTED")
        assert (fill.last_qty, fill.last_price, fill.order.ord_status) == (
            "4", "99", pb.PARTIALLY_FILLED,
        )  # fmt: skip
        assert any(event.event == pb.TRADE for event in found["market_event"])
        assert [(level.price, level.qty) for level in found["depth"][-1].bids] == [("99", "6")]
        assert {error.code for error in found["error"]} == {"NOT_FOUND", "MALFORMED"}
        assert isinstance(found["heartbeat"][0].seqs["orders:A1"], str)

    play(scenario)


def test_who_is_nobody_sees_nothing() -> None:
    async def scenario(served: ServedGrpc) -> None:
        with pytest.raises(grpc.aio.AioRpcError) as found:
            await anext(aiter(served.watch(WANTED[:1])))
        assert found.value.code() == grpc.StatusCode.UNAUTHENTICATED

    play(scenario)
