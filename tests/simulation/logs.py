"""Replicated logs alone, on the simulation's clock, network and disks: no engine and no clients.

A node is the product's `RaftLog` and an owner whose state is the hash of all that it was handed.
`Logs.play` is a run: faults that the seed decides, then health. It costs a tenth of a venue's run,
and more happens to the log: nodes lose their disk and are replaced by others, may not lead, learn
of a new trading date, and pieces of snapshots go astray.
"""

import struct
from collections import ChainMap
from collections.abc import Iterable
from functools import partial
from hashlib import blake2b
from pathlib import Path
from random import Random
from typing import Final, TextIO

from oms.messages.link import Replaced
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.port import SnapshotOffer
from oms.venue.replication.raft_log import RaftLog
from tests.simulation import faults, real_hosts
from tests.simulation.agreement import Agreement
from tests.simulation.cluster import Cluster
from tests.simulation.faults import NODE_COUNT, Fault
from tests.simulation.hits import archive, cut_apart, some_node, start_later, tolerated
from tests.simulation.member import Member, SaidLog, WatchedLog
from tests.simulation.seams import SEGMENT_BYTES
from tests.simulation.steady_turns import SteadyTurns
from tests.simulation.world import MS, NEVER, SECOND

DURATION_NS: Final = 8 * SECOND
HEALTH_NS: Final = 8 * SECOND
FAULTS: Final = 40
CLUSTER_ID: Final = 7
KEY: Final = bytes(32)
_PENDING_MAX: Final = 20
_LOAD_NS: Final = 12 * MS  # between two proposals, at most
_LINK = struct.Struct("<QQQ")


class LogNode(Member):
    """One log and its owner."""

    cluster_id = CLUSTER_ID
    memory_bytes = 3_000  # followers that lag are served from the journal

    def __init__(self, logs: "Logs", name: str, addresses: dict[str, str]) -> None:
        super().__init__(logs.seams, name, logs.agreement.committed)
        self._logs = logs
        self.addresses = addresses  # as its settings have them
        self._snapshots = self.folder / "snapshots"
        self._log: RaftLog | None = None
        self._forget()

    def _forget(self) -> None:
        self._log = None
        self._state = self._applied = 0  # hash of everything up to the last entry, and its index
        self._waiting: set[bytes] = set()  # proposed here, and neither committed nor given up
        self._role = ("", 0)
        self._load_at_ns = 0
        self._is_snapshot_due = self._is_installed = False

    # ---- as faults and judges see it

    @property
    def log(self) -> RaftLog | None:
        """Its log, while it runs."""
        return self._log

    def digest(self) -> int:
        """Of its state."""
        return self._state

    def want_snapshot(self) -> None:
        """In the next turn."""
        self._is_snapshot_due = True
        self.wake()

    def snapshot_index(self) -> int:
        """What its newest durable snapshot covers, 0: there is none."""
        newest = self.newest()
        return 0 if newest is None else newest.log_index

    def newest(self) -> SnapshotOffer | None:
        """What a follower that is far behind gets (port.SnapshotSource)."""
        for path in snapshot_file.newest_first(self._snapshots)[:1]:
            return SnapshotOffer(int(path.stem, 16), path, path.stat().st_size)
        return None

    def on_refused(self, log_index: int) -> None:
        """No snapshot of this simulation is damaged at its source."""

    # ---- life

    def start(self) -> None:
        """Unless its disk is gone."""
        if self in {self._logs.nodes.get(self.name), self._logs.retired.get(self.name)}:
            super().start()

    def empty_volume(self, *, is_joining: bool = False) -> None:
        """The issued directory has the current members, and shows whether one was replaced."""
        self.addresses = addresses(self._logs.nodes)
        has_retired = bool(self._logs.retired or self.world.seen["replaced"])
        super().empty_volume(is_joining=is_joining or has_retired)

    def begin(self) -> None:
        """From the newest snapshot."""
        self.revive()
        self._snapshots.mkdir(parents=True, exist_ok=True)
        newest = self.newest()
        if newest is not None:
            self._applied = newest.log_index
            self._state = int.from_bytes(snapshot_file.read(newest.path).state[:8], "little")
            if self._logs.agreement.digests[self._applied] != self._state:
                self.world.fault(f"{self.name} starts from another state than others had")
        said = self._said = SaidLog(self.world, self.name)
        try:
            self._log = WatchedLog(
                self.name, self.addresses, CLUSTER_ID, KEY, self.folder / "journal",
                on_commit=self._take,
                on_skip=lambda log_index: self._take(log_index, 0, b""),
                start_index=self._applied,
                snapshot_source=self,
                snapshot_folder=self._snapshots,
                on_installed=self._installed,
                report=lambda event, values: said.info(event, **values),
            )  # fmt: skip
        except OSError as error:
            self.refuse(str(error))
            return
        self._log.start_sync_thread()
        self._turns = SteadyTurns(self._log, self.seams.tcp, self.world.monotonic_s)

    def died(self, *, is_power_lost: bool) -> None:
        """With everything in memory."""
        self._forget()
        super().died(is_power_lost=is_power_lost)

    def turn(self) -> int:
        """What a node's loop does with its log."""
        log = self._log
        assert log is not None
        self._turns.read()
        self._propose(log)
        self._turns.tick()
        self._note_role(log)
        if self._is_snapshot_due:
            self._write_snapshot()
        if self._is_installed:
            self.kill()
            self.start_again(MS)
            return NEVER
        if self.seams.tcp.ready(log):
            return self.world.now_ns
        due_ns = self.world.monotonic_ns() + int(self._turns.wait_s() * SECOND) + 1
        return due_ns if self._logs.is_healing else min(due_ns, self._load_at_ns)

    def _take(self, log_index: int, term: int, entry: bytes) -> None:
        if log_index != self._applied + 1:
            self.world.fault(f"{self.name} was handed {log_index} behind {self._applied}")
        self._applied = log_index
        links = _LINK.pack(self._state, log_index, term) + entry
        self._state = int.from_bytes(blake2b(links, digest_size=8).digest(), "little")
        if entry in self._waiting:
            self._waiting.remove(entry)
            self._logs.acknowledged.append(entry)

    def _installed(self, _log_index: int, _path: Path) -> None:
        self._is_installed = True

    def _propose(self, log: RaftLog) -> None:
        """Propose entries to a log that believes it leads; it may die before they are sent."""
        if self.world.now_ns < self._load_at_ns or self._logs.is_healing:
            return
        self._load_at_ns = self.world.now_ns + self.draw.randrange(MS, _LOAD_NS)
        for _ in range(self.draw.randrange(4)):
            entry = b"%d " % self._logs.proposed + bytes(self.draw.randrange(200))
            self._logs.proposed += 1  # a node that dies while it proposes may have it on disk
            if log.pending() < _PENDING_MAX and log.propose(entry):
                self._waiting.add(entry)
                self.world.seen["accepted on the reserve"] += log.status().room == "reserve"

    def _note_role(self, log: RaftLog) -> None:
        status = log.status()
        if status.replaced:
            self._logs.follow(status.replaced)
        if (status.role, status.term) != self._role:
            self._role = status.role, status.term
            self._said.info("role", role=status.role, term=status.term)
            if status.role == "leader" and status.is_joining:
                self.world.fault(f"{self.name} leads and has not joined yet")

    def _write_snapshot(self) -> None:
        self._is_snapshot_due = False
        if self._is_installed or self._applied <= self.snapshot_index():
            return
        self._log.sync_applied()
        state = self._state.to_bytes(8, "little") + bytes(self.draw.randrange(30_000))
        image = snapshot_file.Snapshot(CLUSTER_ID, self._applied, 0, 0, state)
        try:
            snapshot_file.write(self._snapshots, image)
        except OSError as error:
            if not self.seams.disk.full:
                raise
            self.world.note("no snapshot", self.name, str(error))
            return
        snapshot_file.prune(self._snapshots, 2)
        self._said.info("snapshot_written")


class Logs(Cluster):
    """A cluster of logs. The seams must be in place (`seams.in_place()`)."""

    def __init__(
        self, seed: int, root: Path, trace: TextIO | None = None, *, node_count: int = NODE_COUNT
    ) -> None:
        super().__init__(seed, root, trace)
        self.retired: dict[str, LogNode] = {}  # others have their places, and they come back
        self.agreement = Agreement(self.world, ChainMap(self.nodes, self.retired))
        self.acknowledged: list[bytes] = []
        self.proposed = 0
        self.trading_date = 20261122
        self.kinds = KINDS if node_count == NODE_COUNT else KINDS_OF_FIVE
        names = [f"n{number}" for number in range(1, node_count + 1)]
        for name in names:
            self.nodes[name] = LogNode(self, name, addresses(names))

    def follow(self, replaced: tuple[Replaced, ...]) -> None:
        """A node knows that an entry changed the members: the new one comes, and the old one, too.
        Settings are brought up to date here and there.
        """
        for by in replaced:
            if by.old in self.nodes:
                self.world.seen["exchanged"] += 1
                old = self.retired[by.old] = self.nodes.pop(by.old)
                is_one_down = not all(node.is_up for node in self.nodes.values())
                self.world.seen["exchanged with a node down"] += is_one_down
                members = addresses([*self.nodes, by.node_id])
                new = self.nodes[by.node_id] = LogNode(self, by.node_id, members)
                new.empty_volume()
                draw = new.draw
                for node in self.nodes.values():
                    if draw.random() < 0.5:
                        node.addresses = members
                start_later(new, draw.randrange(100) * MS)
                for _ in range(3):
                    start_later(old, draw.randrange(2_000) * MS)

    def add_joining(self, name: str, members: dict[str, str]) -> LogNode:
        """Add a stopped node with an empty journal and without a vote."""
        node = self.nodes[name] = LogNode(self, name, members)
        DiskJournal.format(
            node.folder / "journal", cluster_id=CLUSTER_ID, node_id=name,
            segment_bytes=SEGMENT_BYTES, is_joining=True,
        )  # fmt: skip
        return node

    def free_names(self) -> list[str]:
        """Names that no node has had. Some sort before the first members, and some after them."""
        first = len(self.nodes) + 1
        names = [f"n{number}" for number in (0, *range(first, first + 6))]
        return [name for name in names if name not in self.nodes and name not in self.retired]

    def play(self) -> None:
        """Faults, then health; what was broken is in `world.faults`."""
        world = self.world
        self.format_on_hosts()
        self.wake(self.nodes.values())
        self.expect(plan(self.seed, list(self.kinds)), self.kinds)
        self.expect(faults.plan_for_hosts(self.seed, DURATION_NS, FAULTS), real_hosts.KINDS)
        world.run(world.now_ns + DURATION_NS, lambda: bool(world.faults))
        self.heal()

    def heal(self) -> None:
        """End all faults, and check that the nodes agree and have lost nothing."""
        world = self.world
        self.end_faults()
        for node in list(self.nodes.values()):
            node.pieces_lost = 0.0
        self.wake(self.nodes.values())
        for node in self.nodes.values():
            if node.log is not None:
                node.log.set_may_lead(True)
        if not world.run(world.now_ns + HEALTH_NS, self.is_well):
            statuses = [node.log and node.log.status() for node in self.nodes.values()]
            world.fault(f"no agreement within {HEALTH_NS // SECOND} s of health: {statuses}")
        entries = [entry for entry in self.agreement.history.values() if entry]
        if lost := set(self.acknowledged) - set(entries):
            world.fault(f"acknowledged and lost: {sorted(lost)}")
        if len(entries) != len(set(entries)):
            world.fault("an entry is there twice")

    def is_well(self) -> bool:
        """One leader, the same everywhere, nobody joining, room, and everybody knows the date."""
        statuses = [node.log.status() for node in self.nodes.values() if node.log is not None]
        leaders = [status for status in statuses if status.is_accepting]
        return (
            len(statuses) == len(self.nodes)
            and len(leaders) == 1
            and {status.applied_index for status in statuses} == {leaders[0].last_index}
            and not any(status.is_joining for status in statuses)
            and {status.room for status in statuses} == {"ample"}
            and len({status.trading_date for status in statuses}) == 1
        )


# ---- what goes wrong with logs, beside what goes wrong with any node


def shorten(logs: Logs, draw: Random) -> None:
    """Snapshots of now, and what is before them leaves the journals, on most."""
    for node in list(logs.nodes.values()):
        if draw.random() < 0.7:
            node.want_snapshot()
            logs.later(draw.randrange(5, 30) * MS, partial(archive, logs, node))


def bar(logs: Logs, draw: Random) -> None:
    """A minority may not lead: the others agree on it."""
    barred = draw.choice(["", *logs.nodes])
    for name, node in logs.nodes.items():
        if node.log is not None:
            node.log.set_may_lead(name != barred)


def date(logs: Logs, draw: Random) -> None:
    """A node knows of a newer trading date, or of the same."""
    node = some_node(logs, draw)
    logs.trading_date += draw.randrange(2)
    if node.log is not None:
        node.log.note_trading_date(logs.trading_date)


def lose_pieces(logs: Logs, draw: Random) -> None:
    """Of snapshots on their way, and of the answers to them."""
    for node in logs.nodes.values():
        node.pieces_lost = draw.choice((0.0, 0.1, 0.5))


def replace(logs: Logs, draw: Random) -> None:
    """As many disks are lost as the cluster tolerates. All nodes are stopped, and the lost nodes
    are replaced under new names. More faults follow while the new nodes join, and a single old node
    may be the only one with every committed entry.
    """
    if logs.world.seen["replaced"] or logs.world.seen["asked to exchange"]:
        return
    if real_hosts.without_log(logs):
        return
    logs.world.seen["replaced"] += 1
    for node in logs.nodes.values():
        node.kill(is_power_lost=draw.random() < 0.3)
    count, free = tolerated(logs), logs.free_names()[:3]
    for lost in draw.sample(list(logs.nodes), count):
        del logs.nodes[lost]
    absent = draw.choice(["", *logs.nodes])
    new = draw.sample(free, count)
    members = addresses([*logs.nodes, *new])
    for node in logs.nodes.values():
        node.addresses = members
    for name in new:
        logs.add_joining(name, members)
    for name, node in logs.nodes.items():
        start_later(node, draw.randrange(300, 1_500) * MS if name == absent else MS)
    for _ in range(8):
        hit = KINDS[draw.choice(("kill node", "power cut", "links break", "transfer", "archive"))]
        logs.later(draw.randrange(1_000) * MS, partial(hit, logs, draw))


def exchange(logs: Logs, draw: Random, lost: LogNode | None = None) -> None:
    """A node is lost, and another one takes its place by an entry of the log, while the others run
    or die. The request is repeated until it is so; there may be a second one meanwhile.
    """
    free = logs.free_names()
    if logs.world.seen["replaced"] or not free:
        return
    logs.world.seen["asked to exchange"] += 1
    old, new, names = lost or some_node(logs, draw), draw.choice(free), sorted(logs.nodes)
    is_too_many = len(real_hosts.without_log(logs) | {old.name}) > tolerated(logs)
    if is_too_many and logs.world.seen["volume emptied"]:
        return
    old.is_given_up = True
    where = addresses([new])[new]
    by = Replaced(old.name, new, where, *[""] * 5)
    old.kill(is_power_lost=draw.random() < 0.3)
    start_later(old, draw.randrange(100, 2_000) * MS)
    until_ns = logs.world.now_ns + draw.randrange(100, 2_000) * MS

    def part(leader: str) -> None:
        """One half of the nodes that stay is with the new node, and the other half with the lost
        node, which is back. Each group could be a majority.
        """
        stayers = [name for name in names if name not in {leader, old.name}]
        half = [leader, *stayers[: tolerated(logs) - 1]]
        cut_apart(logs, [*half, new], [name for name in names if name not in half])
        start_later(old, 0)
        logs.later(draw.randrange(50, 1_500) * MS, logs.seams.network.heal)

    def ask() -> None:
        leader = logs.leader()
        if logs.nodes.get(old.name) is not old or logs.world.now_ns > until_ns:
            return
        if leader is not None and leader.guard(lambda: leader.log.replace(by)) == "":
            leader.wake()
            if draw.random() < 0.2:
                logs.later(draw.randrange(5) * MS, leader.kill)
                start_later(leader, draw.randrange(5, 500) * MS)
            elif draw.random() < 0.5:
                logs.later(draw.randrange(5) * MS, partial(part, leader.name))
        logs.later(draw.randrange(1, 50) * MS, ask)

    ask()


def exchange_without_one(logs: Logs, draw: Random) -> None:
    """A node is replaced while a second node is down. The second node is then replaced too, or it
    returns, perhaps after the others have archived the entry that it missed.
    """
    absent = some_node(logs, draw)
    away_ms = draw.randrange(300, 2_500)
    if draw.random() < 0.3:
        absent.pause(away_ms * MS)  # A leader continues in its old term afterwards.
    else:
        absent.kill(is_power_lost=draw.random() < 0.3)
        start_later(absent, away_ms * MS)
    exchange(logs, draw)
    if draw.random() < 0.5:
        logs.later(draw.randrange(away_ms) * MS, partial(exchange, logs, draw, absent))
    else:
        logs.later((away_ms - 100) * MS, partial(shorten, logs, draw))


def addresses(names: Iterable[str]) -> dict[str, str]:
    """Of members."""
    return {name: f"127.0.0.1:{20_000 + int(name[1:])}" for name in names}


_SHARED: Final = (
    "kill node", "kill two", "die at IO", "power cut", "all power cut", "pause", "partition",
    "slow way", "slow disk", "transfer", "full disk", "EIO", "links break", "ambush", "rivals",
    "short majority", "late words", "late vote", "trap", "left behind",
)  # fmt: skip
KINDS: Final = {kind: faults.KINDS[kind] for kind in _SHARED} | {
    "archive": shorten,
    "bar": bar,
    "date": date,
    "exchange": exchange,
    "pieces lost": lose_pieces,
    "replace": replace,
}
KINDS_OF_FIVE: Final = KINDS | faults.OF_SEVERAL | {"exchange without one": exchange_without_one}


def plan(seed: int, kinds: list[str]) -> list[Fault]:
    """Every run has all kinds in its mix."""
    draw = Random(f"{seed}/plan")
    times = sorted(draw.randrange(DURATION_NS) for _ in range(FAULTS))
    return [Fault(number, at, draw.choice(kinds)) for number, at in enumerate(times)]
