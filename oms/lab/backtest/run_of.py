"""Builds the `Run` of a recorded day, from a strategy's record or from the market's events."""

import warnings
import weakref
from collections.abc import Mapping
from typing import TYPE_CHECKING, Final

import numpy as np

from oms.admin.samples import GUEST
from oms.lab.backtest.agreement import poor_agreement, warn_if_poor
from oms.lab.backtest.day_report import Report, different_in, report_of, strategy_warnings
from oms.lab.backtest.doubtful_fills import fill_warnings
from oms.lab.backtest.own_events import fills_in, orders_in, own_events
from oms.lab.backtest.run import Run
from oms.lab.backtest.runner import Record, StrategyFunction
from oms.lab.performance import Performance, Priced
from oms.lab.tape import Rows
from oms.messages.enums import EventKind
from oms.messages.reasons import RejectReason

if TYPE_CHECKING:
    from oms.lab.backtest.recorded import RecordedDay

_REJECTED: Final = int(EventKind.ORDER_REJECTED)
_CALLER: Final = 3  # the level of the user's frame, above a method of `RecordedDay`


class BacktestWarning(UserWarning):
    """The result of a backtest is unreliable, or its strategy had orders rejected."""


def run_of_record(
    record: Record, strategy: StrategyFunction, parameters: Mapping[str, object]
) -> Run:
    name = getattr(strategy, "__name__", type(strategy).__name__)
    report = None
    if record.has_log:
        day = record.day
        report = report_of(
            day.internals.venue, day.internals.undisturbed, day.instruments, day.units
        )
    run = Run(
        lambda: performance_of(record), lambda: record.day, report,
        warnings=warnings_of(record, report), name=name, parameters=parameters, user=record.user,
    )  # fmt: skip
    warn_if_poor(record.day.agreements, stacklevel=_CALLER)
    for text in run.warnings[len(poor_agreement(record.day.agreements)) :]:
        warnings.warn(text, BacktestWarning, stacklevel=_CALLER)
    return run


def run_of_events(day: "RecordedDay", report: Report, *, keeps_day: bool) -> Run:
    """The run of all users that the program has logged in, up to now."""
    instruments, events, zone = priced_instruments(day), _events_of(day), day.config.time_zone
    span = _span(
        day,
        instruments,
        day.internals.undisturbed.start_ns,
        [int(events["timestamp_ns"].max(initial=0))],
    )
    return Run(
        lambda: Performance(fills_in(events), orders_in(events), instruments, *span, zone),
        (lambda: day) if keeps_day else weakref.ref(day), report,
        warnings=(*report.warnings, *_fill_warnings_in(day, events)), name="backtest",
        parameters={}, user=GUEST,
    )  # fmt: skip


def warn_about_fills(day: "RecordedDay") -> None:
    """Issue the warnings about the fills of all users that the program has logged in."""
    for text in _fill_warnings_in(day, _events_of(day)):
        warnings.warn(text, BacktestWarning, stacklevel=_CALLER)


def _events_of(day: "RecordedDay") -> Rows:
    venue = day.internals.venue
    sessions = venue.engine.directory().sessions
    events = own_events(
        venue.events.records(),
        day.internals.tape,
        len(sessions),
        day.internals.undisturbed.start_ns,
    )
    numbers = [one.instrument_id for one in day.instruments]
    found: Rows = events[np.isin(events["instrument_id"], numbers) | (events["kind"] == _REJECTED)]
    return found


def _fill_warnings_in(day: "RecordedDay", events: Rows) -> list[str]:
    """Only a halt needs the orders, which take long to collect."""
    has_halts = any(one.resumed_ns for one in day.internals.timelines.values())
    return fill_warnings(day, fills_in(events), orders_in(events if has_halts else events[:0]))


def performance_of(record: Record) -> Performance:
    day, instruments = record.day, priced_instruments(record.day)
    last = [int(rows["time_ns"].max(initial=0)) for rows in (record.fills, record.orders)]
    span = _span(day, instruments, record.start_ns, last)
    return Performance(record.fills, record.orders, instruments, *span, day.config.time_zone)


def warnings_of(record: Record, report: Report | None = None) -> tuple[str, ...]:
    """The warnings of a run. One without a log has no report."""
    day, rejections = record.day, record.rejections
    about_fills = fill_warnings(day, record.fills, record.orders)
    if report is not None:
        return (*report.warnings, *about_fills)
    reason = RejectReason(rejections["reason"][0]).name if len(rejections) else ""
    different = different_in(day.internals.venue, day.internals.undisturbed, day.instruments)
    own = strategy_warnings(len(rejections), reason, (), different)
    return (*poor_agreement(day.agreements), *own, *about_fills)


def priced_instruments(day: "RecordedDay") -> tuple[Priced, ...]:
    found = []
    for one in day.instruments:
        times_ns = np.ascontiguousarray(
            day.internals.undisturbed.best(one.instrument_id)["time_ns"]
        )
        midpoints = day.internals.undisturbed.midpoints(one.instrument_id, times_ns)
        end_ns = day.internals.timelines[one.instrument_id].end_ns
        found.append(Priced(one.instrument_id, one.symbol, day.units, times_ns, midpoints, end_ns))
    return tuple(found)


def _span(
    day: "RecordedDay", instruments: tuple[Priced, ...], opened_ns: int, own_ns: list[int]
) -> tuple[int, int]:
    """From the first price to now, but not beyond both the recording and the program's orders."""
    first_ns = min((int(one.times_ns[0]) for one in instruments if len(one.times_ns)), default=0)
    end_ns = min(day.internals.venue.now_ns, max(day.internals.undisturbed.end_ns, *own_ns))
    return min(max(opened_ns, first_ns), end_ns), end_ns
