"""Replays a log file in pieces, and returns their event records.

The compiled engine plays a whole piece in one call. Two things are not in the event records: an
instrument's decimals, and the ratio of a split. The rare piece that changes either is therefore
played again, entry by entry, by a second engine.
"""

from collections.abc import Iterator
from typing import Final, NamedTuple

import msgspec
import numpy as np

from oms._core.engine import Engine
from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES, EVENT_BYTES
from oms.messages.admin_kinds import Changes, changing
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.enums import EventKind, LaterKind
from oms.messages.event_dtype import EVENT_DTYPE
from oms.messages.event_records import KEY_REPEATED, unpack_events
from oms.messages.records import BATCH_HEADER
from oms.venue.history.log_files import LogFile, numbered
from oms.venue.history.splits import Ratio
from oms.venue.history.writing.administration import Administration
from oms.venue.history.writing.names import Names
from oms.venue.history.writing.order_rows import Scales

PIECE_BYTES: Final = 1 << 21  # The least amount of the log that is played in one call.
_ANSWERS: Final = (EventKind.ADMIN_APPLIED, EventKind.ADMIN_REJECTED)
_SETS_SCALES: Final = changing(Changes.SCALES)


class Split(NamedTuple):
    """A stock split, with the event that confirms it."""

    event_seq: int
    instrument_id: int
    ratio: Ratio


class Piece(NamedTuple):
    """The event records of whole entries, during which no instrument's decimals change."""

    events: bytes
    scales: dict[int, Scales]  # By instrument_id.
    splits: list[Split]


class Replay:
    """The replay of one file. `position` is the number of bytes that `engine` has applied."""

    def __init__(self, log: LogFile) -> None:
        self.engine = Engine()
        self.position = 0
        self._log = log
        self._scales: dict[int, Scales] = {}
        self._second_engine = Engine()
        self._second_position = 0

    def advance(self, size: int) -> Iterator[Piece]:
        """Play at least `size` bytes, or the rest of the file. Raises: SettingsError."""
        events, start = bytearray(), self.position
        entries = self._log.play(self.engine, start, start + max(size, PIECE_BYTES), events)
        self.position += len(entries)
        if not _needs_entries(events):
            yield Piece(bytes(events), self._scales, [])
            return
        while self._second_position < start:
            end = min(start, self._second_position + PIECE_BYTES)
            played = self._log.play(self._second_engine, self._second_position, end)
            self._second_position += len(played)
        yield from self._play_singly(entries)
        self._second_position = self.position

    def _play_singly(self, entries: bytes) -> Iterator[Piece]:
        engine, events, splits = self._second_engine, list[bytes](), list[Split]()
        for log_index, entry in _single_entries(entries):
            engine.apply(max(log_index, engine.applied_index + 1), entry)
            data = engine.events()
            kinds = data[::EVENT_BYTES]
            if EventKind.DIRECTORY_CHANGED in kinds:
                scales = Names(
                    engine.directory_part(RowSelection(also=Also.ALL_INSTRUMENTS))
                ).scales
                if scales != self._scales:
                    yield Piece(b"".join(events), self._scales, splits)
                    events, splits, self._scales = [], [], scales
            if EventKind.ADMIN_APPLIED in kinds:
                splits += _splits(entry, data, engine.last_timestamp_ns)
            events.append(data)
        yield Piece(b"".join(events), self._scales, splits)


def _needs_entries(events: bytearray) -> bool:
    """Whether the events report new decimals or a split. `qty` is the kind of their command."""
    records = np.frombuffer(events, EVENT_DTYPE)
    kinds = records["kind"].copy()
    changes = records["qty"][kinds == EventKind.DIRECTORY_CHANGED.value]
    applied = records["qty"][kinds == EventKind.ADMIN_APPLIED.value]
    return bool(np.isin(changes, _SETS_SCALES).any()) or LaterKind.SPLIT_SHARES in applied


def _single_entries(entries: bytes) -> Iterator[tuple[int, bytes]]:
    start = 0
    while start < len(entries):
        _, _, count, _, _, log_index, _ = BATCH_HEADER.unpack_from(entries, start)
        end = start + BATCH_HEADER_BYTES + count * COMMAND_BYTES
        yield log_index, numbered(0, entries[start:end])
        start = end


def _splits(entry: bytes, events: bytes, time_ns: int) -> Iterator[Split]:
    administration = Administration()
    administration.read(entry, time_ns)
    for event in unpack_events(events):
        command = administration.answered(event) if event.kind in _ANSWERS else None
        is_applied = event.kind == EventKind.ADMIN_APPLIED and event.reason != KEY_REPEATED
        if command is not None and is_applied and command.kind == LaterKind.SPLIT_SHARES:
            fields = command.text.fields
            ratio = msgspec.convert([fields["new_shares"], fields["old_shares"]], Ratio)
            yield Split(event.event_seq, int(fields["instrument_id"]), ratio)
