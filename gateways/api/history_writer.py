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

from oms.datadir.folder import is_of_several
from oms.datadir.processes import HISTORY, Program
from oms.runtime.children import child_environment
from oms.runtime.process_log import Log

PAUSE_MIN_S: Final = 1.0
PAUSE_MAX_S: Final = 60.0
_MODULE: Final = "oms.cli.gateway_history"


def start_if_configured(data: Path, log: Log) -> bool:
    """Return whether this host runs the process.

    Call this before the gateway is pinned to a core, which the child would inherit.
    """
    settings = data / f"{HISTORY}.toml"
    if not is_of_several(data) or not settings.exists():
        return False
    threading.Thread(target=_supervise, args=(settings, log), name=HISTORY, daemon=True).start()
    return True


def _supervise(settings: Path, log: Log) -> None:
    pause_s = PAUSE_MIN_S
    while True:
        began_s = time.monotonic()
        try:
            reason = f"exit code {_run_child(settings)}"
        except OSError as error:
            reason = str(error)
        if not settings.exists():
            return
        if time.monotonic() - began_s > PAUSE_MAX_S:
            pause_s = PAUSE_MIN_S
        log.error("history_exited", reason=reason, restart_in_s=pause_s)
        time.sleep(pause_s)
        pause_s = min(2 * pause_s, PAUSE_MAX_S)


def _run_child(settings: Path) -> int:
    """Wait for the lock, and run the child. It shares the lock, so two children never overlap."""
    with (settings.parent / "run" / f"{HISTORY}.lock").open("ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not settings.exists():  # The process was turned off in the meantime.
            return 0
        with subprocess.Popen(  # noqa: S603 - This is Quorate's own module.
            Program(HISTORY, _MODULE, settings).command(),
            stdin=subprocess.PIPE,
            env=child_environment(),
            pass_fds=[lock.fileno()],
        ) as child:
            return child.wait()
