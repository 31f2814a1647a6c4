"""Event record -> frame of a numbered topic. Pure.

Called by egress (publish) and by requests (ReplayTopic): both give the same bytes, because a
frame is a function of its record, of what leads it (the order's name, its terms), and of the
instrument's symbol alone. oms/wire/topic_frames.pyx writes the same bytes for ordinary events.
"""

from typing import Final

import msgspec

from oms.bounds import EVENT_BYTES
from oms.messages import event_records, words
from oms.messages.enums import EventFlag, EventKind, OrdType
from oms.messages.event_records import Event, OrderTerms
from oms.messages.executions import OrderEvent
from oms.messages.links import membership_at
from oms.messages.market_data import BookTop, CallState, CallTrade, PhaseChange, Trade, TradeBust
from oms.messages.order import terms_at
from oms.messages.reasons import RestatedReason
from oms.messages.terms import NO_TERMS, named_terms
from oms.venue.node.symbols import Symbols
from oms.wire import frames
from oms.wire.frames import FrameKind
from oms.wire.topic_frames import ordinary_frame

MarketData = BookTop | Trade | PhaseChange | CallState | CallTrade | TradeBust

EPOCH: Final = 0  # a numbered frame comes from the log, not from a term

_encode = msgspec.msgpack.Encoder().encode
_CALL_KINDS: Final = frozenset((EventKind.AUCTION_STATE, EventKind.AUCTION_TRADE))
_ADJUSTMENTS: Final = frozenset((RestatedReason.SPLIT, RestatedReason.DIVIDEND))
_NUMBERED: Final = event_records.pick("topic_seq", "instrument_id")
_HIDES: Final = ord("N")
# As plain integers: arithmetic on flag enums costs a third of what a frame does.
_HAS_NAME: Final = int(EventFlag.HAS_NAME)
_HAS_TERMS: Final = int(EventFlag.HAS_TERMS)
_DORMANT: Final = int(EventFlag.DORMANT)
_HIDDEN: Final = int(EventFlag.HIDDEN)
_LIVE: Final = int(EventFlag.LIVE)


_Place = tuple[str, int, int, int]  # how all market data begins
_Order = tuple[str, int, int, int, int, int, int, str, int]  # and every event of an order


def _common_fields(event: Event, symbol: str) -> _Order:
    return (
        words.EVENTS[event.kind], event.event_seq, event.topic_seq, event.timestamp_ns,
        event.account_id, event.session_id, event.user_ref_num, symbol, event.order_id,
    )  # fmt: skip


def _entered(event: Event, symbol: str) -> OrderEvent:
    """Accepted, replaced, rejected: what was asked for."""
    is_rejected = event.kind == EventKind.ORDER_REJECTED
    return OrderEvent(
        *_common_fields(event, symbol),
        orig_user_ref_num=event.orig_user_ref_num,
        cl_ord_id=words.text(event.cl_ord_id),
        firm=words.text(event.firm),
        # A refused order may carry codes that are in no list: then their number is the text.
        side=words.SIDES[event.side],
        ord_type=words.ORD_TYPES[event.ord_type],
        time_in_force=words.TIMES_IN_FORCE[event.time_in_force],
        price=event.price,
        order_qty=event.qty,
        leaves_qty=event.leaves_qty,
        is_hidden=event.display == _HIDES,
        is_live=bool(event.flags & _LIVE),
        reject_reason=words.REFUSALS[event.reason] if is_rejected else "",
    )


def _canceled(event: Event, symbol: str) -> OrderEvent:
    return OrderEvent(
        *_common_fields(event, symbol),
        orig_user_ref_num=event.orig_user_ref_num,
        side=words.SIDES[event.side],
        price=event.price,
        leaves_qty=event.leaves_qty,
        canceled_qty=event.qty,
        cancel_reason=words.CANCELS[event.reason],
        reject_reason=words.REFUSALS[event.reject_reason] if event.reject_reason else "",
        public_id=event.public_id,
    )


def _executed(event: Event, symbol: str) -> OrderEvent:
    return OrderEvent(
        *_common_fields(event, symbol),
        side=words.SIDES[event.side],
        leaves_qty=event.leaves_qty,
        last_qty=event.qty,
        last_price=event.price,
        match_id=event.match_id,
        liquidity=words.LIQUIDITIES[event.reason],
        fee=event.fee,
        public_id=event.public_id,
    )


def _busted(event: Event, symbol: str) -> OrderEvent:
    return OrderEvent(
        *_common_fields(event, symbol),
        side=words.SIDES[event.side],
        last_qty=event.qty,
        last_price=event.price,
        match_id=event.match_id,
        fee=event.fee,
    )


def _restated(event: Event, symbol: str) -> OrderEvent:
    return OrderEvent(
        *_common_fields(event, symbol),
        side=words.SIDES[event.side],
        ord_type=OrdType.LIMIT.name if event.reason == RestatedReason.PROTECTED else "",
        price=event.price,
        leaves_qty=event.leaves_qty,
        shown_qty=event.qty,
        public_id=event.public_id,
        restated_reason=words.RESTATEMENTS[event.reason],
    )


def _cancel_rejected(event: Event, symbol: str) -> OrderEvent:
    return OrderEvent(*_common_fields(event, symbol), reject_reason=words.REFUSALS[event.reason])


_EXECUTIONS: Final = {
    int(EventKind.ORDER_ACCEPTED): _entered,
    int(EventKind.ORDER_REPLACED): _entered,
    int(EventKind.ORDER_REJECTED): _entered,
    int(EventKind.ORDER_CANCELED): _canceled,
    int(EventKind.ORDER_EXECUTED): _executed,
    int(EventKind.CANCEL_REJECTED): _cancel_rejected,
    int(EventKind.ORDER_RESTATED): _restated,
    int(EventKind.TRADE_BUSTED): _busted,
}


def _call_data(
    data: bytes | memoryview, offset: int, event: Event, place: _Place
) -> tuple[FrameKind, CallState | CallTrade]:
    said = event_records.unpack_auction(data, offset)
    if event.kind == EventKind.AUCTION_TRADE:
        trade = CallTrade(
            *place,
            phase=words.PHASES[event.reason],
            match_id=said.match_id,
            price=said.price,
            volume=said.volume,
        )
        return FrameKind.CALL_TRADE, trade
    state = CallState(
        *place,
        phase=words.PHASES[event.reason],
        price=said.price,
        volume=said.volume,
        imbalance=said.imbalance,
        imbalance_side=words.SIDES.get(event.side, ""),
    )
    return FrameKind.CALL_STATE, state


def _market_data(
    data: bytes | memoryview, offset: int, event: Event, symbol: str
) -> tuple[FrameKind, MarketData]:
    place = (symbol, event.event_seq, event.topic_seq, event.timestamp_ns)
    if event.kind == EventKind.TRADE:
        trade = Trade(
            *place,
            match_id=event.match_id,
            price=event.price,
            qty=event.qty,
            side=words.SIDES[event.side],
            is_hidden=bool(event.flags & _HIDDEN),
        )
        return FrameKind.TRADE, trade
    if event.kind == EventKind.PHASE_CHANGED:
        return FrameKind.PHASE, PhaseChange(*place, phase=words.PHASES[event.reason])
    if event.kind == EventKind.TRADE_BUST:
        bust = TradeBust(
            *place,
            match_id=event.match_id,
            price=event.price,
            qty=event.qty,
            is_last_price_restored=event.last_price is not None,
            last_price=event.last_price or 0,
        )
        return FrameKind.TRADE_BUST, bust
    if event.kind in _CALL_KINDS:
        return _call_data(data, offset, event, place)
    top = event_records.unpack_book_top(data, offset)
    book_top = BookTop(
        *place,
        bid_price=top.bid_price,
        bid_qty=top.bid_qty,
        ask_price=top.ask_price,
        ask_qty=top.ask_qty,
    )
    return FrameKind.BOOK_TOP, book_top


def _reported_terms(event: Event, data: bytes | memoryview, offset: int) -> OrderTerms:
    """The terms that a request has set, or that a split or a dividend has adjusted."""
    is_adjusted = event.kind == EventKind.ORDER_RESTATED and event.reason in _ADJUSTMENTS
    if is_adjusted and event.flags & EventFlag.HAS_TERMS:
        return event_records.unpack_terms(data, offset - EVENT_BYTES)._replace(expire_ns=0)
    return terms_at(event, data, offset)


def to_frame(data: bytes | memoryview, offset: int, symbol: str) -> bytes:
    """Header and body of the frame of one numbered record at byte `offset`. What leads it
    (`lead_of`) is before it in `data`: its names, then its terms.
    """
    event = event_records.unpack_event(data, offset)
    body: OrderEvent | MarketData
    execution = _EXECUTIONS.get(event.kind)
    if execution is not None:
        kind, body = FrameKind.EXECUTION, execution(event, symbol)
        terms = _reported_terms(event, data, offset)
        if terms is not NO_TERMS:
            values = {term.name: value for term, value in named_terms(terms)}
            body = msgspec.structs.replace(body, **values)
        if event.flags & _DORMANT and event.leaves_qty:
            body = msgspec.structs.replace(body, is_dormant=True)
        if event.flags & _HAS_TERMS and (link := membership_at(data, offset)).bits:
            body = msgspec.structs.replace(body, link_id=link.link_id, link_role=link.role)
        if event.flags & _HAS_NAME:
            first = offset - event_records.lead_of(data, offset) * EVENT_BYTES
            name = event_records.unpack_order_name(data, first)
            body = msgspec.structs.replace(body, cl_ord_id=words.text(name.client_order_id))
    else:
        kind, body = _market_data(data, offset, event, symbol)
    return frames.pack(kind, EPOCH, event.topic_seq, event.timestamp_ns, _encode(body))


def to_frames(data: bytes, symbols: Symbols) -> list[bytes]:
    """Frames of the numbered records among `data`, in order."""
    found = []
    for position, (topic_seq, instrument_id) in enumerate(_NUMBERED.iter_unpack(data)):
        if topic_seq:
            offset, symbol = position * EVENT_BYTES, symbols.symbol(instrument_id)
            found.append(ordinary_frame(data, offset, symbol) or to_frame(data, offset, symbol))
    return found
