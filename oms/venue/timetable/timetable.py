"""Computes the day and the phases that a timetable sets at a moment.

Called by the process that follows it and by `oms admin timetable`. Pure but for the time zones' own
tables. A change is due when the local clock first reaches or passes its time: once in an hour that
comes twice; in an hour that is skipped, when the clocks change.
"""

from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from datetime import date, datetime, timedelta, tzinfo
from itertools import pairwise
from operator import itemgetter
from typing import Final, NamedTuple

from oms.admin.trading_day import NS, wall_ns, zone
from oms.messages.enums import Phase

DAYS_SEEN: Final = 366  # how far to search back and ahead for a day with trading


class Change(NamedTuple):
    """What the venue does at a moment. A date's first change also starts the day."""

    at_ns: int
    trading_date: int  # yyyymmdd
    phase: Phase | None  # None: the day ends
    keeps_phases: bool = False  # Each instrument returns to its earlier phase instead of `phase`.
    group: str = ""  # The empty name stands for the instruments that are in no group.


class Hours(NamedTuple):
    """When a date's continuous trading begins and ends."""

    trading_date: int  # yyyymmdd
    open_ns: int
    close_ns: int


Plan = tuple[tuple[int, Phase | None], ...]  # seconds of the local day, ascending; None comes last


class Group(NamedTuple):
    """Instruments with their own phases within the venue's days. The plans have no end."""

    symbols: frozenset[str]
    weekdays: frozenset[int]
    day: Plan
    half_day: Plan


@dataclass(frozen=True, slots=True)
class Timetable:
    """The plans for all dates, made and checked by `timetable_file.py`."""

    time_zone: str
    weekdays: frozenset[int]  # Monday is 0
    day: Plan
    half_day: Plan
    holidays: Mapping[date, str]
    half_days: Mapping[date, str]
    keeps_phases: bool = False
    groups: Mapping[str, Group] = frozendict()

    @property
    def zone(self) -> tzinfo:
        return zone(self.time_zone)

    def plan_of(self, day: date) -> Plan:
        """A date's plan; empty on a day without trading."""
        if day.weekday() not in self.weekdays or day in self.holidays:
            return ()
        return self.half_day if day in self.half_days else self.day

    def changes_of(self, day: date) -> list[Change]:
        """A date's changes in order, with those of the groups; empty on a day without trading."""
        lines = [(at, phase, "") for at, phase in self.plan_of(day)]
        for name, group in self.groups.items():
            if lines and day.weekday() in group.weekdays:
                plan = group.half_day if day in self.half_days else group.day
                lines += [(at, phase, name) for at, phase in plan]
        number = int(day.strftime("%Y%m%d"))
        return [
            Change(wall_ns(day, at, self.time_zone), number, phase, self.keeps_phases, name)
            for at, phase, name in sorted(lines, key=itemgetter(0))
        ]

    def due(self, now_ns: int, symbols: Mapping[int, str]) -> dict[int, Change]:
        """Return each instrument's last due change of today, or nothing between two days.

        A group is in PRE_OPEN from the start of a day until its first change.
        """
        changes = [one for one in self.changes_of(self.date_at(now_ns)) if one.at_ns <= now_ns]
        if not changes or changes[-1].phase is None:
            return {}
        last = {name: changes[0]._replace(phase=Phase.PRE_OPEN, group=name) for name in self.groups}
        last |= {change.group: change for change in changes}
        group_of = {one: name for name, group in self.groups.items() for one in group.symbols}
        return {number: last[group_of.get(symbol, "")] for number, symbol in symbols.items()}

    def unknown_symbols(self, known: Collection[str]) -> str:
        """Name the symbols of groups that the venue lacks, or return an empty string."""
        for name, group in self.groups.items():
            if unknown := sorted(group.symbols.difference(known)):
                return f"groups.{name}: the venue has no instrument {', '.join(unknown)}"
        return ""

    def holidays_warning(self, now_ns: int) -> str:
        """That the last listed holiday has passed, so the venue opens on the next one; or empty."""
        last = max(self.holidays, default=None)
        if last is None or last >= self.date_at(now_ns):
            return ""
        return f"no holiday is listed after {last}"

    def latest(self, now_ns: int) -> Change | None:
        """The last change that is due: the state in which the venue should be."""
        today = self.date_at(now_ns)
        for days in range(DAYS_SEEN):
            for change in reversed(self.changes_of(today - timedelta(days=days))):
                if change.at_ns <= now_ns:
                    return change
        return None

    def coming(self, now_ns: int) -> Iterator[Change]:
        today = self.date_at(now_ns)
        for days in range(DAYS_SEEN):
            for change in self.changes_of(today + timedelta(days=days)):
                if change.at_ns > now_ns:
                    yield change

    def next_date(self, now_ns: int) -> int:
        """The trading date that is due, or else the one that starts next."""
        latest = self.latest(now_ns)
        if latest is not None and latest.phase is not None:
            return latest.trading_date
        return next(self.coming(now_ns)).trading_date

    def coming_for(self, now_ns: int, trading_date: int, *, is_day_open: bool) -> Iterator[Change]:
        """The coming changes, without those of the days that a venue has already ended."""
        first_date = _first_unended_date(trading_date, is_day_open=is_day_open)
        return (change for change in self.coming(now_ns) if change.trading_date >= first_date)

    def hours_for(self, now_ns: int, trading_date: int, *, is_day_open: bool) -> Iterator[Hours]:
        """The trading hours from today on, without the days that a venue has already ended."""
        first_date = _first_unended_date(trading_date, is_day_open=is_day_open)
        return (one for one in self.hours(self.date_at(now_ns)) if one.trading_date >= first_date)

    def hours(self, first: date, days: int = DAYS_SEEN) -> Iterator[Hours]:
        """The hours of the instruments in no group, on those of `days` dates that have any."""
        for number in range(days):
            day = first + timedelta(days=number)
            changes = [one for one in self.changes_of(day) if not one.group]
            trades = [pair for pair in pairwise(changes) if pair[0].phase is Phase.CONTINUOUS]
            if trades:
                yield Hours(changes[0].trading_date, trades[0][0].at_ns, trades[-1][1].at_ns)

    def date_at(self, now_ns: int) -> date:
        return datetime.fromtimestamp(now_ns // NS, zone(self.time_zone)).date()


def _first_unended_date(trading_date: int, *, is_day_open: bool) -> int:
    """A lower bound, as yyyymmdd, which need not be a valid date."""
    return trading_date if is_day_open else trading_date + 1
