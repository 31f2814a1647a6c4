"""Connects `oms.price_paths` to the simulated traders of a test venue that has a data directory.

Each request uses its own connection to the traders' socket. If the traders are not running, their
state file still shows how earlier paths ended, and no path can be started.
"""

import contextlib
import time
from collections.abc import Iterator
from typing import Final

import msgspec

from oms.datadir import control_on_demand, paper_mark
from oms.datadir.folder import DataFolder
from oms.datadir.processes import ROBOTS, Processes
from oms.errors import OutcomeUnknown
from oms.testvenue.control_socket import BlockingConnection, NoReply
from oms.testvenue.price_paths import messages
from oms.testvenue.price_paths import state_file as path_state
from oms.testvenue.price_paths.interface import PricePaths, find_status
from oms.testvenue.price_paths.messages import Cancel, Reply, Report, Request, Start, Suspend
from oms.testvenue.price_paths.results import (
    READ,
    PathCause,
    PathStatus,
    interrupted,
    invalid,
    rejected,
)

GREETING_WITHIN_S: Final = 20.0
REPLY_WITHIN_S: Final = 100.0  # This is longer than the traders wait for the venue.
_POLL_S: Final = 0.05


def paths_of(folder: DataFolder) -> PricePaths:
    """Raises: PathRejected unless the venue is a test venue on one host."""
    if not control_on_demand.is_offered(folder.path):
        why = f"the venue in {folder.path} is not a test venue that runs on one host"
        raise rejected(PathCause.NOT_A_TEST_VENUE, why)
    return PricePaths(PathHost(folder))


class PathHost:
    """The `oms.testvenue.price_paths.interface.Host` of a `LocalVenue`."""

    def __init__(self, folder: DataFolder) -> None:
        self._folder = folder

    def start(self, request: Start) -> PathStatus:
        with _connect(self._folder) as connection:
            if connection is None:
                why = f"no simulated traders are running on the venue in {self._folder.path}"
                raise rejected(PathCause.NO_TRADERS, why)
            return _exchange(connection, request).statuses[0]

    def statuses(self) -> list[PathStatus]:
        return self._statuses_after(Report())

    def cancel(self, path_id: int) -> PathStatus:
        return find_status(self._statuses_after(Cancel(path_id)), path_id)

    def wait(self, path_id: int, timeout_s: float | None) -> PathStatus:
        began_s = time.monotonic()
        while True:
            status = find_status(self.statuses(), path_id)
            is_late = timeout_s is not None and time.monotonic() - began_s >= timeout_s
            if status.state != "running" or is_late:
                return status
            time.sleep(_POLL_S)

    def _statuses_after(self, request: Report | Cancel) -> list[PathStatus]:
        with _connect(self._folder, patience_s=0) as connection, contextlib.suppress(_TradersGone):
            if connection is not None:
                return _exchange(connection, request).statuses
        return [interrupted(status) for status in path_state.load(self._folder.path).statuses]


def running_symbols(folder: DataFolder) -> set[str]:
    """Return the instruments in which a path runs. The traders are asked only if one may run."""
    if all(status.state != "running" for status in path_state.load(folder.path).statuses):
        return set()
    return {status.symbol for status in PathHost(folder).statuses() if status.state == "running"}


@contextlib.contextmanager
def suspended(folder: DataFolder) -> Iterator[None]:
    """End all paths for a reset. After the block, the traders return to the configured prices."""
    state = path_state.load(folder.path)
    # On a paper venue, the traders also follow splits, which the saved state does not record.
    if not state.moved and not paper_mark.read(folder.path):
        yield
        return
    with _connect(folder) as connection:
        if connection is None:
            path_state.save(folder.path, msgspec.structs.replace(state, moved=[]))
            yield
        else:
            _exchange(connection, Suspend())
            yield
            _exchange(connection, Report())


class _TradersGone(OutcomeUnknown):
    """The traders' process has ended during a request."""


@contextlib.contextmanager
def _connect(
    folder: DataFolder, patience_s: float = GREETING_WITHIN_S
) -> Iterator[BlockingConnection | None]:
    """Yield a connection that has been greeted, or None if the traders are not running.

    A process that is still starting gets `patience_s` to open its socket.
    """
    processes, deadline_s = Processes(folder.run, folder.logs), time.monotonic() + patience_s
    while True:
        with contextlib.closing(BlockingConnection()) as connection:
            if _is_greeted(connection, folder):
                yield connection
                return
        if time.monotonic() >= deadline_s or processes.pid(ROBOTS) is None:
            yield None
            return
        time.sleep(_POLL_S)


def _is_greeted(connection: BlockingConnection, folder: DataFolder) -> bool:
    path = folder.run / messages.SOCKET
    try:
        return connection.connect(path, GREETING_WITHIN_S, expects_greeting=True)
    except TimeoutError, BlockingIOError:
        why = f"the simulated traders did not respond within {GREETING_WITHIN_S:.0f} s"
        raise rejected(PathCause.NO_TRADERS, why) from None


def _exchange(connection: BlockingConnection, request: Request) -> Reply:
    """Raises: InvalidArgument, PathRejected, OutcomeUnknown."""
    try:
        reply = connection.exchange(request, Reply, REPLY_WITHIN_S)
    except NoReply as error:
        kind = OutcomeUnknown if isinstance(error.__cause__, TimeoutError) else _TradersGone
        raise kind(
            what="the state of the price path is unknown",
            why="the simulated traders did not reply",
            do="check with `oms status` and `oms path list`",
            read=READ,
        ) from None
    if reply.cause is not None:
        raise rejected(reply.cause, reply.why)
    if reply.why:
        raise invalid(reply.why, reply.do)
    return reply
