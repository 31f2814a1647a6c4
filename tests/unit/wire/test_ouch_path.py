"""The compiled code for OUCH has the same results as its versions in Python, to the byte."""

import struct
from collections.abc import Callable

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from oms.bounds import EVENT_BYTES
from oms.gateways.binary.translate import Translator
from oms.messages.enums import EventFlag, EventKind, OrdType, TimeInForce
from oms.messages.event_records import EVENT
from oms.messages.reasons import OUCH_CANCEL_CODE, CancelReason
from oms.wire import ouch, ouch_messages, soupbin
from oms.wire.errors import ProtocolError
from oms.wire.ouch_path import encode_run
from oms.wire.outbound import SIDES, TIFS, encode_packet

MIDNIGHT_NS = 1_790_000_000_000_000_000
SYMBOLS = {1: b"OAK     ", 2: b"ELM     "}
SESSION = 7
U8, U32, U64 = (st.integers(0, (1 << bits) - 1) for bits in (8, 32, 64))
PRICES = st.integers(0, (1 << 63) - 1)
PLAIN_KINDS = [
    EventKind.ORDER_ACCEPTED, EventKind.ORDER_EXECUTED, EventKind.ORDER_CANCELED,
    EventKind.ORDER_REPLACED, EventKind.ORDER_REJECTED, EventKind.CANCEL_REJECTED,
]  # fmt: skip
TEXTS = st.binary(max_size=14).map(lambda text: text.replace(b"\0", b"x"))
FIRMS = st.sampled_from([b"", b"    ", b"A1", b"A1  ", b"FIRM"])


@st.composite
def records(draw: st.DrawFn) -> tuple[int, bytes]:
    """Random events that an OUCH session can get, without their number; and their session."""
    kind = draw(st.sampled_from(PLAIN_KINDS))
    reasons = list(OUCH_CANCEL_CODE) if kind == EventKind.ORDER_CANCELED else range(256)
    reason = draw(st.sampled_from(reasons))
    is_self_trade = kind == EventKind.ORDER_CANCELED and reason == CancelReason.SELF_TRADE
    session_id = draw(st.sampled_from([SESSION, SESSION, 8]))
    text = struct.pack("<qIBB", 5, 6, 65, 1) if is_self_trade else draw(TEXTS)
    flags = draw(st.sampled_from([0, EventFlag.LIVE, EventFlag.HIDDEN, EventFlag.DORMANT]))
    return session_id, EVENT.pack(
        kind, draw(st.sampled_from(list(SIDES))), reason, flags, session_id, 0, 0, 0,
        MIDNIGHT_NS + draw(st.integers(-5, 1 << 47)), 1, draw(st.sampled_from(list(SYMBOLS))),
        draw(U32), 1, draw(U32), draw(U64), draw(PRICES), draw(U32), 0, draw(U32),
        draw(st.sampled_from([OrdType.LIMIT, OrdType.MARKET, OrdType.PEG_MARKET])),
        draw(st.sampled_from(list(TIFS))), draw(U8), draw(U8), text, draw(FIRMS), draw(U8),
        draw(U8), 0,
    )  # fmt: skip


@given(
    made=st.lists(records(), max_size=12), first=st.integers(1, 1 << 60), has_public=st.booleans()
)
def test_a_run_of_events_is_encoded_as_each_of_them(
    made: list[tuple[int, bytes]], first: int, *, has_public: bool
) -> None:
    data, number = bytearray(), first
    for session_id, record in made:
        data += record
        if session_id == SESSION:
            struct.pack_into("<Q", data, len(data) - EVENT_BYTES + 16, number)
            number += 1
        if has_public:
            data += bytes([EventKind.TRADE]) + bytes(EVENT_BYTES - 1)
    whole = bytes(data)
    expected = [
        encode_packet(whole, offset, SYMBOLS, MIDNIGHT_NS)
        for offset in range(0, len(whole), EVENT_BYTES)
        if whole[offset] < EventKind.TRADE and whole[offset + 4] == SESSION
    ]
    packets: list[bytes] = []
    told = encode_run(whole, 0, len(whole), SESSION, first, SYMBOLS, MIDNIGHT_NS, packets)
    assert packets == expected
    assert told == (number, len(whole))


def numbered(kind: EventKind, out_seq: int, reason: int = 0) -> bytes:
    """An event with a number and few other fields."""
    return struct.pack("<BxBxIQQ", kind, reason, SESSION, 0, out_seq).ljust(EVENT_BYTES, b"\0")


@pytest.mark.parametrize(
    ("second", "taken"),
    [
        (numbered(EventKind.CANCEL_REJECTED, 5), 2),
        (numbered(EventKind.CANCEL_REJECTED, 4), 2),  # it went out before
        (numbered(EventKind.CANCEL_REJECTED, 6), 1),  # one is missing
        (numbered(EventKind.SYSTEM_EVENT, 1, ord("S")), 1),  # a new day, with new numbers
        (numbered(EventKind.SYSTEM_EVENT, 5, ord("E")), 2),
    ],
)
def test_a_run_ends_where_the_session_has_to_decide(second: bytes, taken: int) -> None:
    data = numbered(EventKind.CANCEL_REJECTED, 4) + second
    packets: list[bytes] = []
    next_out_seq, end = encode_run(data, 0, len(data), SESSION, 4, SYMBOLS, 0, packets)
    assert end == taken * EVENT_BYTES
    assert next_out_seq == 4 + len(packets)


def test_what_no_stream_can_hold_is_a_fault() -> None:
    data = numbered(EventKind.ORDER_ACCEPTED, 1)
    with pytest.raises(KeyError):
        encode_run(data, 0, len(data), SESSION, 1, SYMBOLS, 0, [])


# ---- in

APPENDAGES = st.sampled_from(
    [b"", b"\x05\x02A1  ", b"\x05\x02ZZ  ", b"\x05\x03\0\0\0\5", b"\x02\x0cP", b"\x05\x02"]
)
PRICED = st.one_of(
    PRICES,
    st.sampled_from([
        ouch_messages.PRICE_MARKET, ouch_messages.PRICE_MARKET_ROUND,
        ouch_messages.PRICE_MARKET_U64, 1 << 63,
    ]),
)  # fmt: skip


def letters(usual: str, others: str) -> st.SearchStrategy[int]:
    """Random bytes, most of them common ones."""
    return st.sampled_from([ord(letter) for letter in usual * 4 + others])


ORDERS = st.builds(
    ouch_messages.EnterOrder,
    user_ref_num=U32, side=letters("BS", "TEx"), qty=U32,
    symbol=st.sampled_from([b"OAK", b"ELM", b"ASH", b""]), price=PRICED,
    time_in_force=letters("03", "65E?"), display=letters("Y", "NZ"), capacity=letters("AP", "RO?"),
    iso=letters("N", "Y"), cross_type=letters("N", "OCH"), cl_ord_id=TEXTS, appendage=APPENDAGES,
)  # fmt: skip


CHANGES = st.builds(
    ouch_messages.ReplaceRequest,
    orig_user_ref_num=U32, user_ref_num=U32, qty=U32, price=PRICED,
    time_in_force=letters("03", "65E?"), display=letters("Y", "NZ"), iso=letters("N", "Y"),
    cl_ord_id=TEXTS, appendage=st.just(b"") | APPENDAGES,
) | st.builds(
    ouch_messages.CancelRequest, user_ref_num=U32, qty=U32, appendage=st.none() | APPENDAGES
)  # fmt: skip


def translator() -> Translator:
    """A translator for a session with two accounts."""
    return Translator(
        session_id=SESSION,
        conn_epoch=3,
        default_account_id=1,
        accounts={b"A1": 1, b"A2": 2},
        instruments={b"OAK": 1, b"ELM": 2},
    )


def outcome(translate: Callable[..., object], *arguments: object) -> object:
    """The command, or the error in the message."""
    try:
        return translate(*arguments)
    except ProtocolError as error:
        return str(error)


@given(st.lists(ORDERS, min_size=1, max_size=6))
def test_plain_orders_become_the_commands_of_the_twin(
    orders: list[ouch_messages.EnterOrder],
) -> None:
    made, twin = translator(), translator()
    for number, order in enumerate([*orders, *orders]):  # an appendage is plain when it was read
        packet = b"U" + ouch.encode(order)
        assert outcome(made.command, packet, number, 9) == outcome(
            twin.translate, packet, 1, number, 9
        )


PLAIN = ouch_messages.EnterOrder(1, ord("B"), 100, b"OAK", 5, appendage=b"\x05\x02A1  ")
PACKET = soupbin.unsequenced(ouch.encode(PLAIN))[2:]


@given(st.integers(0, len(PACKET)), st.binary(max_size=9))
@example(len(PACKET), b"")
def test_packets_of_any_length_are_read_within_it(size: int, more: bytes) -> None:
    made, twin = translator(), translator()
    packet = PACKET[:size] + more
    assert outcome(made.command, packet, 1, 9) == outcome(twin.translate, packet, 1, 1, 9)


@given(CHANGES, st.integers(0, 3), st.sampled_from([b"", b"", b"\0", b"\0\0", b"\0\1"]))
def test_replaces_and_cancels_become_the_commands_of_the_twin(request, cut, more):
    whole = b"U" + ouch.encode(request)
    for packet in (whole, whole[: len(whole) - cut] + more):
        expected = outcome(translator().translate, packet, 1, 4, 9)
        assert outcome(translator().command, packet, 4, 9) == expected


@pytest.mark.parametrize(
    "message", [ouch_messages.CancelRequest(1), ouch_messages.ReplaceRequest(1, 2, 100, 5)]
)
def test_plain_replaces_and_cancels_are_read_by_compiled_code(message):
    assert translator()._plain.read(b"U" + ouch.encode(message), 1, 9) is not None


def test_names_follow_the_directory() -> None:
    made = translator()
    before = made.command(PACKET, 1, 9)
    made.use_names({b"A1": 4}, {b"OAK": 5})
    after = made.command(PACKET, 1, 9)
    assert (before.account_id, before.instrument_id) == (1, 1)
    assert (after.account_id, after.instrument_id) == (4, 5)


def test_time_in_force_fok_is_said_by_the_twin() -> None:
    """Its minimum quantity is in the appendage."""
    record = EVENT.pack(
        EventKind.ORDER_ACCEPTED, 1, 0, 0, SESSION, 1, 1, 0, MIDNIGHT_NS, 1, 1, 1, 1, 1, 1, 1, 100,
        0, 0, OrdType.LIMIT, TimeInForce.FOK, 89, 80, b"", b"", 78, 78, 0,
    )  # fmt: skip
    packets: list[bytes] = []
    encode_run(record, 0, EVENT_BYTES, SESSION, 1, SYMBOLS, MIDNIGHT_NS, packets)
    assert packets[0].endswith(b"\x05\x03\0\0\0\x64")
