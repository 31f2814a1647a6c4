"""Derives the program's real position from the venue's fills, and formats positions."""

from bisect import bisect_right
from decimal import Decimal

from oms.drill.verdict.record import Position, Run


class Positions:
    """The position after each fill of a run."""

    def __init__(self, run: Run) -> None:
        self.fills = [update for update in run.updates if update.fill]
        self.after: list[Position] = []
        held: dict[str, Decimal] = {}
        for fill in self.fills:
            held[fill.symbol] = held.get(fill.symbol, Decimal(0)) + fill.sign * fill.fill
            self.after.append({symbol: qty for symbol, qty in held.items() if qty})

    @property
    def last_fill_t(self) -> float:
        return self.fills[-1].t if self.fills else 0.0

    @property
    def latest(self) -> Position:
        return self.after[-1] if self.after else {}

    def at(self, t: float) -> Position:
        count = bisect_right(self.fills, t, key=lambda fill: fill.t)
        return self.after[count - 1] if count else {}


def position_text(position: Position) -> str:
    parts = [f"{qty.normalize():+f} {symbol}" for symbol, qty in sorted(position.items())]
    return ", ".join(parts) or "nothing"


def number_text(number: Decimal) -> str:
    return f"{number.normalize():f}"
