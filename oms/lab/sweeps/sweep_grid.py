"""The combinations of a sweep's values, and whether each value is for the day or the strategy."""

from collections.abc import Iterable, Mapping
from math import prod
from string.templatelib import Template

import numpy as np

from oms.lab.backtest.runner import (
    LATENCY_AND_FEES,
    StrategyFunction,
    has_parameter,
    refuse_terms_of_the_day,
    signature_of,
)


class Grid:
    """Every combination of some named values, by number. The last name varies fastest."""

    def __init__(self, given: Mapping[str, object]) -> None:
        self.values = {name: _values_of(name, one) for name, one in given.items()}

    def __len__(self) -> int:
        return prod(map(len, self.values.values()))

    def combination(self, number: int) -> dict[str, object]:
        return {name: self.values[name][at] for name, at in self.positions(number).items()}

    def positions(self, number: int) -> dict[str, int]:
        """For each name, the index of its value in the combination."""
        found = dict.fromkeys(self.values, 0)
        for name, values in reversed(self.values.items()):
            number, found[name] = divmod(number, len(values))
        return found


def _values_of(name: str, given: object) -> list[object]:
    if not isinstance(given, Iterable) or isinstance(given, str | bytes | Template | Mapping):
        return [given]
    values = given.tolist() if isinstance(given, np.ndarray) and given.ndim == 1 else list(given)
    if not values:
        raise ValueError(f"the parameter {name} must have at least one value")
    return list(values)


def terms_among(strategy: StrategyFunction, keywords: Mapping[str, object]) -> list[str]:
    """The keywords that set the day's latency or fees. Raises: TypeError for its other terms."""
    refuse_terms_of_the_day(strategy, [name for name in keywords if name not in LATENCY_AND_FEES])
    return [
        name for name in keywords if name in LATENCY_AND_FEES and not has_parameter(strategy, name)
    ]


def takes_any_keyword(strategy: StrategyFunction) -> bool:
    parameters = signature_of(strategy).parameters.values()
    return any(one.kind is one.VAR_KEYWORD for one in parameters)
