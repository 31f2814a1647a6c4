"""Everything that one node's loop turns.

Made by the composition root (`main.py`); read by the loop and by the metrics.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from oms.messages.link import Replaced
from oms.node.clock_watch import ClockWatch
from oms.node.digests import DigestWatch
from oms.node.disk_watch import DiskWatch
from oms.node.egress import Egress
from oms.node.event_index import EventIndex
from oms.node.event_log import EventLog
from oms.node.feed import Feed
from oms.node.ingress import Ingress
from oms.node.leases import Leases
from oms.node.outputs_fetch import OutputsFetch
from oms.node.peer import Peer
from oms.node.replica import Replica
from oms.node.requests import Requests
from oms.node.sequencer import Sequencer
from oms.node.slow_syncs import SlowSyncs
from oms.node.snapshots import Snapshots
from oms.node.status import StatusReader
from oms.node.trading_days import TradingDays
from oms.node.venue_clock import VenueClock
from oms.node.wakeup import Wakeup
from oms.replication.port import ReplicatedLog
from oms.runtime.process_log import Log
from oms.service.supervisor import Supervisor
from oms.transport.keys import ZapHandler
from oms.transport.sockets import Socket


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
