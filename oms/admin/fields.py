"""Declares and inspects the fields of operations, and validates input against them.

A field is annotated with `described`. Messages name a field as the command line does, for example
`--order-rate`, and `interfaces.py` rewords them for the callers that have no command line.
"""

import functools
import hashlib
import inspect
import re
import shlex
import typing
from collections.abc import Mapping
from dataclasses import dataclass
from decimal import Decimal
from typing import Final

import msgspec
from msgspec import Meta

from oms.admin.invalid import InvalidField, of_item, wrong
from oms.admin.operation import Definition, Operation, Query
from oms.messages.decimals import in_own_context

U32_MAX: Final = (1 << 32) - 1
NOT_REPORTED: Final = "the leader's release does not report the present value"
I64_MAX: Final = (1 << 63) - 1
TEXT_LENGTH_MAX: Final = 1_024  # This applies to every string, and exceeds every valid value.
DIGITS: Final = "^[0-9]{1,20}$"  # An integer can also be given as a string of this form.
_EXAMPLE: Final = "Example: "
_OPTION: Final = re.compile(r"`[^`]*`|(?<!\w)'[^']*'|--[a-z][a-z-]*")
_FIELD_IN_MESSAGE: Final = re.compile(r"at `\$\.(\w+)|field `([^`]*)`")


def described(
    text: str,
    *,
    ge: float | None = None,
    le: float | None = None,
    flags: tuple[str, ...] = (),
    choices: tuple[str, ...] = (),
    is_decimal: bool = False,
    is_secret: bool = False,
) -> Meta:
    """Return the annotation of a field. It applies to the field's type without `| None`.

    Args:
        text: The help text.
        ge: The lowest value of a number.
        le: The highest value of a number.
        flags: The command-line spellings, if they do not follow from the field's name.
        choices: The values of a closed choice. `plan` validates the value, and may accept other
            spellings of them.
        is_decimal: Whether the string is a decimal number, which can also be given as an integer.
        is_secret: Whether the value must stay out of logs, fingerprints and command lines.
    """
    schema: dict[str, object] = {"format": "password", "writeOnly": True} if is_secret else {}
    if choices:
        schema["enum"] = list(choices)
    return Meta(
        description=text,
        ge=ge,
        le=le,
        extra_json_schema=schema or None,
        extra={
            "flags": flags,
            "is_decimal": is_decimal,
            "is_secret": is_secret,
            "choices": choices,
        },
    )


@dataclass(frozen=True, slots=True)
class Field:
    """One field of an operation or query."""

    name: str
    kind: object  # This is str, int, float, bool, list[str] or dict[str, str].
    meta: Meta
    is_optional: bool  # Whether None is allowed.
    default: object  # It is `inspect.Parameter.empty` if the field is required.
    is_argument: bool
    flags: tuple[str, ...]
    is_decimal: bool
    is_secret: bool
    choices: tuple[str, ...]

    @property
    def is_required(self) -> bool:
        return self.default is inspect.Parameter.empty


@functools.cache
def fields_of(kind: type[Definition]) -> tuple[Field, ...]:
    """Return the fields, beginning with the positional ones."""
    found = {info.name: _field(kind, info) for info in msgspec.structs.fields(kind)}
    arguments = [found.pop(name) for name in kind.about.arguments]
    return (*arguments, *found.values())


def _field(kind: type[Definition], info: msgspec.structs.FieldInfo) -> Field:
    is_optional = typing.get_origin(info.type) is typing.Union
    base, meta = typing.get_args(typing.get_args(info.type)[0] if is_optional else info.type)
    default = inspect.Parameter.empty if info.required else info.default
    if info.default_factory is not msgspec.NODEFAULT:
        default = info.default_factory()
    flags = meta.extra["flags"] or ("--" + info.name.replace("_", "-"),)
    return Field(
        info.name, base, meta, is_optional, default, info.name in kind.about.arguments, flags,
        meta.extra["is_decimal"], meta.extra["is_secret"], meta.extra["choices"],
    )  # fmt: skip


def result_type(kind: type[Definition]) -> type:
    """Return the type of an operation's result, or of a query's answer."""
    for ancestor in kind.__mro__:
        for base in getattr(ancestor, "__orig_bases__", ()):
            if typing.get_origin(base) in {Operation, Query}:
                return typing.cast("type", typing.get_args(base)[0])
    raise TypeError(f"{kind.__name__} is neither an operation nor a query")


def summary(kind: type[Definition]) -> str:
    """Return the first line of the help text."""
    return description(kind).partition("\n")[0]


def description(kind: type[Definition]) -> str:
    """Return the help text without its command-line example, and with the names of fields."""
    text = inspect.cleandoc(kind.__doc__ or "").partition(_EXAMPLE)[0].rstrip()
    return with_field_names(kind, text)


def with_field_names(kind: type[Definition], text: str) -> str:
    """Replace the options in a message or help text with the names of their fields."""
    names = {
        flag: field.name
        for field in fields_of(kind)
        for flags in field.flags
        for flag in flags.split("/")
    }
    return _OPTION.sub(lambda match: names.get(match[0], match[0]), text)


def parse[D: Definition](
    kind: type[D], values: Mapping[str, object], *, is_text: bool = False
) -> D:
    """Validate input. With `is_text`, numbers and booleans are strings. Raises: InvalidField."""
    values = dict(values)
    for field in fields_of(kind):
        if values.get(field.name) is not None:
            values[field.name] = _in_declared_type(field, values[field.name])
    try:
        parsed = msgspec.convert(values, kind, strict=not is_text)
    except (msgspec.ValidationError, UnicodeError) as error:
        match = _FIELD_IN_MESSAGE.search(str(error))
        name = "" if match is None else match[1] or match[2]
        why = str(error).partition(" - at `")[0]
        raise wrong(f"invalid {name or 'input'}", why[0].lower() + why[1:], name) from None
    for field in fields_of(kind):
        if not field.is_secret:  # `prepare` checks a secret more strictly.
            _check_texts(field.name, getattr(parsed, field.name))
    return parsed


def _in_declared_type(field: Field, value: object) -> object:
    """Convert a string of digits to an integer, and an exact number to a decimal string."""
    if field.kind is int and isinstance(value, str):
        if not re.fullmatch(DIGITS, value):
            why = "it must be an integer, or a string of up to 20 digits"
            raise wrong(f"invalid {field.name}", why, field.name)
        return int(value)
    if not field.is_decimal:
        return value
    if field.kind is str:
        return _decimal_text(field.name, value)
    if not isinstance(value, Mapping):
        return value
    texts = {}
    for key, item in value.items():
        with of_item(str(key)):
            texts[key] = _decimal_text(field.name, item)
    return texts


@in_own_context
def _decimal_text(name: str, value: object) -> str:
    if isinstance(value, bool) or not isinstance(value, str | int | Decimal):
        why = 'it must be exact: a decimal string such as "10.5", or a Python Decimal'
        raise wrong(f"invalid {name}", why, name)
    return value if isinstance(value, str) else str(Decimal(value))


def _check_texts(name: str, value: object) -> None:
    texts = [*value, *value.values()] if isinstance(value, dict) else value
    for text in texts if isinstance(texts, list) else [texts]:
        if isinstance(text, str) and len(text) > TEXT_LENGTH_MAX:
            raise wrong(f"invalid {name}", f"it has more than {TEXT_LENGTH_MAX:,} characters", name)
        if isinstance(text, str) and re.search("[\ud800-\udfff]", text):
            raise wrong(f"invalid {name}", "it is not valid Unicode", name)


def nothing_named(definition: Definition, *, besides: tuple[str, ...] = ()) -> InvalidField:
    """Return the error for an operation that was given nothing to change."""
    options = [
        field.flags[0].partition("/")[0]
        for field in fields_of(type(definition))
        if not field.is_argument and field.name not in besides
    ]
    return wrong("no change was specified", f"at least one of {', '.join(options)} is required")


def public_values(definition: Definition) -> dict[str, object]:
    """Return the fields that differ from their defaults. A secret is replaced with asterisks."""
    return {
        field.name: "********" if field.is_secret else value
        for field in fields_of(type(definition))
        if (value := getattr(definition, field.name)) != field.default
    }


def fingerprint(definition: Definition) -> int:
    """Return a 63-bit hash of the name and the fields. It does not depend on a secret's value."""
    text = msgspec.json.encode([definition.about.name, public_values(definition)], order="sorted")
    return int.from_bytes(hashlib.sha256(text).digest()[:8]) >> 1


def command_line(definition: Definition) -> str:
    """Return the equivalent `oms admin` command, which reads a secret from standard input."""
    given = public_values(definition)
    words = ["oms", "admin", *definition.about.words.split()]
    for field in fields_of(type(definition)):
        if field.name in given:
            words += _words(field, given[field.name])
    return shlex.join(words)


def _words(field: Field, value: object) -> list[str]:
    on, _, off = field.flags[0].partition("/")
    if field.is_secret:
        return [f"{on}-stdin"]
    if isinstance(value, bool):
        return [on if value else off]
    if isinstance(value, dict):
        value = [f"{key}={item}" for key, item in value.items()]
    items = [str(item) for item in (value if isinstance(value, list) else [value])]
    return items if field.is_argument else [word for item in items for word in (on, item)]
