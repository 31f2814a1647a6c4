"""`oms fix log --wire`: prints the wire logs of the FIX gateways on this host."""

import sys
from pathlib import Path
from typing import Final

import msgspec

from oms.cli.fix.lines import (
    FieldLine,
    Form,
    MessageLine,
    field_text,
    line_text,
    meaning,
    print_raw,
)
from oms.cli.fix.messages import SPOKEN, names_of_tags
from oms.cli.line_times import LineTimes, venue_zone
from oms.config.fix_file import has_wire_log, read_fix_settings
from oms.datadir.folder import open_unchecked
from oms.datadir.wire_log import SUFFIX, Entry, read_entries
from oms.errors import InvalidArgument
from oms.venue.history.safe_text import plain

_READ: Final = "docs/fix-testing.md, The wire log"
_DIGITS_MAX: Final = 18  # of a MsgSeqNum that is shown as a number
_OF_THE_ENVELOPE: Final = frozenset({8, 9, 10, 34, 35})  # The text form omits these fields.


class WireLine(MessageLine, frozen=True):
    """A message of the wire log as an object."""

    gateway: str
    session: str
    is_garbled: bool


class EventLine(msgspec.Struct, frozen=True):
    """The end of a connection, or bytes that are not FIX, as an object."""

    time: str
    gateway: str
    session: str
    event: str
    reason: str


def print_wire_log(data: Path, session: str | None, form: Form) -> None:
    """Print the entries of one SenderCompID, or all entries. Raises: SettingsError."""
    folder = open_unchecked(data)
    settings = read_fix_settings(folder.path)
    files = sorted(folder.logs.glob(f"*{SUFFIX}"))
    if folder.is_operators or not (files or has_wire_log(folder.path, settings)):
        raise InvalidArgument(
            what=f"there is no wire log in {folder.logs}",
            why="each FIX gateway writes the log on its own host, and only if `wire_log` is on",
            do="set `wire_log = true` in fix.toml on that host, and restart the gateway",
            read=_READ,
        )
    names = _Names({tag: words.partition(" ")[0] for tag, words in settings.fields.items()})
    senders, count, times = set(), 0, LineTimes(venue_zone(data))
    for entry in read_entries(files):
        senders.add(entry.sender)
        if session is None or entry.is_of(session):
            count += 1
            _print(entry, names, form, times)
    if not count:
        others = f" of {session}; it has {', '.join(sorted(senders))}" if senders else ""
        print(plain(f"the wire log has no messages{others}"), file=sys.stderr)


class _Names:
    """The names of fields and messages. The newest version of FIX names what the others lack."""

    def __init__(self, own_fields: dict[str, str]) -> None:
        by_version = {text.decode(): names_of_tags(version) for text, version in SPOKEN.items()}
        self._any_fields = dict(own_fields)
        self._any_messages: dict[str, str] = {}
        for _, (fields, messages) in sorted(by_version.items()):
            self._any_fields |= fields
            self._any_messages |= messages
        self._fields = {text: fields for text, (fields, _) in by_version.items()}

    def line(self, entry: Entry) -> WireLine:
        message = entry.message()
        names = self._fields.get(message.get(8) or "", {})
        fields = [
            FieldLine(
                tag,
                names.get(str(tag)) or self._any_fields.get(str(tag), ""),
                value,
                meaning(str(tag), value),
            )
            for tag, value in message.fields
        ]
        kind, number = message.get(35) or "", message.get(34) or ""
        return WireLine(
            entry.time,
            message.by,
            int(number)
            if number.isascii() and number.isdigit() and len(number) <= _DIGITS_MAX
            else 0,
            kind,
            self._any_messages.get(kind, ""),
            fields,
            entry.gateway,
            entry.sender,
            message.is_garbled,
        )


def _print(entry: Entry, names: _Names, form: Form, times: LineTimes) -> None:
    if form in {Form.RAW, Form.SOH}:
        if entry.is_message:
            print_raw(entry.data, form)
    elif form is Form.JSON:
        event = EventLine(entry.time, entry.gateway, entry.sender, entry.event, entry.text)
        print(msgspec.json.encode(names.line(entry) if entry.is_message else event).decode())
    elif entry.event in {"in", "out"}:
        line = names.line(entry)
        body = [field_text(field) for field in line.fields if field.tag not in _OF_THE_ENVELOPE]
        print(line_text(line, body, times, _place(entry)))
    else:
        event_text = entry.event.replace("!", " garbled")
        print(f"{times.text(entry.time)} {_place(entry)}{event_text}: {entry.text}")


def _place(entry: Entry) -> str:
    return f"{entry.gateway} {entry.sender} "
