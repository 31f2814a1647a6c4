"""The client's table of its open orders, updated with the venue's messages.

Called by `session.py` with every message of the stream, in order. Pure. Promises: an order's
quantities are sums of committed messages. An order that can change no more leaves the table; the
Order object stays valid for the program that holds it.
"""

from collections.abc import Callable, Mapping
from typing import TypedDict
from weakref import WeakValueDictionary

from msgspec.structs import replace

from oms.client import orders as o
from oms.client.instrument_units import ORDINARY, InstrumentUnits
from oms.client.lifetimes import DayClock, Expiry
from oms.client.link_causes import LinkCauses
from oms.client.links import Link
from oms.client.orders import Order, OrderState, cancel_text
from oms.client.prices import PriceUnits
from oms.client.reject_codes import RejectCode, exact_reason
from oms.client.rejections import cause_text, explain_rejected, replace_cause_text
from oms.client.stale_orders import refresh
from oms.client.term_fields import restated_terms, terms_of_message
from oms.client.terms import SIDE_OF_CODE, TIME_OF_CROSS
from oms.client.unit_marks import mark_event, mark_order
from oms.messages.enums import Side
from oms.messages.reasons import CancelReason, RestatedReason
from oms.messages.refusals import Subject
from oms.messages.words import NS_PER_S, RESTATEMENTS
from oms.wire import ouch_messages as m
from oms.wire.appendage import Tag, numbers_of, parse_appendage
from oms.wire.link_fields import LinkFields, read_link_fields
from oms.wire.open_orders import ListedOrder


class _Place(TypedDict):
    """The position of an event in the stream."""

    seq: int
    timestamp_ns: int


class OrderTable:
    """Open orders by UserRefNum. Orders of an earlier process are made from their messages."""

    def __init__(
        self,
        make_order: Callable[[int], Order],
        make_link: Callable[[LinkFields], Link[Order]] = Link,
        units: Mapping[str, InstrumentUnits] = frozendict(),
    ) -> None:
        self._units = units
        self.clock = DayClock()
        self._make_link = make_link
        self._link_causes = LinkCauses()
        self._links: WeakValueDictionary[int, Link[Order]] = WeakValueDictionary()  # by link ID
        self._make_order = make_order
        self._orders: dict[int, Order] = {}
        # Orders that have traded, while the program holds them: a trade may still be taken back.
        self._traded: WeakValueDictionary[int, Order] = WeakValueDictionary()
        # By UserRefNum, the state of an order of unknown size if its last message has ended it.
        self._if_ended: dict[int, OrderState] = {}

    def add(self, order: Order) -> None:
        self._orders[order.urn] = order

    def remove(self, urn: int) -> None:
        self._orders.pop(urn, None)
        self._if_ended.pop(urn, None)

    def get(self, urn: int) -> Order | None:
        return self._orders.get(urn)

    def open_orders(self) -> list[Order]:
        return list(self._orders.values())

    def complete(
        self, listed: list[ListedOrder], now_ns: int = 0, *, has_whole_day: bool = True
    ) -> None:
        """Take what the received messages lack from the list of open orders.

        Only the whole day's messages show that an order without an acceptance is of an earlier day.
        """
        for used_qty, public_id, accepted in listed:
            if not accepted.user_ref_num:  # Another order has taken its number.
                continue
            order = first = self._find_or_make(accepted.user_ref_num)
            if order._request_number:  # The client's new order is about to take this number.
                continue
            if order._is_stale:
                refresh(order, ListedOrder(used_qty, public_id, accepted))
                continue
            while first.original is not None:
                first = first.original
            if not order.order_id:
                self._set_terms(order, accepted)
                order.public_id, order.is_listed = public_id, True
                order.is_from_earlier_day = has_whole_day
                order._outlives_day = has_whole_day or accepted.time_in_force == m.TIF_GTT
                _set_expiry(order, None, now_ns)
            elif first.order_id:
                continue
            else:  # A Replaced message lacks the account.
                order.firm = _firm_of(accepted) or order.firm
            earlier_qty = used_qty - order.cum_qty
            order.cum_qty += earlier_qty
            order.kept_qty += earlier_qty
            order._unpriced_qty += earlier_qty
            order.order_qty = used_qty + accepted.qty
        for order in self.open_orders():
            if not order.symbol and order.original is None:  # It is not listed, so it has ended.
                order.state = self._if_ended.get(order.urn, OrderState.CANCELED)
                self.remove(order.urn)
            self.mark_units(order)
        self._orders = dict(sorted(self._orders.items()))

    def mark_units(self, order: Order, event: o.EventOfOrder | None = None) -> None:
        """Give an order and its new event the types that state their instrument's units."""
        units = self._units.get(order.symbol.strip(), ORDINARY)
        if units is ORDINARY:
            return
        if event is None:
            mark_order(order, units)
        else:
            mark_event(event, order, units)

    def apply(self, message: m.Outbound, seq: int, announced: int = 0) -> o.AnyEvent:
        """Update the order that a message is about; returns the message as an event.

        `announced` is the exact reject reason that the gateway has sent before the message.
        """
        event = self._event_of(message, seq, announced)
        if isinstance(event, o.EventOfKnownOrder) and event.order.link is not None:
            self._link_causes.note(event, event.order.link)
        if self._units and isinstance(event, o.EventOfOrder) and event.order is not None:
            self.mark_units(event.order, event)
        return event

    def _event_of(self, message: m.Outbound, seq: int, announced: int) -> o.AnyEvent:
        place: _Place = {"seq": seq, "timestamp_ns": message.timestamp_ns}
        match message:
            case m.Accepted():
                return self._accepted(message, place)
            case m.Executed():
                return self._executed(message, place)
            case m.Canceled() | m.AiqCanceled():
                return self._canceled(message, place, announced)
            case m.Modified():
                return self._modified(message, place)
            case m.Replaced():
                return self._replaced(message, place)
            case m.Rejected():
                order = self._find_or_make(message.user_ref_num)
                order.state = OrderState.REJECTED
                order.reject_reason = message.reason
                said = numbers_of(message.appendage)
                order.exact_reason = exact_reason(message.reason, said, announced)
                explain_rejected(order, message.reason, said)
                order.leaves_qty = 0
                return o.Rejected(**place, order=order, reason=message.reason)
            case m.BrokenTrade():
                return self._trade_broken(message, place)
            case m.Restated():
                return self._restated(message, place)
            case m.PriorityUpdate():
                order = self._find_or_make(message.user_ref_num)
                order.price, order.public_id = PriceUnits(message.price), message.order_id
                order.is_triggered = True
                return o.Elected(**place, order=order)
            case m.CancelReject():
                return self._cancel_rejected(message, place, announced)
            case m.SystemEvent():
                return o.SystemEvent(**place, code=chr(message.event))
            case _:
                return o.OtherMessage(**place, message=message)

    def _find_or_make(self, urn: int) -> Order:
        """An order without a number is not kept: its number is in use again."""
        order = self._orders.get(urn)
        if order is None:
            order = self._make_order(urn)
            if urn:
                self.add(order)
        return order

    def _accepted(self, message: m.Accepted, place: _Place) -> o.Accepted:
        order = self._find_or_make(message.user_ref_num)
        if order.order_id not in (0, message.order_id):  # the number is reused for another order
            self.remove(order.urn)
            order = self._find_or_make(message.user_ref_num)
        self._set_terms(order, message)
        _set_expiry(order, self.clock, message.timestamp_ns)
        return o.Accepted(**place, order=order)

    def _set_terms(self, order: Order, message: m.Accepted) -> None:
        order.symbol = message.symbol.decode("ascii", "replace")
        order.side = SIDE_OF_CODE.get(message.side, Side.BUY)
        order.order_qty = order.leaves_qty = message.qty
        order.price = PriceUnits(message.price)
        order.order_id = order.public_id = message.order_id
        order.cl_ord_id = message.cl_ord_id.decode("ascii", "replace")
        if order.time_in_force == "DAY":
            order.time_in_force = _time_in_force(message)
        order.terms = terms_of_message(message.display, message.appendage)
        self._set_live_or_canceled(order, message.state)
        order.is_dormant = False
        if message.appendage:
            order.firm = _firm_of(message) or order.firm
            self._set_link(order, numbers_of(message.appendage))

    def _set_link(self, order: Order, said: dict[int, int]) -> None:
        """Take an order's link and dormancy from the optional fields of its acceptance."""
        order.is_dormant = order.is_open and Tag.DORMANT in said
        fields, link_id = read_link_fields(said), said.get(Tag.LINK_ID)
        if fields is None or not fields.is_valid or not link_id:
            return
        link = self._links.get(link_id) or order.link or self._make_link(fields)
        link.link_id, self._links[link_id] = link_id, link
        link.put(fields.place, order)

    def _cancel_rejected(
        self, message: m.CancelReject, place: _Place, announced: int
    ) -> o.CancelRejected:
        """The rejection of a replace has the replacement's number, which then remains unused."""
        said = numbers_of(message.appendage)
        code = int(said.get(Tag.REJECT_CODE, RejectCode.RATE_LIMIT))
        exact = exact_reason(code, said, announced)
        order = self.get(message.user_ref_num) or self._make_order(message.user_ref_num)
        if order.state is not OrderState.PENDING or order.original is None:
            return o.CancelRejected(**place, order=order, reason=code, exact_reason=exact)
        order.reject_reason, order.exact_reason = code, exact
        if exact is not None and Tag.REJECT_CODE not in said:
            said[Tag.REJECT_REASON] = exact
        order.why = (
            "the venue rejected the replace, and the original order is unchanged: "
            + replace_cause_text(order, code, said)
        )
        return o.CancelRejected(
            **place, order=order.original, reason=code, replacement=order, exact_reason=exact
        )

    def _replaced(self, message: m.Replaced, place: _Place) -> o.Replaced:
        original = self._find_or_make(message.orig_user_ref_num)
        order = self._find_or_make(message.user_ref_num)
        order.symbol = message.symbol.decode("ascii", "replace")
        order.side = SIDE_OF_CODE.get(message.side, Side.BUY)
        order.price = PriceUnits(message.price)
        order.order_id = order.public_id = message.order_id
        order.firm, order.cl_ord_id = original.firm, message.cl_ord_id.decode("ascii", "replace")
        said, display_qty = numbers_of(message.appendage), order.terms.display_qty
        order.time_in_force = TIME_OF_CROSS.get(said.get(Tag.CROSS_TYPE, 0), "DAY")
        order.terms = terms_of_message(message.display, message.appendage)
        if not (order.terms.stop_price or order.terms.is_trailing):  # It was triggered meanwhile.
            order._has_stop_limit = None
        shows_all = order.terms.display_qty in (0, order.order_qty)
        if shows_all and int(display_qty) > order.order_qty:  # A larger order needs the value.
            order.terms = replace(order.terms, display_qty=display_qty)
        order.original, order._fallbacks = original, ()
        order.cum_qty, order.cum_value = original.cum_qty, original.cum_value
        order.kept_qty, order._kept_value = original.kept_qty, original._kept_value
        order._unpriced_qty, order._is_stale = original._unpriced_qty, original._is_stale
        order.leaves_qty = message.qty
        if message.state == m.STATE_LIVE:
            # The total also includes what self-trade prevention has subtracted.
            used_qty = max(original.cum_qty, original.order_qty - original.leaves_qty)
            order.order_qty = used_qty + message.qty
        original.state = OrderState.REPLACED
        original.replaced_by = order
        original.leaves_qty, original.is_dormant = 0, False
        self._set_live_or_canceled(order, message.state)
        self._set_link(order, said)
        _set_expiry(order, self.clock, message.timestamp_ns)
        return o.Replaced(**place, order=order, original=original)

    def _restated(self, message: m.Restated, place: _Place) -> o.Restated | o.Released:
        order = self._find_or_make(message.user_ref_num)
        said = numbers_of(message.appendage)
        order.public_id = said.get(Tag.SECONDARY_ORD_REF_NUM, order.public_id)
        if said.get(Tag.VENUE_REASON) == RestatedReason.RELEASED:
            order.is_dormant = False
            if order.price != m.PRICE_MARKET:  # The collar or post-only can have moved the limit.
                order.price = PriceUnits(said.get(Tag.DISPLAY_PRICE, order.price))
            return o.Released(**place, order=order)
        display_qty = said.get(Tag.DISPLAY_QUANTITY, 0)
        display_price = said.get(Tag.DISPLAY_PRICE, 0)
        reason = said.get(Tag.CORPORATE_ACTION) or said.get(Tag.VENUE_REASON, message.reason)
        if reason == RestatedReason.DIVIDEND:
            order.price = PriceUnits(display_price)
            if Tag.STOP_PRICE in said:
                order.terms = replace(order.terms, stop_price=PriceUnits(said[Tag.STOP_PRICE]))
        elif Tag.EXECUTED_QUANTITY in said:  # a split of the shares
            cum_qty = said[Tag.EXECUTED_QUANTITY]
            kept_qty = cum_qty * order.kept_qty // order.cum_qty if order.cum_qty else cum_qty
            order.cum_qty, order.kept_qty = cum_qty, kept_qty
            order.terms = restated_terms(order.terms, said)
            order.leaves_qty = display_qty
            if order.price != m.PRICE_MARKET:  # A market order is restated with its collar.
                order.price = PriceUnits(display_price)
            order.order_qty = order.cum_qty + display_qty
        elif reason == RestatedReason.PROTECTED:
            order.leaves_qty, order.price = display_qty, PriceUnits(display_price)
        return o.Restated(
            **place,
            order=order,
            public_id=order.public_id,
            display_qty=display_qty,
            display_price=PriceUnits(display_price),
            reason=RESTATEMENTS[reason],
        )

    @staticmethod
    def _set_live_or_canceled(order: Order, state: int) -> None:
        if state == m.STATE_LIVE:
            order.state = OrderState.LIVE
        else:
            order.state = OrderState.CANCELED
            order.leaves_qty = 0
            order.why = "the order had no open quantity when it was accepted"

    def _executed(self, message: m.Executed, place: _Place) -> o.Executed:
        order = self._find_or_make(message.user_ref_num)
        order.cum_qty += message.qty
        order.kept_qty += message.qty
        order.fills[message.match_id] = message.qty
        self._traded[order.urn] = order
        order.cum_value += message.qty * message.price
        order._kept_value += message.qty * message.price
        order._fill_prices[message.match_id] = message.price
        self._reduce_leaves(order, message.qty, OrderState.FILLED)
        return o.Executed(
            **place,
            order=order,
            last_qty=message.qty,
            last_price=PriceUnits(message.price),
            liquidity=chr(message.liquidity),
            match_id=message.match_id,
        )

    def _trade_broken(self, message: m.BrokenTrade, place: _Place) -> o.TradeBroken:
        order = traded = self._traded.get(message.user_ref_num)
        qty = order.fills.pop(message.match_id, 0) if order else 0
        price = order._fill_prices.pop(message.match_id, 0) if order else 0
        while order is not None:
            order.kept_qty -= qty
            order._kept_value -= qty * price
            order = order.replaced_by
        return o.TradeBroken(
            **place,
            urn=message.user_ref_num,
            order=traded or self._orders.get(message.user_ref_num),
            match_id=message.match_id,
            reason=chr(message.reason),
        )

    def _modified(self, message: m.Modified, place: _Place) -> o.Canceled:
        """Another program of the same user has reduced the order with Modify Order."""
        order = self._find_or_make(message.user_ref_num)
        order._is_leaving = order._is_leaving or not message.qty
        cut = max(order.leaves_qty - message.qty, 0)
        canceled = m.Canceled(message.timestamp_ns, order.urn, cut, CancelReason.USER)
        return self._canceled(canceled, place, 0)

    def _canceled(
        self, message: m.Canceled | m.AiqCanceled, place: _Place, announced: int
    ) -> o.Canceled:
        order = self._find_or_make(message.user_ref_num)
        self._reduce_leaves(order, message.qty, OrderState.CANCELED)
        said, reason = numbers_of(message.appendage), message.reason
        is_users = reason == CancelReason.USER
        is_part = reason == CancelReason.SELF_TRADE or (is_users and not order._is_leaving)
        is_part = is_part or bool(said.get(Tag.DISPLAY_QUANTITY))
        if said.get(Tag.VENUE_REASON) == CancelReason.LINKED:
            reason = CancelReason.LINKED
        if order.order_id == 0 and not is_part:  # its size is unknown, but nothing is left of it
            order.state, order.leaves_qty = OrderState.CANCELED, 0
        if order.state is OrderState.CANCELED:
            order.is_dormant = False
            _explain_cancel(order, message, announced)
        elif order.order_id and message.reason != CancelReason.SELF_TRADE:
            order.order_qty -= message.qty
        return o.Canceled(**place, order=order, qty=message.qty, reason=chr(reason))

    def _reduce_leaves(self, order: Order, qty: int, state: OrderState) -> None:
        """Without its acceptance the order's size is unknown."""
        if order.order_id == 0:
            order.state, self._if_ended[order.urn] = OrderState.LIVE, state
            return
        order.leaves_qty -= qty
        if order.leaves_qty <= 0:
            order.leaves_qty = 0
            if not order._is_stale:  # A missed split may have made the order larger.
                order.state = state


def _set_expiry(order: Order, clock: DayClock | None, start_ns: int) -> None:
    """An amendment has inherited its expiry, so that rounding errors do not add up."""
    if order.terms.lives_s and order._expiry is None:
        order._expiry = Expiry(clock, start_ns + order.terms.lives_s * NS_PER_S)


def _explain_cancel(order: Order, message: m.Canceled | m.AiqCanceled, announced: int) -> None:
    """Set `why` of a canceled order, and of the invalid replacement that caused the cancel."""
    said = numbers_of(message.appendage)
    code, replace_urn = said.get(Tag.REJECT_CODE), said.get(Tag.REJECTED_USER_REF_NUM)
    if message.reason == CancelReason.COLLAR:  # OUCH has one code for the collar and the band.
        order.why = cancel_text(CancelReason.HALTED)
        if order.price == m.PRICE_MARKET:
            order.why = f"{cancel_text(CancelReason.COLLAR)} or the edge of the price band"
        return
    if code is None:
        order.why = cancel_text(said.get(Tag.VENUE_REASON, message.reason))
        return
    cause, order.exact_reason = cause_text(order, code, said), exact_reason(code, said, announced)
    if replace_urn is None:
        order.why = f"the venue canceled the order: {cause}"
    else:
        order.why = (
            f"its replacement was rejected: {cause_text(order, code, said, Subject.UNKNOWN)}"
        )
        for replacement in order._replacements:
            if replacement.urn == replace_urn:
                replacement.reject_reason, replacement.exact_reason = code, order.exact_reason
                replacement.why = (
                    "the venue rejected the replace and canceled the original order: "
                    + replace_cause_text(replacement, code, said)
                )


def _firm_of(message: m.Accepted) -> str:
    for tag, value in parse_appendage(message.appendage):
        if tag == Tag.FIRM and isinstance(value, bytes):
            return value.decode("ascii", "replace")
    return ""


def _time_in_force(message: m.Accepted) -> str:
    """The time in force that the venue returns. A fill-or-kill order is returned as IOC."""
    if message.time_in_force == m.TIF_IOC:
        return "IOC"
    return TIME_OF_CROSS.get(message.cross_type, "DAY")
