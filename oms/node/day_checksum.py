"""Keeps the checksum of the previous trading day's events for the node's next process.

trading_days.py saves the checksum when the day's file is archived, and previous_day.py compares the
file with it after a restart. The checksum is of the events as the engine wrote them. A missing,
torn or outdated checksum counts as unknown, so the file needs no sync.
"""

import contextlib
import struct
import zlib
from pathlib import Path
from typing import Final, NamedTuple

FILE_NAME: Final = "previous_day.crc"
# The fields are the number of the event before the day's first, the number of the day's last event,
# and the CRC-32 of the day's events.
_FIELDS: Final = struct.Struct("<QQI")


class SavedDay(NamedTuple):
    """The saved CRC-32 of a trading day's events, which begin after the event number `base`."""

    base: int
    crc: int


def save(node: Path, *, base: int, event_seq: int, crc: int) -> None:
    # A failed write is ignored, because a full disk must not stop the new trading day.
    with contextlib.suppress(OSError):
        (node / FILE_NAME).write_bytes(_encode(base, event_seq, crc))


def load(node: Path, *, event_seq: int) -> SavedDay | None:
    """Return the saved checksum of the day whose last event is `event_seq`, or None if unknown."""
    with contextlib.suppress(OSError, struct.error):
        data = (node / FILE_NAME).read_bytes()
        base, _, crc = _FIELDS.unpack_from(data)
        if data == _encode(base, event_seq, crc):
            return SavedDay(base, crc)
    return None


def _encode(base: int, event_seq: int, crc: int) -> bytes:
    fields = _FIELDS.pack(base, event_seq, crc)
    return fields + zlib.crc32(fields).to_bytes(4, "little")
