"""Follows every order of a venue through its events, with its fills and former IDs. Pure.

Called by `actions.py`, which reads the events from the leader. The events are the same on every
node, so a tracker continues across a failover. It keeps all open orders, and the most recent
DONE_MAX others.
"""

from collections import defaultdict, deque
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.messages.client_order_ids import sent_id
from oms.messages.enums import EventKind, LaterKind
from oms.messages.event_records import Event, pick, unpack_event
from oms.messages.order import Orders, OrderState
from oms.messages.views import OrderView
from oms.messages.words import EXACT_REFUSALS, ORDER_EVENTS

DONE_MAX: Final = 100_000
_OWNERS: Final = pick("session_id", "instrument_id")
_ADMIN_APPLIED: Final = int(EventKind.ADMIN_APPLIED)
_DAY_STARTED: Final = int(EventKind.DAY_STARTED)


@dataclass(slots=True)
class Execution:
    """A fill in the venue's units."""

    match_id: int
    qty: int
    price: int
    is_busted: bool = False


@dataclass(slots=True, eq=False)
class Tracked:
    """One order, which stays the same object through its replaces."""

    state: OrderState
    entered_qty: int
    seen_seq: int  # The number of its first event that was read.
    order_ids: list[int] = field(default_factory=list)
    client_order_ids: dict[str, int] = field(default_factory=dict)  # With the first event of each.
    fills: list[Execution] = field(default_factory=list)
    has_rejected_request: bool = False
    sent_ids: list[str] = field(default_factory=list)  # `client_order_ids` without the suffixes.

    @property
    def sent_id(self) -> str:
        """The present client order ID as the client sent it."""
        return sent_id(self.state.client_order_id, note=self.state.note)


class Tracker:
    """The orders as of the event `event_seq`."""

    def __init__(self) -> None:
        self.event_seq = 0
        self.reset_seq = 0  # The event of the last reset.
        self.names_seq = 0  # The last event since which client order IDs can be used again.
        self.own_session_id = 0
        self.by_order_id: dict[int, Tracked] = {}
        self.rejections: dict[int, tuple[int, str]] = {}  # The last event and reason by session.
        self._orders = Orders({})
        self._tracked: dict[int, Tracked] = {}  # By the identity of the state, oldest first.
        self._open: defaultdict[int, set[Tracked]] = defaultdict(set)  # By instrument.
        self._done: deque[Tracked] = deque()
        self._changed: dict[int, int] = {}  # The last event by instrument. 0 is the administration.

    def read(self, data: bytes) -> None:
        """Apply the records that follow `event_seq`."""
        for offset in range(0, len(data), EVENT_BYTES):
            self.event_seq += 1
            kind = data[offset]
            if kind in ORDER_EVENTS:
                self._apply(data, offset)
            elif kind == _DAY_STARTED:
                self.names_seq = self.event_seq
                self._orders.start_day()
            elif kind == _ADMIN_APPLIED:
                if unpack_event(data, offset).qty == LaterKind.FORGET_NAMES:
                    self.reset_seq = self.names_seq = self.event_seq
            elif not EventKind.TRADE <= kind <= EventKind.TRADE_BUST:
                continue
            session_id, instrument_id = _OWNERS.unpack_from(data, offset)
            if not session_id or session_id != self.own_session_id:
                self._changed[instrument_id] = self.event_seq

    def adopt(self, views: Iterable[OrderView]) -> None:
        """Add the open orders of earlier days that have had no event in what was read."""
        for view in views:
            if view.order_id not in self.by_order_id:
                qty = view.cum_qty + view.leaves_qty
                state = OrderState(
                    view.order_id, view.session_id, view.user_ref_num, view.account_id,
                    view.instrument_id, view.side, view.ord_type, view.time_in_force, view.price,
                    order_qty=qty, traded=view.cum_qty, leaves=view.leaves_qty,
                )  # fmt: skip
                self._orders.add(state)
                self._track(state)

    def changed_seq(self, instrument_id: int) -> int:
        """Return the last event by which somebody else may have changed what is possible."""
        return max(self._changed.get(instrument_id, 0), self._changed.get(0, 0))

    def all(self) -> Iterator[Tracked]:
        return iter(self._tracked.values())

    def open_in(self, instrument_id: int) -> set[Tracked]:
        return self._open[instrument_id]

    def since(self, event_seq: int) -> list[Tracked]:
        """Return the orders that were first seen after an event, oldest first."""
        found = []
        for order in reversed(self._tracked.values()):
            if order.seen_seq <= event_seq:
                break
            found.append(order)
        return found[::-1]

    def named(self, client_order_id: str) -> list[Tracked]:
        """Return the orders that have or had this ID, unless the venue has forgotten it.

        The ID can be in the form that the client sent, or in the form that the venue stores. A
        former ID does not count while another open order of the same session has that ID.
        """
        found = [
            order
            for order in self._tracked.values()
            if (client_order_id in order.sent_ids or client_order_id in order.client_order_ids)
            and (not order.state.is_over or order.state.event_seq > self.names_seq)
        ]
        holders = [one for one in found if not one.state.is_over and one.sent_id == client_order_id]
        sessions = {one.state.session_id for one in holders}
        return [one for one in found if one in holders or one.state.session_id not in sessions]

    def _apply(self, data: bytes, offset: int) -> None:
        event, state, has_ended, _ = self._orders.apply(data, offset)
        if event.kind == EventKind.ORDER_REJECTED:
            self.rejections[event.session_id] = event.event_seq, EXACT_REFUSALS[event.reason]
            return
        if event.kind in {EventKind.CANCEL_REJECTED, EventKind.TRADE_BUSTED}:
            self._note(event)
            return
        order = self._track(state)
        if event.kind == EventKind.ORDER_EXECUTED:
            order.fills.append(Execution(event.match_id, event.qty, event.price))
        if has_ended:
            self._done.append(order)
            if len(self._done) > DONE_MAX:
                self._forget(self._done.popleft())

    def _note(self, event: Event) -> None:
        order = self.by_order_id.get(event.order_id)
        if order is None:
            return
        if event.kind == EventKind.CANCEL_REJECTED:
            order.has_rejected_request = True
            return
        for fill in order.fills:
            fill.is_busted |= fill.match_id == event.match_id

    def _track(self, state: OrderState) -> Tracked:
        order = self._tracked.get(id(state))
        if order is None:
            order = self._tracked[id(state)] = Tracked(state, state.order_qty, self.event_seq)
        if state.is_over:
            self._open[state.instrument_id].discard(order)
        else:
            self._open[state.instrument_id].add(order)
        if state.order_id not in order.order_ids:
            order.order_ids.append(state.order_id)
            self.by_order_id[state.order_id] = order
        if state.client_order_id and state.client_order_id not in order.client_order_ids:
            order.client_order_ids[state.client_order_id] = self.event_seq
            order.sent_ids.append(order.sent_id)
        return order

    def _forget(self, order: Tracked) -> None:
        del self._tracked[id(order.state)]
        for order_id in order.order_ids:
            self.by_order_id.pop(order_id, None)
            self._orders.by_id.pop(order_id, None)
