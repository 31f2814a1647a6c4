"""The part of `LocalVenue` that asks the running processes for their state, and waits for it.

It starts and stops nothing. A wait that fails raises `VenueError` with the process concerned and
the last lines of its log.
"""

import time
from typing import Final

from oms.admin.requests import NodeRequests
from oms.config.timeouts import leader_timeout_s, start_timeout_s
from oms.datadir import listening
from oms.datadir.folder import DataFolder
from oms.datadir.last_words import Ending
from oms.datadir.processes import COMPANIONS, HISTORY, ROBOTS
from oms.errors import VenueUnavailable
from oms.local.health.verdict import leader_of
from oms.local.venue_layout import VenueLayout
from oms.messages.link import GetStatus, Status
from oms.runtime.system import is_listening
lazy from oms.local.testvenue.first_quotes import FirstQuotes

STATUS_TIMEOUT_S: Final = 0.5
POLL_S: Final = 0.02
READ_ON_STARTUP: Final = "docs/trouble.md, Startup errors"
_LOGGED_CAUSE: Final = "fix the cause in the log lines above"


class VenueError(VenueUnavailable):
    """A process of the venue did not start, is not running correctly, or does not exist.

    If a process has failed, the message includes the last lines of its log.
    """


class VenueState(VenueLayout):
    """Queries a venue's nodes, and checks that its processes are ready."""

    def __init__(self, folder: DataFolder) -> None:
        super().__init__(folder)
        self._requests: NodeRequests | None = None

    def close(self) -> None:
        """Close this object's connections to the nodes. The venue keeps running.

        A later call that needs the connections opens them again.
        """
        if self._requests is not None:
            self._requests.close()
            self._requests = None

    def requests(self) -> NodeRequests:
        """The connections to the nodes, which are opened at first use.

        :meta private:
        """
        if self._requests is None:
            self._requests = NodeRequests(self.nodes, self.keys)
        return self._requests

    def statuses(self, timeout_s: float = STATUS_TIMEOUT_S) -> dict[str, Status | None]:
        """Query the status of every node.

        Args:
            timeout_s: The maximum time to wait for the responses, in seconds.

        Returns:
            The `Status` by node name, or None for a node that is not running or did not respond.
        """
        answers = self.requests().ask_all(GetStatus(), Status, timeout_s, self.asked())
        return {node.node_id: answers.get(node.node_id) for node in self.nodes}

    def leader(self, timeout_s: float | None = None) -> str | None:
        """Find the leader, and wait for an election while a majority of the nodes is running.

        Suspended nodes, and nodes on other hosts, count as running.

        Args:
            timeout_s: The maximum time to wait, in seconds. With 0, the nodes are queried once.
                The default is five election timeouts, but at least 10 seconds.

        Returns:
            The name of the node that accepts commands, or None if there is none after the wait.
            If several nodes claim to lead, the one with the highest term is returned.
        """
        began = time.monotonic()
        while True:
            if found := leader_of(self.statuses().values()):
                return found.node_id
            if timeout_s is None:
                timeout_s = leader_timeout_s(self.folder.election_timeout_ms)
            has_majority = 2 * len(self.asked()) > len(self.nodes)
            if not has_majority or time.monotonic() - began >= timeout_s:
                return None
            time.sleep(POLL_S)

    def wait_equal(self, timeout_s: float | None = None) -> list[Status]:
        """Wait until all nodes have applied the same log index, and compare their digests.

        Args:
            timeout_s: The maximum time to wait, in seconds. The default is that of `start`.

        Returns:
            The status of each node.

        Raises:
            VenueError: The timeout expired, a process exited, or the digests differ.
        """
        deadline = self._deadline(timeout_s)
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
                    read=READ_ON_STARTUP,
                )
            self._check_alive(deadline, "the nodes did not reach the same log index in time")
            time.sleep(POLL_S)

    def _deadline(self, timeout_s: float | None = None) -> float:
        """Return the monotonic time at which a wait ends. The default is the limit on a start."""
        if timeout_s is None:
            timeout_s = start_timeout_s(self.folder.election_timeout_ms)
        return time.monotonic() + timeout_s

    def _wait_market(self, deadline: float) -> None:
        """Wait until robots quote both sides of their open instruments. Raises: VenueError."""
        quotes = FirstQuotes(self.folder, self.settings_of(ROBOTS))
        while not quotes.are_complete(self.requests(), self.leader(0) or self.nodes[0].node_id):
            self._check_alive(
                deadline,
                "the simulated traders did not quote every instrument in time",
                spared=len(self.nodes),
            )
            time.sleep(POLL_S)

    def takes_part(self, name: str, log_index: int = 0) -> bool:
        """Whether a gateway is listening, or a node has applied the log up to `log_index`.

        :meta private:
        """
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
            do = f"{_cause(ending)}, and run `oms up` again"
        raise VenueError(
            what=f"{name} {state}; the venue accepts orders without it",
            why="".join(map(self.last_lines, dead or silent)),
            do=ending.do if ending and ending.do else do,
            read=READ_ON_STARTUP,
        )

    def _check_alive(self, deadline: float, complaint: str, *, spared: int = 0) -> None:
        """Raises: VenueError: time is up, or more ended than `spared` nodes."""
        nodes = {node.node_id for node in self.nodes}
        # The history may start later, and gateways with unusable settings are left out.
        late = {HISTORY, *(self.folder.unusable.keys() - nodes)}
        pids = {} if self.folder.is_operators else self.pids()  # Remote processes have no pid.
        dead = [name for name, pid in pids.items() if pid is None and name not in late]
        if len(dead) > spared or not nodes.issuperset(dead):
            complaint = f"{dead[0]} exited"
        elif time.monotonic() < deadline:
            return
        ending = self._processes.ending(dead[0]) if dead else None
        do = f"{_cause(ending) if dead else _LOGGED_CAUSE}, then run `oms down` and `oms up`"
        raise VenueError(
            what=f"the venue in {self.folder.path} is not running correctly",
            why=complaint + "".join(map(self.last_lines, dead or self.names)),
            do=ending.do if ending and ending.do else do,
            read=READ_ON_STARTUP,
        )

    def last_lines(self, name: str) -> str:
        """The end of a process's log, formatted for an error message.

        :meta private:
        """
        if name in self.folder.kept_out:
            return f"\n{self.folder.kept_out[name]}"
        ending = self._processes.ending(name)
        why = "" if ending is None else f"\n--- {name} exited: {ending.why}"
        tail = self._processes.log_tail(name, self.folder.zone)
        return f"\n--- last lines of {self.log_file(name)}\n{tail}{why}"


def _cause(ending: Ending | None) -> str:
    """A process that has exited without logging an error was killed."""
    if ending is not None:
        return _LOGGED_CAUSE
    return (
        "the process was killed without logging an error, usually for lack of memory; give it more"
        " memory (docs/trouble.md, A node runs out of memory)"
    )
