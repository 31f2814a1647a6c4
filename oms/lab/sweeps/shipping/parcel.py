"""Passes a sweep's work to another interpreter, so that it runs the code of the calling process.

A worker first imports the user's modules, and compares what the strategy can reach in them with the
hashes of the calling process. If anything differs, it receives copies of the modules instead.
Importing comes first because it also works with connections, compiled code and large data.
"""

import importlib
import io
import pickle
import sys
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from types import FunctionType, ModuleType
from typing import NamedTuple

from oms.lab.backtest.runner import StrategyFunction
from oms.lab.private_interfaces import InterfaceChanged
from oms.lab.sweeps.shared_objects import ObjectIndex, Place
from oms.lab.sweeps.shipping.cached_results import CACHE_TYPE, Entry, entries_of
from oms.lab.sweeps.shipping.environment import differing_variables, hashes_of_assigned
from oms.lab.sweeps.shipping.numba_functions import is_numba_function, outdated_global
from oms.lab.sweeps.shipping.survey import Survey, home_of
from oms.lab.sweeps.strategy_fingerprint import (
    Parts,
    differences,
    parts_of_variables,
    value_fingerprint,
)
from oms.lab.sweeps.strategy_variables import UNSET, UserCode, Variable, is_constant
from oms.lab.sweeps.user_modules import MAIN_MODULES, adopt_packages, imported_user_modules
lazy from oms.lab.sweeps.shipping.code_pickler import CodePickler  # Needs cloudpickle.

# The module and the name of a global, or the place of an object within one.
Reference = tuple[str, str] | Place


class CannotStart(Exception):
    """The work cannot be given to another process. The text is the reason."""


class _Expected(NamedTuple):
    """What a worker must find in the modules that it imports."""

    code: UserCode
    modules: list[str]
    variables: list[tuple[str, str, bool]]  # The module, the name and `is_path`.
    whole_modules: list[str]  # Any global of these may be used.
    computes_imports: bool
    lists_subclasses: bool
    parts: Parts

    def describe(self) -> tuple[Parts, ObjectIndex]:
        return parts_of_variables(self.found(), self.code, with_subclasses=self.lists_subclasses)

    def found(self) -> list[Variable]:
        return [Variable(sys.modules, name) for name in self.whole_modules] + [
            Variable(vars(sys.modules[module]), name, is_path=is_path)
            for module, name, is_path in self.variables
        ]


class _CachedCalls(NamedTuple):
    """Calls that a worker repeats, because their results may be older than the variables."""

    function: StrategyFunction
    calls: list[tuple[tuple[object, ...], dict[str, object]]]
    fingerprint: str  # It covers the results that the calling process has.


class Parcel:
    """`pickled` is for `unpack`. `parameters` has the other objects that the strategy receives.

    Raises:
        CannotStart: The work cannot be pickled.
    """

    def __init__(self, work: object, strategy: object, parameters: object) -> None:
        self._work = work
        with _reporting_failure():
            self._survey = Survey((strategy, parameters), UserCode(strategy))
        self._modules = self._survey.importable_modules()
        self.is_complete = False  # Whether the worker imports none of the user's modules.
        self._why = ""
        try:
            self._refuse_outdated_machine_code()
        except InterfaceChanged as error:
            raise CannotStart(str(error)) from error
        self._refuse_copied_subclasses()
        self.pickled = self._with_imports()

    def complete(self, why: str) -> None:
        """Replace `pickled` by the form with copies of the modules. `why` is the reason."""
        if why == self._why:  # The modules are not the cause.
            raise CannotStart(why)
        if self.is_complete:
            raise CannotStart(f"{self._why}, and a worker could not load a copy ({why})")
        if not self._modules:
            raise CannotStart(f"a worker process could not load the strategy ({why})")
        if registry := self._survey.registry_in_use():
            raise CannotStart(f"{why}, and a strategy that uses {registry} cannot be copied")
        with _reporting_failure(self._culprit, f"{why}, and "):
            work = self._dump((self._work, []), {}, {}, is_complete=True)
        self.pickled = self._header(None) + work
        self.is_complete, self._why = True, why

    def _with_imports(self) -> bytes:
        variables = self._imported_variables()
        names = [(_module_name(one), one.name, one.is_path) for one in variables]
        reached = set(map(id, self._survey.definitions))
        whole = [name for name, module in self._modules.items() if id(module) in reached]
        references: dict[int, Reference] = {
            id(one.get()): (_module_name(one), one.name)
            for one in variables
            if _needs_identity(one.get())
        }
        with _reporting_failure():
            expected = _Expected(
                self._survey.code, list(self._modules), names, whole,
                self._survey.computes_imports(), self._survey.lists_subclasses(), {},
            )  # fmt: skip
            parts, places = expected.describe()
            expected.parts.update(parts)
            for key, (place, value) in places.first.items():
                if places.is_mutable(value):
                    references.setdefault(key, place)
            content = self._work, list(self._cached_calls())
            work = self._dump(content, self._modules, references, is_complete=False)
        return self._header(expected) + work

    def _header(self, expected: _Expected | None) -> bytes:
        environment = hashes_of_assigned(self._survey.environment_names())
        return pickle.dumps((self._survey.packages(), expected, environment))

    def _imported_variables(self) -> list[Variable]:
        """The globals through which the work reaches into the imported modules."""
        variables = list(self._survey.variables)
        for definition in self._survey.definitions:
            if home := home_of(definition):
                name = definition.__qualname__.partition(".")[0]  # type: ignore[attr-defined]
                variables.append(Variable(vars(home), name))
        owners = {id(vars(module)) for module in self._modules.values()}
        found = {
            (id(one.owner), one.name, one.is_path): one
            for one in variables
            if id(one.owner) in owners and not one.is_output
        }
        return list(found.values())

    def _dump(
        self, work: object, imported: Mapping[str, ModuleType],
        references: Mapping[int, Reference], *, is_complete: bool,
    ) -> bytes:  # fmt: skip
        file = io.BytesIO()
        if _has_cloudpickle():
            self._pickler(file, imported, references, is_complete=is_complete).dump_work(work)
        elif is_complete:
            raise pickle.PicklingError("modules are copied with cloudpickle")
        else:
            for part in [work], None:
                _PicklerOfImports(file, pickle.HIGHEST_PROTOCOL).dump(part)
        return file.getvalue()

    def _pickler(
        self, file: io.BytesIO, imported: Mapping[str, ModuleType],
        references: Mapping[int, Reference], *, is_complete: bool,
    ) -> CodePickler:  # fmt: skip
        return CodePickler(file, self._survey, imported, references, is_complete=is_complete)

    def _culprit(self) -> str:
        """The global that cannot be pickled. Those that lead to it were found earlier."""
        for one in reversed(self._survey.variables):
            if isinstance(one.owner, dict) and one.owner is not sys.modules:
                try:
                    self._pickler(io.BytesIO(), {}, {}, is_complete=True).dump(one.get())
                except Exception:  # noqa: BLE001 - each class has its own way to refuse
                    name = f"{_module_name(one)}.{one.name}".removeprefix("__main__.")
                    return f"the variable {name}"
        return ""

    def _cached_calls(self) -> Iterator[_CachedCalls]:
        """The results are not sent, because they can be large or impossible to pickle."""
        for one in self._survey.definitions:
            if isinstance(one, CACHE_TYPE) and one.__module__ in self._modules:
                entries = list(filter(_can_be_repeated, entries_of(one)))
                calls = [(entry.arguments, entry.keywords) for entry in entries]
                results = [entry.result for entry in entries]
                if calls:
                    yield _CachedCalls(one, calls, value_fingerprint(results, self._survey.code))

    def _refuse_copied_subclasses(self) -> None:
        """Copies would be listed in another order, and beside those of a worker's earlier tasks."""
        for base in self._survey.classes() if self._survey.lists_subclasses() else ():
            subclasses: list[type] = type.__subclasses__(base)
            for one in subclasses:
                if one.__module__ in MAIN_MODULES:
                    raise CannotStart(
                        f"the strategy uses __subclasses__, and the subclass {one.__qualname__} of "
                        f"{base.__qualname__} is not in a module that a worker can import"
                    )

    def _refuse_outdated_machine_code(self) -> None:
        for one in filter(is_numba_function, self._survey.definitions):
            function = one.py_func  # type: ignore[attr-defined]
            if function in self._survey.code and (name := outdated_global(one)):
                raise CannotStart(
                    f"numba compiled {function.__module__}.{function.__qualname__} with an earlier "
                    f"value of {name}; call its method recompile()"
                )


def unpack(pickled: bytes) -> object:
    """Return the work. Raises: CannotStart, with what this process lacks or has otherwise."""
    file = io.BytesIO(pickled)
    try:
        packages, expected, environment = pickle.load(file)  # noqa: S301 - from the user's program
        adopt_packages(packages)
        loader = _Loader(file)
        if expected:
            loader.objects = dict(_check_modules(expected).first.values())
        _check_environment(environment)
        work, caches = loader.load()[-1]
        loader.load()
        for cached in caches:
            _check_results(cached, expected.code)
        if caches:  # The calls may have changed a variable.
            _check_variables(expected)
    except CannotStart:
        raise
    except (Exception, SystemExit) as error:
        raise CannotStart(f"{type(error).__name__}: {error}") from error
    return work


def _check_modules(expected: _Expected) -> ObjectIndex:
    for name in expected.modules:
        try:
            importlib.import_module(name)
        except (Exception, SystemExit) as error:
            raise CannotStart(f"a worker cannot import the module {name} ({error!r})") from error
    if expected.computes_imports:
        for name in imported_user_modules(expected.code.package):
            if name not in expected.modules:
                raise CannotStart(f"a worker has its own module {name}")
    places = _check_variables(expected)
    values = [one.get() for one in expected.found() if not one.is_path]
    for one in Survey(values, expected.code).definitions:
        if isinstance(one, CACHE_TYPE) and one.__module__ in expected.modules:
            one.cache_clear()  # An earlier task may have left results.
    return places


def _check_variables(expected: _Expected) -> ObjectIndex:
    parts, places = expected.describe()
    if changed := differences(expected.parts, parts):
        raise CannotStart(f"a worker has another version of {changed}")
    return places


def _check_environment(hashes: Mapping[str, str]) -> None:
    if names := differing_variables(hashes):
        raise CannotStart(f"a worker has another value of the environment variable {names[0]}")


def _check_results(cached: _CachedCalls, code: UserCode) -> None:
    function = cached.function
    results = [function(*arguments, **keywords) for arguments, keywords in cached.calls]
    if value_fingerprint(results, code) != cached.fingerprint:
        name = f"{function.__module__}.{function.__qualname__}"
        raise CannotStart(f"a worker computes other results than the cached ones of {name}")


def _can_be_repeated(entry: Entry) -> bool:
    """An argument such as the `Strategy` of an earlier run cannot occur in a worker."""
    arguments = *entry.arguments, *entry.keywords.values()
    try:
        return is_constant(arguments) or bool(pickle_task(arguments))
    except CannotStart:
        return False


class _Loader(pickle.Unpickler):
    objects: Mapping[Place, object]

    def persistent_load(self, reference: Reference) -> object:
        owner, key = reference
        return vars(sys.modules[owner])[key] if isinstance(key, str) else self.objects[owner, key]


def pickle_task(task: object) -> bytes:
    """Pickle an object that has none of the strategy's code. Raises: CannotStart."""
    file = io.BytesIO()
    with _reporting_failure():
        kind = sys.modules["cloudpickle"].Pickler if _has_cloudpickle() else _PicklerOfImports
        kind(file, pickle.HIGHEST_PROTOCOL).dump(task)
    return file.getvalue()


class _PicklerOfImports(pickle.Pickler):
    """Refuses what a worker would look up in its own main module."""

    def persistent_id(self, obj: object) -> None:
        if getattr(obj, "__module__", "") == "__main__":
            raise pickle.PicklingError(f"{obj!r} is defined in the main program")


def _needs_identity(value: object) -> bool:
    """Whether a copy of a module's global could behave otherwise than the global itself."""
    if isinstance(value, ModuleType) or value is UNSET or is_constant(value):
        return False
    return not (isinstance(value, type | FunctionType) and home_of(value))


def _has_cloudpickle() -> bool:
    try:
        importlib.import_module("cloudpickle")
    except ImportError:
        return False
    return True


def _module_name(variable: Variable) -> str:
    assert isinstance(variable.owner, dict)
    return str(variable.owner.get("__name__"))


@contextmanager
def _reporting_failure(culprit: Callable[[], str] = str, start: str = "") -> Iterator[None]:
    try:
        yield
    except InterfaceChanged as error:
        raise CannotStart(f"{start}{error}") from error
    except Exception as error:
        what, hint = "", "; run `pip install cloudpickle`"
        if _has_cloudpickle():
            what, hint = culprit(), ""
        what = what or "the strategy or a parameter"
        raise CannotStart(f"{start}{what} cannot be pickled ({error}){hint}") from error
