"""Where the product meets the world, and what stands there during a simulation.

Everything is put in place at once and taken away again: sockets, TCP, the disk, clocks, threads,
random bytes, the slow hash of passwords. Bounds that decide only how often something happens are
small, so that it does happen. Starting a real thread or sleeping in real time fails the run.
"""

import _thread
import contextlib
import functools
import hashlib
import os
import random
import threading
import time
from collections.abc import Callable, Generator, Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Final, NoReturn, cast
from unittest import mock

import zmq

import oms.admin.genesis
import oms.gateways.process
import oms.local.new_venue
import oms.local.process_folders
import oms.runtime.system
import oms.venue.link.pace
import oms.venue.link.sockets
import oms.venue.link.standby
import oms.venue.node.events.event_log
import oms.venue.node.events.previous_day
import oms.venue.node.main
import oms.venue.node.polling
import oms.venue.node.recovery.snapshots
import oms.venue.node.recovery.state_copy
import oms.venue.node.replica
import oms.venue.node.trading_days
import oms.venue.replication.journal
import oms.venue.replication.journal_writer
import oms.venue.replication.raft_sockets
import oms.venue.replication.segment_maker
import oms.wire.transport.sockets
from oms import bounds
from oms.runtime.process_log import Log
from oms.venue.node.events.old_days import OldDays
from oms.venue.plane.histogram import Histogram
from oms.venue.replication.errors import NO_SPACE
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_index import SegmentIndex
from oms.venue.replication.packed_file import PACKED
from oms.venue.replication.segment_maker import SegmentMaker, remove_unfinished
from oms.wire.transport.sockets import READABLE, WRITABLE
from tests.simulation.disk import AnyCall, Disk
from tests.simulation.network import Network
from tests.simulation.sync_thread import SimulatedSyncThread
from tests.simulation.tcp import TcpModule
from tests.simulation.world import MS, NEVER, SECOND, Died, Process, World
from tests.simulation.zmq_sockets import Fabric, MemorySocket, NoContext

SEGMENT_BYTES: Final = 8 << 10
_EVENTS_AHEAD_BYTES = 64 << 10
_STEP_NS: Final = 20 * MS  # The longest pause between two steps of the work on old days.
# Why a process may end itself: its disk fails. Any other reason is a fault of the protocol.
_MAY_END: Final = frozenset(
    {"journal_io_error", "members_io_error", "snapshot_io_error", "vote_io_error"}
)


class Poller:
    """The node's poller, over memory sockets, memory TCP and the wakeup."""

    seams: "Seams"

    def __init__(self) -> None:
        self._sockets: dict[MemorySocket, None] = {}
        self._fds: dict[int, int] = {}  # and what is wanted of each

    def __contains__(self, source: MemorySocket | int) -> bool:
        return source in self._sockets or source in self._fds

    def register(self, source: MemorySocket | int, flags: int) -> None:
        """Watch it."""
        if isinstance(source, int):
            self._fds[source] = flags
        else:
            self._sockets[source] = None

    def unregister(self, source: MemorySocket | int) -> None:
        """Do not."""
        if isinstance(source, int):
            del self._fds[source]
        else:
            del self._sockets[source]

    def sent(self) -> None:
        """Nothing is hidden here by sending."""

    def drained(self, socket: MemorySocket) -> None:
        """It was read to the end."""
        assert not socket.inbox

    def poll(self, _timeout_ms: int) -> list[tuple[MemorySocket | int, int]]:
        """What is ready now: time passes between the turns."""
        ready: list[tuple[MemorySocket | int, int]]
        ready = [(socket, READABLE) for socket in self._sockets if socket.inbox]
        tcp, woken = self.seams.tcp.open, self.seams.woken
        for fd, flags in self._fds.items():
            connection = tcp.get(fd)
            if connection is None:
                if fd in woken:
                    ready.append((fd, READABLE))
                continue
            events = READABLE if flags & READABLE and connection.is_readable else 0
            if flags & WRITABLE and connection.is_writable:
                events |= WRITABLE
            if events:
                ready.append((fd, events))
        return ready


class Wakeup:
    """A node's pipe to itself, without the pipe."""

    seams: "Seams"

    def __init__(self) -> None:
        self.read_fd = self.write_fd = next(self.seams.tcp.fds)
        self.seams.wakeups[self.read_fd] = self.seams.acting
        self.is_stop_wanted = False
        self.is_restart_wanted = False

    @property
    def is_end_wanted(self) -> bool:
        """The loop is to end."""
        return self.is_stop_wanted or self.is_restart_wanted

    def clear(self) -> None:
        """Nothing woke it."""
        self.seams.woken.pop(self.read_fd, None)


class Thread:
    """A helper thread: its work is done in one go, a while after it was begun."""

    seams: "Seams"

    def __init__(self, target: AnyCall, args: tuple[object, ...] = (), **_rest: object) -> None:
        self._work: Callable[[], object] = functools.partial(target, *args)
        self._is_done = False

    def start(self) -> None:
        """Some time."""
        delay_ns = self.seams.draw.randrange(1, 60) * MS
        self.seams.acting.later(delay_ns, self.join)

    def join(self) -> None:
        """Now at the latest."""
        if not self._is_done:
            self._is_done = True
            self._work()


class Maker(SegmentMaker):
    """The journal's helper without its thread: its work is done some time later, in one go."""

    seams: "Seams"

    def __init__(self, folder: Path, segment_bytes: int) -> None:
        self._due_ns = NEVER  # when its work is done next
        self._is_closed = False
        self._process = self.seams.acting
        super().__init__(folder, segment_bytes)
        self._soon(MS)

    def request(self, number: int) -> None:
        """As the real one; unpaced."""
        super().request(number)
        self._hurry.set()
        self._soon(self.seams.draw.randrange(1, 8) * MS)

    def allow_reserve(self, allowed: bool) -> None:  # noqa: FBT001  # the real one's face
        """As the real one."""
        super().allow_reserve(allowed)
        self._soon(MS)

    def write_index(self, index: SegmentIndex) -> None:
        """As the real one."""
        super().write_index(index)
        self._soon(MS)

    def close(self) -> None:
        """As the real one."""
        self._is_closed = True
        self._write_indexes()
        remove_unfinished(self._folder)

    def _soon(self, delay_ns: int) -> None:
        at_ns = self._process.world.monotonic_ns() + delay_ns
        if at_ns < self._due_ns and not self._is_closed:
            self._due_ns = at_ns
            self._process.later(delay_ns, self._work)

    def _work(self) -> None:
        """Once through what the thread does."""
        if self._process.world.now_ns < self._due_ns:
            return  # done sooner than was planned, and planned again
        self._due_ns = NEVER
        if self._is_closed or self.broken is not None:
            return
        try:
            self._write_indexes()
            self._make_next()
            self._keep_reserve()
            self.fault = None
        except OSError as error:
            reason = f"{error.errno}: {error.strerror}"
            if error.errno not in NO_SPACE:
                self.broken = reason
                return
            remove_unfinished(self._folder)
            self.fault = reason
            self._soon(SECOND)
        self._process.wake()


class SteppedOldDays(OldDays):
    """Removes and compresses old days without a thread, one step at a time in virtual time."""

    seams: "Seams"

    def __init__(self, archive: Path, kept: int, say: Log) -> None:
        super().__init__(archive, kept, say)
        self._process = self.seams.acting
        self._draw = self.seams.world.stream(f"old days {self._process.name} {self._process.life}")
        self._steps: Generator[None, None, None] | None = None
        self.seams.old_days[self._process.name] = self

    def tidy(self) -> None:
        """Start the work, unless it is in progress."""
        self.seams.on_tidy(self._process.name)
        if self._steps is None:
            self._steps = self.steps()
            self._schedule()

    def abandon(self) -> None:
        """Close the open files of a process that has died."""
        if self._steps is not None:
            self._steps.close()
            self._steps = None

    def _schedule(self) -> None:
        self._process.later(self._draw.randrange(1, _STEP_NS), self._step)

    def _step(self) -> None:
        assert self._steps is not None
        process, seams = self._process, self.seams
        if process.world.now_ns < process.paused_until_ns:
            process.later(process.paused_until_ns - process.world.now_ns, self._schedule)
            return
        with seams.disk.drawing_from(self._draw):
            try:
                next(self._steps)
            except StopIteration:
                self._steps = None
                return
        process.world.note("old days step", process.name)
        self._schedule()
        for strike in list(seams.on_old_days_step):
            if strike(process.name):
                seams.on_old_days_step.remove(strike)


class Indexing(oms.venue.node.events.previous_day._Indexing):
    """Leaves its file to the simulated disk, which closes it when the process ends."""

    def __del__(self) -> None:
        """By the time of a garbage collection, the descriptor may be another file's."""


class Seams:
    """What all of them need."""

    def __init__(self, world: World, root: Path) -> None:
        self.world = world
        self.network = Network(world)
        self.fabric = Fabric(self.network)
        self.tcp = TcpModule(self.network)
        self.disk = Disk(world, root)
        self.draw: random.Random = world.stream("threads")
        self.wakeups: dict[int, Process] = {}
        self.woken: dict[int, None] = {}
        self.old_days: dict[str, SteppedOldDays] = {}  # of each running node
        self.on_tidy: Callable[[str], None] = lambda _name: None  # A node starts on its old days.
        self.on_old_days_step: list[Callable[[str], bool]] = []  # Returning True unsubscribes.
        self._urandom = world.stream("urandom")
        self._real_write = os.write

    @property
    def acting(self) -> Process:
        """Whose code runs."""
        process = self.world.current
        assert process is not None
        return process

    def urandom(self, size: int) -> bytes:
        """As os.urandom."""
        return self._urandom.randbytes(size)

    def write(self, fd: int, data: bytes) -> int:
        """As os.write; to a wakeup, it wakes."""
        process = self.wakeups.get(fd)
        if process is None:
            return self._real_write(fd, data)
        self.woken[fd] = None
        process.wake()
        return len(data)

    def forget(self, process: Process, *, is_power_lost: bool) -> None:
        """A process is gone with everything it had open."""
        self.network.ended(process, is_power_lost=is_power_lost)
        self.fabric.forget(process)
        self.tcp.forget(process)
        old_days = self.old_days.pop(process.name, None)
        if old_days is not None:
            files = self.disk.open_files(process)
            if is_power_lost and any(path.match(f"*{PACKED}.making") for path in files):
                self.world.seen["power cut in compression"] += 1
            old_days.abandon()
        self.disk.gone(process)
        self.wakeups = {fd: who for fd, who in self.wakeups.items() if who is not process}
        self.woken = {fd: None for fd in self.woken if fd in self.wakeups}

    def die(self, event: str, reason: str) -> NoReturn:
        """The process ends itself, because it must not go on."""
        self.world.seen[event] += 1
        if event not in _MAY_END:
            self.world.fault(f"{self.acting.name} ends itself: {event}: {reason}")
        raise Died(is_power_lost=False, why=f"{event}: {reason}")

    @contextlib.contextmanager
    def in_place(self) -> Iterator[None]:
        """For as long as the simulation runs."""
        with contextlib.ExitStack() as stack:
            stack.callback(self.disk.close_all)
            for owner, name, value in self._all():
                stack.enter_context(mock.patch.object(owner, name, value))
            stack.callback(self._abandon_old_days)
            yield

    def _abandon_old_days(self) -> None:
        for old_days in self.old_days.values():
            old_days.abandon()

    def _forbid(self, owner: object, name: str, what: str) -> tuple[object, str, object]:
        """A replacement that fails the run, even if the caller catches the exception.

        Threads that existed before, such as those of the test runner, are not affected.
        """
        real, ours = getattr(owner, name), threading.get_ident()

        def forbidden(*args: object, **values: object) -> object:
            if threading.get_ident() != ours:
                return real(*args, **values)
            text = f"{what} is not allowed in the simulation"
            self.world.fault(text)
            raise AssertionError(text)

        return owner, name, forbidden

    def _all(self) -> Iterator[tuple[object, str, object]]:
        for kind in (Poller, Wakeup, Thread, Maker, SteppedOldDays, SimulatedSyncThread):
            kind.seams = self
        yield self._forbid(threading.Thread, "start", "a real thread")
        yield self._forbid(_thread, "start_new_thread", "a real thread")
        yield self._forbid(time, "sleep", "a real sleep")
        yield self._forbid(oms.venue.node.recovery.state_copy, "CopiedBeside", "a forked process")
        for name, maker in self.fabric.makers().items():
            yield oms.wire.transport.sockets, name, maker
        for name, call in self.disk.makers().items():
            yield os, name, call
        yield Path, "open", _method(cast("AnyCall", self.disk.open_file))
        yield os, "write", self.write
        yield os, "urandom", self.urandom
        yield os, "getpid", lambda: 1
        yield random, "_urandom", self.urandom
        yield hashlib, "scrypt", cheap_hash
        yield oms.venue.node.polling, "Poller", Poller
        yield oms.venue.node.main, "Wakeup", Wakeup
        yield oms.venue.node.main, "SYNCS", Histogram()  # All nodes would share the journal's.
        yield oms.venue.replication.journal, "SegmentMaker", Maker
        yield oms.venue.replication.journal_writer, "SyncThread", SimulatedSyncThread
        yield oms.venue.node.trading_days, "OldDays", SteppedOldDays
        yield oms.venue.node.events.previous_day, "_Indexing", Indexing
        yield oms.venue.replication.raft_sockets, "socket", self.tcp
        threads = SimpleNamespace(Thread=Thread)
        clock = SimpleNamespace(monotonic_ns=self.world.monotonic_ns, time_ns=self.world.wall_ns)
        yield oms.venue.node.recovery.snapshots, "threading", threads
        yield oms.venue.node.recovery.snapshots, "time", clock
        yield (
            oms.venue.node.recovery.snapshots,
            "GROWTH_BYTES_PER_EVENT",
            0,
        )  # A fork cannot be simulated.
        yield oms.local.new_venue, "time", clock
        yield (
            oms.local.new_venue,
            "free_rows",
            lambda lengths, **_: [*range(20_000, 30_000, 5)][: len(lengths)],
        )
        small = functools.partial(DiskJournal.format, segment_bytes=SEGMENT_BYTES)
        yield oms.local.process_folders, "DiskJournal", SimpleNamespace(format=small)
        yield oms.gateways.process, "SystemClock", lambda: GatewayClock(self.world)
        yield oms.gateways.process, "MetricsServer", mock.Mock()  # nobody looks at it
        flags = {"EVENTS": zmq.EVENTS, "POLLOUT": zmq.POLLOUT}
        yield (
            oms.venue.link.sockets,
            "zmq",
            SimpleNamespace(Context=NoContext, Again=zmq.Again, **flags),
        )
        yield (
            oms.venue.replication.segment_maker,
            "threading",
            (SimpleNamespace(Thread=Silent, Event=threading.Event, Condition=threading.Condition)),
        )
        yield oms.runtime.system, "reserve_blocks", self.disk.reserve_blocks
        yield oms.venue.node.events.event_log, "EVENTS_AHEAD_BYTES", _EVENTS_AHEAD_BYTES
        yield oms.venue.link.pace, "ALERT_NS", 200 * MS
        yield oms.venue.link.standby, "PERIOD_NS", 300 * MS
        yield oms.venue.link.standby, "BUSY_EVENTS", 5
        yield bounds, "SNAPSHOT_CHUNK_BYTES", 4 << 10


class GatewayClock:
    """A gateway's two clocks."""

    def __init__(self, world: World) -> None:
        self.monotonic_ns = world.monotonic_ns
        self.wall_ns = world.wall_ns


def _method(call: AnyCall) -> Callable[[Path], object]:
    """A plain function becomes a method of whatever class it is put into."""

    def method(path: Path, *args: object, **values: object) -> object:
        return call(path, *args, **values)

    return method


def cheap_hash(password: bytes, *, salt: bytes, dklen: int, **_cost: int) -> bytes:
    """In place of scrypt, which takes ten milliseconds."""
    return hashlib.blake2b(password + salt, digest_size=dklen).digest()


class Silent:
    """A thread that is never begun: `Maker` does its work."""

    def __init__(self, **_rest: object) -> None:
        """Nothing."""

    def start(self) -> None:
        """Nothing."""
