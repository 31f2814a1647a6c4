"""Imports Typer, and defers its imports from the standard library until it uses them.

Most commands need few of those modules, which take a third of the time of `oms version`. The
process keeps its own settings for lazy imports.
"""

# Typer needs the first four at once. The filter below would make their own lazy imports eager.
import contextlib  # noqa: F401
import dataclasses  # noqa: F401
import inspect  # noqa: F401
import re  # noqa: F401
import sys

__all__ = ["typer"]


def _is_deferred(importer: str | None, name: str, _names: object) -> bool:
    return str(importer).partition(".")[0] == "typer" and name in sys.stdlib_module_names


_mode, _filter = sys.get_lazy_imports(), sys.get_lazy_imports_filter()
sys.set_lazy_imports_filter(_is_deferred)
sys.set_lazy_imports("all")
try:
    import typer
finally:
    sys.set_lazy_imports(_mode)
    sys.set_lazy_imports_filter(_filter)
