"""Linked orders and daily limits over gRPC, in unary calls and on the Trade stream."""

import pytest
from google.rpc.error_details_pb2 import BadRequest, ErrorInfo

from oms.grpc import quorate_pb2 as pb
from tests.unit.gateways.grpc.served_grpc import Refused, ServedGrpc, order, play
from tests.unit.gateways.http.test_http_day_limits import limit_account
from tests.unit.gateways.http.test_http_links import bracket


def test_a_link_is_entered_once_read_and_canceled() -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        request = pb.LinkEntry(**bracket(), protects=False)
        link = await served.call("EnterLink", request)
        assert (link.reduces, link.protects, link.is_open) == (True, False, True)
        shown = [(one.link_role, one.is_dormant) for one in (link.entry, *link.legs)]
        assert shown == [(pb.ENTRY, False), (pb.LEG, True), (pb.LEG, True)]
        assert await served.call("EnterLink", request) == link
        assert served.trailer["idempotent-replayed"] == "true"
        wanted = pb.LinkWanted(link_id=link.link_id)
        assert await served.call("GetLink", wanted) == link
        gone = await served.call("CancelLink", wanted)
        assert [one.reason for one in (gone.entry, *gone.legs)] == ["LINKED", "LINKED", "USER"]

    play(scenario)


def test_an_error_names_the_field_of_the_leg() -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        with pytest.raises(Refused) as caught:
            await served.call("EnterLink", pb.LinkEntry(**bracket(stop_loss={"price": "9"})))
        assert caught.value.status == "INVALID_ARGUMENT"
        assert caught.value.detail(BadRequest).field_violations[0].field == "legs[1].price"

    play(scenario)


def test_the_trade_stream_enters_links_in_both_forms_once() -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        short = order("short", price="98", stop_loss="97")
        long = pb.TradeRequest(enter_link=pb.LinkEntry(**bracket()))
        fill = pb.TradeRequest(enter=order("other", account="A2", side="SELL"))
        trading = served.trade(long, pb.TradeRequest(enter=short), fill)
        events = await trading.until("RESTATED")
        roles = [one.order.link_role for one in events if one.event == "ACCEPTED"]
        assert roles == [pb.ENTRY, pb.LEG, pb.LEG, pb.ENTRY, pb.LEG, pb.LINK_ROLE_UNSPECIFIED]
        assert (events[-1].cause, events[-1].order.is_dormant) == ("RELEASED", False)
        await trading.send(long)
        states = [(await trading.until("ORDER_STATUS"))[-1].order for _ in range(3)]
        assert [one.client_order_id for one in states] == ["in", "tp", "sl"]
        assert {one.link_id for one in states} == {events[0].order.order_id}
        await trading.send(pb.TradeRequest(cancel=pb.OrderWanted(client_order_id="tp")))
        causes = [(await trading.until("CANCELED"))[-1].cause for _ in range(2)]
        assert causes == ["USER", "LINKED"]
        assert (await served.call("EnterOrder", short)).order_id == events[3].order.order_id
        trading.stream.cancel()

    play(scenario)


def test_the_trade_stream_reports_each_order_of_a_rejected_link() -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        nameless, invalid = bracket(), bracket(take_profit={"is_hidden": True})
        del nameless["entry"]["client_order_id"]
        requests = (pb.TradeRequest(enter_link=pb.LinkEntry(**one)) for one in (nameless, invalid))
        trading = served.trade(*requests)
        reasons = [(await trading.until("REJECTED"))[-1].cause for _ in range(3)]
        assert reasons == ["LINK_REFUSED", "BAD_LINK", "LINK_REFUSED"]
        assert [one.code for one in trading.refused] == ["MALFORMED"]
        await trading.stream.done_writing()
        assert await trading.ended() == "OK: "

    play(scenario)


def test_the_account_has_its_daily_limits_and_its_trip() -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        limit_account(served)
        wanted = pb.AccountWanted(account="A1")
        assert not (await served.call("GetAccount", wanted)).HasField("trip")
        await served.call("EnterOrder", order("a", order_qty="20"))
        await served.call("EnterOrder", order("b", order_qty="20", account="A2", side="SELL"))
        account = await served.call("GetAccount", wanted)
        assert account.day_limits[0] == pb.DayLimit(name="VALUE", used="1980", most="1000")
        assert (account.trip.name, account.trip.used) == ("VALUE", "1980")
        with pytest.raises(Refused) as caught:
            await served.call("EnterOrder", order("c"))
        assert (caught.value.status, caught.value.reason) == ("FAILED_PRECONDITION", "RESTRICTED")
        assert caught.value.detail(ErrorInfo).metadata["reason"] == "DAY_LIMIT"

    play(scenario)
