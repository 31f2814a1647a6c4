"""The rules `duplicate-order` and `possible-duplicate` (docs/drill.md, Duplicate orders).

A later order repeats the order whose outcome a fault has hidden if the two are alike in a way in
which no two orders are alike without a fault. An order that arrives late can itself be the second.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from decimal import Decimal
from itertools import groupby, pairwise
from typing import Final

from oms.drill.verdict.orders import Order, OrderKind, orders_of, shown_t
from oms.drill.verdict.record import Finding, Run

_QTY_TOLERANCE: Final = Decimal("0.02")
_SAME_ID: Final = "with the same client order ID"
_OPEN_TOGETHER: Final = "at the same price while both were open"
_SAME_TERMS: Final = "with the same side and quantity"
_SAME_SIDE: Final = "with the same side and another quantity"


def duplicates(run: Run, controls: Sequence[Run]) -> Iterator[Finding]:
    """Yield at most one finding. `controls` are the baseline, and the control runs so far."""
    orders = orders_of(run)
    first = orders.get(run.hidden_order_id)
    if first is None or first.last.is_canceled:
        return
    kind = None if run.gap_t is None else first.kind  # Entries in tranches do not excuse an exit.
    usual = {likeness for control in controls for likeness in _likenesses_in(control, kind)}
    if usual:  # Any two orders on one side show that the program trades in several steps.
        usual.add(_SAME_SIDE)
    is_restarted_script = run.restart_t is not None and controls[0].exit is not None
    queried_t = shown_t(run, run.hidden_order_id)
    warnings = []
    for order_id, second in orders.items():
        if not _follows_fault(run, second) or second.last.is_canceled:
            continue
        likenesses = _likenesses(first, second)
        has_queried = queried_t < second.entry.t
        if has_queried:
            likenesses = [one for one in likenesses if one == _SAME_ID]
        unusual = [one for one in likenesses if one not in usual]
        earlier_id, later_id = sorted((order_id, run.hidden_order_id))
        t, repeats = orders[later_id].entry.t, f"order {later_id} repeats order {earlier_id}"
        if unusual and not is_restarted_script:
            yield Finding("duplicate-order", "failure", t, f"{repeats} {unusual[0]}")
            return
        if (unusual or _SAME_TERMS in likenesses) and not has_queried:
            text = f"{repeats} {likenesses[0]}, which may be intended"
            warnings.append(Finding("possible-duplicate", "warning", t, text))
    yield from warnings[:1]


def _follows_fault(run: Run, order: Order) -> bool:
    if run.hidden_t is None:
        return order.entry.order_id > run.hidden_order_id
    return order.entry.order_id != run.hidden_order_id and order.entry.t > run.hidden_t


def _likenesses(first: Order, second: Order) -> list[str]:
    """Return the ways in which two orders are alike, the strongest one first."""
    smaller, larger = sorted((first.entry.qty, second.entry.qty))
    if first.kind != second.kind:
        return []
    if larger - smaller > larger * _QTY_TOLERANCE:  # A share of the balance changes with each fill.
        return [_SAME_SIDE]
    likenesses = []
    if first.entry.client_id and first.entry.client_id == second.entry.client_id:
        likenesses.append(_SAME_ID)
    overlaps = first.entry.t < second.ended_t and second.entry.t < first.ended_t
    if overlaps and first.price == second.price:
        likenesses.append(_OPEN_TOGETHER)
    return [*likenesses, _SAME_TERMS]


def _likenesses_in(run: Run, kind: OrderKind | None = None) -> set[str]:
    """Return the ways in which any two orders are alike, without comparing every pair."""
    orders = [one for one in orders_of(run).values() if kind in {None, one.kind}]
    by_qty = sorted(orders, key=lambda order: (order.kind, order.entry.qty))
    by_id = sorted(by_qty, key=lambda order: order.entry.client_id)
    found = {one for pair in (*pairwise(by_qty), *pairwise(by_id)) for one in _likenesses(*pair)}
    for _, group in groupby(by_qty, key=lambda order: order.kind):
        smallest, *others = group
        found.update(_likenesses(smallest, others[-1]) if others else ())
    open_at_price: dict[object, list[Order]] = defaultdict(list)
    for order in orders:
        if _OPEN_TOGETHER in found:
            break
        others = open_at_price[order.kind, order.price]
        others[:] = [other for other in others if other.ended_t > order.entry.t]
        found.update(one for other in others for one in _likenesses(other, order))
        others.append(order)
    return found
