"""Generates oms/admin/administrator.py, which has a typed method for each operation and query.

The file is checked in, so that editors and type checkers see real signatures.
"""

import textwrap
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from oms.admin import fields
from oms.admin.interfaces import Interface
from oms.admin.operation import Definition, Query
from oms.admin.operations import OPERATIONS, QUERIES

PATH: Final = Path(__file__).resolve().parents[2] / "oms" / "admin" / "administrator.py"
_WIDTH: Final = 100
_AMOUNT: Final = "str | int | Decimal"
_LINEARIZABLE: Final = (
    "linearizable: Have a majority of the nodes confirm the leader first, so that the result"
    " includes every earlier change."
)
_HEAD: Final = '''\
"""The typed Python API for administration.

This file is generated from the definitions in oms/admin/defined by `make reference`.
"""

# fmt: off

from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import Literal

'''
_CLASS: Final = '''

class Administrator(Performer):
    """Administers a venue with the rights of its owner.

    Get an instance from `oms.local.LocalVenue.administrator` or `oms.lab.Market.administrator`.
    Each method corresponds to a command of `oms admin`. Pass money and prices as a decimal string
    or a Decimal, and never as a float or a plain int. Queries return money as integers in units of
    0.0001, and prices as `oms.client.PriceUnits`, which you can pass back. A number of shares can
    be an int, unless the instrument has fractional quantities. If any instrument has those, pass a
    quantity limit as `oms.client.QuantityUnits`.

    Raises:
        InvalidField: An argument is invalid, or names something that does not exist. Its `field` is
            the name of the argument. Nothing was changed.
        oms.errors.CommandRejected: The venue rejected a command. If this is an `AdminRejected`, its
            `reason` is the venue's reject reason.
        oms.errors.OutcomeUnknown: The venue did not respond in time.
    """
'''


def source() -> str:
    """Return the text of the module."""
    kinds: list[type[Definition]] = [*OPERATIONS.values(), *QUERIES.values()]
    methods = "".join("\n" + "\n".join(_method(kind)) + "\n" for kind in kinds)
    return _HEAD + "\n".join(_imports(kinds)) + "\n" + _CLASS + methods


def method_name(kind: type[Definition]) -> str:
    return kind.about.name.replace("-", "_")


def _imports(kinds: list[type[Definition]]) -> Iterator[str]:
    names: dict[str, set[str]] = defaultdict(set, {"oms.admin.performer": {"Performer"}})
    for kind in kinds:
        for one in (kind, fields.result_type(kind)):
            names[one.__module__].add(one.__name__)
    for module, members in sorted(names.items()):
        line = f"from {module} import {', '.join(sorted(members))}"
        if len(line) <= _WIDTH:
            yield line
        else:
            yield from (f"from {module} import (", *(f"    {n}," for n in sorted(members)), ")")


def _method(kind: type[Definition]) -> Iterator[str]:
    own, is_query = fields.fields_of(kind), issubclass(kind, Query)
    options = [_parameter(field) for field in own if not field.is_argument]
    options += ["linearizable: bool = False"] * is_query
    parameters = ["self", *(_parameter(field) for field in own if field.is_argument)]
    parameters += ["*", *options] if options else []
    result = fields.result_type(kind).__name__
    yield from _listed(f"    def {method_name(kind)}(", parameters, f") -> {result}:")
    yield from _docstring(kind, is_query=is_query)
    yield from _listed("        values = {", [f'"{one.name}": {one.name}' for one in own], "}")
    if is_query:
        yield f"        return self._ask({kind.__name__}, values, linearizable=linearizable)"
    else:
        yield f"        return self._perform({kind.__name__}, values)"


def _listed(start: str, items: list[str], end: str) -> list[str]:
    if start.endswith("{") and not items:
        return ["        values: dict[str, object] = {}"]
    line = start + ", ".join(items) + end
    indent = start[: len(start) - len(start.lstrip())]
    if len(line) <= _WIDTH:
        return [line]
    lines = [line for item in items for line in _item_lines(item, f"{indent}    ")]
    return [start, *lines, indent + end]


def _item_lines(item: str, indent: str) -> list[str]:
    """Return an item on one line, or with the values of its Literal on lines of their own."""
    if len(line := f"{indent}{item},") <= _WIDTH:
        return [line]
    head, _, rest = item.partition("[")
    values, _, tail = rest.partition("]")
    depth = len(indent) + 4
    return [f"{indent}{head}[", *_wrapped(f"{values},", depth, depth), f"{indent}]{tail},"]


def _parameter(field: fields.Field) -> str:
    default = f'"{field.default}"' if isinstance(field.default, str) else repr(field.default)
    if field.kind == list[str]:
        annotation, default = "Sequence[str]", "()"
    elif field.kind == dict[str, str]:
        annotation, default = f"Mapping[str, {_AMOUNT}] | None", "None"
    elif field.choices:
        annotation = "Literal[" + ", ".join(f'"{one}"' for one in field.choices) + "]"
    elif field.kind is int and field.name.endswith("_id"):
        annotation = "int | str"  # The REST API and the reports return IDs as strings.
    else:
        assert isinstance(field.kind, type)
        annotation = _AMOUNT if field.is_decimal else field.kind.__name__
    annotation += " | None" * field.is_optional
    return f"{field.name}: {annotation}" + ("" if field.is_required else f" = {default}")


def _docstring(kind: type[Definition], *, is_query: bool) -> Iterator[str]:
    summary, *paragraphs = Interface.PYTHON.text(kind, fields.description(kind)).split("\n\n")
    paragraphs.append(f"The equivalent command is `oms admin {kind.about.words}`.")
    arguments = [
        f"{field.name}: {Interface.PYTHON.text(kind, field.meta.description or '')}"
        for field in fields.fields_of(kind)
    ]
    arguments += [_LINEARIZABLE] * is_query
    yield f'        """{summary}'
    for paragraph in paragraphs:
        yield from ("", *_wrapped(paragraph, 8, 8))
    if arguments:
        yield from ("", "        Args:")
        for argument in arguments:
            yield from _wrapped(argument, 12, 16)
    yield from ("", "        Returns:", f"            The `{fields.result_type(kind).__name__}`.")
    yield '        """'


def _wrapped(text: str, first: int, later: int) -> list[str]:
    return textwrap.wrap(
        " ".join(text.split()), _WIDTH, initial_indent=" " * first, subsequent_indent=" " * later,
        break_on_hyphens=False,
    )  # fmt: skip
