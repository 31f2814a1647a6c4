"""Compares a dialect's operations and messages with tables of what its service documents.

A *shape* describes a JSON value:

* `str`, `int`, `float` or `bool` is a value of exactly that type, and `None` is null.
* `DECIMAL`, `TIME` or another `Text` is a string of a certain form.
* A set lists the allowed values, and a tuple lists alternative shapes.
* `[shape]` is a list of any length, and `Row(shape, ...)` is a list with one shape for each place.
* `{name: shape}` is an object with exactly these fields. A name that ends in `?` may be absent.
* `Keyed(shape)` is an object with any keys, such as symbols. `ANY` is any value.
"""

import re
from collections.abc import Iterator, Mapping
from typing import NamedTuple

from oms.gateways.dialects.table import Operation

ANY = object()


class Text:
    """A string that matches a regular expression."""

    def __init__(self, name: str, pattern: str) -> None:
        self.name, self.pattern = name, re.compile(pattern)

    def __repr__(self) -> str:
        return self.name


class Row:
    """A list of fixed length."""

    def __init__(self, *shapes: object) -> None:
        self.shapes = shapes


class Keyed:
    """An object whose values all have one shape."""

    def __init__(self, shape: object) -> None:
        self.shape = shape


DECIMAL = Text("a decimal string", r"-?\d+(\.\d+)?")
TIME = Text("a time in RFC 3339", r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)")
DATE = Text("a date", r"\d{4}-\d\d-\d\d")
NUMBER = (int, float)


class Endpoint(NamedTuple):
    """A documented endpoint. Each documented parameter is in `honored` or in `rejected`."""

    response: object
    honored: str = ""  # The names are separated by spaces.
    rejected: str = ""


def differences(value: object, shape: object, path: str = "$") -> Iterator[str]:
    """Describe every missing, extra and mistyped part of a value."""
    if shape is ANY:
        return
    if isinstance(shape, tuple):
        yield from min((list(differences(value, one, path)) for one in shape), key=len)
    elif isinstance(shape, dict) and isinstance(value, dict):
        yield from _field_differences(value, shape, path)
    elif isinstance(shape, Keyed) and isinstance(value, dict):
        for key, item in value.items():
            yield from differences(item, shape.shape, f"{path}.{key}")
    elif isinstance(shape, list) and isinstance(value, list):
        for place, item in enumerate(value):
            yield from differences(item, shape[0], f"{path}[{place}]")
    elif isinstance(shape, Row) and isinstance(value, list) and len(value) == len(shape.shapes):
        for place, (item, one) in enumerate(zip(value, shape.shapes, strict=True)):
            yield from differences(item, one, f"{path}[{place}]")
    elif not _is_scalar_of(value, shape):
        yield f"{path} is {value!r}, but is documented as {shape!r}"


def _field_differences(value: dict, shape: dict, path: str) -> Iterator[str]:
    for key, one in shape.items():
        name = key.removesuffix("?")
        if name in value:
            yield from differences(value[name], one, f"{path}.{name}")
        elif name == key:
            yield f"{path}.{name} is missing"
    for name in value:
        if name not in shape and f"{name}?" not in shape:
            yield f"{path}.{name} is not documented"


def _is_scalar_of(value: object, shape: object) -> bool:
    if isinstance(shape, Text):
        return isinstance(value, str) and shape.pattern.fullmatch(value) is not None
    if isinstance(shape, set | frozenset):
        return any(type(value) is type(one) and value == one for one in shape)
    return value is None if shape is None else type(value) is shape


def check(value: object, shape: object) -> None:
    """Fail unless the value has the shape."""
    found = list(differences(value, shape))
    assert not found, "\n".join((*found, f"in {value!r}"))


def check_parameters(operations: Mapping[str, Operation], table: Mapping[str, Endpoint]) -> None:
    """Fail unless the table lists exactly these operations, and each takes what it honors.

    The endpoint rejects a parameter that an operation does not take. Parameters in the path, and
    those that the whole dialect takes, are left out of the table.
    """
    assert operations.keys() == table.keys(), sorted(operations.keys() ^ table.keys())
    for name, operation in operations.items():
        in_path = set(re.findall(r"\{(\w+)}", name))
        taken = {*operation.needs.split(), *operation.takes.split()} - in_path
        honored, rejected = (set(names.split()) - in_path for names in table[name][1:])
        assert not honored & rejected, (name, sorted(honored & rejected))
        assert taken == honored, (name, sorted(taken ^ honored))
