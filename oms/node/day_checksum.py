"""Keeps the checksums of the previous trading days' events, one record for each day.

trading_days.py saves a checksum when the day's file is archived. The file is compared with it after
a restart, before its compression, and by `oms log`. The checksum is of the events as the engine
wrote them. A missing or torn record counts as unknown, so the file needs no sync.
"""

import contextlib
import struct
import zlib
from pathlib import Path
from typing import Final, NamedTuple

FILE_NAME: Final = "previous_day.crc"
# The fields are the number of the event before the day's first, the number of the day's last event,
# the CRC-32 of the day's events, and the CRC-32 of these three fields.
_RECORD: Final = struct.Struct("<QQII")
_FIELDS: Final = struct.Struct("<QQI")


class SavedDay(NamedTuple):
    """The saved CRC-32 of a trading day's events, which begin after the event number `base`."""

    base: int
    crc: int


def save(node: Path, *, base: int, event_seq: int, crc: int) -> None:
    fields = _FIELDS.pack(base, event_seq, crc)
    # A failed write is ignored, because a full disk must not stop the new trading day.
    with contextlib.suppress(OSError), (node / FILE_NAME).open("ab") as file:
        padding = bytes(-file.tell() % _RECORD.size)  # The last record can be torn.
        file.write(padding + _RECORD.pack(base, event_seq, crc, zlib.crc32(fields)))


def load(node: Path, *, event_seq: int) -> SavedDay | None:
    """Return the saved checksum of the day whose last event is `event_seq`, or None if unknown."""
    return load_all(node).get(event_seq)


def load_all(node: Path) -> dict[int, SavedDay]:
    """Return the saved checksums by the number of each day's last event."""
    try:
        data = (node / FILE_NAME).read_bytes()
    except OSError:
        return {}
    whole = data[: len(data) - len(data) % _RECORD.size]
    return {
        event_seq: SavedDay(base, crc)
        for base, event_seq, crc, own_crc in _RECORD.iter_unpack(whole)
        if zlib.crc32(_FIELDS.pack(base, event_seq, crc)) == own_crc
    }
