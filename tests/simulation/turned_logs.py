"""Replicated logs that a test turns itself, on the simulation's clock, network and disks.

For the tests of oms.venue.replication that look at one thing closely. A node can be killed at once
(its files stay as a killed process leaves them) and restarted; every entry handed out is kept, by
node. A node's state is the list of what it was handed: its snapshots hold that list, and a node
that installed one starts itself anew from it, as a real one does. What a log raises, its test sees.
"""

import contextlib

import msgspec

from oms.venue.replication import snapshot_file
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.port import SnapshotOffer
from oms.venue.replication.raft_log import RaftLog
from tests.simulation.seams import Seams
from tests.simulation.steady_turns import SteadyTurns
from tests.simulation.world import MS, NEVER, SECOND, Process, World
from tests.support.raft_cluster import CLUSTER_ID, KEY, raise_fatal

SEGMENT_BYTES = 1 << 20
State = list[tuple[int, int, bytes]]


class Shelf:
    """One node's snapshots: of the list of what it was handed."""

    def __init__(self, folder, cluster_id=CLUSTER_ID):
        self.folder = folder
        self.cluster_id = cluster_id
        folder.mkdir(exist_ok=True)

    def put(self, log_index, state):
        """Write one."""
        shot = snapshot_file.Snapshot(self.cluster_id, log_index, 0, 0, state)
        return snapshot_file.write(self.folder, shot)

    def newest(self):
        """For the log to send."""
        for path in snapshot_file.newest_first(self.folder):
            return SnapshotOffer(int(path.stem, 16), path, path.stat().st_size)
        return None

    def on_refused(self, log_index):
        """Remove a damaged one, so that an older one is offered."""
        path = snapshot_file.path_of(self.folder, log_index)
        try:
            snapshot_file.check(path)
        except snapshot_file.SnapshotDamaged:
            path.unlink()

    def load(self):
        """Index and state of the newest; 0 without one."""
        for path in snapshot_file.newest_first(self.folder):
            shot = snapshot_file.read(path)
            return shot.log_index, bytes(shot.state)
        return 0, b""


class Machine(Process):
    """What a node's log runs on; it does nothing by itself."""

    def __init__(self, seams, name):
        super().__init__(seams.world, name)
        self.seams = seams

    def begin(self):
        """The test does."""

    def step(self):
        """The test turns it."""
        return NEVER

    def died(self, *, is_power_lost):
        """Nothing of it stays open."""
        self.seams.forget(self, is_power_lost=is_power_lost)


class TurnedLogs:
    """n1, n2, ...; a context in which the simulation's seams are in place."""

    def __init__(
        self,
        folder,
        count=3,
        memory_bytes_max=1 << 20,
        segment_bytes=SEGMENT_BYTES,
        *,
        steady=True,
        has_sync_threads=False,
    ):
        self.folder = folder
        self.steady = steady  # Whether the logs enter the steady state when they can.
        self.has_sync_threads = has_sync_threads
        self.turns = {}
        self.segment_bytes = segment_bytes
        self.memory_bytes_max = memory_bytes_max
        self.installed = []  # (name, log_index)
        self.reports = []  # (name, event, reason)
        self.names = [f"n{number + 1}" for number in range(count)]
        self.logs = {}
        self.committed = {}
        self.skipped = {}
        self.roles = []
        self.world = World(1, str(folder))
        self.clock = self.world.monotonic_s
        self._seams = Seams(self.world, folder)
        self.disk = self._seams.disk
        self._machines = {}
        self._to_restart = []
        self._stack = contextlib.ExitStack()

    def __enter__(self):
        self._stack.enter_context(self._seams.in_place())
        return self

    def __exit__(self, *_error):
        with self._stack:
            self.close()

    @property
    def addresses(self):
        """Of all members."""
        return {name: f"127.0.0.1:{20_000 + int(name[1:])}" for name in self.names}

    def start(self, name, *, start_index=0, key=KEY, cluster_id=CLUSTER_ID):
        """Start one node, from its newest snapshot; what it hands out is added to that."""
        shelf = self.shelf(name)
        covered, state = shelf.load()
        committed = msgspec.msgpack.decode(state, type=State) if covered else []
        skipped = []
        self.committed[name], self.skipped[name] = committed, skipped
        machine = self._machines[name] = Machine(self._seams, name)
        machine.start()
        try:
            with self.world.acting(machine):
                self.logs[name] = RaftLog(
                    name, self.addresses, cluster_id, key, self.folder / name,
                    on_commit=lambda index, term, entry: committed.append((index, term, entry)),
                    on_skip=skipped.append,
                    on_role_change=self.roles.append,
                    start_index=max(start_index, covered),
                    clock=self.clock,
                    seed=int(name[1:]),
                    on_fatal=raise_fatal,
                    segment_bytes=self.segment_bytes,
                    memory_bytes_max=self.memory_bytes_max,
                    report=lambda event, values: self.reports.append(
                        (name, event, values["reason"])
                    ),
                    snapshot_source=shelf,
                    snapshot_folder=shelf.folder,
                    on_installed=lambda log_index, _: self._on_installed(name, log_index),
                )  # fmt: skip
                if self.has_sync_threads:
                    self.logs[name].start_sync_thread()
        except BaseException:
            machine.kill()
            raise
        self.turns[name] = SteadyTurns(
            self.logs[name], self._seams.tcp, self.clock, is_enabled=self.steady
        )
        return self.logs[name]

    def _on_installed(self, name, log_index):
        """A node would start itself anew now."""
        self.installed.append((name, log_index))
        self._to_restart.append(name)

    def shelf(self, name):
        """Its snapshots."""
        return Shelf(self.folder / f"{name}.snapshots")

    def snapshot(self, name):
        """Write a snapshot of what this node has applied; returns its index."""
        log_index = self.logs[name].status().applied_index
        self.shelf(name).put(log_index, msgspec.msgpack.encode(self.committed[name]))
        return log_index

    def archive(self, name):
        """Snapshot, then move away all that it makes superfluous; returns the new base."""
        log_index = self.snapshot(name)
        while self.logs[name].archive(self.folder / f"{name}.archive", log_index):
            pass
        return self.logs[name].status().base_index

    def replace(self, old, new):
        """All stopped: `new` takes the place of `old`, with an empty journal, and is to join."""
        assert not self.logs
        self.names = sorted({*self.names, new} - {old})
        self.format_joining(new)

    def format_joining(self, new):
        """An empty journal, of a node that has no vote yet."""
        DiskJournal.format(
            self.folder / new, cluster_id=CLUSTER_ID, node_id=new,
            segment_bytes=self.segment_bytes, is_joining=True,
        )  # fmt: skip

    def empty(self, name):
        """Stop a node that has no snapshot, and format it again as `oms node format` does."""
        if name in self.logs:
            self.kill(name)
        with self._seams.disk.emptied(name):
            DiskJournal.format(
                self.folder / name, cluster_id=CLUSTER_ID, node_id=name,
                segment_bytes=self.segment_bytes, needs_admission=True,
            )  # fmt: skip

    def start_all(self):
        """Start every node that does not run."""
        for name in self.names:
            if name not in self.logs:
                self.start(name)

    def begun(self):
        """Itself: all run and have one entry."""
        self.start_all()
        self.put(b"first")
        self.settle()
        return self

    def kill(self, name, *, clean=False):
        """End a node at once, without a last sync."""
        machine = self._machines[name]
        with self.world.acting(machine):
            self.logs.pop(name).close(clean=clean)
        machine.kill()

    def close(self):
        """End all of them."""
        for name in list(self.logs):
            self.kill(name, clean=True)
        assert not self.world.faults

    def wait(self):
        """A moment passes: what is under way arrives, and syncs are over."""
        spent_ns = max((machine.spent_ns for machine in self._machines.values()), default=0)
        self.world.run(self.world.now_ns + max(MS, spent_ns))

    def acting(self, name):
        """A context in which IO is that of this node."""
        return self.world.acting(self._machines[name])

    def turn(self):
        """Every node's loop goes round once."""
        self.wait()
        for name in list(self.logs):
            with self.acting(name):
                self.turns[name].read()
                self.turns[name].tick()
        while self._to_restart:
            name = self._to_restart.pop()
            self.kill(name)
            self.start(name)

    def until(self, condition, limit_s=10.0):
        """Turn until `condition` holds."""
        end_ns = self.world.now_ns + int(limit_s * SECOND)
        while not condition():
            if self.world.now_ns > end_ns:
                statuses = [log.status() for log in self.logs.values()]
                raise AssertionError(f"not reached in {limit_s} s: {statuses}")
            self.turn()

    def leader(self):
        """Turn until one node accepts, and return it."""
        self.until(lambda: any(log.status().is_accepting for log in self.logs.values()))
        accepting = [log for log in self.logs.values() if log.status().is_accepting]
        return max(accepting, key=lambda log: log.status().term)

    def leader_name(self):
        """The node that accepts entries."""
        return self.leader().status().node_id

    def follower_names(self):
        """The others that run."""
        leader = self.leader_name()
        return [name for name in self.logs if name != leader]

    def put(self, *entries):
        """Propose at the leader and turn until all are committed there."""
        for entry in entries:
            while not (leader := self.leader()).propose(entry):
                self.turn()  # small segments are full sooner than the next one is made
            name = leader.status().node_id
            with self.acting(name):
                self.turns[name].tick()
        self.until(lambda: self.leader().pending() == 0)

    def settle(self):
        """Turn until all running nodes have applied all of the leader's log."""
        self.until(
            lambda: (
                {log.status().applied_index for log in self.logs.values()}
                == {self.leader().status().last_index}
            )
        )

    def entries(self, name):
        """What one node was handed, in order."""
        return [entry for _, _, entry in self.committed[name]]
