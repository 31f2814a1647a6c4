"""A sorted map from integers, in small dictionaries, for the open orders of an account.

One large dictionary would stop the gateway whenever it is resized. A dictionary that has only
integers and orders is also skipped by the garbage collector, unlike a sorted list of its keys.
"""

from bisect import bisect_right
from collections.abc import Iterator
from itertools import chain
from typing import Final, Generic, TypeVar

PAGE_KEYS_MAX: Final = 1_024

_T = TypeVar("_T")


class PagedMap(Generic[_T]):
    """The map. Its values must not be None."""

    def __init__(self) -> None:
        self._pages: list[dict[int, _T]] = [{}]
        self._starts: list[int] = []  # The lowest possible key of each page except the first.

    def __len__(self) -> int:
        return sum(map(len, self._pages))

    def __iter__(self) -> Iterator[int]:
        return chain.from_iterable(map(sorted, self._pages))

    def get(self, key: int) -> _T | None:
        return self._pages[bisect_right(self._starts, key)].get(key)

    def put(self, key: int, value: _T) -> None:
        number = bisect_right(self._starts, key)
        page = self._pages[number]
        page[key] = value
        if len(page) > PAGE_KEYS_MAX:
            keys, middle = sorted(page), len(page) // 2
            halves = [{one: page[one] for one in half} for half in (keys[:middle], keys[middle:])]
            self._pages[number : number + 1] = halves
            self._starts.insert(number, keys[middle])

    def pop(self, key: int) -> _T | None:
        number = bisect_right(self._starts, key)
        page = self._pages[number]
        value = page.pop(key, None)
        if number + 1 < len(self._pages) and len(page) < PAGE_KEYS_MAX // 4:
            following = self._pages[number + 1]
            if len(page) + len(following) <= PAGE_KEYS_MAX:  # A dictionary does not shrink itself.
                following.update(page)
                del self._pages[number], self._starts[number]
        return value

    def beyond(self, key: int, *, is_descending: bool = False) -> Iterator[_T]:
        """The values of the higher keys, or of the lower ones, in the order of their keys."""
        number = bisect_right(self._starts, key)
        for page in self._pages[number::-1] if is_descending else self._pages[number:]:
            for one in sorted(page, reverse=is_descending):
                if one < key if is_descending else one > key:
                    yield page[one]
