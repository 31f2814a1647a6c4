"""The list of public modules, and the names and arguments that they export.

The Python reference and tests/test_released_api.py both use this list. For a release, record it:

    python -m scripts.reference.public_names > tests/released_api.txt
"""

import ast
import enum
import importlib
import inspect
import typing
from collections.abc import Iterator
from types import ModuleType
from typing import Final

REFERENCE_MODULES: Final = (
    "oms.client",
    "oms.lab",
    "oms.local",
    "oms.admin",
    "oms.counterparty",
    "oms.price_paths",
    "oms.errors",
)
# The manual or the examples of a release import from these. Only some have a reference page.
OTHER_MODULES: Final = (
    "oms.chaos.forgetful_disk",
    "oms.check.fix_recorder",
    "oms.check.history",
    "oms.check.http_recorder",
    "oms.check.judge",
    "oms.client.aio",
    "oms.client.blocking",
    "oms.client.errors",
    "oms.client.feed",
    "oms.client.orders",
    "oms.client.prices",
    "oms.client.reject_codes",
    "oms.client.requests",
    "oms.client.topic_requests",
    "oms.config",
    "oms.grpc.quorate_pb2",
    "oms.grpc.quorate_pb2_grpc",
    "oms.lab.gym",
    "oms.lab.pytest_plugin",
    "oms.local.pytest_plugin",
    "oms.local.venue",
    "oms.messages.enums",
    "oms.messages.executions",
    "oms.messages.market_data",
    "oms.messages.reasons",
    "oms.replay.synthetic",
    "pytest_quorate.lab",
    "pytest_quorate.venue",
)
PRIVATE: Final = ":meta private:"  # It marks a member that only other modules of Quorate use.


def public_names() -> Iterator[tuple[str, str]]:
    """Yield each name as `module:name`, with its `form`. A class's members are listed once."""
    classes: set[type] = set()
    for module_name in (*REFERENCE_MODULES, *OTHER_MODULES):
        module = importlib.import_module(module_name)
        for name in _exported(module):
            value = getattr(module, name)
            if name.startswith(("_", "pytest_")):
                continue
            yield f"{module_name}:{name}", form(value)
            if inspect.isclass(value) and value not in classes and "_pb2" not in module_name:
                classes.add(value)
                for member, found in members(value).items():
                    yield f"{module_name}:{name}.{member}", form(found)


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


def _exported(module: ModuleType) -> list[str]:
    """Return `__all__`, or otherwise the module's own classes and functions, and its re-exports."""
    if hasattr(module, "__all__"):
        return sorted(module.__all__)
    if hasattr(module, "DESCRIPTOR"):
        return sorted(module.DESCRIPTOR.message_types_by_name)
    statements = ast.parse(inspect.getsource(module)).body
    kinds = ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef
    defined = [one.name for one in statements if isinstance(one, kinds)]
    imports = [one for one in statements if isinstance(one, ast.ImportFrom)]
    imported = [alias for one in imports for alias in one.names]
    return sorted([*defined, *(alias.name for alias in imported if alias.asname == alias.name)])


if __name__ == "__main__":
    for public_name, public_form in public_names():
        print(f"{public_name} {public_form}".rstrip())
