"""Describes which messages of a FIX session have reached its client, and which are carried over.

The engine keeps the delivery marks (`Marks`) between two logins, and the gateway advances them
during a login. When the session's sequence numbers restart, a CARRIED event gives new numbers to
the undelivered end of the old stream. The nodes and `oms fix log` resolve that event
(gateways/README.md, Absent clients).
"""

from typing import Final, NamedTuple

from oms.messages.event_records import pick

# The MsgType of the FIX News message that notifies a client of missing reports.
NEWS: Final = ord("B")
# After a reset, undelivered messages are renumbered from 2, because the Logon has number 1.
FIRST_CARRIED: Final = 2
_MARKS: Final = pick("confirmed", "sent", "gap_after", "gap_last")


class Marks(NamedTuple):
    """Sequence numbers that record how much of a FIX session's stream has reached its client.

    Shape: scalars.

    No message above `sent` has been sent, and none in the range (`gap_after`, `gap_last`]. The
    other messages up to `confirmed` have arrived, and the remaining ones may have.
    """

    confirmed: int = 0
    sent: int = 0
    gap_after: int = 0
    gap_last: int = 0

    def was_sent(self, number: int) -> bool:
        return number <= self.sent and not self.gap_after < number <= self.gap_last


def marks_at(data: bytes, offset: int) -> Marks:
    """Read the delivery marks from the SESSION_LOGGED_IN or CARRIED event at `offset`."""
    return Marks._make(_MARKS.unpack_from(data, offset))
