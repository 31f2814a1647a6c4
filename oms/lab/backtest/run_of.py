"""Computes the performance and the warnings of a run, from its record or the market's events."""

import warnings
from collections.abc import Callable, Sequence
from typing import Final

import numpy as np

from oms.lab.backtest.day_state import DayState
from oms.lab.backtest.doubtful_fills import fill_warnings
from oms.lab.backtest.doubtful_orders import events_to_check, order_warnings
from oms.lab.backtest.midpoints import UPDATE_NS_MAX, recorded_times
from oms.lab.backtest.own_events import fills_in, orders_in
from oms.lab.backtest.playable import Playable
from oms.lab.backtest.runner import Record
from oms.lab.backtest.strategy_effects import different_in, strategy_warnings
from oms.lab.backtest.wrong_data import accepted_alarms
from oms.lab.performance import Nanoseconds, Performance, Priced, is_self_trade
from oms.lab.tape import Rows
from oms.messages.reasons import RejectReason

CALLER: Final = 3  # the level of the user's frame, above a method of `RecordedDay`


class BacktestWarning(UserWarning):
    """The result of a backtest is unreliable, or its strategy had orders rejected."""


def warn_about_fills(day: DayState, events: Rows) -> None:
    """Issue the warnings about the fills and orders of all users that the program has logged in."""
    for text in fill_warnings_in(day, events):
        warnings.warn(text, BacktestWarning, stacklevel=CALLER)


def fill_warnings_in(day: DayState, events: Rows) -> list[str]:
    """Only gaps, rolls and incomplete books need the orders, which take long to collect."""
    timelines = day.timelines.values()
    needs_orders = any(
        one.gaps_ns or one.rolls_ns or one.snapshot_ns or one.edges is not None for one in timelines
    )
    texts = fill_warnings(day, fills_in(events), orders_in(events if needs_orders else events[:0]))
    return texts + order_warnings(day, orders_in(events_to_check(day, events)))


def performance_of(record: Record[Playable]) -> Performance:
    day = record.day.internals
    instruments = priced_instruments(day)
    last = [int(rows["time_ns"].max(initial=0)) for rows in (record.fills, record.orders)]
    span = _span(day, instruments, record.start_ns, last)
    fills, zone = covered_fills(record), day.time_zone
    return Performance(fills, record.orders, instruments, *span, zone, _booked_ns(day, fills))


def deferred_performance(day: DayState, events: Rows) -> Callable[[], Performance]:
    """Return a function that computes the performance from `own_events`, and keeps no venue."""
    instruments, zone, opened_ns = priced_instruments(day), day.time_zone, day.undisturbed.start_ns
    span = _span(day, instruments, opened_ns, [int(events["timestamp_ns"].max(initial=0))])
    fills = fills_in(events)
    booked_ns = _booked_ns(day, fills)
    return lambda: Performance(fills, orders_in(events), instruments, *span, zone, booked_ns)


def covered_fills(record: Record[Playable]) -> Rows:
    """In the log of a venue, the user's earlier orders can also fill in other instruments."""
    numbers = [one.instrument_id for one in record.day.internals.instruments]
    found: Rows = record.fills[np.isin(record.fills["instrument_id"], numbers)]
    return found


def _booked_ns(day: DayState, fills: Rows) -> Nanoseconds:
    """A fill that a recorded update has caused counts from the same time as its midpoint."""
    times_ns = fills["time_ns"]
    recorded_ns = recorded_times(day.tape, times_ns)
    is_caused = (fills["is_passive"] != 0) & ~is_self_trade(fills)
    is_caused &= times_ns - recorded_ns < UPDATE_NS_MAX
    return np.maximum.accumulate(np.where(is_caused, recorded_ns, times_ns))


def warnings_of(record: Record[Playable], trips: Sequence[str] = ()) -> tuple[str, ...]:
    """The warnings of a run. Only a run with a log has the texts of `Report.trips`."""
    day, rejections = record.day.internals, record.rejections
    about_fills = fill_warnings(day, record.fills, record.orders)
    reason = RejectReason(rejections["reason"][0]).name if len(rejections) else ""
    different = different_in(day)
    own = strategy_warnings(len(rejections), reason, trips, different)
    about_orders = order_warnings(day, record.orders)
    return (*accepted_alarms(day.undisturbed.agreements), *own, *about_fills, *about_orders)


def priced_instruments(day: DayState) -> tuple[Priced, ...]:
    found = []
    for contract in day.contracts:
        number, symbol, *_ = contract.instrument
        midpoints, best = day.midpoints(number), day.undisturbed.best(number)
        end_ns = day.timelines[number].end_ns
        found.append(Priced(number, symbol, contract.units, contract, midpoints, best, end_ns))
    return tuple(found)


def _span(
    day: DayState, instruments: tuple[Priced, ...], opened_ns: int, own_ns: list[int]
) -> tuple[int, int]:
    """From the first price to now, but not beyond both the recording and the program's orders."""
    firsts_ns = [int(one.best["time_ns"][0]) for one in instruments if len(one.best)]
    first_ns, venue = min(firsts_ns, default=0), day.venue
    own_end_ns = min(max(own_ns), max(venue.now_ns, venue.engine.last_timestamp_ns))
    end_ns = max(min(venue.now_ns, day.undisturbed.end_ns), own_end_ns)
    return min(max(opened_ns, first_ns), end_ns), end_ns
