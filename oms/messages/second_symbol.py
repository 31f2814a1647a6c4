"""Recognizes the venue of a backtest, whose first instrument may have a second symbol. Pure.

Release 0.28.0 called the instrument of every LOBSTER and Databento file AAPL, so programs use that
name as an alias, also for a saved log. The alias applies if the log has a user named EXAAPL.
"""

from collections.abc import Iterable
from typing import Final

SECOND_SYMBOL: Final = "AAPL"
FIRST_ID: Final = 1
EXCHANGE: Final = "EXCH"  # The name of the backtest's user that halts and resumes trading.
EXCHANGE_WITH_SECOND_SYMBOL: Final = "EXAAPL"
_SENDER: Final = "REP01"  # The name of the backtest's user that sends the recorded orders.


def second_symbols(users: Iterable[str]) -> dict[str, int] | None:
    """Return a backtest's instrument IDs by alias symbol, given the names of the venue's users.

    The result is None if the names show that the venue is not a backtest.
    """
    names = {name.strip("\0 ") for name in users}
    if {_SENDER, EXCHANGE_WITH_SECOND_SYMBOL} <= names:
        return {SECOND_SYMBOL: FIRST_ID}
    return {} if {_SENDER, EXCHANGE} <= names else None


def second_id(symbol: str, users: Iterable[str]) -> int:
    """Return the ID of the backtest's instrument that has `symbol` as an alias, or 0."""
    return (second_symbols(users) or {}).get(symbol, 0)
