"""Generates docs/reference/python.md and a page for each public module, from the docstrings."""

import enum
import functools
import importlib
import inspect
import re
from collections.abc import Callable, Iterator
from types import FunctionType
from typing import Final, NamedTuple, cast

from oms.client.orders import AnyEvent
from pytest_quorate import bot as bot_plugin
from pytest_quorate import lab as lab_plugin
from pytest_quorate import venue as venue_plugin
from scripts.reference.docstrings import parse
from scripts.reference.public_names import PRIVATE


class Module(NamedTuple):
    """A module's page. The `main` names come first, followed by the rest of `__all__`."""

    subject: str
    guide: str
    main: tuple[str, ...]


MODULES: Final = {
    "oms.client": Module(
        "order entry and market data", "client", ("Client", "AsyncClient", "Order")
    ),
    "oms.lab": Module(
        "the in-process market and backtests", "lab", ("Market", "RecordedDay", "Strategy", "Run")
    ),
    "oms.lab.gym": Module("Gymnasium environments", "backtesting", ("TradingEnv",)),
    "oms.local": Module("a venue on one host, and its configuration", "testing", ("LocalVenue",)),
    "oms.admin": Module("administrative operations", "administration", ("Administrator",)),
    "oms.counterparty": Module("fills and busts on request", "counterparty", ("Counterparty",)),
    "oms.price_paths": Module("scripted prices", "price-paths", ("PricePaths",)),
    "oms.check.history": Module("recording a client for the checker", "proof", ("Recorder",)),
    "oms.replay.synthetic": Module("generated order flow", "replay", ("generate",)),
    "oms.errors": Module("the errors of venues and commands", "trouble", ("QuorateError",)),
}
_LINE_WIDTH: Final = 96
_INTRODUCTION: Final = """\
# Python API

These pages are generated from the source by `make reference`. Import each name from the module \
under which it is listed."""
_OF_ENUMERATIONS: Final = """\
## Enumerations and gRPC stubs

The enumerations of the venue's messages are in `oms.messages.enums` and `oms.messages.reasons`. \
The [gRPC stubs](../protocols/grpc.md) are `oms.grpc.quorate_pb2` and \
`oms.grpc.quorate_pb2_grpc`."""
_OF_ORDERS: Final = """\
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
_TYPE_VARIABLE: Final = re.compile(r"[~+]_?(\w+)")
_MODULE_PATH: Final = re.compile(
    r"\b(?:oms|collections|pathlib|typing|decimal|numpy\._typing)(?:\.[a-z_]+)*\."
)


def pages() -> dict[str, Callable[[], str]]:
    """Return the function that generates each page, by the page's file name."""
    modules = {file_name(name): functools.partial(_module_page, name) for name in MODULES}
    return {"python.md": _index, **modules, file_name("fixtures"): lambda: _page(*_fixtures())}


def file_name(module_name: str) -> str:
    """Return the name of a module's page in docs/reference."""
    return f"python-{re.sub('[._]', '-', module_name.removeprefix('oms.'))}.md"


def listed_names(module_name: str) -> list[str]:
    """Return the names on a module's page, in their order."""
    exported = getattr(importlib.import_module(module_name), "__all__", ())
    return list(dict.fromkeys([*MODULES[module_name].main, *sorted(exported)]))


def _page(*blocks: str) -> str:
    return "\n\n".join(blocks) + "\n"


def _index() -> str:
    listed = [f"* [{name}]({file_name(name)}): {one.subject}." for name, one in MODULES.items()]
    listed.append(f"* [pytest fixtures]({file_name('fixtures')}): venues and clients for tests.")
    return _page(_INTRODUCTION, "\n".join(listed), _OF_ENUMERATIONS)


def _module_page(module_name: str) -> str:
    module, about = importlib.import_module(module_name), MODULES[module_name]
    summary = f"This part of the [Python API](python.md) covers {about.subject}."
    blocks = [f"# {module_name}", f"{summary} See also the [guide](../{about.guide}.md)."]
    if module_name == "oms.client":
        blocks.append(_OF_ORDERS)
    for name in listed_names(module_name):
        blocks += [f"## {name}", *_describe(name, getattr(module, name))]
    return _page(*blocks)


def _fixtures() -> Iterator[str]:
    yield from ("# pytest fixtures", _OF_FIXTURES)
    members = vars(bot_plugin) | vars(lab_plugin) | vars(venue_plugin)
    for name in _FIXTURES:
        yield from (f"## Fixture {name}", *parse(inspect.unwrap(members[name]).__doc__).markdown())
    for name in _FIXTURE_TYPES:
        yield from (f"## {name}", *_describe(name, members[name]))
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
    return any(kind.__name__ in listed_names(module_name) for module_name in MODULES)


def _shown_bases(kind: type) -> Iterator[str]:
    """Yield the names of the base classes, with each internal class replaced by its own bases."""
    for base in kind.__bases__:
        if base.__module__.startswith(("oms.", "pytest_quorate.")) and not _is_public(base):
            yield from _shown_bases(base)
        elif base.__name__ not in {"object", "ABC", "Generic"}:
            yield base.__name__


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
    bases = dict.fromkeys(_shown_bases(kind))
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
            yield f"### {name}.{member_name}"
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
