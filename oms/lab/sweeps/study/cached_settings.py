"""Compares what cached functions without arguments return now with what earlier rows have used.

Such a function often returns settings, which the user then changes in place. An empty cache is
equivalent to one with a fresh result, so the function is called if only one side had a result.
"""

import inspect
from collections import Counter
from collections.abc import Mapping

from oms.lab.backtest.runner import StrategyFunction, signature_of
from oms.lab.sweeps.isolation import isolated
from oms.lab.sweeps.shipping.cached_results import CACHE_TYPE, entries_of
from oms.lab.sweeps.shipping.survey import Survey
from oms.lab.sweeps.strategy_fingerprint import value_fingerprint


class CachedSettings:
    """`hashes` has the hash of each result that is cached now, by the name of its function."""

    def __init__(self, survey: Survey) -> None:
        self._code = survey.code
        self._functions: dict[str, StrategyFunction] = {}
        self._fresh: dict[str, str] = {}
        self.hashes: dict[str, str] = {}
        counts = Counter[str]()
        for one in survey.definitions:
            if not isinstance(one, CACHE_TYPE) or inspect.unwrap(one) not in self._code:
                continue
            if not _needs_no_arguments(one):
                continue
            name = f"{one.__module__}.{one.__qualname__}".removeprefix("__main__.")
            counts[name] += 1
            if counts[name] > 1:
                name = f"{name} (number {counts[name]} of that name)"
            self._functions[name] = one.__wrapped__
            for entry in entries_of(one):
                if not (entry.arguments or entry.keywords):
                    self.hashes[name] = value_fingerprint(entry.result, self._code)

    def changed_since(self, stored: Mapping[str, str]) -> list[str]:
        """The names of the functions whose results differ from the `hashes` of an earlier sweep."""
        return [
            name
            for name in self._functions
            if (name in stored or name in self.hashes)
            and self._hash(name, stored) != self._hash(name, self.hashes)
        ]

    def _hash(self, name: str, hashes: Mapping[str, str]) -> str:
        if name in hashes:
            return hashes[name]
        if name not in self._fresh:
            try:
                with isolated(self._functions[name], {}) as call:
                    result = call.strategy()
            except Exception:  # noqa: BLE001 - a failure differs from every result
                return ""
            self._fresh[name] = value_fingerprint(result, self._code)
        return self._fresh[name]


def _needs_no_arguments(function: StrategyFunction) -> bool:
    try:
        signature_of(function).bind()
    except TypeError, ValueError:
        return False
    return True
