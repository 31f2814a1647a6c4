"""Explains what is wrong with a request's field, and suggests the right one.

Called by the API's gateways with msgspec's errors. Knows the field names of other venues, too.
"""

import json
import re
import tomllib
from collections import Counter
from importlib import resources
from typing import Final, Literal, cast, get_args, get_origin, get_type_hints
from urllib.parse import parse_qsl

import msgspec

from oms.gateways.api.schema.contract import Fault
from oms.gateways.api.schema.fields import (
    ClientOrderId,
    Decimal,
    SeqText,
    SignedDecimal,
    Time,
    TradingDate,
)
from oms.gateways.api.schema.problems import Refusal, wrong_field

_SHOWN_NAME_MAX: Final = 64
_WHERE: Final = re.compile(r" - at `(?:key in )?\$(.*)`$")
_UNKNOWN: Final = re.compile(r"unknown field `(.+)`")
_MISSING: Final = re.compile(r"missing required field `(.+)`")
_ENUM: Final = re.compile(r"Invalid enum value (.+)")
_by_key = msgspec.json.Decoder(dict[str, msgspec.Raw]).decode


def others_words(table: str) -> dict[str, str]:
    """Our names by those of other venues, from a table in `others_words.toml`."""
    text = resources.files(__package__).joinpath("others_words.toml").read_text(encoding="utf-8")
    return {
        word: ours for ours, words in tomllib.loads(text)[table].items() for word in words.split()
    }


def _meta_of(kind: object) -> msgspec.Meta:
    meta: msgspec.Meta = kind.__metadata__[0]  # type: ignore[attr-defined]
    return meta


def _pattern_of(kind: object) -> re.Pattern[str]:
    """Finds the type's pattern in an error of msgspec."""
    return re.compile(re.escape(repr(_meta_of(kind).pattern)))


_IN_WORDS: Final = (
    (re.compile(r"got `null`"), "must not be null; send a value or omit the field"),
    (
        re.compile(r"Expected `(int \| str|str \| int).*`, got"),
        'must be an integer or a string in quotes, such as "10"',
    ),
    (
        re.compile(r"Expected `str.*`, got `(int|float)`"),
        'must be a string in quotes, such as "10"',
    ),
    (re.compile(r"Expected `int.*`, got `str`"), "must be an integer without quotes"),
    (re.compile(r"Expected `bool.*`, got"), "must be true or false"),
    *(
        (_pattern_of(kind), f"must be {_meta_of(kind).description}")
        for kind in (Decimal, SignedDecimal, ClientOrderId, Time)
    ),
    (_pattern_of(TradingDate), "must be a date in the form YYYYMMDD, such as 20261221"),
    (_pattern_of(SeqText), 'must be a sequence number in quotes, such as "811"'),
    (re.compile(r"Expected `int` >= (\d+)"), r"must be at least \1"),
    (re.compile(r"Expected `int` <= (\d+)"), r"must be at most \1"),
    (re.compile(r"Expected `str` of length >= (\d+)"), r"must not be empty"),
    (re.compile(r"Expected `str` of length <= (\d+)"), r"must have at most \1 characters"),
    (re.compile(r"Expected `array` of length >= (\d+)"), r"must not be empty"),
    (re.compile(r"Expected `array` of length <= (\d+)"), r"must have at most \1 items"),
    (re.compile(r"Expected `(\w+).*`, got `(\w+)`"), r"must be of type \1, not \2"),
)
_OURS: Final = others_words("fields")


def read_json[T: msgspec.Struct](text: bytes, decoder: msgspec.json.Decoder[T]) -> T:
    """Decode a request: an object in which no key is repeated, at any depth. Raises: Refusal."""
    try:
        found = decoder.decode(text)
    except msgspec.ValidationError as error:
        raise wrong(str(error), cast("type[T]", decoder.type)) from None
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise Refusal("MALFORMED", f"the request is not valid JSON: {error}") from None
    if text.count(b":") != len(_by_key(text)):  # A key is repeated, or a value contains a colon.
        json.loads(text, object_pairs_hook=_reject_repeated_keys)
    return found


def _reject_repeated_keys(pairs: list[tuple[str, object]]) -> None:
    seen = set()
    for key, _ in pairs:
        if key in seen:
            raise wrong_field(key, "appears twice")
        seen.add(key)


def read_query(text: bytes) -> dict[str, str]:
    """Decode a query, which has each parameter once. Raises: Refusal."""
    query = text.decode("latin-1")
    if "%" in query or "+" in query:
        pairs = parse_qsl(query, keep_blank_values=True)
    else:  # Most queries have nothing to unescape, and the library takes much longer for them.
        pairs = [field.partition("=")[::2] for field in query.split("&") if field]
    given = dict(pairs)
    if len(given) != len(pairs):
        [(name, _)] = Counter(name for name, _ in pairs).most_common(1)
        raise Refusal("MALFORMED", f"the query parameter {name[:_SHOWN_NAME_MAX]!r} appears twice")
    return given


def wrong(text: str, kind: type[msgspec.Struct] | None = None) -> Refusal:
    """The refusal for an error of msgspec; `kind`: the class that the request should have had."""
    where = _WHERE.search(text)
    path, detail = "" if where is None else where[1], _WHERE.sub("", text)
    name = ""
    if missing := _MISSING.search(detail):
        name = missing[1]
        detail = "is required"
    elif unknown := _UNKNOWN.search(detail):
        name = unknown[1]
        detail = f"is not a known field{_suggest_field(unknown[1], _class_at(path, kind))}"
    elif (value := _ENUM.search(detail)) and (owner := _class_at(path.rpartition(".")[0], kind)):
        allowed = ", ".join(_allowed_words(owner, path.rpartition(".")[2]))
        detail = f"must be one of {allowed}, not {value[1]}"
    else:
        found = ((pattern.search(detail), words) for pattern, words in _IN_WORDS)
        general = f"is invalid: {detail}"
        detail = next((one.expand(words) for one, words in found if one is not None), general)
    pointer = re.sub(r"\.|\[(\d+)\]", lambda found: "/" + (found[1] or ""), path)
    if name:
        pointer += "/" + name.replace("~", "~0").replace("/", "~1")  # RFC 6901
    field = f"{path}.{name}".strip(".") or "the body"
    return Refusal("MALFORMED", f"{field} {detail}", errors=(Fault(pointer, detail),))


def _class_at(path: str, kind: type[msgspec.Struct] | None) -> type[msgspec.Struct] | None:
    """The class of the object at a path such as `.legs[1]` within a request of that class."""
    for field in re.findall(r"\.(\w+)", path):
        hints = get_args(get_type_hints(kind).get(field)) if kind else ()
        kind = next((hint for hint in hints if hasattr(hint, "__struct_fields__")), None)
    return kind


def _suggest_field(name: str, kind: type[msgspec.Struct] | None) -> str:
    if kind is None:
        return ""
    fields = {field.replace("_", ""): field for field in kind.__struct_fields__}
    plain = name.replace("_", "").lower()
    likely = fields.get(plain) or _OURS.get(plain)
    if likely in fields.values():
        return f"; did you mean {likely}?"
    return f"; the fields are {', '.join(kind.__struct_fields__)}"


def _allowed_words(kind: type[msgspec.Struct], field: str) -> tuple[str, ...]:
    hint = get_type_hints(kind).get(field)
    return next((get_args(it) for it in (hint, *get_args(hint)) if get_origin(it) is Literal), ())
