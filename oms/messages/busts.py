"""Defines the flags and notes that report what a bust could not correct.

The ADMIN_APPLIED of a bust has these bits in its `price`. They are 0 before rule version 11. The
compiled engine declares the same values in `oms/_core/trading/bust_replay.pxd`.
"""

from enum import IntFlag
from typing import Final

from oms.bounds import BUST_REPLAY_MAX
from oms.messages.enums import CommandKind, EventKind
from oms.messages.event_records import Event

# ITCH order numbers from this one on belong to no order. Each is this number plus a match number,
# and only carries the quantity of a busted auction trade. A double represents them exactly.
STAND_IN_ORDERS: Final = 1 << 52


class Uncorrected(IntFlag):
    """Why costs, profits or daily losses after a bust may differ from those without the trade."""

    # More than BUST_REPLAY_MAX trades and movements have followed the busted trade, or the trade
    # predates rule version 9. From version 15 on, a bust that cannot be replayed is rejected.
    TOO_OLD = 1
    UNRECORDED_CHANGE = 2  # A position has changed in a way that the engine has not recorded.
    UNRECORDED_SETTING = 4  # The engine has not recorded how the daily loss was measured.


_NOTES: Final = {
    Uncorrected.TOO_OLD: (
        "not corrected: the cost, realized profit and daily loss of the buyer, the seller and the"
        " recipients of their transfers; the bust was booked as an opposite trade, because more"
        f" than {BUST_REPLAY_MAX:,} trades and movements have followed the trade, or because it"
        " was made before rule version 9"
    ),
    Uncorrected.UNRECORDED_CHANGE: (
        "not corrected: the cost that a later deposit, withdrawal or transfer has moved before rule"
        " version 11, or that a later opposite trade has booked; check the cost, realized profit"
        " and daily loss of the buyer, the seller and the recipients of their transfers"
    ),
    Uncorrected.UNRECORDED_SETTING: (
        "not corrected: the daily loss of an account whose day_loss_from_close has changed since a"
        " trade that was made before rule version 11"
    ),
}


def uncorrected_notes(answer: Event) -> tuple[str, ...]:
    """Return a note for each thing that a bust has left uncorrected. Other events have none."""
    if answer.kind != EventKind.ADMIN_APPLIED or answer.qty != CommandKind.BUST_TRADE:
        return ()
    return tuple(note for bit, note in _NOTES.items() if answer.price & bit)
