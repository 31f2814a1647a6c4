"""This process's launchers (`launcher.py`), which start a venue's programs at half the cost.

Called by `processes.py`. A launcher is used only while its children inherit what a process spawned
now would inherit. It ends with its last venue or with this process, unless it is `kept`. Whatever
goes wrong with a launcher, the caller receives None, and spawns the program instead.
"""

import atexit
import contextlib
import os
import select
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

import msgspec

from oms.config.venue_kind import is_test_venue
from oms.datadir.guardian import MARK, marked
from oms.datadir.launcher import MESSAGE_BYTES_MAX, PLACEHOLDER, Fork, Import
from oms.datadir.programs import PROGRAMS
from oms.runtime.children import module_command
from oms.runtime.inheritance import inherited_state
from oms.runtime.release import installed_version

LAUNCHERS_MAX: Final = 16  # `oms chaos` needs one for each network namespace.
UNUSED_MAX: Final = 2
RESPONSE_TIMEOUT_S: Final = 30.0
_EXIT_TIMEOUT_S: Final = 1.0
_POLL_S: Final = 0.02


class Launcher:
    """One launcher process, and the socket to it."""

    def __init__(self, environment: dict[str, str], enter: Sequence[str], log: Path) -> None:
        """Raises: OSError."""
        self.venues: set[Path] = set()
        self.is_reusable = not enter  # What the command enters may end with the venue.
        self.has_failed = False  # Another launcher would probably fail in the same way.
        self._lock = threading.Lock()
        self._socket, theirs = socket.socketpair(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        try:
            with theirs, open(log, "ab", opener=_open_private) as output:
                self._process = subprocess.Popen(  # noqa: S603  # our own program
                    [*enter, *module_command(PROGRAMS["launcher"]), PLACEHOLDER],
                    env=environment,
                    stdin=theirs.fileno(),
                    stdout=output,
                    stderr=output,
                    start_new_session=True,
                )
        except OSError:
            self._socket.close()
            raise

    @property
    def is_alive(self) -> bool:
        return self._process.poll() is None

    def preload(self, modules: tuple[str, ...], log: Path, poll: Callable[[], None]) -> bool:
        """Import modules, and return whether that worked. `poll` may raise to abort the wait."""
        return bool(self._request(Import(modules, os.fsencode(log.absolute())), poll))

    def fork(self, *, module: str, settings: Path, log: Path, venue: Path) -> int | None:
        """Return the pid of a new process that runs the module, or None if there is none."""
        try:
            directory = Path.cwd()
        except OSError:  # It has been removed, so only a spawned process can inherit it.
            return None
        paths = map(os.fsencode, (settings, log, venue.absolute(), directory))
        return self._request(Fork(module, *paths), lambda: None) or None

    def _request(self, request: Import | Fork, poll: Callable[[], None]) -> int:
        with self._lock:
            try:
                self._socket.send(msgspec.msgpack.encode(request))
                if not self._has_response_in_time(poll):
                    # A child that responds later exits, and an earlier response can still be read.
                    self._socket.shutdown(socket.SHUT_RDWR)
                    self._kill()
                response = self._socket.recv(MESSAGE_BYTES_MAX)
            except OSError:
                response = b""
            except BaseException:
                self._kill()  # Its response would pass for the response to the next request.
                raise
            pid = int(response or 0)
            if not pid:
                self.has_failed, self.is_reusable = True, False
                self._kill()
            return pid

    def _has_response_in_time(self, poll: Callable[[], None]) -> bool:
        deadline = time.monotonic() + RESPONSE_TIMEOUT_S
        poller = select.poll()
        poller.register(self._socket, select.POLLIN)
        while time.monotonic() < deadline:
            poll()
            if poller.poll(_POLL_S * 1_000):
                return True
        return False

    def _kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def close(self) -> None:
        """End the launcher. Its children continue."""
        with self._lock:
            self._socket.close()
            with contextlib.suppress(subprocess.TimeoutExpired):
                self._process.wait(_EXIT_TIMEOUT_S)
            self._kill()

    def abandon(self) -> None:
        """In a forked copy of the owner, let go of the launcher without ending it."""
        self._socket.close()
        self._process.returncode = 0


@dataclass(slots=True)
class _Pool:
    lock: threading.Lock = field(default_factory=threading.Lock)
    launchers: dict[str, Launcher] = field(default_factory=dict)  # The last one was used last.
    keepers: int = 0


_POOL: Final = _Pool()


def launcher_for(venue: Path, enter: Sequence[str], log: Path) -> Launcher | None:
    """Return a launcher for the calling thread. The output of a new launcher goes to `log`.

    A launcher that has failed is not replaced until its venues have stopped.
    """
    environment = marked(venue) | {MARK: PLACEHOLDER}
    environment.pop("PYTEST_CURRENT_TEST", None)  # It changes with every test.
    try:
        # A production venue must not inherit the code of a test venue.
        kind = installed_version(), is_test_venue(venue), tuple(enter)
        key = repr((kind, inherited_state(environment)))
        with _POOL.lock:
            launcher = _POOL.launchers.pop(key, None)
            if launcher is not None and not (launcher.is_alive or launcher.has_failed):
                launcher.close()
                launcher = None
            launcher = _POOL.launchers[key] = launcher or Launcher(environment, enter, log)
            launcher.venues.add(venue.absolute())
            _close(list(_POOL.launchers)[:-LAUNCHERS_MAX])
    except OSError:  # For example, there is no /proc.
        return None
    return None if launcher.has_failed else launcher


def release(venue: Path) -> None:
    """End the launchers that only this venue, which has stopped, was using."""
    with _POOL.lock:
        for launcher in _POOL.launchers.values():
            launcher.venues.discard(venue.absolute())
        _close_unused()


@contextlib.contextmanager
def kept() -> Iterator[None]:
    """Keep launchers between venues, so that a later venue starts without any imports."""
    with _POOL.lock:
        _POOL.keepers += 1
    try:
        yield
    finally:
        with _POOL.lock:
            _POOL.keepers -= 1
            _close_unused()


def _close_unused() -> None:
    unused = [key for key, launcher in _POOL.launchers.items() if not launcher.venues]
    reusable = [key for key in unused if _POOL.launchers[key].is_reusable]
    spared = reusable[-UNUSED_MAX:] if _POOL.keepers else []
    _close([key for key in unused if key not in spared])


def _close(keys: list[str]) -> None:
    for key in keys:
        _POOL.launchers.pop(key).close()


def _abandon_all() -> None:
    _POOL.lock = threading.Lock()
    while _POOL.launchers:
        _POOL.launchers.popitem()[1].abandon()


def _open_private(path: str, flags: int) -> int:
    return os.open(path, flags, 0o600)


atexit.register(lambda: _close(list(_POOL.launchers)))
os.register_at_fork(after_in_child=_abandon_all)
