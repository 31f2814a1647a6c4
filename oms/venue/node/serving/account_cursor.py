"""The cursor of the account feed, which describes what a subscriber has received.

A subscriber returns the cursor with its next request, so a node stores nothing about it. A cursor
grants no permission. Subscribers store cursors, so a later release must still read this layout.
"""

import hashlib
import struct
from functools import lru_cache
from typing import Final, NamedTuple, Self

from oms.bounds import INSTRUMENTS_MAX
from oms.messages.account_feed import AccountEvent, Holdings
from oms.venue.node.serving.queries import CannotAnswer

_LAYOUT: Final = struct.Struct("<IQQQQqIQ")
_PRIME: Final = (1 << 61) - 1


class Cursor(NamedTuple):
    """A position in the feed of one account."""

    account_id: int
    # This value identifies the log. It differs between venues, and changes with each restore from a
    # backup.
    history: int
    topic_seq: int
    event_seq: int
    # This was the last event's number when a node last compared `checksum` with the engine's state.
    checked_seq: int
    # This is the log's time when a node last compared `checksum` with the engine's state.
    checked_ns: int
    trading_date: int
    checksum: int  # This is the checksum of the cash and positions as the subscriber knows them.

    def pack(self) -> bytes:
        return _LAYOUT.pack(*self)

    @classmethod
    def unpack(cls, data: bytes, account_id: int) -> Self:
        """Decode a subscriber's cursor. Raises: CannotAnswer if it is not valid for the account."""
        if len(data) != _LAYOUT.size or _LAYOUT.unpack(data)[0] != account_id:
            raise CannotAnswer(
                f"the cursor is not valid for account {account_id}; omit it to get a snapshot"
            )
        return cls._make(_LAYOUT.unpack(data))


def checksum_of(holdings: Holdings) -> int:
    """Return a checksum of an account's cash, positions and quantity scales.

    The checksum is a weighted sum, so a fill can be added to it without knowing the holdings.
    """
    parts = {"cash": holdings.cash, "qty": holdings.positions, "scale": holdings.quantity_scales}
    terms = (_weight(part, name) * one for part in parts for name, one in parts[part].items())
    return sum(terms) % _PRIME


def checksum_after(checksum: int, events: list[AccountEvent]) -> int:
    for event in events:
        if event.position_change:
            checksum += _weight("cash", event.currency) * event.cash_change
            checksum += _weight("qty", event.symbol) * event.position_change
    return checksum % _PRIME


@lru_cache(INSTRUMENTS_MAX)
def _weight(part: str, name: str) -> int:
    return int.from_bytes(hashlib.blake2b(f"{part} {name}".encode(), digest_size=8).digest())
