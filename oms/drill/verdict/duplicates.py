"""The rules `duplicate-order` and `possible-duplicate` (docs/reference/drill-rules.md).

A later order repeats the order whose outcome a fault has hidden if the two are alike in a way in
which no two orders are alike without a fault. An order that arrives late can itself be the second.
A routine requote repeats nothing, and `forgotten.py` judges the order that it leaves behind.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from decimal import Decimal
from itertools import groupby, pairwise
from math import inf, nextafter
from typing import Final, NamedTuple

from oms.drill.verdict.orders import (
    Order,
    follows_fault,
    orders_of,
    position_reads,
    shown_t,
    stopped_by_limits,
)
from oms.drill.verdict.positions import Positions
from oms.drill.verdict.record import Finding, Promises, Run

_QTY_TOLERANCE: Final = Decimal("0.02")
_SAME_ID: Final = "with the same client order ID"
_OPEN_TOGETHER: Final = "at the same price while both were open"
_SAME_TERMS: Final = "with the same side and quantity"
_SAME_SIDE: Final = "with the same side and another quantity"
_STRONGEST_FIRST: Final = (_SAME_ID, _OPEN_TOGETHER, _SAME_TERMS, _SAME_SIDE)


class _Repeat(NamedTuple):
    """Two orders, and a way in which they are alike."""

    first: Order
    second: Order
    likeness: str

    @property
    def rank(self) -> tuple[bool, int, bool]:
        """The most exact repeat among the accepted orders has the lowest rank."""
        strength = _STRONGEST_FIRST.index(self.likeness)
        return not self.second.entry.order_id, strength, self.first.price != self.second.price

    def time_and_text(self) -> tuple[float, str]:
        if not self.second.entry.order_id:
            return self.second.entry.t, (
                "an order that only the account's limits have stopped repeats"
                f" order {self.first.entry.order_id} {self.likeness}"
            )
        earlier, later = sorted((self.first.entry, self.second.entry), key=lambda one: one.order_id)
        return later.t, f"order {later.order_id} repeats order {earlier.order_id} {self.likeness}"


def duplicates(run: Run, controls: Sequence[Run], promises: Promises) -> Iterator[Finding]:
    """Yield at most one finding. `controls` are the baseline, and the control runs so far."""
    orders = orders_of(run)
    first = orders.get(run.hidden_order_id)
    if first is None or first.last.is_canceled:
        return
    usual = _usual_likenesses(run, first, controls, with_stops=first.is_stop)
    if usual and run.uncertain:  # The order was acknowledged, so the next step may be intended.
        return
    is_killed = run.restart_t is not None and run.first_run is None
    is_restarted_script = is_killed and controls[0].exit is not None
    queried_t = inf if run.uncertain else shown_t(run, run.hidden_order_id)
    counted_t = next(position_reads(run, first), inf) if not run.uncertain else inf
    positions, is_binance = Positions(run), _uses_binance(run)
    failures, warnings = [], []
    canceled_prices: set[Decimal] = set()
    attempts = [*orders.values(), *_unusual_rejections(run, first, controls)]
    for second in sorted(attempts, key=lambda order: order.entry.t):
        if not follows_fault(run, second) or second.kind != first.kind:
            continue
        if second.last.is_canceled:
            canceled_prices.update([second.price] if second.price else [])
            continue
        likenesses = _likenesses(first, second)
        is_requote = bool(usual) and _renews_another(first, second, canceled_prices)
        is_intended = is_requote or queried_t < second.entry.t
        if is_intended:
            likenesses = [one for one in likenesses if one == _SAME_ID]
        unusual = [one for one in likenesses if one not in usual]
        if second.entry.symbol in promises.positions:
            may_be_step = _SAME_ID not in unusual and _stays_in_range(second, positions, promises)
        else:  # A Binance program that only spends a share of its cash reads the balances too.
            may_be_step = unusual == [_SAME_SIDE] and not is_binance
        is_next_step = may_be_step and counted_t < second.entry.t
        if unusual and not is_restarted_script and not is_next_step:
            failures.append(_Repeat(first, second, unusual[0]))
        elif (unusual or _SAME_TERMS in likenesses) and not is_intended:
            warnings.append(_Repeat(first, second, likenesses[0]))
    if failures:
        t, text = min(failures, key=lambda one: one.rank).time_and_text()
        yield Finding("duplicate-order", "failure", t, text)
    elif warnings:
        warnings += _repeats_of_survivors(run, [one.second for one in warnings])
        t, text = min(warnings, key=lambda one: one.rank).time_and_text()
        yield Finding("possible-duplicate", "warning", t, f"{text}, which may be intended")


def quotes_in_turn(run: Run, hidden: Order, controls: Sequence[Run]) -> bool:
    """Whether the program usually sends several orders, but never has two open at one price."""
    usual = _usual_likenesses(run, hidden, controls, with_stops=True)
    return bool(usual) and _OPEN_TOGETHER not in usual


def _unusual_rejections(run: Run, hidden: Order, controls: Sequence[Run]) -> list[Order]:
    """Return the repeats that a larger account would have accepted."""
    if any(one.kind == hidden.kind for control in controls for one in stopped_by_limits(control)):
        return []
    reuses_ids = _uses_binance(run)
    return [
        one
        for one in stopped_by_limits(run)
        if reuses_ids or not one.entry.client_id or one.entry.client_id != hidden.entry.client_id
    ]


def _uses_binance(run: Run) -> bool:
    return any(one.api == "binance" for one in run.sent)


def _stays_in_range(order: Order, positions: Positions, promises: Promises) -> bool:
    """Whether the whole order fits into its declared range."""
    entry = order.entry
    least, most = promises.positions[entry.symbol]
    held = positions.at(nextafter(entry.t, -inf)).get(entry.symbol, Decimal(0))
    return least <= held + entry.sign * entry.qty <= most


def _usual_likenesses(
    run: Run, hidden: Order, controls: Sequence[Run], *, with_stops: bool
) -> set[str]:
    # Entries in tranches do not excuse an exit, and a replaced stop does not excuse an entry.
    kind = hidden.kind if run.uncertain or run.gap_t is not None else None
    usual: set[str] = set()
    for control in controls:
        orders = [one for one in orders_of(control).values() if kind in {None, one.kind}]
        usual |= _likenesses_in([one for one in orders if with_stops or not one.is_stop])
    if usual:  # Any two orders on one side show that the program trades in several steps.
        usual.add(_SAME_SIDE)
    return usual


def _renews_another(hidden: Order, order: Order, canceled_prices: set[Decimal]) -> bool:
    """Whether an order is at least as near to a canceled order as it is to the hidden one."""
    if order.price is None or hidden.price is None:
        return False
    distance = abs(order.price - hidden.price)
    return any(abs(order.price - price) <= distance for price in canceled_prices)


def _repeats_of_survivors(run: Run, suspects: Sequence[Order]) -> Iterator[_Repeat]:
    """Compare the suspects with the orders that were open at a restart.

    The venue had acknowledged those orders, so the program may know them. A match proves nothing.
    """
    if run.restart_t is None:
        return
    for first in orders_of(run).values():
        if first.entry.t < run.restart_t < first.ended_t and not first.last.is_canceled:
            queried_t = shown_t(run, first.entry.order_id)
            for second in suspects:
                if second.kind == first.kind and run.restart_t < second.entry.t < queried_t:
                    yield _Repeat(first, second, _likenesses(first, second)[0])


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


def _likenesses_in(orders: Sequence[Order]) -> set[str]:
    """Return the ways in which any two orders are alike, without comparing every pair."""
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
