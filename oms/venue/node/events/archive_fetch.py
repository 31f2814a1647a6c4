"""Runs the process that fetches the history which a node has skipped by installing a snapshot.

The file `fetch-archive` in the node's directory exists until that work is done, so the work resumes
after a crash. The file contains the first trading date to fetch, and is empty for all days. The
work is done by oms/local/backup/fetching.py, because a thread would compete with orders for the
interpreter.
"""

import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

import msgspec

from oms.config import NodeSettings
from oms.datadir.programs import PROGRAMS
from oms.messages.link import Status
from oms.runtime import children
from oms.runtime.process_log import Log
from oms.venue.replication.segment_maker import sync_folder, write_aside

MARKER: Final = "fetch-archive"
# The fetching process exits with this code if the remaining days can only be on nodes whose keys
# are unknown.
EXIT_UNKNOWN_KEYS: Final = 3
_POLL_S: Final = 0.1
_RETRY_MAX_S: Final = 30.0


class Task(msgspec.Struct, frozen=True):
    """The input of the fetching process, which reads it as one line of JSON.

    The process exits when its standard input is closed.
    """

    settings: NodeSettings
    status: Status


class ArchiveFetch:
    """Runs the child process that fetches missing archived days from other nodes.

    `is_pending` is true while other nodes may have history that this node still has to fetch.
    """

    def __init__(self, settings: NodeSettings, log: Log) -> None:
        self._settings = settings
        self._log = log
        self._marker = Path(settings.data) / MARKER
        self.is_pending = self._marker.exists()

    def request(self, from_date: int) -> None:
        """Record on disk that `start` must fetch the archived days from `from_date` on.

        Earlier days are not fetched, because an operator may have moved them away deliberately.
        """
        if self._marker.exists():
            return
        try:
            write_aside(self._marker, str(from_date or "").encode())
            sync_folder(self._marker.parent)
        except OSError as error:
            self._log.error("archive_not_fetched", reason=str(error))
        else:
            self.is_pending = True

    def start(self, status: Callable[[], Status | None]) -> None:
        """Start a thread that fetches the missing days, if any are pending.

        `status` is called on that thread, and returns the node's latest status.
        """
        if self.is_pending:
            threading.Thread(target=self._run, args=(status,), name="archive", daemon=True).start()

    def _run(self, latest_status: Callable[[], Status | None]) -> None:
        retry_s = 1.0
        while self._marker.exists():
            status = latest_status()
            # Wait for a leader and for a complete event log, because a day that ends while its
            # events are missing must be fetched too.
            if status is None or status.outputs_missing or status.leader_id is None:
                time.sleep(_POLL_S)
            elif exit_code := self._fetch(status):
                # A fetch that lacks the other nodes' keys is not reported as pending, because a
                # rolling restart with those keys waits for a healthy cluster.
                self.is_pending = exit_code != EXIT_UNKNOWN_KEYS
                time.sleep(retry_s)
                retry_s = min(2 * retry_s, _RETRY_MAX_S)
        self.is_pending = False

    def _fetch(self, status: Status) -> int:
        try:
            with subprocess.Popen(  # noqa: S603  # The command is this package's own module.
                children.module_command(PROGRAMS["archive-fetch"]),
                stdin=subprocess.PIPE,
                env=children.child_environment(),
            ) as process:
                assert process.stdin is not None
                process.stdin.write(msgspec.json.encode(Task(self._settings, status)) + b"\n")
                process.stdin.flush()
                return process.wait()
        except OSError as error:
            self._log.warning("archive_not_fetched", reason=str(error))
            return 1
