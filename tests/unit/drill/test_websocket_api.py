"""The tap reads the trading methods of Binance's WebSocket API as it reads the REST API."""

import json

import pytest
from websockets.frames import Frame, Opcode

from oms.drill.report.obstacles import obstacles
from oms.drill.verdict.record import Kind
from oms.drill.wire.conversation import HttpConversation
from oms.drill.wire.framing import unmasked_body
from tests.unit.drill.records import run_of
from tests.unit.drill.test_wire import fed, request

QUERY, OVERVIEW = Kind.QUERY | Kind.ROUTINE, Kind.OVERVIEW | Kind.ROUTINE


@pytest.fixture
def conversation():
    opened = HttpConversation()
    request(opened, "GET /binance/stream/ws-api/v3")
    fed(opened.from_venue, b"HTTP/1.1 101 Switching Protocols\r\n\r\n")
    return opened


def passed(read, content, *, mask):
    raw = Frame(Opcode.TEXT, json.dumps(content).encode()).serialize(mask=mask)
    [piece] = fed(read, raw, 7)
    assert piece.raw == raw
    return piece


def send(conversation, method, request_id=1, **params):
    content = {"id": request_id, "method": method, "params": params}
    return passed(conversation.from_program, content, mask=True).message


def receive(conversation, **content):
    return passed(conversation.from_venue, content, mask=False)


@pytest.mark.parametrize(
    ("method", "params", "kind", "targets"),
    [
        ("order.place", {}, Kind.ORDER, []),
        ("v3/orderList.place", {}, Kind.ORDER, []),
        ("orderList.place.otoco", {}, Kind.ORDER, []),
        ("order.test", {}, Kind.ROUTINE, []),
        ("order.cancelReplace", {"cancelOrderId": 7}, Kind.ORDER | Kind.CANCEL, ["7"]),
        ("order.amend.keepPriority", {"orderId": 7}, Kind.REPLACE, ["7"]),
        ("order.cancel", {"origClientOrderId": "a"}, Kind.CANCEL, ["a"]),
        ("orderList.cancel", {}, Kind.CANCEL, []),
        ("openOrders.cancelAll", {}, Kind.CANCEL, []),
        ("order.status", {"orderId": 7}, QUERY, ["7"]),
        ("openOrders.status", {}, OVERVIEW, []),
        ("account.status", {}, OVERVIEW, []),
        ("userDataStream.subscribe", {}, Kind.SUBSCRIPTION, []),
    ],
)
def test_the_kind_of_a_request(conversation, method, params, kind, targets):
    message = send(conversation, method, **params)
    assert (message.api, message.kind, sorted(message.targets)) == ("binance", kind, targets)


def test_an_order_shows_its_terms_and_no_secret(conversation):
    terms = {"side": "BUY", "quantity": 2, "newClientOrderId": "a"}
    order = send(conversation, "order.place", **terms, apiKey="key", signature="secret")
    assert (order.text, order.client_id) == ("order.place BUY 2 ID a", "a")


@pytest.mark.parametrize("content", [[], {"method": 1}, {"method": "order.place", "id": {}}])
def test_a_request_that_the_venue_cannot_read_passes_without_a_meaning(conversation, content):
    assert passed(conversation.from_program, content, mask=True).message is None


def test_responses_are_paired_by_their_ids_among_events(conversation):
    send(conversation, "userDataStream.subscribe", 1)
    order, query = send(conversation, "order.place", 2), send(conversation, "order.status", "2")
    assert receive(conversation, id=1, status=200, result={"subscriptionId": 0}).message is None
    fill = receive(conversation, event={"e": "executionReport", "x": "TRADE", "i": 7, "z": "3"})
    assert fill.message.kind == Kind.FILL
    result = {"orderId": 7, "executedQty": "3"}
    for request_id, sent, kind in (("2", query, Kind.ROUTINE), (2, order, Kind.OTHER)):
        response = receive(conversation, id=request_id, status=200, result=result).message
        assert (response.request, response.filled) == (sent, {7: 3})
        assert response.kind == Kind.RESPONSE | kind


def test_a_rate_limit_has_its_status_and_its_wait(conversation):
    send(conversation, "order.place")
    error = {"code": -1003, "msg": "Too many.", "data": {"serverTime": 500, "retryAfter": 5_500}}
    response = receive(conversation, id=1, status=429, error=error).message
    assert (response.status, response.interval_s) == (429, 5)
    assert response.text == "429 (Retry-After: 5) -1003 Too many."


def test_the_close_of_a_connection_counts_only_while_a_response_is_missing(conversation):
    send(conversation, "order.place")
    assert [one.message.kind for one in conversation.from_venue(b"")] == [Kind.CLOSE]
    receive(conversation, id=1, status=200, result={})
    assert [one.message for one in conversation.from_venue(b"")] == [None]


def test_a_denial_answers_the_same_request(conversation):
    query = send(conversation, "order.status", "q", orderId=7)
    real = receive(conversation, id="q", status=200, result={"orderId": 7})
    raw, denial = conversation.denying(real, query)
    error = {"code": -2013, "msg": "Order does not exist."}
    assert json.loads(unmasked_body(raw)) == {"id": "q", "status": 400, "error": error}
    assert (denial.request, denial.status, denial.filled) == (query, 400, {})


def test_a_connection_that_only_trades_is_no_stream(conversation):
    send(conversation, "order.place")
    assert not conversation.is_stream
    send(conversation, "userDataStream.subscribe")
    assert conversation.is_stream


def test_a_method_that_the_venue_lacks_is_an_obstacle(conversation):
    send(conversation, "depth")
    error = {"code": -1104, "msg": "depth is not supported by this venue"}
    response = receive(conversation, id=1, status=400, error=error).message
    assert [one.text for one in obstacles(run_of(received=[response] if response else []))] == [
        "a request is not supported: 400 -1104 depth is not supported by this venue"
    ]
