"""Checks the time zone of a recording, and that of the time at which a backtest starts. Pure."""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

import numpy as np

from oms.admin.trading_day import NS, zone
from oms.lab.backtest.day_arguments import invalid
from oms.lab.day_clock import has_offset
from oms.replay.alarms import Alarm
from oms.replay.conversions import NEW_YORK
from oms.replay.lobster import DAY_S, Kind
from oms.replay.recording import Recording

_HOUR_S: Final = 3_600
_TRADES_MIN: Final = 100
_BUSY_QUANTILES: Final = (0.05, 0.95)
_BUSY_HOURS_MIN: Final = 5.5  # Shorter data could be that of the extended hours.
# The regular session, from 09:30 to 16:00, is busy well before and after this time in New York.
_MIDDAY_S: Final = 12.5 * _HOUR_S
# A session that is busy before this time in UTC is European, or further east.
_EARLIEST_UTC_S: Final = 9 * _HOUR_S
_UTC_NAMES: Final = ("UTC", "Etc/UTC", "GMT", "Etc/GMT")


def zone_faults(recorded: Recording) -> tuple[str, ...]:
    """Report a US stock whose trades cannot be those of its regular session."""
    if not recorded.is_us_stock:
        return ()
    is_trade = np.isin(recorded.messages["kind"], (Kind.EXECUTE, Kind.EXECUTE_HIDDEN))
    times_s = (recorded.midnight_ns + recorded.messages["time_ns"][is_trade]) // NS
    if len(times_s) < _TRADES_MIN:
        return ()
    offset_s = _offset_s(int(times_s[0]), NEW_YORK)
    start_s, end_s = np.quantile((times_s + offset_s) % DAY_S, _BUSY_QUANTILES).astype(int).tolist()
    if end_s - start_s < _BUSY_HOURS_MIN * _HOUR_S or start_s < _MIDDAY_S < end_s:
        return ()
    if recorded.time_zone in _UTC_NAMES and start_s - offset_s < _EARLIEST_UTC_S:
        return ()
    start, end = (f"{one // _HOUR_S:02}:{one // 60 % 60:02}" for one in (start_s, end_s))
    fault = (
        f"most trades of this US stock are from {start} to {end} in New York, so the times were "
        "probably read in the wrong zone"
    )
    return (Alarm.TIME_ZONE.fault(fault),)


def has_market_zone(recordings: Sequence[Recording]) -> bool:
    """Whether the zone that the data gives the day is that of its market.

    Most vendors write UTC for every market. The recordings must have their dates.
    """
    first = recordings[0]
    if first.time_zone in _UTC_NAMES:
        return all(one.has_market_zone for one in recordings)
    time_s = (first.midnight_ns + int(first.messages["time_ns"][0])) // NS
    is_new_york = _offset_s(time_s, first.time_zone) == _offset_s(time_s, NEW_YORK)
    return is_new_york or not any(one.is_us_stock for one in recordings)


def refuse_ambiguous(at: object, time_zone: str) -> None:
    """Refuse a time of day without an offset. Raises: InvalidArgument."""
    try:
        if not isinstance(at, str) or has_offset(at):
            return
    except ValueError:  # `moment_of` reports it.
        return
    why = f'at="{at}" is ambiguous: the data is in {time_zone}, which its market may not be'
    do = f'give the zone of the market, such as time_zone="{NEW_YORK}" or time_zone="UTC"'
    raise invalid(why, do)


def _offset_s(time_s: int, time_zone: str) -> int:
    offset = datetime.fromtimestamp(time_s, zone(time_zone)).utcoffset()
    return int(offset.total_seconds()) if offset else 0
