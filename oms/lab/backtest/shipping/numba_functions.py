"""Copies a function that numba compiles, for a worker that compiles it again.

numba's own pickling refers to the worker's modules, and reuses the function of an earlier sweep.
Compiled code keeps the values that its globals had then, which a worker cannot reproduce.
"""

# mypy: allow-any-explicit
# numba is optional and has no types.

from collections.abc import Sequence
from typing import Any

import numpy as np

from oms.lab.backtest.strategy_variables import package_of


def is_numba_function(value: object) -> bool:
    return package_of(type(value)) == "numba" and type(value).__name__ == "CPUDispatcher"


def reduce_numba(function: Any) -> tuple[tuple[object, ...], tuple[object, ...]]:
    """How to create the function, and the call that completes it once its globals exist."""
    is_lazy = function._can_compile  # noqa: SLF001 - it has no public form
    signatures = [] if is_lazy else function.nopython_signatures
    arguments = function.py_func, function.locals, function.targetoptions
    return (type(function), arguments), (_compile, function, signatures)


def _compile(function: Any, signatures: Sequence[object]) -> None:
    for signature in signatures:
        function.compile(signature)
    function.disable_compile(bool(signatures))


def outdated_global(function: Any) -> str:
    """The name of a global that has been rebound since the function was compiled, if any."""
    variables = function.py_func.__globals__
    for compiled in function.overloads.values():
        # A function from numba's cache on disk has no statements.
        for block in getattr(compiled.type_annotation, "blocks", {}).values():
            for statement in block.body:
                used = getattr(statement, "value", None)
                if type(used).__name__ != "Global":
                    continue
                name, old = used.name, used.value  # type: ignore[union-attr]
                if name in function.py_func.__code__.co_names and _differs(
                    old, variables.get(name, old)
                ):
                    return str(name)
    return ""


def _differs(old: object, new: Any) -> bool:
    if old is new:
        return False
    return not np.array_equal(old, new) if isinstance(old, np.ndarray) else repr(old) != repr(new)
