"""Decides how often a gateway does its periodic work. README.md lists the checks that depend on it.

An alert gateway ticks every TICK_NS, and receives every status of every node. A relaxed gateway
ticks once after each status of the leader, and receives only the sparse statuses of the followers.
While the gateway has neither commands nor events, it ticks only after every fourth status. Any sign
of trouble makes the gateway alert, so that relaxing never delays the detection of a failure. The
I/O is in the wires, the clock and `schedule`.
"""

from collections.abc import Callable
from typing import Final

from oms.bounds import GATEWAY_LEASE_NS, IDLE_AFTER_NS, SPARSE_OVERDUE_NS, STATUS_PERIOD_NS
from oms.venue.link.asker import Wires
from oms.venue.link.events import Clock, VenueEvents
from oms.wire.transport import topics

TICK_NS: Final = 50_000_000
DELAYS_NS: Final = range(5_000_000, TICK_NS, 1_000_000)
# A gateway slows its periodic work after this long without a reason to tick at the full rate.
ALERT_NS: Final = 1_000_000_000
LEADER_OVERDUE_NS: Final = STATUS_PERIOD_NS + 10_000_000
IDLE_TICK_NS: Final = 4 * STATUS_PERIOD_NS

assert IDLE_TICK_NS * 5 <= GATEWAY_LEASE_NS, "an idle gateway's lease survives four lost heartbeats"


class Pace:
    """Decides how often a gateway ticks, and which node statuses it subscribes to.

    The owner sets the callback `schedule`, which moves the next tick to the given number of
    nanoseconds from now.
    """

    def __init__(
        self,
        events: VenueEvents,
        wires: Wires,
        clock: Clock,
        gateway_id: int,
        has_commands: Callable[[], bool],
    ) -> None:
        """`has_commands` returns whether any command was sent since the last heartbeat."""
        self.schedule: Callable[[int], None] = lambda _wait_ns: None
        self.is_relaxed = False
        self._events = events
        self._wires = wires
        self._clock = clock
        # The leader's status wakes all gateways at once, so each gateway ticks after a delay of its
        # own.
        self._delay_ns = DELAYS_NS[gateway_id % len(DELAYS_NS)]
        self._alert_until_ns = clock.monotonic_ns() + ALERT_NS
        self._has_commands = has_commands
        # This is the number of the last event, as of the leader's previous status.
        self._event_seq = 0
        self._idle_from_ns = 0
        self._ticked_ns = 0
        # This is when each node's last sparse (low-rate) status arrived. The gateway subscribes to
        # every status of a silent node, so that the node is noticed as soon as it returns.
        self._sparse_heard_ns: dict[str, int] = {}
        # The gateway subscribes to only the sparse (low-rate) statuses of these nodes.
        self._sparse_ids: set[str] = set()
        events.on_status = self._note_status
        events.asker.on_asked = self.alert

    def alert(self) -> None:
        """Tick at the full rate and receive every status, for at least ALERT_NS."""
        self._alert_until_ns = self._clock.monotonic_ns() + ALERT_NS
        if self.is_relaxed:
            self.is_relaxed = False
            self._subscribe(sparse_ids=set())
            self.schedule(0)

    def _note_status(self, node_id: str, topic: bytes) -> None:
        if topic == topics.SPARSE_STATUS:
            self._sparse_heard_ns[node_id] = self._clock.monotonic_ns()
        elif node_id == self._events.leader.leader_id:
            self._note_leader(node_id, self._clock.monotonic_ns())

    def _note_leader(self, leader_id: str, now_ns: int) -> None:
        event_seq = self._events.leader.event_seqs[leader_id]
        if event_seq != self._event_seq or self._has_commands():
            self._event_seq, self._idle_from_ns = event_seq, now_ns + IDLE_AFTER_NS
        if not self.is_relaxed:
            return
        # Half a period of tolerance keeps the jitter of the statuses from skipping a tick.
        tick_due_ns = self._ticked_ns - self._delay_ns + IDLE_TICK_NS - STATUS_PERIOD_NS // 2
        may_skip = self._idle_from_ns <= now_ns < tick_due_ns
        self.schedule(LEADER_OVERDUE_NS if may_skip else self._delay_ns)
        self._events.fetch_lost_tail(leader_id)

    def tick(self, now_ns: int) -> int:
        """End a tick of the gateway, and return the nanoseconds until the next one."""
        events, self._ticked_ns = self._events, now_ns
        leader_id = events.leader.leader_id
        left_ns = events.leader_heard_ns + LEADER_OVERDUE_NS - now_ns
        is_overdue = leader_id is None or left_ns <= 0
        if is_overdue and self.is_relaxed:
            events.ask_followers_for_tail()
        if is_overdue or events.asker.is_waiting:
            self.alert()
        if now_ns < self._alert_until_ns:
            return TICK_NS
        self.is_relaxed = True
        sparse_ids = {
            node_id
            for node_id, heard_ns in self._sparse_heard_ns.items()
            if node_id != leader_id and now_ns - heard_ns < SPARSE_OVERDUE_NS
        }
        if sparse_ids != self._sparse_ids:
            self._subscribe(sparse_ids)
        return left_ns

    def _subscribe(self, sparse_ids: set[str]) -> None:
        for node_id in sorted(sparse_ids ^ self._sparse_ids):
            self._wires.receive_statuses(node_id, is_sparse=node_id in sparse_ids)
        self._sparse_ids = sparse_ids
