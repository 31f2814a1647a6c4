"""Sorted tables with integer keys, in which the HTTP and gRPC gateways find an account's orders."""

from collections.abc import Callable, Iterator
from typing import Final, Generic, TypeVar

_T = TypeVar("_T")

PAGE_KEYS_MAX: Final[int]

class PagedMap(Generic[_T]):
    """A sorted map in small dictionaries. Its values must not be None."""

    def __len__(self) -> int: ...
    def __iter__(self) -> Iterator[int]: ...
    def get(self, key: int) -> _T | None: ...
    def put(self, key: int, value: _T) -> None: ...
    def pop(self, key: int) -> _T | None: ...
    def beyond(self, key: int, *, is_descending: bool = False) -> Iterator[_T]:
        """The values of the higher keys, or of the lower ones, in the order of their keys."""

class SortedPairs:
    """A set of pairs of a key and a value, which are signed integers of 64 bits."""

    def __len__(self) -> int: ...
    def add(self, key: int, value: int) -> None: ...
    def discard(self, key: int, value: int) -> None: ...
    def keep_values(self, is_kept: Callable[[int], bool]) -> None: ...
    def values_of(self, key: int) -> list[int]:
        """The values of this key in ascending order."""

    def values_beyond(self, key: int, *, is_descending: bool) -> Iterator[int]:
        """The values of the higher keys, or of the lower ones, in the order of their keys."""
