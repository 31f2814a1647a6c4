"""When the trading day changes: no request of the old day becomes an order of the new one.

The session calls this module, which is pure. If messages of an earlier day are missing, each live
order is stale until the gateway's list of open orders refreshes it, or else it becomes UNKNOWN.
"""

from typing import Final

from oms.client.book import OrderTable
from oms.client.orders import AnyEvent, Order, OrderState
from oms.client.unacknowledged import Unacknowledged
from oms.wire import ouch_messages as m
from oms.wire.open_orders import ListedOrder

NOT_TAKEN: Final = "the trading day ended before the venue accepted the order; enter it again"
AWAY: Final = (
    "the trading day ended while the client was disconnected, and the venue cannot replay that "
    "day; the operator can list the order's fills with `oms log events`"
)
_ABOUT_AN_OPEN_ORDER: Final = (
    m.Executed,
    m.Canceled,
    m.AiqCanceled,
    m.Modified,
    m.Restated,
    m.PriorityUpdate,
)


class Midnight:
    """The time between the old day's last message and the first login to the new day."""

    def __init__(self, orders: OrderTable, unacknowledged: Unacknowledged) -> None:
        self.is_now = False
        self.has_day_end = False  # the day's end message was read, so all DAY orders have ended
        self.has_gap = False  # Messages may be missing since the client was last logged in.
        self._lacks_answers = False  # They may include responses that accept an order.
        self._orders = orders
        self._unacknowledged = unacknowledged
        self._last_request = 0  # of the old day

    def end_day(self, events: list[AnyEvent]) -> None:
        """The old day's stream is over. The new day may still answer the latest requests."""
        self.is_now = True
        self._last_request = self._unacknowledged.newest_number
        if self.has_day_end:
            self.has_day_end = False
            return
        self._lacks_answers = True
        for order in self._orders.open_orders():
            waits_for_open = order.is_dormant and order.time_in_force == "AT_THE_OPEN"
            is_lasting = order.terms.lives_s or order._outlives_day or waits_for_open
            if order.state is OrderState.LIVE and not is_lasting:
                self._unacknowledged.give_up(order, events, AWAY)

    def note_gap(self, *, is_whole_day: bool) -> None:
        """Messages are missing: the rest of a day, or perhaps all messages of a day."""
        self.has_gap = True
        self._lacks_answers = self._lacks_answers or is_whole_day
        for order in self._orders.open_orders():
            order._is_stale = order.state is OrderState.LIVE

    def give_up_if_accepted(self, message: m.Outbound, events: list[AnyEvent]) -> None:
        """A message about an unanswered order of an earlier day shows that its acceptance is lost.

        The request must not be sent again, because its number is free in the new day.
        """
        if isinstance(message, m.Replaced):
            order = self._orders.get(message.orig_user_ref_num)
        elif isinstance(message, _ABOUT_AN_OPEN_ORDER):
            order = self._orders.get(message.user_ref_num)
        else:
            return
        if order is not None and 0 < order._request_number <= self._last_request:
            self._unacknowledged.give_up(order, events, AWAY)

    def give_up_listed(self, listed: list[ListedOrder], events: list[AnyEvent]) -> None:
        """Release each listed number from an order that the list cannot be proved to describe."""
        for _, _, accepted in listed:
            order = self._orders.get(accepted.user_ref_num)
            if order is None:
                continue
            is_unanswered = 0 < order._request_number <= self._last_request
            if is_unanswered or (order._is_stale and order.order_id != accepted.order_id):
                self._unacknowledged.give_up(order, events, AWAY)

    def give_up_stale(self, events: list[AnyEvent]) -> list[Order]:
        """Make the orders UNKNOWN that no list has refreshed, and return them."""
        stale = [order for order in self._orders.open_orders() if order._is_stale]
        for order in stale:
            self._unacknowledged.give_up(order, events, AWAY)
        return stale

    def begin_day(self, events: list[AnyEvent]) -> None:
        """The new day's past was read: orders of the old day without an answer there get none."""
        if not self.is_now:
            return
        for request in self._unacknowledged:
            order = request.order
            if request.number > self._last_request:
                break
            if order is None or order.state is not OrderState.PENDING:
                continue
            if self._lacks_answers:
                self._unacknowledged.give_up(order, events, AWAY)
            else:
                self._unacknowledged.ignore(order, events, NOT_TAKEN)
        self.is_now = self.has_gap = self._lacks_answers = False
