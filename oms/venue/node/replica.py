"""Committed entries -> engine -> event log -> egress: this node's copy of the state.

Called by the replicated log from inside its tick, in log order. Promises: each entry is applied
once, in order, and nothing else ever touches the engine; nothing is done per event.
"""

from collections.abc import Callable
from dataclasses import dataclass

from oms.messages.directory_parts import Also, RowSelection
from oms.runtime.process_log import Log
from oms.venue.node.clocks.clock import Clock
from oms.venue.node.digests import DigestWatch, Scrub
from oms.venue.node.egress import Egress
from oms.venue.node.engine import Engine
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.recovery.poison import EntryGuard
from oms.venue.node.sequencer import Sequencer
from oms.venue.node.trading_days import TradingDays
from oms.venue.node.trips import Trips
from oms.venue.plane.node import ReplicaBase

OnSubmitsApplied = Callable[[list[int], bytes], None]  # tokens, the entry's events
OnSlowEntry = Callable[[int, bytes, int], None]  # log index, entry, nanoseconds


@dataclass(kw_only=True, eq=False)
class Replica(ReplicaBase):
    """Applies entries; the log's two callbacks are its methods."""

    engine: Engine
    event_log: EventLog
    egress: Egress
    sequencer: Sequencer
    digests: DigestWatch
    scrub: Scrub
    guard: EntryGuard
    days: TradingDays
    clock: Clock
    say: Log
    on_submits_applied: OnSubmitsApplied
    on_slow_entry: OnSlowEntry

    def __post_init__(self) -> None:
        self.entries_applied = 0  # since the start of this process
        self._prepare()
        self.trips = Trips(self.say)
        self.tally.on_trip = self.trips.note

    def on_skip(self, log_index: int) -> None:
        """The log's own entry: nothing for the engine."""
        if log_index > self.engine.applied_index:
            self.engine.skip_to(log_index)
            self._note_digests(log_index)

    def gateways(self) -> list[int]:
        """Gateways through which a session is logged in, in order.

        Number 0 is an administrator at a node's ROUTER: nobody's heartbeat, hence no lease.
        """
        sessions = self.engine.directory_part(RowSelection(also=Also.ALL_SESSIONS)).sessions
        return sorted({item.gateway_id for item in sessions if item.is_logged_in} - {0})
