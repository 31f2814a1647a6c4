"""Finds the volatility auctions and the trading day that nothing is going to end. Pure.

Called by `warning_checks.py`. An operator may intend either state, so both are only warnings.
"""

import shlex
from collections.abc import Iterator
from typing import Final

from oms.admin.names import BLANKS
from oms.admin.trading_day import NS, date_of
from oms.local.health.finding import Finding
from oms.messages import views
from oms.messages.enums import Phase

_DAY_NS: Final = 24 * 3_600 * NS


def endless_auctions(directory: views.Directory) -> Iterator[Finding]:
    for instrument in directory.instruments:
        is_volatility = instrument.phase == Phase.VOLATILITY_AUCTION
        if (is_volatility or instrument.phase_after_auction) and not instrument.has_auction_end:
            symbol = instrument.symbol.strip(BLANKS)
            after = Phase(instrument.phase_after_auction or Phase.CONTINUOUS).name
            yield Finding(
                f"instrument {symbol}",
                f"its {'volatility' if is_volatility else 'extended'} auction has no end",
                f"end it with `oms admin phase {shlex.quote(symbol)} {after}`, and give later"
                f" auctions a duration with `oms admin bands {shlex.quote(symbol)} --for"
                " SECONDS`",
            )


def endless_day(
    directory: views.Directory, now_ns: int, *, has_schedule: bool
) -> Iterator[Finding]:
    """A scheduled day can start in the evening, and last until the next evening."""
    days = 2 if has_schedule else 1
    if directory.is_day_open and now_ns - directory.midnight_ns > days * _DAY_NS:
        yield Finding(
            f"trading day {date_of(directory.trading_date)}",
            "it has not ended, so day orders do not expire and daily limits are not reset",
            "run `oms admin day end` and `oms admin day start`, or let a trading schedule do so"
            " (`oms admin timetable`)",
        )
