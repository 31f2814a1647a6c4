"""Gives the OpenAPI document the types that generated clients need. Pure.

`openapi.py` derives its schemas from the types that the gateway parses. These functions change only
the description, so the values on the wire stay the same.
"""

from typing import Final

# A client copies these parameters from a response's `next` or `seq`, which are strings.
_COPIED_FROM_STRINGS: Final = frozenset(("cursor", "min_seq"))
_INT32_MAX: Final = (1 << 31) - 1

Json = dict[str, object]


def query_schema(name: str, parsed: Json) -> Json:
    """Return the schema of a query parameter, given the schema of its parsed value."""
    if name in _COPIED_FROM_STRINGS and parsed.get("type") == "integer":
        return {"type": "string", "pattern": "^[0-9]{1,19}$"}
    return parsed


def add_formats(part: object) -> None:
    """State the size of every number, because generators otherwise choose 32 bits."""
    if isinstance(part, list):
        for item in part:
            add_formats(item)
    elif isinstance(part, dict):
        add_formats(list(part.values()))
        if part.get("type") == "integer":
            is_small = "maximum" in part and part["maximum"] <= _INT32_MAX
            part["format"] = "int32" if is_small else "int64"
        elif part.get("type") == "number":
            part["format"] = "double"
