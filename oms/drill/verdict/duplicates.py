"""The rules `duplicate-order` and `possible-duplicate` (docs/drill.md, Duplicate orders).

A later order repeats the order whose outcome a fault has hidden if the two are alike in a way in
which no two orders are alike without a fault.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from decimal import Decimal
from itertools import pairwise
from math import inf
from typing import Final, NamedTuple

from oms.drill.verdict.record import Finding, Kind, OrderUpdate, Run

_QTY_TOLERANCE: Final = Decimal("0.02")
_SAME_ID: Final = "with the same client order ID"
_OPEN_TOGETHER: Final = "at the same price while both were open"
_SAME_TERMS: Final = "with the same side and quantity"


class _Order(NamedTuple):
    entry: OrderUpdate
    last: OrderUpdate

    @property
    def kind(self) -> tuple[str, int, bool]:
        return self.entry.symbol, self.entry.sign, self.entry.stop_price is not None

    @property
    def price(self) -> Decimal | None:
        return self.entry.price or self.entry.stop_price

    @property
    def ended_t(self) -> float:
        return inf if self.last.leaves else self.last.t


def duplicates(run: Run, controls: Sequence[Run]) -> Iterator[Finding]:
    """Yield at most one finding. `controls` are the baseline, and the control run if it has run."""
    orders = _orders_of(run)
    first = orders.get(run.hidden_order_id)
    if first is None or first.last.is_canceled:
        return
    usual = {likeness for control in controls for likeness in _likenesses_in(control)}
    is_restarted_script = run.restart_t is not None and controls[0].exit is not None
    queried_t = _queried_t(run)
    warnings = []
    for order_id, second in orders.items():
        if order_id <= run.hidden_order_id or second.last.is_canceled:
            continue
        likenesses = _likenesses(first, second)
        has_queried = queried_t < second.entry.t
        if has_queried:
            likenesses = [one for one in likenesses if one == _SAME_ID]
        unusual = [one for one in likenesses if one not in usual]
        repeats = f"order {order_id} repeats order {run.hidden_order_id}"
        if unusual and not is_restarted_script:
            yield Finding("duplicate-order", "failure", second.entry.t, f"{repeats} {unusual[0]}")
            return
        if likenesses and not has_queried:
            text = f"{repeats} {likenesses[0]}, which may be intended"
            warnings.append(Finding("possible-duplicate", "warning", second.entry.t, text))
    yield from warnings[:1]


def _orders_of(run: Run) -> dict[int, _Order]:
    orders: dict[int, _Order] = {}
    for update in run.updates:
        known = orders.get(update.order_id)
        orders[update.order_id] = _Order(known.entry if known else update, update)
    return orders


def _queried_t(run: Run) -> float:
    """When a response first showed the hidden order to the program that now runs."""
    for message in run.received:
        is_known = not message.is_lost and message.t >= (run.restart_t or 0.0)
        if is_known and message.kind & Kind.RESPONSE and run.hidden_order_id in message.filled:
            return message.t
    return inf


def _likenesses(first: _Order, second: _Order) -> list[str]:
    """Return the ways in which two orders are alike, the strongest one first."""
    smaller, larger = sorted((first.entry.qty, second.entry.qty))
    if first.kind != second.kind or larger - smaller > larger * _QTY_TOLERANCE:
        return []
    likenesses = []
    if first.entry.client_id and first.entry.client_id == second.entry.client_id:
        likenesses.append(_SAME_ID)
    overlaps = first.entry.t < second.ended_t and second.entry.t < first.ended_t
    if overlaps and first.price == second.price:
        likenesses.append(_OPEN_TOGETHER)
    return [*likenesses, _SAME_TERMS]


def _likenesses_in(run: Run) -> set[str]:
    """Return the ways in which any two orders are alike, without comparing every pair."""
    orders = list(_orders_of(run).values())
    by_qty = sorted(orders, key=lambda order: (order.kind, order.entry.qty))
    by_id = sorted(by_qty, key=lambda order: order.entry.client_id)
    found = {one for pair in (*pairwise(by_qty), *pairwise(by_id)) for one in _likenesses(*pair)}
    open_at_price: dict[object, list[_Order]] = defaultdict(list)
    for order in orders:
        if _OPEN_TOGETHER in found:
            break
        others = open_at_price[order.kind, order.price]
        others[:] = [other for other in others if other.ended_t > order.entry.t]
        found.update(one for other in others for one in _likenesses(other, order))
        others.append(order)
    return found
