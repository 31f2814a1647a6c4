"""`Run`: the result of a backtest, with its tables, summary, chart and explanations.

`RecordedDay` makes it from a strategy's record or from the market's events. The figures are
computed in `run_of.py` and `performance.py`, and shown by `run_page.py`.
"""

# ruff: noqa: UP037 - `RecordedDay` is quoted, so that `inspect.signature` need not resolve it.

import operator
import re
import warnings
import weakref
from collections.abc import Callable, Mapping
from datetime import timedelta
from decimal import Decimal
from functools import cache, cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Final

import numpy as np

from oms.admin.samples import GUEST
from oms.errors import InvalidArgument
from oms.lab import saving
from oms.lab.backtest import run_page
from oms.lab.backtest.book_history import book_table
from oms.lab.backtest.day_report import Report, report_of
from oms.lab.backtest.deferred_log import DeferredLog
from oms.lab.backtest.outcomes import Outcomes
from oms.lab.backtest.run_of import (
    CALLER,
    BacktestWarning,
    covered_fills,
    deferred_performance,
    fill_warnings_in,
    performance_of,
    warnings_of,
)
from oms.lab.backtest.runner import Record, StrategyFunction, parameters_text
from oms.lab.backtest.terms import Terms
from oms.lab.backtest.wrong_data import accepted_alarms
from oms.lab.performance import Nanoseconds, Performance, Summary
from oms.lab.tables import Table
from oms.lab.tape import Rows
from oms.messages.decimals import in_own_context
from oms.runtime.memory_limit import ReportingMemory
lazy from oms.lab.why.explain import Why

if TYPE_CHECKING:
    from oms.lab.backtest.recorded import RecordedDay

ROWS_MAX: Final = 10_000_000  # of a table with a row for each interval
_UNITS_NS: Final = {
    "ns": 1,
    "us": 10**3,
    "ms": 10**6,
    "s": 10**9,
    "min": 6 * 10**10,
    "h": 36 * 10**11,
}
_INTERVAL: Final = re.compile(rf"(\d+(?:\.\d+)?) ?({'|'.join(_UNITS_NS)})")
_READ: Final = "docs/backtesting.md, Results"


class Run:
    """The result of a backtest. `RecordedDay.backtest` returns it.

    Printing it gives the summary and all warnings. A notebook also shows the chart. Prices,
    quantities and money are floats in the units of the data. Positions are valued at the midpoint
    of the recording without the strategy, which the strategy cannot move.

    Attributes:
        parameters: The keyword arguments that the strategy was called with.
        warnings: The reasons not to trust the result, as texts. It is empty if there are none.
    """

    def __init__(
        self, performance: Callable[[], Performance], day: Callable[[], "RecordedDay | None"],
        report: Report | Callable[[], Report] | None, *, warnings: tuple[str, ...], name: str,
        parameters: Mapping[str, object], user: str, start: str = "",
    ) -> None:  # fmt: skip
        self.parameters = dict(parameters)
        self.warnings = warnings
        self._make_performance = performance
        self._day = day
        self._report = report
        self._name = name
        self._user = user
        self._start = start

    @cached_property
    def _performance(self) -> Performance:
        with ReportingMemory():
            return self._make_performance()

    @cached_property
    def summary(self) -> Summary:
        """The key figures, such as the profit, the fees and the drawdown."""
        with ReportingMemory():
            return self._performance.summary()

    @property
    def terms(self) -> tuple[Terms, ...]:
        """For each instrument, the terms that the run used, and which of them were inferred."""
        return tuple(one.contract.terms for one in self._performance.instruments)

    @property
    def report(self) -> Report:
        """The report of the replay, which compares it with the recording.

        It is computed from what the run has kept, without writing the log.

        Raises:
            CommandRejected: The run was made with `log=False`.
        """
        if callable(self._report):
            with ReportingMemory():
                return self._report()
        return self._report or self.day.report()

    @property
    def day(self) -> "RecordedDay":
        """The market in which the strategy traded, for example to `save` its log.

        Raises:
            InvalidArgument: The run belongs to `play`, and the program has not kept the day.
        """
        with ReportingMemory():
            day = self._day()
        if day is None:
            raise InvalidArgument(
                what="the market of this run no longer exists",
                why="the report of `play` does not keep the market and its log in memory",
                do="keep the result of `Market.day` in a variable, or use `day.result()`",
                read=_READ,
            )
        return day

    @property
    def fills(self) -> Table:
        """One row for each fill.

        The columns are `time`, `id` (of the order), `symbol`, `side`, `price`, `qty`, `fee`,
        `is_passive`, `mid`, `markout_1s`, `markout_10s` and `is_self_trade`. `mid` is the midpoint
        of the recording without the strategy at the time of the fill. A markout is the gain for
        each unit at that midpoint so much later. It is NaN for a self-trade, and if the recording
        of the instrument ends before that time.
        """
        with ReportingMemory():
            return self._performance.fills_table()

    @property
    def orders(self) -> Table:
        """One row for each order.

        The columns are `time` (of the arrival at the venue), `id`, `symbol`, `side`, `price` (NaN
        for a market order), `qty`, `tif`, `filled`, `state`, `ended`, `reject_reason` and
        `order_id` (assigned by the venue).
        """
        with ReportingMemory():
            return self._performance.orders_table()

    def equity(self, every: str | float | timedelta = "1s") -> Table:
        """Return the profit and the position over time.

        Args:
            every: The interval between two rows: a text such as "100ms", "1s", "5min" or "1h", a
                number of seconds, or a `timedelta`.

        Returns:
            A row for each multiple of the interval, and a last row for the end of the run. The
            columns are `time`, `pnl` (after fees), `cash`, `fees`, `position` and `mid`. With
            several instruments, each has its own columns, such as `position_MSFT` and `mid_MSFT`.

        Raises:
            ValueError: `every` is not a positive interval, or gives more than ten million rows.
        """
        with ReportingMemory():
            return self._performance.equity_table(self._times_ns(every))

    def book(
        self, every: str | float | timedelta = "1s", levels: int = 5, symbol: str = ""
    ) -> Table:
        """Return snapshots of the order book, including the strategy's own orders.

        Args:
            every: The interval between two rows, as for `equity`.
            levels: The number of price levels on each side.
            symbol: The instrument. The default is the first instrument.

        Returns:
            A row for each time of `equity`. The columns are `time`, and `bid_1`, `bid_qty_1`,
            `ask_1`, `ask_qty_1` and so on for each level. A missing level has the price NaN and the
            quantity 0.

        Raises:
            InvalidArgument: The instrument does not exist.
            ValueError: `every` or `levels` is invalid.
            CommandRejected: The run has no log.
        """
        if operator.index(levels) < 1:
            raise ValueError(f"levels must be at least 1, not {levels!r}")
        venue = self.day._venue  # noqa: SLF001 - it is of this package
        venue.check_log()
        with ReportingMemory():
            return book_table(venue, self._performance, self._times_ns(every), int(levels), symbol)

    def why(self, order: int, *, user: str = "") -> Why:
        """Explain why an order was rejected, filled or not filled.

        Args:
            order: A value of the column `id`, which is also what `buy` and `sell` return.
            user: The user who entered the order. The default is the strategy's user.

        Returns:
            The explanation, which can be printed.

        Raises:
            InvalidArgument: The run has no such order.
            CommandRejected: The run has no log.
        """
        return self.day.why(order, user=user or self._user)

    def chart(self, path: Path | str) -> None:
        """Write an SVG chart of the profit, the position and the midpoint.

        Args:
            path: The file to write. An existing file is replaced.

        Raises:
            InvalidArgument: The path has the extension of another format, such as `.png`.
            FileExistsError: The path is a file of a venue or a backup. Nothing was written.
        """
        saving.save_chart(Path(path), run_page.chart(self._performance))

    def __repr__(self) -> str:
        return run_page.as_text(
            self._title(), self.summary, self.warnings, self.terms, start=self._start
        )

    def _repr_html_(self) -> str:
        return run_page.as_html(
            self._title(), self.summary, self.warnings, self.terms, start=self._start,
            drawing=run_page.chart(self._performance),
            report=str(self.report) if self._report else "",
        )  # fmt: skip

    def _title(self) -> str:
        symbols = ", ".join(one.symbol for one in self._performance.instruments)
        arguments = f"({parameters_text(self.parameters)})" if self.parameters else ""
        return f"{self._name}{arguments} on {symbols}"

    def _times_ns(self, every: str | float | timedelta) -> Nanoseconds:
        step_ns, performance = _interval_ns(every), self._performance
        first_ns = -(-performance.start_ns // step_ns) * step_ns
        if (count := (performance.end_ns - first_ns) // step_ns) >= ROWS_MAX:
            raise ValueError(f"every={every!r} gives {count:,} rows; the maximum is {ROWS_MAX:,}")
        # `np.arange` would compute the number of rows from rounded floats.
        times_ns = range(first_ns, performance.end_ns, step_ns)
        return np.array([*times_ns, performance.end_ns], np.int64)


def run_of_record(
    record: "Record[RecordedDay]", strategy: StrategyFunction, parameters: Mapping[str, object],
    start: "RecordedDay | None",
) -> Run:  # fmt: skip
    """`start` is a fork of the day from before the run, or None if the run is to have no log."""
    name = getattr(strategy, "__name__", type(strategy).__name__)
    log = None if start is None else DeferredLog(start, record)

    @cache
    def report() -> Report:
        played = record.day.internals
        return report_of(played, covered_fills(record), Outcomes.kept_by(played.seat))

    def day() -> "RecordedDay":
        return record.day if log is None else log.day

    trips = report().trips if log is not None and record.day.internals.seat.has_seen_trip else ()
    state = record.day.internals
    run = Run(
        lambda: performance_of(record), day, None if log is None else report,
        warnings=warnings_of(record, trips), name=name, parameters=parameters, user=record.user,
        start=state.dated_text(max(state.undisturbed.at_ns, record.start_ns)),
    )  # fmt: skip
    for text in run.warnings[len(accepted_alarms(record.day.agreements)) :]:
        warnings.warn(text, BacktestWarning, stacklevel=CALLER)
    return run


def run_of_events(day: "RecordedDay", events: Rows, report: Report, *, keeps_day: bool) -> Run:
    """The run of all users that the program has logged in, up to now, from `own_events`."""
    state = day.internals
    return Run(
        deferred_performance(state, events),
        (lambda: day) if keeps_day else weakref.ref(day), report,
        warnings=(*report.warnings, *fill_warnings_in(state, events)), name="backtest",
        parameters={}, user=GUEST, start=report.start,
    )  # fmt: skip


@in_own_context
def _interval_ns(every: object) -> int:
    length_ns = 0
    if isinstance(every, timedelta):
        length_ns = every // timedelta(microseconds=1) * 1_000
    elif isinstance(every, str) and (found := _INTERVAL.fullmatch(every)):
        length_ns = int(Decimal(found[1]) * _UNITS_NS[found[2]])
    elif isinstance(every, int | float | np.integer) and np.isfinite(every):
        length_ns = round(float(every) * _UNITS_NS["s"])
    if length_ns <= 0:
        raise ValueError(
            'every must be a positive interval, such as "100ms", "1s", "5min", "1h", a number of '
            f"seconds or a timedelta, not {every!r}"
        )
    return length_ns
