"""Keeps the checksums of the previous trading days' events, one record for each day.

Whatever puts a day into the archive saves its checksum: trading_days.py that of the events as the
engine wrote them, and copied_days.py that of a verified copy. The day's file is compared with it
after a restart, before its compression, when it is copied, and by `oms log`. A missing or torn
record counts as unknown, so the file needs no sync.
"""

import contextlib
import struct
import zlib
from collections.abc import Generator, Mapping
from pathlib import Path
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.venue.node.events.event_file import EventFile
from oms.venue.node.rejections import EventsDamaged

FILE_NAME: Final = "previous_day.crc"
STEP_RECORDS: Final = 1_024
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
        return unpack((node / FILE_NAME).read_bytes())
    except OSError:
        return {}


def unpack(data: bytes) -> dict[int, SavedDay]:
    """Return the checksums in the content of a node's file, as `load_all` does."""
    whole = data[: len(data) - len(data) % _RECORD.size]
    return {
        event_seq: SavedDay(base, crc)
        for base, event_seq, crc, own_crc in _RECORD.iter_unpack(whole)
        if zlib.crc32(_FIELDS.pack(base, event_seq, crc)) == own_crc
    }


def compare_in_steps(file: EventFile, saved: Mapping[int, SavedDay]) -> Generator[None, None, int]:
    """Compare a file with the checksums of its days, and return how many events these cover.

    A file has several days if one of them was not archived. Raises: EventsDamaged, OSError.
    """
    days = {end: day for end, day in saved.items() if file.base <= day.base < file.event_seq}
    for end_seq, day in days.items():
        crc = 0
        for at in range(day.base, end_seq, STEP_RECORDS):
            count = min(STEP_RECORDS, end_seq - at)
            data = file.read_checked(at + 1, count)
            if len(data) < count * EVENT_BYTES:
                raise EventsDamaged(f"after event {file.event_seq} in the archive")
            crc = zlib.crc32(data, crc)
            yield
        if crc != day.crc:
            raise EventsDamaged(f"in the events {day.base + 1} to {end_seq} of the archive")
    return sum(end_seq - day.base for end_seq, day in days.items())
