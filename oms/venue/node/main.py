"""A node's process: settings -> objects -> run.

Run it as `python -m oms.venue.node.main --settings node.toml`.

Called by the local venue or by an init system. Exit code 0 after SIGTERM, 1 when the node itself
failed; when settings, folders or addresses cannot be used four lines say why, and the code whether
trying again may help (oms/service/exit_codes.py). Nothing but composition is here.
"""

import argparse
import fcntl
import gc
import os
import sys
import time
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

from oms.bounds import CLOCK_STEP_LIMIT_S, ELECTION_TIMEOUT_MS, STATUS_PERIOD_NS
from oms.config import NodeSettings, SettingsError, load
from oms.config.signaled import SignaledProcesses
from oms.config.timeouts import gateway_lease_ns
from oms.config.venue_kind import is_test_venue
from oms.datadir import reserved_cores
from oms.datadir.folder_format import bar_earlier_releases
from oms.datadir.restored_files import check_log_is_current
from oms.errors import InvalidConfiguration, StorageError, VenueUnavailable
from oms.runtime import affinity
from oms.runtime.process_log import Log
from oms.runtime.umask import private_umask
from oms.service.exit_codes import exit_code
from oms.service.supervisor import Supervisor
from oms.venue.metrics.counted_log import CountedLog
from oms.venue.metrics.server import MetricsServer
from oms.venue.node import genesis
from oms.venue.node.clocks.clock import Clock
from oms.venue.node.clocks.clock_watch import PATIENCE_NS, ClockWatch
from oms.venue.node.clocks.kept_time import TimeKeeper
from oms.venue.node.clocks.venue_clock import VenueClock
from oms.venue.node.digests import DigestWatch, Scrub
from oms.venue.node.egress import Egress
from oms.venue.node.engine import Engine, make_engine
from oms.venue.node.events.archive_fetch import ArchiveFetch
from oms.venue.node.events.damage_log import DamageLog
from oms.venue.node.events.event_index import EventIndex
from oms.venue.node.events.event_log import EventLog
from oms.venue.node.events.outputs_fetch import OutputsFetch
from oms.venue.node.ingress import Ingress
from oms.venue.node.key_list import KeyListReader
from oms.venue.node.leases import Leases
from oms.venue.node.loop import Loop
from oms.venue.node.monitors.cpu_watch import CpuWatch
from oms.venue.node.monitors.disk_watch import DiskWatch
from oms.venue.node.monitors.slow_requests import SlowRequests
from oms.venue.node.monitors.slow_syncs import SlowSyncs
from oms.venue.node.node_sockets import NodeSockets
from oms.venue.node.numbers import NodeNumbers
from oms.venue.node.parts import NodeParts
from oms.venue.node.recovery import poison, restoring
from oms.venue.node.recovery.snapshots import Snapshots
from oms.venue.node.recovery.storage_hint import storage_hint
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
from oms.venue.node.wakeup import Wakeup
from oms.venue.plane.log import SYNCS, take_longest_sync_ns
from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.journal_recovery import base_of
from oms.venue.replication.raft_log import RaftLog
from oms.venue.replication.snapshot_file import path_of
from oms.venue.replication.snapshot_receiver import intended
from oms.wire.transport import keys
from oms.wire.transport.process_start import pin_to_core, raise_open_files
from oms.wire.transport.sockets import DOMAIN_ROUTER

START_S: Final = 600  # to read a snapshot and its outputs, and as long again to read the journal
STOP_S: Final = 120  # for the last snapshot, and a disk that stalls for a minute
CLOCK_PATIENCE_MAX_NS: Final = 3_000_000_000
_READ = "docs/trouble.md, Startup errors"


def _lock(folder: Path) -> int:
    """Hold the data folder for this process' life. Raises: SettingsError."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
        fd = os.open(folder / "lock", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o644)
    except OSError as error:
        raise StorageError(
            what=f"cannot use the data directory {folder}",
            why=error.strerror or str(error),
            do=storage_hint(error),
            read=_READ,
        ) from error
    try:
        fcntl.flock(fd, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError as error:
        os.close(fd)
        raise VenueUnavailable(
            what=f"the data directory {folder} is in use",
            why="another node process holds its lock",
            do="stop that process first with `oms down --data DIR`",
            read=_READ,
        ) from error
    return fd


def _matching_core(settings: NodeSettings) -> int | None:
    """Leave the reserved cores, and return the CPU for the loop. Raises: SettingsError."""
    data = Path(settings.keys).parent
    reserved_cores.move_to_shared_cpus(data)
    if settings.core is not None:
        return settings.core
    return reserved_cores.matching_cpu(data, settings.node_id)


def _clock_step_limit_ns(settings: NodeSettings) -> int | None:
    if settings.clock_step_limit_s is None and is_test_venue(Path(settings.genesis).parent):
        return None
    return (settings.clock_step_limit_s or CLOCK_STEP_LIMIT_S) * 1_000_000_000


def _clock_patience_ns(settings: NodeSettings) -> int:
    """Return how long a starting node waits for the last clocks. Distant nodes connect later."""
    if _clock_step_limit_ns(settings) is None:
        return PATIENCE_NS
    timeout_ns = (settings.election_timeout_ms or ELECTION_TIMEOUT_MS) * 1_000_000
    return min(max(PATIENCE_NS, timeout_ns), CLOCK_PATIENCE_MAX_NS)


def _damaged(error: JournalDamagedError) -> SettingsError:
    return StorageError(
        what=f"journal damaged at log index {error.log_index}",
        why=f"{error.reason}; a node does not start with a damaged journal",
        do="do not delete anything; replace this node if the other nodes are an intact majority,"
        " and otherwise see docs/disaster-recovery.md",
        read="docs/trouble.md, A journal is damaged",
    )


class Node:
    """All parts of one node, and the order in which they begin and end."""

    def __init__(self, settings: NodeSettings, say: Log, engine: Engine, clock: Clock) -> None:
        self._say = say
        check_log_is_current(Path(settings.data))
        self._lock_fd = _lock(Path(settings.data))
        self._data = Path(settings.data)
        self._cluster_id = int(settings.cluster_id, 16)
        self._node_ids = [node.node_id for node in settings.nodes]
        self._settings = settings
        self._election_timeout_ms = settings.election_timeout_ms or ELECTION_TIMEOUT_MS
        self._engine = engine
        self._host_clock = clock
        self._clock = VenueClock(
            clock, _clock_step_limit_ns(settings), say, node_count=len(settings.nodes)
        )
        self._signaled_processes = SignaledProcesses(Path(settings.keys).with_name("run"))
        self._supervisor = Supervisor()
        self._supervisor.busy("restoring the snapshot", START_S)
        self._core = _matching_core(settings)
        self._guard = poison.open_guard(
            self._data,
            engine=engine,
            cluster_id=self._cluster_id,
            node_id=settings.node_id,
            say=say,
        )
        self._event_log = EventLog(self._data / "events.log")
        snapshot_folder = self._data / "snapshots"
        snapshot_folder.mkdir(exist_ok=True)
        self._restored = restoring.restore_newest(
            self._data,
            engine=self._engine,
            event_log=self._event_log,
            cluster_id=self._cluster_id,
            log_base=self._log_base,
            say=say,
        )
        is_new = not self._restored.log_index
        self._genesis = genesis.load_entries(Path(settings.genesis)) if is_new else []
        self._sockets = NodeSockets(settings, say)
        self._archive_fetch = ArchiveFetch(settings, say)
        self.wakeup = Wakeup()
        self.parts = self._compose(snapshot_folder)
        self._clock.keep_with(TimeKeeper(self._data, clock, say))

    def _compose(self, snapshot_folder: Path) -> NodeParts:
        """From the outside in: sockets, what reads the state, what changes it, the log last."""
        settings, engine, event_log, say = self._settings, self._engine, self._event_log, self._say
        clock, symbols, index = self._clock, Symbols(engine), EventIndex(event_log)
        pull, pub, feed_socket, router = self._sockets.doors()
        feed = Feed(feed_socket, index, symbols, say)
        egress, sequencer = Egress(pub, feed), Sequencer(engine, self._genesis)
        leases = Leases(gateway_lease_ns(self._election_timeout_ms))
        digests = DigestWatch(len(settings.nodes))
        scrub = Scrub(engine, digests)
        snapshots = self._snapshots(snapshot_folder)
        days = TradingDays(
            self._data,
            engine=engine,
            event_log=event_log,
            index=index,
            snapshots=snapshots,
            say=say,
            archive_days=settings.archive_days,
        )
        clock_watch = ClockWatch(len(settings.nodes), patience_ns=_clock_patience_ns(settings))
        status = self._status(index, days, clock_watch, scrub)
        slow = SlowRequests(clock.monotonic_ns, say)
        queries = Queries(
            engine=engine,
            event_log=event_log,
            index=index,
            symbols=symbols,
            status=status.status,
            digest_at=digests.at,
            is_left_out=self._guard.is_left_out,
            on_damage=DamageLog(clock.monotonic_ns, say).note,
            damaged_days=days.old_days.damaged,
        )
        self._sockets.zap.login_of = queries.logins.name_of
        requests = Requests(
            router,
            queries=queries,
            sequencer=sequencer,
            leases=leases,
            standby=StandbyGateways(egress, leases, clock),
            host=HostRequests(status, self._measure_sync, self._election_timeout_ms, self._data),
            slow=slow,
            not_leader=status.not_leader,
            say=say,
            is_test_venue=is_test_venue(Path(settings.genesis).parent),
            connections=self._sockets.zap.places[DOMAIN_ROUTER],
        )
        self._sockets.zap.must_wait = requests.queue.is_discarding
        replica = Replica(
            engine=engine,
            event_log=event_log,
            egress=egress,
            sequencer=sequencer,
            digests=digests,
            scrub=scrub,
            guard=self._guard,
            days=days,
            clock=self._host_clock,
            say=say,
            on_submits_applied=requests.on_submits_applied,
            on_slow_entry=slow.note_entry,
        )
        clock.on_correction = replica.correct_clock
        queries.log = log = self._raft_log(replica, snapshots)
        log.start_sync_thread()
        snapshots.sync_log = log.sync_applied
        place = self._node_ids.index(settings.node_id)
        return NodeParts(
            log=log,
            slow_syncs=SlowSyncs(take_longest_sync_ns, self._election_timeout_ms, say),
            replica=replica,
            event_log=event_log,
            index=index,
            sequencer=sequencer,
            leases=leases,
            digests=digests,
            clock_watch=clock_watch,
            disk_watch=status.disk_watch,
            ingress=Ingress(pull, sequencer, leases, say, self._sockets.administering.allows),
            egress=egress,
            feed=feed,
            requests=requests,
            status=status,
            days=days,
            snapshots=snapshots,
            fetch=self._fetch(),
            zap=self._sockets.zap,
            peers=self._sockets.statuses(),
            join=self._sockets.join,
            reconnect=self._sockets.reconnect,
            wakeup=self.wakeup,
            supervisor=self._supervisor,
            clock=clock,
            say=say,
            genesis_entries=len(self._genesis),
            signaled=self._signaled,
            bar_earlier_releases=partial(
                bar_earlier_releases, Path(settings.genesis).parent, settings.node_id
            ),
            status_phase_ns=STATUS_PERIOD_NS * place // len(self._node_ids),
        )

    def _measure_sync(self) -> int:
        return self.parts.log.measure_sync()

    def _signaled(self) -> frozenset[str]:
        """Return the processes that get the default timeouts instead of the configured ones."""
        if self._election_timeout_ms == ELECTION_TIMEOUT_MS:
            return frozenset()
        return self._signaled_processes.names()

    def _log_base(self) -> int:
        """Where the journal begins; read only when the newest snapshot cannot be used."""
        folder = self._data / "journal"
        intent = intended(folder, self._cluster_id)
        if intent is not None and path_of(self._data / "snapshots", intent[0]).exists():
            return intent[0]  # a crash interrupted the installation, and the log will carry it out
        if not folder.is_dir() or not any(folder.iterdir()):
            return 0  # not made yet
        try:
            return base_of(folder, cluster_id=self._cluster_id, node_id=self._settings.node_id)
        except JournalDamagedError as error:
            raise _damaged(error) from error

    def _status(
        self, index: EventIndex, days: TradingDays, clock_watch: ClockWatch, scrub: Scrub
    ) -> StatusReader:
        return StatusReader(
            node_id=self._settings.node_id,
            engine=self._engine,
            event_log=self._event_log,
            index=index,
            days=days,
            clock=self._clock,
            clock_watch=clock_watch,
            disk_watch=DiskWatch(SYNCS),
            cluster_id=self._cluster_id,
            durability=self._settings.durability,
            scrub=scrub,
            skip_orders=self._guard.order_count,
            archive_fetch=self._archive_fetch,
            say=self._say,
        )

    def _snapshots(self, folder: Path) -> Snapshots:
        return Snapshots(
            folder,
            engine=self._engine,
            event_log=self._event_log,
            cluster_id=self._cluster_id,
            turn=self._node_ids.index(self._settings.node_id),
            node_count=len(self._node_ids),
            say=self._say,
            events_base=self._restored.events_base,
            day_end_index=self._restored.day_end_index,
            events_crc=self._restored.events_crc,
        )

    def _raft_log(self, replica: Replica, snapshots: Snapshots) -> RaftLog:
        self._check_journal()
        self._supervisor.busy("reading the journal", START_S)
        try:
            return RaftLog(
                self._settings.node_id,
                {node.node_id: node.raft for node in self._settings.nodes},
                self._cluster_id,
                keys.KeyFolder(Path(self._settings.keys)).cluster_key(),
                self._data / "journal",
                on_commit=replica.on_commit,
                on_skip=replica.on_skip,
                start_index=self._restored.log_index,
                election_timeout_s=self._election_timeout_ms / 1_000,
                snapshot_source=snapshots,
                snapshot_folder=self._data / "snapshots",
                on_installed=self._on_installed,
                read_keys=KeyListReader(Path(self._settings.keys)).read,
                report=lambda event, values: self._say.warning(event, **values),
            )
        except JournalDamagedError as error:
            raise _damaged(error) from error

    def _check_journal(self) -> None:
        """Beginning with an empty journal, this node could deny what it voted for and acknowledged.

        Raises: SettingsError.
        """
        journal, node_id = self._data / "journal", self._settings.node_id
        if not self._settings.has_journal or (journal.is_dir() and any(journal.iterdir())):
            return
        raise StorageError(
            what=f"the journal of {node_id} is missing: {journal}",
            why="this node had a journal, and must not start with an empty log under its old name",
            do=f"stop the venue, then run `oms cluster replace {node_id} NEW` with an unused "
            "node name",
            read="docs/trouble.md, Replace a node",
        )

    def _fetch(self) -> OutputsFetch | None:
        """Fetches missing outputs from the other nodes; None: none are missing."""
        crc = self._restored.missing_crc
        if crc is None:
            return None
        return OutputsFetch(self._event_log, self._sockets.routers(), crc=crc, say=self._say)

    def _on_installed(self, log_index: int, path: Path) -> None:
        """The leader's snapshot is here: this process' state is of the past."""
        self._say.warning("snapshot_installed", log_index=log_index, file=path.name)
        self._archive_fetch.request(self.parts.days.trading_date)
        self.wakeup.is_restart_wanted = True

    def run(self) -> None:
        """Run until asked to stop, then stop cleanly. Starts the process anew if a snapshot was
        installed: the same way as any start.
        """
        self.wakeup.catch_signals()
        MetricsServer(NodeNumbers(self.parts, self._data), self._settings.metrics, self._say)
        status = self.parts.log.status()
        is_excluded = status.has_lost_entries or status.needs_admission
        if self._restored.log_index and status.is_joining and not is_excluded:
            self._archive_fetch.request(0)  # A crash may have preceded `_on_installed`.
        self._archive_fetch.start(self.parts.status.latest)
        pin_to_core(self._core)  # the other threads exist: they must not share the core
        gc.collect()
        gc.freeze()  # what exists now lives as long as the process: no collection looks at it again
        self._say.info(
            "started",
            pid=os.getpid(),
            engine=self._settings.engine,
            applied_index=self._engine.applied_index,
            event_seq=self._event_log.event_seq,
        )
        loop = Loop(self.parts, CpuWatch(time.thread_time_ns))
        loop.run()
        self._stop()
        if loop.successor:
            node_id = self._settings.node_id
            raise VenueUnavailable(
                what=f"{node_id} is no longer a member of the cluster",
                why=f"{loop.successor} replaced this node while it was down",
                do="do not start the node again; keep its directory until the cluster is healthy",
                read="docs/changing-nodes.md, Replace a lost host",
            )
        if self.parts.status.loop_state.log.has_withdrawn_keys:
            raise InvalidConfiguration(
                what=f"{self._settings.node_id} has a new disk and an outdated cluster.toml",
                why="the file has a lower revision, and a key that the other nodes have withdrawn",
                do="copy the operator's cluster.toml to this host or to its issued directory, and"
                " start the node again",
                read="docs/reference/issued-directories.md, Revisions",
            )
        if self.wakeup.is_restart_wanted and not self.wakeup.is_stop_wanted:
            affinity.unpin()
            os.execv(  # noqa: S606  # this very command line, as it was given
                sys.executable, [sys.executable, *sys.orig_argv[1:]]
            )

    def _stop(self) -> None:
        """The log first: once it is synced and closed, the others elect without waiting."""
        parts = self.parts
        self._supervisor.busy("stopping", STOP_S)
        is_sound = not parts.status.loop_state.is_fenced
        if is_sound:
            parts.requests.stop_accepting()
            parts.log.close()
        parts.requests.refuse_snapshots("this node is stopping")
        parts.requests.transfers.refuse_all("this node is stopping")
        has_genesis = parts.replica.entries_applied >= parts.genesis_entries
        is_current = not self.wakeup.is_restart_wanted
        parts.snapshots.stop(is_last_wanted=is_sound and has_genesis and is_current)
        self._event_log.close()
        self._guard.close()
        self._sockets.close()
        self._say.info("stopped", applied_index=self._engine.applied_index)


@private_umask()
def main(make: Callable[[str], Engine] = make_engine, make_clock: type[Clock] = Clock) -> int:
    """Run a node; returns the exit code. `make` makes the engine that the settings name; tests
    give another engine or clock.
    """
    parser = argparse.ArgumentParser(
        prog="oms.venue.node.main", description="Run one node of a venue."
    )
    parser.add_argument("--settings", type=Path, required=True, help="node.toml")
    arguments = parser.parse_args()
    say = Log("?", sys.stderr)
    try:
        settings = load(arguments.settings, NodeSettings)
        say = CountedLog(settings.node_id, sys.stderr)
        raise_open_files()
        Node(settings, say, make(settings.engine), make_clock()).run()
    except SettingsError as error:
        say.error("cannot_start", reason=str(error))
        return exit_code(error)
    except Exception as error:  # noqa: BLE001  the top of the process: say why, then die
        say.error("failed", reason=repr(error), traceback=traceback.format_exc())
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
