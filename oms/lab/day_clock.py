"""Converts between instants and the times of day that a wall clock shows. Pure.

Called wherever the lab parses or prints a time of day. A time of day is not an offset from
midnight, because the clocks can change, and because a trading day can span several dates.
"""

import re
from datetime import UTC, datetime, timedelta, timezone
from typing import Final

from oms.admin.trading_day import NS, trading_day, zone

_TIME: Final = re.compile(r"(\d{1,2}):(\d\d)(?::(\d\d)(?:\.(\d{1,9}))?)?(?:([+-]\d\d):([0-5]\d))?")
_DAY_NS: Final = 86_400 * NS
_MARKS_MAX: Final = 8  # So many labels with dates fit on the axis of a chart.
_MARK_STEPS_S: Final = (1, 2, 5, 10, 30, 60, 120, 300, 600, 1_800, 3_600, 10_800, 21_600, 43_200)


class DayClock:
    """The wall clock of the trading day that begins at `midnight_ns`.

    A log without a header has a midnight but no zone. If `midnight_ns` is not a midnight in
    `time_zone`, the clock therefore has the fixed offset that makes it one.
    """

    def __init__(self, midnight_ns: int, time_zone: str) -> None:
        self._zone, self._shift_ns = zone(time_zone), 0
        if trading_day(midnight_ns, time_zone)[1] != midnight_ns:
            half_ns = _DAY_NS // 2
            self._zone, self._shift_ns = UTC, (half_ns - midnight_ns) % _DAY_NS - half_ns

    @property
    def name(self) -> str:
        """The zone, or else the fixed offset, such as "UTC+01:00"."""
        offset = timedelta(seconds=self._shift_ns // NS)
        return str(timezone(offset) if self._shift_ns else self._zone)

    def reading(self, time_ns: int) -> datetime:
        """The date and time that the clock shows, in whole seconds."""
        return datetime.fromtimestamp((time_ns + self._shift_ns) // NS, self._zone)

    def text(self, time_ns: int, decimals: int = 0) -> str:
        """The time of day. In an hour that the clock repeats, it ends with the UTC offset."""
        shown = self.reading(time_ns)
        fraction = f"{(time_ns + self._shift_ns) % NS:09}"[:decimals]
        text = f"{shown:%H:%M:%S}.{fraction}".rstrip(".")
        if shown.replace(fold=0).utcoffset() == shown.replace(fold=1).utcoffset():
            return text
        offset = f"{shown:%z}"
        return f"{text}{offset[:3]}:{offset[3:]}"

    def dated_text(self, time_ns: int) -> str:
        """For example "2024-05-01 10:15:00 America/New_York". Milliseconds appear unless 0."""
        has_milliseconds = (time_ns + self._shift_ns) % NS >= NS // 1_000
        text = self.text(time_ns, decimals=3 * has_milliseconds)
        return f"{self.reading(time_ns):%Y-%m-%d} {text} {self.name}"

    def date_text(self, time_ns: int) -> str:
        """For example "2024-05-01 (America/New_York)"."""
        return f"{self.reading(time_ns):%Y-%m-%d} ({self.name})"

    def midnight_ns(self, date: int) -> int:
        """The first instant at which the clock shows the date, which has the form yyyymmdd."""
        midnight = datetime(date // 10_000, date // 100 % 100, date % 100, tzinfo=self._zone)
        return _instant_ns(midnight) - self._shift_ns

    def end_of_date_ns(self, time_ns: int) -> int:
        """The last instant at which the clock shows the same date."""
        midnight = self.reading(time_ns).replace(hour=0, minute=0, second=0) + timedelta(days=1)
        return _instant_ns(midnight) - self._shift_ns - 1

    def period_text(self, first_ns: int, last_ns: int) -> str:
        """For example "from 23:59:59 to 00:15:00 on the next day"."""
        days = (self.reading(last_ns).date() - self.reading(first_ns).date()).days
        later = {0: "", 1: " on the next day"}.get(days, f", {days} days later")
        return f"from {self.text(first_ns)} to {self.text(last_ns)}{later}"

    def dated_marks(self, first_ns: int, last_ns: int) -> dict[int, str]:
        """Round local times with their labels, for a chart. A period within one date has none."""
        first = self.reading(first_ns)
        if first.date() == self.reading(last_ns).date():
            return {}
        least = timedelta(seconds=(last_ns - first_ns) / NS / _MARKS_MAX)
        steps = (timedelta(seconds=one) for one in _MARK_STEPS_S)
        step = next((one for one in steps if one >= least), timedelta(least.days + 1))
        form = "%Y-%m-%d"
        if not step.days:
            form += " %H:%M" if step.seconds >= 60 else " %H:%M:%S"
        mark = first - (first - first.replace(hour=0, minute=0, second=0)) % step
        marks = {}
        while (time_ns := _instant_ns(mark) - self._shift_ns) <= last_ns:
            if time_ns >= first_ns:
                marks[time_ns] = self.reading(time_ns).strftime(form)
            mark += step
        return marks

    def find(self, text: str, origin_ns: int, between: tuple[int, int]) -> int | None:
        """The first instant `between` two others at which the clock shows this time, if any.

        The search begins on the date of `origin_ns`, from which hours of 24 and more also count.
        Raises: ValueError if the text is not a time, or if the clock skips the time.
        """
        since_midnight, fraction_ns, offset = _parse(text)
        origin = self.reading(origin_ns).replace(hour=0, minute=0, second=0)
        for days in range((self.reading(between[1]).date() - origin.date()).days + 1):
            wanted = origin + timedelta(days) + since_midnight
            if offset is None:
                first_ns, second_ns = (
                    _instant_ns(wanted.replace(fold=fold)) - self._shift_ns for fold in (0, 1)
                )
            else:
                first_ns = second_ns = _instant_ns(wanted.replace(tzinfo=UTC) - offset)
            # PEP 495 puts the two instants of a skipped time in reverse order, around the change.
            if second_ns < first_ns and second_ns <= between[1] and between[0] <= first_ns + NS:
                raise ValueError(
                    f"{text} does not exist on {wanted:%Y-%m-%d} in {self._zone}, because the"
                    " clocks are set forward"
                )
            for time_ns in (first_ns + fraction_ns, second_ns + fraction_ns):
                if between[0] <= time_ns <= between[1]:
                    return time_ns
        return None


def has_offset(text: str) -> bool:
    """Whether a time of day states its offset from UTC. Raises: ValueError."""
    return _parse(text)[2] is not None


def _instant_ns(when: datetime) -> int:
    return round(when.timestamp()) * NS


def _parse(text: str) -> tuple[timedelta, int, timedelta | None]:
    """The whole seconds, the nanoseconds and the UTC offset. Raises: ValueError."""
    found = _TIME.fullmatch(text)
    if found is None:
        raise ValueError("the time must have the form 10:15, 10:15:03, 10:15:03.250 or 10:15-05:00")
    hours, minutes, seconds, fraction = (found[number] or "0" for number in range(1, 5))
    offset = None
    if found[5]:
        sign = -1 if found[5].startswith("-") else 1
        offset = timedelta(hours=int(found[5]), minutes=sign * int(found[6]))
    whole = timedelta(hours=int(hours), minutes=int(minutes), seconds=int(seconds))
    return whole, int(fraction.ljust(9, "0")), offset
