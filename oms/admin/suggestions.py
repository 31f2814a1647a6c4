"""Suggests existing names for one that was not found."""

from collections.abc import Iterable
from difflib import get_close_matches
from typing import Final

_NAMES_SHOWN: Final = 20


def there_are(names: Iterable[str], wanted: str) -> str:
    """List existing names for a wrong one: the most similar, and of the others only some."""
    known = list(names)
    more = len(known) - _NAMES_SHOWN
    listed = ", ".join(known[:_NAMES_SHOWN]) + (f" and {more:,} others" if more > 0 else "")
    by_capitals = {name.upper(): name for name in known}
    alike = get_close_matches(wanted.upper(), by_capitals, n=1)
    return f"available: {listed or 'none'}" + "".join(
        f"; did you mean {by_capitals[x]}?" for x in alike
    )
