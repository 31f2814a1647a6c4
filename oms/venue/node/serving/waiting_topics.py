"""Decides when a node serves each pending request of a subscriber with a feed key.

login_requests.py calls this module. A request for which there is no new message is parked, and
costs nothing until its topic has an event. The request is then served at once, unless the topic is
busy. Requests for busy topics and for past messages are served in rounds, so that orders go first.
"""

from collections import deque
from dataclasses import dataclass
from typing import Final

from oms.bounds import STATUS_PERIOD_NS
from oms.messages import link
from oms.venue.node.serving.replies import Asker
from oms.venue.plane.node import TopicWatch

# Requests for busy topics and past messages are served in rounds that are this far apart.
NEWS_PERIOD_NS: Final = 5_000_000
# A quiet topic's requests are served at once up to this many times in a row. The topic regains one
# such time in each NEWS_PERIOD_NS.
PROMPT_BURST: Final = 4


@dataclass(slots=True, eq=False)
class Pending:
    """A feed subscriber's long-poll request that has no response yet."""

    asker: Asker
    key: bytes
    name: str  # A connection has at most one pending request with each name.
    request: link.FollowTopic | link.FollowAccount
    until_ns: int
    # While the request is parked, this is its account's ID or its instrument's negated ID.
    # Otherwise it is 0.
    owner: int = 0


class WaitingTopics:
    """Schedules the pending requests of feed subscribers.

    Each request is parked until its topic has an event, or waits for the next round, or is due.
    """

    def __init__(self) -> None:
        self._parked: dict[int, list[Pending]] = {}
        self._next_round: list[Pending] = []
        self.due: deque[Pending] = deque()
        self.watch = TopicWatch(self._parked)
        # This is when each topic has regained all PROMPT_BURST of its immediate responses.
        self._quiet_at_ns: dict[int, int] = {}
        self._round_due_ns = 0
        self._sweep_due_ns = 0

    def park(self, pending: Pending, owner: int) -> None:
        pending.owner = owner
        self._parked.setdefault(owner, []).append(pending)

    def defer(self, pending: Pending) -> None:
        self._next_round.append(pending)

    def unpark(self, pending: Pending) -> None:
        """If the request waits for an event of its topic, serve it in the next round instead."""
        if pending.owner:
            self._parked[pending.owner].remove(pending)
            if not self._parked[pending.owner]:
                del self._parked[pending.owner]
            pending.owner = 0
            self.defer(pending)

    def unpark_all(self) -> None:
        for owner in list(self._parked):
            self._next_round += self._take(owner)

    def wait_ns(self, now_ns: int) -> int:
        """Return how long there is nothing to do, unless an event or a request arrives."""
        if self.due or self.watch.has_news():
            return 0
        return max(0, self._round_due_ns - now_ns) if self._next_round else STATUS_PERIOD_NS

    def advance(self, now_ns: int) -> None:
        """Move the requests whose time has come to `due`."""
        if self.watch.has_news():
            self._wake(now_ns)
        if now_ns >= self._sweep_due_ns:
            self._sweep_due_ns = now_ns + STATUS_PERIOD_NS
            for parked in list(self._parked.values()):
                for pending in [one for one in parked if now_ns >= one.until_ns]:
                    self.unpark(pending)
        if self._next_round and now_ns >= self._round_due_ns:
            self._round_due_ns = now_ns + NEWS_PERIOD_NS
            self.due += self._next_round
            self._next_round.clear()

    def _wake(self, now_ns: int) -> None:
        for owner in sorted(self.watch.news):
            quiet_at_ns = max(self._quiet_at_ns.get(owner, 0), now_ns) + NEWS_PERIOD_NS
            if quiet_at_ns - now_ns <= PROMPT_BURST * NEWS_PERIOD_NS:
                self._quiet_at_ns[owner] = quiet_at_ns
                self.due += self._take(owner)
            else:
                self._next_round += self._take(owner)
        self.watch.news.clear()
        # After an administrative command, permissions or holdings may have changed.
        if self.watch.has_admin_news:
            self.watch.has_admin_news = False
            self.unpark_all()

    def _take(self, owner: int) -> list[Pending]:
        taken = self._parked.pop(owner, [])
        for pending in taken:
            pending.owner = 0
        return taken
