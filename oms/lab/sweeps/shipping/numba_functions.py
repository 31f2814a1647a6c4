"""Copies a function that numba compiles, for a worker that compiles it again.

numba's own pickling refers to the worker's modules, and reuses the function of an earlier sweep.
Compiled code keeps the values that its globals had then, which a worker cannot reproduce.
"""

# mypy: allow-any-explicit
# numba is optional and has no types.

import functools
import sys
from collections.abc import Iterator, Sequence
from typing import Any, Final

import numpy as np

from oms.lab.private_interfaces import relying_on
from oms.lab.sweeps.strategy_variables import package_of

_EXAMPLE_GLOBAL: Final = 7


def is_numba_function(value: object) -> bool:
    return package_of(type(value)) == "numba" and type(value) is type(_new_example())


def reduce_numba(function: Any) -> tuple[tuple[object, ...], tuple[object, ...]]:
    """How to create the function, and the call that completes it once its globals exist."""
    _check_copying()
    return _reduce(function)


def _reduce(function: Any) -> tuple[tuple[Any, ...], tuple[Any, ...]]:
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
    if function.signatures:
        _check_compiled_globals()
        variables, names = function.py_func.__globals__, function.py_func.__code__.co_names
        for name, old in _compiled_globals(function):
            if name in names and _differs(old, variables.get(name, old)):
                return name
    return ""


def _compiled_globals(function: Any) -> Iterator[tuple[str, object]]:
    for compiled in function.overloads.values():
        # A function from numba's cache on disk has no statements.
        for block in getattr(compiled.type_annotation, "blocks", {}).values():
            for statement in block.body:
                used: Any = getattr(statement, "value", None)
                if type(used).__name__ == "Global":
                    yield used.name, used.value


def _new_example(*signatures: str, **options: object) -> Any:
    return sys.modules["numba"].njit(*signatures, **options)(lambda: _EXAMPLE_GLOBAL)


@functools.cache
def _check_compiled_globals() -> None:
    """Raises: InterfaceChanged."""
    with relying_on("numba", interface="CompileResult.type_annotation"):
        found = dict(_compiled_globals(_new_example("int64()")))
        if found.get("_EXAMPLE_GLOBAL") != _EXAMPLE_GLOBAL:
            raise ValueError("the statements do not contain the global")


@functools.cache
def _check_copying() -> None:
    """Raises: InterfaceChanged."""
    variables = {"size": sys.modules["numba"].int8}
    with relying_on("numba", interface="Dispatcher"):
        example = _new_example("int64()", locals=variables, fastmath=True)
        (kind, arguments), (_, _, signatures) = _reduce(example)
        copy = kind(*arguments)
        if copy.locals != variables or not copy.targetoptions["fastmath"] or not signatures:
            raise ValueError("the copy lacks the options or the signature")
        _compile(example, [])
        _, (_, _, signatures) = _reduce(example)
        if signatures:
            raise ValueError("the copy of a lazy function would accept no further types")


def _differs(old: object, new: Any) -> bool:
    if old is new:
        return False
    return not np.array_equal(old, new) if isinstance(old, np.ndarray) else repr(old) != repr(new)
