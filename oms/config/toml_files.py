"""Reads TOML files, and converts their content to typed settings.

Called by `oms.config`, which defines the settings. Every mistake raises ValueError with a text that
names its place as the author of the file would, such as "instrument ALDER, symbol".
"""

import re
import tomllib
from collections.abc import Mapping
from difflib import get_close_matches
from pathlib import Path
from typing import Final

import msgspec
import msgspec.inspect

from oms.runtime.datafiles.limits import parse_nested, read_document

MISPLACED_KEY = "this key belongs at the top level"

_BYTE_ORDER_MARK: Final = b"\xef\xbb\xbf"  # Windows Notepad writes it; it means UTF-8
_UTF_16_MARKS: Final = (b"\xff\xfe", b"\xfe\xff")
_QUOTED_CHARACTERS_MAX: Final = 200
# By list: the word for an item, and the key with its name.
_ITEMS: Final = {
    "instruments": ("instrument", "symbol"),
    "currencies": ("currency", "code"),
    "tick_tables": ("tick table", "name"),
    "accounts": ("account", "firm"),
    "users": ("user", "name"),
    "sessions": ("session", "name"),
    "fees": ("fee schedule", ""),
    "nodes": ("node", "node_id"),
    "gateways": ("gateway", "name"),
}


def read_utf8(path: Path) -> str:
    """Read a text file as UTF-8 in any locale. Raises: OSError; ValueError with the place."""
    data = read_document(path)
    if data.startswith(_UTF_16_MARKS):
        raise ValueError("the file is in UTF-16, which some editors call Unicode: save it as UTF-8")
    data = data.removeprefix(_BYTE_ORDER_MARK)
    try:
        return data.decode().replace("\r\n", "\n").replace("\r", "\n")
    except UnicodeDecodeError as error:
        before = data[: error.start]
        line, column = before.count(b"\n") + 1, len(before.rpartition(b"\n")[2]) + 1
        msg = (
            f"line {line}, byte {column}: {data[error.start]:#04x} is not UTF-8."
            " The file is saved in another encoding: save it as UTF-8"
        )
        raise ValueError(msg) from None


def parse_toml(text: str) -> dict[str, object]:
    """Parse TOML. Raises: ValueError with the line's text."""
    try:
        return parse_nested(tomllib.loads, text)
    except tomllib.TOMLDecodeError as error:
        found = re.search(r"at line (\d+)", str(error))
        if found is None:
            raise
        line = text.split("\n")[int(found[1]) - 1].strip()
        if len(line) > _QUOTED_CHARACTERS_MAX:
            line = f"{line[:_QUOTED_CHARACTERS_MAX]}..."
        is_repeated = str(error).startswith(("Cannot overwrite", "Cannot declare"))
        cause = "The key appears twice." if is_repeated else "Is a quote or a bracket missing?"
        raise ValueError(f"{error}: `{line}`. {cause}") from None


def convert[T](data: object, kind: type[T]) -> T:
    """Check data and convert it to `kind`. Raises: ValueError with the place in words."""
    try:
        return msgspec.convert(data, kind, strict=True)
    except msgspec.ValidationError as error:
        text, _, path = str(error).partition(" - at `$")
        place, value = _place_in_words(data, path.removesuffix("`"))
        if text.startswith(("Expected `str`, got `int`", "Expected `str`, got `float`")):
            text += f': write it in quotes, "{value}"'
        text = re.sub(r"^Expected `str` of length <= (\d+)", r"the limit is \1 characters", text)
        text = re.sub(r"^Expected `str` of length >= 1$", "the value must not be empty", text)
        if unknown := re.fullmatch(r"Object contains unknown field `(.*)`", text):
            similar = get_close_matches(unknown[1], _keys_at(kind, path), n=1)
            text += "".join(f"; did you mean `{key}`?" for key in similar)
            if not similar and unknown[1] in _keys_at(kind, ""):
                text += f"; {MISPLACED_KEY}"
        text = text.replace("Object contains unknown field", "unknown key")
        text = text.replace("Object missing required field", "missing required key")
        raise ValueError(f"{place}: {text}" if place else text) from None


def _keys_at(kind: type, path: str) -> list[str]:
    """Return the valid keys of the table at a path such as `.instruments[0]`."""
    table = _table_in(msgspec.inspect.type_info(kind))
    for key in re.findall(r"\.(\w+)", path):
        fields = table.fields if table else ()
        table = next((_table_in(one.type) for one in fields if one.encode_name == key), None)
    return [field.encode_name for field in table.fields] if table else []


def _table_in(kind: msgspec.inspect.Type) -> msgspec.inspect.StructType | None:
    """Return the table that a type describes, either directly, as a list or as an option."""
    match kind:
        case msgspec.inspect.StructType():
            return kind
        case (
            msgspec.inspect.CollectionType(item_type=inner)
            | msgspec.inspect.DictType(value_type=inner)
            | msgspec.inspect.Metadata(type=inner)
        ):
            return _table_in(inner)
        case msgspec.inspect.UnionType(types=options):
            return next(filter(None, map(_table_in, options)), None)
    return None


def _place_in_words(data: object, path: str) -> tuple[str, object]:
    """Words for a path like `.instruments[0].symbol` ("instrument ALDER, symbol"); its value."""
    words: list[str] = []
    for key, index in re.findall(r"\.(\w+)|\[(\d+|\.\.\.)\]", path):
        if key:
            words.append(key)
            data = data.get(key) if isinstance(data, Mapping) else None
        elif index == "...":  # some value of a table: msgspec does not name it
            data = None
        else:
            data = data[int(index)] if isinstance(data, list | tuple) else None
            kind, name = _ITEMS.get(words[-1] if words else "", ("", ""))
            if kind:
                called = data.get(name) if isinstance(data, Mapping) else None
                words[-1] = f"{kind} {called or int(index) + 1}"
            else:
                words.append(f"item {int(index) + 1}")
    return ", ".join(words), data
