"""Pickles the user's code with the variables that it has now. This module needs cloudpickle.

cloudpickle alone would give a function other globals than its module has, separate two closures
that share a variable, and reuse a class that a worker has from an earlier sweep. Its registry of
modules that are pickled by value is global, and is neither needed nor changed here.
"""

import functools
import importlib
import inspect
import io
import marshal
import pickle
import sys
import threading
from annotationlib import ForwardRef
from collections.abc import Mapping
from contextlib import suppress
from enum import Enum
from types import CellType, CodeType, FunctionType, LazyImportType, ModuleType
from typing import Final, ParamSpec, TypeAliasType, TypeVar, TypeVarTuple

import cloudpickle

from oms.lab.private_interfaces import relying_on
from oms.lab.sweeps.code_names import names_in
from oms.lab.sweeps.lazy_imports import named_submodules, new_placeholder, statement_of
from oms.lab.sweeps.shipping import deferred_types
from oms.lab.sweeps.shipping.cached_results import CACHE_TYPE, reduce_cache
from oms.lab.sweeps.shipping.copied_modules import CopiedModules
from oms.lab.sweeps.shipping.numba_functions import is_numba_function, reduce_numba
from oms.lab.sweeps.shipping.survey import Survey, home_of
from oms.lab.sweeps.strategy_variables import UNSET, Variable, is_definition, is_single_dispatch
from oms.lab.sweeps.user_modules import is_compiled

_MODULE_ATTRIBUTES: Final = ("__name__", "__package__", "__file__", "__doc__")
_LOCKS: Final[dict[type, object]] = {
    type(threading.Lock()): threading.Lock,
    type(threading.RLock()): threading.RLock,
}
_Assignment = tuple[object, str, object]  # An owner, the name of its attribute, and the value.


class _Call:
    """Is unpickled as the result of a call, which is made only once for each instance."""

    def __init__(self, function: object, *arguments: object) -> None:
        self._reduced = function, arguments

    def __reduce__(self) -> tuple[object, ...]:
        return self._reduced


class CodePickler(cloudpickle.Pickler):  # type: ignore[misc]
    """Copies all of the user's code, except the modules in `imported`.

    `references` tells a worker where it finds the objects of those modules, by their IDs.
    `is_complete` means that the worker must not import any of the user's modules.
    """

    def __init__(
        self, file: io.BytesIO, survey: Survey, imported: Mapping[str, ModuleType],
        references: Mapping[int, object], *, is_complete: bool,
    ) -> None:  # fmt: skip
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self._survey, self._code, self._is_complete = survey, survey.code, is_complete
        self._imported = {id(vars(module)): name for name, module in imported.items()}
        self._references = references
        self._copies = _Call(functools.partial(CopiedModules, is_complete=is_complete))
        self._namespaces: dict[int, _Call] = {}
        self._cells: dict[int, _Call] = {}
        self._last_steps: dict[int | str, tuple[object, ...]] = {}

    def dump_work(self, work: object) -> None:
        """Write two pickles. The second completes the first, and its value is not needed."""
        modules = [one for one in self._survey.modules if self._is_copied(one)]
        self.dump((_Call(_assign, None, self._globals(self._survey.variables)), modules, work))
        self.dump([_Call(*step) for step in self._last_steps.values()])

    def persistent_id(self, value: object) -> object:
        return self._references.get(id(value))

    def reducer_override(self, value: object) -> object:
        if value is importlib or value is importlib.import_module:
            return getattr, (self._copies, value.__name__)
        if isinstance(value, CodeType):  # This keeps the name of the file, for tracebacks.
            return marshal.loads, (marshal.dumps(value),)
        if self._is_complete and type(value) in _LOCKS:
            return _LOCKS[type(value)], ()
        if isinstance(value, LazyImportType):  # This import may succeed in a worker.
            return new_placeholder, (statement_of(value), _Call(getattr, self._copies, "builtins"))
        if isinstance(value, ForwardRef):
            return deferred_types.reduce_reference(value)
        if isinstance(value, TypeVar | TypeVarTuple | ParamSpec) and not self._is_importable(value):
            return deferred_types.reduce_parameter(value)
        if isinstance(value, sentinel) and not self._is_importable(value):
            return functools.partial(sentinel, repr=repr(value)), (value.__name__,)
        if isinstance(value, ModuleType) and self._is_copied(value):
            return _same, (self._namespace(vars(value)),)
        if is_definition(value) and not isinstance(value, ModuleType):
            home = home_of(value)
            if home is None or self._is_copied(home):
                return self._reduce_definition(value, is_named=home is not None)
        return super().reducer_override(value)

    def _reduce_definition(self, value: object, *, is_named: bool) -> object:
        if is_single_dispatch(value):
            registry = dict(vars(value)["registry"])
            return functools.singledispatch, (registry[object],), registry, None, None, _register
        if isinstance(value, FunctionType):
            if value in self._code:
                return self._reduce_function(value)
            _check_function_reducer()
            wrapper = deferred_types.with_evaluated_annotations(value)  # A library's wrapper.
            return self._dynamic_function_reduce(wrapper)
        if isinstance(value, TypeAliasType):
            return deferred_types.reduce_alias(value)
        if isinstance(value, type):
            if value in self._code and not is_compiled(sys.modules.get(value.__module__)):
                return _reduce_class(value)
        elif isinstance(value, CACHE_TYPE):
            return reduce_cache(value)
        elif is_numba_function(value):
            reduced, self._last_steps[id(value)] = reduce_numba(value)
            return reduced
        elif is_named and self._is_complete and type(value) not in self._code:
            raise pickle.PicklingError(f"cannot copy a {type(value).__name__!r} object")
        return super().reducer_override(value)

    def _reduce_function(self, function: FunctionType) -> tuple[object, ...]:
        attributes = {name: getattr(function, name) for name in deferred_types.FUNCTION_ATTRIBUTES}
        attributes["__annotations__"] = deferred_types.annotations_of(function)
        state = [(function, name, one) for name, one in (attributes | vars(function)).items()]
        used = list(self._code.variables_of(function))
        variables = self._globals(used)
        self._import_submodules(function, used)
        # The cells are filled afterwards, because they can lead back to the function.
        cells = [self._cell(one) for one in function.__closure__ or ()]
        contents = [
            (cell, "cell_contents", content)
            for cell, one in zip(cells, function.__closure__ or (), strict=True)
            if (content := Variable(one, "cell_contents").get()) is not UNSET
        ]
        arguments = function.__code__, self._namespace(function.__globals__), tuple(cells)
        return _new_function, arguments, [*state, *contents, *variables], None, None, _assign

    def _import_submodules(self, function: FunctionType, used: list[Variable]) -> None:
        """After `import a.b`, the variable has only the package, whose import may not load `b`."""
        attributes = names_in(function.__code__).attributes
        for value in (one.get() for one in used):
            if isinstance(value, ModuleType) and value not in self._code:
                for name in named_submodules(value.__name__, attributes):
                    self._last_steps[name] = _import_if_possible, name

    def _cell(self, cell: CellType) -> _Call:
        return self._cells.setdefault(id(cell), _Call(_new_cell))

    def _globals(self, variables: list[Variable]) -> list[_Assignment]:
        return [
            (self._namespace(one.owner), one.name, one.get())
            for one in variables
            if isinstance(one.owner, dict)
            and one.owner is not sys.modules
            and id(one.owner) not in self._imported
            and one.get() is not UNSET
        ]

    def _namespace(self, variables: dict[str, object]) -> _Call:
        """The module that has these globals in the worker."""
        if id(variables) not in self._namespaces:
            name = str(variables.get("__name__"))
            attributes = {key: variables[key] for key in _MODULE_ATTRIBUTES if key in variables}
            is_importable = getattr(sys.modules.get(name), "__dict__", None) is variables
            add = functools.partial(CopiedModules.add, is_importable=is_importable)
            self._namespaces[id(variables)] = (
                _Call(_import, name)
                if id(variables) in self._imported
                else _Call(add, self._copies, attributes)
            )
        return self._namespaces[id(variables)]

    def _is_importable(self, value: TypeVar | TypeVarTuple | ParamSpec | sentinel) -> bool:
        """Whether a worker finds the object under its name, in a module that it imports."""
        module = sys.modules.get(value.__module__)
        return getattr(module, value.__name__, None) is value and not self._is_copied(module)

    def _is_copied(self, module: ModuleType | None) -> bool:
        return (
            module is not None
            and module in self._code
            and id(vars(module)) not in self._imported
            and not is_compiled(module)
        )


def _reduce_class(kind: type) -> tuple[object, ...]:
    """Without cloudpickle's ID of the class, a worker builds a new class for each sweep."""
    if is_compiled(sys.modules.get(type(kind).__module__)):
        raise pickle.PicklingError(f"the class {kind.__name__} has a compiled metaclass")
    _check_class_reducer()
    make, arguments, state, fill = _class_parts(kind)
    members = kind.__members__.values() if issubclass(kind, Enum) else ()
    attributes = [(one, name, value) for one in members for name, value in vars(one).items()]
    attributes.append((kind, "__qualname__", kind.__qualname__))  # type: ignore[arg-type]
    if annotations := deferred_types.annotations_of(kind):  # cloudpickle omits them.
        attributes.append((kind, "__annotations__", annotations))  # type: ignore[arg-type]
    return make, arguments, (fill, state, attributes), None, None, _fill_class


def _class_parts(kind: type) -> tuple[FunctionType, tuple[object, ...], object, FunctionType]:
    """Return the call that creates an empty class, the state, and the function that sets it."""
    reducer = cloudpickle.cloudpickle._dynamic_class_reduce  # noqa: SLF001 - it has no public form
    make, arguments, state, _, _, fill = reducer(kind)
    at = list(inspect.signature(make).parameters).index("class_tracker_id")
    return make, (*arguments[:at], None, *arguments[at + 1 :]), state, fill


@functools.cache
def _check_class_reducer() -> None:
    """Raises: InterfaceChanged."""

    class Plain:
        SIZE = 1

    class Enumeration(int, Enum):
        SIZE = 1

    with relying_on("cloudpickle", interface="_dynamic_class_reduce"):
        for example in Plain, Enumeration:
            make, arguments, state, fill = _class_parts(example)
            copy = make(*arguments)
            fill(copy, state)
            if copy in {example, make(*arguments)} or copy.SIZE != 1:
                raise ValueError("the copy is not a new class with the same attributes")


@functools.cache
def _check_function_reducer() -> None:
    """Raises: InterfaceChanged."""
    with relying_on("cloudpickle", interface="Pickler._dynamic_function_reduce"):
        reducer = cloudpickle.Pickler(io.BytesIO())._dynamic_function_reduce  # noqa: SLF001
        make, arguments, *_ = reducer(_same)
        copy = make(*arguments)
        if copy is _same or copy(1) != 1:
            raise ValueError("the copy is not a new function with the same code")


def _fill_class(kind: type, parts: tuple[FunctionType, object, list[_Assignment]]) -> None:
    fill, state, attributes = parts
    fill(kind, state)
    _assign(kind, attributes)


def _register(function: FunctionType, registry: dict[type, object]) -> None:
    for kind, implementation in registry.items():
        vars(function)["register"](kind, implementation)


def _new_function(code: CodeType, module: ModuleType, cells: tuple[CellType, ...]) -> FunctionType:
    return FunctionType(code, vars(module), closure=cells)


def _new_cell() -> CellType:
    return CellType()


def _assign(_target: object, assignments: list[_Assignment]) -> None:
    for owner, name, value in assignments:
        setattr(owner, name, value)


def _import(name: str) -> ModuleType:
    return importlib.import_module(name)


def _import_if_possible(name: str) -> None:
    with suppress(ImportError):  # The run that uses the module reports that it is missing.
        importlib.import_module(name)


def _same(value: object) -> object:
    return value
