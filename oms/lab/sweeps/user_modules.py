"""Tells the user's modules from libraries, and imports those that a strategy needs.

A module is the user's if it is not installed, or belongs to the strategy's own package. An editable
installation leaves its files where they are, so it counts as not installed.
"""

import importlib
import importlib.util
import os
import sys
from collections.abc import Callable, Iterable
from contextlib import suppress
from types import ModuleType
from typing import Final

from oms.errors import InvalidArgument

MAIN_MODULES: Final = ("__main__", "__mp_main__")
_STANDARD_LIBRARY: Final = os.path.dirname(os.__file__)  # noqa: PTH120 - it is compared as text
_CALLERS_PACKAGES: Final[set[str]] = set()


class UnknownModules(BaseException):
    """A run has imported the modules in `args`, which the calling process had not imported.

    The strategy's own handlers must not catch it, so it is not an `Exception`.
    """


def refusal(why: str, do: str) -> InvalidArgument:
    return InvalidArgument(what="cannot run the sweep", why=why, do=do, read="docs/sweeps.md")


def with_needed_modules[T](attempt: Callable[[], T]) -> T:
    """Repeat the attempt until this process has imported all modules that its runs import."""
    imported: set[str] = set()
    while True:
        try:
            return attempt()
        except UnknownModules as unknown:
            names = unknown.args
        do = "import the module before the sweep"
        if imported.issuperset(names):
            raise refusal(f"the module {names[0]} cannot be passed to the runs", do)
        for name in names:
            try:
                importlib.import_module(name)
            except Exception as error:
                why = f"the strategy needs the module {name}, whose import fails here ({error})"
                raise refusal(why, do) from error
        imported.update(names)


def adopt_packages(packages: Iterable[str]) -> None:
    """Count the packages as the user's in this worker, where they may well be installed."""
    _CALLERS_PACKAGES.update(packages)


def is_users(name: str, own_package: str) -> bool:
    """Whether an imported module is the user's. So is one that has no file."""
    module = sys.modules.get(name) or sys.modules.get(name.partition(".")[0])
    return _is_users_path(name, _path_of(module), own_package)


def would_be_users(name: str, own_package: str) -> bool:
    """Like `is_users`, for a module that need not have been imported. It is not imported here."""
    package = name.partition(".")[0]
    if package in sys.modules:
        return is_users(name, own_package)
    with suppress(ImportError, ValueError):
        if spec := importlib.util.find_spec(package):
            path = spec.origin or next(iter(spec.submodule_search_locations or ()), "")
            is_file = spec.has_location or not spec.origin  # Otherwise, it is built in.
            return _is_users_path(name, path if is_file else "", own_package)
    return False


def import_if_users(name: str, own_package: str) -> ModuleType | None:
    """If the import fails, the run that reaches the import statement reports the error."""
    if would_be_users(name, own_package):
        with suppress(Exception, SystemExit):
            return importlib.import_module(name)
    return None


def imported_user_modules(own_package: str) -> list[str]:
    """The user's modules that were imported from Python files, without the main program."""
    return sorted(
        name
        for name, module in sys.modules.copy().items()
        if type(module) is ModuleType
        and name not in MAIN_MODULES
        and _path_of(module)
        and not is_compiled(module)
        and is_users(name, own_package)
    )


def forget_module(name: str) -> None:
    module = sys.modules.pop(name)
    package, _, last = name.rpartition(".")
    if getattr(sys.modules.get(package), last, None) is module:
        delattr(sys.modules[package], last)


def is_compiled(module: object) -> bool:
    return _path_of(module).endswith((".so", ".pyd"))


def _path_of(module: object) -> str:
    """A namespace package has only directories."""
    variables = getattr(module, "__dict__", {})
    return str(variables.get("__file__") or next(iter(variables.get("__path__") or ()), ""))


def _is_users_path(name: str, path: str, own_package: str) -> bool:
    package = name.partition(".")[0]
    if package in _CALLERS_PACKAGES:
        return True
    is_standard = package in sys.stdlib_module_names and (
        not path or path.startswith(_STANDARD_LIBRARY) or path.endswith(".so")
    )
    if package == "oms" or is_standard:
        return False
    is_installed = "site-packages" in path or "dist-packages" in path
    return package in {own_package, "__main__"} or not is_installed
