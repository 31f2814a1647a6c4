"""The requests of a session that have no certain outcome yet, in the order of sending.

Called by `session.py`. Pure. The venue processes a connection's requests in order, and after a lost
connection all open requests are sent again in their old order. So the answer to one request proves
that all earlier ones are done, answered or not.
"""

from collections import OrderedDict
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Final

from oms.bounds import CLIENT_CANCELS_AT_CLOSE_MAX
from oms.client import orders as o
from oms.client.book import OrderTable
from oms.client.orders import AnyEvent, Order, OrderState
from oms.client.successors import pass_on_amendments

PASSED_OVER: Final = (
    "the venue ignored the replace because the version that it replaces was not open"
)
NUMBER_USED: Final = "another client of the same user has already used this order's UserRefNum"
_CLOSE_WAIT_S: Final = 15
_CANCELS_PER_S_MIN: Final = 1_000


@dataclass(slots=True, eq=False)
class Request:
    """A request's packet, and the order that it is about."""

    number: int
    packet: bytes
    order: Order | None  # an order or a replace that it enters
    target: Order | None  # an order that it cancels

    @property
    def is_query(self) -> bool:
        return self.order is None and self.target is None

    @property
    def may_be_silent(self) -> bool:
        """Whether the venue may ignore it without an answer."""
        return self.order is None or self.order.original is not None


class Unacknowledged:
    """The open requests by number, oldest first."""

    def __init__(self, table: OrderTable) -> None:
        self._table = table
        self._requests: OrderedDict[int, Request] = OrderedDict()
        self._next_number = 1

    def __len__(self) -> int:
        return len(self._requests)

    def __iter__(self) -> Iterator[Request]:
        return iter(list(self._requests.values()))

    @property
    def newest_number(self) -> int:
        return self._next_number - 1

    @property
    def settled_number(self) -> int:
        """All requests up to this number have an outcome."""
        return next(iter(self._requests), self._next_number) - 1

    @property
    def oldest(self) -> Request:
        return next(iter(self._requests.values()))

    def add(
        self, packet: bytes, *, order: Order | None = None, target: Order | None = None
    ) -> Request:
        request = Request(self._next_number, packet, order, target)
        self._requests[self._next_number] = request
        self._next_number += 1
        if order is not None:
            order._request_number = request.number
        if target is not None:
            target._cancel_numbers.append(request.number)
        return request

    def seconds_before_close(self) -> float:
        """How long a client may wait for its cancels before it closes, or 0 for no wait.

        A gateway reads a long burst in parts, and loses the rest when the connection is reset.
        """
        cancels = sum(request.target is not None for request in self._requests.values())
        if cancels <= CLIENT_CANCELS_AT_CLOSE_MAX:
            return 0
        return _CLOSE_WAIT_S + cancels / _CANCELS_PER_S_MIN

    def is_last_cancel(self, order: Order, packet: bytes) -> bool:
        """Whether the order's newest cancel without an outcome has this packet."""
        numbers = order._cancel_numbers
        return bool(numbers) and self._requests[numbers[-1]].packet == packet

    def answered(self, order: Order, events: list[AnyEvent]) -> None:
        """The request that entered `order` was answered."""
        number = order._request_number
        if number:
            self.settle(number - 1, events)
            self._requests.pop(number, None)
            order._request_number = 0
        if order.original is not None and order in order.original._replacements:
            order.original._replacements.remove(order)

    def settle(self, number: int, events: list[AnyEvent]) -> None:
        """All requests up to `number` are done. Unanswered orders among them had no effect."""
        while (oldest := next(iter(self._requests), number + 1)) <= number:
            request = self._requests.pop(oldest)
            if request.target is not None:
                request.target._cancel_numbers.remove(request.number)
            elif request.order is not None:
                self.ignore(request.order, events)

    def forget(self, order: Order, events: list[AnyEvent]) -> None:
        """`order` can change no more: drop all requests about it."""
        self._table.remove(order.urn)
        for number in order._cancel_numbers:
            self._requests.pop(number, None)
        order._cancel_numbers.clear()
        replacements = order._replacements[:]
        order._replacements.clear()
        for replacement in replacements:
            self.ignore(replacement, events)

    def ignore(self, order: Order, events: list[AnyEvent], why: str = "") -> None:
        """`order` can never take effect: drop its request."""
        self._requests.pop(order._request_number, None)
        order._request_number = 0
        if order.state is not OrderState.PENDING:
            return
        order.state = OrderState.IGNORED
        order.why = why or order.why or (NUMBER_USED if order.original is None else PASSED_OVER)
        order.leaves_qty = 0
        if order.original is not None and order in order.original._replacements:
            order.original._replacements.remove(order)
        order.answer = o.Ignored(seq=0, timestamp_ns=0, order=order)
        events.append(order.answer)
        pass_on_amendments(order)
        self.forget(order, events)

    def give_up(self, order: Order, events: list[AnyEvent], why: str) -> None:
        """The outcome of `order` and of its replaces will never be known."""
        self._requests.pop(order._request_number, None)
        order._request_number = 0
        order.state = OrderState.UNKNOWN
        order.why = why
        if order.original is not None and order in order.original._replacements:
            order.original._replacements.remove(order)
        for replacement in order._replacements[:]:
            self.give_up(replacement, events, why)
        order._replacements.clear()
        events.append(o.Unresolved(seq=0, timestamp_ns=0, order=order))
        self.forget(order, events)

    def abandon(self, why: str) -> list[Order]:
        """No answers will come: orders without one become UNKNOWN. Returns them."""
        abandoned = []
        for request in self._requests.values():
            if request.order is not None and request.order.state is OrderState.PENDING:
                request.order.state = OrderState.UNKNOWN
                request.order.why = why
                abandoned.append(request.order)
        self._requests.clear()
        return abandoned
