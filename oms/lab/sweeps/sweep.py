"""Runs a strategy for each combination of parameters, latency and fees, for `RecordedDay.sweep`.

The runs keep no log. Their results do not depend on the number of processes, or on which process
plays which run, because each run has its own fork of the day and its own copy of the strategy.
"""

import warnings
from collections.abc import Generator, Mapping
from contextlib import closing
from dataclasses import dataclass, replace
from typing import Final

from oms.lab.backtest.playable import Playable
from oms.lab.backtest.runner import StrategyFunction, parameters_text
from oms.lab.sweeps.portable_day import PortableDay
from oms.lab.sweeps.shipping.parcel import CannotStart
from oms.lab.sweeps.shipping.survey import import_needed_modules
from oms.lab.sweeps.sweep_grid import Grid, takes_any_keyword, terms_among
from oms.lab.sweeps.sweep_progress import SweepBar
from oms.lab.sweeps.sweep_rows import Outcome, play_run, table_of, warn_about_runs
from oms.lab.sweeps.user_modules import with_needed_modules
from oms.lab.sweeps.workers import Failed, in_processes, in_this_process, worker_count
from oms.lab.tables import Table

_CALLER: Final = 3  # the level of the user's frame, seen from `sweep`

_Positions = tuple[int, ...]  # of the latency and the fees among their values
_Run = tuple[_Positions, dict[str, object]]  # with the strategy's parameters


def sweep(
    day: Playable, strategy: StrategyFunction, keywords: Mapping[str, object], *,
    workers: int | None, progress: bool | None,
) -> Table:  # fmt: skip
    grid = Grid(keywords)
    workers = min(worker_count(workers), len(grid))
    runs = _runs_of(day, strategy, grid)
    found: dict[int, Outcome] = {}

    def play_missing_runs() -> None:
        import_needed_modules(strategy, grid.values)
        missing = [number for number in range(len(grid)) if number not in found]
        rest = replace(runs, runs=[runs.runs[number] for number in missing])
        with closing(_outcomes(rest, min(workers, len(missing)))) as outcomes:
            for at, outcome in outcomes:
                if isinstance(outcome, Failed):
                    text = parameters_text(grid.combination(missing[at]))
                    outcome.error.add_note(f"The run with {text} failed.")
                    raise outcome.error
                found[missing[at]] = outcome
                bar.advance()

    with closing(SweepBar(len(grid), "runs", progress=progress)) as bar:
        with_needed_modules(play_missing_runs)
    ordered = [found[number] for number in range(len(grid))]
    warn_about_runs(ordered, _CALLER)
    return table_of([grid.combination(number) for number in range(len(grid))], ordered)


@dataclass(frozen=True)
class _Runs:
    """The work of a sweep. It can be pickled."""

    days: dict[_Positions, Playable]
    strategy: StrategyFunction
    runs: list[_Run]
    original: Playable | None

    def __call__(self, number: int) -> Outcome:
        terms, parameters = self.runs[number]
        return play_run(self.days[terms], self.strategy, parameters, known_as=self.original)

    def __reduce__(self) -> tuple[object, ...]:
        days = {terms: PortableDay.of(day) for terms, day in self.days.items()}
        return _runs_in_worker, (days, self.strategy, self.runs)


def _runs_in_worker(
    days: dict[_Positions, PortableDay], strategy: StrategyFunction, runs: list[_Run]
) -> _Runs:
    return _Runs({terms: day.open() for terms, day in days.items()}, strategy, runs, None)


def _runs_of(day: Playable, strategy: StrategyFunction, grid: Grid) -> _Runs:
    """Open the day with each latency and fee, so that an invalid one fails before any run."""
    names = terms_among(strategy, grid.values)
    withheld = [name for name in names if not takes_any_keyword(strategy)]
    days, runs = {}, []
    for number in range(len(grid)):
        values, positions = grid.combination(number), grid.positions(number)
        terms = tuple(positions[name] for name in names)
        if terms not in days:
            days[terms] = day.reopened(**{name: values[name] for name in names}) if names else day
        runs.append((terms, {name: one for name, one in values.items() if name not in withheld}))
    return _Runs(days, strategy, runs, day)


def _outcomes(runs: _Runs, workers: int) -> Generator[tuple[int, Outcome | Failed]]:
    if workers > 1:
        try:
            yield from in_processes(runs, len(runs.runs), workers, runs.strategy, runs.runs)
        except CannotStart as why:
            text = f"the sweep uses only one core, because {why}"
            warnings.warn(text, RuntimeWarning, stacklevel=_CALLER + 3)
        else:
            return
    yield from in_this_process(runs, len(runs.runs))
