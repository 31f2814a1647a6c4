"""A node, a binary gateway or the timetable's process that can be troubled (`troubles.py`).

Started by a test's venue: `python -m tests.support.troubled_node --settings FILE`. The file's name
decides which of them it is. It is the product's process with some functions wrapped.
"""

import mmap
import os
import signal
import sys
import time
from pathlib import Path
from unittest import mock

import zmq

from oms.venue.node import main as node
from oms.venue.node.clocks.clock import Clock
from oms.venue.node.egress import Egress
from oms.venue.node.engine import make_engine
from oms.venue.node.events import event_log
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.replica import Replica
from oms.venue.replication.raft_log import RaftLog
from oms.wire.transport import sockets
from tests.support import troubles

SETTINGS = Path(sys.argv[-1])
NARROW_HWM = 8  # frames to one gateway
NARROW_BYTES = 8_192  # of the kernel


class SkewedClock(Clock):
    """The machine's wall clock, and the error that the file has."""

    def __init__(self):
        path = troubles.clock_file(SETTINGS)
        if not path.exists():
            troubles.set_skew(path, 0)
        with path.open("rb") as file:
            self._skew = mmap.mmap(file.fileno(), troubles.SKEW.size, prot=mmap.PROT_READ)

    def now_ns(self):
        return super().now_ns() + troubles.SKEW.unpack_from(self._skew)[0]


class PoisonedEngine:
    """The engine of the settings, until it sees poison: then it aborts, as INVARIANT does."""

    def __init__(self, kind):
        self._engine = make_engine(kind)

    def apply(self, log_index, entry):
        if troubles.POISON in entry:
            os.abort()
        return self._engine.apply(log_index, entry)

    def __getattr__(self, name):
        return getattr(self._engine, name)


def reached(place, data):
    """Die, if this place is armed and the marked order is in `data`."""
    if troubles.MARK in data:
        try:
            troubles.place(SETTINGS.parent.parent, place).unlink()
        except FileNotFoundError:
            return
        os.kill(os.getpid(), signal.SIGKILL)


def wrap(owner, name, make):
    """For good: `make` gets what was there."""
    mock.patch.object(owner, name, make(getattr(owner, name))).start()


def add_places_of_a_node():
    unsent = []

    def propose(original):
        def wrapped(log, entry):
            is_taken = original(log, entry)
            if is_taken:
                reached("propose", entry)
                unsent.append(entry)
            return is_taken

        return wrapped

    def tick(original):
        def wrapped(log):
            original(log)
            for entry in unsent:
                reached("sent", entry)
            unsent.clear()

        return wrapped

    def on_commit(original):
        def wrapped(replica, log_index, term, entry):
            is_leading = replica.egress.is_leading
            if is_leading:
                reached("commit", entry)
            original(replica, log_index, term, entry)
            if is_leading:
                reached("apply", entry)

        return wrapped

    def publish_events(original):
        def wrapped(egress, timestamp_ns):
            data = b"".join(egress._pending)
            original(egress, timestamp_ns)
            reached("publish", data)

        return wrapped

    wrap(RaftLog, "propose", propose)
    wrap(RaftLog, "tick", tick)
    wrap(RaftLog, "tick_steady", tick)
    wrap(Replica, "on_commit", on_commit)
    wrap(Egress, "publish_events", publish_events)


def push(original):
    """A gateway's places."""

    def wrapped(wires, node_id, frame):
        reached("read", frame)
        is_taken = original(wires, node_id, frame)
        if is_taken:
            reached("pushed", frame)
        return is_taken

    return wrapped


def skip_resend_timer(original):
    switch = SETTINGS.parent.parent / troubles.NO_TIMER
    return lambda *arguments: 0 if switch.exists() else original(*arguments)


def record_login(original):
    def wrapped(link, *arguments, **options):
        nonce = original(link, *arguments, **options)
        link._call_soon((SETTINGS.parent.parent / troubles.LOGIN_PUSHED).touch)  # After the flush.
        return nonce

    return wrapped


def serve_narrowly(original):
    """PUB with as little room as there is, so that a slow subscriber loses soon."""

    def wrapped(socket, address, domain, pair):
        if domain == sockets.DOMAIN_PUB:
            socket.setsockopt(zmq.SNDBUF, NARROW_BYTES)
            socket.setsockopt(zmq.SNDHWM, NARROW_HWM)
        return original(socket, address, domain, pair)

    return wrapped


def fill_disks(has_room):
    """The room ahead of the event log is gone while there is a file."""
    full = SETTINGS.parent / troubles.FULL
    return property(lambda events: has_room.fget(events) and not full.exists())


def delay_syncs(original):
    path = SETTINGS.with_name(troubles.SYNC_DELAY)

    def wrapped(descriptor):
        if path.exists():
            time.sleep(int(path.read_text()) / 1_000)
        original(descriptor)

    return wrapped


def run_node():
    if os.environ.get(troubles.UNSYNCED):
        wrap(os, "fdatasync", lambda _original: lambda _descriptor: None)
        return node.main()
    add_places_of_a_node()
    wrap(EventLog, "has_room", fill_disks)
    wrap(os, "fdatasync", delay_syncs)
    if (SETTINGS.parent.parent / troubles.SMALL).exists():
        RaftLog.__init__.__kwdefaults__["segment_bytes"] = troubles.SMALL_BYTES
        event_log.EVENTS_AHEAD_BYTES = troubles.SMALL_BYTES
    if (SETTINGS.parent.parent / troubles.NARROW).exists():
        wrap(sockets, "_serve", serve_narrowly)
    return node.main(PoisonedEngine, SkewedClock)


def run_gateway():
    from oms.gateways.binary.main import main  # noqa: PLC0415  # nodes do not need it
    from oms.venue.link.commands import VenueLink  # noqa: PLC0415
    from oms.venue.link.sockets import ZmqWires  # noqa: PLC0415
    from oms.venue.link.window import Courier  # noqa: PLC0415

    wrap(ZmqWires, "push", push)
    wrap(Courier, "tick", skip_resend_timer)
    wrap(VenueLink, "login", record_login)
    return main()


def run_timetable():
    from oms.datadir.processes import TIMETABLE  # noqa: PLC0415  # see above
    from oms.venue.metrics.companion import become  # noqa: PLC0415
    from oms.venue.timetable import follower, main  # noqa: PLC0415

    follower.LOOK_S = troubles.TIMETABLE_LOOK_S
    return become(TIMETABLE, main.follow)


if __name__ == "__main__":
    runs = {"node.toml": run_node, "gateway.toml": run_gateway, "timetable.toml": run_timetable}
    sys.exit(runs[SETTINGS.name]())
