"""A list of the newest records of some kind, of which only the last few are in memory.

The accounts' closed orders, fills and requests, and the channels' messages, are kept in such lists.
Records are encoded when they are added, so the garbage collector never visits them. A reader gets
a copy that other readers may share, and must assign a record again after changing it.
"""

from collections.abc import Hashable, Iterator, Sequence
from functools import cache, lru_cache
from types import GenericAlias
from typing import Final, cast

import msgspec

from oms.gateways.api.storage.block_file import BLOCKS, Block

BLOCK_RECORDS: Final = 32
DECODED_BLOCKS_MAX: Final = 768  # This holds all orders and fills of one full account.

_encode: Final = msgspec.msgpack.Encoder().encode


class RecordLog[T]:
    """Behaves like a `deque` with the maximum length `most`."""

    def __init__(self, kind: type[T], most: int | None = None) -> None:
        self.dropped_count = 0  # A record's position is this number plus its index.
        self._end = 0  # The position of the next record.
        self._most = most
        self._last_expired: tuple[int, T | None] = 0, None  # It has the `dropped_count` of then.
        self._blocks: dict[int, Block] = {}  # The key is a position divided by BLOCK_RECORDS.
        self._tail: list[bytes] = []  # These records do not fill a block yet.
        self._decoder = cast("msgspec.msgpack.Decoder[T]", _decoder_of(cast("Hashable", kind)))
        self._block_decoder = _decoder_of(GenericAlias(tuple, (kind, ...)))

    def __del__(self) -> None:
        for block in self._blocks.values():
            BLOCKS.free(block)

    def __len__(self) -> int:
        return self._end - self.dropped_count

    def __getitem__(self, index: int) -> T:
        number, place = self._locate(index)
        block = self._blocks.get(number)
        if block is None:
            return self._decoder.decode(self._tail[place])
        return self._read(block)[place]

    def __setitem__(self, index: int, record: T) -> None:
        number, place = self._locate(index)
        block = self._blocks.get(number)
        if block is None:
            self._tail[place] = _encode(record)
            return
        records = list(self._read(block))
        records[place] = record
        self._blocks[number] = BLOCKS.write(_encode(records))
        BLOCKS.free(block)

    def __iter__(self) -> Iterator[T]:
        return self.between(0, len(self))

    def __reversed__(self) -> Iterator[T]:
        return self.between(0, len(self), is_newest_first=True)

    def between(self, start: int, stop: int, *, is_newest_first: bool = False) -> Iterator[T]:
        """The records of a range of indexes. Those that are dropped meanwhile can be left out."""
        start, stop = start + self.dropped_count, stop + self.dropped_count
        step = -1 if is_newest_first else 1
        for first in range(start - start % BLOCK_RECORDS, stop, BLOCK_RECORDS)[::step]:
            if first + BLOCK_RECORDS <= self.dropped_count:
                continue
            part = slice(max(0, start - first), stop - first)
            block = self._blocks.get(first // BLOCK_RECORDS)
            if block is None:
                yield from map(self._decoder.decode, self._tail[part][::step])
            else:
                yield from self._read(block)[part][::step]

    def append(self, record: T) -> None:
        if len(self._tail) == BLOCK_RECORDS:
            self._write_tail()
        self._tail.append(_encode(record))
        self._end += 1
        if self._most is not None and self._end - self.dropped_count > self._most:
            self.drop_oldest(1)

    def drop_oldest(self, count: int) -> None:
        first_number = self.dropped_count // BLOCK_RECORDS
        self.dropped_count += count
        for number in range(first_number, self.dropped_count // BLOCK_RECORDS):
            if number in self._blocks:
                BLOCKS.free(self._blocks.pop(number))

    def expire(self, count: int) -> None:
        """Drop the oldest records, and keep the last of them for `boundary`."""
        if count:
            self._last_expired = self.dropped_count + count, self[count - 1]
            self.drop_oldest(count)

    def boundary(self) -> T | None:
        """Return the last dropped record or else its successor, or None if none was dropped."""
        dropped_count, record = self._last_expired
        return record if dropped_count == self.dropped_count else self[0]

    def clear(self) -> None:
        if self._end > self.dropped_count:
            self.drop_oldest(len(self))

    def _read(self, block: Block) -> Sequence[T]:
        return cast("Sequence[T]", _decoded(block, self._block_decoder))

    def _write_tail(self) -> None:
        if self:  # Otherwise the tail's records have all been dropped.
            data = _encode([*map(msgspec.Raw, self._tail)])
            self._blocks[self._end // BLOCK_RECORDS - 1] = BLOCKS.write(data)
        self._tail.clear()

    def _locate(self, index: int) -> tuple[int, int]:
        position = index + (self._end if index < 0 else self.dropped_count)
        if not self.dropped_count <= position < self._end:
            raise IndexError(index)
        return divmod(position, BLOCK_RECORDS)


@cache
def _decoder_of(kind: Hashable) -> msgspec.msgpack.Decoder[object]:
    return msgspec.msgpack.Decoder(kind)


@lru_cache(maxsize=DECODED_BLOCKS_MAX)
def _decoded(block: Block, decoder: msgspec.msgpack.Decoder[object]) -> object:
    """Blocks are compared by identity, so one that reuses the same space is not confused."""
    return decoder.decode(BLOCKS.read(block))
