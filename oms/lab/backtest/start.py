"""The time at which a backtest starts, and the warnings about its time zone. Pure."""

from datetime import datetime
from typing import Final, NamedTuple

import numpy as np

from oms.admin.trading_day import NS, zone
from oms.lab.day_clock import has_offset
from oms.replay.conversions import NEW_YORK
from oms.replay.lobster import DAY_S, Kind
from oms.replay.recording import Recording

_HOUR_S: Final = 3_600
_TRADES_MIN: Final = 100
_BUSY_QUANTILES: Final = (0.05, 0.95)
_BUSY_HOURS_MIN: Final = 5.5  # Shorter data could be that of the extended hours.
# The regular session, from 09:30 to 16:00, is busy well before and after this time in New York.
_MIDDAY_S: Final = 12.5 * _HOUR_S


class Start(NamedTuple):
    """The time of `at`, or else that of the first message."""

    time_ns: int
    warnings: tuple[str, ...] = ()


def shifted_hours(recorded: Recording) -> str:
    """Return the hours of a US stock's trades in New York, if they cannot be its regular session.

    The result is a text such as "from 13:31 to 19:58", or an empty string for plausible data.
    """
    if not recorded.is_us_stock:
        return ""
    is_trade = np.isin(recorded.messages["kind"], (Kind.EXECUTE, Kind.EXECUTE_HIDDEN))
    times_s = (recorded.midnight_ns + recorded.messages["time_ns"][is_trade]) // NS
    if len(times_s) < _TRADES_MIN:
        return ""
    first = datetime.fromtimestamp(int(times_s[0]), zone(NEW_YORK))
    first_s = first.hour * _HOUR_S + first.minute * 60 + first.second
    clock_s = (times_s - times_s[0] + first_s) % DAY_S
    start_s, end_s = np.quantile(clock_s, _BUSY_QUANTILES).astype(int).tolist()
    if end_s - start_s < _BUSY_HOURS_MIN * _HOUR_S or start_s < _MIDDAY_S < end_s:
        return ""
    start, end = (f"{one // _HOUR_S:02}:{one // 60 % 60:02}" for one in (start_s, end_s))
    return f"from {start} to {end}"


def shift_warning(hours: str) -> str:
    return (
        f"most trades are {hours} in New York, so the times were probably read in the wrong zone; "
        "give them their true zone, for example with `tz_localize`"
    )


def utc_warnings(at: str, time_ns: int) -> list[str]:
    """Warn that `at` was read as UTC, although the data is that of a US stock."""
    if has_offset(at):
        return []
    local = datetime.fromtimestamp(time_ns // NS, zone(NEW_YORK))
    text = (
        f'at="{at}" was read as UTC, which is {local:%H:%M} in New York; give '
        f'time_zone="{NEW_YORK}" or time_zone="UTC" to state the zone of at= and of any times '
        "without a zone"
    )
    return [text]
