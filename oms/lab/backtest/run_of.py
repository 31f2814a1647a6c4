"""Builds the `Run` of a recorded day, from a strategy's record or from the market's events."""

import warnings
import weakref
from collections.abc import Mapping, Sequence
from functools import cache
from typing import TYPE_CHECKING, Final

import numpy as np

from oms.admin.samples import GUEST
from oms.lab.backtest.day_report import Report, different_in, report_of, strategy_warnings
from oms.lab.backtest.deferred_log import DeferredLog
from oms.lab.backtest.doubtful_fills import fill_warnings
from oms.lab.backtest.doubtful_orders import events_to_check, order_warnings
from oms.lab.backtest.midpoints import UPDATE_NS_MAX, recorded_times
from oms.lab.backtest.outcomes import Outcomes
from oms.lab.backtest.own_events import fills_in, orders_in
from oms.lab.backtest.run import Run
from oms.lab.backtest.runner import Record, StrategyFunction
from oms.lab.backtest.wrong_data import accepted_alarms
from oms.lab.performance import Nanoseconds, Performance, Priced, is_self_trade
from oms.lab.tape import Rows
from oms.messages.reasons import RejectReason

if TYPE_CHECKING:
    from oms.lab.backtest.recorded import RecordedDay

_CALLER: Final = 3  # the level of the user's frame, above a method of `RecordedDay`


class BacktestWarning(UserWarning):
    """The result of a backtest is unreliable, or its strategy had orders rejected."""


def run_of_record(
    record: Record, strategy: StrategyFunction, parameters: Mapping[str, object],
    start: RecordedDay | None,
) -> Run:  # fmt: skip
    """`start` is a fork of the day from before the run, or None if the run is to have no log."""
    name = getattr(strategy, "__name__", type(strategy).__name__)
    log = None if start is None else DeferredLog(start, record)

    @cache
    def report() -> Report:
        played = record.day.internals
        return report_of(played, _covered_fills(record), Outcomes.kept_by(played.seat))

    def day() -> RecordedDay:
        return record.day if log is None else log.day

    trips = report().trips if log is not None and record.day.internals.seat.has_seen_trip else ()
    state = record.day.internals
    run = Run(
        lambda: performance_of(record), day, None if log is None else report,
        warnings=warnings_of(record, trips), name=name, parameters=parameters, user=record.user,
        start=state.dated_text(max(state.undisturbed.at_ns, record.start_ns)),
    )  # fmt: skip
    for text in run.warnings[len(accepted_alarms(record.day.agreements)) :]:
        warnings.warn(text, BacktestWarning, stacklevel=_CALLER)
    return run


def run_of_events(day: RecordedDay, events: Rows, report: Report, *, keeps_day: bool) -> Run:
    """The run of all users that the program has logged in, up to now, from `own_events`."""
    instruments, zone = priced_instruments(day), day.config.time_zone
    opened_ns = day.internals.undisturbed.start_ns
    span = _span(day, instruments, opened_ns, [int(events["timestamp_ns"].max(initial=0))])
    fills = fills_in(events)
    booked_ns = _booked_ns(day, fills)
    return Run(
        lambda: Performance(fills, orders_in(events), instruments, *span, zone, booked_ns),
        (lambda: day) if keeps_day else weakref.ref(day), report,
        warnings=(*report.warnings, *_fill_warnings_in(day, events)), name="backtest",
        parameters={}, user=GUEST, start=report.start,
    )  # fmt: skip


def warn_about_fills(day: RecordedDay, events: Rows) -> None:
    """Issue the warnings about the fills and orders of all users that the program has logged in."""
    for text in _fill_warnings_in(day, events):
        warnings.warn(text, BacktestWarning, stacklevel=_CALLER)


def _fill_warnings_in(day: RecordedDay, events: Rows) -> list[str]:
    """Only gaps, rolls and incomplete books need the orders, which take long to collect."""
    timelines = day.internals.timelines.values()
    needs_orders = any(
        one.gaps_ns or one.rolls_ns or one.snapshot_ns or one.edges is not None for one in timelines
    )
    texts = fill_warnings(day, fills_in(events), orders_in(events if needs_orders else events[:0]))
    return texts + order_warnings(day.internals, orders_in(events_to_check(day.internals, events)))


def performance_of(record: Record) -> Performance:
    day, instruments = record.day, priced_instruments(record.day)
    last = [int(rows["time_ns"].max(initial=0)) for rows in (record.fills, record.orders)]
    span = _span(day, instruments, record.start_ns, last)
    fills, zone = _covered_fills(record), day.config.time_zone
    return Performance(fills, record.orders, instruments, *span, zone, _booked_ns(day, fills))


def _covered_fills(record: Record) -> Rows:
    """In the log of a venue, the user's earlier orders can also fill in other instruments."""
    numbers = [one.instrument_id for one in record.day.instruments]
    found: Rows = record.fills[np.isin(record.fills["instrument_id"], numbers)]
    return found


def _booked_ns(day: RecordedDay, fills: Rows) -> Nanoseconds:
    """A fill that a recorded update has caused counts from the same time as its midpoint."""
    times_ns = fills["time_ns"]
    recorded_ns = recorded_times(day.internals.tape, times_ns)
    is_caused = (fills["is_passive"] != 0) & ~is_self_trade(fills)
    is_caused &= times_ns - recorded_ns < UPDATE_NS_MAX
    return np.maximum.accumulate(np.where(is_caused, recorded_ns, times_ns))


def warnings_of(record: Record, trips: Sequence[str] = ()) -> tuple[str, ...]:
    """The warnings of a run. Only a run with a log has the texts of `Report.trips`."""
    day, rejections = record.day, record.rejections
    about_fills = fill_warnings(day, record.fills, record.orders)
    reason = RejectReason(rejections["reason"][0]).name if len(rejections) else ""
    different = different_in(day.internals)
    own = strategy_warnings(len(rejections), reason, trips, different)
    about_orders = order_warnings(day.internals, record.orders)
    return (*accepted_alarms(day.agreements), *own, *about_fills, *about_orders)


def priced_instruments(day: RecordedDay) -> tuple[Priced, ...]:
    state, found = day.internals, []
    for contract in state.contracts:
        number, symbol, *_ = contract.instrument
        midpoints, best = state.midpoints(number), state.undisturbed.best(number)
        end_ns = state.timelines[number].end_ns
        found.append(Priced(number, symbol, day.units, contract, midpoints, best, end_ns))
    return tuple(found)


def _span(
    day: RecordedDay, instruments: tuple[Priced, ...], opened_ns: int, own_ns: list[int]
) -> tuple[int, int]:
    """From the first price to now, but not beyond both the recording and the program's orders."""
    firsts_ns = [int(one.best["time_ns"][0]) for one in instruments if len(one.best)]
    first_ns, venue = min(firsts_ns, default=0), day.internals.venue
    own_end_ns = min(max(own_ns), max(venue.now_ns, venue.engine.last_timestamp_ns))
    end_ns = max(min(venue.now_ns, day.internals.undisturbed.end_ns), own_end_ns)
    return min(max(opened_ns, first_ns), end_ns), end_ns
