"""A node's loop with everything around it: fake sockets, a clock that the test moves, a memory log.

Used by tests/unit/venue/node/loop.
"""

from pathlib import Path
from typing import cast

import msgspec

from oms.messages import link
from oms.messages.commands import Command
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_events
from oms.service.supervisor import Supervisor
from oms.venue.node.clocks.clock import Clock
from oms.venue.node.clocks.clock_watch import ClockWatch
from oms.venue.node.ingress import Ingress
from oms.venue.node.loop import Loop
from oms.venue.node.monitors.slow_syncs import SlowSyncs
from oms.venue.node.parts import NodeParts
from oms.venue.node.peer import Peer
from oms.venue.node.wakeup import Wakeup
from oms.wire import frames
from oms.wire.frames import FrameKind
from oms.wire.transport import topics
from oms.wire.transport.connections import Connections
from oms.wire.transport.keys import ZapHandler
from tests.support.node_parts import GATEWAY, NOW_NS, FakeSocket, silent_log
from tests.support.node_replica import OneReplica

encode = msgspec.msgpack.Encoder().encode


class FakeClock(Clock):
    """Stands until it is moved."""

    def __init__(self) -> None:
        self.elapsed_ns = 0
        self.wrong_ns = 0
        self.suspended_ns = 0

    def now_ns(self) -> int:
        """Wall time."""
        return NOW_NS + self.boottime_ns() + self.wrong_ns

    def monotonic_ns(self) -> int:
        """Time since some start."""
        return self.elapsed_ns

    def boottime_ns(self) -> int:
        return self.elapsed_ns + self.suspended_ns


class FakePoller:
    """The loop's poller over fake sockets; it never sleeps."""

    def __init__(self) -> None:
        self.sources: dict[FakeSocket | int, int] = {}

    def __contains__(self, source: FakeSocket | int) -> bool:
        return source in self.sources

    def register(self, source: FakeSocket | int, flags: int) -> None:
        """Poll it."""
        self.sources[source] = flags

    def unregister(self, source: FakeSocket | int) -> None:
        """Poll it no more."""
        del self.sources[source]

    def sent(self) -> None:
        """Lists need not be asked again."""

    def drained(self, socket: FakeSocket) -> None:
        """Nor these."""
        assert not socket.incoming

    def poll(self, timeout_ms: int) -> list[tuple[FakeSocket | int, int]]:
        """What has something to read."""
        assert timeout_ms >= 0
        return [
            (source, flags)
            for source, flags in self.sources.items()
            if isinstance(source, FakeSocket) and source.incoming
        ]


class FakeZap:
    """No connection asks to be let in."""

    def __init__(self) -> None:
        self.socket = FakeSocket()
        self.places: dict[str, Connections] = {}

    def disconnect_withdrawn(self) -> None:
        """No key has a connection."""

    def on_readable(self) -> None:
        """Never called."""
        raise AssertionError


class HeardSupervisor(Supervisor):
    """Keeps what it would report to systemd."""

    def __init__(self) -> None:
        super().__init__({"WATCHDOG_USEC": "400000"})
        self.heard: list[str] = []

    def _send_to_systemd(self, *lines: str, wait_s: float = 0) -> bool:  # noqa: ARG002
        self.heard += lines
        return True

    def take(self) -> list[str]:
        """What was reported since the last look."""
        taken, self.heard = self.heard, []
        return taken


class Bench:
    """A loop with everything around it."""

    def __init__(self, folder: Path, genesis_entries: int = 1, node_count: int = 1) -> None:
        self.clock = FakeClock()
        self.one = one = OneReplica(folder, clock=self.clock)
        self.log, self.wakeup = one.log, Wakeup()
        self.pull, self.peer, self.zap = FakeSocket(), FakeSocket(), FakeZap()
        self.peers_wrong_ns = 0
        self.supervisor = HeardSupervisor()
        self.leases = one.leases
        self.clock_watch = ClockWatch(node_count)
        self.loop = Loop(
            NodeParts(
                log=one.log,
                slow_syncs=SlowSyncs(lambda: 0, 300, one.say),
                replica=one.replica,
                event_log=one.event_log,
                index=one.index,
                sequencer=one.sequencer,
                leases=self.leases,
                digests=one.digests,
                clock_watch=self.clock_watch,
                disk_watch=one.status.disk_watch,
                ingress=Ingress(self.pull.as_socket, one.sequencer, self.leases, silent_log()),
                egress=one.egress,
                feed=one.feed,
                requests=one.requests,
                status=one.status,
                days=one.days,
                snapshots=one.snapshots,
                fetch=None,
                zap=cast("ZapHandler", self.zap),
                peers=[Peer("n2", self.peer.as_socket)],
                reconnect=lambda socket: socket,
                join=lambda _: None,
                wakeup=self.wakeup,
                supervisor=self.supervisor,
                clock=one.status.clock,
                say=silent_log(),
                genesis_entries=genesis_entries,
            )
        )

    def turn(self, count: int = 1) -> None:
        """Let the loop turn."""
        for _ in range(count):
            self.loop._turn()

    def push(self, *commands: Command) -> None:
        """A gateway pushes."""
        self.pull.incoming.append([encode(link.Push(GATEWAY, list(commands)))])

    def statuses(self) -> list[link.Status]:
        """Status frames published on `pub` since the last look; other frames are dropped."""
        return [
            msgspec.msgpack.decode(frames.unpack(frame)[1], type=link.Status)
            for topic, frame in self.one.pub.take()
            if topic == topics.STATUS
        ]

    def published(self) -> list[EventKind]:
        """Kinds of the events published since the last look."""
        return [
            EventKind(event.kind)
            for _header, body in self.one.take_engine()
            for event in unpack_events(body)
        ]

    def peer_says(self, node_id: str, applied_index: int, digest: int, **fields) -> None:
        """A peer's status arrives."""
        status = msgspec.structs.replace(
            self.one.status.status(),
            node_id=node_id,
            applied_index=applied_index,
            digest=f"{digest:016x}",
            timestamp_ns=NOW_NS + self.clock.elapsed_ns + self.peers_wrong_ns,
            has_venue_time=False,
            clock_echoes=(("n1", self.clock.elapsed_ns),),
        )
        status = msgspec.structs.replace(status, **fields)
        frame = frames.pack(FrameKind.STATUS, 1, 0, 0, encode(status))
        self.peer.incoming.append([topics.STATUS, frame])

    def close(self) -> None:
        """Close files and pipes."""
        self.one.close()
        self.wakeup.close()
