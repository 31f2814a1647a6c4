"""Everything that one node's loop turns.

Made by the composition root (`main.py`); read by the loop and by the metrics.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from oms.messages.link import Replaced
from oms.runtime.process_log import Log
from oms.service.supervisor import Supervisor
from oms.venue.node.clocks.clock_watch import ClockWatch
from oms.venue.node.clocks.venue_clock import VenueClock
from oms.venue.node.digests import DigestWatch
from oms.venue.node.egress import Egress
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.events.outputs_fetch import OutputsFetch
from oms.venue.node.ingress import Ingress
from oms.venue.node.leases import Leases
from oms.venue.node.monitors.disk_watch import DiskWatch
from oms.venue.node.monitors.slow_syncs import SlowSyncs
from oms.venue.node.peer import Peer
from oms.venue.node.recovery.snapshots import Snapshots
from oms.venue.node.replica import Replica
from oms.venue.node.sequencer import Sequencer
from oms.venue.node.serving.requests import Requests
from oms.venue.node.status import StatusReader
from oms.venue.node.topics.feed import Feed
from oms.venue.node.trading_days import TradingDays
from oms.venue.node.wakeup import Wakeup
from oms.venue.replication.port import ReplicatedLog
from oms.wire.transport.keys import ZapHandler
from oms.wire.transport.sockets import Socket


@dataclass(frozen=True, slots=True)
class NodeParts:
    """Everything the loop turns; made by the composition root."""

    log: ReplicatedLog
    replica: Replica
    event_log: EventLog
    index: EventIndex
    sequencer: Sequencer
    leases: Leases
    digests: DigestWatch
    clock_watch: ClockWatch
    disk_watch: DiskWatch
    slow_syncs: SlowSyncs
    ingress: Ingress
    egress: Egress
    feed: Feed
    requests: Requests
    status: StatusReader
    days: TradingDays
    snapshots: Snapshots
    fetch: OutputsFetch | None  # while outputs are missing
    zap: ZapHandler
    peers: Sequence[Peer]  # the other nodes' `status|`
    join: Callable[[Replaced], Peer | None]  # a node came: its `status|`
    reconnect: Callable[[Socket], Socket]  # Closes a peer's socket, and returns its replacement.
    wakeup: Wakeup
    supervisor: Supervisor
    clock: VenueClock
    say: Log
    genesis_entries: int  # entries of a genesis that must be applied first; 0 after a snapshot
    signaled: Callable[[], frozenset[str]] = frozenset  # Processes that a test has stopped.
    bar_earlier_releases: Callable[[], None] = lambda: None  # The call can raise OSError.
    status_phase_ns: int = 0  # It keeps the nodes of one host from doing periodic work together.
