"""Counts the orders that an HTTP or gRPC gateway sends to the log, for its metrics.

`requests.py` and gRPC's Trade stream call it for each command. These gateways translate every
request in Python, so nothing is ever counted for the compiled path.
"""

from oms.gateways.numbers import describe_paths
from oms.messages.commands import CancelOrder, Named, NewLink, NewOrder, ReplaceOrder
from oms.venue.metrics.sheet import Sheet


class OrderCounts:
    """The numbers of new orders, and of replaces and cancels."""

    def __init__(self) -> None:
        self._orders = 0
        self._changes = 0

    def note(self, command: object) -> None:
        request = command.request if isinstance(command, Named) else command
        if isinstance(request, NewOrder):
            self._orders += 1
        elif isinstance(request, NewLink):
            self._orders += len(request.orders)
        elif isinstance(request, ReplaceOrder | CancelOrder):
            self._changes += 1

    def describe(self, sheet: Sheet) -> None:
        describe_paths(
            sheet,
            orders={"compiled": 0, "general": self._orders},
            changes={"compiled": 0, "general": self._changes},
        )
