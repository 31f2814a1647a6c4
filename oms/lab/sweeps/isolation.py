"""Gives one run of a sweep its own copy of the strategy, its variables and the parameters.

Functions and classes keep their identity. Their variables are bound to copies during the run and
restored afterwards, so that all of the user's code sees the same objects. The copies are made with
pickle, which unlike `copy.deepcopy` reports each object that it meets. The bytes stay here.
"""

import io
import operator
import pickle
import threading
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from types import FunctionType, MappingProxyType, ModuleType
from typing import Final, NamedTuple

import numpy as np

from oms.lab.backtest.runner import StrategyFunction
from oms.lab.sweeps.strategy_variables import (
    UNSET,
    UserCode,
    Variable,
    attribute_names,
    computes_imports,
    definitions_behind,
    is_constant,
    is_definition,
    is_resource,
    package_of,
    sets_attributes,
    thread_values,
)
from oms.lab.sweeps.user_modules import UnknownModules, forget_module, imported_user_modules

_PROTOCOL: Final = 5
_CONTAINER_PACKAGES: Final = ("builtins", "collections", "functools", "types")
# A variable has one value for all threads, so runs that need their own values take turns.
_VARIABLES_LOCK: Final = threading.RLock()


class Isolated(NamedTuple):
    """What one run calls, with a warning for each kind of object that it shares with others."""

    strategy: StrategyFunction
    parameters: Mapping[str, object]
    warnings: tuple[str, ...]


@contextmanager
def isolated(strategy: StrategyFunction, parameters: Mapping[str, object]) -> Iterator[Isolated]:
    with ExitStack() as lock, ExitStack() as restore:
        lock.enter_context(_VARIABLES_LOCK)
        code = UserCode(strategy)
        copier = _Copier(code)
        try:
            (strategy, parameters), copies = copier.copy(strategy, parameters)
        except Exception as error:  # noqa: BLE001 - the user's classes can raise anything
            copies = []
            copier.uncopied = {f"the strategy's state ({type(error).__name__})"}
        for definition in copier.definitions:
            restore.callback(_remove_new_attributes, definition, attribute_names(definition))
        for local in copier.thread_locals:
            restore.callback(_remove_new_values, local, set(vars(local)))
        for variable, copy in copies:
            restore.callback(variable.set, variable.get())
            variable.set(copy)
        if any(map(computes_imports, copier.definitions)):
            restore.enter_context(_reporting_new_modules(code.package))
        elif not (copies or any(map(sets_attributes, copier.definitions))):
            lock.close()
        warnings = tuple(
            f"{what} cannot be copied, so a run that changes it affects other runs"
            for what in sorted(copier.uncopied)
        )
        yield Isolated(strategy, parameters, warnings)


def _remove_new_attributes(definition: FunctionType | type | ModuleType, before: list[str]) -> None:
    for name in attribute_names(definition):
        if name not in before and not isinstance(vars(definition)[name], ModuleType):
            Variable(definition, name).set(UNSET)


def _remove_new_values(local: threading.local, before: set[str]) -> None:
    for name in thread_values(local).keys() - before:
        del vars(local)[name]


@contextmanager
def _reporting_new_modules(package: str) -> Iterator[None]:
    """A module that a run imports first was neither copied nor hashed, so the run is void."""
    before = imported_user_modules(package)
    is_interrupted = False
    try:
        yield
    except KeyboardInterrupt:
        is_interrupted = True
        raise
    finally:
        new = [name for name in imported_user_modules(package) if name not in before]
        for name in reversed(new):
            forget_module(name)
        if new and not is_interrupted:
            raise UnknownModules(*new)


class _Originals:
    """Represents, in the pickled data, the list of the objects that are not copied."""


class _Copier(pickle.Pickler):
    """Copies objects together, so that two references to one object lead to one copy."""

    def __init__(self, code: UserCode) -> None:
        self._file = io.BytesIO()
        self._buffers: list[pickle.PickleBuffer] = []
        super().__init__(self._file, _PROTOCOL, buffer_callback=self._buffers.append)
        self._code = code
        self._originals: list[object] = []
        self._found: list[Variable] = []
        self.definitions: list[FunctionType | type | ModuleType] = []
        self.thread_locals: list[threading.local] = []
        self.uncopied: set[str] = set()

    def copy(
        self, strategy: StrategyFunction, parameters: Mapping[str, object]
    ) -> tuple[tuple[StrategyFunction, Mapping[str, object]], list[tuple[Variable, object]]]:
        """Copy the arguments, and the value of each variable that a run could change."""
        self.dump((strategy, parameters))
        variables: list[Variable] = []
        for variable in self._found:  # The list grows while it is read.
            if not variable.is_output and (variable.is_assigned or not is_constant(variable.get())):
                variables.append(variable)
                self.dump(variable.get())
        for variable in self._found:
            if variable.is_output and id(variable.get()) in self.memo.copy():
                variables.append(variable)  # The strategy reads it under another name.
                self.dump(variable.get())
        self._file.seek(0)
        loader = _Loader(self._file, buffers=(bytearray(one.raw()) for one in self._buffers))
        loader.originals = self._originals
        arguments = loader.load()
        copies = [(variable, loader.load()) for variable in variables]
        return arguments, [
            (one, copy) for one, copy in copies if one.is_assigned or copy is not one.get()
        ]

    def reducer_override(self, value: object) -> object:  # type: ignore[override]
        if value is _Originals or value is operator.getitem:
            return NotImplemented
        if is_definition(value):
            self._search(value)
        elif isinstance(value, threading.local):
            self._search(type(value))
            self.thread_locals.append(value)
            names = thread_values(value)
            self._found += [Variable(vars(value), name, is_assigned=True) for name in names]
        elif not (is_resource(value) or _is_read_only(value)):
            if self._can_copy(value):
                return NotImplemented
            self.uncopied.add(f"an object of the type {type(value).__name__}")
        self._originals.append(value)
        return operator.getitem, (_Originals, len(self._originals) - 1)

    def _search(self, definition: object) -> None:
        if package_of(type(definition)) == "numba":  # Compiled code cannot change its globals.
            return
        if isinstance(definition, FunctionType | type | ModuleType) and definition in self._code:
            self.definitions.append(definition)
            self._found += [one for one in self._code.variables_of(definition) if not one.is_path]
        for one in definitions_behind(definition):
            self._search(one)

    def _can_copy(self, value: object) -> bool:
        """A library's object is copied completely or not at all, since it may own a connection."""
        kind = type(value)
        try:
            if kind in self._code or package_of(kind) in _CONTAINER_PACKAGES:
                value.__reduce_ex__(_PROTOCOL)
            else:
                _Trial(io.BytesIO(), _PROTOCOL, buffer_callback=lambda _: None).dump(value)
        except Exception:  # noqa: BLE001 - each class has its own way to refuse
            return False
        return not hasattr(kind, "__del__")  # A copy would release what the original owns.


def _is_read_only(value: object) -> bool:
    if isinstance(value, MappingProxyType):
        return all(map(is_constant, value.values()))
    return isinstance(value, np.ndarray) and not (value.flags.writeable or value.dtype.hasobject)


class _Trial(pickle.Pickler):
    """Tests whether an object can be pickled, apart from its functions and classes."""

    def reducer_override(self, value: object) -> object:  # type: ignore[override]
        return (int, ()) if value is not int and is_definition(value) else NotImplemented


class _Loader(pickle.Unpickler):
    originals: list[object]

    def find_class(self, module: str, name: str) -> object:
        if (module, name) == (__name__, _Originals.__name__):
            return self.originals
        return super().find_class(module, name)
