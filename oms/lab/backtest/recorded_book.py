"""What became of a recording's messages when its book was written to a tape. Pure.

`day_tape.py` collects the counts, and `comparison.py` reports them.
"""

from collections import Counter
from dataclasses import dataclass, field
from typing import Final

from oms.replay.book import TapeBook
from oms.replay.formats.databento_book import EARLIER_CANCEL

_REASONS: Final = {
    "earlier_cancel": EARLIER_CANCEL,
    "earlier_execution": "executions of orders that the file never enters",
    "unknown_side": "hidden executions whose side cannot be inferred",
    "in_halt": "executions while trading was halted",
    "auction": "auction trades, in which your orders do not take part",
    "no_size": "messages with a size of 0",
}


@dataclass(slots=True)
class Counts:
    """What became of the messages of a recording."""

    skipped: Counter[str] = field(default_factory=Counter)
    hidden: int = 0  # hidden executions whose aggressor is sent
    out_of_turn: int = 0  # executions of an order that was not first in its queue
    crossing: int = 0  # new orders that trade on entry
    halts: int = 0
    before_opening: int = 0  # executions between a silence and the auction that ends it

    def notes(self) -> list[str]:
        counts = {
            "executions of an order that was not first in its queue": self.out_of_turn,
            "new orders that crossed the book and traded": self.crossing,
            "halts and calls, in which your orders are rejected": self.halts,
        }
        return [f"{what}: {count:,}" for what, count in counts.items() if count]


def counts_of(book: TapeBook) -> Counts:
    skipped = Counter({_REASONS[reason]: count for reason, count in book.skipped.items()})
    return Counts(
        skipped, book.hidden, book.out_of_turn, book.crossing, book.halts, book.before_opening
    )
