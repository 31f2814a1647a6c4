"""Plays one run of a sweep, and turns the outcomes of all runs into a table and a warning."""

import warnings
from collections.abc import Mapping, Sequence
from dataclasses import fields
from typing import Final, NamedTuple

import numpy as np

from oms.lab.backtest.playable import Playable
from oms.lab.backtest.run_of import BacktestWarning, performance_of, warnings_of
from oms.lab.backtest.runner import StrategyFunction, play_backtest
from oms.lab.performance import Summary
from oms.lab.sweeps.isolation import isolated
from oms.lab.tables import Column, Table

FIGURES: Final = tuple(one.name for one in fields(Summary))


class Outcome(NamedTuple):
    """The result of one run. A failed run has an error instead of a summary."""

    summary: Summary | None
    warnings: tuple[str, ...] = ()
    error: str = ""


def play_run(
    day: Playable, strategy: StrategyFunction, parameters: Mapping[str, object], *,
    known_as: Playable | None = None,
) -> Outcome:  # fmt: skip
    with isolated(strategy, parameters) as own:
        record = play_backtest(day, own.strategy, own.parameters, log=False, known_as=known_as)
    return Outcome(performance_of(record).summary(), (*warnings_of(record), *own.warnings))


def table_of(labels: Sequence[Mapping[str, object]], outcomes: Sequence[Outcome]) -> Table:
    """One row for each run. The figures of a failed run are NaN."""
    results: dict[str, Column] = {
        name: np.array([getattr(one.summary, name, np.nan) for one in outcomes]) for name in FIGURES
    }
    results["warnings"] = np.array(["; ".join(one.warnings) for one in outcomes], str)
    parameters = {
        f"parameter_{name}" if name in results else name: _column([one[name] for one in labels])
        for name in labels[0]
    }
    return Table(parameters | results)


def _column(values: list[object]) -> Column:
    for kind in (int | float | np.number), str:
        if all(isinstance(one, kind) for one in values):
            return np.array(values)
    return values


def warn_about_runs(outcomes: Sequence[Outcome], stacklevel: int) -> None:
    """Issue one warning for all runs. `stacklevel` counts from the caller."""
    if warned := [one.warnings for one in outcomes if one.warnings]:
        text = f"{len(warned)} of {len(outcomes)} runs have warnings, for example: {warned[0][0]}"
        warnings.warn(
            f"{text}. See the column `warnings`.", BacktestWarning, stacklevel=stacklevel + 1
        )
