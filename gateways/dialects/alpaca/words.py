"""The words, IDs and times of Alpaca's dialect.

All files of that dialect use this module, which is pure. A test checks that every order type, time
in force and status of the venue has a word.
"""

from datetime import UTC, datetime
from typing import Final
from uuid import UUID

from oms.gateways.api.problems import Refusal
from oms.gateways.dialects import queries
from oms.gateways.dialects.table import read_words

WORDS: Final = read_words("alpaca")


def uuid_of(kind: int, number: int) -> str:
    """The UUID for a number of ours: kind 1 orders, 2 instruments, 3 accounts, 4 executions."""
    return str(UUID(int=kind << 64 | number))


def execution_id(exec_id: str) -> str:
    return uuid_of(4, int(exec_id.replace("-", "")))


def asset_id(symbol: str) -> str:
    return uuid_of(2, int.from_bytes(symbol.encode()))


def time_ms(text: str | None, *, is_end: bool = False) -> int:
    """Since 1970, of a time, or of a day's beginning or end; 0 without `text`. Raises: Refusal."""
    try:
        found = datetime.fromisoformat(text or "1970-01-01")
    except ValueError:
        raise Refusal("MALFORMED", f"{text!r} is not a time like 2026-03-02T09:30:00Z") from None
    rest_ms = queries.DAY_MS - 1 if is_end and text and len(text) == len("2026-03-02") else 0
    return int((found if found.tzinfo else found.replace(tzinfo=UTC)).timestamp() * 1_000) + rest_ms
