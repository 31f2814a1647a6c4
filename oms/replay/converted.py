"""The result of converting a file or a table to messages. `recording.py` completes it."""

from collections import Counter
from collections.abc import Mapping
from typing import Self

import msgspec

from oms.replay.disorder import Disorder
from oms.replay.edges import Edges
from oms.replay.formats.databento_gaps import GapBounds
from oms.replay.formats.databento_rolls import RollTimes
from oms.replay.lobster import Messages, Quotes
from oms.replay.units import Units


class Converted(msgspec.Struct, frozen=True):
    """The messages of one instrument, and facts about their source."""

    messages: Messages
    symbol: str | None = None  # None: the file has none
    units: Units = Units()  # what the integer prices and sizes mean in the data
    tick: int | None = None  # in the units of the prices; None: derive it from the prices
    time_zone: str = "UTC"  # of times of day
    has_market_zone: bool = False  # even if it is UTC, as for the crypto markets of Tardis
    best: Quotes | None = None  # the best prices and sizes according to the file, if it has them
    queue_model: str = ""  # how orders were inferred from price levels, as a sentence
    skipped: dict[str, int] = {}  # the file's records that have no message, by reason
    remarks: tuple[str, ...] = ()  # what else the user should know about the file
    disorder: Disorder = Disorder()  # of the times in the file
    levels: int | None = 0  # price levels in the file; 0: all; None: unknown
    named: str | None = None  # the symbol according to the file's name or metadata
    is_nasdaq: bool = False  # its newer files mark every hidden execution as a buy
    is_us_stock: bool = False  # according to its exchange codes or its publisher
    lot: int = 1  # in the units of the sizes, which are all multiples of it
    faults: tuple[str, ...] = ()  # signs that the data is wrong; see alarms.py
    edges: Edges | None = None  # the last prices that depth-limited data shows
    incomplete_ns: int = 0  # the time from the first message to the first snapshot
    flagged_gaps: GapBounds | None = None  # the periods in which the vendor doubts the book
    rolls: RollTimes | None = None  # the times from which the symbol stands for another contract
    lasts_to_final_quote: bool = False  # even if that row of `best` changes no order

    def with_skipped(self, counts: Mapping[str, int]) -> Self:
        """Add to the skipped records. A reason with the count 0 is not listed."""
        return msgspec.structs.replace(self, skipped=dict(Counter(self.skipped) + Counter(counts)))
