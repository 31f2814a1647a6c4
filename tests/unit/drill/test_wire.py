"""The tap understands each API's messages however they are split, and changes no other byte."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from websockets.frames import Frame, Opcode

from oms.drill.verdict.record import Kind
from oms.drill.wire.conversation import FixConversation, HttpConversation
from oms.gateways.dialects.alpaca.words import order_uuid
from oms.wire import fix

ORDER = (
    b"POST /alpaca/v2/orders HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"
    b'5\r\n{"cli\r\n12\r\nent_order_id":"a"}\r\n0\r\n\r\n'
)
FORM = (
    b"POST /binance/api/v3/order HTTP/1.1\r\ncontent-length: 30\r\n\r\n"
    b"newClientOrderId=b&signature=s"
)
LOGON = fix.encode(b"FIX.4.4", [(b"35", b"A"), (b"108", b"30"), (b"554", b"hidden")])


def fed(read, data, size=1 << 20):
    return [piece for at in range(0, len(data), size) for piece in read(data[at : at + size])]


def request(conversation, line):
    [piece] = conversation.from_program(f"{line} HTTP/1.1\r\n\r\n".encode())
    return piece.message


@pytest.mark.parametrize(
    ("line", "kind", "targets"),
    [
        ("POST /binance/api/v3/order/test", Kind.ROUTINE, []),
        ("POST /binance/api/v3/orderList/otoco", Kind.ORDER, []),
        (
            "POST /binance/api/v3/order/cancelReplace?cancelOrderId=7",
            Kind.ORDER | Kind.CANCEL,
            ["7"],
        ),
        ("DELETE /binance/api/v3/order?origClientOrderId=a%2Fb", Kind.CANCEL, ["a/b"]),
        ("DELETE /binance/api/v3/openOrders", Kind.CANCEL, []),
        (f"DELETE /alpaca/v2/orders/{order_uuid('77', 2)}", Kind.CANCEL, ["77"]),
        ("DELETE /alpaca/v2/positions/OAK", Kind.ORDER, []),
        ("GET /alpaca/v2/positions", Kind.OVERVIEW | Kind.ROUTINE, []),
        ("POST /v1/orders/cancel", Kind.CANCEL, []),
        ("POST /v1/links", Kind.ORDER, []),
        ("PATCH /v1/orders/7", Kind.REPLACE, ["7"]),
        ("GET /binance/api/v3/order?orderId=7", Kind.QUERY | Kind.ROUTINE, ["7"]),
        ("GET /binance/api/v3/orderList", Kind.ROUTINE, []),
        ("GET /v1/orders/7/events", Kind.ROUTINE, []),
        ("POST /v1/tokens", Kind.ROUTINE, []),
    ],
)
def test_the_kind_of_a_request(line, kind, targets):
    message = request(HttpConversation(), line)
    assert (message.kind, sorted(message.targets)) == (kind, targets)


@pytest.mark.parametrize("size", [1, 7, 1000])
def test_pipelined_requests_are_separated_and_show_no_secret(size):
    pieces = fed(HttpConversation().from_program, ORDER + FORM, size)
    assert [(raw, message.client_id) for raw, message in pieces] == [(ORDER, "a"), (FORM, "b")]
    assert pieces[1].message.text == "POST /binance/api/v3/order ID b"
    assert fed(FixConversation().from_program, LOGON, size)[0].message.text == "Logon"


def test_responses_are_paired_with_requests_past_head_and_continue():
    conversation = HttpConversation()
    sent = [request(conversation, "HEAD /v1/clock"), request(conversation, "POST /v1/orders")]
    data = (
        b"HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nHTTP/1.1 100 Continue\r\n\r\n"
        b'HTTP/1.1 201 Created\r\ncontent-length: 30\r\n\r\n{"order_id":"7","cum_qty":"3"}'
    )
    first, interim, second = (one.message for one in fed(conversation.from_venue, data))
    assert (first.request, interim, second.request, second.filled) == (
        sent[0],
        None,
        sent[1],
        {7: 3},
    )


@pytest.mark.parametrize(
    ("path", "row"),
    [
        ("/binance/api/v3/myTrades", b'{"id":9,"orderId":%d,"qty":"%b"}'),
        ("/v1/executions", b'{"order_id":"%d","last_qty":"%b","is_busted":false}'),
    ],
)
def test_a_list_of_trades_reports_the_sum_for_each_order(path, row):
    conversation = HttpConversation()
    request(conversation, f"GET {path}")
    body = b"[%b]" % b",".join(row % one for one in ((7, b"0.01"), (8, b"2"), (7, b"0.02")))
    [piece] = conversation.from_venue(
        b"HTTP/1.1 200 OK\r\ncontent-length: %d\r\n\r\n%b" % (len(body), body)
    )
    assert piece.message.text == "200; order 7 has 0.03 filled; order 8 has 2 filled"


@pytest.mark.parametrize(("exec_type", "is_rejection"), [(b"8", True), (b"0", False)])
def test_a_fix_report_can_reject_an_order(exec_type, is_rejection):
    fields = [(b"35", b"8"), (b"37", b"NONE"), (b"11", b"a"), (b"150", exec_type), (b"14", b"0")]
    [piece] = FixConversation().from_venue(fix.encode(b"FIX.4.4", fields))
    assert (piece.message.kind == Kind.REJECTION) == is_rejection


@pytest.mark.parametrize("padding", [0, 200, 70_000])
def test_websocket_frames_of_every_length(padding):
    def frame(text, *, mask):
        return Frame(Opcode.TEXT, text + b" " * padding).serialize(mask=mask)

    conversation = HttpConversation()
    request(conversation, "GET /v1/stream")
    fed(conversation.from_venue, b"HTTP/1.1 101 Switching Protocols\r\n\r\n")
    [sent] = fed(
        conversation.from_program, frame(b'{"op":"subscribe","channel":"orders"}', mask=True), 99
    )
    event = frame(b'{"event":"EXECUTED","order":{"order_id":"7","cum_qty":"3"}}', mask=False)
    [(raw, fill)] = fed(conversation.from_venue, event, 99)
    assert (sent.message.kind, raw, fill.kind, fill.filled) == (
        Kind.SUBSCRIPTION,
        event,
        Kind.FILL,
        {7: 3},
    )


@pytest.mark.parametrize("data", [b"\x16\x03\x01 TLS", LOGON, b"PRI * HTTP/2.0\r\n\r\nSM"])
def test_other_protocols_pass_at_once(data):
    assert fed(HttpConversation().from_program, data) == [(data, None)]


@pytest.mark.parametrize("conversation", [HttpConversation, FixConversation])
@given(
    changes=st.lists(st.tuples(st.integers(0, 250), st.integers(0, 3), st.binary(max_size=3))),
    size=st.integers(1, 300),
)
def test_damaged_requests_reach_the_venue_unchanged(conversation, changes, size):
    data = ORDER + FORM + LOGON
    for at, removed, inserted in changes:
        data = data[:at] + inserted + data[at + removed :]
    read = conversation().from_program
    assert b"".join(piece.raw for piece in [*fed(read, data, size), *read(b"")]) == data
