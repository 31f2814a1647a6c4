"""`oms.lab.sweep`, which backtests a strategy over days, terms and parameters.

The days are inspected first, so that days which cannot be compared, or which differ from those of
the results file, are refused before any run. Only the workers read the data.
"""

import os
import uuid
import warnings
from collections.abc import Iterable, Mapping
from concurrent.futures import Executor
from contextlib import ExitStack, closing
from decimal import Decimal
from itertools import groupby

import numpy as np

from oms.lab.backtest.run_of import BacktestWarning
from oms.lab.backtest.runner import StrategyFunction, parameters_text
from oms.lab.sweeps.shipping.survey import import_needed_modules
from oms.lab.sweeps.shipping.working_directory import working_directory
from oms.lab.sweeps.study.executors import ExecutorWorkers, LocalWorkers
from oms.lab.sweeps.study.plan import Conversion, Plan
from oms.lab.sweeps.study.results_file import ResultsFile, open_results
from oms.lab.sweeps.study.tasks import (
    DayFacts,
    Increment,
    Inspect,
    Play,
    Shared,
    error_text,
    forget_day,
)
from oms.lab.sweeps.sweep_progress import SweepBar
from oms.lab.sweeps.sweep_rows import Outcome, table_of, warn_about_runs
from oms.lab.sweeps.user_modules import UnknownModules, refusal, with_needed_modules
from oms.lab.sweeps.workers import Failed
from oms.lab.tables import Table
from oms.lab.user_path import user_path


def sweep[Label](
    strategy: StrategyFunction, /, days: Mapping[Label, object] | Iterable[str | os.PathLike[str]],
    *, terms: Mapping[str, object] | None = None, executor: Executor | None = None,
    workers: int | None = None, cache: str | os.PathLike[str] | None = None,
    results: str | os.PathLike[str] | None = None, progress: bool | None = None, **grid: object,
) -> Table:  # fmt: skip
    """Backtest a strategy with every combination of days, terms and parameters.

    Each run has its own copy of the strategy and the parameters, and keeps no log. A run that fails
    does not end the sweep. Its row has the error, and a `BacktestWarning` is issued. The runs use
    your own modules as they are in this process, even if a worker has other files. A path may begin
    with `~`, which is the home directory of this process.

    Args:
        strategy: A function, as for `RecordedDay.backtest`.
        days: A list of paths, or a dictionary of days by label. A day is a path, or a dictionary
            with the arguments of `Market.day`. `"source"` is another name for `"recording"`.
        terms: The values of the arguments of `Market.day` that vary, such as `latency_ms`,
            `maker_bps` or `queue`. A term replaces a day's own argument of that name.
        executor: Any `concurrent.futures.Executor`, whose workers must be able to read the paths.
            By default, the sweep starts processes on this host.
        workers: The maximum number of those processes. The default is the number of cores. With 1,
            the runs are played in this process.
        cache: The directory in which the workers store converted days, as for `Market.day`.
        results: A JSON Lines file that receives each finished row. A repeated call plays only the
            runs that are missing from the file or have failed.
        progress: Whether to show a progress bar on standard error. By default, it is shown in a
            terminal and in a notebook.
        **grid: The values of each parameter, as for `RecordedDay.sweep`.

    Returns:
        One row for each run, in which the last parameter varies fastest. The columns are `day`, the
        terms, the parameters, the attributes of `Summary`, `warnings` and `error`. The figures of a
        failed run are NaN. A parameter that has the name of another column gets the prefix
        `parameter_`.

    Raises:
        InvalidArgument: An inferred tick or lot differs between the days, a worker has another
            release, a module of yours cannot be passed to the executor, or the results file is in
            use or belongs to another strategy or other data. The message names what differs.
        StorageError: The results file cannot be written.
        TypeError: `Market.day` or the strategy does not take one of the names.
        ValueError: A list of values is empty, or both `executor` and `workers` are given.
    """
    if executor is not None and workers is not None:
        raise ValueError("workers applies only without an executor, which has its own workers")
    plan = Plan(strategy, days, terms or {}, grid, cache)
    found: dict[int, Outcome] = {}

    def play_missing_runs() -> list[Outcome]:
        import_needed_modules(strategy, plan.parameters.values)
        shared = Shared(
            uuid.uuid4().hex, strategy, plan.terms, plan.parameters, working_directory()
        )
        pool = (
            LocalWorkers(shared, workers) if executor is None else ExecutorWorkers(shared, executor)
        )
        with ExitStack() as stack:
            stack.callback(forget_day)
            file = None
            if results is not None:
                file = stack.enter_context(open_results(user_path(results), plan))
            facts = _inspect_days(plan, pool, file, progress=progress)
            try:
                return _play_runs(plan, pool, file, facts, found, progress=progress)
            except KeyboardInterrupt as interrupt:
                if results is not None:
                    note = f"Finished runs are in {results}. Repeat the call to resume."
                    interrupt.add_note(note)
                raise

    outcomes = with_needed_modules(play_missing_runs)
    labels = [plan.labels(run) for run in plan.runs]
    if failed := [number for number, one in enumerate(outcomes) if one.error]:
        example = f"{parameters_text(labels[failed[0]])}: {outcomes[failed[0]].error}"
        text = f"{len(failed)} of {len(outcomes)} runs failed, for example with {example}"
        warnings.warn(f"{text}. See the column `error`.", BacktestWarning, stacklevel=2)
    warn_about_runs(outcomes, stacklevel=2)
    table = table_of(labels, outcomes)
    table["error"] = np.array([one.error for one in outcomes], str)
    return table


def _inspect_days(
    plan: Plan, pool: LocalWorkers | ExecutorWorkers, file: ResultsFile | None, *,
    progress: bool | None,
) -> dict[str, DayFacts | Failed]:  # fmt: skip
    """The facts of each conversion. Raises: InvalidArgument if the days do not fit."""
    conversions = list(plan.conversions.values())
    compares = len({one.label for one in conversions}) > 1 and any(map(_may_infer, conversions))
    if file is None and not compares:
        return dict.fromkeys(plan.conversions, DayFacts())
    stored = {key: one for key, one in file.days.items() if one.increments} if file else {}
    found: dict[str, DayFacts | Failed] = {}
    seen: dict[tuple[str, ...], dict[Increment, Conversion]] = {}

    def keep(number: int, facts: DayFacts | Failed) -> None:
        conversion = conversions[number]
        if isinstance(facts, DayFacts):
            if file:
                file.check_day(conversion, facts)
            facts = stored.get(conversion.key, facts)
            for one in facts.increments:
                others = seen.setdefault((conversion.variant, one.symbol, one.name), {})
                _check_increment(one, conversion, others)
                others[one] = conversion
        found[conversion.key] = facts
        bar.advance(has_failed=isinstance(facts, Failed))

    tasks = [Inspect(one, bool(file), compares and one.key not in stored) for one in conversions]
    with closing(SweepBar(len(tasks), "days checked", progress=progress)) as bar:
        pool.perform(tasks, keep)
    return found


def _may_infer(conversion: Conversion) -> bool:
    """A dictionary by symbol can leave out an instrument."""
    stated = [conversion.arguments.get(name) for name in ("tick", "lot")]
    return any(one is None or isinstance(one, Mapping) for one in stated)


def _check_increment(one: Increment, day: Conversion, others: dict[Increment, Conversion]) -> None:
    for other, other_day in others.items():
        if Decimal(one.value) != Decimal(other.value) and (one.is_inferred or other.is_inferred):
            why = (
                f"the {one.name} of {one.symbol} is {other.value} on the day {other_day.label!r} "
                f"and {one.value} on the day {day.label!r}, and at least one of these was inferred "
                "from the data, so the same order would mean different things"
            )
            raise refusal(why, f'state "{one.name}" for each day, or for all days in terms=')


def _play_runs(
    plan: Plan, pool: LocalWorkers | ExecutorWorkers, file: ResultsFile | None,
    facts: Mapping[str, DayFacts | Failed], found: dict[int, Outcome], *, progress: bool | None,
) -> list[Outcome]:  # fmt: skip
    """Play the runs that are neither in `found` nor in the file, and add them to both."""
    keys = plan.run_keys() if file else []
    days = {key: one for key, one in facts.items() if isinstance(one, DayFacts)}
    for number, run in enumerate(plan.runs):
        if isinstance(day := facts[run.conversion.key], Failed):
            found[number] = Outcome(None, error=error_text(day.error))
        elif file and keys[number] in file.finished:
            found[number] = file.finished[keys[number]]
    missing = [number for number in range(len(plan.runs)) if number not in found]
    batches = _batches(plan, missing, pool.runs_per_task(len(missing)))

    def task_of(batch: list[int]) -> Play:
        conversion, terms, _ = plan.runs[batch[0]]
        parameters = [plan.runs[number].parameters for number in batch]
        return Play(conversion, days[conversion.key].fingerprint, terms, parameters)

    def keep(task: int, outcomes: list[Outcome] | Failed) -> None:
        if isinstance(outcomes, Failed):
            if isinstance(outcomes.error, UnknownModules):
                raise outcomes.error
            outcomes = [Outcome(None, error=error_text(outcomes.error))] * len(batches[task])
        for number, outcome in zip(batches[task], outcomes, strict=True):
            if number in found:  # Ctrl-C has interrupted an earlier call for this task.
                continue
            if file:
                run = plan.runs[number]
                day = days[run.conversion.key]
                file.append(keys[number], run.conversion, day, plan.labels(run), outcome)
            found[number] = outcome
            bar.advance(has_failed=bool(outcome.error))

    with closing(SweepBar(len(plan.runs), "runs", progress=progress, resumed=len(found))) as bar:
        pool.perform([task_of(batch) for batch in batches], keep)
    return [found[number] for number in range(len(plan.runs))]


def _batches(plan: Plan, numbers: list[int], size: int) -> list[list[int]]:
    """Group runs with the same day and terms. The batches of one conversion are consecutive."""
    order = {key: at for at, key in enumerate(plan.conversions)}

    def day_and_terms(number: int) -> tuple[int, int]:
        return order[plan.runs[number].conversion.key], plan.runs[number].terms

    groups = [list(one) for _, one in groupby(sorted(numbers, key=day_and_terms), day_and_terms)]
    return [one[start : start + size] for one in groups for start in range(0, len(one), size)]
