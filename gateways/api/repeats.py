"""Recognizes requests that are repeated on a new trading day, when the log has dropped their ids.

Called by `order_commands.py` and `order_queries.py`. The log keeps a client order id for its
trading day, or until a reset; after that a new order may have the same one. But a client that got
no answer in a day's last minutes repeats its request in the first minutes of the next day, so the
account's events are checked, too. Promises: a request that took effect within the last
REPEATED_WITHIN_S is recognized on a new day.
"""

from collections.abc import Callable, Iterable
from typing import Final

from oms.gateways.api import translate
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema.contract import OrderChange
from oms.messages.commands import Meant, NewOrder
from oms.messages.order import OrderState
from oms.messages.views import InstrumentView
from oms.messages.words import NS_PER_S

REPEATED_WITHIN_S: Final = 600


class Repeats:
    """`log_ns` is the log's time, `day_seq` the day's first event, and `reset_ns` the time of the
    last reset.
    """

    def __init__(
        self, log_ns: Callable[[], int], day_seq: Callable[[], int], reset_ns: Callable[[], int]
    ) -> None:
        self._reset_ns = reset_ns
        self._log_ns = log_ns
        self._day_seq = day_seq
        self._day_began_ns = log_ns()  # unknown at the start: it may have been just now

    def day_started(self, data: bytes, offset: int) -> None:
        del data, offset
        self._day_began_ns = self._log_ns()

    @property
    def _oldest_ns(self) -> int:
        return self._log_ns() - REPEATED_WITHIN_S * NS_PER_S

    @property
    def is_day_young(self) -> bool:
        """Whether requests of the day before may still be repeated."""
        return self.is_repeatable(self._day_began_ns)

    def is_repeatable(self, time_ns: int) -> bool:
        """Whether a request of that time is still recognized on a later day."""
        return time_ns >= self._oldest_ns

    def knows_ids_since(self, time_ns: int) -> bool:
        """Whether the log or this class still finds every ID that was accepted since that time."""
        return time_ns >= min(self._day_began_ns, self._oldest_ns)

    def knows_ids_after(self, event_seq: int, time_ns: int) -> bool:
        """Like `knows_ids_since`, for an event with this number and time."""
        is_known = self._is_of_today(event_seq) or self.knows_ids_since(time_ns)
        return is_known and time_ns > self._reset_ns()

    def _is_of_today(self, event_seq: int) -> bool:
        return event_seq >= self._day_seq() > 0

    def entered(
        self, states: OrderStates, session_ids: Iterable[int], name: str, request: NewOrder,
        link_bits: int = 0,
    ) -> OrderState | None:  # fmt: skip
        """The order that the same request entered a moment ago, on the day before. `link_bits` are
        those that the request would give to the order.
        """
        then = self._before_today(states, session_ids, name) if self.is_day_young else None
        if then is None or then.updated_ns < self._oldest_ns or then.link_bits != link_bits:
            return None
        return states.by_id.get(then.order_id) if translate.is_entry_of(request, then) else None

    def named(
        self, states: OrderStates, session_ids: Iterable[int], name: str, *, is_target: bool
    ) -> OrderState | None:
        """The order that got this id by a request a moment ago, on the day before. `is_target`, if
        it is to be changed: or one that ended a moment ago, so that the client learns how.
        """
        then = self._before_today(states, session_ids, name)
        order = None if then is None else states.by_id.get(then.order_id)
        if then is None or order is None:
            return None
        asked_ns = order.updated_ns if is_target else then.updated_ns
        return order if asked_ns >= self._oldest_ns else None

    def changed(
        self, states: OrderStates, order: OrderState, change: OrderChange, view: InstrumentView,
        *, is_today: bool = False,
    ) -> bool:  # fmt: skip
        """Whether the order was changed so today or a moment ago. `is_today` is true if the log
        still has the change's ID.
        """
        then = _after_change(states, order, change)
        if then is None:
            return False
        return (is_today or self._is_recent(then)) and translate.is_as_wanted(change, then, view)

    def target(
        self, states: OrderStates, order: OrderState, change: OrderChange, view: InstrumentView
    ) -> Meant:
        """Name the order of a change for the log.

        No event has the price from which an order has slid, so only the log can recognize the
        repeat of such a change. The request must then name the order as the first one did.
        """
        then = _after_change(states, order, change)
        if then is None or not translate.may_have_slid(change, then, view):
            return translate.refer_to(order)
        is_used = self._is_recent(then) or then.client_order_id == order.client_order_id
        return translate.refer_to(then if is_used else order)

    def _is_recent(self, then: OrderState) -> bool:
        return self._is_of_today(then.event_seq) or then.updated_ns >= self._oldest_ns

    def _before_today(
        self, states: OrderStates, session_ids: Iterable[int], name: str
    ) -> OrderState | None:
        """The order after a request with that id; None if that was today: the log knows those."""
        then = states.request_of(session_ids, name)
        if then is None or self._is_of_today(then.event_seq):
            return None
        return then if then.updated_ns > self._reset_ns() else None  # A reset frees every ID.


def _after_change(states: OrderStates, order: OrderState, change: OrderChange) -> OrderState | None:
    """The order as it was after an earlier change with the same client order ID."""
    if change.client_order_id is None:
        return None
    then = states.request_of((order.session_id,), change.client_order_id)
    if then is None or then.order_id != order.order_id or then.event_seq == then.first_seq:
        return None  # In the last case, the ID is that of the order's entry.
    return then
