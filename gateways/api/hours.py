"""Answers when the venue trades: now by its instruments' phases, later by its timetable.

Called by the routes and the dialects.
"""

import asyncio
from collections.abc import Iterable
from datetime import UTC, date, tzinfo
from itertools import pairwise, tee
from typing import Annotated, Final, NamedTuple

from msgspec import Meta

from oms.admin.trading_day import date_of
from oms.config import SettingsError
from oms.gateways.api.calls import Answer, Call, NoParameters
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.fields import TradingDate
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.schema.text import write_time
from oms.gateways.api.venue import Venue
from oms.messages.enums import Phase
from oms.venue.timetable import paper_days
from oms.venue.timetable.timetable import DAYS_SEEN, Hours, Plan, Timetable

_ALL_DAY: Final[Plan] = ((0, Phase.CONTINUOUS), (24 * 60 * 60, None))


class LocalHours(NamedTuple):
    """A trading day and its continuous trading, in seconds of the local day."""

    day: date
    start_s: int
    open_s: int
    close_s: int
    end_s: int


class CalendarWanted(NoParameters, frozen=True, kw_only=True):
    """The first date, today's if it is left out, and the number of days."""

    trading_date: TradingDate | None = None
    days: Annotated[int, Meta(ge=1, le=DAYS_SEEN)] = 31


async def clock(call: Call) -> Answer:
    """Get the market clock.

    Returns the venue's time, whether any instrument is trading continuously, and the next open
    and close. The last two require a trading schedule in the gateway's data directory.
    """
    venue, timetable = call.venue, await _timetable(call.venue)
    now_ns, phases = venue.requests.log_ns(), venue.reader.phases
    now = {view.instrument_id: view.phase for view in venue.names.instruments.values()} | phases
    hours: Iterable[Hours] = ()
    if timetable is not None:
        hours = timetable.hours_for(now_ns, venue.trading_date, is_day_open=venue.is_day_open)
    opens, closes = tee(hours)
    return Answer(
        c.Clock(
            time=write_time(now_ns),
            trading_date=str(venue.trading_date),
            is_open=venue.is_day_open and Phase.CONTINUOUS in now.values(),
            next_open=next((write_time(at) for _, at, _ in opens if at > now_ns), None),
            next_close=next((write_time(at) for _, _, at in closes if at > now_ns), None),
        )
    )


async def calendar(call: Call) -> Answer:
    """Get the trading calendar.

    Returns the trading days and their hours. The list is empty without a trading schedule.
    """
    wanted, timetable = call.expect(CalendarWanted), await _timetable(call.venue)
    if timetable is None:
        return Answer(c.Calendar([], None))
    first = timetable.date_at(call.venue.requests.log_ns())
    if wanted.trading_date is not None:
        try:
            first = date_of(int(wanted.trading_date))
        except ValueError as error:
            raise wrong_field("trading_date", f"is invalid: {error}") from None
    days = [
        c.CalendarDay(str(one.trading_date), write_time(one.open_ns), write_time(one.close_ns))
        for one in timetable.hours(first, wanted.days)
    ]
    return Answer(c.Calendar(days, timetable.time_zone))


async def time_zone(venue: Venue) -> tzinfo:
    """The time zone in which dates and daily bars begin. Raises: Refusal."""
    if timetable := await _timetable(venue):
        return timetable.zone
    return paper_days.SCHEDULE.zone if imitates_stock_broker(venue) else UTC


def imitates_stock_broker(venue: Venue) -> bool:
    """Whether `oms up --symbols` or `oms drill --stocks` has created the venue."""
    drill = venue.drill()
    return venue.paper is not None or (drill is not None and drill.has_stocks)


async def has_paper_days(venue: Venue) -> bool:
    """Whether this is a paper venue that follows its original schedule. Raises: Refusal."""
    return venue.paper is not None and await _timetable(venue) == paper_days.SCHEDULE


async def local_hours(call: Call, *, first: date, last: date) -> list[LocalHours]:
    """The trading days of a period. Without a schedule, every day is one. Raises: Refusal."""
    return await asyncio.to_thread(_local_hours, await _timetable(call.venue), first, last)


def _local_hours(timetable: Timetable | None, first: date, last: date) -> list[LocalHours]:
    found = []
    for day in map(date.fromordinal, range(first.toordinal(), last.toordinal() + 1)):
        plan = _ALL_DAY if timetable is None else timetable.plan_of(day)
        trading = [
            (at, end) for (at, phase), (end, _) in pairwise(plan) if phase is Phase.CONTINUOUS
        ]
        if trading:
            found.append(LocalHours(day, plan[0][0], trading[0][0], trading[-1][1], plan[-1][0]))
    return found


async def _timetable(venue: Venue) -> Timetable | None:
    try:
        return await asyncio.to_thread(venue.timetable)
    except SettingsError as error:
        raise Refusal("UNAVAILABLE", "the venue's trading schedule cannot be read") from error
