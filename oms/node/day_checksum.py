"""Keeps the checksum of the previous trading day's events for the node's next process.

trading_days.py saves it when the day's file is archived, and previous_day.py compares the file with
it after a restart. The checksum is of the events as the engine wrote them. A missing, torn or
outdated checksum counts as unknown, so the file needs no sync.
"""

import contextlib
import struct
import zlib
from pathlib import Path
from typing import Final, NamedTuple

FILE_NAME: Final = "previous_day.crc"
_FIELDS: Final = struct.Struct("<QQI")  # The day's base, its last event and its CRC-32.


class SavedDay(NamedTuple):
    """`crc` is the checksum of the day's events, which begin after `base`."""

    base: int
    crc: int


def save(node: Path, *, base: int, event_seq: int, crc: int) -> None:
    with contextlib.suppress(OSError):  # A full disk must not stop the new day.
        (node / FILE_NAME).write_bytes(_encode(base, event_seq, crc))


def load(node: Path, *, event_seq: int) -> SavedDay | None:
    """Return the day that ends with this event, or None if it is unknown."""
    with contextlib.suppress(OSError, struct.error):
        data = (node / FILE_NAME).read_bytes()
        base, _, crc = _FIELDS.unpack_from(data)
        if data == _encode(base, event_seq, crc):
            return SavedDay(base, crc)
    return None


def _encode(base: int, event_seq: int, crc: int) -> bytes:
    fields = _FIELDS.pack(base, event_seq, crc)
    return fields + zlib.crc32(fields).to_bytes(4, "little")
