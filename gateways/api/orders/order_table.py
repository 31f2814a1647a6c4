"""The tables in which `order_states.py` finds the orders of one account.

An open order is one object, which its events change, so a request can hold it while it waits.
A closed order is a record in a file (`storage/`). It must be stored again after a change.
"""

import heapq
from collections.abc import Callable, Iterator, MutableMapping
from itertools import islice, takewhile
from operator import attrgetter
from typing import Final, TypeVar, overload

from oms.gateways.api.steps import Steps
from oms.gateways.api.storage.keyed_log import KeyedLog
from oms.messages.order import OrderState
from oms.wire.sorted_tables import PagedMap

_ABOVE_ALL_IDS: Final = 1 << 64
_USER_REF_NUMS: Final = 1 << 32
_SEARCHED_AT_ONCE: Final = 256
_ORDER_ID: Final = attrgetter("order_id")

_T = TypeVar("_T")


class OrdersById(MutableMapping[int, OrderState]):
    """The open and the closed orders by their order IDs, in ascending order."""

    def __init__(self) -> None:
        self.closed = KeyedLog(OrderState)
        self.open: PagedMap[OrderState] = PagedMap()
        self._rewrite_count = 0  # Closed orders have been changed this often.
        self._newest_seq = 0  # This is the latest event of any closed order.
        self._sorted_from_seq = 0  # Orders that were closed after this event are last in `closed`.

    @overload
    def get(self, order_id: int, /) -> OrderState | None: ...
    @overload
    def get(self, order_id: int, /, default: OrderState | _T) -> OrderState | _T: ...
    def get(self, order_id: int, /, default: object = None) -> object:
        """The inherited method would raise and catch an exception for every new order."""
        order = self.open.get(order_id)
        if order is not None:
            return order
        positions = self.closed.positions(order_id)
        return self.closed[positions[0]] if positions else default

    def __getitem__(self, order_id: int) -> OrderState:
        order = self.get(order_id)
        if order is None:
            raise KeyError(order_id)
        return order

    def __contains__(self, order_id: object) -> bool:
        assert isinstance(order_id, int)
        return self.open.get(order_id) is not None or bool(self.closed.positions(order_id))

    def __setitem__(self, order_id: int, order: OrderState) -> None:
        for position in self.closed.positions(order_id):
            self._rewrite_count += 1
            if order.is_over:
                self.closed[position] = order
                self._note_seq(order)
                return
            self.closed.remove(order_id, position)
        self.open.put(order_id, order)

    def __delitem__(self, order_id: int) -> None:
        if order_id not in self:
            raise KeyError(order_id)
        self.open.pop(order_id)
        for position in self.closed.positions(order_id):
            self.closed.remove(order_id, position)

    def __iter__(self) -> Iterator[int]:
        return map(_ORDER_ID, self.behind(0))

    def __len__(self) -> int:
        return len(self.open) + len(self.closed)

    def close(self, order: OrderState) -> None:
        """Move an order that has just ended out of memory."""
        self.open.pop(order.order_id)
        self.closed.append(order.order_id, order)
        self._note_seq(order)

    def _note_seq(self, order: OrderState) -> None:
        """A row of the reporting database can give a closed order an earlier event."""
        if order.event_seq < self._newest_seq:
            self._sorted_from_seq = self._newest_seq
        else:
            self._newest_seq = order.event_seq

    def store(self, order: OrderState) -> None:
        """Keep the changes to an order, if it is one of the closed ones."""
        if self.open.get(order.order_id) is None and self.closed.positions(order.order_id):
            self[order.order_id] = order

    def behind(
        self, order_id: int, *, is_newest_first: bool = False, only_open: bool = False
    ) -> Iterator[OrderState]:
        """The orders after that ID in the chosen direction. The ID 0 selects all orders."""
        if is_newest_first and not order_id:
            order_id = _ABOVE_ALL_IDS
        in_memory = self.open.beyond(order_id, is_descending=is_newest_first)
        if only_open:
            return (order for order in in_memory if not order.is_over)
        closed = self.closed.beyond(order_id, is_descending=is_newest_first)
        return iter(heapq.merge(in_memory, closed, key=_ORDER_ID, reverse=is_newest_first))

    async def select(
        self,
        is_wanted: Callable[[OrderState], bool],
        order_id: int = 0,
        *,
        most: int | None = None,
        is_newest_first: bool = False,
        only_open: bool = False,
    ) -> list[OrderState]:
        """Return the first `most` wanted orders of `behind`, as of the end of the call.

        Closed orders are searched in steps. Open ones are not, because their IDs can change.
        """
        if is_newest_first and not order_id:
            order_id = _ABOVE_ALL_IDS
        found = []
        if not only_open:
            found = await self._select_closed(
                is_wanted, order_id, most, is_descending=is_newest_first
            )
        in_memory = self.open.beyond(order_id, is_descending=is_newest_first)
        found += islice(filter(is_wanted, in_memory), most)
        return sorted(found, key=_ORDER_ID, reverse=is_newest_first)[:most]

    async def search(
        self, is_wanted: Callable[[OrderState], bool], *, only_open: bool = False
    ) -> list[OrderState]:
        """Return at least the orders that are wanted throughout the call, entirely in steps.

        An order that ends or gets a new ID meanwhile can be repeated. It cannot be missed, because
        a new ID is the highest, and the closed orders are searched last.
        """
        found: list[OrderState] = []
        last_id, steps = 0, Steps()
        while orders := list(islice(self.open.beyond(last_id), _SEARCHED_AT_ONCE)):
            found += filter(is_wanted, orders)
            last_id = orders[-1].order_id
            if steps.is_over():
                await steps.pause()
        if not only_open:
            found += await self._select_closed(is_wanted, 0, None, is_descending=False)
        return found

    async def _select_closed(
        self,
        is_wanted: Callable[[OrderState], bool],
        order_id: int,
        most: int | None,
        *,
        is_descending: bool,
    ) -> list[OrderState]:
        found, steps = [], Steps()
        end, rewrite_count = self.closed.end, self._rewrite_count
        for order in self.closed.beyond(order_id, is_descending=is_descending):
            if is_wanted(order):
                found.append(order)
                if len(found) == most:
                    break
            if steps.is_over():
                await steps.pause()
        if self._rewrite_count != rewrite_count:  # This is as rare as a bust.
            orders = self.closed.beyond(order_id, is_descending=is_descending)
            return list(islice(filter(is_wanted, orders), most))
        ids = range(order_id) if is_descending else range(order_id + 1, _ABOVE_ALL_IDS)
        closed_meanwhile = filter(is_wanted, self.closed.newest_first(end))
        return found + [order for order in closed_meanwhile if order.order_id in ids]

    def open_after(self, event_seq: int) -> Iterator[OrderState]:
        """The orders that are open, or were closed after that event, in ascending order.

        The result can include an order that was closed earlier, and had a bust after that event.
        """
        closed = self.closed.newest_first()
        if event_seq < self._sorted_from_seq:
            closed = (order for order in closed if order.event_seq > event_seq)
        else:
            closed = takewhile(lambda order: order.event_seq > event_seq, closed)
        parts = self.behind(0, only_open=True), sorted(closed, key=_ORDER_ID)
        return iter(heapq.merge(*parts, key=_ORDER_ID))


class OrdersByRef(MutableMapping[tuple[int, int], OrderState]):
    """The open orders by their session IDs and UserRefNums, without a tuple for each of them."""

    def __init__(self) -> None:
        self.orders: PagedMap[OrderState] = PagedMap()

    def __getitem__(self, ref: tuple[int, int]) -> OrderState:
        order = self.orders.get(ref[0] * _USER_REF_NUMS + ref[1])
        if order is None:
            raise KeyError(ref)
        return order

    def __setitem__(self, ref: tuple[int, int], order: OrderState) -> None:
        self.orders.put(ref[0] * _USER_REF_NUMS + ref[1], order)

    def __delitem__(self, ref: tuple[int, int]) -> None:
        if self.orders.pop(ref[0] * _USER_REF_NUMS + ref[1]) is None:
            raise KeyError(ref)

    def __iter__(self) -> Iterator[tuple[int, int]]:
        return (divmod(key, _USER_REF_NUMS) for key in self.orders)

    def __len__(self) -> int:
        return len(self.orders)


class FormerIds:
    """The orders that have traded today and then got another ID from a replace over OUCH.

    A bust has the ID of the trade's time, and can come after the order has left `OrdersById`.
    """

    def __init__(self) -> None:
        self._successors = KeyedLog(int)
        self._open_ids: set[int] = set()
        self._closed = KeyedLog(OrderState)

    def add(self, *, former_id: int, order_id: int) -> None:
        self._successors.append(former_id, order_id)
        self._open_ids.discard(former_id)
        self._open_ids.add(order_id)

    def close(self, order: OrderState) -> None:
        if order.order_id in self._open_ids:
            self._open_ids.remove(order.order_id)
            self._closed.append(order.order_id, order)

    def store(self, order: OrderState) -> None:
        for position in self._closed.positions(order.order_id):
            self._closed[position] = order

    def find(self, former_id: int, orders: OrdersById) -> OrderState | None:
        order_id = former_id
        while successors := self._successors.find(order_id):
            order_id = successors[0]
        if order_id == former_id:
            return None
        return orders.get(order_id) or next(iter(self._closed.find(order_id)), None)
