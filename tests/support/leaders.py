"""The node that leads a venue of real processes, asked for until there is one.

Called by tests instead of `LocalVenue.leader`, which looks once: a node that waits for a core
answers too late, an election takes its time, and a leader that was frozen still believes in itself.
"""

import time
from collections.abc import Collection
from typing import Final, TypeVar

from oms.admin.requests import NotTheLeader
from oms.local.venue import LocalVenue
from oms.messages.link import Request

PATIENCE_S: Final = 30.0
POLL_S: Final = 0.02

_Answer = TypeVar("_Answer")


def leader_of(venue: LocalVenue, *, besides: Collection[str] = ()) -> str:
    """The node that accepts orders, as soon as one does that is none of `besides`."""
    deadline = time.monotonic() + PATIENCE_S
    while (leader := venue.leader()) is None or leader in besides:
        assert time.monotonic() < deadline, f"nobody leads: {venue.statuses()}"
        time.sleep(POLL_S)
    return leader


def ask_leader(venue: LocalVenue, request: Request, answer: type[_Answer]) -> tuple[str, _Answer]:
    """Return the leader and its answer to a request that is safe to repeat after an election."""
    deadline = time.monotonic() + PATIENCE_S
    while True:
        leader = leader_of(venue)
        try:
            return leader, venue.requests().ask(leader, request, answer, PATIENCE_S)
        except NotTheLeader:
            if time.monotonic() > deadline:
                raise
