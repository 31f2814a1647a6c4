"""The fixed layout of event records, byte for byte.

Called by everything that reads events and by the oracle. All little endian.
`oms/_core/layout/event_records.pxd` has the same layouts as C structs, and a test compares every
offset. Event logs and feeds hold these bytes: see CONTRIBUTING.md, Compatibility of formats.
"""

import struct
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventFlag, EventKind, NameRole
from oms.messages.layouts import Places, compiled

# A field's offset in the 128 bytes of a record, and its code of `struct`. Fields of different
# kinds of events may share bytes.
PLACES: Final[Places] = {
    "kind": (0, "B"), "side": (1, "B"),
    "reason": (2, "B"),  # RejectReason, CancelReason, Liquidity, RestatedReason or a system code
    "flags": (3, "B"), "session_id": (4, "I"), "event_seq": (8, "Q"), "out_seq": (16, "Q"),
    "topic_seq": (24, "Q"), "timestamp_ns": (32, "q"), "account_id": (40, "I"),
    "instrument_id": (44, "I"), "client_seq": (48, "Q"), "conn_epoch": (56, "I"),
    "user_ref_num": (60, "I"), "order_id": (64, "Q"), "price": (72, "q"), "qty": (80, "I"),
    "leaves_qty": (84, "I"), "orig_user_ref_num": (88, "I"), "ord_type": (92, "B"),
    "time_in_force": (93, "B"), "display": (94, "B"), "capacity": (95, "B"),
    "cl_ord_id": (96, "24s"),  # accepted, replaced, rejected
    "ouch_cl_ord_id": (96, "14s"),  # the same field, as long as OUCH has it
    "firm": (120, "4s"), "iso": (124, "B"), "cross_type": (125, "B"),
    "reject_reason": (126, "B"),  # of a cancel that answers an invalid replace
    # With the flag HAS_NAME, how many records precede it: one to five ORDER_NAME in the order of
    # their roles, then ORDER_TERMS.
    "lead_count": (127, "B"),
    # ORDER_EXECUTED, TRADE, TRADE_BUSTED, AUCTION_TRADE
    "match_id": (96, "Q"),
    "fee": (104, "q"),  # paid by the account; below zero: paid to it
    # ORDER_CANCELED, ORDER_EXECUTED, ORDER_RESTATED, ORDER_TERMS: the order's number in public
    # data, where that is not its order_id
    "public_id": (112, "Q"),
    # TRADE_BUST with the reason LAST_PRICE_RESTORED: the instrument's last price now; 0: none
    "last_price": (104, "q"),
    "done": (104, "I"),  # ORDER_RESTATED for SPLIT: what has traded, in the new shares
    # ORDER_RESTATED for PRICE: its public_id at the price that it has just left, or 0
    "stood_as": (96, "Q"),
    # ORDER_CANCELED for SELF_TRADE: the trade prevented, and SelfTrade
    "prevented_price": (96, "q"), "prevented_qty": (104, "I"), "prevented_liquidity": (108, "B"),
    "prevented_mode": (109, "B"),
    # CANCEL_REJECTED of a named request: REPLACE_ORDER or CANCEL_ORDER
    "refused_kind": (92, "B"),
    # ADMIN_REJECTED for BAD_VALUE: the offset of the wrong field in the command's record
    "bad_field": (92, "B"),
    # ORDER_TERMS: what the order of the next event asked for; 0: not asked for
    "stop_price": (72, "q"), "min_qty": (80, "I"), "display_qty": (84, "I"), "trail": (88, "I"),
    "self_trade": (92, "B"), "post_only": (93, "B"), "trigger": (94, "B"),
    "hides": (95, "B"),  # it rests hidden; 0 before an entry or its refusal, which have `display`
    "expire_ns": (96, "q"),  # before a GTT order's entry its duration, later its end in log time
    "peg_offset": (104, "i"),
    "asked_type": (108, "B"), "asked_time": (109, "B"),  # its type and time in force as sent
    "link_bits": (110, "B"),  # The order's place in its link, and the link's shape (links.py).
    "link_id": (120, "Q"),  # The order_id with which the link's first order was accepted.
    "asked": (72, "40s"),  # all fields of the terms
    # ORDER_TERMS before a refusal: what the check measured, in the units of refusals.py
    "needed": (64, "q"), "had": (112, "q"), "limit": (120, "q"),
    # BOOK_TOP; an empty side is price 0, quantity 0
    "bid_qty": (64, "Q"), "bid_price": (72, "q"), "ask_qty": (80, "Q"), "ask_price": (96, "q"),
    # AUCTION_STATE, AUCTION_TRADE (match_id in place of the imbalance): side is the surplus's,
    # reason the phase
    "volume": (64, "Q"), "imbalance": (80, "Q"),
    # ORDER_NAME: the sums are those after the event that it leads. Roles ECHO and ECHO_MORE have
    # text in the place of the id, and no status, sums or limit.
    "role": (1, "B"), "ord_status": (2, "B"), "client_order_id": (40, "64s"),
    "value": (104, "Q"),  # sum of price x quantity traded
    "traded": (112, "I"), "order_qty": (116, "I"), "limit_price": (120, "I"),
    "limit_type": (124, "B"), "limit_time": (125, "B"),
    # ANSWERED: price is event_seq of the command's first event, qty the session that asked.
    # COPIES: price is that of the entry's first event, qty how many numbers end with out_seq.
    # ORDER_SUMS: the topic_seq of its event. The status and the sums are as in ORDER_NAME.
    "of_topic_seq": (96, "Q"),
    # COPIES, and a named order's ORDER_EXECUTED or TRADE_BUSTED: the session has COMPLETE_REPORTS.
    "is_complete": (124, "B"),
    # ACCOUNT_TRIPPED: reason is the DayLimit that was reached.
    "day_limit": (64, "q"), "day_used": (72, "q"),
    # CORPORATE_ACTION, PAYMENT: reason is the command's kind (corporate_actions.py).
    "per_share": (64, "q"), "payment_key": (96, "Q"),
    "price_before": (72, "q"), "price_fall": (104, "q"),  # CORPORATE_ACTION
    "payment": (72, "q"), "position": (104, "q"),  # PAYMENT
    # DAY_STARTED
    "trading_date": (64, "Q"), "midnight_ns": (72, "q"),
    # SESSION_MESSAGE
    "msg_type": (1, "B"), "ref_msg_seq": (40, "I"), "ref_tag": (44, "I"),
    "ref_msg_type": (60, "4s"), "text": (64, "64s"),
    # SESSION_LOGGED_IN of a session that numbers logins
    "login_out_seq": (96, "Q"), "began_ns": (104, "q"),
    "day_began_s": (120, "I"),  # It is 0 on a FIX session's first day, and before rule version 13.
    # SESSION_LOGGED_IN and CARRIED have the marks of delivery.py. In CARRIED, `qty` numbers end
    # with `out_seq`.
    "confirmed": (84, "I"), "sent": (88, "I"), "gap_after": (112, "I"), "gap_last": (116, "I"),
}  # fmt: skip
KEY_REPEATED: Final = 1  # The reason of an ADMIN_APPLIED whose key had been applied before.
LAST_PRICE_RESTORED: Final = 1  # The reason of a TRADE_BUST that has changed the last price.


def place_of(name: str) -> int:
    return PLACES[name][0]


def pick(*names: str) -> struct.Struct:
    """A struct that reads and writes these fields of an event, in the order of their offsets."""
    return compiled(PLACES, names, end=EVENT_BYTES)


def pick_within(field: str, *names: str) -> struct.Struct:
    """Like `pick`, for fields that share the bytes of `field`: offsets count from its start."""
    return compiled(PLACES, names, start=place_of(field))


_FLAGS: Final = place_of("flags")
_LEAD_COUNT: Final = place_of("lead_count")
_ROLE: Final = place_of("role")
_HAS_NAME, _HAS_TERMS = int(EventFlag.HAS_NAME), int(EventFlag.HAS_TERMS)
_ORDER_NAME: Final = int(EventKind.ORDER_NAME)
_LEADING: Final = frozenset((_ORDER_NAME, int(EventKind.ORDER_TERMS)))
_MATCH_ID: Final = pick_within("cl_ord_id", "match_id")
_FEE: Final = pick_within("cl_ord_id", "fee")
_PUBLIC_ID: Final = pick_within("cl_ord_id", "public_id")
_SAYS: Final = pick("role", "client_order_id")
_ECHOES: Final = frozenset((int(NameRole.ECHO), int(NameRole.ECHO_MORE)))
_HEAD: Final = ("flags", "session_id", "event_seq", "out_seq", "topic_seq", "timestamp_ns")
SESSION_MESSAGE_EVENT: Final = pick(
    "kind", "msg_type", "reason", *_HEAD, "ref_msg_seq", "ref_tag", "client_seq", "conn_epoch",
    "ref_msg_type", "text",
)  # fmt: skip
ORDER_TERMS_EVENT: Final = pick(
    "kind", "flags", "session_id", "event_seq", "timestamp_ns", "user_ref_num", "needed", "asked",
    "had", "limit",
)  # fmt: skip
ASKED: Final = pick_within(
    "asked", "stop_price", "min_qty", "display_qty", "trail", "self_trade", "post_only", "trigger",
    "hides", "expire_ns", "peg_offset",
)  # fmt: skip
_STANDING: Final = ("value", "traded", "order_qty", "limit_price", "limit_type", "limit_time")
ORDER_NAME_EVENT: Final = pick("kind", "role", "ord_status", *_HEAD, "client_order_id", *_STANDING)
ORDER_SUMS_EVENT: Final = pick(
    "kind", "ord_status", "event_seq", "timestamp_ns", "account_id", "user_ref_num", "order_id",
    "of_topic_seq", "value", "traded", "order_qty",
)  # fmt: skip
_NAME: Final = pick("role", "ord_status", "client_order_id", *_STANDING)


class Event(NamedTuple):
    """An unpacked event record (see the table above). Shape: scalars, in record order."""

    kind: int
    side: int
    reason: int
    flags: int
    session_id: int
    event_seq: int
    out_seq: int
    topic_seq: int
    timestamp_ns: int
    account_id: int
    instrument_id: int
    client_seq: int
    conn_epoch: int
    user_ref_num: int
    order_id: int
    price: int
    qty: int
    leaves_qty: int
    orig_user_ref_num: int
    ord_type: int
    time_in_force: int
    display: int
    capacity: int
    cl_ord_id: bytes
    firm: bytes
    iso: int
    cross_type: int
    reject_reason: int

    @property
    def match_id(self) -> int:
        """The match number of an ORDER_EXECUTED or TRADE."""
        (match_id,) = _MATCH_ID.unpack_from(self.cl_ord_id)
        return int(match_id)

    @property
    def bad_field(self) -> int:
        """Of an ADMIN_REJECTED: the offset of the wrong field in the command's record."""
        return self.ord_type

    @property
    def fee(self) -> int:
        """The fee that the account paid for an ORDER_EXECUTED; below zero: it was paid."""
        (fee,) = _FEE.unpack_from(self.cl_ord_id)
        return int(fee)

    @property
    def done(self) -> int:
        """The quantity traded so far, in the new shares; of an ORDER_RESTATED for a split."""
        return self.fee

    @property
    def last_price(self) -> int | None:
        """The last price that a TRADE_BUST has restored, or None if it is unchanged."""
        return self.fee if self.reason == LAST_PRICE_RESTORED else None

    @property
    def public_id(self) -> int:
        """The order's number in public data, where that is not its order_id."""
        (public_id,) = _PUBLIC_ID.unpack_from(self.cl_ord_id)
        return int(public_id)

    @property
    def stood_as(self) -> int:
        """The public number of a restated peg at the price that it has left; 0: none."""
        return self.match_id


EVENT: Final = pick(*Event._fields)


def unpack_event(data: bytes | memoryview, offset: int = 0) -> Event:
    return tuple.__new__(Event, EVENT.unpack_from(data, offset))  # This is faster than `_make`.


def unpack_events(data: bytes | memoryview) -> list[Event]:
    """Read a whole buffer of event records. Raises: struct.error when it is not a multiple."""
    return [Event._make(fields) for fields in EVENT.iter_unpack(data)]


def unpack_stream(data: bytes) -> list[Event]:
    """Unpack the numbered records of a replayed stream, without the names and terms before some."""
    return [event for event in unpack_events(data) if event.out_seq]


class OrderName(NamedTuple):
    """An order's client order id, and its state after the event that follows. Shape: scalars."""

    role: int
    ord_status: int
    client_order_id: bytes
    value: int
    traded: int
    order_qty: int
    price: int
    ord_type: int
    time_in_force: int


def lead_of(data: bytes | memoryview, offset: int) -> int:
    """How many records right before the event at `offset` belong to it: its names and terms."""
    flags = data[offset + _FLAGS]
    if flags & _HAS_NAME:
        return data[offset + _LEAD_COUNT]
    return 1 if flags & _HAS_TERMS else 0


def is_leading(record: bytes) -> bool:
    """Whether a record belongs to the event that follows it. False for an empty record."""
    return bool(record) and record[0] in _LEADING


def whole_end(data: bytes, end: int) -> int:
    """The last offset up to `end` that does not separate an event from the records before it."""
    while end and data[end - EVENT_BYTES] in _LEADING:
        end -= EVENT_BYTES
    return end


def unpack_order_name(data: bytes | memoryview, offset: int = 0) -> OrderName:
    """Unpack the ORDER_NAME record at `offset`; the id without its trailing zeros."""
    role, status, name, *standing = _NAME.unpack_from(data, offset)
    return OrderName(role, status, name.rstrip(b"\0"), *standing)


def names_at(data: bytes | memoryview, offset: int) -> tuple[OrderName | None, OrderName | None]:
    """The two names before the event at `offset`: the order's present id or that of the request;
    the previous id or that of the order which the request refers to.
    """
    own = meant = None
    for at in range(offset - lead_of(data, offset) * EVENT_BYTES, offset, EVENT_BYTES):
        if data[at] == _ORDER_NAME and data[at + _ROLE] <= NameRole.MEANT:
            name = unpack_order_name(data, at)
            if name.role == NameRole.OWN:
                own = name
            else:
                meant = name
    return own, meant


def called_as(data: bytes | memoryview, offset: int) -> bytes:
    """The older id by which the refused request at `offset` referred to its order; empty: none."""
    for at in range(offset - lead_of(data, offset) * EVENT_BYTES, offset, EVENT_BYTES):
        role, name = _SAYS.unpack_from(data, at)
        if data[at] == _ORDER_NAME and role == NameRole.ASKED:
            return bytes(name.rstrip(b"\0"))
    return b""


def echo_of(data: bytes | memoryview, offset: int) -> bytes:
    """The client's text before the event at `offset`, as it was sent. `data` has to hold the
    records that precede the event.
    """
    text = b""
    for at in range(offset - lead_of(data, offset) * EVENT_BYTES, offset, EVENT_BYTES):
        role, part = _SAYS.unpack_from(data, at)
        if data[at] == _ORDER_NAME and role in _ECHOES:
            text += part
    return text.rstrip(b"\0")


class OrderTerms(NamedTuple):
    """What an order asks for besides side, quantity, price and time. Shape: 0: not asked for."""

    stop_price: int
    min_qty: int
    display_qty: int
    trail: int
    self_trade: int
    post_only: int
    trigger: int
    expire_ns: int
    peg_offset: int
    public_id: int


_TERMS: Final = pick(*OrderTerms._fields)


def unpack_terms(data: bytes | memoryview, offset: int = 0) -> OrderTerms:
    return OrderTerms._make(_TERMS.unpack_from(data, offset))


class Figures(NamedTuple):
    """What a refused request's check measured, in the reason's unit. Shape: 0: not measured."""

    needed: int
    had: int
    limit: int


_FIGURES: Final = pick(*Figures._fields)


def figures_of(data: bytes | memoryview, offset: int) -> Figures | None:
    """The figures of the refusal at `offset`: of a new order, a replace or a cancel, or of the
    replace for which an order was canceled. None: refused by rules before version 6, or not by the
    engine.
    """
    before = offset - EVENT_BYTES
    if not data[offset + _FLAGS] & _HAS_TERMS or data[before + _FLAGS] & _HAS_TERMS:
        return None  # or the record before it has only the order's terms
    return Figures._make(_FIGURES.unpack_from(data, before))


class Prevented(NamedTuple):
    """The trade that self-trade prevention prevented. Shape: scalars."""

    price: int
    qty: int
    liquidity: int
    mode: int


_PREVENTED: Final = pick(
    "prevented_price", "prevented_qty", "prevented_liquidity", "prevented_mode"
)


def unpack_prevented(data: bytes | memoryview, offset: int = 0) -> Prevented:
    """The trade that an ORDER_CANCELED for SELF_TRADE has prevented."""
    return Prevented._make(_PREVENTED.unpack_from(data, offset))


class BookTop(NamedTuple):
    """Best bid and offer of a BOOK_TOP event; an empty side is (0, 0)."""

    bid_qty: int
    bid_price: int
    ask_qty: int
    ask_price: int


_BOOK_TOP: Final = pick(*BookTop._fields)


def unpack_book_top(data: bytes | memoryview, offset: int = 0) -> BookTop:
    return BookTop._make(_BOOK_TOP.unpack_from(data, offset))


class Auction(NamedTuple):
    """The figures of an AUCTION_STATE or AUCTION_TRADE. Shape: scalars."""

    volume: int
    price: int
    imbalance: int
    match_id: int


_AUCTION: Final = pick(*Auction._fields)


def unpack_auction(data: bytes | memoryview, offset: int = 0) -> Auction:
    return Auction._make(_AUCTION.unpack_from(data, offset))
