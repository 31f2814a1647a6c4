"""A `RecordLog` whose records can also be found by a number, such as an order ID or a hash.

The index consists of arrays, which need 24 bytes for each record. They contain no objects for the
garbage collector to visit, and are never rehashed.
"""

from array import array
from bisect import bisect_left
from collections.abc import Callable, Iterator, Sequence
from typing import Final

from oms.gateways.api.storage.record_log import RecordLog
from oms.wire.sorted_tables import SortedPairs

# A removed record keeps its place until it is the oldest one, up to this multiple of `most`.
_PLACES_PER_RECORD: Final = 4
_KEYS_DROPPED_AT_ONCE: Final = 64  # Each removal from the front of an array moves all other keys.


class KeyedLog[T]:
    """The newest `most` records. A record keeps its position, and several can have one key."""

    def __init__(self, kind: type[T], most: int | None = None) -> None:
        self._most = most
        self._records = RecordLog(kind)
        self._keys = array("q")  # The key of each record from the position `_keys_from` on.
        self._keys_from = 0
        self._index = SortedPairs()  # The keys and positions of the records that are not removed.

    def __len__(self) -> int:
        return len(self._index)

    def __getitem__(self, position: int) -> T:
        return self._records[position - self._records.dropped_count]

    def __setitem__(self, position: int, record: T) -> None:
        self._records[position - self._records.dropped_count] = record

    def positions(self, key: int) -> Sequence[int]:
        """The positions of the records with this key, the oldest first."""
        return self._index.values_of(key)

    def find(self, key: int) -> list[T]:
        return [self[position] for position in self._index.values_of(key)]

    def beyond(self, key: int, *, is_descending: bool) -> Iterator[T]:
        """The records with higher keys, or with lower ones, in the order of their keys.

        Records that are appended or dropped during the iteration are left out.
        """
        positions = self._index.values_beyond(key, is_descending=is_descending)
        return (self[one] for one in positions if one >= self._records.dropped_count)

    @property
    def end(self) -> int:
        """The position of the next record."""
        return self._keys_from + len(self._keys)

    def newest_first(self, from_position: int = 0) -> Iterator[T]:
        for position in reversed(range(max(from_position, self._records.dropped_count), self.end)):
            if self._is_kept(position):
                yield self[position]

    def append(self, key: int, record: T) -> None:
        self._index.add(key, self._keys_from + len(self._keys))
        self._keys.append(key)
        self._records.append(record)
        most, kept = self._most, self._index
        while most and (len(kept) > most or len(self._records) > most * _PLACES_PER_RECORD):
            self.drop_oldest()

    def remove(self, key: int, position: int) -> None:
        self._index.discard(key, position)

    def oldest(self) -> T | None:
        """The record in the oldest place, or None if it has been removed."""
        return self._records[0] if self._is_kept(self._records.dropped_count) else None

    def _is_kept(self, position: int) -> bool:
        return position in self.positions(self._keys[position - self._keys_from])

    def boundary(self) -> T | None:
        return self._records.boundary()

    def drop_oldest(self) -> None:
        position = self._records.dropped_count
        self._index.discard(self._keys[position - self._keys_from], position)
        self._records.drop_oldest(1)
        if position - self._keys_from >= _KEYS_DROPPED_AT_ONCE:
            self._drop_keys()

    def _drop_keys(self) -> None:
        del self._keys[: self._records.dropped_count - self._keys_from]
        self._keys_from = self._records.dropped_count

    def drop_until(self, is_recent: Callable[[T], bool]) -> None:
        """Drop the records before the first recent one. All later ones must be recent too."""
        if self._records and not is_recent(self._records[0]):
            count = bisect_left(self._records, 1, key=is_recent)
            self._records.expire(count)
            self._drop_keys()
            first = self._records.dropped_count
            self._index.keep_values(lambda position: position >= first)
