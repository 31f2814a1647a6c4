"""Generates docs/reference/python.md from the public modules and their docstrings."""

import enum
import functools
import importlib
import inspect
import re
from collections.abc import Iterator
from types import FunctionType
from typing import Final, cast

from oms.client.orders import AnyEvent
from pytest_quorate import bot as bot_plugin
from pytest_quorate import lab as lab_plugin
from pytest_quorate import venue as venue_plugin
from scripts.reference.docstrings import parse
from scripts.reference.public_names import PRIVATE, REFERENCE_MODULES

_LINE_WIDTH: Final = 96
_INTRODUCTION: Final = """\
# Python API

This page is generated from the source by `make reference`. The public API consists of the names \
below. Import each name from the module under which it is listed. For introductions, see \
[Python client](../client.md), [In-process market](../lab.md), \
[Backtesting](../backtesting.md) and [Testing](../testing.md).

`Client.enter` returns a `BlockingOrder`, and `AsyncClient.enter` an `AsyncOrder`. Both are \
subclasses of `Order` that add the methods `outcome` and `wait`."""
_OF_FIXTURES: Final = "Installing Quorate makes these fixtures available in every pytest run."
_FIXTURES: Final = (
    "market", "moving_market", "venue", "venue_admin", "venue_bot", "venue_client", "venue_config",
    "venue_counterparty", "venue_fix", "venue_logins",
)  # fmt: skip
_FIXTURE_TYPES: Final = (
    "AdminFailed",
    "Administrator",
    "Bot",
    "BotFailed",
    "BotStarter",
    "ClientMaker",
    "FixLoginMaker",
)
_UNPACKED: Final = re.compile(r"^(?:\*<class '|(?:typing\.)?Unpack\[|\*)([\w.]+)(?:'>|\])?$")
_TYPE_VARIABLE: Final = re.compile(r"~_?(\w+)")
_MODULE_PATH: Final = re.compile(r"\b(?:oms|collections|pathlib|typing|decimal)(?:\.[a-z_]+)*\.")


def page() -> str:
    """Return the page as Markdown."""
    blocks = [_INTRODUCTION]
    for module_name in REFERENCE_MODULES:
        module = importlib.import_module(module_name)
        summary = parse(module.__doc__).description.partition("\n\n")[0]
        blocks += [f"## {module_name}", summary]
        for name in sorted(module.__all__):
            blocks += [f"### {name}", *_describe(name, getattr(module, name))]
    return "\n\n".join([*blocks, *_fixtures()]) + "\n"


def _fixtures() -> Iterator[str]:
    yield from ("## pytest fixtures", _OF_FIXTURES)
    members = vars(bot_plugin) | vars(lab_plugin) | vars(venue_plugin)
    for name in _FIXTURES:
        yield from (f"### Fixture {name}", *parse(inspect.unwrap(members[name]).__doc__).markdown())
    for name in _FIXTURE_TYPES:
        yield from (f"### {name}", *_describe(name, members[name]))
        if call := vars(members[name]).get("__call__"):
            yield from _describe("__call__", call)


def _public_members(kind: type) -> dict[str, object]:
    """Return the methods and properties that a class defines, or inherits from a private base."""
    members: dict[str, object] = {}
    for base in kind.__mro__:
        if base.__module__.startswith(("oms.", "pytest_quorate.")) and (
            base is kind or not _is_public(base)
        ):
            for name, member in vars(base).items():
                if not name.startswith("_") and _function(member) is not None:
                    members.setdefault(name, member)
    return dict(sorted(members.items()))


def _is_public(kind: type) -> bool:
    modules = map(importlib.import_module, REFERENCE_MODULES)
    return any(kind.__name__ in module.__all__ for module in modules)


def _function(member: object) -> FunctionType | None:
    if isinstance(member, property):
        return _function(member.fget)
    if isinstance(member, functools.cached_property):
        return _function(member.func)
    if isinstance(member, classmethod | staticmethod):
        return _function(member.__func__)
    if type(member).__name__ == "cython_function_or_method":  # It has the same attributes.
        return cast("FunctionType", member)
    return member if inspect.isfunction(member) else None


def _describe(name: str, value: object) -> Iterator[str]:
    if inspect.isfunction(value):
        yield _code(_signature(name, value))
        yield from parse(value.__doc__).markdown()
    elif inspect.isclass(value):
        yield from _describe_class(name, value)
    else:
        yield _code(f"{name} = {_MODULE_PATH.sub('', repr(value))}")


def _describe_class(name: str, kind: type) -> Iterator[str]:
    bases = [base.__name__ for base in kind.__bases__ if base is not object]
    yield _code(f"class {name}({', '.join(bases)})" if bases else f"class {name}")
    docstring = parse(kind.__doc__)
    constructor = _function(vars(kind).get("__init__"))
    if constructor is not None and ("Args" in docstring.sections or _has_arguments(constructor)):
        yield _code(_signature(name, constructor).removeprefix("def ").removesuffix(" -> None"))
    yield from docstring.markdown()
    if constructor is not None and _has_arguments(constructor):
        yield from parse(constructor.__doc__).markdown()
    if issubclass(kind, enum.Enum) and "Attributes" not in docstring.sections:
        yield "**Values:** " + ", ".join(f"`{value}`" for value in kind.__members__)
    for member_name, member in _public_members(kind).items():
        function = _function(member)
        assert function is not None
        if function.__doc__ and PRIVATE not in function.__doc__:
            yield f"#### {name}.{member_name}"
            yield _code(_decorator(member) + _signature(member_name, function))
            yield from parse(function.__doc__).markdown()


def _has_arguments(function: FunctionType) -> bool:
    return "Args" in parse(function.__doc__).sections


def _decorator(member: object) -> str:
    return "" if _function(member) is member else f"@{type(member).__name__}\n"


def _signature(name: str, function: FunctionType) -> str:
    signature = inspect.signature(function)
    parameters: list[str] = []
    for parameter in signature.parameters.values():
        if parameter.kind is parameter.KEYWORD_ONLY and not any(
            one.startswith("*") for one in parameters
        ):
            parameters.append("*")
        if parameter.name not in ("self", "cls"):
            parameters.append(_parameter(parameter))
    start = f"{'async ' * inspect.iscoroutinefunction(function)}def {name}("
    has_result = signature.return_annotation is not signature.empty
    end = f") -> {_annotation(signature.return_annotation)}" if has_result else ")"
    line = start + ", ".join(parameters) + end
    if len(line) <= _LINE_WIDTH:
        return line
    return "\n".join([start, *(f"    {one}," for one in parameters), end])


def _parameter(parameter: inspect.Parameter) -> str:
    stars = str(parameter).partition(parameter.name)[0]
    text = f"{stars}{parameter.name}"
    if parameter.annotation is not parameter.empty:
        text += f": {_annotation(parameter.annotation)}"
    if parameter.default is parameter.empty:
        return text
    is_literal = isinstance(parameter.default, str | bytes | int | float | tuple | None)
    return f"{text} = {repr(parameter.default) if is_literal else '...'}"


def _annotation(annotation: object) -> str:
    text = annotation if isinstance(annotation, str) else inspect.formatannotation(annotation)
    text = _UNPACKED.sub(r"Unpack[\1]", text)
    text = text.replace(inspect.formatannotation(AnyEvent), "Event")
    return _MODULE_PATH.sub("", _TYPE_VARIABLE.sub(r"\1", text))


def _code(text: str) -> str:
    return f"```python\n{text}\n```"
