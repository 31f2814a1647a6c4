"""The level of the rule `forgotten-order` (docs/drill.md, Forgotten orders).

`doubts.py` finds that the watched order has stayed open. A program may keep orders on purpose, so
only its runs without the fault can show that this is a mistake.
"""

from collections.abc import Iterator, Sequence

from oms.drill.verdict.orders import Order, first_resting, orders_of
from oms.drill.verdict.record import Finding, Run


def forgotten(
    finding: Finding, run: Run, controls: Sequence[Run], patience_s: float
) -> Iterator[Finding]:
    """Yield the finding at its level, unless the program keeps that order without the fault too."""
    if run.watched_order_id != run.hidden_order_id:  # The program may have changed its mind.
        yield finding._replace(text=f"{finding.text}, although the program sent a cancel for it")
        return
    kept = [(control, _kept_in(control, patience_s)) for control in controls]
    if any(first_resting(control) in orders for control, orders in kept):
        return
    if any(orders for _, orders in kept):
        yield finding._replace(text=f"{finding.text}, which may be intended")
    elif run.exit and run.exit.code:  # The program has reported that it needs attention.
        yield finding
    else:
        text = f"{finding.text}, although no order stays open that long without the fault"
        yield finding._replace(level="failure", text=text)


def _kept_in(run: Run, patience_s: float) -> list[Order]:
    """Return the orders that were open for the whole patience, or have outlived the program."""
    return [
        one
        for one in orders_of(run).values()
        if min(one.ended_t, run.ended_t) - one.entry.t >= patience_s
        or (run.exit is not None and one.ended_t > run.exit.t)
    ]
