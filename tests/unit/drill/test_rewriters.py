"""A program sees the pending states in the formats of Alpaca and FIX."""

import json
from decimal import Decimal

import msgspec
import pytest
from websockets.frames import Frame, Opcode

from oms.drill.wire import editing
from oms.drill.wire.conversation import FixConversation, HttpConversation
from oms.drill.wire.fix_rewriters import FixPendingCancels, FixPendingOrder
from oms.drill.wire.rewriters import AlpacaPendingCancels, FailedReads
from oms.gateways.dialects.alpaca.words import order_uuid
from oms.wire import fix
from tests.unit.drill.test_tap import response

ORDER = {"id": order_uuid("7", 0), "filled_qty": "0", "order_type": "stop", "status": "new"}


def exchange(rewriter, method, path, body):
    """Return the method that the venue receives, and the program's status and body."""
    conversation = HttpConversation()
    [request] = conversation.from_program(f"{method} /alpaca/v2/{path} HTTP/1.1\r\n\r\n".encode())
    forwarded = rewriter.to_venue(request)
    [answer] = conversation.from_venue(response(body))
    head, _, text = rewriter.to_program(answer).raw.partition(b"\r\n\r\n")
    return forwarded.split()[0].decode(), int(head.split()[1]), json.loads(text or "null")


def test_an_alpaca_cancel_is_acknowledged_and_shown_as_pending():
    cancels, path = AlpacaPendingCancels(), f"orders/{ORDER['id']}"
    assert exchange(cancels, "DELETE", path, ORDER | {"status": "filled"})[:2] == ("GET", 422)
    assert cancels.order_ids == []
    assert exchange(cancels, "DELETE", path, ORDER) == ("GET", 204, None)
    assert exchange(cancels, "GET", "orders", [ORDER])[2] == [ORDER | {"status": "pending_cancel"}]
    rows = [{"id": ORDER["id"], "status": 200}]
    assert exchange(cancels, "DELETE", "orders", [ORDER]) == ("GET", 207, rows)
    cancels.is_collecting = False
    assert exchange(cancels, "DELETE", path, {})[0] == "DELETE"


@pytest.mark.parametrize(
    ("method", "path", "status"),
    [("GET", "positions/OAK", 500), ("GET", "orders", 500), ("GET", "clock", 200),
     ("POST", "orders", 200), ("DELETE", "positions/OAK", 200)],
)  # fmt: skip
def test_only_reads_of_the_account_fail(method, path, status):
    assert exchange(FailedReads(), method, path, {})[1] == status


def server_sent(body):
    event = b"id: 1\ndata: %b\n\n" % msgspec.json.encode(body)
    return b"%x\r\n%b\r\n" % (len(event), event)


@pytest.mark.parametrize(
    "framed",
    [
        server_sent,
        lambda body: Frame(Opcode.TEXT, msgspec.json.encode(body)).serialize(mask=False),
        lambda body: Frame(Opcode.BINARY, msgspec.msgpack.encode(body)).serialize(mask=False),
    ],
)
def test_a_changed_event_keeps_its_framing(framed):
    added = {"text": "x" * 100}
    changed = editing.with_objects_changed(framed({"order": {}}), lambda one: one.update(added))
    assert changed == framed({"order": added} | added)


def encoded(text):
    return fix.encode(b"FIX.4.4", [tuple(one.split(b"=")) for one in text.encode().split()])


def received(rewriter, text):
    return rewriter.to_program(next(FixConversation().from_venue(encoded(text)))).raw


def test_a_fix_market_order_rests_and_stays_a_market_order():
    [piece] = FixConversation().from_program(encoded("35=D 11=a 40=1"))
    rewriter = FixPendingOrder(piece.message, Decimal(100))
    assert rewriter.to_venue(piece) == encoded("35=D 11=a 40=2 44=100")
    report = "35=8 37=7 11=a 150=0 14=0"
    assert received(rewriter, f"{report} 40=2 44=100") == encoded(f"{report} 40=1")


@pytest.mark.parametrize(
    ("state", "expected"),
    [
        ("39=0 14=0 151=5", "35=8 34=4 37=7 11=c 150=6 39=6 14=0 151=5 41=a 17=P7-4"),
        ("39=2 14=5 151=0", "35=9 34=4 37=7 11=c 39=2 41=a 434=1 102=0"),
    ],
)
def test_a_fix_cancel_is_pending_or_too_late(state, expected):
    cancels = FixPendingCancels()
    [piece] = FixConversation().from_program(encoded("35=F 34=3 11=c 41=a 54=1 38=5"))
    assert cancels.to_venue(piece) == encoded("35=H 34=3 11=a 54=1")
    assert received(cancels, f"35=8 34=4 37=7 11=a 150=I {state}") == encoded(expected)
