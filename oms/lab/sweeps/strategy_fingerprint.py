"""Hashes a strategy or a parameter, so that a results file is resumed only by the same work.

The hash covers the user's code and the values that it refers to. It is the same in every process of
one Python version, and does not depend on comments, line numbers or the names of files. A library's
functions and classes count only by name. `Parts` have a separate hash for each function and
variable, so that a message can name what differs between two sweeps or two processes.
"""

import copyreg
import ctypes
import functools
import hashlib
import inspect
import io
import marshal
import os
import platform
import sqlite3
import sys
import threading
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from operator import methodcaller
from pathlib import Path
from types import CodeType, FunctionType, LazyImportType, MappingProxyType, ModuleType
from typing import Final, NamedTuple

import numpy as np

from oms.lab.backtest.fingerprint import BLOCK_BYTES, checksum
from oms.lab.sweeps.code_names import instructions_without_line, names_in
from oms.lab.sweeps.shared_objects import ObjectIndex, Place, has_ordered_parts
from oms.lab.sweeps.strategy_variables import (
    UNSET,
    UserCode,
    Variable,
    declared_fields,
    definitions_behind,
    is_definition,
    is_resource,
    package_of,
    thread_values,
)

Parts = dict[str, dict[str, str]]  # For each module, the hash of each part by its description.

_DIFFERENCES_NAMED_MAX: Final = 5
_PLAIN_TYPES: Final = frozenset({type(None), bool, int, float, complex, str})
_LONG_LIST: Final = 1_000
_MAIN: Final = "__main__"
_STRATEGY: Final = "the function or object that is passed as the strategy"
_VALUES: Final = ("the variable", "the attribute", "the default", "the sharing", _STRATEGY)


def value_fingerprint(root: object, code: UserCode) -> str:
    """Equal content gives an equal hash, whether or not its parts are the same objects."""
    return _digest(root, functools.partial(_parts_of_definition, code=code), {})


def parts_of_strategy(
    strategy: object, code: UserCode, environment: set[str], *, with_subclasses: bool
) -> Parts:
    """Everything that a resumed sweep compares. `environment` has the names that it may read."""
    describer = _Describer(code, is_for_resuming=True, with_subclasses=with_subclasses)
    describer.add(_MAIN, "the version of Python", platform.python_version_tuple()[:2])
    describer.add(_MAIN, _STRATEGY, strategy)
    for name in sorted(environment.intersection(os.environ)):
        describer.add(_MAIN, f"the environment variable {name}", os.environ[name])
    return describer.finish()


def parts_of_variables(
    variables: Iterable[Variable], code: UserCode, *, with_subclasses: bool
) -> tuple[Parts, ObjectIndex]:
    """The values of some globals and everything that they lead to, and where each object is."""
    describer = _Describer(code, is_for_resuming=False, with_subclasses=with_subclasses)
    for variable in variables:
        describer.add_global(variable)
    return describer.finish(), describer.places


def differences(old: Parts, new: Parts) -> str:
    """Name the parts that differ."""
    names = _differing_parts(old, new)
    text = ", ".join(names[:_DIFFERENCES_NAMED_MAX])
    others = len(names) - _DIFFERENCES_NAMED_MAX
    return f"{text} and {others} more" if others > 0 else text


def differ_only_in_values(old: Parts, new: Parts) -> bool:
    """Whether running the strategy could have caused the differences."""
    names = _differing_parts(old, new)
    return bool(names) and all(name.startswith(_VALUES) for name in names)


def _differing_parts(old: Parts, new: Parts) -> list[str]:
    """A further module matters only if an old part now leads to it."""
    changed, added_or_removed = [], []
    for module, before in old.items():
        after = new.get(module, {})
        changed += [name for name in before if after.get(name, before[name]) != before[name]]
        added_or_removed += sorted(before.keys() ^ after.keys())
    return changed or added_or_removed


class _Describer:
    """Within one part, the user's definitions count by name, and become parts of their own."""

    def __init__(self, code: UserCode, *, is_for_resuming: bool, with_subclasses: bool) -> None:
        self._with_subclasses = with_subclasses
        self._code, self._is_for_resuming = code, is_for_resuming
        self._parts: Parts = {_MAIN: {}}
        self._known: dict[int, tuple[str, object]] = {}
        self._waiting = deque[tuple[str, str, FunctionType | type | ModuleType]]()
        self._names = Counter[str]()
        self._globals: set[tuple[int, str, bool]] = set()
        self._outputs: list[tuple[str, object]] = []
        self.places = ObjectIndex(code)

    def add(self, module: str, description: str, value: object) -> None:
        parts = self._parts.setdefault(module, {})
        digest = _digest([value], self._name_of, self._known, self.places, (description, 0))[:16]
        if parts.get(description, digest) != digest:  # Two modules can have the same name.
            digest = _digest([parts[description], digest], self._name_of, {})[:16]
        parts[description] = digest

    def add_global(self, variable: Variable) -> None:
        owner, value = variable.owner, variable.get()
        assert isinstance(owner, dict)
        key = id(owner), variable.name, variable.is_path
        module = str(owner.get("__name__"))
        if owner is not sys.modules:
            self._parts.setdefault(module, {})
        if key in self._globals or value is UNSET:
            return
        self._globals.add(key)
        if not self._is_for_resuming:
            value = _place_if_mapped(value)
        name = f"{module}.{variable.name}".removeprefix(f"{_MAIN}.")
        if not isinstance(value, ModuleType):
            self.add(module, f"the variable {name}", value)
            return
        if owner is not sys.modules and value.__name__ != name:  # It is not just a submodule.
            self.add(module, f"the variable {name}", value.__name__)
        if not variable.is_path:
            _digest(value, self._name_of, self._known)

    def finish(self) -> Parts:
        while self._waiting:
            self._describe(*self._waiting.popleft())
        for description, value in self._outputs:  # Another variable may read such a container.
            if id(value) in self._known:
                self.places.note(value, (description, 0))
        sharing: dict[str, list[list[Place]]] = {}
        for group in self.places.groups():
            names = " and ".join(sorted({description for description, _ in group}))
            sharing.setdefault(f"the sharing of an object by {names}", []).append(group)
        for description, groups in sharing.items():
            digest = hashlib.sha256(ascii(sorted(groups)).encode()).hexdigest()[:16]
            self._parts[_MAIN][description] = digest
        return self._parts

    def _name_of(self, definition: object) -> Iterable[object]:
        if not isinstance(definition, FunctionType | type | ModuleType):
            return _outline_of(definition, self._code)
        if definition not in self._code:
            return _outline_of(definition, self._code)
        if isinstance(definition, ModuleType):
            module = name = definition.__name__
        else:
            module = str(definition.__module__)
            name = f"{module}.{definition.__qualname__}".removeprefix(f"{_MAIN}.")
        self._names[name] += 1
        if self._names[name] > 1:
            name = f"{name} (number {self._names[name]} of that name)"
        self._waiting.append((module, name, definition))
        return [name]

    def _describe(
        self, module: str, name: str, definition: FunctionType | type | ModuleType
    ) -> None:
        kind = "class" if isinstance(definition, type) else type(definition).__name__
        self.add(module, f"the {kind} {name}", list(_outline_of(definition, self._code)))
        if self._with_subclasses and isinstance(definition, type):
            self.add(module, f"the subclasses of {name}", type.__subclasses__(definition))
        closure = {}
        if isinstance(definition, FunctionType):
            cells = map(id, definition.__closure__ or ())
            closure = dict(zip(cells, definition.__code__.co_freevars, strict=True))
            if self._is_for_resuming:
                for description, value in _process_inputs(definition.__code__):
                    self.add(_MAIN, description, value)
        for variable in self._code.variables_of(definition):
            if variable.is_output:
                label = closure.get(id(variable.owner), variable.name)
                self._outputs.append((f"the variable {label} of {name}", variable.get()))
            elif isinstance(variable.owner, dict):
                self.add_global(variable)
            elif id(variable.owner) in closure:
                description = f"the variable {closure[id(variable.owner)]} of {name}"
                self.add(module, description, _value_of(variable))
            elif variable.name in {"__defaults__", "__kwdefaults__"}:
                defaults = [getattr(definition, one) for one in ("__defaults__", "__kwdefaults__")]
                if any(defaults):
                    self.add(module, f"the default arguments of {name}", defaults)
            else:
                self.add(module, f"the attribute {name}.{variable.name}", variable.get())


def _digest(
    root: object, parts_of_definition: Callable[[object], Iterable[object]],
    known: dict[int, tuple[str, object]], places: ObjectIndex | None = None,
    start: Place | None = None,
) -> str:  # fmt: skip
    """`known` keeps each visited object alive, so that its ID is not used again."""
    stack = [_Unfinished([], iter([root]), [], start)]
    while True:
        current = stack[-1]
        for part in current.parts:
            if text := _text_of_scalar(part):
                current.texts.append(text)
                continue
            place = None
            if places and current.place:
                place = current.place[0], hash((current.place[1], len(current.texts)))
                if type(current.value) is not dict:  # Its parts are two temporary lists.
                    places.note(part, place)
            if id(part) in known:
                current.texts.append(known[id(part)][0])
            else:
                known[id(part)] = f"cycle {len(stack)}", part
                parts = iter(_parts_of(part, parts_of_definition))
                place = place if place and has_ordered_parts(part) else None
                stack.append(_Unfinished(part, parts, [], place))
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
    place: Place | None  # It is None if the places of the parts are not recorded.

    def digest(self) -> str:
        texts = sorted(self.texts) if isinstance(self.value, set | frozenset) else self.texts
        text = ",".join([type(self.value).__name__, *texts])
        return hashlib.sha256(text.encode()).hexdigest()[:32]


def _text_of_scalar(value: object) -> str:
    """The text is empty for an object that has parts."""
    if isinstance(value, np.number | np.bool_ | np.str_) and value.dtype.kind != "m":
        return ascii(value.item())
    if type(value) in _PLAIN_TYPES:
        return ascii(value)
    return hashlib.sha256(value).hexdigest() if type(value) is bytes else ""


def _parts_of(
    value: object, parts_of_definition: Callable[[object], Iterable[object]]
) -> Iterable[object]:
    if type(value) is dict:
        return list(value), list(value.values())
    if (
        type(value) is list
        and len(value) > _LONG_LIST
        and _PLAIN_TYPES.issuperset(map(type, value))
    ):
        return [marshal.dumps(value, 2)]  # Version 2 does not record which items are shared.
    if type(value) is list or type(value) is tuple or isinstance(value, set | frozenset):
        return value
    if isinstance(value, MappingProxyType):
        return value.items()
    if isinstance(value, CodeType):
        names = value.co_names, value.co_varnames
        if "__firstlineno__" in value.co_names and not value.co_flags & inspect.CO_OPTIMIZED:
            return instructions_without_line(value), value.co_exceptiontable, *names
        return value.co_code, value.co_consts, value.co_exceptiontable, *names
    if isinstance(value, np.ndarray):
        if value.dtype.hasobject:
            return value.shape, value.tolist()
        content = np.ascontiguousarray(value).reshape(-1).view(np.uint8)
        mask = getattr(value, "mask", None)
        return str(value.dtype), value.shape, checksum(_blocks_of(content.data)), mask
    if package_of(type(value)) == "pandas" and hasattr(value, "shape"):
        return _parts_of_pandas(value)
    if is_definition(value):
        return parts_of_definition(value)
    if isinstance(value, threading.local):
        return type(value), thread_values(value)
    return _identity_of_resource(value) if is_resource(value) else _state_of(value)


def _blocks_of(data: memoryview) -> Iterator[memoryview]:
    return (data[start : start + BLOCK_BYTES] for start in range(0, len(data), BLOCK_BYTES))


def _place_if_mapped(value: object) -> object:
    """A worker must not have to read a whole file of which its runs need only a part."""
    if not isinstance(value, np.memmap) or value.flags.writeable:
        return value
    if type(value.base).__name__ != "mmap":  # It is a view of a part of the file.
        return value
    return str(value.filename), value.offset, str(value.dtype), value.shape


def _parts_of_pandas(value: object) -> Iterable[object]:
    """The pickled state of these objects includes caches, which change when the data is read."""
    axes = getattr(value, "axes", [])
    if len(axes) == 2:
        columns = value.items()  # type: ignore[attr-defined]  # It is a DataFrame.
        return [*axes, *(column.array for _, column in columns)]
    dtype = getattr(value, "dtype", None)
    has_zone = getattr(dtype, "tz", None) is not None
    names = [getattr(value, "name", None)] if axes else list(getattr(value, "names", ()))
    return *axes, names, str(dtype), np.asarray(value, "datetime64[ns]" if has_zone else None)


def _parts_of_definition(definition: object, code: UserCode) -> Iterator[object]:
    yield from _outline_of(definition, code)
    if isinstance(definition, FunctionType) and definition in code:
        yield from _process_inputs(definition.__code__)
    for variable in code.variables_of(definition):
        if not variable.is_output:
            yield variable.name, _value_of(variable)


def _outline_of(definition: object, code: UserCode) -> Iterator[object]:
    """The parts of a definition other than its variables."""
    yield getattr(definition, "__name__", "")
    yield from definitions_behind(definition)
    if isinstance(definition, FunctionType) and definition in code:
        yield definition.__code__
    if definition in code:
        yield from declared_fields(definition)
    if type(definition) in code:  # It is a descriptor or a decorator of the user's own class.
        yield type(definition)
        if not isinstance(definition, type):
            yield getattr(definition, "__dict__", None)


def _value_of(variable: Variable) -> object:
    value = variable.get()
    return value.__name__ if variable.is_path and isinstance(value, ModuleType) else value


def _process_inputs(code: CodeType) -> Iterator[tuple[str, object]]:
    """The command line if the code reads it, and the environment variables that it spells out."""
    names = names_in(code)
    if "argv" in names.attributes:
        yield "the command line", sys.argv[1:]
    for name in sorted(names.environment.intersection(os.environ)):
        yield f"the environment variable {name}", os.environ[name]


def _identity_of_resource(value: object) -> Iterable[object]:
    """The name of an input file, C library, database, sentinel or import. Others count as equal."""
    if isinstance(value, sentinel | LazyImportType):
        return [repr(value)]
    if isinstance(value, ctypes.CDLL):
        return [Path(value._name or "").name]  # noqa: SLF001 - ctypes documents it as public
    if isinstance(value, io.IOBase) and "r" in str(getattr(value, "mode", "")):
        return [Path(str(getattr(value, "name", ""))).name]
    if isinstance(value, sqlite3.Connection):
        with suppress(sqlite3.Error):  # It is closed or empty, or belongs to another thread.
            cursor = sqlite3.Cursor(value)
            path = cursor.execute("PRAGMA database_list").fetchone()[2]
            return [Path(path).name or value.serialize()]
    return ()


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
