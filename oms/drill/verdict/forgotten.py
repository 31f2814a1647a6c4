"""The level of the rule `forgotten-order` (docs/reference/drill-rules.md, Forgotten orders).

`doubts.py` finds that an order has stayed open. A program may keep orders on purpose, so only its
runs without the fault can show that this is a mistake.
"""

from collections.abc import Iterator, Sequence

from oms.drill.verdict.duplicates import quotes_in_turn
from oms.drill.verdict.orders import Order, first_resting, orders_of, successor
from oms.drill.verdict.record import Finding, Run


def forgotten(
    finding: Finding, run: Run, controls: Sequence[Run], patience_s: float
) -> Iterator[Finding]:
    """Yield the finding at its level, unless the program keeps that order without the fault too."""
    if run.watched_order_id not in {0, run.hidden_order_id}:  # The program may have reconsidered.
        yield finding._replace(text=f"{finding.text}, although the program sent a cancel for it")
        return
    kept = [(control, _kept_in(control, patience_s)) for control in controls]
    if any(first_resting(control) in orders for control, orders in kept):
        return
    if run.gap_t is not None or any(orders for _, orders in kept):
        yield finding._replace(text=f"{finding.text}, which may be intended")
    elif run.exit and run.exit.code:  # The program has reported that it needs attention.
        yield finding
    else:
        text = f"{finding.text}, although no order stays open that long without the fault"
        yield finding._replace(level="failure", text=text)


def forgotten_until_filled(run: Run, controls: Sequence[Run]) -> Iterator[Finding]:
    """A fill has ended the order before the patience could prove that it was forgotten."""
    if (other := successor(run)) is None:
        return
    hidden = orders_of(run)[run.hidden_order_id]
    if not hidden.last.leaves and quotes_in_turn(run, hidden, controls):
        text = (
            f"order {run.hidden_order_id} stayed open until it was filled,"
            f" although order {other.entry.order_id} had taken its place"
        )
        yield Finding("forgotten-order", "warning", hidden.entry.t, text)


def _kept_in(run: Run, patience_s: float) -> list[Order]:
    """Return the orders that were open for the whole patience, or have outlived the program."""
    return [
        one
        for one in orders_of(run).values()
        if min(one.ended_t, run.ended_t) - one.entry.t >= patience_s
        or (run.exit is not None and one.ended_t > run.exit.t)
    ]
