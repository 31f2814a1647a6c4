"""Encodes an engine's event as the SoupBinTCP packet for an OUCH client.

Called by the binary gateway for every event of a session's stream, live or replayed. Pure: the
bytes depend only on the record, the symbol table and the day's midnight, so every gateway replays
exactly what another one has sent. Each numbered event of an OUCH session is one sequenced packet,
so SoupBinTCP's implicit number is the record's out_seq.

Record layout: `oms/messages/event_records.py`. Message layouts: `ouch_messages.py`.
"""

import struct
from collections.abc import Callable, Mapping
from typing import Final, get_args

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventFlag, EventKind, OrdType, Side, TimeInForce
from oms.messages.event_records import (
    OrderTerms,
    figures_of,
    pick,
    unpack_event,
    unpack_prevented,
    unpack_terms,
)
from oms.messages.full_tables import full_table
from oms.messages.links import Membership, membership_at
from oms.messages.reasons import (
    EXACT_ON_OUCH,
    OUCH_CANCEL_CODE,
    OUCH_REJECT_CODE,
    CancelReason,
    RejectReason,
    RestatedReason,
    earlier,
)
from oms.messages.terms import NO_TERMS, TERMS, TERMS_BY_NAME, Unit
from oms.messages.trails import ratio_of
from oms.messages.trips import is_canceled_by_limit
from oms.messages.words import NS_PER_S
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage
from oms.wire.link_fields import membership_options

SOUP_HEADER_BYTES: Final = 3  # length and packet type, before the message

# The fields that each encoder reads from a record.
_PLAIN: Final = pick("reason", "timestamp_ns", "user_ref_num")
_ORDER: Final = pick(
    "side", "flags", "timestamp_ns", "instrument_id", "user_ref_num", "order_id", "price", "qty",
    "orig_user_ref_num", "ord_type", "time_in_force", "display", "capacity", "ouch_cl_ord_id",
    "firm", "iso", "cross_type",
)  # fmt: skip
_CANCELED: Final = pick("reason", "timestamp_ns", "user_ref_num", "qty")
_MODIFIED: Final = pick("side", "flags", "leaves_qty")
_CANCEL_CAUSE: Final = pick("orig_user_ref_num", "reject_reason")
_EXECUTED: Final = pick("reason", "timestamp_ns", "user_ref_num", "price", "qty", "match_id")
_IDS: Final = pick("order_id", "public_id")
_RESTATED: Final = pick("reason", "timestamp_ns", "user_ref_num", "price", "qty", "public_id")
_OPEN: Final = pick("flags", "order_id", "leaves_qty", "done")
# The terms that a split converts.
_CONVERTED: Final = tuple(term for term in TERMS if term.unit in {Unit.PRICE, Unit.QUANTITY})
_ORDER_TYPE: Final = pick("ord_type")
_TYPE_IN_TERMS: Final = pick("asked_type")
_REJECTED: Final = pick("reason", "timestamp_ns", "user_ref_num", "ouch_cl_ord_id")
_MASS_CANCEL: Final = pick("side", "timestamp_ns", "instrument_id", "user_ref_num", "firm")
_ENTRY: Final = pick("timestamp_ns", "user_ref_num", "firm")

# Packet length, packet type and message type, then the message.
_LAYOUTS: Final = {kind: struct.Struct(">HBB" + kind.FORMAT) for kind in get_args(m.Outbound)}
_LENGTH: Final = struct.Struct(">H")

_S: Final = ord("S")
_NO_APPENDAGE: Final = b"\0\0"  # the length of an empty one
_NO_SYMBOL: Final = b" " * 8
_BLANK_FIRMS: Final = frozenset((b"\0\0\0\0", b"    "))
SIDES: Final[dict[int, int]] = {
    Side.BUY: m.SIDE_BUY,
    Side.SELL: m.SIDE_SELL,
    Side.SELL_SHORT: m.SIDE_SELL_SHORT,
    Side.SELL_SHORT_EXEMPT: m.SIDE_SELL_SHORT_EXEMPT,
}
TIFS: Final[dict[int, int]] = {
    TimeInForce.DAY: m.TIF_DAY,
    TimeInForce.GTC: m.TIF_DAY,
    TimeInForce.IOC: m.TIF_IOC,
    TimeInForce.FOK: m.TIF_IOC,
    TimeInForce.GTD: m.TIF_GTT,
    TimeInForce.GTT: m.TIF_GTT,
    TimeInForce.AT_THE_OPEN: m.TIF_DAY,
    TimeInForce.AT_THE_CLOSE: m.TIF_DAY,
}
CROSS_TYPES: Final[dict[int, int]] = {
    TimeInForce.AT_THE_OPEN: m.CROSS_OPENING,
    TimeInForce.AT_THE_CLOSE: m.CROSS_CLOSING,
}
_SELF_TRADE: Final = int(CancelReason.SELF_TRADE)
CANCEL_CODES: Final[dict[int, int]] = {
    int(reason): code for reason, code in OUCH_CANCEL_CODE.items()
}
_STRATEGIES: Final = TERMS_BY_NAME["self_trade"].letters
_PRICE_TYPES: Final[dict[int, int]] = {
    OrdType.PEG_PRIMARY: ord("R"),
    OrdType.PEG_MARKET: ord("P"),
    OrdType.PEG_MIDPOINT: ord("M"),
}
_STOP_TYPES: Final = frozenset(
    (OrdType.STOP, OrdType.STOP_LIMIT, OrdType.TRAILING_STOP, OrdType.TRAILING_STOP_LIMIT)
)
_BY_CORPORATE_ACTION: Final = frozenset(
    (CancelReason.SPLIT, CancelReason.DIVIDEND, CancelReason.DELISTED)
)
_OTHER_REASON: Final = 0x0F
_CODES: Final[dict[int, int]] = {int(reason): code for reason, code in OUCH_REJECT_CODE.items()}
_REJECT_CODES: Final = tuple(_CODES.get(earlier(reason), _OTHER_REASON) for reason in range(256))
# Cancel Reject has had no appendage for these reasons since the first release.
_WITHOUT_CODE: Final = frozenset((RejectReason.RATE_LIMIT, RejectReason.ORDER_NOT_CANCELABLE))
_FIGURE_TAGS: Final = (Tag.REJECT_NEEDED, Tag.REJECT_HAD, Tag.REJECT_LIMIT)
_DORMANT: Final = int(EventFlag.DORMANT)
_IS_MODIFIED: Final = int(EventFlag.MODIFIED)
_FOK: Final = int(TimeInForce.FOK)
_GTT: Final = int(TimeInForce.GTT)
_U32_MAX: Final = 0xFFFF_FFFF
_HAS_TERMS: Final = int(EventFlag.HAS_TERMS)
_MARKET: Final = int(OrdType.MARKET)
_LIVE: Final = int(EventFlag.LIVE)

Symbols = Mapping[int, bytes]  # instrument_id -> symbol, padded to 8
_Encoder = Callable[[bytes, int, Symbols, int], bytes]


def encode_packet(data: bytes, offset: int, symbols: Symbols, midnight_ns: int) -> bytes:
    """The `S` packet of the event record at `offset`. Its leading records (`lead_of`) are before it
    in `data`, ORDER_TERMS last.

    Units: midnight_ns since 1970; an event before it has time 0. Raises: KeyError for a kind of
    event, or an instrument, that an OUCH stream cannot have: a mistake of the caller.
    """
    return _ENCODERS[data[offset]](data, offset, symbols, midnight_ns)


def _packet(kind: type[m.Outgoing], ns: int, *fields: int | bytes, appendage: bytes = b"") -> bytes:
    """A packet with the time `ns` since midnight. `appendage` includes its length."""
    layout = _LAYOUTS[kind]
    size = layout.size - 2 + len(appendage)
    return layout.pack(size, _S, kind.TYPE, max(ns, 0), *fields) + appendage


def _order_opened(data: bytes, offset: int, symbols: Symbols, midnight_ns: int) -> bytes:
    """An accepted or replaced order."""
    (
        side, flags, timestamp_ns, instrument_id, urn, order_id, price, qty, orig_urn, ord_type,
        tif, display, capacity, cl_ord_id, firm, iso, cross_type,
    ) = _ORDER.unpack_from(data, offset)  # fmt: skip
    terms = unpack_terms(data, offset - EVENT_BYTES) if flags & _HAS_TERMS else NO_TERMS
    kind: type[m.Outgoing] = m.Accepted
    numbers: tuple[int, ...] = (urn,)
    state = state_appendage(membership_at(data, offset), is_dormant=bool(flags & _DORMANT))
    if data[offset] == EventKind.ORDER_REPLACED:
        kind, numbers = m.Replaced, (orig_urn, urn)
        terms = terms._replace(min_qty=0)  # Replaced has no field for it
        if tif in CROSS_TYPES:  # The fixed field has the cross type of the order's entry.
            state += build_appendage([Option(Tag.CROSS_TYPE, CROSS_TYPES[tif])])
    elif tif == _FOK and terms is NO_TERMS:
        terms = terms._replace(min_qty=qty)
    appendage = terms_appendage(firm, tif, ord_type, terms) + state
    return _packet(
        kind, timestamp_ns - midnight_ns, *numbers, SIDES[side], qty, symbols[instrument_id],
        m.PRICE_MARKET if ord_type == _MARKET else price, TIFS[tif], display, order_id, capacity,
        iso, cross_type, m.STATE_LIVE if flags & _LIVE else m.STATE_DEAD,
        cl_ord_id.replace(b"\0", b" "), appendage=_LENGTH.pack(len(appendage)) + appendage,
    )  # fmt: skip


def terms_appendage(firm: bytes, tif: int, ord_type: int, terms: OrderTerms) -> bytes:
    """The order's terms as an appendage without its length, in the order of the tags."""
    found: dict[int, int | bytes] = {}
    if firm not in _BLANK_FIRMS:
        found[Tag.FIRM] = firm.replace(b"\0", b" ")
    if ord_type in _PRICE_TYPES:
        found[Tag.PRICE_TYPE] = _PRICE_TYPES[ord_type]
    for term in TERMS:
        value = getattr(terms, term.name)
        if value or (term.name == "trigger" and terms.stop_price):
            found[term.ouch_tag] = term.letters.get(value, value)
    if ratio := ratio_of(terms.trail):
        del found[Tag.STOP_TRAIL]
        found[Tag.STOP_TRAIL_RATIO] = ratio
    found.pop(Tag.EXPIRE_TIME, None)
    if tif == _GTT and terms.expire_ns:
        # A replace can keep a lifetime of less than a second, and 0 would mean no lifetime.
        found[Tag.EXPIRE_TIME] = min(terms.expire_ns // NS_PER_S or 1, _U32_MAX)
    return build_appendage([Option(tag, found[tag]) for tag in sorted(found)])


def state_appendage(link: Membership, *, is_dormant: bool) -> bytes:
    """The optional fields of a linked or dormant order, which follow those of its terms."""
    dormant = [Option(Tag.DORMANT, ord("Y"))] if is_dormant else []
    return build_appendage([*membership_options(link), *dormant])


def _with_length(*options: Option) -> bytes:
    """An appendage of these fields, with its length."""
    body = build_appendage(list(options))
    return _LENGTH.pack(len(body)) + body


def _canceled(data: bytes, offset: int, _: Symbols, midnight_ns: int) -> bytes:
    reason, timestamp_ns, urn, qty = _CANCELED.unpack_from(data, offset)
    if reason == _SELF_TRADE:
        price, prevented_qty, liquidity, mode = unpack_prevented(data, offset)
        return _packet(
            m.AiqCanceled, timestamp_ns - midnight_ns, urn, qty, reason, prevented_qty, price,
            liquidity, _STRATEGIES[mode],
        )  # fmt: skip
    side, flags, leaves_qty = _MODIFIED.unpack_from(data, offset)
    if flags & _IS_MODIFIED:
        return _packet(m.Modified, timestamp_ns - midnight_ns, urn, SIDES[side], leaves_qty)
    fields = (urn, qty, CANCEL_CODES[reason])
    cause = _cancel_cause(data, offset, reason)
    appendage = _with_length(*cause) if cause else b""
    return _packet(m.Canceled, timestamp_ns - midnight_ns, *fields, appendage=appendage)


def _cancel_cause(data: bytes, offset: int, reason: int) -> list[Option]:
    """The cause of a cancel, if OUCH's reason does not identify it."""
    if reason in _BY_CORPORATE_ACTION:
        return [Option(Tag.VENUE_REASON, reason)]
    _flags, _order_id, leaves_qty, _traded = _OPEN.unpack_from(data, offset)
    if reason == CancelReason.LINKED:
        return [Option(Tag.DISPLAY_QUANTITY, leaves_qty), Option(Tag.VENUE_REASON, reason)]
    replace_urn, reject_reason = _CANCEL_CAUSE.unpack_from(data, offset)
    if not reject_reason:
        return []
    replace = [Option(Tag.REJECTED_USER_REF_NUM, replace_urn)] if replace_urn else []
    is_exact = _is_exact(data, offset, reject_reason)
    is_exact = is_exact or is_canceled_by_limit(unpack_event(data, offset))
    exact = _exact_reason(data, offset, reject_reason) if is_exact else []
    left = [Option(Tag.DISPLAY_QUANTITY, leaves_qty)] if leaves_qty else []  # A limit reduced it.
    return [*left, Option(Tag.REJECT_CODE, _REJECT_CODES[reject_reason]), *replace, *exact]


def _is_exact(data: bytes, offset: int, reason: int) -> bool:
    """Whether the reject code alone would hide the cause, such as which table is full."""
    return reason in EXACT_ON_OUCH or full_table(reason, figures_of(data, offset)) is not None


def _exact_reason(data: bytes, offset: int, reason: int) -> list[Option]:
    """The venue's own reject reason, and the figures that its check has measured."""
    figures = zip(_FIGURE_TAGS, figures_of(data, offset) or (), strict=False)
    measured = [Option(tag, value) for tag, value in figures if value]
    return [Option(Tag.REJECT_REASON, reason), *measured]


def _cancel_rejected(data: bytes, offset: int, _: Symbols, midnight_ns: int) -> bytes:
    """The rejection of a cancel, or of a replace that leaves the order open.

    Without a reject code, it means that the rate limit was exceeded.
    """
    reason, timestamp_ns, urn = _PLAIN.unpack_from(data, offset)
    appendage = b""
    if reason not in _WITHOUT_CODE:
        code = Option(Tag.REJECT_CODE, _REJECT_CODES[reason])
        appendage = _with_length(code, *_exact_reason(data, offset, reason))
    return _packet(m.CancelReject, timestamp_ns - midnight_ns, urn, appendage=appendage)


def _executed(data: bytes, offset: int, _: Symbols, midnight_ns: int) -> bytes:
    reason, timestamp_ns, urn, price, qty, match_id = _EXECUTED.unpack_from(data, offset)
    appendage = _NO_APPENDAGE
    if urn == 0:  # another order has its number today: add the order's id
        order_id, public_id = _IDS.unpack_from(data, offset)
        appendage = _with_length(Option(Tag.SECONDARY_ORD_REF_NUM, public_id or order_id))
    fields = (urn, qty, price, reason, match_id)
    return _packet(m.Executed, timestamp_ns - midnight_ns, *fields, appendage=appendage)


def _trade_busted(data: bytes, offset: int, _: Symbols, midnight_ns: int) -> bytes:
    """Broken Trade, always by the venue; the order's ClOrdID is no longer known."""
    _reason, timestamp_ns, urn, _price, _qty, match_id = _EXECUTED.unpack_from(data, offset)
    return _packet(m.BrokenTrade, timestamp_ns - midnight_ns, urn, match_id, _S, b" " * 14)


def _restated(data: bytes, offset: int, _: Symbols, midnight_ns: int) -> bytes:
    """A changed order. A triggered stop order gets its place in the queue."""
    reason, timestamp_ns, urn, price, qty, public_id = _RESTATED.unpack_from(data, offset)
    if reason == RestatedReason.ELECTED:
        fields = (urn, price, m.DISPLAY_VISIBLE, public_id)
        return _packet(m.PriorityUpdate, timestamp_ns - midnight_ns, *fields)
    flags, order_id, leaves_qty, traded = _OPEN.unpack_from(data, offset)
    more = []
    if reason == RestatedReason.SPLIT:  # the open and the executed quantity after the split
        qty, public_id = leaves_qty, public_id or order_id
        more = [Option(Tag.EXECUTED_QUANTITY, traded)]
        if flags & _HAS_TERMS:
            more += _converted_terms(unpack_terms(data, offset - EVENT_BYTES))
    elif reason == RestatedReason.DIVIDEND:
        qty, public_id = leaves_qty, public_id or order_id
        reason, more = _dividend_fields(data, offset, flags)
        if _ORDER_TYPE.unpack_from(data, offset)[0] == OrdType.MARKET:
            price = m.PRICE_MARKET  # A client takes any other price as the order's limit.
    elif reason == RestatedReason.PROTECTED:  # For OUCH 5.0, the displayed price has changed.
        more = [Option(Tag.VENUE_REASON, reason)]
        reason, public_id = RestatedReason.PRICE, public_id or order_id
    elif reason == RestatedReason.RELEASED:  # For OUCH 5.0, the display is refreshed.
        more = [Option(Tag.VENUE_REASON, reason)]
        reason, public_id = RestatedReason.DISPLAY, public_id or order_id
    appendage = _with_length(
        Option(Tag.SECONDARY_ORD_REF_NUM, public_id), Option(Tag.DISPLAY_QUANTITY, qty),
        Option(Tag.DISPLAY_PRICE, price), *more,
    )  # fmt: skip
    return _packet(m.Restated, timestamp_ns - midnight_ns, urn, reason, appendage=appendage)


def _dividend_fields(data: bytes, offset: int, flags: int) -> tuple[int, list[Option]]:
    """Return the reason and the further fields of an order that a dividend has lowered.

    Both forms are older than dividends, so a client that ignores CorporateAction still follows the
    prices. Only a split's form has a stop price, but it also needs the executed quantity. The event
    lacks that quantity, so only a waiting stop order, which has never traded, can use this form.
    """
    cause, before = Option(Tag.CORPORATE_ACTION, RestatedReason.DIVIDEND), offset - EVENT_BYTES
    if flags & _HAS_TERMS and _TYPE_IN_TERMS.unpack_from(data, before)[0] in _STOP_TYPES:
        terms = _converted_terms(unpack_terms(data, before))
        return RestatedReason.SPLIT, [Option(Tag.EXECUTED_QUANTITY, 0), *terms, cause]
    return RestatedReason.PRICE, [Option(Tag.VENUE_REASON, RestatedReason.PROTECTED), cause]


def _converted_terms(terms: OrderTerms) -> list[Option]:
    """The terms after a split. Zeros are included, because rounding can remove a term."""
    if ratio_of(terms.trail):  # A split leaves a ratio unchanged, and the order has no distance.
        terms = terms._replace(trail=0)
    options = [Option(term.ouch_tag, getattr(terms, term.name)) for term in _CONVERTED]
    if terms.stop_price:
        options.append(Option(Tag.STOP_TRIGGER, TERMS_BY_NAME["trigger"].letters[terms.trigger]))
    return options


def _rejected(data: bytes, offset: int, _: Symbols, midnight_ns: int) -> bytes:
    reason, timestamp_ns, urn, cl_ord_id = _REJECTED.unpack_from(data, offset)
    fields = (urn, _REJECT_CODES[reason], cl_ord_id.replace(b"\0", b" "))
    link = membership_options(membership_at(data, offset))
    appendage = b""
    if link or _is_exact(data, offset, reason):
        appendage = _with_length(*link, *_exact_reason(data, offset, reason))
    return _packet(m.Rejected, timestamp_ns - midnight_ns, *fields, appendage=appendage)


def _mass_cancel(data: bytes, offset: int, symbols: Symbols, midnight_ns: int) -> bytes:
    side, timestamp_ns, instrument_id, urn, firm = _MASS_CANCEL.unpack_from(data, offset)
    symbol = symbols[instrument_id] if instrument_id else _NO_SYMBOL
    return _packet(
        m.MassCancelResponse, timestamp_ns - midnight_ns, urn, firm.replace(b"\0", b" "), symbol,
        appendage=_with_length(Option(Tag.SIDE, SIDES[side])) if side else _NO_APPENDAGE,
    )  # fmt: skip


def _entry_switched(kind: type[m.Outgoing]) -> _Encoder:
    """The answer when orders of a firm are enabled or disabled."""

    def encode(data: bytes, offset: int, _: Symbols, midnight_ns: int) -> bytes:
        timestamp_ns, urn, firm = _ENTRY.unpack_from(data, offset)
        fields = (urn, firm.replace(b"\0", b" "))
        return _packet(kind, timestamp_ns - midnight_ns, *fields, appendage=_NO_APPENDAGE)

    return encode


def _only_number(kind: type[m.Outgoing]) -> _Encoder:
    """A message with nothing but a UserRefNum."""

    def encode(data: bytes, offset: int, _: Symbols, midnight_ns: int) -> bytes:
        _reason, timestamp_ns, urn = _PLAIN.unpack_from(data, offset)
        return _packet(kind, timestamp_ns - midnight_ns, urn)

    return encode


def _system_event(data: bytes, offset: int, _: Symbols, midnight_ns: int) -> bytes:
    reason, timestamp_ns, _urn = _PLAIN.unpack_from(data, offset)
    return _packet(m.SystemEvent, timestamp_ns - midnight_ns, reason)


_ENCODERS: Final[dict[int, _Encoder]] = {
    EventKind.ORDER_ACCEPTED: _order_opened,
    EventKind.ORDER_REPLACED: _order_opened,
    EventKind.ORDER_CANCELED: _canceled,
    EventKind.ORDER_EXECUTED: _executed,
    EventKind.ORDER_REJECTED: _rejected,
    EventKind.CANCEL_REJECTED: _cancel_rejected,
    EventKind.ACCOUNT_QUERY_RESPONSE: _only_number(m.AccountQueryResponse),
    EventKind.SYSTEM_EVENT: _system_event,
    EventKind.MASS_CANCEL_ACCEPTED: _mass_cancel,
    EventKind.ENTRY_DISABLED: _entry_switched(m.DisableResponse),
    EventKind.ENTRY_ENABLED: _entry_switched(m.EnableResponse),
    EventKind.ORDER_RESTATED: _restated,
    EventKind.TRADE_BUSTED: _trade_busted,
}
