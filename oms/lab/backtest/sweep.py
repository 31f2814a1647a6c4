"""Runs a strategy for each combination of parameters, for `RecordedDay.sweep`.

The runs keep no log. Their results do not depend on the number of processes, or on which process
plays which run, because each run plays its own fork of the day.
"""

import operator
import os
import sys
import time
import warnings
from collections.abc import Generator, Iterable, Mapping
from contextlib import closing
from dataclasses import dataclass, fields
from itertools import product
from typing import TYPE_CHECKING, Final

import numpy as np

from oms.lab.backtest.portable_day import PortableDay
from oms.lab.backtest.run import parameters_text
from oms.lab.backtest.run_of import BacktestWarning, performance_of, warnings_of
from oms.lab.backtest.runner import StrategyFunction, play_backtest
from oms.lab.backtest.workers import CannotStart, TaskFailed, in_processes, in_this_process
from oms.lab.performance import Summary
from oms.lab.tables import Column, Table

if TYPE_CHECKING:
    from oms.lab.backtest.recorded import RecordedDay

Outcome = tuple[Summary, tuple[str, ...]]  # with the warnings

_BAR_WIDTH: Final = 30
_REDRAW_S: Final = 0.1
_CALLER: Final = 3  # the level of the user's frame, seen from `sweep`


@dataclass(frozen=True)
class _Runs:
    """The work of a sweep. It can be pickled."""

    day: "RecordedDay"
    strategy: StrategyFunction
    grid: list[dict[str, object]]

    def __call__(self, number: int) -> Outcome:
        record = play_backtest(self.day, self.strategy, self.grid[number], log=False)
        return performance_of(record).summary(), warnings_of(record)

    def __reduce__(self) -> tuple[object, ...]:
        return _runs_in_worker, (PortableDay.of(self.day), self.strategy, self.grid)


def _runs_in_worker(
    day: PortableDay, strategy: StrategyFunction, grid: list[dict[str, object]]
) -> _Runs:
    return _Runs(day.open(), strategy, grid)


def sweep(
    day: "RecordedDay", strategy: StrategyFunction, grid: Mapping[str, object], *,
    workers: int | None, progress: bool | None,
) -> Table:  # fmt: skip
    if workers is not None and operator.index(workers) < 1:
        raise ValueError(f"workers must be at least 1, not {workers!r}")
    values = [_values_of(name, one) for name, one in grid.items()]
    runs = _Runs(day, strategy, [dict(zip(grid, one, strict=True)) for one in product(*values)])
    found: dict[int, Outcome] = {}
    bar = _Bar(len(runs.grid), is_shown=_is_watched() if progress is None else progress)
    failure = None
    try:
        with closing(_outcomes(runs, min(workers or _core_count(), len(runs.grid)))) as outcomes:
            for number, outcome in outcomes:
                found[number] = outcome
                bar.show(len(found))
    except TaskFailed as failed:
        failure = failed
    finally:
        bar.close()
    if failure is not None:
        failure.error.add_note(f"The run with {parameters_text(runs.grid[failure.task])} failed.")
        raise failure.error
    ordered = [found[number] for number in range(len(runs.grid))]
    if warned := [texts for _, texts in ordered if texts]:
        text = f"{len(warned)} of {len(ordered)} runs have warnings, for example: {warned[0][0]}"
        warnings.warn(f"{text}. See the column `warnings`.", BacktestWarning, stacklevel=_CALLER)
    return _table(runs.grid, ordered)


def _values_of(name: str, given: object) -> list[object]:
    if not isinstance(given, Iterable) or isinstance(given, str | bytes | Mapping):
        return [given]
    values = given.tolist() if isinstance(given, np.ndarray) and given.ndim == 1 else list(given)
    if not values:
        raise ValueError(f"the parameter {name} must have at least one value")
    return list(values)


def _core_count() -> int:
    affinity = getattr(os, "sched_getaffinity", None)
    return len(affinity(0)) if affinity else os.cpu_count() or 1


def _outcomes(runs: _Runs, workers: int) -> Generator[tuple[int, Outcome], None, None]:
    if workers > 1:
        try:
            yield from in_processes(runs, len(runs.grid), workers)
        except CannotStart as why:
            text = f"the sweep uses only one core, because {why}"
            warnings.warn(text, RuntimeWarning, stacklevel=_CALLER + 1)
        else:
            return
    yield from in_this_process(runs, len(runs.grid))


def _table(grid: list[dict[str, object]], outcomes: list[Outcome]) -> Table:
    results: dict[str, Column] = {
        one.name: np.array([getattr(summary, one.name) for summary, _ in outcomes])
        for one in fields(Summary)
    }
    results["warnings"] = np.array(["; ".join(texts) for _, texts in outcomes], str)
    parameters = {
        f"parameter_{name}" if name in results else name: _column([one[name] for one in grid])
        for name in grid[0]
    }
    return Table(parameters | results)


def _column(values: list[object]) -> Column:
    for kind in (int | float | np.number), str:
        if all(isinstance(one, kind) for one in values):
            return np.array(values)
    return values


def _is_watched() -> bool:
    """Whether standard error is a terminal or a notebook's cell."""
    stream = sys.stderr
    return type(stream).__module__.startswith("ipykernel") or bool(stream and stream.isatty())


class _Bar:
    """A progress bar on standard error."""

    def __init__(self, count: int, *, is_shown: bool) -> None:
        self._count = count
        self._is_shown = is_shown
        self._began_s = time.monotonic()
        self._drawn_s = -_REDRAW_S
        self.show(0)

    def show(self, done: int) -> None:
        took_s = time.monotonic() - self._began_s
        if not self._is_shown or (done < self._count and took_s < self._drawn_s + _REDRAW_S):
            return
        self._drawn_s = took_s
        bar = ("#" * (_BAR_WIDTH * done // self._count)).ljust(_BAR_WIDTH, "-")
        left = f", {took_s * (self._count / done - 1):.0f} s left" if 0 < done < self._count else ""
        sys.stderr.write(f"\r[{bar}] {done:,} of {self._count:,} runs, {took_s:.0f} s{left:<16}")
        sys.stderr.flush()

    def close(self) -> None:
        if self._is_shown:
            sys.stderr.write("\n")
