"""Remembers the latest prices that the feeds of this process have returned for each symbol.

A result such as `1.01 * bid` is a plain float, and a client has no link to the feed that returned
`bid`. `scales.py` therefore compares a float with these prices. They can only make it raise an
error, and never change what is sent.
"""

from collections.abc import Callable, Iterable
from typing import Final

_READERS: Final[dict[str, dict[object, Callable[[], Iterable[int]]]]] = {}


def note(symbol: str, kind: object, read: Callable[[], Iterable[int]]) -> None:
    """Replace the symbol's prices of one kind. `read` is called only when they are needed."""
    _READERS.setdefault(symbol, {})[kind] = read


def latest(symbol: str) -> list[int]:
    # Another thread can add a kind, so the readers are copied first.
    return [price for read in list(_READERS.get(symbol, {}).values()) for price in read()]
