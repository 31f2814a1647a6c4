"""Measures how far a strategy has changed the market, and words the warnings about its orders.

Called for the report of a backtest, and for the runs that have no report.
"""

from collections.abc import Sequence
from typing import Final

from oms.lab.backtest.day_state import DayState
from oms.lab.tape import best_of, different_share, other_best_of

DIFFERENT_SHARE_MAX: Final = 0.05  # of the time; beyond, the result is about another market


def different_in(day: DayState) -> float:
    """`Report.different`, which needs no log."""
    venue, tape, undisturbed, different = day.venue, day.tape, day.undisturbed, 0.0
    venue.engine.play(tape, 0)  # this notes the best prices after the strategy's last order
    period = undisturbed.start_ns, min(venue.now_ns, undisturbed.end_ns)
    for number in (one.instrument.instrument_id for one in day.contracts):
        is_first = number == tape.instrument_id
        best = best_of(tape) if is_first else other_best_of(tape.other_best, number)
        different = max(different, different_share(best, undisturbed.best(number), *period))
    return different


def strategy_warnings(
    rejected: int, first_reason: str, trips: Sequence[str], different: float
) -> list[str]:
    texts = []
    if rejected:
        count = "1 order was" if rejected == 1 else f"{rejected:,} orders were"
        texts.append(f"{count} rejected, the first with {first_reason}")
    texts += trips
    if different > DIFFERENT_SHARE_MAX:
        texts.append(
            f"your orders changed the market {different:.1%} of the time, so the result is "
            "unreliable"
        )
    return texts
