"""Reads the times, dates and timeframes in requests for Alpaca's market data and calendar."""

import re
from datetime import UTC, date, datetime, time, timedelta, tzinfo
from typing import Final

from oms.gateways.api.prices.candles import WEEK_MINUTES, Interval
from oms.gateways.api.schema.problems import wrong_field
from oms.gateways.api.schema.text import NS
from oms.venue.history.queries.minutes import DAY_MINUTES

_TIMEFRAME: Final = re.compile(r"([0-9]{1,2})([A-Za-z]+)")
_FRACTION: Final = re.compile(r"[.,]([0-9]+)")
_RFC_3339: Final = re.compile(r"\d{4}-\d\d-\d\d(T\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d))?")
_FRACTION_DIGITS: Final = 9
_DATE_LENGTH: Final = len("2026-03-02")
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_UNITS: Final = {"T": "Min", "H": "Hour", "D": "Day", "W": "Week", "M": "Month"}
_INTERVALS: Final = {
    **{(count, "Min"): Interval(count) for count in range(1, 60)},
    **{(count, "Hour"): Interval(count * 60) for count in range(1, 24)},
    (1, "Day"): Interval(DAY_MINUTES),
    (1, "Week"): Interval(WEEK_MINUTES),
    **{(count, "Month"): Interval(months=count) for count in range(1, 13)},
}


def read_timeframe(text: str, day_zone: tzinfo) -> Interval:
    """Raises: Refusal."""
    match = _TIMEFRAME.fullmatch(text)
    interval = match and _INTERVALS.get((int(match[1]), _UNITS.get(match[2], match[2])))
    if not interval:
        allowed = "1Min to 59Min, 1Hour to 23Hour, 1Day, 1Week, or 1Month to 12Month"
        raise wrong_field("timeframe", f"must be {allowed}, not {text!r}")
    return interval if 0 < interval.minutes < DAY_MINUTES else interval._replace(zone=day_zone)


def read_time_ns(name: str, text: str, day_zone: tzinfo, *, is_end: bool = False) -> int:
    """A time in RFC 3339, or the first or last nanosecond of a date. Raises: Refusal."""
    moment = _read_moment(name, text)
    if len(text) == _DATE_LENGTH:
        start = datetime.combine(moment.date(), time(), day_zone)
        if is_end and start.date() < date.max:
            return _whole_ns(start + timedelta(days=1)) - 1
        return _whole_ns(start)
    fraction = _FRACTION.search(text)
    digits = fraction[1][:_FRACTION_DIGITS] if fraction else ""
    return _whole_ns(moment) + int(digits.ljust(_FRACTION_DIGITS, "0"))


def require_rfc_3339(name: str, text: str) -> None:
    """Reject the other forms that `read_time_ns` accepts. Raises: Refusal."""
    if not _RFC_3339.fullmatch(text):
        detail = f"must be a date or a time with a zone, like 2026-03-02T09:30:00Z, not {text!r}"
        raise wrong_field(name, detail)


def read_date(name: str, text: str) -> date:
    """A date, or the date that is written in a time. Raises: Refusal."""
    return _read_moment(name, text).date()


def _read_moment(name: str, text: str) -> datetime:
    try:
        moment = datetime.fromisoformat(text)
    except ValueError:
        detail = f"must be a date or a time like 2026-03-02T09:30:00Z, not {text!r}"
        raise wrong_field(name, detail) from None
    return moment if moment.tzinfo else moment.replace(tzinfo=UTC)


def _whole_ns(moment: datetime) -> int:
    return (moment - _EPOCH) // timedelta(seconds=1) * NS
