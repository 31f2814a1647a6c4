"""Sorted tables with integer keys, in which the HTTP and gRPC gateways find an account's orders."""

from collections.abc import Callable, Iterator
from typing import Final

PAGE_KEYS_MAX: Final[int]

class PagedMap[T]:
    """A sorted map that is stored as many small dictionaries. Its values must not be None."""

    def __len__(self) -> int: ...
    def __iter__(self) -> Iterator[int]: ...
    def get(self, key: int) -> T | None: ...
    def put(self, key: int, value: T) -> None: ...
    def pop(self, key: int) -> T | None: ...
    def beyond(self, key: int, *, is_descending: bool = False) -> Iterator[T]:
        """Yield the values of the keys above `key`, ascending, or of those below it, descending."""

class SortedPairs:
    """A sorted set of (key, value) pairs, both of which are signed 64-bit integers."""

    def __len__(self) -> int: ...
    def add(self, key: int, value: int) -> None: ...
    def discard(self, key: int, value: int) -> None: ...
    def keep_values(self, is_kept: Callable[[int], bool]) -> None: ...
    def values_of(self, key: int) -> list[int]:
        """The values of this key in ascending order."""

    def values_beyond(self, key: int, *, is_descending: bool) -> Iterator[int]:
        """Yield the values of the keys above `key`, ascending, or of those below it, descending."""
