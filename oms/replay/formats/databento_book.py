"""Converts the market-by-order records of one instrument to messages. Pure.

Called by the readers of Databento's files. Only the actions A (add), C (cancel), M (modify) and R
(clear) change the file's book. A trade (T) is followed by its fills (F), and then by the changes of
the filled orders. The conversion follows these rules:

* A fill becomes an execution, and the change that follows removes only what is still shown.
* M states the new size, whatever was filled. An order with a new price, or with more than it still
  shows, becomes a deletion and a new order.
* A fill without a trade has no effect. `databento_fills.py` finds such fills.
* A fill on the side of the trade belongs to the aggressor, and a fill in a call to an auction.
* A trade with an implied order has no side, and neither have its fills. Such a fill gets the side
  of its order. An unknown order has the side of the trade's other fills, or of its own change.
* A trade is unresolved if those rules give it no side, or if it has an aggressor in a call.
* What a trade has beyond its displayed fills is a hidden execution.
* An order that is canceled in the same event as a trade, and not filled, was gone before the trade.
  Exchanges list it afterwards when they cancel it to prevent a trade of a firm with itself.
* A book that is crossed is in a call, which becomes a halt. `databento.py` removes the halt if the
  book was crossed only between the records of one event.
* A snapshot is an R and the A records that follow it without a later time. It replaces the book.
  An order that it repeats with the same price and no larger size keeps its queue position.
"""

from typing import Final

import numpy as np
import numpy.typing as npt

from oms.replay import book
from oms.replay.alarms import Alarm
from oms.replay.disorder import moment_text
from oms.replay.lobster import Messages, Quotes

# Time since 1970 (0: none), action, side, price (0: none), size, order.
EVENT: Final = book.EVENT
Events = npt.NDArray[np.void]  # of EVENT

EARLIER_CANCEL: Final = "cancels of orders that the file never enters"


class Orders:
    """The open orders of one instrument."""

    def __init__(self) -> None:
        self._book = book.EventBook()

    @property
    def skipped(self) -> dict[str, int]:
        count = self._book.earlier_cancels
        return {EARLIER_CANCEL: count} if count else {}

    @property
    def has_order_without_side(self) -> bool:
        return self._book.orders_without_side > 0

    def faults(self) -> tuple[str, ...]:
        if not (count := self._book.unresolved_trades):
            return ()
        text = (
            f"trades outside an auction whose resting orders cannot be determined: {count:,}, "
            f"first at {moment_text(self._book.first_unresolved_ns)} UTC; your orders may lack "
            "fills from these trades"
        )
        return (Alarm.UNRESOLVED_TRADES.fault(text),)

    def messages(self, events: Events) -> Messages:
        """The messages for these records, with times since 1970."""
        return self._book.play(events)

    def finish(self) -> tuple[Messages, Quotes]:
        """The last messages, and the file's best prices and sizes at the end of each second."""
        return self._book.finish()
