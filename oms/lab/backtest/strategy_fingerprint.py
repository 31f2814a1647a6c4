"""Hashes a strategy or a parameter, so that a results file is resumed only by the same work.

The hash covers the user's code and the values that it refers to. It is the same in every process of
one Python version, and does not depend on comments, line numbers or the names of files. A library's
functions and classes count only by name.
"""

import copyreg
import hashlib
import os
import sys
from collections.abc import Iterable, Iterator, Sequence
from enum import Enum
from operator import methodcaller
from types import CodeType, FunctionType, MappingProxyType
from typing import NamedTuple

import numpy as np

from oms.lab.backtest.strategy_variables import (
    UserCode,
    definitions_behind,
    is_definition,
    is_resource,
    package_of,
)


def value_fingerprint(root: object, code: UserCode) -> str:
    """Equal content gives an equal hash, whether or not its parts are the same objects."""
    # Each object stays alive here, so that its ID is not used again.
    known: dict[int, tuple[str, object]] = {}
    stack = [_Unfinished([], iter([root]), [])]
    while True:
        current = stack[-1]
        for part in current.parts:
            if text := _text_of_scalar(part):
                current.texts.append(text)
            elif id(part) in known:
                current.texts.append(known[id(part)][0])
            else:
                known[id(part)] = f"cycle {len(stack)}", part
                stack.append(_Unfinished(part, iter(_parts_of(part, code)), []))
                break
        else:
            digest = stack.pop().digest()
            if not stack:
                return digest
            known[id(current.value)] = digest, current.value
            stack[-1].texts.append(digest)


class _Unfinished(NamedTuple):
    """An object with the texts of the parts that have been visited."""

    value: object
    parts: Iterator[object]
    texts: list[str]

    def digest(self) -> str:
        texts = sorted(self.texts) if isinstance(self.value, set | frozenset) else self.texts
        text = ",".join([type(self.value).__name__, *texts])
        return hashlib.sha256(text.encode()).hexdigest()[:32]


def _text_of_scalar(value: object) -> str:
    """The text is empty for an object that has parts."""
    if isinstance(value, np.number | np.bool_ | np.str_) and value.dtype.kind != "m":
        return ascii(value.item())
    if value is None or type(value) in {bool, int, float, complex, str}:
        return ascii(value)
    return hashlib.sha256(value).hexdigest() if type(value) is bytes else ""


def _parts_of(value: object, code: UserCode) -> Iterable[object]:
    if type(value) is list or type(value) is tuple or isinstance(value, set | frozenset):
        return value
    if type(value) is dict or isinstance(value, MappingProxyType):
        return value.items()
    if isinstance(value, CodeType):
        return value.co_code, value.co_consts, value.co_names, value.co_varnames
    if isinstance(value, np.ndarray):
        if value.dtype.hasobject:
            return value.shape, value.tolist()
        content = np.ascontiguousarray(value).reshape(-1).view(np.uint8)
        return str(value.dtype), value.shape, hashlib.sha256(content.data).digest()
    if package_of(type(value)) == "pandas" and hasattr(value, "shape"):
        return _parts_of_pandas(value)
    if is_definition(value):
        return _parts_of_definition(value, code)
    return () if is_resource(value) else _state_of(value)


def _parts_of_pandas(value: object) -> Iterable[object]:
    """The pickled state of these objects includes caches, which change when the data is read."""
    axes = getattr(value, "axes", [])
    if len(axes) == 2:
        columns = value.items()  # type: ignore[attr-defined]  # It is a DataFrame.
        return [*axes, *(column.array for _, column in columns)]
    dtype = getattr(value, "dtype", None)
    has_zone = getattr(dtype, "tz", None) is not None
    return *axes, str(dtype), np.asarray(value, "datetime64[ns]" if has_zone else None)


def _parts_of_definition(definition: object, code: UserCode) -> Iterator[object]:
    yield getattr(definition, "__name__", "")
    yield from definitions_behind(definition)
    if isinstance(definition, FunctionType) and definition in code:
        yield definition.__code__
        yield from _process_inputs(definition.__code__)
    if isinstance(definition, type) and issubclass(definition, Enum) and definition in code:
        for name, member in definition.__members__.items():
            yield name, member.value
    for variable in code.variables_of(definition):
        if not variable.is_output:
            yield variable.name, variable.get()


def _process_inputs(code: CodeType) -> Iterator[object]:
    """The command line if the code reads it, and the environment variables that it spells out."""
    if "argv" in code.co_names:
        yield sys.argv[1:]
    reads_environment = not {"environ", "getenv"}.isdisjoint(code.co_names)
    for constant in code.co_consts:
        if isinstance(constant, CodeType):
            yield from _process_inputs(constant)
        elif reads_environment and isinstance(constant, str) and constant.isprintable():
            yield os.environ.get(constant)


def _state_of(value: object) -> Iterable[object]:
    """What `copy` would rebuild the object from. Without that, only its class counts."""
    try:
        reducer = copyreg.dispatch_table.get(type(value), methodcaller("__reduce_ex__", 4))
        reduced: str | Sequence[object] = reducer(value)
    except Exception:  # noqa: BLE001 - each class has its own way to refuse
        return [type(value)]
    if isinstance(reduced, str):
        return [reduced]
    return [*reduced[:3], *(list(items) for items in reduced[3:5] if isinstance(items, Iterable))]
