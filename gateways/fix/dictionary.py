"""Checks messages against the fields and values that a version of FIX allows.

Called by the FIX session, and by tests for our messages. The tables are `fix42.toml`, `fix44.toml`
and `fix50sp2.toml` beside this file, read once at start. Of several faults the first is reported.
"""

import functools
import tomllib
from collections.abc import Callable, Iterable, Mapping
from importlib import resources
from typing import Final, NamedTuple

import msgspec

from oms.config.fix import USER_TAGS_FROM
from oms.gateways.fix.causes import Cause, sentence_of
from oms.wire.fix import Field
from oms.wire.fix_values import is_decimal, is_too_late, read_time

_OF_EVERY_MESSAGE: Final = (b"34", b"49", b"52", b"56")  # the framing has checked 8, 9, 35, 10
_TAG_DIGITS_MAX: Final = 10
SESSION_TYPES: Final = frozenset("012345A")  # These messages belong to the session layer.
_OF_EVERY_GATEWAY: Final = SESSION_TYPES | {"j"}
_WITH_SEVERAL_VALUES: Final = frozenset(
    ("MULTIPLEVALUESTRING", "MULTIPLECHARVALUE", "MULTIPLESTRINGVALUE")
)

# Values of FIX 373 that a dictionary can find.
INVALID_TAG: Final = 0
REQUIRED_MISSING: Final = 1
NOT_OF_THIS_TYPE: Final = 2
NO_VALUE: Final = 4
WRONG_VALUE: Final = 5
WRONG_FORMAT: Final = 6
WRONG_TYPE: Final = 11
TAG_TWICE: Final = 13
OUT_OF_ORDER: Final = 14
GROUP_ORDER: Final = 15
GROUP_COUNT: Final = 16
TEXTS: Final = {
    INVALID_TAG: "Invalid tag number",
    REQUIRED_MISSING: "Required tag missing",
    NOT_OF_THIS_TYPE: "Tag not defined for this message type",
    NO_VALUE: "Tag specified without a value",
    WRONG_VALUE: "Value is incorrect (out of range) for this tag",
    WRONG_FORMAT: "Incorrect data format for value",
    WRONG_TYPE: "Invalid MsgType",
    TAG_TWICE: "Tag appears more than once",
    OUT_OF_ORDER: "Tag specified out of required order",
    GROUP_ORDER: "Repeating group fields out of order",
    GROUP_COUNT: "Incorrect NumInGroup count for repeating group",
}


Format = Callable[[bytes], bool]


class Fault(NamedTuple):
    """Why a message is refused. Shape: FIX 373, the tag of the field or b"", a sentence."""

    reason: int
    tag: bytes
    text: str


def fault_of(reason: int, tag: bytes) -> Fault:
    """A fault with FIX's own text."""
    return Fault(reason, tag, TEXTS[reason])


class Syntax(NamedTuple):
    """What a dictionary checks in a field. `kind` is TEXT, INT, DECIMAL, or else FIX's type."""

    kind: str
    has_listed_values: bool
    is_header: bool
    counts_group: bool


class _Group(msgspec.Struct, frozen=True, gc=False):
    first: bytes
    fields: frozenset[bytes]


class _FieldRule(msgspec.Struct, frozen=True, gc=False):
    has_format: Format | None  # None: any text is allowed
    values: frozenset[bytes]  # the allowed ones; empty: any
    has_several: bool  # several values may stand there, with blanks between them
    is_header: bool
    group: _Group | None  # the repeating group whose members it counts
    kind: str = "TEXT"  # As in Syntax.


class _MessageRule(msgspec.Struct, frozen=True, gc=False):
    name: str
    required: tuple[bytes, ...]
    fields: dict[bytes, _FieldRule]  # the allowed ones
    known: dict[bytes, _FieldRule]  # all fields of its version, with this message's groups


class MessageTable(msgspec.Struct, forbid_unknown_fields=True):
    """A message in a table. `groups` has the groups that differ from those of the table."""

    name: str
    required: list[int]
    optional: list[int]
    is_market_data: bool = False
    groups: dict[str, list[int]] = {}


class Table(msgspec.Struct, forbid_unknown_fields=True):
    """The contents of the file of one version."""

    begin_string: str
    header: list[int]
    trailer: list[int]
    others: list[str]
    fields: dict[str, str]
    groups: dict[str, list[int]]
    messages: dict[str, MessageTable]
    session_fields: list[int] = []  # This is empty if the session layer has no separate version.


class Dictionary:
    """One version of FIX, with the venue's `own_fields` by tag, allowed in every message.

    With `market_data`, the dictionary takes the messages of market data instead of those of orders.
    """

    def __init__(
        self, table: Table, own_fields: Mapping[str, str], *, market_data: bool = False
    ) -> None:
        self.begin_string = table.begin_string.encode()
        self._others = frozenset(kind.encode() for kind in table.others)
        self._market_data = frozenset(
            kind.encode() for kind, message in table.messages.items() if message.is_market_data
        )
        self._taken = frozenset(
            kind.encode()
            for kind, message in table.messages.items()
            if message.is_market_data == market_data or kind in _OF_EVERY_GATEWAY
        )
        groups = {tag: _group_of(members) for tag, members in table.groups.items()}
        header = _tags(table.header)
        self._fields = {
            tag.encode(): _field_rule(
                words, is_header=tag.encode() in header, group=groups.get(tag)
            )
            for tag, words in (table.fields | dict(own_fields)).items()
        }
        of_messages = (tag for message in table.messages.values() for tag in message.groups)
        self._group_tags = _tags(map(int, (*table.groups, *of_messages)))
        everywhere = (*table.header, *table.trailer, *map(int, own_fields))
        self._everywhere = _tags(everywhere)
        self._names = {tag.encode(): words.partition(" ")[0] for tag, words in table.fields.items()}
        of_session = self._fields
        if table.session_fields:
            tags = self._everywhere | _tags(table.session_fields)
            of_session = {tag: self._fields[tag] for tag in tags}
        self._messages = {
            kind.encode(): self._message_rule(
                message, of_session if kind in SESSION_TYPES else self._fields
            )
            for kind, message in table.messages.items()
        }

    def _message_rule(self, message: MessageTable, known: dict[bytes, _FieldRule]) -> _MessageRule:
        if message.groups:
            known = known | {
                tag.encode(): msgspec.structs.replace(known[tag.encode()], group=_group_of(members))
                for tag, members in message.groups.items()
            }
        allowed = self._everywhere | _tags([*message.required, *message.optional])
        required = (*_OF_EVERY_MESSAGE, *(b"%d" % tag for tag in message.required))
        return _MessageRule(message.name, required, {tag: known[tag] for tag in allowed}, known)

    def is_taken(self, msg_type: bytes) -> bool:
        """Whether this gateway takes or sends such messages."""
        return msg_type in self._taken

    def is_market_data(self, msg_type: bytes) -> bool:
        """Whether the market data gateway, and only that gateway, takes or sends such messages."""
        return msg_type in self._market_data

    def is_known(self, msg_type: bytes) -> bool:
        return msg_type in self._messages or msg_type in self._others

    def label(self, tag: bytes) -> str:
        """The name and tag of a standard field, such as "Symbol (55)"."""
        return f"{self._names[tag]} ({tag.decode()})"

    def syntax(self) -> dict[bytes, Syntax]:
        """Describe every field, including the venue's own."""
        return {
            tag: Syntax(rule.kind, bool(rule.values), rule.is_header, tag in self._group_tags)
            for tag, rule in self._fields.items()
        }

    def split_group(self, fields: list[Field], tag: bytes) -> tuple[list[Field], list[list[Field]]]:
        """Separate the entries of a repeating group from the other fields of a checked message."""
        known = self._messages[next(value for one, value in fields if one == b"35")].known
        group = known[tag].group
        assert group is not None, "the tag counts the entries of a group"
        start = next(at for at, field in enumerate(fields, 1) if field[0] == tag)
        end = _end_of_group(fields, start, group, known)
        entries: list[list[Field]] = []
        for field in fields[start:end]:
            if field[0] == group.first:
                entries.append([])
            entries[-1].append(field)
        return fields[:start] + fields[end:], entries

    def check_entry(
        self, tag: bytes, entry: list[Field], required: tuple[bytes, ...], msg_type: bytes = b"E"
    ) -> Fault | None:
        """Check one entry of a repeating group as strictly as a message."""
        known = self._messages[msg_type].known
        group = known[tag].group
        assert group is not None, "the tag counts the entries of a group"
        allowed = {member: known[member] for member, _ in entry if member in group.fields}
        return self._check(_MessageRule("", required, allowed, known), entry, keeps_user_tags=False)

    def check(
        self, msg_type: bytes, fields: list[Field], *, keeps_user_tags: bool = False
    ) -> Fault | None:
        """The first fault; `keeps_user_tags`: unknown fields above USER_TAGS_FROM are none."""
        return self._check(self._messages[msg_type], fields, keeps_user_tags=keeps_user_tags)

    def _check(
        self, rule: _MessageRule, fields: list[Field], *, keeps_user_tags: bool
    ) -> Fault | None:
        seen: set[bytes] = set()
        is_body = False
        at = 0
        while at < len(fields):
            tag, value = fields[at]
            field = rule.fields.get(tag, _UNKNOWN)
            if field is _UNKNOWN or not value:
                fault = _why_not(tag, value, rule, keeps_user_tags=keeps_user_tags)
            elif field.has_format is None and not field.values:
                fault = None
            else:
                fault = _check_value(tag, value, field)
            if fault is not None:
                return fault
            if tag in seen:
                return fault_of(TAG_TWICE, tag)
            seen.add(tag)
            if not field.is_header:
                is_body = True
            elif is_body:
                return fault_of(OUT_OF_ORDER, tag)
            at += 1
            if field.group is not None:
                end = _end_of_group(fields, at, field.group, rule.known)
                fault = self._check_group(fields[at:end], tag, int(value), field.group)
                if fault is not None:
                    return fault
                at = end
        for tag in rule.required:
            if tag not in seen:
                return fault_of(REQUIRED_MISSING, tag)
        return None

    def _check_group(
        self, fields: list[Field], tag: bytes, count: int, group: _Group
    ) -> Fault | None:
        if fields and fields[0][0] != group.first:
            return fault_of(GROUP_ORDER, fields[0][0])
        if sum(1 for member, _ in fields if member == group.first) != count:
            return fault_of(GROUP_COUNT, tag)
        for member, value in fields:
            if not value:
                return fault_of(NO_VALUE, member)
            fault = _check_value(member, value, self._fields[member])
            if fault is not None:
                return fault
        return None


def load(version: str, own_fields: Mapping[str, str], *, market_data: bool = False) -> Dictionary:
    """The dictionary of `fix42`, `fix44` or `fix50sp2`."""
    return Dictionary(read_table(version), own_fields, market_data=market_data)


@functools.cache
def read_table(version: str) -> Table:
    """The table of `fix42`, `fix44` or `fix50sp2`. All callers share it, and none may change it."""
    text = resources.files(__package__).joinpath(f"{version}.toml").read_text(encoding="utf-8")
    return msgspec.convert(tomllib.loads(text), Table)


def _why_not(
    tag: bytes, value: bytes, rule: _MessageRule, *, keeps_user_tags: bool
) -> Fault | None:
    """The fault of an empty or unexpected field; None: it is ignored."""
    is_kept = tag not in rule.known and keeps_user_tags and _is_user_tag(tag)
    if tag not in rule.known and not is_kept:
        return fault_of(INVALID_TAG, tag)
    if not value:
        return fault_of(NO_VALUE, tag)
    if is_kept:
        return None
    return fault_of(NOT_OF_THIS_TYPE, tag)


def _end_of_group(
    fields: list[Field], at: int, group: _Group, known: Mapping[bytes, _FieldRule]
) -> int:
    """The index after the group's last field, groups within it included."""
    while at < len(fields) and fields[at][0] in group.fields:
        inner = known[fields[at][0]].group
        at += 1
        if inner is not None:
            at = _end_of_group(fields, at, inner, known)
    return at


def _group_of(members: list[int]) -> _Group:
    return _Group(b"%d" % members[0], _tags(members))


def _is_user_tag(tag: bytes) -> bool:
    return tag.isdigit() and len(tag) <= _TAG_DIGITS_MAX and int(tag) >= USER_TAGS_FROM


def _tags(numbers: Iterable[int]) -> frozenset[bytes]:
    return frozenset(b"%d" % number for number in numbers)


def _field_rule(words: str, *, is_header: bool, group: _Group | None) -> _FieldRule:
    _, kind, *values = words.split(" ")
    return _FieldRule(
        _FORMATS.get(kind),
        frozenset(value.encode() for value in values),
        kind in _WITH_SEVERAL_VALUES,
        is_header,
        group,
        _kind_of(kind),
    )


def _kind_of(fix_type: str) -> str:
    if fix_type in _DECIMALS:
        return "DECIMAL"
    if fix_type in _COUNTS:
        return "INT"
    return fix_type if fix_type in _FORMATS else "TEXT"


def _check_value(tag: bytes, value: bytes, rule: _FieldRule) -> Fault | None:
    if rule.has_format is not None and not rule.has_format(value):
        if tag == b"126" and is_too_late(value):
            return Fault(WRONG_FORMAT, tag, sentence_of(Cause.TOO_LATE.of(tag)))
        return fault_of(WRONG_FORMAT, tag)
    if not rule.values or value in rule.values:
        return None
    if rule.has_several and rule.values.issuperset(value.split(b" ")):
        return None
    return fault_of(WRONG_VALUE, tag)


def _is_integer(value: bytes) -> bool:
    return (value[1:] if value[:1] == b"-" else value).isdigit() and len(value) <= 20


_DECIMALS: Final = ("AMT", "FLOAT", "PERCENTAGE", "PRICE", "PRICEOFFSET", "QTY")
_COUNTS: Final = ("LENGTH", "SEQNUM", "NUMINGROUP", "DAYOFMONTH")
_FORMATS: Final[dict[str, Format]] = {  # other types accept any text
    **dict.fromkeys(_DECIMALS, is_decimal),
    **dict.fromkeys(_COUNTS, lambda value: value.isdigit() and len(value) <= 18),
    "INT": _is_integer,
    "UTCTIMESTAMP": lambda value: read_time(value) is not None,
    "BOOLEAN": lambda value: value in {b"Y", b"N"},
    "CHAR": lambda value: len(value) == 1,
}
_UNKNOWN: Final = _FieldRule(None, frozenset(), has_several=False, is_header=False, group=None)
