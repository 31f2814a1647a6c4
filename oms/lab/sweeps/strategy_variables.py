"""Finds the variables in which a strategy's functions and classes can keep state between calls.

These are the globals and closure variables that the code names, default arguments, and the
attributes of functions, classes and modules. `isolation.py` copies them, `strategy_fingerprint.py`
hashes them, and `shipping` passes them to workers. The code of libraries is not searched. A module
of the user's that a function would import is imported here, so that it can be searched too. So is
whatever a variable has from a `lazy import`.
"""

import ctypes
import functools
import importlib.util
import io
import random
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from enum import Enum
from types import FunctionType, LazyImportType, MethodType, ModuleType
from typing import Final, NamedTuple, ParamSpec, TypeAliasType, TypeVar, TypeVarTuple

import msgspec
import numpy as np

from oms.lab.private_interfaces import relying_on
from oms.lab.sweeps.code_names import IMPORTING_FUNCTIONS, Import, Names, names_in
from oms.lab.sweeps.lazy_imports import import_lazy_submodules, resolved
from oms.lab.sweeps.user_modules import (
    MAIN_MODULES,
    import_if_users,
    imported_user_modules,
    is_users,
)

UNSET: Final = object()
# The builtins of a function that was copied to a worker have the copied modules under this name.
COPIED_MODULES: Final = "__copied_modules__"

_MARKET_MODULE: Final = "oms.lab.market"  # It imports this module indirectly.
_MODULE_DESCRIPTION: Final = frozenset({
    "__annotate__", "__annotations__", "__builtins__", "__conditional_annotations__", "__doc__",
    "__file__", "__loader__", "__name__", "__package__", "__path__", "__spec__",
    "__warningregistry__",
})  # fmt: skip
_PYDANTIC_FIELDS: Final = ("__pydantic_fields__", "__private_attributes__")
_RESOURCE_PACKAGES: Final = frozenset({
    "_queue", "_thread", "asyncio", "concurrent", "distributed", "logging", "multiprocessing", "os",
    "queue", "socket", "sqlite3", "tempfile", "threading",
})  # fmt: skip


class Variable(NamedTuple):
    """An item of a dictionary of globals, or an attribute of any other owner."""

    owner: object
    name: str
    is_assigned: bool = False  # The code may bind it to another object.
    is_output: bool = False  # It is a container that the code adds to and never reads.
    is_path: bool = False  # It is a module, of which the code uses only the attributes it names.

    def get(self) -> object:
        if isinstance(self.owner, dict):
            return resolved(self.owner, self.name) if self.name in self.owner else UNSET
        if isinstance(self.owner, type):
            return vars(self.owner).get(self.name, UNSET)
        try:
            return getattr(self.owner, self.name, UNSET)
        except ValueError:  # The cell of a closure is empty.
            return UNSET

    def set(self, value: object) -> None:
        if self.get() is value:
            return
        if isinstance(self.owner, dict):
            if value is UNSET:
                del self.owner[self.name]
            else:
                self.owner[self.name] = value
        elif value is UNSET:
            delattr(self.owner, self.name)
        else:
            setattr(self.owner, self.name, value)


class UserCode:
    """The code of the strategy's own package, and of every module that is not installed."""

    def __init__(self, strategy: object) -> None:
        while isinstance(strategy, functools.partial):
            strategy = strategy.func
        self.package = package_of(strategy)

    def __contains__(self, definition: object) -> bool:
        if isinstance(definition, FunctionType):  # A decorator can change `__module__`.
            name = str(definition.__globals__.get("__name__"))
        elif isinstance(definition, ModuleType):
            name = definition.__name__
        elif isinstance(definition, type) and isinstance(definition.__module__, str):
            name = definition.__module__
        else:
            return False
        return is_users(name, self.package)

    def variables_of(self, definition: object) -> Iterator[Variable]:
        """The variables of a function, class or module, in an order that depends only on it."""
        if not isinstance(definition, FunctionType | type | ModuleType) or definition not in self:
            return
        if isinstance(definition, ModuleType):
            import_lazy_submodules(definition, self.package, None)
            yield from _all_globals(vars(definition))
            return
        for name in attribute_names(definition):
            is_data = not hasattr(type(vars(definition)[name]), "__get__")
            yield Variable(definition, name, is_assigned=is_data)
        if isinstance(definition, FunctionType):
            yield Variable(definition, "__defaults__")
            yield Variable(definition, "__kwdefaults__")
            yield from self._named_in(definition)
            yield from self._imported_in(definition)

    def _named_in(self, function: FunctionType) -> Iterator[Variable]:
        code = function.__code__
        names = names_in(code)
        cells = zip(code.co_freevars, function.__closure__ or (), strict=True)
        # The annotations of a method refer to all attributes of its class, even the line number.
        named = [
            (name, Variable(cell, "cell_contents"))
            for name, cell in cells
            if name != "__classdict__"
        ]
        named += [
            (name, Variable(function.__globals__, name))
            for name in sorted(names.globals)
            if name not in _MODULE_DESCRIPTION
        ]
        for name, variable in named:
            value, is_assigned = variable.get(), name in names.assigned
            is_output = type(value) in {list, dict, set} and name not in names.read
            is_path = isinstance(value, ModuleType) and name not in names.passed | names.assigned
            yield variable._replace(
                is_assigned=is_assigned, is_output=is_output and not is_assigned, is_path=is_path
            )
            yield from self._in_module(value, names, ())
        if names.globals & {"globals", "eval", "exec"} or "__subclasses__" in names.attributes:
            yield from _all_globals(function.__globals__)
        if "globals" in names.globals:
            for name in sorted(_spelled_out(names, function.__globals__)):
                yield Variable(function.__globals__, name, is_assigned=True)

    def _imported_in(self, function: FunctionType) -> Iterator[Variable]:
        """The modules that the function imports, as items of `sys.modules`, and their globals."""
        names = names_in(function.__code__)
        # mypy knows this attribute only without its cache, so a `type: ignore` would not be stable.
        copies = getattr(function, "__builtins__").get(COPIED_MODULES, {})  # noqa: B009
        for statement in names.imports:
            for name in _modules_of(statement, function):
                is_copied = name.partition(".")[0] in copies
                module = copies.get(name) if is_copied else import_if_users(name, self.package)
                if module is None:
                    continue
                is_path = not _is_passed_on(name, statement, names)
                yield Variable(copies if is_copied else sys.modules, name, is_path=is_path)
                yield from self._in_module(module, names, ())
        if computes_imports(function):
            yield from (Variable(copies, name) for name in sorted(copies))
            for name in imported_user_modules(self.package):
                if name not in copies:
                    yield Variable(sys.modules, name)

    def _in_module(
        self, module: object, names: Names, parents: tuple[ModuleType, ...]
    ) -> Iterator[Variable]:
        """The globals that code can reach as `module.name`, including those that do not exist."""
        if isinstance(module, ModuleType) and module in self and module not in parents:
            attributes = names.attributes | _spelled_out(names, vars(module))
            import_lazy_submodules(module, self.package, attributes)
            for name in sorted(attributes - _MODULE_DESCRIPTION | {"__getattr__"}):
                value = Variable(vars(module), name).get()
                is_path = isinstance(value, ModuleType) and name not in names.passed
                yield Variable(vars(module), name, is_assigned=True, is_path=is_path)
                yield from self._in_module(value, names, (*parents, module))


def _all_globals(variables: dict[str, object]) -> Iterator[Variable]:
    """The main program is left out, because a notebook keeps all of its output there."""
    if variables.get("__name__") not in MAIN_MODULES:
        for name in sorted(variables.keys() - _MODULE_DESCRIPTION):
            yield Variable(variables, name, is_assigned=True)


def _spelled_out(names: Names, variables: dict[str, object]) -> set[str]:
    """The main program's globals that the code has as strings, without a notebook's output."""
    if variables.get("__name__") not in MAIN_MODULES:
        return set()
    return {name for name in names.texts if name in variables and not name.startswith("_")}


def _modules_of(statement: Import, function: FunctionType) -> list[str]:
    """The module with its parent packages, and its members, which may be modules too."""
    try:
        name = importlib.util.resolve_name(
            statement.module, function.__globals__.get("__package__")
        )
    except ImportError:
        return []
    parts = name.split(".")
    parents = [".".join(parts[:count]) for count in range(1, len(parts) + 1)]
    return parents + [f"{name}.{member}" for member in statement.members]


def _is_passed_on(module: str, statement: Import, names: Names) -> bool:
    """Whether the statement may bind the module to a variable whose value is passed on."""
    if statement.members and module.rpartition(".")[2] not in statement.members:
        return False
    return statement.aliases is None or not names.passed.isdisjoint(statement.aliases)


def attribute_names(definition: FunctionType | type | ModuleType) -> list[str]:
    """The attributes without those that Python maintains. Special methods are included."""
    if _is_numba_class(definition):  # Its base class has the user's code.
        return []
    is_enum = isinstance(definition, type) and issubclass(definition, Enum)
    attributes = dict(vars(definition))
    attributes.pop("__annotate_func__", None)  # Annotations are not state.
    if "__attrs_attrs__" in attributes:  # attrs writes a number of this process into the method.
        attributes.pop("__hash__", None)
    return sorted(
        name
        for name, value in attributes.items()
        if isinstance(value, FunctionType | property | classmethod | staticmethod)
        or not (is_enum or name.startswith(("__", "_abc_")))
    )


def declared_fields(definition: object) -> list[object]:
    """What Enum, msgspec, numba or pydantic has taken out of the body of a class."""
    if not isinstance(definition, type):
        return []
    if issubclass(definition, Enum):
        return [
            (name, member.value, {key: one for key, one in vars(member).items() if key[0] != "_"})
            for name, member in definition.__members__.items()
        ]
    if issubclass(definition, msgspec.Struct):
        defaults = [getattr(one, "factory", one) for one in definition.__struct_defaults__]
        return [definition.__struct_fields__, defaults]
    if _is_numba_class(definition):
        _check_numba_classes()
        return _numba_fields(definition)
    return [vars(definition)[name] for name in _PYDANTIC_FIELDS if name in vars(definition)]


def _is_numba_class(definition: object) -> bool:
    return (
        isinstance(definition, type)
        and package_of(type(definition)) == "numba"
        and type(definition) is type(_numba_example()[1])
    )


def _numba_fields(definition: type) -> list[object]:
    return [(name, str(kind)) for name, kind in vars(definition)["class_type"].struct.items()]


@functools.cache
def _numba_example() -> tuple[type, type]:
    """A class, and what `jitclass` makes of it."""

    class Example:
        def __init__(self) -> None:
            self.size = 1

    jitclass = importlib.import_module("numba.experimental").jitclass
    return Example, jitclass([("size", sys.modules["numba"].int8)])(Example)


def _check_numba_classes() -> None:
    """Raises: InterfaceChanged."""
    with relying_on("numba", interface="JitClassType"):
        original, compiled = _numba_example()
        if original not in compiled.__bases__ or _numba_fields(compiled) != [("size", "int8")]:
            raise ValueError("the class does not lead to its code and its fields")


def sets_attributes(definition: object) -> bool:
    """Whether the code could give a function or a class an attribute that it does not have yet."""
    if not isinstance(definition, FunctionType):
        return False
    names = names_in(definition.__code__)
    return names.sets_attributes or "setattr" in names.globals


def computes_imports(definition: object) -> bool:
    """Whether the code imports a module whose name is known only when it runs."""
    if not isinstance(definition, FunctionType):
        return False
    names = names_in(definition.__code__)
    named = sorted(names.globals - {*IMPORTING_FUNCTIONS})
    others = [Variable(definition.__globals__, one).get() for one in named]
    return names.computes_imports or any(
        isinstance(one, FunctionType | MethodType) and one.__name__ == "import_module"
        for one in others
    )


def definitions_behind(value: object) -> list[object]:
    """The base classes of a class, or the functions that a property, alias or decorator calls."""
    if isinstance(value, type):
        return list(value.__bases__)
    if isinstance(value, TypeAliasType):
        evaluate: object = value.evaluate_value
        return [evaluate if isinstance(evaluate, FunctionType) else value.__value__]
    if isinstance(value, property):
        return [value.fget, value.fset]
    if isinstance(value, functools.cached_property | functools.partialmethod | functools.partial):
        return [value.func]
    if is_single_dispatch(value):
        return list(vars(value)["registry"].values())
    with suppress(AttributeError):
        return [object.__getattribute__(value, "__wrapped__")]
    if isinstance(value, FunctionType | ModuleType):
        return []
    attributes = getattr(value, "__dict__", {}).values()  # It is an object that a decorator made.
    return [one for one in attributes if isinstance(one, FunctionType | functools.partial)]


def is_single_dispatch(value: object) -> bool:
    return isinstance(value, FunctionType) and {"registry", "dispatch"} <= vars(value).keys()


def is_definition(value: object) -> bool:
    """Whether this is a module, class, type alias or parameter, property or any function."""
    if isinstance(value, type | ModuleType | TypeAliasType | TypeVar | TypeVarTuple | ParamSpec):
        return True
    return (
        hasattr(type(value), "__get__")
        and not hasattr(type(value), "__self__")
        and (not isinstance(value, functools.partial))
    )


def is_resource(value: object) -> bool:
    """Whether an object has a meaning only as itself, like a file, a lock or a sentinel."""
    return (
        type(value) in {object, sentinel, LazyImportType}
        or isinstance(value, io.IOBase | ctypes.CDLL)
        or any(one.__module__ == _MARKET_MODULE for one in type(value).__mro__)
        or package_of(type(value)) in _RESOURCE_PACKAGES
        # `random.seed` must still affect a function that was imported from `random`.
        or any(value is getattr(one, "__self__", UNSET) for one in (random.random, np.random.rand))
    )


def thread_values(local: threading.local) -> dict[str, object]:
    """This thread's attributes without connections and the like, which each thread makes itself."""
    return {name: one for name, one in vars(local).items() if not is_resource(one)}


def package_of(definition: object) -> str:
    return str(getattr(definition, "__module__", "")).partition(".")[0]


def is_constant(value: object) -> bool:
    if type(value) is tuple:
        return all(map(is_constant, value))
    if type(value) is frozendict:
        return all(map(is_constant, value.items()))
    return value is None or type(value) in {bool, int, float, str, bytes}
