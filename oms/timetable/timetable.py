"""Computes the day and phase that a timetable sets at a moment, and the commands to get there.

Called by the process that follows it and by `oms admin timetable`. Pure but for the time zones' own
tables. A change is due when the local clock first reaches or passes its time: once in an hour that
comes twice; in an hour that is skipped, when the clocks change. Only the log decides which commands
are missing, so a new process continues where another one died. Promises: a change is made once;
what an administrator has done by hand after it was due stays.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import date, datetime, timedelta, tzinfo
from itertools import pairwise
from typing import Final, NamedTuple

from oms.admin.trading_day import NS, date_of, midnight_ns, wall_ns, zone
from oms.messages import admin_commands as ac
from oms.messages.enums import CommandKind, Phase

DAYS_SEEN: Final = 366  # how far to search back and ahead for a day with trading
_UNSIGNED: Final = (0, 0, 0, 0)
_NO_PHASES: Final[Mapping[int, Phase]] = frozendict()


class Change(NamedTuple):
    """What the venue does at a moment. A date's first change also starts the day."""

    at_ns: int
    trading_date: int  # yyyymmdd
    phase: Phase | None  # None: the day ends
    keeps_phases: bool = False  # Each instrument returns to its earlier phase instead of `phase`.


class Hours(NamedTuple):
    """When a date's continuous trading begins and ends."""

    trading_date: int  # yyyymmdd
    open_ns: int
    close_ns: int


Plan = tuple[tuple[int, Phase | None], ...]  # seconds of the local day, ascending; None comes last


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

    @property
    def zone(self) -> tzinfo:
        return zone(self.time_zone)

    def plan_of(self, day: date) -> Plan:
        """A date's plan; empty on a day without trading."""
        if day.weekday() not in self.weekdays or day in self.holidays:
            return ()
        return self.half_day if day in self.half_days else self.day

    def changes_of(self, day: date) -> list[Change]:
        """A date's changes in order; empty on a day without trading."""
        plan, number = self.plan_of(day), int(day.strftime("%Y%m%d"))
        return [
            Change(wall_ns(day, at, self.time_zone), number, phase, self.keeps_phases)
            for at, phase in plan
        ]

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
        """The trading hours of the next `days` dates, without those that have none."""
        for number in range(days):
            changes = self.changes_of(first + timedelta(days=number))
            trades = [pair for pair in pairwise(changes) if pair[0].phase is Phase.CONTINUOUS]
            if trades:
                yield Hours(changes[0].trading_date, trades[0][0].at_ns, trades[-1][1].at_ns)

    def date_at(self, now_ns: int) -> date:
        return datetime.fromtimestamp(now_ns // NS, zone(self.time_zone)).date()


def _first_unended_date(trading_date: int, *, is_day_open: bool) -> int:
    """A lower bound, as yyyymmdd, which need not be a valid date."""
    return trading_date if is_day_open else trading_date + 1


class Given(NamedTuple):
    """An administrator's command that was applied on this trading day."""

    timestamp_ns: int
    kind: int
    concerned: int  # of SET_PHASE the instrument, 0: all


class VenueDay(NamedTuple):
    """The venue's day, its instruments and what the administrator has done today."""

    trading_date: int
    is_day_open: bool
    instrument_ids: Sequence[int]
    given: Sequence[Given]


def missing(
    wanted: Change, venue_day: VenueDay, time_zone: str, kept: Mapping[int, Phase] = _NO_PHASES
) -> list[ac.AdminCommand]:
    """The next commands to send; empty if the venue is as it should be.

    A day that has ended is not opened again, whether it ended by plan or by hand. A day whose date
    is still to come is not changed before that. `kept` has the phases, by instrument ID, to which
    a change with `keeps_phases` returns.
    """
    date, is_open = venue_day.trading_date, venue_day.is_day_open
    if wanted.phase is None:
        return [ac.EndDay(*_UNSIGNED)] if is_open and date <= wanted.trading_date else []
    if date < wanted.trading_date:
        if is_open:
            return [ac.EndDay(*_UNSIGNED)]
        midnight = midnight_ns(date_of(wanted.trading_date), time_zone)
        return [ac.StartDay(*_UNSIGNED, wanted.trading_date, midnight)]
    if date > wanted.trading_date or not is_open:
        return []
    if wanted.keeps_phases:
        return _missing_kept_phases(wanted, kept, venue_day)
    return _missing_phases(wanted, wanted.phase, venue_day)


def _missing_kept_phases(
    wanted: Change, kept: Mapping[int, Phase], venue_day: VenueDay
) -> list[ac.AdminCommand]:
    phases = {kept.get(number) for number in venue_day.instrument_ids}
    if len(phases) == 1 and (phase := phases.pop()) is not None:
        return _missing_phases(wanted, phase, venue_day)
    since = (one for one in venue_day.given if one.timestamp_ns >= wanted.at_ns)
    done = {one.concerned for one in since if one.kind == CommandKind.SET_PHASE}
    left = [] if 0 in done else [one for one in venue_day.instrument_ids if one not in done]
    return [ac.SetPhase(*_UNSIGNED, number, kept[number]) for number in left if number in kept]


def _missing_phases(wanted: Change, phase: Phase, venue_day: VenueDay) -> list[ac.AdminCommand]:
    """One command for all instruments, or one for each whose phase was not set by hand since."""
    since = [one for one in venue_day.given if one.timestamp_ns >= wanted.at_ns]
    if phase is Phase.PRE_OPEN and any(one.kind == CommandKind.START_DAY for one in since):
        return []  # a day starts in this phase
    done = {one.concerned for one in since if one.kind == CommandKind.SET_PHASE}
    if 0 in done:
        return []
    left = [number for number in venue_day.instrument_ids if number not in done] if done else [0]
    return [ac.SetPhase(*_UNSIGNED, number, phase) for number in left]
