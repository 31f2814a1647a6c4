"""Finds out whether a program has acted on the order whose outcome a fault has hidden.

Silence proves nothing, because a program can repeat the order in its next cycle. `play.py` waits
for the decision (docs/reference/drill-scenarios.md, The next cycle).
"""

from collections.abc import Iterator
from typing import Final

from oms.drill.verdict.orders import follows_fault, orders_of, position_reads, stopped_by_limits
from oms.drill.verdict.record import Finding, Kind, Run

_SAME_CYCLE_S: Final = 3.0  # A request this soon after the fault belongs to the cycle that met it.


def is_undecided(run: Run) -> bool:
    """Whether the program has neither seen the hidden order nor sent another one in its place."""
    orders = orders_of(run)
    hidden = orders.get(run.hidden_order_id)
    if hidden is None or hidden.last.is_canceled:
        return False
    earliest_t = max(run.restart_t or 0.0, run.hidden_t or 0.0)
    delivered = (one for one in run.received if not one.is_lost and one.t >= earliest_t)
    if any(run.hidden_order_id in one.filled for one in delivered):
        return False
    attempts = (*orders.values(), *stopped_by_limits(run))
    if any(one.kind == hidden.kind and follows_fault(run, one) for one in attempts):
        return False
    next_cycle_t = run.restart_t or run.patience_t + _SAME_CYCLE_S
    return not any(t > next_cycle_t for t in position_reads(run, hidden))


def no_cycle(run: Run) -> Iterator[Finding]:
    if not run.has_awaited_cycle or run.exit is not None or not is_undecided(run):
        return
    later = [one for one in run.sent if one.t > run.patience_t + _SAME_CYCLE_S]
    if not any(one.kind & (Kind.CHANGE | Kind.ACCOUNT_READ) for one in later):
        text = (
            f"no message showed order {run.hidden_order_id} to the program, and no further cycle"
            f" was seen within {run.ended_t - run.patience_t:.0f} s; if the program acts less"
            " often, set --patience to its interval"
        )
        yield Finding("no-cycle", "warning", run.ended_t, text)
