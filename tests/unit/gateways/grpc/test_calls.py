"""Calls of typed clients: the order that they enter, and the status of a wrong request."""

import asyncio
import base64
from collections.abc import Awaitable

import pytest
from google.protobuf.message import Message
from google.rpc.error_details_pb2 import BadRequest, ErrorInfo, RetryInfo
from grpc_health.v1 import health_pb2
from grpc_health.v1.health_pb2_grpc import HealthStub

from oms.gateways.api.schema.problems import CODES, Refusal
from oms.gateways.grpc.refusals import details_of, status_of
from oms.gateways.grpc.server import MESSAGE_BYTES_MAX, SERVICE
from oms.grpc import quorate_pb2 as pb
from oms.messages.admin_commands import SetIsin
from tests.unit.gateways.grpc.served_grpc import Refused, ServedGrpc, order, play
from tests.unit.gateways.http.test_http_instruments import Administrator
from tests.unit.gateways.http.test_http_who import with_key

ACCOUNTS = pb.AccountsWanted()


async def refusal(call: Awaitable[Message]) -> Refused:
    """Of a call that must have one."""
    with pytest.raises(Refused) as found:
        await call
    return found.value


def test_an_order_is_entered_found_changed_and_canceled() -> None:
    """By its number and by its name; each answer is the order as it stands."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        entered = await served.call("EnterOrder", order("a"))
        assert (entered.ord_status, entered.leaves_qty) == (pb.NEW, "10")
        assert not entered.HasField("reason")
        again = await served.call("EnterOrder", order("a"))
        assert again.order_id == entered.order_id
        assert served.trailer["idempotent-replayed"] == "true"
        by_name, by_id = (
            pb.OrderWanted(client_order_id="a"),
            pb.OrderWanted(order_id=entered.order_id),
        )
        assert await served.call("GetOrder", by_name) == entered
        change = pb.ChangeOrderRequest(order=by_name, change=pb.OrderChange(price="98"))
        assert (await served.call("ChangeOrder", change)).price == "98"
        for wanted in (by_id, by_name):
            assert (await served.call("CancelOrder", wanted)).ord_status == pb.CANCELED
        page = await served.call("ListOrders", pb.OrdersWanted(account="A1"))
        assert [one.order_id for one in page.orders] == [entered.order_id]

    play(scenario)


def test_an_instrument_has_its_isin_if_one_is_set() -> None:
    async def scenario(served: ServedGrpc) -> None:
        served.venue.apply([SetIsin(*next(Administrator(served).signs), 1, b"DE0007164600")])
        await served.log_in()
        await served.call("EnterOrder", order("later"))
        oak = await served.call("GetInstrument", pb.InstrumentWanted(symbol="OAK"))
        elm = await served.call("GetInstrument", pb.InstrumentWanted(symbol="ELM"))
        assert (oak.isin, elm.HasField("isin")) == ("DE0007164600", False)

    play(scenario)


def test_a_refusal_has_a_status_a_reason_and_the_field() -> None:
    """Each is for programs; a name that is used is a status of its own."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        found = await refusal(served.call("EnterOrder", order("a", price="99.005")))
        assert (found.status, found.reason) == ("FAILED_PRECONDITION", "BAD_PRICE")
        assert found.detail(BadRequest).field_violations[0].field == "price"
        assert found.detail(ErrorInfo).domain == "quorate"
        entered = await served.call("EnterOrder", order("a"))
        found = await refusal(served.call("EnterOrder", order("a", order_qty="20")))
        assert (found.status, found.reason) == ("ALREADY_EXISTS", "CLIENT_ORDER_ID_USED")
        assert found.detail(pb.Order) == entered
        found = await refusal(served.call("GetOrder", pb.OrderWanted(client_order_id="b")))
        assert (found.status, found.reason) == ("NOT_FOUND", "NOT_FOUND")
        assert found.detail(ErrorInfo).metadata["certain_at"]

    play(scenario)


def test_every_code_of_the_api_has_a_status() -> None:
    for code in CODES:
        assert status_of(code).name not in {"OK", "UNKNOWN"}, code
        assert details_of(Refusal(code, "why"))


NEWER = pb.OrderEntry()  # has a later version's field, which must not be ignored
NEWER.ParseFromString(order("x").SerializeToString() + b"\xfa\x3f\x01x")


@pytest.mark.parametrize(
    ("method", "request_", "status", "field"),
    [
        ("EnterOrder", order("x", side=77), "INVALID_ARGUMENT", "side"),
        ("EnterOrder", order("x", side=None), "INVALID_ARGUMENT", "side"),
        ("EnterOrder", order("x", symbol=None), "INVALID_ARGUMENT", "symbol"),
        ("EnterOrder", order("x", price="1e2"), "INVALID_ARGUMENT", "price"),
        ("EnterOrder", order("x", price=None), "INVALID_ARGUMENT", "price"),
        ("EnterOrder", order("x", price=""), "INVALID_ARGUMENT", "price"),
        ("EnterOrder", order("two words"), "INVALID_ARGUMENT", "client_order_id"),
        ("EnterOrder", NEWER, "INVALID_ARGUMENT", ""),
        ("EnterOrder", order("x" * MESSAGE_BYTES_MAX), "RESOURCE_EXHAUSTED", ""),
        ("EnterOrder", order("x", account="A9"), "PERMISSION_DENIED", ""),
        ("EnterOrder", order("x", symbol="PINE"), "FAILED_PRECONDITION", ""),
        ("GetOrder", pb.OrderWanted(), "INVALID_ARGUMENT", "order_id"),
        ("GetOrder", pb.OrderWanted(order_id="x"), "NOT_FOUND", ""),
        ("ChangeOrder", pb.ChangeOrderRequest(), "INVALID_ARGUMENT", "order_id"),
        ("CancelOrders", pb.MassCancel(), "INVALID_ARGUMENT", "account"),
        ("CancelOrders", pb.MassCancel(account="A9"), "PERMISSION_DENIED", ""),
        ("ListOrders", pb.OrdersWanted(account="A1", limit=-1), "INVALID_ARGUMENT", "limit"),
        ("GetInstrument", pb.InstrumentWanted(), "INVALID_ARGUMENT", "symbol"),
        ("GetInstrument", pb.InstrumentWanted(symbol="oak"), "NOT_FOUND", ""),
        ("GetInstrument", pb.InstrumentWanted(symbol="ö" * 30_000), "NOT_FOUND", ""),
    ],
)
def test_a_wrong_call_is_explained(method: str, request_: Message, status: str, field: str) -> None:
    """By its status and its field; the next call is served, and nothing was entered."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        found = await refusal(served.call(method, request_))
        assert found.status == status, found
        if field:
            assert found.detail(BadRequest).field_violations[0].field == field
        assert "A1" in (await served.call("ListAccounts", ACCOUNTS)).accounts
        assert not served.venue.engine.directory().sessions[-3].live_orders

    play(scenario)


def test_who_asks_must_be_known() -> None:
    """By a token or a signature over the call as the HTTP request that it is."""

    async def scenario(served: ServedGrpc) -> None:
        for metadata in ({}, {"authorization": "Bearer x"}, {"quorate_signature": "eA=="}):
            found = await refusal(served.call("ListAccounts", ACCOUNTS, **metadata))
            assert (found.status, found.reason) == ("UNAUTHENTICATED", "UNKNOWN_CREDENTIALS")
        wrong = pb.TokenRequest(user="U1", password="P2")
        assert (await refusal(served.call("CreateToken", wrong))).status == "UNAUTHENTICATED"
        old = {"authorization": "Bearer x"}  # a channel's metadata go with every call
        token = await served.call("CreateToken", pb.TokenRequest(user="U1", password="P1"), **old)
        assert token.token
        assert (await served.call("GetCluster", pb.ClusterWanted(), **old)).venue_id
        key = with_key(served)
        request = order("", client_order_id=None)
        stamp = str(served.venue.clock.wall_ns() // 1_000_000)
        venue_id = (await served.call("GetCluster", pb.ClusterWanted())).venue_id
        head = "\n".join((venue_id, stamp, "POST", f"/{SERVICE}/EnterOrder", "")).encode()
        signature = base64.b64encode(key.sign(head + request.SerializeToString())).decode()
        signed = {
            "quorate_user": "U1", "quorate_timestamp": stamp, "quorate_signature": signature
        }  # fmt: skip
        first, copy = [await served.call("EnterOrder", request, **signed) for _ in range(2)]
        assert first == copy
        found = await refusal(served.call("EnterOrder", order("other"), **signed))
        assert found.status == "UNAUTHENTICATED"

    play(scenario)


def test_too_many_orders_are_refused_and_cancels_still_pass() -> None:
    """The answer contains when to try again."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        for number in range(10):
            await served.call("EnterOrder", order(f"x-{number}"))
        found = await refusal(served.call("EnterOrder", order("more")))
        assert (found.status, found.reason) == ("RESOURCE_EXHAUSTED", "TOO_MANY_REQUESTS")
        assert found.detail(RetryInfo).retry_delay.seconds >= 1
        gone = await served.call("CancelOrders", pb.MassCancel(account="A1"))
        assert gone.canceled == 10

    play(scenario, rates={"orders": 1, "cancels": 10, "reads": 100})


def test_the_calls_deadline_is_the_orders() -> None:
    """Behind it a look-up by name is final: the order is not entered when the venue comes back."""

    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        await served.call("EnterOrder", order("first"))
        served.venue.is_full = True  # nothing reaches the leader
        late = await refusal(served.call("EnterOrder", order("late"), within_s=0.3))
        assert late.status == "DEADLINE_EXCEEDED"
        served.venue.clock.now_ns += 300_000_000
        served.venue.is_full = False
        found = await refusal(served.call("GetOrder", pb.OrderWanted(client_order_id="late")))
        assert found.status == "NOT_FOUND"
        closed = await served.call("ListOrders", pb.OrdersWanted(account="A1", open=False))
        assert "first" not in [one.client_order_id for one in closed.orders]
        page = await served.call("ListOrders", pb.OrdersWanted(account="A1", open=True))
        assert [one.client_order_id for one in page.orders] == ["first"]

    play(scenario)


def test_health_says_whether_a_node_leads() -> None:
    async def scenario(served: ServedGrpc) -> None:
        health = HealthStub(served.channel)
        for service in ("", SERVICE):
            answers = health.Watch(health_pb2.HealthCheckRequest(service=service))
            async with asyncio.timeout(10):
                async for answer in answers:
                    if answer.status == health_pb2.HealthCheckResponse.SERVING:
                        break
            answers.cancel()

    play(scenario)


def test_hours_and_statistics_are_those_of_http() -> None:
    async def scenario(served: ServedGrpc) -> None:
        await served.log_in()
        clock = await served.call("GetClock", pb.ClockWanted())
        assert clock.is_open
        assert not clock.HasField("next_open")
        assert not (await served.call("GetCalendar", pb.CalendarWanted(days=3))).days
        said = await served.call("GetStatistics", pb.StatisticsWanted(symbol="OAK"))
        assert (said.symbol, said.qty, said.HasField("last_price")) == ("OAK", "0", False)
        wrong = served.call("GetCalendar", pb.CalendarWanted(trading_date="2026"))
        assert (await refusal(wrong)).status == "INVALID_ARGUMENT"

    play(scenario)
