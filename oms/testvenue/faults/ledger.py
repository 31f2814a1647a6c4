"""Records which faults still wait, how often each has happened, and the progress of each rate.

This ledger lives in memory and serves an in-process market. The gateways of a test venue share
`oms/testvenue/faults/files.py`, which has the same methods. Whether a fault at a rate happens
depends only on the request for it and on the number of chances that it has had, and never on the
time.
"""

import hashlib
from collections import Counter

from oms.testvenue.faults.kinds import FaultRequest, Target


class Ledger:
    """The record of one queue of faults. A fault at a rate must have a unique ticket."""

    def __init__(self) -> None:
        self.ended_unused: list[
            FaultRequest
        ] = []  # These rates were ended before they ever happened.
        self._chances: Counter[str] = Counter()  # The key is the ticket.
        self._happened: Counter[tuple[str, str]] = Counter()  # The key is the name and the fault.
        self._used_tickets: set[str] = set()

    def has(self, request: FaultRequest) -> bool:
        """Whether the fault can still happen."""
        del request
        return True

    def remove(self, request: FaultRequest) -> bool:
        """Remove a fault. Only the one caller that receives True may let it happen."""
        del request
        return True

    def order_of(self, request: FaultRequest) -> Target | None:
        """The most recent names that anybody has noted for the fault's order."""
        return request.order

    def note_order(self, request: FaultRequest, order: Target) -> None:
        """Record the names of the fault's order for the other gateways."""
        del request, order

    def cancel(self, request: FaultRequest) -> None:
        """Remove a fault that is no longer wanted. A rate that never happened is remembered."""
        if request.rate and not self.has_happened(request):
            self.ended_unused.append(request)

    def count_chance(self, request: FaultRequest) -> int:
        """Count a chance for a fault at a rate to happen. Returns its number, starting at 1."""
        self._chances[request.ticket] += 1
        return self._chances[request.ticket]

    def record(self, request: FaultRequest) -> None:
        """Record that a fault happens. This must precede its effect, which a test may wait for."""
        self._happened[request.user, request.fault] += 1
        self._used_tickets.add(request.ticket)

    def has_happened(self, request: FaultRequest) -> bool:
        """Whether a fault at a rate has happened at least once."""
        return request.ticket in self._used_tickets

    def counts(self) -> Counter[tuple[str, str]]:
        """How often the faults have happened, by the name that they were requested for and kind."""
        return self._happened


def is_hit(request: FaultRequest, chance: int) -> bool:
    """Whether a fault at a rate happens at the chance with this number.

    A hash gives the same result in every process and version of Python. It includes the fault, so
    that different faults with the same seed are independent.
    """
    digest = hashlib.sha256(
        f"{request.seed} {request.fault} {request.of} {chance}".encode()
    ).digest()
    return int.from_bytes(digest[:6], "big") < request.rate * (1 << 48)
