"""Writes and reads the attributes of an Alpaca order that the venue's orders do not have.

They are kept in the order's note, which is part of the log. They therefore survive a restart and a
failover, and are the same at every gateway. A plain order has no note.
"""

import re
from typing import Final, NamedTuple

INTENTS: Final = ("buy_to_open", "buy_to_close", "sell_to_open", "sell_to_close")
_NOTE: Final = re.compile(r"A(?:r(\d+))?(?:n([\d.]+))?(?:p([\d.]+))?(?:i([0-3]))?(x?)(m?)(g?)")


class OrderNote(NamedTuple):
    """The attributes in a note."""

    revision: int = 0  # The number of replaces so far. Each one gives the order another ID.
    notional: str | None = None
    trail_percent: str | None = None  # It is set only if the venue's order has a fixed distance.
    position_intent: str | None = None
    extended_hours: bool = False
    is_market: bool = False  # The client's market order is a limit order at the venue.
    is_gtc: bool = False  # The client's `gtc` market order is a day order at the venue.

    def text(self) -> str | None:
        """The note for the venue, or None if every attribute has its default."""
        parts = (
            f"r{self.revision}" if self.revision else "",
            f"n{self.notional}" if self.notional else "",
            f"p{self.trail_percent}" if self.trail_percent else "",
            f"i{INTENTS.index(self.position_intent)}" if self.position_intent else "",
            "x" if self.extended_hours else "",
            "m" if self.is_market else "",
            "g" if self.is_gtc else "",
        )
        return "A" + "".join(parts) if any(parts) else None


PLAIN: Final = OrderNote()


def read_note(text: str | None) -> OrderNote:
    """The attributes in a note. A note that another client has written has none."""
    match = _NOTE.fullmatch(text) if text else None
    if match is None:
        return PLAIN
    revision, notional, trail_percent, intent, *flags = match.groups()
    position_intent = INTENTS[int(intent)] if intent else None
    return OrderNote(
        int(revision or 0), notional, trail_percent, position_intent, *map(bool, flags)
    )
