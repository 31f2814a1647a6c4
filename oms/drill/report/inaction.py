"""Explains why a program has sent no order, and what its user can do about that.

`content.py` calls this module for a run without a fault. The drill cannot see the program's
reasons, so the text states what the program has read, and calls the cause probable.
"""

import re
from typing import Final

from oms.drill.verdict.record import Kind, Run

_READ: Final = "See docs/drill.md, If the program does not trade."
_PRICES: Final = re.compile(
    r"GET \S*/(stocks/|instruments/\S+/|klines|uiKlines|ticker|depth|avgPrice|aggTrades)"
    r"|GET /binance/\S*/trades|35=V\b"
)
_HOURS: Final = re.compile(r"GET \S*/(clock|calendar)")
_FORCE: Final = (
    "Force the signal, for example by making the entry condition always true. The drill tests the"
    " handling of orders, not the strategy."
)


def inaction(run: Run, *, has_history: bool) -> str:
    """Return the explanation, or an empty string if the program has tried to trade."""
    if run.updates or run.disturbance or any(Kind.ORDER in one.kind for one in run.sent):
        return ""
    if run.exit and run.exit.code:
        return (
            f"The program exited with code {run.exit.code} before it sent an order. Look for the"
            " error in its output."
        )
    sentences = _probable_cause(run, has_history=has_history)
    if run.exit is None:
        sentences.append(f"If it needs more than {run.ended_t:.0f} s, raise --start-timeout.")
    return " ".join([*sentences, _READ])


def _probable_cause(run: Run, *, has_history: bool) -> list[str]:
    if not run.sent:
        return [
            "The program sent no request to the venue.",
            "Check that the command starts live trading, and turn off the program's own schedule.",
        ]
    has_read_hours = any(_HOURS.match(one.text) for one in run.sent)
    if any(Kind.MARKET_STREAM in one.kind or _PRICES.match(one.text) for one in run.sent):
        sentences = [
            "The program requested prices and sent no order, so it probably found no signal.",
            _FORCE,
        ]
        if not has_history:
            sentences.append("If the strategy needs past bars, add --stocks or --past 24.")
        if has_read_hours:
            sentences.append("If the program trades only at certain times, turn that check off.")
        return sentences
    observed = "read the clock or the calendar, but" if has_read_hours else "requested"
    return [
        f"The program {observed} no prices, and sent no order.",
        "It probably waits for a certain day or time, or for a signal from another source.",
        "Turn off its schedule, or force the signal.",
    ]
