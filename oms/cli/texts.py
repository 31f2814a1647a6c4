"""Makes names, times and texts of users safe for a terminal or a spreadsheet."""

import sys
from datetime import UTC, datetime
from functools import lru_cache
from typing import Final

_FORMULA: Final = ("=", "+", "-", "@", "\t", "\r", "'")  # the last: an added one can be removed


def say(text: str) -> None:
    """Print a remark to stderr: stdout has only the verb's result."""
    print(text, file=sys.stderr)


def inert(text: str) -> str:
    """A user's text for a cell that no spreadsheet takes for a formula."""
    text = plain(text)
    return f"'{text}" if text.startswith(_FORMULA) else text


def plain(text: str) -> str:
    """A user's text without control characters for the terminal."""
    return text if text.isprintable() else text.encode("unicode_escape").decode("ascii")


def utc_text(timestamp_ns: int) -> str:
    seconds, rest = divmod(timestamp_ns, 1_000_000_000)
    return f"{_second_text(seconds)}.{rest:09d}Z"


@lru_cache(maxsize=64)
def _second_text(seconds: int) -> str:
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%dT%H:%M:%S}"
