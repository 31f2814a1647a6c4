"""Copies a function that has `functools.cache` or `lru_cache`, with the results in its cache.

A cached result can be older than the variables from which it was computed. `backtest` uses that
result, so a worker must use it too. Python shows a cache's entries only to the garbage collector.
"""

import functools
import gc
import pickle
from collections.abc import Callable
from typing import Final, NamedTuple

from oms.lab.backtest.runner import StrategyFunction
from oms.lab.sweeps.strategy_variables import is_resource

CACHE_TYPE: Final = type(functools.cache(int))
_NOT_COPIED: Final = ("cache_parameters", "__annotate__")  # `__wrapped__` has the annotations.


class Entry(NamedTuple):
    """One call and its result."""

    arguments: tuple[object, ...]
    keywords: dict[str, object]
    result: object


def entries_of(cached: functools._lru_cache_wrapper[object]) -> list[Entry]:
    """The entries without those for connections and the like, which a worker makes for itself."""
    size = cached.cache_info().currsize
    parameters = cached.cache_parameters()
    if not size:
        return []
    parts = gc.get_referents(cached)
    table = [one for one in parts if type(one) is dict and one is not vars(cached)][-1]
    if cached.cache_info().maxsize is None:
        pairs = list(table.items())
    else:  # After the cache's type, each entry has its key, its result and its own type.
        pairs = list(zip(parts[1 : 3 * size : 3], parts[2 : 3 * size : 3], strict=True))
    if len(pairs) != size or any(key not in table for key, _ in pairs):
        raise pickle.PicklingError(f"the cache of {cached.__wrapped__!r} cannot be read")
    separator = [one for one in parts if type(one) is object][-1]
    return [
        Entry(*_call_of(key, separator, is_typed=parameters["typed"]), result)
        for key, result in pairs
        if not is_resource(result)
    ]


def _call_of(
    key: object, separator: object, *, is_typed: bool
) -> tuple[tuple[object, ...], dict[str, object]]:
    """A key has the arguments, a separator, the keywords with their values, and the types."""
    if not isinstance(key, tuple):
        return (key,), {}
    at = next((at for at, one in enumerate(key) if one is separator), None)
    if at is None:
        return key[: len(key) // 2] if is_typed else key, {}
    rest = key[at + 1 :]
    if is_typed:
        rest = rest[: (len(rest) - at) // 3 * 2]
    return key[:at], dict(zip(rest[::2], rest[1::2], strict=True))


def reduce_cache(cached: functools._lru_cache_wrapper[object]) -> tuple[object, ...]:
    parameters = cached.cache_parameters()
    attributes = {name: one for name, one in vars(cached).items() if name not in _NOT_COPIED}
    state = attributes, entries_of(cached)
    return _new_cache, (parameters["maxsize"], parameters["typed"]), state, None, None, _fill_cache


def _new_cache(size_max: int | None, typed: int) -> Callable[[], object]:
    def call(*arguments: object, **keywords: object) -> object:
        function: StrategyFunction = cached.__wrapped__
        return function(*arguments, **keywords)

    cached = functools.lru_cache(size_max, bool(typed))(call)
    return cached


def _fill_cache(cached: StrategyFunction, state: tuple[dict[str, object], list[Entry]]) -> None:
    attributes, entries = state
    for arguments, keywords, result in entries:
        vars(cached)["__wrapped__"] = lambda *_, _result=result, **_keywords: _result
        cached(*arguments, **keywords)
    vars(cached).update(attributes)
