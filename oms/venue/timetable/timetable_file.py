"""Reads a timetable's TOML file into a `Timetable`, or refuses it in four lines."""

import re
from collections import Counter
from collections.abc import Mapping
from dataclasses import replace
from datetime import date
from itertools import pairwise
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.trading_day import zone
from oms.config import METRICS_ANYWHERE, MetricsAddress, read_utf8
from oms.config.toml_files import parse_toml
from oms.errors import InvalidConfiguration
from oms.messages.enums import Phase
from oms.venue.timetable.timetable import Group, Plan, Timetable

END: Final = "END"
UNCHANGED: Final = "UNCHANGED"
READ: Final = "docs/trading-days.md, Trading schedule"
_WEEKDAYS: Final = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")
_TIME: Final = re.compile(r"([0-9]{2}):([0-5][0-9])(?::([0-5][0-9]))?", re.ASCII)
_DATE: Final = re.compile(r"[0-9]{4}-[0-9]{2}-[0-9]{2}", re.ASCII)
_DAY_S: Final = 86_400


class GroupFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A group of instruments with its own phases, within the venue's trading days.

    Attributes:
        symbols: The group's instruments.
        day: The phase that begins at each time. Before the first time, and on other weekdays, the
            instruments are in PRE_OPEN.
        weekdays: The days of the week on which `day` applies. By default they are the schedule's.
        half_day: The times and phases on a half day. By default they are those of `day`, which
            must then lie within the half day.
    """

    symbols: tuple[str, ...]
    day: dict[str, str]
    weekdays: tuple[str, ...] | None = None
    half_day: dict[str, str] | None = None


class TimetableFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The trading schedule, which starts and ends trading days and changes phases.

    Attributes:
        day: The phase that begins at each time, such as `"09:00" = "CONTINUOUS"`. The first time
            starts the trading day, and the last must be "END". With "UNCHANGED" as the only phase,
            a new day returns each instrument to the phase in which the previous day ended.
        time_zone: The IANA time zone of the times. By default it is the venue's time zone.
        weekdays: The days of the week on which the venue trades.
        half_day: The times and phases of a shortened day, in the same form as `day`.
        holidays: The dates on which the venue does not trade, each with a name, such as `2027-01-01
            = "New Year's Day"`.
        half_days: The dates on which `half_day` applies, each with a name.
        groups: The groups of instruments that do not follow `day` and `half_day`, by name.
        metrics: The HOST:PORT of the schedule process's `/metrics`, `/livez` and `/readyz`. Port 0
            selects a free port, and an empty string turns them off.
    """

    day: dict[str, str]
    time_zone: str | None = None
    weekdays: tuple[str, ...] = _WEEKDAYS[:5]
    half_day: dict[str, str] = {}
    holidays: dict[str, str] = {}
    half_days: dict[str, str] = {}
    groups: dict[str, GroupFile] = {}
    metrics: MetricsAddress = METRICS_ANYWHERE


def suspension(path: Path) -> Path:
    """The file whose presence suspends the timetable."""
    return path.with_suffix(".suspended")


def change_mark(path: Path) -> Path:
    """The file that exists from the installation of a timetable until its due phases are set."""
    return path.with_suffix(".changed")


def followed(path: Path, venue_zone: str) -> Timetable | None:
    """The timetable in force; None: suspended or not set. Raises: as `read_timetable`."""
    if suspension(path).exists() or not path.exists():
        return None
    return read_timetable(path, venue_zone)


def has_groups(path: Path, venue_zone: str) -> bool:
    """Whether the timetable in force has groups. Raises: as `read_timetable`."""
    timetable = followed(path, venue_zone)
    return timetable is not None and bool(timetable.groups)


def read_timetable(path: Path, venue_zone: str) -> Timetable:
    """Read a timetable, in `venue_zone` unless it names another one. Raises: SettingsError."""
    try:
        return parse_timetable(read_utf8(path), venue_zone)
    except OSError as error:
        why = error.strerror or str(error)
    except ValueError as error:
        why = str(error)
    raise unusable(path, why)


def unusable(path: Path, why: str) -> InvalidConfiguration:
    return InvalidConfiguration(
        what=f"cannot use the trading schedule in {path}",
        why=why,
        do="correct the file, and run `oms admin timetable set FILE`",
        read=READ,
    )


def parse_timetable(text: str, venue_zone: str) -> Timetable:
    """Raises: ValueError."""
    file = msgspec.convert(parse_toml(text), TimetableFile)
    made = Timetable(
        time_zone=venue_zone if file.time_zone is None else file.time_zone,
        weekdays=frozenset(_weekday_number(name) for name in file.weekdays),
        day=_plan_of_day("day", file.day),
        half_day=_plan_of_day("half_day", file.half_day) if file.half_day or file.half_days else (),
        holidays={_parse_date("holidays", text): name for text, name in file.holidays.items()},
        half_days={_parse_date("half_days", text): name for text, name in file.half_days.items()},
        keeps_phases=UNCHANGED in file.day.values(),
    )
    phases = {*file.day.values(), *file.half_day.values()}
    if UNCHANGED in phases and (
        phases != {UNCHANGED, END} or max(len(file.day), len(file.half_day)) > 2 or file.groups
    ):
        raise ValueError(f"a schedule with {UNCHANGED} can have no other phase")
    zone(made.time_zone)
    if not made.weekdays:
        raise ValueError("weekdays: at least one weekday is required")
    for day in made.half_days:
        if not made.changes_of(day):
            msg = f"half_days: {day} is a holiday or is not a trading weekday"
            raise ValueError(msg)
    counts = Counter(symbol for group in file.groups.values() for symbol in set(group.symbols))
    if repeated := sorted(symbol for symbol, count in counts.items() if count > 1):
        raise ValueError(f"groups: {', '.join(repeated)} can be in only one group")
    groups = {name: _group(name, group, made) for name, group in file.groups.items()}
    return replace(made, groups=groups)


def _group(name: str, file: GroupFile, venue: Timetable) -> Group:
    table = f"groups.{name}"
    if not name:
        raise ValueError("groups: a group must have a name")
    weekdays = venue.weekdays
    if file.weekdays is not None:
        weekdays = frozenset(map(_weekday_number, file.weekdays))
    if not weekdays or not weekdays <= venue.weekdays:
        raise ValueError(f"{table}: the weekdays must be one or more of the schedule's weekdays")
    day = _plan_within(f"{table}.day", file.day, venue.day)
    half_day: Plan = ()
    if file.half_day is not None:
        half_day = _plan_within(f"{table}.half_day", file.half_day, venue.half_day or venue.day)
    elif any(one.weekday() in weekdays for one in venue.half_days):
        needs = f"{table} needs a table half_day, because its day does not fit a half day"
        half_day = _plan_within(needs, file.day, venue.half_day)
    return Group(frozenset(file.symbols), weekdays, day, half_day)


def _plan_within(table: str, lines: Mapping[str, str], venue: Plan) -> Plan:
    """Read a group's changes, which must lie between the start and the end of the venue's day."""
    if {END, UNCHANGED} & {*lines.values()}:
        raise ValueError(f"{table}: a group cannot have {END} or {UNCHANGED}; use CLOSED")
    plan = _ascending(table, lines)
    for text, (at, _) in zip(lines, plan, strict=True):
        if not venue[0][0] <= at < venue[-1][0]:
            raise ValueError(f"{table}: {text} is not between the day's first time and its {END}")
    return plan


def _weekday_number(name: str) -> int:
    if name not in _WEEKDAYS:
        raise ValueError(f"weekdays: {name!r} is not one of {', '.join(_WEEKDAYS)}")
    return _WEEKDAYS.index(name)


def _plan_of_day(table: str, lines: Mapping[str, str]) -> Plan:
    """Read a day's changes, which must ascend and finish with the day's end."""
    plan = _ascending(table, lines)
    if len(plan) < 2 or plan[-1][1] is not None or any(phase is None for _, phase in plan[:-1]):
        msg = f"{table}: the first line must be a phase, and only the last line must be {END}"
        raise ValueError(msg)
    return plan


def _ascending(table: str, lines: Mapping[str, str]) -> Plan:
    plan = tuple((_parse_time(table, at), _phase(table, at, name)) for at, name in lines.items())
    for (earlier, _), (later, _) in pairwise(plan):
        if later <= earlier:
            msg = f"{table}: the times must be in ascending order"
            raise ValueError(msg)
    return plan


def _parse_time(table: str, text: str) -> int:
    found = _TIME.fullmatch(text)
    if found is not None:
        hours, minutes, seconds = (int(part or 0) for part in found.groups())
        total = hours * 3_600 + minutes * 60 + seconds
        if total <= _DAY_S:
            return total
    raise ValueError(f'{table}: {text!r} is not a valid time of day, such as "09:30" or "09:30:15"')


def _phase(table: str, at: str, name: str) -> Phase | None:
    if name == END:
        return None
    if name == UNCHANGED:
        return Phase.CONTINUOUS  # The calendar counts these hours as trading hours.
    if name not in Phase.__members__:
        msg = f"{table}, {at}: {name!r} is not one of {', '.join(Phase.__members__)},"
        msg += f" {UNCHANGED}, {END}"
        raise ValueError(msg)
    return Phase[name]


def _parse_date(table: str, text: str) -> date:
    try:
        if _DATE.fullmatch(text):
            return date.fromisoformat(text)
    except ValueError:
        pass
    raise ValueError(
        f'{table}: {text!r} is not a valid date; use the form 2026-12-25 = "Christmas Day"'
    )
