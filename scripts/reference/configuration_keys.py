"""Generates docs/reference/configuration-keys.md from the structs that decode the files."""

import json
from collections.abc import Iterator
from typing import Final

import msgspec
from msgspec import inspect as types

from oms.config import COUNT_MAX, NUMBER_MAX, GatewaySettings, NodeSettings, VenueConfig
from oms.config.fix import FixSettings
from oms.venue.timetable.timetable_file import TimetableFile
from scripts.reference.docstrings import parse

_INTRODUCTION: Final = """\
# Configuration keys

This page is generated from the source by `make reference`. It lists every key of the TOML files \
that you can edit. An unknown key is an error. Write prices and amounts of money as strings, in \
quotes. [Configuration](../configuration.md) explains how to use the files."""
_FILES: Final[tuple[tuple[str, str, type], ...]] = (
    ("Venue", "Pass this file to `oms up --config` or to `oms cluster init`.", VenueConfig),
    ("Node", "The file is `node.toml`. Restart the node to apply a change.", NodeSettings),
    (
        "Gateway",
        "The file is `gateway.toml`. Restart the gateway to apply a change.",
        GatewaySettings,
    ),
    (
        "FIX gateways",
        "The file is `fix.toml` in the data directory. Restart the gateways to apply a change.",
        FixSettings,
    ),
    ("Trading schedule", "Pass this file to `oms admin timetable set`.", TimetableFile),
)


def page() -> str:
    """Return the page as Markdown."""
    blocks = [_INTRODUCTION]
    for title, usage, kind in _FILES:
        struct = types.type_info(kind)
        assert isinstance(struct, types.StructType)
        blocks += [f"## {title}", f"{parse(kind.__doc__).description} {usage}", _table(struct)]
        blocks += _subtables(struct, "")
    return "\n\n".join(blocks) + "\n"


def _subtables(parent: types.StructType, prefix: str) -> Iterator[str]:
    for field in parent.fields:
        path = prefix + field.name
        struct = field.type.item_type if isinstance(field.type, types.ListType) else field.type
        if isinstance(struct, types.StructType):
            header = f"[{path}]" if struct is field.type else f"[[{path}]]"
            yield from (f"### `{header}`", parse(struct.cls.__doc__).description, _table(struct))
            yield from _subtables(struct, f"{path}.")


def _table(struct: types.StructType) -> str:
    """Return the table of a struct's keys. Raises KeyError if a key has no description."""
    descriptions: dict[str, str] = {}
    for base in reversed(struct.cls.__mro__):
        descriptions |= parse(base.__doc__).items("Attributes")
    rows = [
        f"| `{field.name}` | {_type(field.type)} | {_default(field)} | {descriptions[field.name]} |"
        for field in struct.fields
    ]
    return "\n".join(["| Key | Type | Default | Description |", "|---|---|---|---|", *rows])


def _type(kind: types.Type) -> str:
    match kind:
        case types.UnionType():
            present = [one for one in kind.types if not isinstance(one, types.NoneType)]
            return " or ".join(map(_type, present))
        case types.LiteralType():
            return " or ".join(f"`{json.dumps(value)}`" for value in kind.values)
        case types.CollectionType():
            is_of_tables = isinstance(kind.item_type, types.StructType)
            return "array of tables" if is_of_tables else f"array of {_type(kind.item_type)}s"
        case types.StructType() | types.DictType():
            return "table"
        case _:
            return _scalar(kind)


def _scalar(kind: types.Type) -> str:
    if isinstance(kind, types.BoolType):
        return "boolean"
    if isinstance(kind, types.StrType):
        if kind.max_length is None:
            return "string"
        bound = "" if kind.min_length == kind.max_length else "up to "
        return f"string of {bound}{kind.max_length} characters"
    assert isinstance(kind, types.IntType), kind
    if kind.ge is None:
        return "integer"
    if kind.le in (None, NUMBER_MAX, COUNT_MAX):
        return f"integer, at least {kind.ge}"
    return f"integer, {kind.ge} to {kind.le:,}"


def _default(field: types.Field) -> str:
    if field.required:
        return "required"
    value = field.default
    if value is None or value is msgspec.NODEFAULT or isinstance(value, msgspec.Struct):
        return ""
    return f"`{json.dumps(value)}`"
