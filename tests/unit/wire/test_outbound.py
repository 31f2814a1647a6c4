"""Event records to packets: compared with our golden file and with an independent decoder."""

import json
import struct
from pathlib import Path

import pytest

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventFlag, EventKind, OrdType, PostOnly, SelfTrade, Side, TimeInForce
from oms.messages.event_records import EVENT, OrderTerms, pick
from oms.messages.reasons import OUCH_REJECT_CODE, RejectReason, RestatedReason
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, numbers_of, parse_appendage
from oms.wire.outbound import SOUP_HEADER_BYTES, encode_packet

GOLDEN = Path(__file__).parents[2] / "golden" / "ouch.json"
MIDNIGHT_NS = 1_790_000_000_000_000_000
TIME_NS = 34_200_123_456_789
SYMBOLS = {1: b"OAK     ", 2: b"ELEPHANT"}


def encode_message(*event):
    """The OUCH message without its packet."""
    return encode_packet(*event)[SOUP_HEADER_BYTES:]


def record(kind: EventKind, **fields: int | bytes) -> bytes:
    """An event record; fields not given are those of the golden file's first example."""
    values: dict[str, int | bytes] = {
        "side": Side.BUY, "reason": 0, "flags": EventFlag.LIVE, "session_id": 2, "event_seq": 9,
        "out_seq": 5, "topic_seq": 3, "timestamp_ns": MIDNIGHT_NS + TIME_NS, "account_id": 1,
        "instrument_id": 1, "client_seq": 4, "conn_epoch": 1, "user_ref_num": 7, "order_id": 1001,
        "price": 1_234_500, "qty": 100, "leaves_qty": 100, "orig_user_ref_num": 0,
        "ord_type": OrdType.LIMIT, "time_in_force": TimeInForce.DAY, "display": ord("Y"),
        "capacity": ord("P"), "cl_ord_id": b"ord-1", "firm": b"", "iso": ord("N"),
        "cross_type": ord("N"), "reject_reason": 0,
    }  # fmt: skip
    assert set(fields) <= set(values)
    return EVENT.pack(kind, *(values | fields).values())


def terms(**fields: int) -> bytes:
    """An ORDER_TERMS record."""
    said = OrderTerms(*[0] * len(OrderTerms._fields))._replace(**fields)
    head = record(EventKind.ORDER_TERMS, flags=0, out_seq=0, topic_seq=0)[:72]
    return head + struct.pack("<qIIIBBBxqi4xQ8x", *said)


def at(name: str) -> int:
    """The offset of an example's event record: the last one."""
    return len(EXAMPLES[name]) - EVENT_BYTES


HAS_TERMS = EventFlag.LIVE | EventFlag.HAS_TERMS
EXAMPLES: dict[str, bytes] = {
    "accepted live": record(EventKind.ORDER_ACCEPTED),
    "accepted dead": record(EventKind.ORDER_ACCEPTED, flags=0),
    "accepted with firm": record(EventKind.ORDER_ACCEPTED, firm=b"A1", side=Side.SELL),
    "accepted FOK": record(EventKind.ORDER_ACCEPTED, time_in_force=TimeInForce.FOK),
    "accepted FOK with firm": record(
        EventKind.ORDER_ACCEPTED, time_in_force=TimeInForce.FOK, firm=b"LIME"
    ),
    "accepted market": record(
        EventKind.ORDER_ACCEPTED,
        ord_type=OrdType.MARKET,
        time_in_force=TimeInForce.IOC,
        price=2_000_000_000,
    ),
    "accepted short": record(EventKind.ORDER_ACCEPTED, side=Side.SELL_SHORT),
    "accepted short exempt": record(EventKind.ORDER_ACCEPTED, side=Side.SELL_SHORT_EXEMPT),
    "accepted full id and symbol": record(
        EventKind.ORDER_ACCEPTED, cl_ord_id=b"12345678901234", instrument_id=2
    ),
    "replaced live": record(EventKind.ORDER_REPLACED, orig_user_ref_num=6),
    "replaced dead with firm": record(
        EventKind.ORDER_REPLACED, orig_user_ref_num=6, flags=0, qty=0, firm=b"A1"
    ),
    "accepted with terms": terms(
        min_qty=20, display_qty=30, self_trade=SelfTrade.CANCEL_OLDEST, expire_ns=60_500_000_000
    )
    + record(EventKind.ORDER_ACCEPTED, flags=HAS_TERMS, time_in_force=TimeInForce.GTT, firm=b"A1"),
    "accepted post-only": terms(post_only=PostOnly.CANCEL)
    + record(EventKind.ORDER_ACCEPTED, flags=HAS_TERMS),
    "replaced with terms": terms(min_qty=20, display_qty=30, self_trade=SelfTrade.DECREMENT)
    + record(EventKind.ORDER_REPLACED, flags=HAS_TERMS, orig_user_ref_num=6),
    "replaced in place": terms(public_id=1002)
    + record(EventKind.ORDER_REPLACED, flags=HAS_TERMS, orig_user_ref_num=6),
    "canceled by user": record(EventKind.ORDER_CANCELED, reason=ord("U"), qty=40),
    "reduced by self-trade prevention": record(
        EventKind.ORDER_CANCELED,
        reason=ord("Q"),
        qty=40,
        cl_ord_id=struct.pack("<qIBB", 1_234_500, 30, ord("A"), SelfTrade.CANCEL_OLDEST),
    ),
    "executed added": record(
        EventKind.ORDER_EXECUTED,
        reason=ord("A"),
        qty=60,
        price=1_234_400,
        cl_ord_id=(501).to_bytes(8, "little"),
    ),
    "restated": record(
        EventKind.ORDER_RESTATED,
        reason=ord("R"),
        qty=40,
        leaves_qty=70,
        cl_ord_id=bytes(16) + (1002).to_bytes(8, "little"),
    ),
    "accepted with a stop price": terms(stop_price=1_234_400, trigger=1)
    + record(EventKind.ORDER_ACCEPTED, flags=HAS_TERMS, ord_type=OrdType.STOP_LIMIT),
    "accepted peg": terms(peg_offset=-100)
    + record(EventKind.ORDER_ACCEPTED, flags=HAS_TERMS, ord_type=OrdType.PEG_MARKET),
    "accepted peg without an offset": record(
        EventKind.ORDER_ACCEPTED, ord_type=OrdType.PEG_MIDPOINT
    ),
    "replaced peg": terms(peg_offset=100)
    + record(
        EventKind.ORDER_REPLACED, flags=HAS_TERMS, ord_type=OrdType.PEG_PRIMARY, orig_user_ref_num=6
    ),
    "accepted with a trail": terms(stop_price=1_234_400, trail=500)
    + record(EventKind.ORDER_ACCEPTED, flags=HAS_TERMS, ord_type=OrdType.TRAILING_STOP_LIMIT),
    "elected": record(
        EventKind.ORDER_RESTATED,
        reason=ord("E"),
        qty=70,
        leaves_qty=70,
        cl_ord_id=bytes(16) + (1002).to_bytes(8, "little"),
    ),
    "rejected": record(EventKind.ORDER_REJECTED, reason=RejectReason.BAD_QUANTITY),
    "cancel rejected": record(EventKind.CANCEL_REJECTED, reason=RejectReason.ORDER_NOT_CANCELABLE),
    "account query response": record(EventKind.ACCOUNT_QUERY_RESPONSE, user_ref_num=12),
    "system event start": record(EventKind.SYSTEM_EVENT, reason=ord("S")),
    "mass cancel of all": record(EventKind.MASS_CANCEL_ACCEPTED, side=0, instrument_id=0),
    "mass cancel of some": record(EventKind.MASS_CANCEL_ACCEPTED, side=Side.SELL, firm=b"A1"),
    "entry disabled for a firm": record(EventKind.ENTRY_DISABLED, firm=b"A1"),
    "entry enabled for all": record(EventKind.ENTRY_ENABLED),
    "before midnight": record(EventKind.ORDER_CANCELED, reason=ord("U"), timestamp_ns=5),
}


@pytest.mark.parametrize("name", EXAMPLES)
def test_packets_are_the_golden_bytes(name: str) -> None:
    """The stream is a pure function of the log, byte for byte, for ever."""
    golden: dict[str, str] = json.loads(GOLDEN.read_text())["packets"]
    assert encode_packet(EXAMPLES[name], at(name), SYMBOLS, MIDNIGHT_NS).hex() == golden[name]


def test_golden_file_has_these_examples_and_no_other() -> None:
    """An example without bytes, or bytes without an example, proves nothing."""
    assert set(json.loads(GOLDEN.read_text())["packets"]) == set(EXAMPLES)


@pytest.mark.parametrize("name", EXAMPLES)
def test_packets_are_framed_and_readable_by_the_client(name: str) -> None:
    """Length, type and message agree with the codec that the client uses."""
    packet = encode_packet(b"xx" + EXAMPLES[name], 2 + at(name), SYMBOLS, MIDNIGHT_NS)
    (frame,) = soupbin.FrameSplitter().feed(packet)
    assert frame[0] == soupbin.SEQUENCED
    message = ouch.decode_outbound(frame, 1)
    assert ouch.encode(message) == frame[1:]
    assert encode_message(EXAMPLES[name], at(name), SYMBOLS, MIDNIGHT_NS) == frame[1:]


def test_fields_mean_what_the_record_says() -> None:
    """Hand-checked values of the message with the most fields."""
    message = ouch.decode_outbound(
        encode_message(EXAMPLES["accepted FOK with firm"], 0, SYMBOLS, MIDNIGHT_NS)
    )
    assert message == m.Accepted(
        TIME_NS, 7, ord("B"), 100, b"OAK", 1_234_500, ord("3"), ord("Y"), 1001, ord("P"),
        ord("N"), ord("N"), ord("L"), b"ord-1", b"\x05\x02LIME\x05\x03\x00\x00\x00\x64",
    )  # fmt: skip


def test_an_acceptance_says_again_what_was_asked_for() -> None:
    """A client that reconnects needs all terms of its orders, not only their quantity."""
    name = "accepted with terms"
    message = ouch.decode_outbound(encode_message(EXAMPLES[name], at(name), SYMBOLS, MIDNIGHT_NS))
    assert isinstance(message, m.Accepted)
    assert parse_appendage(message.appendage) == [
        (Tag.FIRM, b"A1"),
        (Tag.MIN_QTY, 20),
        (Tag.MAX_FLOOR, 30),
        (Tag.EXPIRE_TIME, 60),
        (Tag.AIQ_STRATEGY, ord("O")),
    ]


def test_a_restated_order_is_told_its_public_number() -> None:
    """Market data has the order under this number."""
    message = ouch.decode_outbound(encode_message(EXAMPLES["restated"], 0, SYMBOLS, MIDNIGHT_NS))
    assert isinstance(message, m.Restated)
    assert (message.user_ref_num, message.reason) == (7, ord("R"))
    assert parse_appendage(message.appendage) == [
        (Tag.SECONDARY_ORD_REF_NUM, 1002),
        (Tag.DISPLAY_QUANTITY, 40),
        (Tag.DISPLAY_PRICE, 1_234_500),
    ]


def test_a_displayed_peg_is_told_its_place() -> None:
    """Reason P: it has moved to another price, or is suspended and not displayed."""
    for qty, price in ((40, 990_000), (0, 0)):
        event = record(
            EventKind.ORDER_RESTATED, reason=RestatedReason.PRICE, qty=qty, price=price,
            cl_ord_id=bytes(16) + (1002).to_bytes(8, "little"),
        )  # fmt: skip
        message = ouch.decode_outbound(encode_message(event, 0, SYMBOLS, MIDNIGHT_NS))
        assert isinstance(message, m.Restated)
        assert message.reason == ord("P")
        assert parse_appendage(message.appendage) == [
            (Tag.SECONDARY_ORD_REF_NUM, 1002),
            (Tag.DISPLAY_QUANTITY, qty),
            (Tag.DISPLAY_PRICE, price),
        ]


def test_a_split_says_all_of_an_order_in_new_shares() -> None:
    """Also for a hidden order: its owner has no other way to learn it."""
    done, public_id = (90).to_bytes(8, "little"), (1002).to_bytes(8, "little")
    for number, said in ((public_id, 1002), (bytes(8), 1001)):
        event = record(
            EventKind.ORDER_RESTATED, reason=RestatedReason.SPLIT, price=333_300, qty=0,
            leaves_qty=210, cl_ord_id=bytes(8) + done + number,
        )  # fmt: skip
        message = ouch.decode_outbound(encode_message(event, 0, SYMBOLS, MIDNIGHT_NS))
        assert isinstance(message, m.Restated)
        assert parse_appendage(message.appendage) == [
            (Tag.SECONDARY_ORD_REF_NUM, said), (Tag.DISPLAY_QUANTITY, 210),
            (Tag.DISPLAY_PRICE, 333_300), (Tag.EXECUTED_QUANTITY, 90),
        ]  # fmt: skip


def test_a_dividend_has_the_forms_that_older_clients_follow() -> None:
    """Only an order that cannot have traded may report an executed quantity of 0."""
    fields = {"reason": RestatedReason.DIVIDEND, "price": 89_100, "qty": 0, "leaves_qty": 70}
    common = {
        Tag.SECONDARY_ORD_REF_NUM: 1001, Tag.DISPLAY_QUANTITY: 70, Tag.DISPLAY_PRICE: 89_100,
        Tag.CORPORATE_ACTION: ord("D"),
    }  # fmt: skip

    def restated(ord_type: OrdType) -> tuple[str, dict[int, int]]:
        terms = bytearray(EVENT_BYTES)
        pick("stop_price", "asked_type").pack_into(terms, 0, 90_100, ord_type)
        event = record(EventKind.ORDER_RESTATED, flags=EventFlag.HAS_TERMS, cl_ord_id=b"", **fields)
        data = encode_message(bytes(terms) + event, EVENT_BYTES, SYMBOLS, MIDNIGHT_NS)
        message = ouch.decode_outbound(data)
        assert isinstance(message, m.Restated)
        return chr(message.reason), numbers_of(message.appendage)

    assert restated(OrdType.LIMIT) == ("P", common | {Tag.VENUE_REASON: ord("K")})
    reason, said = restated(OrdType.STOP_LIMIT)
    assert (reason, said[Tag.EXECUTED_QUANTITY], said[Tag.STOP_PRICE]) == ("S", 0, 90_100)
    assert said.items() >= common.items()


def test_a_fill_without_a_number_says_whose_it_is() -> None:
    """Another order has its user_ref_num today; its number in market data still identifies it."""
    for public_id, said in ((1002, 1002), (0, 1001)):
        numbers = (501).to_bytes(16, "little") + public_id.to_bytes(8, "little")
        event = record(
            EventKind.ORDER_EXECUTED, reason=ord("A"), qty=60, user_ref_num=0, cl_ord_id=numbers
        )
        message = ouch.decode_outbound(encode_message(event, 0, SYMBOLS, MIDNIGHT_NS))
        assert isinstance(message, m.Executed)
        assert (message.user_ref_num, message.qty, message.match_id) == (0, 60, 501)
        assert parse_appendage(message.appendage) == [(Tag.SECONDARY_ORD_REF_NUM, said)]
        packet = encode_packet(event, 0, SYMBOLS, MIDNIGHT_NS)
        assert int.from_bytes(packet[:2]) == len(packet) - 2


def test_an_elected_stop_order_is_told_its_place_and_price() -> None:
    """From now on it is in the book under this number, with this limit price."""
    message = ouch.decode_outbound(encode_message(EXAMPLES["elected"], 0, SYMBOLS, MIDNIGHT_NS))
    assert message == m.PriorityUpdate(TIME_NS, 7, 1_234_500, ord("Y"), 1002)


def test_market_price_is_echoed_as_the_markers_value() -> None:
    """Clients may send three values for a market order; the venue sends one."""
    message = ouch.decode_outbound(
        encode_message(EXAMPLES["accepted market"], 0, SYMBOLS, MIDNIGHT_NS)
    )
    assert isinstance(message, m.Accepted)
    assert message.price == m.PRICE_MARKET


@pytest.mark.parametrize("reason", [r for r in RejectReason if 0 < r < RejectReason.NOT_ADMIN])
def test_every_reason_an_order_can_be_refused_for_has_its_code(reason: RejectReason) -> None:
    """All protocols share one list of reasons; for OUCH each has a code of the specification."""
    message = ouch.decode_outbound(
        encode_message(record(EventKind.ORDER_REJECTED, reason=reason), 0, SYMBOLS, MIDNIGHT_NS)
    )
    assert isinstance(message, m.Rejected)
    assert message.reason == OUCH_REJECT_CODE[reason]


def test_names_before_an_event_change_nothing_for_a_client_of_ouch() -> None:
    """They come before the event's terms, which stay right before the event."""
    said = terms(display_qty=30) + record(EventKind.ORDER_ACCEPTED, flags=HAS_TERMS)
    named = bytearray(bytes((EventKind.ORDER_NAME,)).ljust(EVENT_BYTES, b"\xff") * 2 + said)
    named[3 * EVENT_BYTES + 3] |= EventFlag.HAS_NAME
    named[-1] = 3
    packet = encode_packet(said, EVENT_BYTES, SYMBOLS, MIDNIGHT_NS)
    assert encode_packet(bytes(named), 3 * EVENT_BYTES, SYMBOLS, MIDNIGHT_NS) == packet
