"""An order's terms and present state, computed from its events.

Called by everything that shows orders: the API, reports, `oms log events`. Pure. For an order with
a client order id the record before each event has its state; for every other one the sums are kept
here, by the same rules. `Orders` follows many orders, `happened` reads one event by itself.
"""

from collections.abc import Callable, MutableMapping
from typing import Final, NamedTuple

import msgspec

from oms.bounds import EVENT_BYTES
from oms.messages import kept_terms, words
from oms.messages.enums import EventFlag, EventKind, OrdStatus, OrdType, TimeInForce
from oms.messages.event_records import (
    Event,
    OrderName,
    OrderTerms,
    echo_of,
    lead_of,
    names_at,
    place_of,
    unpack_event,
    unpack_terms,
)
from oms.messages.kept_terms import KeptTerms
from oms.messages.links import Membership, membership_at
from oms.messages.reasons import CancelReason, RestatedReason
from oms.messages.terms import NO_TERMS, keeping

_K = EventKind
_NEW: Final = int(OrdStatus.NEW)
_PARTIALLY_FILLED: Final = int(OrdStatus.PARTIALLY_FILLED)
_FILLED: Final = int(OrdStatus.FILLED)
_CANCELED_STATUS: Final = int(OrdStatus.CANCELED)
_REJECTED_STATUS: Final = int(OrdStatus.REJECTED)
_EXPIRED_STATUS: Final = int(OrdStatus.EXPIRED)
OVER: Final = frozenset((_FILLED, _CANCELED_STATUS, _REJECTED_STATUS, _EXPIRED_STATUS))
EXPIRED: Final = frozenset((int(CancelReason.CLOSED), int(CancelReason.TIMEOUT)))
REPLACED: Final = int(_K.ORDER_REPLACED)
CANCELED: Final = int(_K.ORDER_CANCELED)
_CANCEL_REJECTED: Final = int(_K.CANCEL_REJECTED)
EXECUTED: Final = int(_K.ORDER_EXECUTED)
RESTATED: Final = int(_K.ORDER_RESTATED)
BUSTED: Final = int(_K.TRADE_BUSTED)
_BEGINS: Final = frozenset((int(_K.ORDER_ACCEPTED), int(_K.ORDER_REJECTED)))
REFUSALS: Final = frozenset((int(_K.ORDER_REJECTED), _CANCEL_REJECTED))
ENTERS: Final = frozenset((int(_K.ORDER_ACCEPTED), REPLACED))
_SAYS_TERMS: Final = ENTERS | _BEGINS
_SAYS_AGAIN: Final = frozenset((CANCELED, EXECUTED, RESTATED, BUSTED, int(_K.ORDER_STATUS)))
_HIDES_AT: Final = place_of("hides")
_TRAILING: Final = frozenset((int(OrdType.TRAILING_STOP), int(OrdType.TRAILING_STOP_LIMIT)))
_TRAILING_LIMIT: Final = int(OrdType.TRAILING_STOP_LIMIT)
# What a stop order enters as when its time has come.
_ELECTED_AS: Final = {
    int(OrdType.STOP): int(OrdType.MARKET),
    int(OrdType.STOP_LIMIT): int(OrdType.LIMIT),
    int(OrdType.TRAILING_STOP): int(OrdType.MARKET),
    int(OrdType.TRAILING_STOP_LIMIT): int(OrdType.LIMIT),
}
# The reverse, by the present type and by whether the order has trailed.
_TYPE_BEFORE: Final = {(now, was in _TRAILING): was for was, now in _ELECTED_AS.items()}
# All others have a limit price; market to limit has that of its first trade.
_WITHOUT_LIMIT: Final = frozenset(
    (int(OrdType.MARKET), int(OrdType.STOP), int(OrdType.TRAILING_STOP))
)
_ELECTED: Final = int(RestatedReason.ELECTED)
_RELEASED: Final = int(RestatedReason.RELEASED)
_PROTECTED: Final = int(RestatedReason.PROTECTED)
SPLIT: Final = int(RestatedReason.SPLIT)
DIVIDEND: Final = int(RestatedReason.DIVIDEND)
_BY_VENUE: Final = CancelReason.SUPERVISORY.name
_LIMIT: Final = int(OrdType.LIMIT)
_MARKET_TO_LIMIT: Final = int(OrdType.MARKET_TO_LIMIT)
_GTT: Final = int(TimeInForce.GTT)
_HIDES: Final = ord("N")
_HAS_TERMS: Final = int(EventFlag.HAS_TERMS)  # arithmetic on flag enums costs more than the rest
_HAS_NAME: Final = int(EventFlag.HAS_NAME)
_DORMANT: Final = int(EventFlag.DORMANT)
_LIVE: Final = int(EventFlag.LIVE)


class OrderState(msgspec.Struct, gc=False, array_like=True):
    """The state of an order, in the venue's units. Stored in tables: fields are only appended."""

    order_id: int
    session_id: int
    user_ref_num: int
    account_id: int
    instrument_id: int
    side: int
    ord_type: int = 0
    time_in_force: int = 0
    price: int = 0
    order_qty: int = 0  # traded, plus what is open or was when it ended
    traded: int = 0  # this and the next three without busted trades
    value: int = 0  # sum of price x quantity
    leaves: int = 0
    fee: int = 0
    status: int = _NEW
    reason: str = ""  # why it was canceled or refused
    client_order_id: str = ""
    is_named: bool = False  # the engine knows it by that id; False: by its client's number (OUCH)
    created_ns: int = 0
    entered_ns: int = 0  # when it got its present terms
    updated_ns: int = 0
    first_seq: int = 0  # the event that answered its entry; 0: not seen
    event_seq: int = 0  # the event that changed it last
    is_hidden: bool = False
    terms: OrderTerms = NO_TERMS
    has_terms: bool = False  # `terms` and `is_hidden` are known
    has_others_text: bool = False  # another protocol's text precedes its events
    entry_stop_price: int = 0  # of a trailing stop: the one that `price` belongs to; 0: unknown
    link_id: int = 0  # This and `link_bits` are the fields of `link`.
    link_bits: int = 0
    is_dormant: bool = False  # It is open, but waits for its link's entry or for its auction.
    note: str = ""  # The client's own text, which is kept with the order (`kept_terms.py`).
    elected_type: int = 0  # The type that a stop order had when it was triggered; 0: not seen.
    elected_ns: int = 0  # When a stop order was triggered; 0: not seen.
    released_ns: int = 0  # When a dormant order began to work; 0: not seen.
    kept_end_ns: int | None = None  # The value of `ended_ns`, unless that is `updated_ns`.

    @property
    def link(self) -> Membership:
        return Membership(self.link_id, self.link_bits)

    @property
    def is_over(self) -> bool:
        """Whether it has ended; only a bust of one of its trades can follow."""
        return self.status in OVER

    @property
    def ended_ns(self) -> int:
        """When the order got its final status, or 0 if it is open or that was not seen."""
        if not self.is_over:
            return 0
        return self.updated_ns if self.kept_end_ns is None else self.kept_end_ns

    @property
    def is_trailing(self) -> bool:
        """Whether its stop price moves without an event."""
        return self.ord_type in _TRAILING and not self.is_over

    @property
    def trailed_by(self) -> int:
        """How far the limit of a trailing stop-limit order has moved from `price`."""
        has_moving_limit = self.ord_type == _TRAILING_LIMIT and self.entry_stop_price
        return self.terms.stop_price - self.entry_stop_price if has_moving_limit else 0

    @property
    def limit(self) -> int:
        """Its limit price; 0: it has none."""
        return 0 if self.ord_type in _WITHOUT_LIMIT else self.price

    @property
    def is_triggered(self) -> bool:
        """Whether it was a stop order and has been triggered."""
        waited = self.terms.stop_price or self.terms.trail
        is_entered = self.status != _REJECTED_STATUS and self.ord_type not in _ELECTED_AS
        return bool(waited) and is_entered

    @property
    def stop_type(self) -> int:
        """The type of a stop order before it was triggered, and 0 for any other order."""
        if not self.is_triggered:
            return self.ord_type if self.ord_type in _ELECTED_AS else 0
        return self.elected_type or _TYPE_BEFORE.get((self.ord_type, bool(self.terms.trail)), 0)

    @property
    def expires_ns(self) -> int:
        """When it expires; 0: it has no time of its own."""
        is_from_entry = self.time_in_force == _GTT
        return self.terms.expire_ns + (self.entered_ns if is_from_entry else 0)


class StoredOrder(NamedTuple):
    """An order as stored in tables. Shape: decimals of prices and of quantities; the order."""

    price_scale: int
    quantity_scale: int
    order: OrderState


write_standing: Final = msgspec.msgpack.Encoder().encode
read_standing: Final = msgspec.msgpack.Decoder(StoredOrder).decode


class Happened(NamedTuple):
    """An event and its effect. Shape: its record; the order after it; whether the order has just
    ended; whether it has got another client order id.
    """

    event: Event
    order: OrderState
    has_ended: bool = False
    is_renamed: bool = False


def apply_event(order: OrderState, event: Event, data: bytes, offset: int) -> bool:
    """Apply an event to its order. Returns whether a client order ID precedes the event."""
    name = _name_of(event, data, offset)
    change(order, event, name, data, offset)
    return name is not None


ApplyEvent = Callable[[OrderState, Event, bytes, int], bool]


class Orders:
    """The state of many orders, by order_id. Callers may remove orders from `by_id`."""

    def __init__(
        self, by_id: MutableMapping[int, OrderState], apply: ApplyEvent = apply_event
    ) -> None:
        self.by_id = by_id
        self._apply_event = apply
        # Live ones, by session_id and user_ref_num: some replaces give an order another order_id.
        self.by_ref: MutableMapping[tuple[int, int], OrderState] = {}
        # By order_ids under which they traded before a replace: a busted trade has that one.
        self._before: dict[int, OrderState] = {}

    def add(self, order: OrderState) -> None:
        """Add an order whose earlier events are not applied here."""
        self.by_id[order.order_id] = order
        self.by_ref[order.session_id, order.user_ref_num] = order

    def apply(self, data: bytes, offset: int) -> Happened:
        """Apply the next event of an order; `data` has the records before it, too."""
        event = unpack_event(data, offset)
        order = self.by_id.get(event.order_id)
        if event.kind in REFUSALS:  # a refused request leaves the order that it is about as it was
            return Happened(event, order or refused(*read_event(data, offset), data, offset))
        if order is None:
            order = self._by_former_id(event) if event.kind == BUSTED else self._find(event)
        if order is None:  # forgotten
            return happened(data, offset)
        was_over, was_called = order.status in OVER, order.client_order_id
        ref = order.session_id, order.user_ref_num
        has_name = self._apply_event(order, event, data, offset)
        has_ended = order.status in OVER and not was_over
        if (has_ended or event.kind == REPLACED) and self.by_ref.get(ref) is order:
            del self.by_ref[ref]
        if event.kind in ENTERS and not has_ended:
            self.by_ref[order.session_id, order.user_ref_num] = order
        is_renamed = has_name and order.client_order_id != was_called
        return Happened(event, order, has_ended, is_renamed)

    def start_day(self) -> None:
        """Forget former order_ids: no trade of an earlier day can be busted."""
        self._before.clear()

    def _keep_former_id(self, order: OrderState, _replace: Event) -> None:
        self._before[order.order_id] = order

    def _by_former_id(self, bust: Event) -> OrderState | None:
        return self._before.get(bust.order_id)

    def _find(self, event: Event) -> OrderState:
        """The order of an event with a new order_id: a new one, or one that was replaced."""
        old = None
        if event.kind == REPLACED:
            old = self.by_ref.get((event.session_id, event.orig_user_ref_num))
        if old is None:
            order = new_state(event)
            if event.kind not in ENTERS and event.leaves_qty and event.user_ref_num:
                # Its entry was not seen, but a later replace must find it.
                self.by_ref[event.session_id, event.user_ref_num] = order
        else:
            self.by_id.pop(old.order_id, None)
            if old.traded:
                self._keep_former_id(old, event)
            order, old.order_id = old, event.order_id
        self.by_id[event.order_id] = order
        return order


def read_event(data: bytes, offset: int) -> tuple[Event, OrderName | None]:
    """Unpack an event, and the client order id and state that precede it, if any."""
    event = unpack_event(data, offset)
    return event, _name_of(event, data, offset)


def _name_of(event: Event, data: bytes, offset: int) -> OrderName | None:
    if not event.flags & _HAS_NAME:
        return None
    name, meant = names_at(data, offset)
    if event.kind == CANCELED:  # OWN is the cancel request's id, if it had one
        name = meant or name
    return name


def previous_name(data: bytes, offset: int) -> str | None:
    """The client order id that an order had before this replace, if it has got another."""
    own, meant = names_at(data, offset)
    if own is None or meant is None or own.client_order_id == meant.client_order_id:
        return None
    return words.text(meant.client_order_id) or None


def cancel_name(data: bytes, offset: int) -> str | None:
    """The id of the request behind this cancel, if it had one of its own."""
    own, meant = names_at(data, offset)
    return (words.text(own.client_order_id) or None) if own and meant else None


def happened(data: bytes, offset: int, apply: ApplyEvent = apply_event) -> Happened:
    """Read an event by itself, without knowledge of the order's earlier events."""
    event = unpack_event(data, offset)
    return Happened(event, order_after(event, data, offset, apply))


def order_after(
    event: Event, data: bytes, offset: int, apply: ApplyEvent = apply_event
) -> OrderState:
    """The order of `happened`, for a caller that has already unpacked the event."""
    if event.kind in REFUSALS:
        before = named_order(data, offset) if event.kind == _CANCEL_REJECTED else None
        return before or refused(*read_event(data, offset), data, offset)
    order = new_state(event)
    apply(order, event, data, offset)
    return order


def new_state(event: Event) -> OrderState:
    """A new OrderState with what every event has."""
    order = OrderState(  # without the fields' names: four times as fast
        event.order_id, event.session_id, event.user_ref_num, event.account_id,
        event.instrument_id, event.side,
    )  # fmt: skip
    order.created_ns = event.timestamp_ns
    if event.kind in _BEGINS:
        order.first_seq = event.event_seq
    return order


def refused(event: Event, name: OrderName | None, data: bytes, offset: int) -> OrderState:
    """The order that a refused request would have entered. For rules before version 6 its terms are
    known only from the echoed text.
    """
    order = new_state(event)
    order.ord_type, order.time_in_force = event.ord_type, event.time_in_force
    order.price, order.order_qty = event.price, event.qty
    order.status, order.reason = _REJECTED_STATUS, words.REFUSALS[event.reason]
    order.updated_ns, order.event_seq = event.timestamp_ns, event.event_seq
    order.client_order_id = words.text(event.cl_ord_id if name is None else name.client_order_id)
    order.is_hidden = event.display == _HIDES
    order.terms = terms_at(event, data, offset)
    order.has_terms = order.terms is not NO_TERMS
    order.link_id, order.link_bits = membership_at(data, offset)
    if name is not None and not order.has_terms:
        _recall_terms(order, event, data, offset)
    return order


def terms_at(event: Event, data: bytes | memoryview, offset: int) -> OrderTerms:
    """The terms in the record right before an entry, a replace or a refusal."""
    if event.flags & _HAS_TERMS and event.kind in _SAYS_TERMS:
        return unpack_terms(data, offset - EVENT_BYTES)
    return NO_TERMS


def named_order(data: bytes, offset: int) -> OrderState | None:
    """The order that an answer to a request refers to, in its present state; None: there is none.
    Its session is not known: the event has the one that asked. A refused order has no order_id.
    """
    event = unpack_event(data, offset)
    own, meant = names_at(data, offset)
    name = meant or own
    if not event.order_id or name is None:
        return None
    order = new_state(event)
    order.session_id = 0
    order.updated_ns, order.event_seq = event.timestamp_ns, event.event_seq
    order.leaves, order.is_dormant = event.leaves_qty, bool(event.flags & _DORMANT)
    _set_as_named(order, name)
    settle(order)
    if order.is_over:
        order.kept_end_ns = 0
    if order.status == _REJECTED_STATUS:
        order.order_id, order.reason = 0, words.REFUSALS[event.reason]
    _recall_terms(order, event, data, offset)
    return order


def recall(order: OrderState, data: bytes, offset: int) -> None:
    """Complete an order of which only the last events are known."""
    own, meant = names_at(data, offset)
    name = meant or own
    if name is not None:
        _set_as_named(order, name)
        _recall_terms(order, unpack_event(data, offset), data, offset)


def change(
    order: OrderState, event: Event, name: OrderName | None, data: bytes, offset: int
) -> None:
    """Apply an event to its order."""
    kind = event.kind
    if kind == EXECUTED:
        order.traded += event.qty
        order.value += event.qty * event.price
        order.leaves = event.leaves_qty
        order.fee += event.fee
        order.status = _PARTIALLY_FILLED if event.leaves_qty else _FILLED
    elif kind in ENTERS:
        _apply_entry(order, event, name, data, offset)
    elif kind == CANCELED:
        _apply_cancel(order, event)
        if order.has_terms and not order.is_named:
            name = None  # It belongs to another protocol's cancel, and lacks this order's sums.
    elif kind == BUSTED:
        _apply_bust(order, event)
    elif event.reason == SPLIT:
        order.leaves, order.traded, order.price = event.leaves_qty, event.done, event.price
        order.order_qty = order.traded + order.leaves
    elif event.reason == _PROTECTED:
        order.leaves, order.price, order.ord_type = event.leaves_qty, event.price, _LIMIT
        order.order_qty = max(order.order_qty, order.traded + event.leaves_qty)
    else:  # restated
        order.leaves = event.leaves_qty
        order.order_qty = max(order.order_qty, order.traded + event.leaves_qty)
        has_new_price = event.reason in (_ELECTED, _RELEASED, DIVIDEND)
        order.price = event.price if has_new_price else order.price or event.price
    if name is not None:
        _set_as_named(order, name)
        if kind == BUSTED:
            order.leaves = order.order_qty - order.traded
            if order.is_over and not order.event_seq:  # No earlier event was seen.
                order.kept_end_ns = 0
    if event.flags & _HAS_TERMS or (name is not None and lead_of(data, offset) > 1):
        _recall_terms(order, event, data, offset)
    if order.ord_type in _TRAILING and _sets_stop_price(order, event, data, offset):
        order.entry_stop_price = order.terms.stop_price
    if kind == RESTATED and event.reason == _ELECTED:  # its terms still have the type before
        order.ord_type = _ELECTED_AS.get(order.ord_type, order.ord_type)
        order.elected_type = _TYPE_BEFORE.get((order.ord_type, bool(order.terms.trail)), 0)
        order.elected_ns = event.timestamp_ns
    elif kind == RESTATED and event.reason == _RELEASED:
        order.released_ns = event.timestamp_ns
    if kind != BUSTED:
        order.is_dormant = bool(event.flags & _DORMANT)
    settle(order)
    order.updated_ns, order.event_seq = event.timestamp_ns, event.event_seq


def _sets_stop_price(order: OrderState, event: Event, data: bytes, offset: int) -> bool:
    """Whether a trailing stop's price belongs to the stop price of this event from now on.

    The event of a replace has the present stop price, even if the request had none and the limit
    still belongs to an older one. Only the text that the API sends along shows the difference.
    """
    if event.kind == RESTATED:
        return event.reason in (SPLIT, DIVIDEND)
    if event.kind != REPLACED:
        return event.kind in ENTERS
    kept = kept_terms.read(echo_of(data, offset), order.client_order_id)
    return kept is None or bool(kept.terms.stop_price)


def settle(order: OrderState) -> None:
    """Make an order that is over consistent: nothing is open, and without its whole quantity (a
    trade was busted) it is canceled rather than filled.
    """
    if order.status not in OVER:
        return
    order.leaves, order.is_dormant = 0, False
    if order.status == _FILLED and order.traded < order.order_qty:
        order.status, order.reason = _CANCELED_STATUS, _BY_VENUE


def _apply_entry(
    order: OrderState, event: Event, name: OrderName | None, data: bytes, offset: int
) -> None:
    order.session_id, order.user_ref_num = event.session_id, event.user_ref_num
    order.ord_type, order.time_in_force = event.ord_type, event.time_in_force
    order.price, order.leaves = event.price, event.qty
    order.order_qty = order.traded + event.qty
    order.is_hidden = event.display == _HIDES
    terms = terms_at(event, data, offset)
    # A triggered stop order keeps its stop terms when it is replaced.
    order.terms = keeping(terms, order.terms) if order.is_triggered else terms
    order.has_terms, order.entered_ns = True, event.timestamp_ns
    if name is None:
        order.client_order_id = words.text(event.cl_ord_id)
    if not event.flags & _LIVE:  # reduced to what had traded, or gone at once
        order.status = _FILLED if order.traded else _CANCELED_STATUS


def _apply_cancel(order: OrderState, event: Event) -> None:
    order.leaves = event.leaves_qty
    if event.leaves_qty:
        order.order_qty = order.traded + event.leaves_qty
        return
    order.reason = words.CANCELS[event.reason]
    order.status = _EXPIRED_STATUS if event.reason in EXPIRED else _CANCELED_STATUS


def _apply_bust(order: OrderState, event: Event) -> None:
    """Subtract a busted trade. Its quantity is not open again; an order that is over stays so."""
    order.traded = max(0, order.traded - event.qty)
    order.value = max(0, order.value - event.qty * event.price)
    order.fee += event.fee  # the event has it with the opposite sign
    if not order.is_over:
        order.order_qty = order.traded + order.leaves
        order.status = _PARTIALLY_FILLED if order.traded else _NEW
    elif order.status != _FILLED:  # A filled order becomes canceled at the time of the bust.
        order.kept_end_ns = order.ended_ns


def _set_as_named(order: OrderState, name: OrderName) -> None:
    order.client_order_id = words.text(name.client_order_id) or order.client_order_id
    order.is_named = order.is_named or bool(name.client_order_id)
    order.status = name.ord_status
    order.traded, order.value = name.traded, name.value
    order.order_qty = name.order_qty
    if name.ord_type != _MARKET_TO_LIMIT:  # Only the event of its entry has such an order's price.
        order.price = name.price
    order.ord_type = name.ord_type
    order.time_in_force = name.time_in_force


def _recall_terms(order: OrderState, event: Event, data: bytes, offset: int) -> None:
    """Take the terms from the records before an event, where the order's entry was not seen."""
    link = membership_at(data, offset)
    if link.bits:
        order.link_id, order.link_bits = link
    text = echo_of(data, offset)
    order.has_others_text = kept_terms.is_of_others(text)
    kept = kept_terms.read(text, order.client_order_id)
    if kept is not None:
        order.note = kept.note
    if event.flags & _HAS_TERMS and event.kind in _SAYS_AGAIN:
        before = offset - EVENT_BYTES
        kept = KeptTerms(unpack_terms(data, before), bool(data[before + _HIDES_AT]))
        is_lowered = event.kind == RESTATED and event.reason == DIVIDEND
        if (is_lowered or order.ord_type in _TRAILING) and kept.terms.stop_price:  # the present one
            order.terms = order.terms._replace(stop_price=kept.terms.stop_price)
    if kept is None:
        return
    is_split = event.kind == RESTATED and event.reason == SPLIT
    if not order.has_terms or is_split:
        order.terms, order.is_hidden = kept.terms, kept.is_hidden
        order.has_terms = True
        if order.time_in_force == _GTT:  # Repeated terms have the time of expiry, not a duration.
            order.terms = order.terms._replace(expire_ns=order.terms.expire_ns - order.entered_ns)
    elif order.ord_type not in _ELECTED_AS:
        order.terms = keeping(order.terms, kept.terms)
