"""Compares a received FIX message with the message that a script expects.

BeginString, BodyLength and MsgType must come first, and CheckSum last. BodyLength and CheckSum must
be correct, and header fields must precede body fields. Otherwise the order of different tags does
not matter. Numbers are compared by value, and timestamps only by their format.
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from decimal import Decimal, InvalidOperation
from typing import Final

from tests.fix_acceptance.messages import (
    ADMIN_TYPES,
    BUSINESS_REJECT,
    EXECUTION_REPORT,
    SOH,
    VARIABLE,
    checksum,
    field,
    message_type,
    readable,
    split_fields,
)

HEADER_TAGS: Final = {
    *(8, 9, 35, 49, 56, 115, 128, 90, 91, 34, 50, 142, 57, 143, 116, 144, 129, 145),
    *(43, 97, 52, 122, 212, 213, 347, 369, 370, 627, 628, 629, 630, 1128, 1129, 1156),
}
TIME_TAGS: Final = (42, 52, 60, 122)
TEXT_TAGS: Final = (8, 35, 49, 56, 58, 11, 112)  # These are never compared as numbers.
REPORT_TAGS: Final = (34, 43, 49, 56, 11)  # These identify the order and its place in the stream.
TIMESTAMP: Final = re.compile(rb"\d{8}-\d\d:\d\d:\d\d(\.\d{3,12})?")

Variables = dict[bytes, bytes]


class Mismatch(Exception):
    """The acceptor did not do what the script expects."""

    def __init__(self, reason: str, received: bytes | None = None) -> None:
        super().__init__(reason)
        self.reason = reason
        self.received = received
        self.expected: bytes | None = None
        self.line = 0


@dataclass(frozen=True)
class Rules:
    """The differences from a script that are accepted."""

    ignored_tags: frozenset[int] = frozenset()
    extra_tags: frozenset[int] = frozenset()  # The acceptor may add these tags.
    allows_any_extra_tag: bool = False
    accepts_report_for_echo: bool = False  # An ExecutionReport may replace an echoed order.


def compare(expected: bytes, received: bytes, rules: Rules, variables: Variables) -> None:
    """Check a message, and bind the variables that it is the first to use. Raises: Mismatch."""
    is_echo = message_type(expected) not in {*ADMIN_TYPES, BUSINESS_REJECT}
    if is_echo and rules.accepts_report_for_echo:
        _compare_report(expected, received)
        return
    fields = [(int(tag) if tag.isdigit() else -1, value) for tag, value in split_fields(received)]
    _check_structure(received, fields)
    wanted = _by_tag((int(tag), value) for tag, value in split_fields(expected))
    found = _by_tag(fields)
    tags = (wanted.keys() | found.keys()) - {9, 10} - rules.ignored_tags
    # A wrong MsgType explains all other differences, so it is reported first.
    for tag in sorted(tags, key=lambda tag: (tag != 35, tag)):
        if tag in wanted:
            _compare_values(tag, wanted[tag], found.get(tag, []), variables)
        elif not (rules.allows_any_extra_tag or tag in rules.extra_tags):
            raise Mismatch(f"field {tag}={readable(found[tag][0])} not expected")


def _compare_report(expected: bytes, received: bytes) -> None:
    kind = message_type(received)
    if kind != EXECUTION_REPORT:
        raise Mismatch(f"ExecutionReport expected in place of an echo, 35={kind.decode()} received")
    for tag in REPORT_TAGS:
        wanted, found = field(expected, tag), field(received, tag)
        if wanted != found:
            raise Mismatch(f"ExecutionReport field {tag}: {wanted!r} expected, {found!r} received")


def _check_structure(message: bytes, fields: list[tuple[int, bytes]]) -> None:
    tags = [tag for tag, _ in fields]
    if tags[:3] != [8, 9, 35]:
        raise Mismatch("message does not begin with 8, 9, 35")
    if tags[-1] != 10:
        raise Mismatch("message does not end with 10")
    body_from = message.index(SOH, message.index(SOH + b"9=") + 1) + 1
    body_to = message.rindex(SOH + b"10=") + 1
    stated_length, stated_sum = int(fields[1][1]), fields[-1][1]
    if stated_length != body_to - body_from:
        raise Mismatch(f"BodyLength is {stated_length}, but should be {body_to - body_from}")
    correct_sum = checksum(message[:body_to])
    if stated_sum != correct_sum:
        raise Mismatch(f"CheckSum is {stated_sum.decode()}, but should be {correct_sum.decode()}")
    is_in_body = False
    for tag in tags[:-1]:
        if tag not in HEADER_TAGS:
            is_in_body = True
        elif is_in_body:
            raise Mismatch(f"header field {tag} after a body field")


def _by_tag(fields: Iterable[tuple[int, bytes]]) -> dict[int, list[bytes]]:
    values: dict[int, list[bytes]] = {}
    for tag, value in fields:
        values.setdefault(tag, []).append(value)
    return values


def _compare_values(
    tag: int, wanted: list[bytes], found: list[bytes], variables: Variables
) -> None:
    if not found:
        raise Mismatch(f"field {tag}={readable(wanted[0])} missing")
    if len(wanted) != len(found):
        raise Mismatch(f"field {tag}: {len(wanted)} times expected, {len(found)} times received")
    for expected, received in zip(wanted, found, strict=True):
        if not _matches(tag, expected, received, variables):
            raise Mismatch(
                f"field {tag}: {readable(expected)!r} expected, {readable(received)!r} received"
            )


def _matches(tag: int, expected: bytes, received: bytes, variables: Variables) -> bool:
    if expected in {received, b"<ANY>"}:
        return True
    if variable := VARIABLE.fullmatch(expected):
        return variables.setdefault(variable[1], received) == received
    if tag in TIME_TAGS:
        return TIMESTAMP.fullmatch(received) is not None
    if tag in TEXT_TAGS:
        return False
    try:
        return Decimal(expected.decode()) == Decimal(received.decode())
    except InvalidOperation, UnicodeDecodeError:
        return False
