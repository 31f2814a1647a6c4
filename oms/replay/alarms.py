"""The names of the signs that a recording is wrong. Pure.

The text of a fault begins with its name, by which a user can accept a false alarm.
"""

from enum import StrEnum, auto, unique


@unique
class Alarm(StrEnum):
    """A kind of fault. docs/reference/data-alarms.md has the conditions."""

    BEST_PRICES = auto()
    CROSSED_QUOTES = auto()
    EXECUTIONS = auto()
    FLAGGED_GAP = auto()
    LOT = auto()
    MISSING_QUOTES = auto()
    MISSING_TIMES = auto()
    MISSING_TRADES = auto()
    MIXED_QUOTES = auto()
    NO_SNAPSHOT = auto()
    ONE_SIDED_QUOTES = auto()
    QUOTE_TIMES = auto()
    QUOTES_AS_SNAPSHOTS = auto()
    REJECTED_ORDERS = auto()
    REVERSED_TRADES = auto()
    ROUND_LOTS = auto()
    SHIFTED_TRADES = auto()
    STRAY_TRADES = auto()
    SWAPPED_QUOTES = auto()
    TICK = auto()
    TIME_ZONE = auto()
    UNMARKED_TRADES = auto()
    UNRESOLVED_TRADES = auto()
    UNSORTED = auto()

    def fault(self, cause: str) -> str:
        return f"{self}: {cause}"


def name_of(fault: str) -> str:
    return fault.partition(": ")[0]
