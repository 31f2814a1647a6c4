"""When the trading day changes: no request of the old day becomes an order of the new one."""

from typing import Final

from oms.client.book import OrderTable
from oms.client.orders import AnyEvent, OrderState
from oms.client.unacknowledged import Unacknowledged

NOT_TAKEN: Final = "the trading day ended before the venue accepted the order; enter it again"
AWAY: Final = (
    "the trading day ended while the client was disconnected, so a day order has expired; the "
    "operator can list the order's fills with `oms log events`"
)


class Midnight:
    """The time between the old day's last message and the first login to the new day."""

    def __init__(self, orders: OrderTable, unacknowledged: Unacknowledged) -> None:
        self.is_now = False
        self.has_day_end = False  # the day's end message was read, so all DAY orders have ended
        self._orders = orders
        self._unacknowledged = unacknowledged
        self._last_request = 0  # of the old day

    def end_day(self, events: list[AnyEvent]) -> None:
        """The old day's stream is over. The new day may still answer the latest requests."""
        self.is_now = True
        self._last_request = self._unacknowledged.newest_number
        if self.has_day_end:
            return
        for order in self._orders.open_orders():
            waits_for_open = order.is_dormant and order.time_in_force == "AT_THE_OPEN"
            is_lasting = order.terms.lives_s or order.outlives_day or waits_for_open
            if order.state is OrderState.LIVE and not is_lasting:
                self._unacknowledged.give_up(order, events, AWAY)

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
            if self.has_day_end:
                self._unacknowledged.ignore(order, events, NOT_TAKEN)
            else:
                self._unacknowledged.give_up(order, events, AWAY)
        self.is_now = self.has_day_end = False
