"""One replica with its outputs, over fake sockets and a memory log: everything but the loop.

Used by the tests of egress, feed, queries, requests and replica.
"""

import io
from pathlib import Path

from oms.bounds import CLOCK_STEP_LIMIT_S, ELECTION_TIMEOUT_MS
from oms.messages.commands import Command
from oms.messages.event_records import Event, unpack_events
from oms.messages.packing import pack_batch
from oms.reference.engine import Engine
from oms.runtime.process_log import Log
from oms.venue.node.clocks.clock import Clock
from oms.venue.node.clocks.clock_watch import ClockWatch
from oms.venue.node.clocks.venue_clock import VenueClock
from oms.venue.node.digests import DigestWatch, Scrub
from oms.venue.node.egress import Egress
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.leases import Leases
from oms.venue.node.monitors.disk_watch import DiskWatch
from oms.venue.node.monitors.slow_requests import SlowRequests
from oms.venue.node.recovery import poison
from oms.venue.node.recovery.snapshots import Snapshots
from oms.venue.node.replica import Replica
from oms.venue.node.sequencer import Sequencer
from oms.venue.node.serving.host_requests import HostRequests
from oms.venue.node.serving.queries import Queries
from oms.venue.node.serving.requests import Requests
from oms.venue.node.serving.standby_gateways import StandbyGateways
from oms.venue.node.status import StatusReader
from oms.venue.node.symbols import Symbols
from oms.venue.node.topics.feed import Feed
from oms.venue.node.trading_days import TradingDays
from oms.venue.plane.histogram import Histogram
from oms.wire import frames
from oms.wire.frames import Header
from oms.wire.transport import topics
from tests.support.node_parts import CLUSTER_ID, NOW_NS, FakeSocket, MemoryLog, genesis, silent_log


class OneReplica:
    """A leader after the genesis; nothing is published of that, as after a restart."""

    def __init__(
        self, folder: Path, engine: Engine | None = None, clock: Clock | None = None
    ) -> None:
        host_clock = clock or Clock()
        self.engine = engine or Engine()
        self.event_log = EventLog(folder / "events.log")
        self.index = EventIndex(self.event_log)
        self.pub, self.feed_socket, self.router = FakeSocket(), FakeSocket(), FakeSocket()
        self.symbols = Symbols(self.engine)
        self.feed = Feed(self.feed_socket.as_socket, self.index, self.symbols, silent_log())
        self.egress = Egress(self.pub.as_socket, self.feed)
        self.sequencer = Sequencer(self.engine, [])
        self.digests = DigestWatch(3)
        self.said = io.StringIO()
        self.say = Log("n1", self.said)
        self.guard = poison.open_guard(
            folder, engine=self.engine, cluster_id=CLUSTER_ID, node_id="n1", say=self.say
        )
        self.scrub = Scrub(self.engine, self.digests)
        (folder / "snapshots").mkdir(exist_ok=True)
        self.snapshots = Snapshots(
            folder / "snapshots",
            engine=self.engine,
            event_log=self.event_log,
            cluster_id=CLUSTER_ID,
            turn=0,
            node_count=3,
            say=self.say,
        )
        self.days = TradingDays(
            folder,
            engine=self.engine,
            event_log=self.event_log,
            index=self.index,
            snapshots=self.snapshots,
            say=self.say,
        )
        venue_clock = VenueClock(host_clock, CLOCK_STEP_LIMIT_S * 1_000_000_000, self.say)
        self.syncs = Histogram()
        self.slow = SlowRequests(host_clock.monotonic_ns, self.say)
        self.status = StatusReader(
            node_id="n1",
            engine=self.engine,
            event_log=self.event_log,
            index=self.index,
            days=self.days,
            clock=venue_clock,
            clock_watch=ClockWatch(1),
            disk_watch=DiskWatch(self.syncs),
            cluster_id=CLUSTER_ID,
            durability="disk",
            scrub=self.scrub,
            skip_orders=self.guard.order_count,
            say=self.say,
        )
        self.queries = Queries(
            engine=self.engine,
            event_log=self.event_log,
            index=self.index,
            symbols=self.symbols,
            status=self.status.status,
            digest_at=self.digests.at,
            is_left_out=lambda *_: False,
            damaged_days=self.days.old_days.damaged,
        )
        self.leases = Leases()
        self.requests = Requests(
            self.router.as_socket,
            queries=self.queries,
            sequencer=self.sequencer,
            leases=self.leases,
            standby=StandbyGateways(self.egress, self.leases, venue_clock),
            host=HostRequests(self.status, self._measure_sync, ELECTION_TIMEOUT_MS, folder),
            slow=self.slow,
            not_leader=self.status.not_leader,
            say=silent_log(),
            is_test_venue=True,
        )
        self.replica = Replica(
            engine=self.engine,
            event_log=self.event_log,
            egress=self.egress,
            sequencer=self.sequencer,
            digests=self.digests,
            scrub=self.scrub,
            guard=self.guard,
            days=self.days,
            clock=host_clock,
            say=self.say,
            on_submits_applied=self.requests.on_submits_applied,
            on_slow_entry=self.slow.note_entry,
        )
        venue_clock.on_correction = self.replica.correct_clock
        self.log = MemoryLog(self.replica.on_commit, self.replica.on_skip)
        for entry in genesis():
            self.log.propose(entry)
        self.log.tick()
        self.now_ns = NOW_NS

    def _measure_sync(self):
        return self.log.measure_sync()

    def lead(self) -> None:
        """Become leader and drop what is published at that moment."""
        self.egress.lead(term=3)
        self.requests.is_accepting = True
        self.take()

    def apply(self, *commands: Command) -> list[Event]:
        """Commit one entry and publish its events."""
        before = self.event_log.event_seq
        self.now_ns += 1_000
        self.log.propose(pack_batch(self.now_ns, list(commands)))
        self.log.tick()
        self.egress.flush(self.now_ns)
        return unpack_events(self.event_log.read(before + 1, 1 << 20))

    def run(self) -> None:
        """Propose and commit what the sequencer holds."""
        self.now_ns += 1_000
        self.sequencer.run(self.log, self.now_ns)
        self.log.tick()
        self.egress.flush(self.now_ns)

    def subscribe(self, *names: bytes, on: bool = True, by: str | None = "1") -> None:
        """What a subscriber's socket sends; `by` None: as libzmq reports one that has ended."""
        self.feed_socket.connection = by
        for name in names:
            self.feed_socket.incoming.append([(b"\1" if on else b"\0") + name])
        self.feed.on_readable()

    def heartbeats(self) -> list[tuple[bytes, Header]]:
        """What is due, all of it."""
        while self.feed.has_heartbeats:
            self.egress.send_heartbeats(self.now_ns)
        return self.take()

    def take(self) -> list[tuple[bytes, Header]]:
        """Topic and header of what went out on the feed since the last look."""
        return [(topic, frames.unpack(frame)[0]) for topic, frame in self.feed_socket.take()]

    def take_frames(self, topic: bytes) -> list[bytes]:
        """Whole frames of one topic."""
        return [frame for name, frame in self.feed_socket.take() if name == topic]

    def take_engine(self) -> list[tuple[Header, bytes]]:
        """Engine frames published since the last look."""
        return [frames.unpack(frame) for topic, frame in self.pub.take() if topic == topics.ENGINE]

    def close(self) -> None:
        """Close the files."""
        self.event_log.close()
        self.guard.close()
