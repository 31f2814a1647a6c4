"""Finds the Python names that the manual shows, with their arguments.

A name is public if it has a section in the Python reference, or if a page or an example imports it
or gives its full path. A member of such a class is public if the manual has its name as code,
and so is every value of an enumeration.
tests/test_released_api.py checks the recorded names. After a change of the manual, record them:

    python -m scripts.reference.public_names > tests/released_api.txt
"""

import enum
import importlib
import inspect
import pkgutil
import re
import typing
from collections.abc import Iterator
from pathlib import Path
from typing import Final

PRIVATE: Final = ":meta private:"  # It marks a member that only other modules of Quorate use.
_PATTERNS: Final = ("README.md", "docs/**/*.md", "examples/**/*.md", "examples/**/*.py")
# These pages quote earlier releases, or the source that a contributor changes.
_NOT_FOR_PROGRAMS: Final = (
    "docs/upgrade-steps.md",
    "docs/reference/rule-versions.md",
    "docs/reference/stored-formats.md",
    "docs/extending.md",
)
_PLUGINS: Final = ("pytest_quorate.venue", "pytest_quorate.lab", "pytest_quorate.bot")
_PATH: Final = r"(?:oms|pytest_quorate)(?:\.\w+)+"
_IMPORT: Final = re.compile(rf"from ({_PATH}) import (\([^)]*\)|[\w, ]+)")
_FULL_PATH: Final = re.compile(rf"`({_PATH})[`(]")
_CODE_WORD: Final = re.compile(r"[`.](\w+)")
_TITLE: Final = re.compile(r"# (oms\.[\w.]+|pytest fixtures)\n")
_INDEX_TITLE: Final = "# Python API\n"  # The classes of each module on this page are public.
_SECTION: Final = re.compile(r"^## (?:Fixture )?(\w+)$", re.MULTILINE)


def public_names(root: Path) -> Iterator[tuple[str, str]]:
    """Yield each name as `module:name`, with its `form`. A class's members are listed once."""
    pages = [
        path.read_text(encoding="utf-8")
        for pattern in _PATTERNS
        for path in root.glob(pattern)
        if not any(map(path.match, _NOT_FOR_PROGRAMS))
    ]
    words = {word for page in pages for word in _CODE_WORD.findall(page)}
    classes: set[type] = set()
    for module_name, name in sorted({shown for page in pages for shown in shown_names(page)}):
        value = pkgutil.resolve_name(f"{module_name}.{name}")
        yield f"{module_name}:{name}", form(value)
        if inspect.isclass(value) and value not in classes:
            classes.add(value)
            for member, found in members(value).items():
                if member in words or isinstance(found, enum.Enum):
                    yield f"{module_name}:{name}.{member}", form(found)


def shown_names(page: str) -> Iterator[tuple[str, str]]:
    """Yield the module and the name of everything that one page shows."""
    if title := _TITLE.match(page):
        modules = _PLUGINS if title[1] == "pytest fixtures" else (title[1],)
        for name in _SECTION.findall(page):
            yield next(one for one in modules if hasattr(importlib.import_module(one), name)), name
    if page.startswith(_INDEX_TITLE):
        for module_name in _FULL_PATH.findall(page):
            for name, kind in inspect.getmembers(importlib.import_module(module_name)):
                if inspect.isclass(kind) and kind.__module__ == module_name and name[0] != "_":
                    yield module_name, name
    for module_name, imported in _IMPORT.findall(page):
        for name in re.findall(r"(\w+)(?: as \w+)?", imported):
            yield module_name, name
    for path in _FULL_PATH.findall(page):
        parts = path.split(".")
        for count in range(2, len(parts) + 1):
            if not inspect.ismodule(pkgutil.resolve_name(".".join(parts[:count]))):
                yield ".".join(parts[: count - 1]), parts[count - 1]
                break


def members(kind: type) -> dict[str, object]:
    """Return the public methods, properties and fields, including inherited ones of our own."""
    found: dict[str, object] = {}
    for base in reversed(kind.__mro__):
        if base.__module__.startswith(("oms.", "pytest_quorate.")):
            for name in (*inspect.get_annotations(base), *vars(base)):
                found[name] = getattr(kind, name, None)
    return {
        name: value
        for name, value in sorted(found.items())
        if not name.startswith("_") and PRIVATE not in (value.__doc__ or "")
    }


def form(value: object) -> str:
    """Return the parameters of a function or class, the value of an enum member, or nothing."""
    if isinstance(value, enum.Enum):
        return f"= {value.value!r}"
    is_fixture = type(value).__module__.startswith("_pytest")
    if not callable(value) or is_fixture or isinstance(value, enum.EnumType):
        return ""
    try:
        signature = inspect.signature(value)
    except ValueError:  # It is built in.
        return ""
    parameters = [one for given in signature.parameters.values() for one in _plain(given)]
    return str(inspect.Signature(parameters)).replace("=Ellipsis", "=...")


def _plain(parameter: inspect.Parameter) -> Iterator[inspect.Parameter]:
    """Remove the annotation, and replace `**options: Unpack[...]` with its keywords."""
    default = parameter.default
    if typing.get_origin(parameter.annotation) is typing.Unpack:
        for name in typing.get_args(parameter.annotation)[0].__annotations__:
            yield inspect.Parameter(name, parameter.KEYWORD_ONLY, default=...)
    elif parameter.name != "self":
        is_literal = type(default) in {str, bytes, int, float, bool, type(None)}
        shown = default if is_literal or default is parameter.empty else ...
        yield inspect.Parameter(parameter.name, parameter.kind, default=shown)


if __name__ == "__main__":
    for public_name, public_form in public_names(Path.cwd()):
        print(f"{public_name} {public_form}".rstrip())
