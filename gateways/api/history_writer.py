"""Runs the process `history` as a child of a gateway, in a venue on several hosts.

Called by `process.py`. The child starts and stops with its gateway, so an upgrade or a rotation of
keys needs no step for it. If a host has several HTTP or gRPC gateways, a lock selects one of them,
and another takes over when that one exits. A failure of the child never stops the gateway.
"""

import fcntl
import subprocess
import threading
import time
from pathlib import Path
from typing import Final

from oms.datadir import history_failure
from oms.datadir.folder import is_of_several
from oms.datadir.processes import HISTORY, Program
from oms.datadir.programs import PROGRAMS
from oms.runtime.children import child_environment
from oms.runtime.process_log import Log
from oms.venue.history import damage_mark
from oms.venue.history.store import tables_of

PAUSE_MIN_S: Final = 1.0
PAUSE_MAX_S: Final = 60.0
RECOVERED_S: Final = 10.0  # A child that has run for so long no longer counts as failing.


class HistoryWriter:
    """Restarts the child whenever it exits."""

    def __init__(self, settings: Path, log: Log) -> None:
        self._settings = settings
        self._log = log
        self._failing_until_s = 0.0

    def is_failing(self) -> bool:
        """Whether the child keeps exiting, or runs but cannot update the database."""
        keeps_exiting = time.monotonic() < self._failing_until_s
        data = self._settings.parent
        is_damaged = damage_mark.exists(tables_of(data))
        return keeps_exiting or is_damaged or history_failure.is_signaled(data)

    def supervise(self) -> None:
        pause_s = PAUSE_MIN_S
        while True:
            began_s = time.monotonic()
            try:
                reason = f"exit code {_run_child(self._settings)}"
            except OSError as error:
                reason = str(error)
            if not self._settings.exists():
                return
            if time.monotonic() - began_s > PAUSE_MAX_S:
                pause_s = PAUSE_MIN_S
            if pause_s > PAUSE_MIN_S:
                self._failing_until_s = time.monotonic() + pause_s + RECOVERED_S
            self._log.error("history_exited", reason=reason, restart_in_s=pause_s)
            time.sleep(pause_s)
            pause_s = min(2 * pause_s, PAUSE_MAX_S)


def start_if_configured(data: Path, log: Log) -> HistoryWriter | None:
    """Return None unless this host runs the process.

    Call this before the gateway is pinned to a core, which the child would inherit.
    """
    settings = data / f"{HISTORY}.toml"
    if not is_of_several(data) or not settings.exists():
        return None
    writer = HistoryWriter(settings, log)
    threading.Thread(target=writer.supervise, name=HISTORY, daemon=True).start()
    return writer


def _run_child(settings: Path) -> int:
    """Wait for the lock, and run the child. It shares the lock, so two children never overlap."""
    with (settings.parent / "run" / f"{HISTORY}.lock").open("ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not settings.exists():  # The process was turned off in the meantime.
            return 0
        with subprocess.Popen(  # noqa: S603 - This is Quorate's own module.
            Program(HISTORY, PROGRAMS["gateway-history"], settings).command(),
            stdin=subprocess.PIPE,
            env=child_environment(),
            pass_fds=[lock.fileno()],
        ) as child:
            return child.wait()
