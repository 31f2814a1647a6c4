"""Keeps the orders and executions of an account, from its events.

Called by `channels.py` for each event of a followed account, in order. It keeps the newest
CLOSED_MAX closed orders, FILLS_MAX executions, REJECTIONS_MAX rejected orders and REQUESTS_MAX
requests with IDs. These are in a file (`storage/`), and only the open orders are objects in memory.
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from functools import lru_cache
from itertools import takewhile
from typing import Final

import msgspec
from msgspec.structs import replace

from oms.bounds import EVENT_BYTES, LINK_ORDERS_MAX
from oms.gateways.api.orders.cutoffs import NO_CUTOFF, Cutoff
from oms.gateways.api.orders.missed_entry import MissedEntry
from oms.gateways.api.orders.order_table import FormerIds, OrdersById, OrdersByRef
from oms.gateways.api.orders.renumbering import Renumbering
from oms.gateways.api.rejected_requests import RejectedRequests
from oms.gateways.api.storage.keyed_log import KeyedLog
from oms.gateways.api.storage.record_log import RecordLog
from oms.messages.enums import EventFlag, EventKind, OrdStatus
from oms.messages.event_records import Event, OrderTerms, lead_of, pick, unpack_event
from oms.messages.order import (
    BUSTED,
    EXECUTED,
    REFUSALS,
    REPLACED,
    Happened,
    Orders,
    OrderState,
    named_order,
    previous_name,
    recall,
)
from oms.messages.terms import NO_TERMS, TERMS
from oms.messages.views import OrderView
from oms.wire.order_events import apply_event, follow_open
from oms.wire.sorted_tables import SortedPairs

CLOSED_MAX: Final = 10_000
FILLS_MAX: Final = 10_000
REJECTIONS_MAX: Final = 10_000
REQUESTS_MAX: Final = 10_000
_REJECTED: Final = int(EventKind.ORDER_REJECTED)
_SHARED_TERMS_MAX: Final = 4_096
_ORDER_ID: Final = pick("order_id")
SUFFIX_MARK: Final = "~"  # A dialect can append data to a client order ID behind this character.
# A row that was converted from the reporting database of 0.13.0 lacks these fields. A GTT order's
# expiry in `terms` counts from `entered_ns`, so the two must come from the same source.
_NOT_CONVERTED: Final = frozenset(
    ("terms", "has_terms", "entered_ns", "is_hidden", "is_named", "has_others_text")
)


class Fill(msgspec.Struct, gc=False, array_like=True):
    """One side of a trade: its event, and what the order was called then."""

    event: Event
    client_order_id: str
    is_busted: bool = False


class Rejection(msgspec.Struct, gc=False, array_like=True):
    """A rejected order, and its event with the records that lead it."""

    order: OrderState
    records: bytes


class OrderStates(Orders):
    """The orders of one account."""

    def __init__(self, account_id: int) -> None:
        self.account_id = account_id
        self.table = OrdersById()
        super().__init__(self.table, apply_event)
        self.by_ref: OrdersByRef = OrdersByRef()
        self.fills = RecordLog(Fill, FILLS_MAX)
        self.rejections = RecordLog(Rejection, REJECTIONS_MAX)
        self.rejected_requests = RejectedRequests()
        # By the ID of an open order, the event of its last rejected change or cancel.
        self.rejected_seqs: dict[int, int] = {}
        self.renumbering = Renumbering()
        self.unseen = NO_CUTOFF  # The nodes no longer had the events up to this point.
        self._former_ids: FormerIds | None = None
        # The order as it was right after a request, by a hash of session ID and client order ID.
        # After a replace, `user_ref_num` is the number by which that request named the order.
        self._requests = KeyedLog(OrderState, REQUESTS_MAX)
        # By those two IDs: orders that were live when this began, and had no recent event.
        self._older: dict[tuple[int, str], OrderState] = {}
        # The IDs of the orders whose client order ID has a suffix, by a hash of the part before it.
        self._by_stem = SortedPairs()
        # By link ID, the IDs of the closed members that are not among the link's `first_ids`.
        self._renumbered = SortedPairs()
        # The orders that the reporting database has yet to complete, by order ID.
        self.incomplete: dict[int, MissedEntry] = {}
        # By session ID, the gateway's last event when a node was last asked for the open orders.
        self.seen_seqs: dict[int, int] = {}
        # The `stop_price` and `entry_stop_price` of trailing stops according to their events.
        self._logged_stops: dict[int, tuple[int, int]] = {}

    def apply(self, data: bytes, offset: int) -> Happened:
        """Take the next event of the account; the records that lead it stand before it."""
        event, order, _, is_renamed = happened = self.apply_to_order(data, offset)
        kind = data[offset]
        is_incomplete = not order.first_seq or order.order_id in self.incomplete
        if is_incomplete and kind not in REFUSALS and order.order_id in self.by_id:
            missed = self.incomplete.setdefault(order.order_id, MissedEntry())
            missed.add(event.event_seq, data, offset)
        if kind == EXECUTED:
            self._add_fill(event, order)
        elif kind == BUSTED:
            self._mark_busted(event)
        elif kind in REFUSALS:
            self._add_rejection(event, order, data, offset)
        if is_renamed and kind == REPLACED:
            self._forget_stem(order.order_id, previous_name(data, offset) or "")
            self._note_request(replace(order, user_ref_num=event.orig_user_ref_num))
        elif is_renamed:
            self._note_request(order)
        return happened

    def apply_to_order(self, data: bytes, offset: int) -> Happened:
        """Like `apply`, without the lists of fills, rejections and requests."""
        if self._logged_stops and data[offset] not in REFUSALS:
            self._restore_stop(unpack_event(data, offset))
        of_open = follow_open(data, offset, self.table.open, self.by_ref.orders, self._apply_event)
        if not of_open and data[offset] == REPLACED:
            self._follow_new_id(unpack_event(data, offset))
        _, order, has_ended, _ = happened = of_open or super().apply(data, offset)
        if has_ended:
            self._note_closed(order)
        elif (not of_open or order.terms is not NO_TERMS) and data[offset] not in REFUSALS:
            self._store(order)
        return happened

    def _add_rejection(self, event: Event, order: OrderState, data: bytes, offset: int) -> None:
        self.rejected_requests.add(event, event.instrument_id or order.instrument_id, data, offset)
        if event.kind == _REJECTED:
            start = offset - lead_of(data, offset) * EVENT_BYTES
            self.rejections.append(Rejection(order, bytes(data[start : offset + EVENT_BYTES])))
        elif not order.is_over and order.order_id in self.by_id:
            self.rejected_seqs[order.order_id] = event.event_seq

    def _add_fill(self, event: Event, order: OrderState) -> None:
        """Only the entry or a replace of an OUCH order has its client order ID."""
        if order.first_seq or order.entered_ns or event.flags & EventFlag.HAS_NAME:
            self.fills.append(Fill(event, order.client_order_id))
            return
        self.fills.append(Fill(event, ""))
        if missed := self.incomplete.get(order.order_id):
            missed.unnamed_fill_seqs.append(event.event_seq)
            del missed.unnamed_fill_seqs[:-FILLS_MAX]

    def _name_fills(self, event_seqs: Iterable[int], client_order_id: str) -> None:
        for event_seq in event_seqs:
            place = self.count_fills_before(event_seq)
            if place == len(self.fills):
                return
            fill = self.fills[place]
            if fill.event.event_seq == event_seq and fill.client_order_id != client_order_id:
                self.fills[place] = Fill(fill.event, client_order_id, fill.is_busted)

    def _store(self, order: OrderState) -> None:
        """Call this after changing an order, which is only a copy if the order is closed."""
        if order.terms is not NO_TERMS:
            order.terms = _shared(order.terms)
        self.table.store(order)
        if order.link_id and order.is_over:
            self._note_closed_member(order)
        if self._former_ids is not None:
            self._former_ids.store(order)

    def _keep_former_id(self, order: OrderState, replace: Event) -> None:
        self._former_ids = self._former_ids or FormerIds()
        self._former_ids.add(former_id=order.order_id, order_id=replace.order_id)

    def _by_former_id(self, bust: Event) -> OrderState | None:
        return self._former_ids.find(bust.order_id, self.table) if self._former_ids else None

    def start_day(self) -> None:
        self._former_ids = None

    def _follow_new_id(self, event: Event) -> None:
        """A replace over OUCH can give an order another ID."""
        if event.order_id in self.by_id:
            return
        order = self.by_ref.get((event.session_id, event.orig_user_ref_num))
        if order is None and event.flags & EventFlag.HAS_NAME:
            return
        self.renumbering.add(
            former_id=order.order_id if order else 0,
            order_id=event.order_id,
            event_seq=event.event_seq,
        )
        if order and order.order_id in self.incomplete:
            self.incomplete[event.order_id] = self.incomplete.pop(order.order_id)

    def _restore_stop(self, event: Event) -> None:
        """Undo `see`, so that an event's result does not depend on when an order was queried."""
        order = self.by_id.get(event.order_id)
        if order is None and event.kind == REPLACED:
            order = self.by_ref.get((event.session_id, event.orig_user_ref_num))
        if order is not None and order.order_id in self._logged_stops:
            stop_price, order.entry_stop_price = self._logged_stops.pop(order.order_id)
            order.terms = order.terms._replace(stop_price=stop_price)

    def forget(self, before_seq: int) -> None:
        """A day begins: drop what ended before that event, the first of the day before."""
        self.start_day()
        self.table.closed.drop_until(lambda order: order.event_seq >= before_seq)
        self._by_stem.keep_values(self.table.__contains__)
        self._renumbered.keep_values(self.table.__contains__)
        for order_id in [one for one in self.incomplete if one not in self.table]:
            del self.incomplete[order_id]
        self.fills.expire(self.count_fills_before(before_seq))
        self.rejections.expire(self.count_rejections_before(before_seq))
        self.rejected_requests.forget(before_seq)

    def orders_cutoff(self) -> Cutoff:
        """Return the point by which every missing order had ended."""
        order = self.table.closed.boundary()
        if order is None:
            return self.unseen
        return self.unseen.including(order.event_seq, order.updated_ns)

    def fills_cutoff(self) -> Cutoff:
        fill = self.fills.boundary()
        if fill is None:
            return self.unseen
        return self.unseen.including(fill.event.event_seq, fill.event.timestamp_ns)

    def rejections_cutoff(self) -> Cutoff:
        last = self.rejections.boundary()
        if last is None:
            return self.unseen
        return self.unseen.including(last.order.event_seq, last.order.updated_ns)

    def count_rejections_before(self, event_seq: int) -> int:
        return bisect_left(self.rejections, event_seq, key=lambda one: one.order.event_seq)

    def count_fills_before(self, event_seq: int, time_ns: int = 0) -> int:
        """The number of fills that precede that event or that time."""

        def is_later(fill: Fill) -> bool:
            return fill.event.event_seq >= event_seq and fill.event.timestamp_ns >= time_ns

        return bisect_left(self.fills, 1, key=is_later) if event_seq or time_ns else 0

    def learn(self, data: bytes, offset: int) -> None:
        """Take an ORDER_STATUS, which is all there is of orders without recent events."""
        known = self.table.open.get(_ORDER_ID.unpack_from(data, offset)[0])
        found = None if known and known.has_terms else named_order(data, offset)
        if found is None:
            return
        order = self.by_id.get(found.order_id)
        if order is None:
            self.by_id[found.order_id] = found
            self._note_stem(found)
            if found.is_over:
                self._note_closed(found)
        elif not order.has_terms:
            recall(order, data, offset)
            self._store(order)
            self._note_stem(order)
            if order.session_id and not order.is_over:  # It was adopted without its name.
                self._older[order.session_id, order.client_order_id] = order

    def adopt(self, view: OrderView, now_ns: int) -> None:
        """Take an open order whose entry was not seen from a node's answer, which is up to date.

        The answer lacks the client order ID and the value of the fills, which `recall` can add.
        """
        order = self.by_id.get(view.order_id) or OrderState(
            view.order_id, 0, 0, view.account_id, view.instrument_id, view.side,
            created_ns=now_ns, updated_ns=now_ns,
        )  # fmt: skip
        if order.first_seq:
            return
        order.ord_type, order.time_in_force = view.ord_type, view.time_in_force
        order.price, order.leaves, order.is_dormant = view.price, view.leaves_qty, view.is_dormant
        if order.traded != view.cum_qty:
            order.traded, order.value = view.cum_qty, 0
        order.order_qty = order.traded + order.leaves
        order.status = int(OrdStatus.PARTIALLY_FILLED if order.traded else OrdStatus.NEW)
        self.by_id[order.order_id] = order
        self.see(view)

    async def note_incomplete(self) -> bool:
        """Add the old orders without recent events to `incomplete`. Returns whether it has any."""
        for order in await self.table.search(lambda order: not order.first_seq):
            if order.order_id in self.table:
                self.incomplete.setdefault(order.order_id, MissedEntry())
        return bool(self.incomplete)

    def abandon(self, order_ids: Iterable[int], complete_seq: int) -> None:
        """Stop waiting for orders that a database with all their events lacks, as after a gap."""
        for order_id in order_ids:
            order = self.by_id.get(order_id)
            if order is None or order.event_seq <= complete_seq:
                self.incomplete.pop(order_id, None)

    def recall(self, then: OrderState, complete_seq: int = 0, former_id: str | None = None) -> None:
        """Complete an old order from its row in the reporting database, and its later events.

        The database has every event up to `complete_seq`, and this object has all later ones. If
        it is 0, events may be missing in between. A plausible row is then used until the next call.
        `former_id` is the client order ID of the unnamed fills, if a replace has changed it since.
        """
        order = self.by_id.get(then.order_id)
        if order is None or (order.first_seq and order.order_id not in self.incomplete):
            return
        missed = self.incomplete.setdefault(order.order_id, MissedEntry())
        id_of_fills = then.client_order_id if former_id is None else former_id
        missed.bring_up_to_date(then)
        if complete_seq and complete_seq >= missed.dropped_seq:
            del self.incomplete[order.order_id]
        elif _compared_state(order) != _compared_state(then):
            return
        self._logged_stops.pop(order.order_id, None)  # The row replaces what `see` has set.
        self.seen_seqs.pop(then.session_id, None)
        for name in OrderState.__struct_fields__:
            if then.has_terms or name not in _NOT_CONVERTED:
                setattr(order, name, getattr(then, name))
        self._name_fills(missed.unnamed_fill_seqs, id_of_fills)
        self._store(order)
        self._note_stem(order)
        if not order.is_over:
            self._older[order.session_id, order.client_order_id] = order
            self.add(order)

    def see(self, view: OrderView) -> None:
        """Take the session, the number and the terms of a live order from a node's answer."""
        order = self.by_id.get(view.order_id)
        if order is None or order.is_over:
            return
        if not order.session_id:
            self._older[view.session_id, order.client_order_id] = order
        order.session_id, order.user_ref_num = view.session_id, view.user_ref_num
        self.add(order)
        if not order.link_bits:
            order.link_id, order.link_bits = view.link_id, view.link_bits
        if order.is_trailing and order.first_seq and order.has_terms:
            logged = order.terms.stop_price, order.entry_stop_price
            self._logged_stops.setdefault(order.order_id, logged)
        if view.first_stop and view.price == order.price:  # Otherwise a replace is on its way.
            order.entry_stop_price = view.first_stop
        if view.expires_ns and not order.entered_ns:  # The event with its expiry was not seen.
            order.terms = order.terms._replace(expire_ns=view.expires_ns)
        if order.has_terms:
            if view.stop_price:  # it may trail
                order.terms = order.terms._replace(stop_price=view.stop_price)
            return
        seen = {term.name: getattr(view, term.name, 0) for term in TERMS}
        order.terms = order.terms._replace(**{name: one for name, one in seen.items() if one})
        order.is_hidden = view.is_hidden

    def open_orders(self) -> Iterator[OrderState]:
        return self.table.behind(0, only_open=True)

    @staticmethod
    def first_ids(link_id: int) -> range:
        """The order IDs with which the orders of that link can have been accepted."""
        return range(link_id, link_id + LINK_ORDERS_MAX)

    def of_link(self, link_id: int) -> list[OrderState]:
        """The orders of a link that are still kept here, in the order of the request."""
        if not link_id:
            return []
        near = filter(None, map(self.by_id.get, self.first_ids(link_id)))
        found = [order for order in near if order.link_id == link_id]
        if not (found and (found[0].is_named or len(found) == found[0].link.size)):
            # A replace over OUCH gives an order a new, higher order ID.
            later = self.table.behind(self.first_ids(link_id)[-1], only_open=True)
            found += [order for order in later if order.link_id == link_id]
            closed = filter(None, map(self.by_id.get, self._renumbered.values_of(link_id)))
            found += [order for order in closed if order.is_over]
        return sorted(found, key=lambda order: order.link.place)

    def request_of(self, session_ids: Iterable[int], client_order_id: str) -> OrderState | None:
        """The order as it was right after a request with that id from one of these sessions."""
        for session_id in session_ids:
            position = self._find_request((session_id, client_order_id))
            if position is not None:
                return self._requests[position]
        return None

    def named(self, session_ids: Iterable[int], client_order_id: str) -> OrderState | None:
        """The order that one of these sessions has given that id."""
        for session_id in session_ids:
            key = session_id, client_order_id
            then = self.request_of((session_id,), client_order_id) or self._older.get(key)
            if then is not None:
                return self.by_id.get(then.order_id)
        return None

    def with_suffix(self, stem: str) -> Iterator[OrderState]:
        """The orders whose client order ID is `stem` with a suffix, the newest first."""
        order_ids = reversed(self._by_stem.values_of(hash(stem)))
        orders = filter(None, map(self.by_id.get, order_ids))
        return (one for one in orders if one.client_order_id.startswith(stem + SUFFIX_MARK))

    def fills_of(self, order: OrderState) -> list[Fill]:
        """An order's fills in their order. Only the fills since its entry are examined."""
        recent = takewhile(lambda one: one.event.event_seq >= order.first_seq, reversed(self.fills))
        return [one for one in recent if one.event.order_id == order.order_id][::-1]

    def _note_stem(self, order: OrderState) -> None:
        stem, mark, _ = order.client_order_id.partition(SUFFIX_MARK)
        if mark:
            self._by_stem.add(hash(stem), order.order_id)

    def _forget_stem(self, order_id: int, client_order_id: str) -> None:
        stem = client_order_id.partition(SUFFIX_MARK)[0]
        self._by_stem.discard(hash(stem), order_id)

    def _drop_oldest(self) -> None:
        may_have_entries = self.incomplete or self._by_stem or self._renumbered
        if may_have_entries and (order := self.table.closed.oldest()):
            self.incomplete.pop(order.order_id, None)
            self._forget_stem(order.order_id, order.client_order_id)
            self._renumbered.discard(order.link_id, order.order_id)
        self.table.closed.drop_oldest()

    def _find_request(self, key: tuple[int, str]) -> int | None:
        for position in self._requests.positions(hash(key)):
            then = self._requests[position]
            if (then.session_id, then.client_order_id) == key:
                return position
        return None

    def _note_request(self, order: OrderState) -> None:
        self._note_stem(order)
        key = order.session_id, order.client_order_id
        earlier = self._find_request(key)
        if earlier is not None:
            self._requests.remove(hash(key), earlier)
        self._requests.append(hash(key), order)

    def _note_closed_member(self, order: OrderState) -> None:
        if order.order_id not in self.first_ids(order.link_id):
            self._renumbered.add(order.link_id, order.order_id)

    def _note_closed(self, order: OrderState) -> None:
        self.table.close(order)
        self.rejected_seqs.pop(order.order_id, None)
        if order.link_id:
            self._note_closed_member(order)
        if self._former_ids is not None:
            self._former_ids.close(order)
        while len(self.table.closed) > CLOSED_MAX:
            self._drop_oldest()

    def _mark_busted(self, event: Event) -> None:
        for age, fill in enumerate(reversed(self.fills), 1):
            if (fill.event.match_id, fill.event.side) == (event.match_id, event.side):
                self.fills[-age] = Fill(fill.event, fill.client_order_id, is_busted=True)
                break


@lru_cache(maxsize=_SHARED_TERMS_MAX)
def _shared(terms: OrderTerms) -> OrderTerms:
    """Let orders with equal terms share one tuple, because the garbage collector visits each."""
    return terms


def _compared_state(order: OrderState) -> tuple[int, int, int, int, int]:
    return order.status, order.order_qty, order.traded, order.limit, order.ord_type
