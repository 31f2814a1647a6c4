"""The copies of the user's modules in a worker, and the imports that lead to them.

The copies are never put into `sys.modules`, so other tasks of a long-lived worker keep their own
modules. A copied function instead has its own `__import__` and its own `importlib.import_module`.
"""

import builtins
import functools
import importlib
import importlib.util
from collections.abc import Mapping, Sequence
from types import ModuleType

from oms.lab.sweeps.strategy_variables import COPIED_MODULES
from oms.lab.sweeps.user_modules import UnknownModules, is_compiled, would_be_users


class CopiedModules:
    """With `is_complete`, the worker's own Python files of the user's modules must not be used."""

    def __init__(self, *, is_complete: bool) -> None:
        self._is_complete = is_complete
        self._modules: dict[str, ModuleType] = {}
        self.builtins = vars(builtins) | {
            "__import__": self.import_statement,
            COPIED_MODULES: self._modules,
        }
        self.importlib = ModuleType("importlib")
        vars(self.importlib).update(
            import_module=self.import_module, __getattr__=functools.partial(getattr, importlib)
        )

    def add(self, attributes: dict[str, object], *, is_importable: bool) -> ModuleType:
        module = ModuleType(str(attributes.get("__name__")))
        vars(module).update(attributes, __builtins__=self.builtins)
        del module.__spec__  # With None, each traceback would warn that the module has no loader.
        if is_importable:
            self._modules[module.__name__] = module
        return module

    def import_module(self, name: str, package: str | None = None) -> ModuleType:
        name = importlib.util.resolve_name(name, package)
        if name == "importlib":
            return self.importlib
        if name in self._modules:
            return self._modules[name]
        if self._is_complete and self._is_missing(name):
            raise UnknownModules(name)
        return importlib.import_module(name)

    def import_statement(
        self, name: str,
        globals: Mapping[str, str] | None = None,  # noqa: A002 - as in `__import__`
        locals: object = None,  # noqa: A002, ARG002 - as in `__import__`
        fromlist: Sequence[str] | None = (), level: int = 0,
    ) -> ModuleType:  # fmt: skip
        name = importlib.util.resolve_name("." * level + name, (globals or {}).get("__package__"))
        module = self.import_module(name)
        if not fromlist:
            return self.import_module(name.partition(".")[0])
        if name not in self._modules:
            builtins.__import__(name, fromlist=fromlist)  # This imports submodules.
        return module

    def _is_missing(self, name: str) -> bool:
        if name.partition(".")[0] in self._modules:
            return True
        return would_be_users(name, "") and not is_compiled(importlib.import_module(name))
