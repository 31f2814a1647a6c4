"""Describes where a gateway's copy of an account's orders or fills ends.

`order_states.py` records the cutoffs. Each list compares them with its period, and then reads the
reporting database or is marked as incomplete. A cutoff can be too late, but never too early.
"""

from typing import Final, NamedTuple


class Cutoff(NamedTuple):
    """Rows up to this event and time may be missing. The gateway has all later rows."""

    event_seq: int
    time_ns: int

    def including(self, event_seq: int, time_ns: int) -> Cutoff:
        return Cutoff(max(self.event_seq, event_seq), max(self.time_ns, time_ns))


NO_CUTOFF: Final = Cutoff(-1, -1)
