"""The forms in which `oms fix log` prints a message. Users' texts cannot control a terminal."""

import sys
from enum import Enum
from typing import Final

import msgspec

from oms.cli.fix.names import MEANINGS
from oms.cli.line_times import LineTimes
from oms.venue.history.safe_text import plain

_SOH: Final = "\x01"


class Form(Enum):
    """How a message is printed."""

    TEXT = "text"
    JSON = "json"
    RAW = "raw"  # with | between the fields
    SOH = "soh"


class FieldLine(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """One field as an object."""

    tag: int
    name: str
    value: str
    meaning: str = ""


class MessageLine(msgspec.Struct, frozen=True):
    """One message as an object."""

    time: str
    by: str  # client or venue
    number: int  # MsgSeqNum
    type: str
    name: str
    fields: list[FieldLine]


def print_raw(message: bytes, form: Form) -> None:
    if form is Form.SOH and not sys.stdout.isatty():
        sys.stdout.buffer.write(message + b"\n")
        return
    between = "|" if form is Form.RAW else _SOH
    print(between.join(map(plain, message.decode("latin-1").split(_SOH))))


def meaning(tag: str, value: str) -> str:
    known = MEANINGS.get(tag)
    if known is None:
        return ""
    return ", ".join(known[part] for part in value.split(" ") if part in known)


def field_text(field: FieldLine) -> str:
    text = f"{field.tag} {field.name}={field.value}"
    return f"{text} ({field.meaning})" if field.meaning else text


def line_text(line: MessageLine, fields: list[str], times: LineTimes, place: str = "") -> str:
    """`fields` has the `field_text` of each field to print. `line.fields` is not used."""
    way = "in " if line.by == "client" else "out"
    head = f"{times.text(line.time)} {place}{way} {line.number:>5} {line.name or line.type}"
    return plain(f"{head}: {', '.join(fields)}" if fields else head)
