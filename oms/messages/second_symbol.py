"""Recognizes the venue of a backtest, whose first instrument may have a second symbol. Pure.

Release 0.28.0 called the instrument of every LOBSTER and Databento file AAPL, so programs use that
name, also for a saved log. The log shows by the name of its exchange's user whether it applies.
"""

from collections.abc import Iterable
from typing import Final

SECOND_SYMBOL: Final = "AAPL"
FIRST_ID: Final = 1
EXCHANGE: Final = "EXCH"  # the user that halts and resumes trading
EXCHANGE_WITH_SECOND_SYMBOL: Final = "EXAAPL"
_SENDER: Final = "REP01"  # the user that sends the recorded orders


def second_symbols(users: Iterable[str]) -> dict[str, int] | None:
    """The instrument IDs by second symbol, given the users' names. None: it is no backtest."""
    names = {name.strip("\0 ") for name in users}
    if {_SENDER, EXCHANGE_WITH_SECOND_SYMBOL} <= names:
        return {SECOND_SYMBOL: FIRST_ID}
    return {} if {_SENDER, EXCHANGE} <= names else None


def second_id(symbol: str, users: Iterable[str]) -> int:
    """The ID of the instrument that has this second symbol, or 0."""
    return (second_symbols(users) or {}).get(symbol, 0)
