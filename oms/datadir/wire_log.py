r"""The format of a FIX gateway's wire log, `logs/NAME.fix`, and the reading of it.

The gateways write the lines. `oms fix log --wire` and the pytest fixture `venue_fix` read them. A
line has the time, an event, the client's SenderCompID, its address, and a message or a reason:

    2026-12-21T14:30:00.123456Z in FIRM_OE1 127.0.0.1:40112 8=FIX.4.4|9=5|35=0|10=163|

`|` stands for SOH. A real `|`, a backslash and any byte outside printable ASCII is written as \xNN.
"""

import heapq
import os
import re
import time
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final, Literal, NamedTuple

import msgspec

from oms.runtime.process_log import OLD_LOGS_KEPT
from oms.wire.fix import SOH, parse

SUFFIX: Final = ".fix"
NO_SENDER: Final = b"?"

# Messages, with `!` if they are garbled; bytes that are not FIX; the ends of connections.
Event = Literal["in", "in!", "out", "out!", "unreadable", "refused", "closed"]

_SPECIAL: Final = re.compile(rb"[^\x01 -\[\]-{}~]")
_ESCAPE: Final = re.compile(rb"\\x([0-9a-f]{2})")
_LINE: Final = re.compile(
    rb"(\d{4}-\d\d-\d\dT[0-9:.]{15}Z) (in!?|out!?|unreadable|refused|closed) ([!-~]+) ([!-~]+)"
    rb" ([ -~]*)\n"
)
_FIRST_READ_BYTES: Final = 1 << 16
_TAG_DIGITS_MAX: Final = 10


class FixMessage(msgspec.Struct, frozen=True):
    """A FIX message of the wire log. `message[35]` is the first value of a tag.

    Attributes:
        time: The time in UTC at which the gateway received or sent the message, in ISO 8601 format.
        by: The sender, which is "client" or "venue".
        gateway: The name of the gateway.
        fields: All tags and values in their order, including those of repeating groups. Each
            character of a secret is `*`.
        is_garbled: Whether the message is incomplete, or has a wrong BodyLength or CheckSum.
    """

    time: str
    by: str
    gateway: str
    fields: list[tuple[int, str]]
    is_garbled: bool

    def get(self, tag: int) -> str | None:
        """Look up a field.

        Args:
            tag: The field's number.

        Returns:
            The first value with this tag, or None if the message has none.
        """
        return next((value for one, value in self.fields if one == int(tag)), None)

    def __getitem__(self, tag: int) -> str:
        value = self.get(tag)
        if value is None:
            raise KeyError(tag)
        return value

    def __contains__(self, tag: int) -> bool:
        return self.get(tag) is not None

    def __iter__(self) -> Iterator[int]:
        return (tag for tag, _ in self.fields)

    def __repr__(self) -> str:
        return f"<{self.by}: {'|'.join(f'{tag}={value}' for tag, value in self.fields)}>"


class Entry(NamedTuple):
    """A line of a wire log. `text` is the message or the reason as the line has it."""

    time: str
    gateway: str
    event: str
    sender: str
    peer: str
    text: str

    @property
    def is_message(self) -> bool:
        return self.event.rstrip("!") in {"in", "out"}

    @property
    def data(self) -> bytes:
        return _unescaped(self.text.encode())

    def is_of(self, sender: str) -> bool:
        """Whether the connection has this SenderCompID, in upper or lower case."""
        return _sender_text(sender.encode()).decode().upper() == self.sender.upper()

    def message(self) -> FixMessage:
        data, is_garbled = self.data, self.event.endswith("!")
        parts = (part.partition(b"=")[::2] for part in data.split(SOH))
        fields = [
            (int(tag), value.decode("latin-1"))
            for tag, value in (not is_garbled and parse(data)) or parts
            if tag.isdigit() and len(tag) <= _TAG_DIGITS_MAX
        ]
        by = "client" if self.event.startswith("in") else "venue"
        return FixMessage(self.time, by, self.gateway, fields, is_garbled)


def line(time_ns: int, event: Event, *, sender: bytes, peer: bytes, data: bytes) -> bytes:
    """Return a line for the file. The caller has masked `data`."""
    head = f"{time_text(time_ns)} {event}".encode()
    return b"%b %b %b %b\n" % (head, _sender_text(sender), peer, _escaped(data))


def time_text(time_ns: int) -> str:
    seconds, rest_ns = divmod(time_ns, 10**9)
    return f"{time.strftime('%Y-%m-%dT%H:%M:%S', time.gmtime(seconds))}.{rest_ns // 1000:06}Z"


def generations(path: Path) -> list[Path]:
    """Return the names of a log and of its rotated files, the newest first."""
    older = range(1, OLD_LOGS_KEPT + 1)
    return [path, *(path.with_name(f"{path.name}.{number}") for number in older)]


def read_entries(paths: Iterable[Path], since_ns: int = 0) -> Iterator[Entry]:
    """Return the entries of several gateways' logs from a time on, in the order of their times."""
    since = time_text(since_ns).encode()
    return heapq.merge(*(_entries_of(path, since) for path in paths), key=lambda one: one.time)


def _entries_of(path: Path, since: bytes) -> Iterator[Entry]:
    """Lines that are incomplete, because the disk was full or a write is going on, are skipped."""
    tails: dict[int, bytes] = {}  # by inode, because the log may rotate meanwhile
    for file in generations(path):
        try:
            inode, tail, has_older = _tail(file, since)
        except FileNotFoundError:
            continue
        tails.setdefault(inode, tail)
        if has_older:
            break
    for tail in reversed(tails.values()):
        for found in _LINE.finditer(tail):
            if found[1] >= since:
                time_of, *rest = (part.decode() for part in found.groups())
                yield Entry(time_of, path.stem, *rest)


def _tail(path: Path, since: bytes) -> tuple[int, bytes, bool]:
    """Return a file's inode, an end that has all lines since a time, and whether it has older."""
    with path.open("rb") as file:
        stat, count = os.fstat(file.fileno()), _FIRST_READ_BYTES
        while True:
            file.seek(max(stat.st_size - count, 0))
            tail = file.read()
            first = _LINE.search(tail, tail.find(b"\n") if count < stat.st_size else 0)
            has_older = first is not None and first[1] < since
            if has_older or count >= stat.st_size:
                return stat.st_ino, tail, has_older
            count *= 8


def _sender_text(sender: bytes) -> bytes:
    return _escaped(sender).replace(b" ", rb"\x20") or NO_SENDER


def _escaped(data: bytes) -> bytes:
    return _SPECIAL.sub(lambda found: rb"\x%02x" % found[0][0], data).replace(SOH, b"|")


def _unescaped(text: bytes) -> bytes:
    return _ESCAPE.sub(lambda found: bytes([int(found[1], 16)]), text.replace(b"|", SOH))
