"""A whole venue on this machine: nodes and gateways as processes over one data folder.

Called by `oms up`, `status`, `down`, `demo` and `replay`, and by the tests' fixture. An instance
belongs to one thread. Promises: `start` returns when orders are accepted, or raises an error with
the failed process and its last log lines; only processes of this folder are ever signaled; a
temporary venue leaves neither process nor file, even when its maker is killed (`guardian.py`).
"""

import contextlib
import signal
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Final, Self, Unpack

from oms.config import NodeAddress, VenueConfig
from oms.errors import VenueUnavailable
from oms.local import listening
from oms.local.folder import DataFolder, Options, open_folder
from oms.local.gateway_kinds import KINDS
from oms.local.guardian import guarded_folder
from oms.local.health import leader_of
from oms.local.last_words import Ending
from oms.local.processes import COMPANIONS, HISTORY, ROBOTS, TIMETABLE, Processes, Program, Release
from oms.local.requests import NoAnswer, NodeRequests, RequestRefused
from oms.messages.enums import Phase
from oms.messages.link import GetBook, GetDirectory, GetStatus, Status
from oms.messages.views import BookView, Directory
from oms.system import is_listening

START_TIMEOUT_S: Final = 30.0
GRACE_S: Final = 10.0
STATUS_TIMEOUT_S: Final = 0.5
POLL_S: Final = 0.02
MARKET_QTY: Final = 1_000  # robots quote so much on each side, then trade it
_NODE_MODULE: Final = "oms.node.main"
_GATEWAY_MODULES: Final = {protocol: kind.module for protocol, kind in KINDS.items()}
_READ: Final = "docs/trouble.md, When something does not start"


class VenueError(VenueUnavailable):
    """The venue could not do what was asked; with reason and advice, like each SettingsError."""


class StartCanceled(Exception):
    """`start` was canceled; the processes that it had started run until `stop`."""


def never() -> bool:
    return False


class LocalVenue:
    """See the module's header."""

    def __init__(self, folder: DataFolder) -> None:
        self.folder = folder
        self.node_module = ""  # the module that nodes run; "": the product's
        self.enter: dict[str, list[str]] = {}  # by process: a command that runs the process' own
        self.provoked: set[str] = set()  # logins with a fault that may still be due
        self._processes = Processes(folder.run, folder.logs)
        self._requests: NodeRequests | None = None

    @classmethod
    def format(cls, data_dir: Path | str, config: VenueConfig, **wanted: Unpack[Options]) -> Self:
        """Make a venue in an empty or new folder. Raises: SettingsError."""
        from oms.local.new_venue import format_folder  # noqa: PLC0415 - loads the engine

        return cls(format_folder(Path(data_dir), config, **wanted))

    @classmethod
    def open(cls, data_dir: Path | str) -> Self:
        return cls(open_folder(Path(data_dir)))

    @classmethod
    @contextlib.contextmanager
    def temporary(
        cls,
        config: VenueConfig,
        *,
        is_canceled: Callable[[], bool] = never,
        **wanted: Unpack[Options],
    ) -> Iterator[Self]:
        """A running venue in a temporary folder, for tests (`reset`); removed at the end.

        Raises: VenueError, StartCanceled.
        """
        wanted.setdefault("is_test", True)
        with guarded_folder() as path, cls.format(path / "venue", config, **wanted) as venue:
            venue.start(is_canceled=is_canceled)
            yield venue

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    # ---- paths, names, addresses

    @property
    def nodes(self) -> list[NodeAddress]:
        return self.folder.venue.nodes

    @property
    def keys(self) -> Path:
        return self.folder.keys

    @property
    def gateway_addresses(self) -> list[tuple[str, int]]:
        """The addresses of the binary gateways for programs on this machine."""
        return self.addresses_of("binary")

    def addresses_of(self, protocol: str) -> list[tuple[str, int]]:
        """The addresses of a protocol's gateways for programs on this machine."""
        split = [
            listening.split(gateway.listen)
            for gateway in self.folder.venue.gateways
            if gateway.protocol == protocol
        ]
        return [(listening.reached_at(host), port) for host, port in split]

    @property
    def timetable(self) -> Path:
        """The timetable's file, which exists if the venue has one."""
        return self.settings_of(TIMETABLE)

    def settings_of(self, name: str) -> Path:
        """The settings of the timetable's or the history's process, which runs if they exist."""
        return self.folder.path / f"{name}.toml"

    @property
    def names(self) -> list[str]:
        """The names of all processes in the order in which they are ended: nodes last."""
        others = [name for name in COMPANIONS if self.settings_of(name).exists()]
        others += [gateway.name for gateway in self.folder.venue.gateways]
        return [*others, *(node.node_id for node in self.nodes)]

    def pids(self) -> dict[str, int | None]:
        """The pid of each process, None where it does not run."""
        return {name: self._processes.pid(name) for name in self.names}

    def recorded_release(self, name: str) -> Release | None:
        """The release that started a process of this host; None if it predates such records."""
        return self._processes.recorded_release(name)

    def asked(self) -> list[str]:
        """The nodes that can answer: those that run here, or all if they run elsewhere."""
        names, pids = [node.node_id for node in self.nodes], self.pids()
        return [name for name in names if self.folder.is_operators or pids[name] is not None]

    def silence(self, name: str) -> str:
        """Why a node does not answer, in a few words."""
        if self.folder.is_lost(name):
            return "folder gone"
        if name in self.asked():
            return "no answer"
        return "settings unusable" if name in self.folder.unusable else "not running"

    def endings(self) -> dict[str, Ending]:
        """Why processes ended, by name, as far as their logs have a reason."""
        found = {name: self._processes.ending(name) for name in self.names}
        return {name: ending for name, ending in found.items() if ending is not None}

    @property
    def is_running(self) -> bool:
        return any(pid is not None for pid in self.pids().values())

    def log_file(self, name: str) -> Path:
        return self._processes.log_file(name)

    # ---- start, stop, kill

    def start(
        self, timeout_s: float = START_TIMEOUT_S, *, is_canceled: Callable[[], bool] = never
    ) -> None:
        """Start all processes that do not run and wait until orders are accepted.

        Raises: VenueError, also when the venue runs but one node refuses to start; StartCanceled
        soon after `is_canceled` returns True.
        """
        deadline = time.monotonic() + timeout_s
        spared = (len(self.nodes) - 1) // 2
        with self.locked():
            for name in reversed(self.names):
                if name not in self.folder.kept_out:
                    self._processes.start(self._program(name))
            while self.leader() is None:
                _raise_if_canceled(is_canceled)
                self._check_alive(deadline, "no leader was elected in time", spared=spared)
                time.sleep(POLL_S)
            for gateway in self.folder.venue.gateways:
                if gateway.name in self.folder.unusable:
                    continue
                while not self.takes_part(gateway.name):
                    _raise_if_canceled(is_canceled)
                    complaint = f"gateway {gateway.name} is not listening"
                    self._check_alive(deadline, complaint, spared=spared)
                    time.sleep(POLL_S)
            if self._processes.pid(ROBOTS) is not None:
                self._wait_market(deadline)
            self._check_everybody(deadline)

    def stop(
        self, grace_s: float = GRACE_S, *, names: Sequence[str] = (), is_killed: bool = False
    ) -> list[str]:
        """End the named processes, or all; returns the names of those that ran. SIGTERM first,
        SIGKILL after `grace_s`; or SIGKILL at once. Raises: VenueError for an unknown name.
        """
        self._check_names(names)
        wanted = [name for name in self.names if not names or name in names]
        with self.locked():
            pids = self.pids()
            ran = [name for name in wanted if pids[name] is not None]
            if is_killed:
                self._processes.kill(ran)
            node_ids = {node.node_id for node in self.nodes}
            self._processes.stop([name for name in wanted if name not in node_ids], grace_s)
            self._processes.stop([name for name in wanted if name in node_ids], grace_s)
        if not names:
            self.close()
        return ran

    def reopen(self) -> None:
        """Read the folder again, after a node was replaced. Raises: SettingsError."""
        self.close()
        self.folder = open_folder(self.folder.path)

    def reset(self) -> None:
        """Reset a venue for tests to its configuration, so that tests do not affect each other:
        without orders, with cash, shares, phases and limits as at first (`reset.py` names what
        stays). It takes some hundredths of a second. Raises: SettingsError.
        """
        from oms.local import reset  # noqa: PLC0415 - loads numpy

        beginning = reset.read_beginning(self.folder.reset)
        has_robots = self.kill(ROBOTS, signal.SIGSTOP)
        try:
            reset.reset(self.requests(), beginning, self.folder.venue.time_zone)
        finally:
            self.kill(ROBOTS, signal.SIGCONT)
        if has_robots:
            self._wait_market(time.monotonic() + START_TIMEOUT_S)

    def provoke(self, user: str, fault: str, *, ms: int = 0, reason: str = "", at: str = "") -> str:
        """Order a fault for one login (docs/testing.md, Faults on demand); returns what happens.
        `at`: the gateway, if there are several. Raises: SettingsError.
        """
        from oms.faults import Wish  # noqa: PLC0415 - few venues are asked for any
        from oms.local import provoke  # noqa: PLC0415

        does = provoke.provoke(self.folder, Wish(user, fault, ms, reason), at)
        (self.provoked.discard if fault == "none" else self.provoked.add)(user)
        return does

    def close(self) -> None:
        """Close the connections to the nodes, which go on. A later request opens them again."""
        if self._requests is not None:
            self._requests.close()
            self._requests = None

    def _check_names(self, names: Sequence[str]) -> None:
        unknown = [name for name in names if name not in self.names]
        if unknown:
            raise VenueError(
                what="nothing was stopped",
                why=f"the venue has no process named {', '.join(map(repr, unknown))}",
                do=f"choose from {', '.join(self.names)}",
                read="docs/operating.md, Stop a venue",
            )

    def kill(self, name: str, sig: signal.Signals = signal.SIGKILL) -> bool:
        """Send a signal to a process; SIGKILL returns when it is gone. False: it does not run."""
        if sig == signal.SIGKILL:
            return bool(self._processes.kill([name]))
        return self._processes.signal(name, sig)

    def wait_gone(self, name: str, timeout_s: float) -> bool:
        """Wait until a killed process has ended. False: it still runs."""
        return self._processes.wait_gone(name, timeout_s)

    def restart(self, name: str, timeout_s: float = START_TIMEOUT_S) -> None:
        """Start a killed process again, or end and start a running one; returns when it takes part
        again. The others are not touched. Raises: VenueError.
        """
        self.stop(names=[name])
        known = [status.applied_index for status in self.statuses().values() if status is not None]
        self.start_node(name)
        deadline = time.monotonic() + timeout_s
        while not self.takes_part(name, max(known, default=0)):
            if self._processes.pid(name) is None or time.monotonic() > deadline:
                raise VenueError(
                    what=f"{name} did not restart",
                    why=self.last_lines(name).lstrip(),
                    do="check the log lines above; a node also requires a running majority of the nodes",
                    read=_READ,
                )
            time.sleep(POLL_S)

    def start_node(self, name: str) -> int:
        """Start one node (or another process) that does not run; returns its pid at once."""
        return self._processes.start(self._program(name))

    # ---- the nodes' state

    def requests(self) -> NodeRequests:
        """The connections to the nodes, made at first use; for this thread."""
        if self._requests is None:
            self._requests = NodeRequests(self.nodes, self.keys)
        return self._requests

    def statuses(self, timeout_s: float = STATUS_TIMEOUT_S) -> dict[str, Status | None]:
        """The status of every node; None for one that does not run or answer."""
        answers = self.requests().ask_all(GetStatus(), Status, timeout_s, self.asked())
        return {node.node_id: answers.get(node.node_id) for node in self.nodes}

    def leader(self) -> str | None:
        """The node that accepts commands; of several the one with the highest term."""
        found = leader_of(self.statuses().values())
        return None if found is None else found.node_id

    def wait_equal(self, timeout_s: float = START_TIMEOUT_S) -> list[Status]:
        """Wait until all nodes have the same log index and digest.

        Raises: VenueError when time is up, or digests differ at one index.
        """
        deadline = time.monotonic() + timeout_s
        while True:
            statuses = list(self.statuses().values())
            known = [status for status in statuses if status is not None]
            if len(known) == len(statuses) and len({s.applied_index for s in known}) == 1:
                if len({status.digest for status in known}) == 1:
                    return known
                why = ", ".join(f"{s.node_id} has {s.digest}" for s in known)
                raise VenueError(
                    what=f"the nodes' digests differ at log index {known[0].applied_index}",
                    why=why,
                    do="this is a bug in Quorate; keep the data directory, and report the bug",
                    read=_READ,
                )
            self._check_alive(deadline, "the nodes did not reach the same log index in time")
            time.sleep(POLL_S)

    # ---- inside

    def _program(self, name: str) -> Program:
        protocols = {gateway.name: gateway.protocol for gateway in self.folder.venue.gateways}
        if name in protocols:
            module = _GATEWAY_MODULES[protocols[name]]
            settings = self.folder.gateway_settings(name)
        elif name in COMPANIONS:
            module, settings = COMPANIONS[name], self.settings_of(name)
        else:
            module = self.node_module or _NODE_MODULE
            settings = self.folder.node_settings(name)
        return Program(name, module, settings, enter=tuple(self.enter.get(name, ())))

    def _wait_market(self, deadline: float) -> None:
        """Wait until robots quote both sides of all trading instruments. Raises: VenueError."""
        quoted: set[int] = set()
        while not self._is_all_quoted(quoted):
            self._check_alive(deadline, "the simulated traders did not quote every instrument in time", spared=len(self.nodes))
            time.sleep(POLL_S)

    def _is_all_quoted(self, quoted: set[int]) -> bool:
        """Adds to `quoted` the instruments that have both sides. A busy node is no answer yet."""
        asks, leader = self.requests(), self.leader() or self.nodes[0].node_id
        try:
            found = asks.ask(leader, GetDirectory(), Directory, STATUS_TIMEOUT_S).instruments
            wanted = {one.instrument_id for one in found if one.phase == Phase.CONTINUOUS}
            for number in wanted - quoted:
                book = asks.ask(leader, GetBook(number, 9), BookView, STATUS_TIMEOUT_S)
                if any(sum(at.qty for at in side) < MARKET_QTY for side in (book.bids, book.asks)):
                    return False
                quoted.add(number)
        except (NoAnswer, RequestRefused):
            return False
        return True

    def takes_part(self, name: str, log_index: int = 0) -> bool:
        """Whether a gateway listens, or a node has applied the log up to `log_index`."""
        pid = self._processes.pid(name)
        for gateway in self.folder.venue.gateways:
            if gateway.name == name:
                return pid is not None and is_listening(pid, listening.split(gateway.listen)[1])
        status = self.statuses().get(name)
        return name in COMPANIONS or (status is not None and status.applied_index >= log_index)

    def _check_everybody(self, deadline: float) -> None:
        """Wait until all nodes answer, while the venue already accepts orders. One that refuses to
        start may read a long journal before. Raises: VenueError when a node is missing.
        """
        names = dict.fromkeys([*(node.node_id for node in self.nodes), *self.folder.kept_out])
        while True:
            silent = [name for name, status in self.statuses().items() if status is None]
            dead = [name for name in names if self._processes.pid(name) is None]
            if not dead and not silent:
                return
            if dead or time.monotonic() >= deadline:
                break
            time.sleep(POLL_S)
        name, state = (dead[0], "is not running") if dead else (silent[0], "is not ready")
        ending = self._processes.ending(name)
        do = (
            "the node may still be replaying a long log, so wait; if it hangs, run "
            f"`oms down --now {name}` and then `oms up`"
        )
        if dead:
            do = "fix the cause in the log lines above, and run `oms up` again"
        raise VenueError(
            what=f"{name} {state}; the venue accepts orders without it",
            why="".join(map(self.last_lines, dead or silent)),
            do=ending.do if ending and ending.do else do,
            read=_READ,
        )

    def _check_alive(self, deadline: float, complaint: str, *, spared: int = 0) -> None:
        """Raises: VenueError: time is up, or more ended than `spared` nodes."""
        nodes = {node.node_id for node in self.nodes}
        # The history may start later, and gateways with unusable settings are left out.
        late = {HISTORY, *(self.folder.unusable.keys() - nodes)}
        dead = [name for name, pid in self.pids().items() if pid is None and name not in late]
        if len(dead) > spared or not nodes.issuperset(dead):
            complaint = f"{dead[0]} exited"
        elif time.monotonic() < deadline:
            return
        raise VenueError(
            what=f"the venue in {self.folder.path} is not running correctly",
            why=complaint + "".join(map(self.last_lines, dead or self.names)),
            do="fix the cause in the log lines above, then run `oms down` and `oms up`",
            read=_READ,
        )

    def last_lines(self, name: str) -> str:
        if name in self.folder.kept_out:
            return f"\n{self.folder.kept_out[name]}"
        ending = self._processes.ending(name)
        why = "" if ending is None else f"\n--- {name} exited: {ending.why}"
        return f"\n--- last lines of {self.log_file(name)}\n{self._processes.log_tail(name)}{why}"

    def locked(self) -> AbstractContextManager[None]:
        """A lock for `up` and `down`: one at a time for a folder."""
        return self._processes.locked()

    @contextlib.contextmanager
    def restarting(self) -> Iterator[None]:
        """Exclude a second rolling restart, which could stop another node. Raises: VenueError."""
        with self._processes.restart_lock() as is_ours:
            if not is_ours:
                raise VenueError(
                    what="nothing was changed or restarted",
                    why="another `oms cluster restart` or `oms cluster keys` is running",
                    do="wait until that command has finished",
                    read="docs/operating.md, Restart or upgrade",
                )
            yield


def _raise_if_canceled(is_canceled: Callable[[], bool]) -> None:
    if is_canceled():
        raise StartCanceled
