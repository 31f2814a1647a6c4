"""Lists the user's functions, classes, modules and variables that a strategy can reach.

The objects are walked by a pickler whose output is discarded, because that is much faster than
Python code for large containers. Unlike a real pickler, it passes over what cannot be pickled.
"""

import pickle
import sys
import threading
from contextlib import suppress
from types import FunctionType, MappingProxyType, ModuleType
from typing import Final

import numpy as np

from oms.lab.sweeps.code_names import ENVIRONMENT_READERS, names_in
from oms.lab.sweeps.shipping.cached_results import CACHE_TYPE, entries_of
from oms.lab.sweeps.strategy_variables import (
    UserCode,
    Variable,
    computes_imports,
    declared_fields,
    definitions_behind,
    is_definition,
    is_resource,
    thread_values,
)
from oms.lab.sweeps.user_modules import MAIN_MODULES, is_compiled

_NOTHING: Final = int, ()


class _Discard:
    def write(self, _data: object) -> None:
        """The pickled bytes are not needed."""


class Survey(pickle.Pickler):
    """Everything of the user's that `root` leads to, in the order of discovery.

    Only `for_copying` reads the results of cached functions, and fails if objects are nested too
    deeply for pickle.
    """

    def __init__(self, root: object, code: UserCode, *, for_copying: bool = True) -> None:
        super().__init__(_Discard(), pickle.HIGHEST_PROTOCOL, buffer_callback=lambda _: None)
        self.code = code
        self._for_copying = for_copying
        self.variables: list[Variable] = []
        self.definitions: list[object] = []  # Those of libraries are included.
        self.modules: list[ModuleType] = []
        self.thread_locals: list[threading.local] = []
        self._waiting = [root]
        self._walk()
        while self.lists_subclasses() and (others := self._other_subclasses()):
            self._waiting += others
            self._walk()
        self.clear_memo()

    def _walk(self) -> None:
        while self._waiting:
            try:
                self.dump(self._waiting.pop())
            except RecursionError:
                if self._for_copying:
                    raise

    def _other_subclasses(self) -> list[type]:
        found = set(map(id, self.definitions))
        subclasses: list[type] = []
        for base in self.classes():
            subclasses += type.__subclasses__(base)
        return [one for one in subclasses if id(one) not in found]

    def classes(self) -> list[type]:
        return [one for one in self.definitions if isinstance(one, type) and one in self.code]

    def lists_subclasses(self) -> bool:
        names = (names_in(one.__code__) for one in self._functions())
        return any("__subclasses__" in one.attributes for one in names)

    def computes_imports(self) -> bool:
        return any(map(computes_imports, self._functions()))

    def registry_in_use(self) -> str:
        """A list of the interpreter's that the code reads, and that would not have the copies."""
        if any(names_in(one.__code__).reads_sys_modules for one in self._functions()):
            return "sys.modules"
        return "__subclasses__" if self.lists_subclasses() else ""

    def environment_names(self) -> set[str]:
        """The texts that the code may use as the names of environment variables."""
        used = [names_in(one.__code__) for one in self._functions()]
        if all(ENVIRONMENT_READERS.isdisjoint(one.attributes) for one in used):
            return set()
        # Any function can pass a name to the one that reads the environment.
        texts = {text for one in used for text in one.texts}
        for value in (one.get() for one in self.variables):
            items = value if isinstance(value, tuple) else [value]  # Default arguments are a tuple.
            texts.update(one for one in items if isinstance(one, str))
        texts.discard("_")  # A shell sets this variable to the path of the program.
        return texts.union(*(one.environment for one in used))

    def _functions(self) -> list[FunctionType]:
        functions = [one for one in self.definitions if isinstance(one, FunctionType)]
        return [one for one in functions if one in self.code]

    def packages(self) -> set[str]:
        """The top-level names of the user's modules."""
        names = [one.__name__ for one in self.modules if one in self.code]
        names += [str(one.__globals__.get("__name__")) for one in self._functions()]
        names += [one.__module__ for one in self.classes()]
        return {name.partition(".")[0] for name in names}

    def importable_modules(self) -> dict[str, ModuleType]:
        """The user's modules that a worker could import instead of receiving a copy."""
        homes = [home_of(one) for one in self.definitions]
        return {
            one.__name__: one
            for one in (*self.modules, *homes)
            if one is not None
            and one in self.code
            and one.__name__ not in MAIN_MODULES
            and sys.modules.get(one.__name__) is one
            and vars(one).get("__spec__")
            and not is_compiled(one)
        }

    def reducer_override(self, value: object) -> object:  # type: ignore[override]
        if value is int:
            return NotImplemented
        if is_definition(value):
            self._search(value)
        elif isinstance(value, MappingProxyType):
            self._waiting.append(dict(value))
        elif isinstance(value, threading.local):
            self.thread_locals.append(value)
            self._waiting += [type(value), thread_values(value)]
        elif not (is_resource(value) or _is_array_of_numbers(value)):
            try:
                reduced = value.__reduce_ex__(pickle.HIGHEST_PROTOCOL)
                if not isinstance(reduced, str):
                    self._waiting += [reduced[:3], *(list(one or ()) for one in reduced[3:5])]
            except Exception:  # noqa: BLE001 - each class has its own way to refuse
                self._waiting.append(getattr(value, "__dict__", None))
            self._waiting.append(type(value))
        return _NOTHING

    def _search(self, definition: object) -> None:
        self.definitions.append(definition)
        self._waiting += definitions_behind(definition)
        if definition in self.code:
            self._waiting += declared_fields(definition)
        if type(definition) in self.code:  # It is a decorator or a descriptor, or has a metaclass.
            self._waiting += [type(definition), getattr(definition, "__dict__", None)]
        if isinstance(definition, ModuleType):
            self.modules.append(definition)
        if self._for_copying and isinstance(definition, CACHE_TYPE):
            self._waiting.append(entries_of(definition))
        for variable in self.code.variables_of(definition):
            self.variables.append(variable)
            value = variable.get()
            if variable.is_path and isinstance(value, ModuleType):
                self.modules.append(value)
            else:
                self._waiting.append(value)


def import_needed_modules(strategy: object, parameters: object) -> None:
    """Import the modules that the user's functions would import, so that all runs see the same."""
    count = 0
    with suppress(pickle.PicklingError):  # A forked worker needs no pickle.
        while count != len(sys.modules):  # A new submodule can be behind a name already visited.
            count = len(sys.modules)
            Survey((strategy, parameters), UserCode(strategy), for_copying=False)


def _is_array_of_numbers(value: object) -> bool:
    is_plain = type(value) in {np.ndarray, np.memmap}
    return is_plain and isinstance(value, np.ndarray) and not value.dtype.hasobject


def home_of(definition: object) -> ModuleType | None:
    """The module in which the definition's own name leads to it. A reload breaks that link."""
    found = module = sys.modules.get(str(getattr(definition, "__module__", "")))
    for name in str(getattr(definition, "__qualname__", "")).split("."):
        found = getattr(found, name, None)
    return module if found is definition else None
