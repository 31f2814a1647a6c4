"""Restarts the processes of this host one at a time, while the venue trades.

Called by `oms cluster restart` and `oms cluster keys`. A process is stopped only while the venue is
healthy apart from its clocks, slow disks, damaged events and CPU time, and a node only after it has
handed over leadership. Every wait prints its reason.
"""

import contextlib
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Final

from oms.cli import pin, up_metrics, up_service
from oms.cli.cluster import gateway_tls
from oms.cli.cluster.health import Criteria, look
from oms.cli.cluster.transfer import transfer_leadership
from oms.cli.texts import say
from oms.config import SettingsError
from oms.datadir import listening
from oms.datadir.folder import DataFolder
from oms.datadir.processes import COMPANIONS, HISTORY, TIMETABLE
from oms.errors import CommandRejected, InvalidConfiguration, VenueUnavailable
from oms.local.health.clocks import clock_differs
from oms.local.health.releases import RAISE_RULES
from oms.local.health.verdict import LAG_MAX, Health, Verdict
from oms.local.venue import LocalVenue
from oms.messages.link import Status
from oms.runtime.atomic_files import write_whole
from oms.runtime.system import is_listening
from oms.service import installed
from oms.venue.node.clocks import kept_time

TIMEOUT_S: Final = 120.0  # for each step
SETTLE_S: Final = 5.0  # for the first health check, because a busy node may miss one request
TRANSFER_S: Final = 10.0  # for one attempt
SURVIVAL_S: Final = 5.0  # A companion without a metrics address has started if it runs this long.
QUIET_S: Final = 3.0  # A shorter wait is not reported.
REPEAT_S: Final = 10.0
POLL_S: Final = 0.1
READ: Final = "docs/upgrades.md"
_ADVICE: Final = "follow the advice of `oms cluster health`, and repeat the command"


def require_healthy(
    venue: LocalVenue, what: str, to_restart: Sequence[str] = (), *, checks_cores: bool = True
) -> Health:
    """Check that a process can be stopped and started safely.

    `history` need not be running if it is named in `to_restart`. An earlier release's process
    exits as soon as a report of the newly installed release migrates the reporting database.
    `checks_cores` is False if the caller replaces the saved choice of cores.

    Raises: SettingsError, with `what` as its first line.
    """
    require_usable(venue.folder, what, checks_cores=checks_cores)
    deadline = time.monotonic() + SETTLE_S
    while (found := _health(venue)).verdict is not Verdict.HEALTHY:
        if HISTORY in to_restart and found.ended == [HISTORY] and len(found.reasons) == 1:
            break
        if time.monotonic() >= deadline:
            why = f"the venue is not healthy: {'; '.join(found.reasons)}"
            do = RAISE_RULES if RAISE_RULES in found.remedies else _ADVICE
            raise CommandRejected(what=what, why=why, do=do, read=READ)
        time.sleep(POLL_S)
    return found


def require_usable(folder: DataFolder, what: str, *, checks_cores: bool = True) -> None:
    """Raises: SettingsError if a process of this host could not start with its settings."""
    for name, error in folder.unusable.items():
        why = f"{name} could not start again with its current settings:\n{error}"
        raise InvalidConfiguration(what=what, why=why, do="correct the settings first", read=READ)
    gateway_tls.require_protection(folder, what)
    if checks_cores:
        pin.check_saved(folder.path)


def all_names(venue: LocalVenue) -> list[str]:
    """Return every process that a new release or a new key requires to be restarted."""
    return [TIMETABLE, *venue.names] if up_service.has_idle_timetable(venue) else venue.names


def in_order(venue: LocalVenue, names: Sequence[str], leader: str | None) -> list[str]:
    """Sort processes for a restart: `history`, other companions, gateways, followers, the leader.

    A change of keys depends on this order, because a gateway reads the nodes' keys at its start.
    """
    known = (name for name in all_names(venue) if name in names)
    return sorted(known, key=lambda name: (name != HISTORY, name == leader))


def successors(statuses: Iterable[Status | None], leader: str) -> list[str]:
    """Return the other nodes, without those that cannot lead because their clocks are wrong."""
    others = [one for one in statuses if one is not None and one.node_id != leader]
    return [one.node_id for one in others if one.may_lead or not clock_differs(one)]


def restart_each(
    venue: LocalVenue, names: Sequence[str], timeout_s: float = TIMEOUT_S
) -> Iterator[str]:
    """Restart the processes, and yield each name once the venue is healthy again.

    Raises: SettingsError. The remaining processes then keep running.
    """
    ordered = in_order(venue, names, venue.leader(0))
    node_ids = [node.node_id for node in venue.nodes]
    for position, name in enumerate(ordered):
        print(f"restarting {name} ({position + 1} of {len(ordered)})", flush=True)
        step = _Step(venue, name, ordered[position + 1 :], timeout_s)
        if name in node_ids:
            if len(node_ids) - 1 <= len(node_ids) // 2:
                say(f"trading pauses, because the venue has no majority without {name}")
            if len(node_ids) > 1:
                step.wait(step.hand_over)
        step.restart()
        yield name


class _Step:
    """The restart of one process. Each condition returns why it is not met, or an empty string."""

    def __init__(
        self, venue: LocalVenue, name: str, remaining: Sequence[str], timeout_s: float
    ) -> None:
        self._venue = venue
        self._name = name
        self._remaining = remaining
        self._timeout_s = timeout_s
        self._is_service = installed.is_service(venue.folder.path)

    def hand_over(self) -> str:
        """Make another node the leader, preferably one that has been restarted."""
        venue = self._venue
        leader = venue.leader(0)
        if leader != self._name:
            return "" if leader else "no leader accepts orders"
        others = successors(venue.statuses().values(), self._name)
        successor = next((name for name in others if name not in self._remaining), None)
        try:
            done = transfer_leadership(venue.requests(), successor, time.monotonic() + TRANSFER_S)
        except SettingsError as error:
            return f"{self._name} is still the leader ({' '.join(str(error).split())})"
        if done.leader_id == self._name:
            return f"{self._name} was elected again"
        print(f"{self._name} handed leadership over to {done.leader_id}", flush=True)
        return ""

    def restart(self) -> None:
        venue, name = self._venue, self._name
        if name == TIMETABLE and name not in venue.names:
            up_service.restart_idle_timetable()
            return
        statuses = venue.statuses()
        applied = [one.applied_index for one in statuses.values() if one is not None]
        if len(statuses) == 1 and (status := statuses.get(name)) and status.refused_step_ns:
            self._keep_time(status)
        up_service.restart(venue, name)
        started_s = time.monotonic()
        self.wait(lambda: self._why_not_started(max(applied, default=0), started_s))
        self.wait(self._why_not_healthy)

    def _keep_time(self, status: Status) -> None:
        """In a rolling upgrade, the only node may run a release that does not store its time."""
        folder, content = self._venue.folder, kept_time.encode(status.timestamp_ns)
        with up_service.services_files(folder.path):
            write_whole(folder.node_settings(self._name).with_name(kept_time.FILE_NAME), content)

    def wait(self, condition: Callable[[], str]) -> None:
        """Wait until the condition is met. Raises: SettingsError."""
        report_s = time.monotonic() + QUIET_S
        deadline = time.monotonic() + self._timeout_s
        while reason := condition():
            self._check_running()
            if time.monotonic() >= deadline:
                raise self._stopped(f"after {self._timeout_s:g} seconds: {reason}")
            if time.monotonic() >= report_s:
                report_s = time.monotonic() + REPEAT_S
                say(f"waiting: {reason}")
            time.sleep(POLL_S)

    def _why_not_started(self, log_index: int, started_s: float) -> str:
        venue, name = self._venue, self._name
        if name not in COMPANIONS:
            return "" if venue.takes_part(name, log_index) else f"{name} is not ready"
        pid, address = venue.pids()[name], up_metrics.addresses(venue.folder).get(name)
        if pid is not None:
            has_survived = time.monotonic() - started_s > SURVIVAL_S
            if has_survived or (address and is_listening(pid, listening.split(address)[1])):
                return ""
        return f"{name} is not ready"

    def _why_not_healthy(self) -> str:
        found = _health(self._venue)
        if found.verdict is Verdict.HEALTHY:
            return ""
        return "; ".join(found.reasons) or "the venue is not healthy"

    def _check_running(self) -> None:
        """Raises: SettingsError if a process has exited, and systemd will not start it again."""
        venue = self._venue
        if self._is_service:
            return
        for name, pid in venue.pids().items():
            if pid is None and (name in COMPANIONS or not venue.folder.is_operators):
                raise self._stopped(f"{name} has exited{venue.last_lines(name)}")

    def _stopped(self, why: str) -> SettingsError:
        remaining = f"; not restarted: {', '.join(self._remaining)}" if self._remaining else ""
        return VenueUnavailable(
            what=f"the restart stopped at {self._name}{remaining}", why=why, do=_ADVICE, read=READ
        )


def _health(venue: LocalVenue) -> Health:
    with contextlib.closing(venue):  # New connections reach a restarted node without a delay.
        return look(venue, venue.requests(), Criteria(lag_max=LAG_MAX, is_for_restart=True))
