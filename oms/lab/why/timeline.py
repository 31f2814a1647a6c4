"""The dated lines of an explanation: the order's events, and its instrument's phases. Pure.

Called by `explain.py`. A long life is shortened, but never by a change of phase.
"""

from itertools import groupby
from typing import Final, NamedTuple

from oms.lab.day_clock import DayClock
from oms.messages.enums import Phase

LINES_MAX: Final = 20  # of the order's own events
PHASES: Final[dict[int, str]] = {
    Phase.PRE_OPEN: "in pre-open",
    Phase.OPENING_AUCTION: "in the opening auction",
    Phase.CONTINUOUS: "in continuous trading",
    Phase.VOLATILITY_AUCTION: "in a volatility auction",
    Phase.CLOSING_AUCTION: "in the closing auction",
    Phase.HALTED: "halted",
    Phase.CANCEL_ONLY: "open only for cancels",
    Phase.CLOSED: "closed",
}


class Line(NamedTuple):
    """A line of an explanation. Only a line with a time of day as its label has a date."""

    label: str
    text: str
    date: str = ""
    is_phase: bool = False


class Timeline:
    """The lines in the order of the log."""

    def __init__(self, clock: DayClock) -> None:
        self.lines: list[Line] = []
        self._clock = clock

    def add(self, time_ns: int, text: str, *, is_phase: bool = False) -> None:
        label, date = self._clock.text(time_ns, decimals=3), self._clock.date_text(time_ns)
        self.lines.append(Line(label, text, date, is_phase))

    def add_phase(self, time_ns: int, phase: int, *, is_extended: bool = False) -> None:
        text = f"the instrument is {PHASES[phase]}"
        if is_extended:
            text = "the auction is extended, because its price is outside the price band"
        self.add(time_ns, text, is_phase=True)

    def shorten(self) -> None:
        """Replace the order's events in the middle of a long life with their number."""
        own = [index for index, line in enumerate(self.lines) if not line.is_phase]
        omitted = set(own[LINES_MAX // 2 : -LINES_MAX // 2])
        runs = groupby(enumerate(self.lines), lambda pair: pair[0] in omitted)
        kept: list[Line] = []
        for is_omitted, run in runs:
            lines = [line for _, line in run]
            kept += [Line("...", f"{len(lines):,} more events")] if is_omitted else lines
        self.lines = kept

    def texts(self) -> list[str]:
        """The printed lines, with a heading for each date."""
        texts, date = [], ""
        for line in self.lines:
            if line.date and line.date != date:
                date = line.date
                texts.append(date)
            texts.append(f"  {line.label:12}  {line.text}")
        return texts
