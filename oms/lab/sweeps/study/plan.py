"""Checks the arguments of `oms.lab.sweep`, and lists its conversions and runs. It reads no data."""

import inspect
import os
from collections import Counter
from collections.abc import Hashable, Iterable, Mapping
from typing import Final, NamedTuple

from oms.lab.backtest.day_arguments import check_names, is_by_symbol
from oms.lab.backtest.open_day import OPENING_TERMS, checked_terms
from oms.lab.backtest.runner import StrategyFunction, signature_of
from oms.lab.market import Market
from oms.lab.sweeps.shipping.survey import Survey
from oms.lab.sweeps.strategy_fingerprint import Parts, parts_of_strategy, value_fingerprint
from oms.lab.sweeps.strategy_variables import UserCode
from oms.lab.sweeps.study.cached_settings import CachedSettings
from oms.lab.sweeps.sweep_grid import Grid, terms_among
from oms.lab.sweeps.sweep_rows import FIGURES
from oms.lab.user_path import user_path
from oms.replay.tables.frames import is_frame

_PATHS: Final = ("source", "recording", "trades", "orderbook", "cache")
_OTHER_COLUMNS: Final = ("_sweep", "day", *FIGURES, "warnings", "error")


class Conversion(NamedTuple):
    """One day with one combination of the terms that change how its data is read."""

    key: str  # It identifies the conversion in a results file.
    label: Hashable
    variant: str  # It is equal for the conversions of all days with the same terms.
    arguments: dict[str, object]  # of `Market.day`, with the recording as "source"


class PlannedRun(NamedTuple):
    """One row of the table. The terms and the parameters are numbers of combinations."""

    conversion: Conversion
    terms: int
    parameters: int


class Plan:
    """The work of one call. `runs` has the order of the table."""

    def __init__(
        self, strategy: StrategyFunction, days: object, terms: Mapping[str, object],
        keywords: Mapping[str, object], cache: object,
    ) -> None:  # fmt: skip
        names = terms_among(strategy, keywords)
        if twice := [name for name in names if name in terms]:
            raise TypeError(f"{twice[0]} is given both in terms= and as a keyword argument")
        self.strategy = strategy
        self.terms = Grid({**terms, **{name: keywords[name] for name in names}})
        self.parameters = Grid({name: one for name, one in keywords.items() if name not in names})
        _check_terms(self.terms)
        _check_parameters(strategy, self.parameters)
        self._code = UserCode(strategy)
        self.conversions: dict[str, Conversion] = {}
        self.runs: list[PlannedRun] = []
        for label, day in _by_label(days).items():
            arguments = {"cache": _absolute(cache), **_arguments_of(label, day)}
            for number in range(len(self.terms)):
                conversion = self._conversion(label, arguments, self.terms.combination(number))
                self.runs += [
                    PlannedRun(conversion, number, one) for one in range(len(self.parameters))
                ]

    def labels(self, run: PlannedRun) -> dict[str, object]:
        """The first columns of the run's row."""
        terms = self.terms.combination(run.terms)
        parameters = {
            f"parameter_{name}" if name in terms or name in _OTHER_COLUMNS else name: value
            for name, value in self.parameters.combination(run.parameters).items()
        }
        return {"day": run.conversion.label, **terms, **parameters}

    def strategy_parts(self) -> Parts:
        survey = Survey(self.strategy, self._code, for_copying=False)
        return parts_of_strategy(
            self.strategy,
            self._code,
            survey.environment_names(),
            with_subclasses=survey.lists_subclasses(),
        )

    def cached_settings(self) -> CachedSettings:
        own = self.strategy, self.parameters.values
        return CachedSettings(Survey(own, self._code, for_copying=False))

    def computes_imports(self) -> bool:
        return Survey(self.strategy, self._code, for_copying=False).computes_imports()

    def run_keys(self) -> list[str]:
        """Identify each run by its values, so that a grid can be extended or reordered."""
        terms, parameters = self._keys_of(self.terms), self._keys_of(self.parameters)
        keys, repetitions = [], Counter[tuple[str, ...]]()
        for run in self.runs:
            values = run.conversion.key, terms[run.terms], parameters[run.parameters]
            keys.append(self._key((*values, repetitions[values])))
            repetitions[values] += 1
        return keys

    def _keys_of(self, grid: Grid) -> list[str]:
        keys = Grid({name: map(self._key, values) for name, values in grid.values.items()})
        return [repr(sorted(keys.combination(number).items())) for number in range(len(keys))]

    def _key(self, value: object) -> str:
        return value_fingerprint(value, self._code)

    def _conversion(
        self, label: Hashable, arguments: dict[str, object], terms: dict[str, object]
    ) -> Conversion:
        chosen = {name: terms[name] for name in sorted(terms) if name not in OPENING_TERMS}
        key = self._key((label, chosen))
        conversion = Conversion(key, label, self._key(chosen), arguments | chosen)
        return self.conversions.setdefault(key, conversion)


def _check_terms(terms: Grid) -> None:
    for name, values in terms.values.items():
        if name in (*_PATHS, "progress"):
            raise TypeError(f"{name} is not a term that a sweep can vary: remove it from terms=")
        for value in values:
            _check_arguments({name: value})


def _check_arguments(arguments: Mapping[str, object]) -> None:
    known = inspect.signature(Market.day).parameters.keys() - {"options"}
    check_names({name: one for name, one in arguments.items() if name not in known})
    checked_terms({name: one for name, one in arguments.items() if name in OPENING_TERMS})


def _check_parameters(strategy: StrategyFunction, parameters: Grid) -> None:
    try:
        # A decorator may supply arguments of the function that it wraps.
        signature_of(strategy, follow_wrapped=False).bind(None, **parameters.values)
    except ValueError:  # A compiled function may have no signature.
        return
    except TypeError as error:
        raise TypeError(
            f"the strategy cannot be called with the sweep's parameters ({error}); "
            "arguments of Market.day belong in days= or terms="
        ) from None


def _by_label(days: object) -> Mapping[Hashable, object]:
    found: dict[Hashable, object] = {}
    if isinstance(days, Mapping):
        found.update(days)
    else:
        is_single = isinstance(days, str) or is_frame(days)
        for path in days if isinstance(days, Iterable) and not is_single else [days]:
            if not isinstance(path, str | os.PathLike):
                raise TypeError("days must be a list of paths, or a dictionary of days by label")
            found[os.fspath(path)] = path
    if not found:
        raise ValueError("days must have at least one day")
    return found


def _arguments_of(label: Hashable, day: object) -> dict[str, object]:
    if isinstance(day, str | os.PathLike) or (is_frame(day) and not isinstance(day, Mapping)):
        day = {"source": day}
    if not isinstance(day, Mapping):
        raise TypeError(
            f"the day {label!r} must be a path or a dictionary with the arguments of Market.day, "
            f"not {type(day).__name__}"
        )
    arguments = {name: _absolute(one) if name in _PATHS else one for name, one in day.items()}
    sources = [arguments.pop(name) for name in ("source", "recording") if name in arguments]
    if len(sources) != 1:
        raise TypeError(
            f'the day {label!r} must name its recording once, as in {{"recording": path}}'
        )
    if "progress" in arguments:
        raise TypeError(f"progress is an argument of the sweep, not of the day {label!r}")
    _check_arguments(arguments)
    return {"source": sources[0], **arguments}


def _absolute(value: object) -> object:
    """A worker can have another working directory, and another home directory."""
    if is_by_symbol(value):
        return {symbol: _absolute(one) for symbol, one in value.items()}
    return user_path(value).absolute() if isinstance(value, str | os.PathLike) else value
