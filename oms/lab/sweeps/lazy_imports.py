"""Performs the `lazy import` statements that a strategy depends on, before its first run.

Until its first use, the variable of such a statement has a placeholder, which shows neither code
nor state. An import that fails keeps its placeholder, so that only a run which uses it fails.
"""

import gc
import sys
from collections.abc import Collection, Iterator
from contextlib import suppress
from types import LazyImportType, ModuleType

from oms.lab.sweeps.user_modules import UnknownModules, import_if_users


def resolved(variables: dict[str, object], name: str) -> object:
    """The value of a global. A placeholder is replaced, as it would be by the first use."""
    value = variables[name]
    if isinstance(value, LazyImportType):
        with suppress(Exception, SystemExit, UnknownModules):
            value = variables[name] = value.resolve()
    return value


def import_lazy_submodules(
    package: ModuleType, own_package: str, names: Collection[str] | None
) -> None:
    """After `lazy import a.b`, the package `a` has no `b` in its globals. None means all names."""
    if sys.modules.get(package.__name__) is package:  # Otherwise, it is a worker's copy.
        for name in sorted(_lazy_members(package.__name__) - vars(package).keys()):
            if names is None or name in names:
                import_if_users(f"{package.__name__}.{name}", own_package)


def named_submodules(package: str, names: Collection[str]) -> Iterator[str]:
    """The submodules, imported lazily or not, that code with these attribute names can reach."""
    lazy_members = _lazy_members(package)
    for name in sorted(names):
        module = f"{package}.{name}"
        if module in sys.modules or name in lazy_members:
            yield module
            yield from named_submodules(module, names)


def _lazy_members(package: str) -> set[str]:
    prefix = f"{package}."
    pending = [one for one in sys.lazy_modules.copy() if one.startswith(prefix)]
    return {one.removeprefix(prefix).partition(".")[0] for one in pending}


def statement_of(placeholder: LazyImportType) -> str:
    """A statement that creates the same placeholder, which has no attribute for its name."""
    name = repr(placeholder).split("'")[1]
    # The placeholder of a module's member refers to the placeholder of the module.
    if any(isinstance(one, LazyImportType) for one in gc.get_referents(placeholder)):
        module, _, member = name.rpartition(".")
        return f"lazy from {module} import {member}"
    return f"lazy import {name}"


def new_placeholder(statement: str, builtins: dict[str, object]) -> object:
    """Execute the result of `statement_of`. The import will use `builtins["__import__"]`."""
    variables: dict[str, object] = {"__builtins__": builtins}
    exec(statement, variables)  # noqa: S102 - only a statement can create a placeholder
    return variables.popitem()[1]
