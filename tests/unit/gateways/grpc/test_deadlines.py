"""Each gRPC request honors or rejects the field `deadline`, and a silent client is disconnected."""

import asyncio
from contextlib import closing

import grpc.aio
import pytest
from google.rpc.error_details_pb2 import ErrorInfo

from oms.check.chaos.relay import Relays, Way
from oms.gateways.api.schema.text import write_time
from oms.gateways.grpc import server
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from tests.unit.gateways.grpc.served_grpc import Refused, order, play


def test_calls_and_the_trade_stream_change_nothing_after_the_deadline():
    async def scenario(served):
        async def refusal(method, request):
            with pytest.raises(Refused) as caught:
                await served.call(method, request)
            return caught.value

        await served.log_in()
        now_ns = served.venue.clock.wall_ns()
        past, future = write_time(now_ns - 10**9), write_time(now_ns + 10**11)
        placed = await served.call("EnterOrder", order("a", deadline=future))
        bracket = await served.call("EnterOrder", order("b", take_profit="101"))
        before = await served.call("ListOrders", pb.OrdersWanted(open=True, account="A1"))
        terms = {"account": "A1", "symbol": "OAK", "order_qty": "1"}
        entry = pb.LinkedOrder(client_order_id="e", side="BUY", price="99", **terms)
        legs = [pb.LinkedOrder(side="SELL", price="101", **terms)]
        change = {"order": pb.OrderWanted(client_order_id="a"), "change": {"price": "98"}}
        by_id = pb.OrderWanted(order_id=placed.order_id, deadline=past)
        link = pb.LinkWanted(link_id=bracket.link_id, deadline=past)
        trading = served.trade()
        for method, part, request in (
            ("EnterOrder", "enter", order("c", deadline=past)),
            ("ChangeOrder", "change", pb.ChangeOrderRequest(**change, deadline=past)),
            ("CancelOrder", "cancel", pb.OrderWanted(client_order_id="a", deadline=past)),
            ("CancelOrders", "cancel_all", pb.MassCancel(account="A1", deadline=past)),
            ("EnterLink", "enter_link", pb.LinkEntry(entry=entry, legs=legs, deadline=past)),
            ("CancelOrder", None, by_id),
            ("CancelLink", None, link),
        ):
            assert (await refusal(method, request)).reason == "TOO_LATE", method
            if part:
                await trading.send(pb.TradeRequest(**{part: request}))
        last = order("last", time_in_force="IOC", deadline=future)
        await trading.send(pb.TradeRequest(enter=last))
        assert (await trading.until("ACCEPTED"))[-1].order.client_order_id == "last"
        assert not trading.refused
        assert await served.call("ListOrders", pb.OrdersWanted(open=True, account="A1")) == before

        misplaced = pb.ChangeOrderRequest(**change | {"order": by_id})
        for method, request in (("GetOrder", by_id), ("GetLink", link), ("ChangeOrder", misplaced)):
            assert (await refusal(method, request)).reason == "MALFORMED", method
        for deadline, is_final in ((past, "true"), (future, "false"), (None, None)):
            wanted = pb.OrderWanted(client_order_id="c", deadline=deadline)
            found = await refusal("GetOrder", wanted)
            assert found.detail(ErrorInfo).metadata.get("is_final") == is_final

    play(scenario)


def test_the_gateways_own_options_end_a_silent_session(monkeypatch):
    """The options are scaled down. If they had no effect, the library would wait for a minute."""
    faster = [
        (name, value // 5 if name.endswith("_ms") and "handshake" not in name else value)
        for name, value in server._OPTIONS
    ]
    monkeypatch.setattr(server, "_OPTIONS", faster)

    async def scenario(served):
        await served.log_in()
        with closing(Relays()) as relays:
            relay = relays.link(served.address)
            async with grpc.aio.insecure_channel(relay.address) as channel:
                served.stub = QuorateStub(channel)
                trading = served.trade(pb.TradeRequest(enter=order("a")))
                await trading.until("ACCEPTED")
                relay.hold(Way.UP)
                relay.hold(Way.DOWN)
                (session,) = served.server._trades._calls
                has_left, close = asyncio.Event(), session.close
                session.close = lambda: (close(), has_left.set())
                await asyncio.wait_for(has_left.wait(), 40)

    play(scenario)
