"""Describes which messages of a FIX session have reached its client, and which are carried over.

The engine keeps the marks between two logins, and the gateway advances them during a login. When
the session's numbers restart, a CARRIED event gives new numbers to the undelivered end of the old
stream. The nodes and `oms fix log` resolve that event (gateways/README.md, Absent clients).
"""

from typing import Final, NamedTuple

from oms.messages.event_records import pick

NEWS: Final = ord("B")  # The type of the SESSION_MESSAGE which states that reports are missing.
FIRST_CARRIED: Final = 2  # The number of the first carried message, which follows the Logon.
_MARKS: Final = pick("confirmed", "sent", "gap_after", "gap_last")


class Marks(NamedTuple):
    """Sequence numbers that divide a stream. Shape: scalars.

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
    """Read the marks of a SESSION_LOGGED_IN or CARRIED event."""
    return Marks._make(_MARKS.unpack_from(data, offset))
