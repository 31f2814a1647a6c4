"""`oms report export --follow`: the process that keeps PostgreSQL up to date.

It only reads the reporting database, and retries while either database is unavailable. Its lag is
measured against the nodes, so that the lag also grows if the process `history` has stopped.
"""

import contextlib
import sys
import threading
import time
from collections import deque
from pathlib import Path
from typing import Final, NoReturn

from oms.cli.report.interrupts import exiting_at_signal
from oms.config import METRICS_ANYWHERE
from oms.datadir import reserved_cores
from oms.errors import QuorateError
from oms.local.companions.log_source import VenueLog
from oms.venue.history.postgres.connection import Connection
from oms.venue.history.postgres.copying import Step, copy_batch
from oms.venue.history.postgres.errors import NotPermitted, SchemaMissing, Unavailable
from oms.venue.metrics import counted_log
from oms.venue.metrics.counted_log import CountedLog
from oms.venue.metrics.server import MetricsServer
from oms.venue.metrics.sheet import Sheet

PAUSE_S: Final = 0.2
RETRY_S: Final = 1.0
SAMPLE_S: Final = 0.5  # The pause between two requests for the venue's last event.
SAMPLES_MAX: Final = 1_000
READY_LAG_S: Final = 5.0
STUCK_S: Final = 3_600.0  # One step may read a whole table, in many statements.


def keep_copying(
    path: Path,
    connection: Connection,
    data: Path | None,
    metrics: str | None,
    *,
    accepts_restore: bool,
    is_partial: bool = False,
) -> NoReturn:
    """Copy until SIGINT or SIGTERM. Raises: QuorateError if an operator must act."""
    log = CountedLog("export", sys.stderr, role="process")
    status = Status(log)
    with contextlib.ExitStack() as stack:
        stack.enter_context(exiting_at_signal(lambda: log.info("stopped"), is_success=True))
        if data is not None:
            VenueLog(data, is_live=True).close()  # This rejects a wrong directory at once.
            reserved_cores.move_to_shared_cpus(data)
            stop = threading.Event()
            watcher = threading.Thread(target=_watch_venue, args=(data, status, stop))
            watcher.start()
            stack.callback(watcher.join)
            stack.callback(stop.set)
        stack.callback(MetricsServer(status, metrics or METRICS_ANYWHERE, log).close)
        awaits_schema = False
        while True:
            began_s = time.monotonic()
            try:
                step = copy_batch(
                    path, connection, accepts_restore=accepts_restore, is_partial=is_partial
                )
            except (Unavailable, NotPermitted) as error:
                # pg_restore grants the privileges only after it has completed the tables.
                if isinstance(error, NotPermitted) and not awaits_schema:
                    raise
                awaits_schema |= isinstance(error, SchemaMissing)
                status.record_failure(error)
                time.sleep(RETRY_S)
                continue
            awaits_schema = False
            if data is None:
                status.record_venue(began_s, step.source_seq)
            status.record_step(step)
            # The option does not apply to a restore that happens while the process runs.
            if step.lost is not None or not status.why_not_ready():
                accepts_restore = False
            if not step.has_more:
                time.sleep(PAUSE_S)


class Status:
    """The exporter's lag and metrics. It logs each change of its state once."""

    def __init__(self, log: CountedLog) -> None:
        self._log = log
        self._attempted_s = self._complete_s = time.monotonic()
        self._has_caught_up = False
        # Each sample is a time and the venue's last event, which is not exported yet.
        self._samples: deque[tuple[float, int]] = deque()
        self._log_index = 0
        self._logged: str | None = None

    def record_venue(self, now_s: float, event_seq: int) -> None:
        """Another thread may call this method."""
        if len(self._samples) < SAMPLES_MAX:
            self._samples.append((now_s, event_seq))

    def record_failure(self, error: QuorateError) -> None:
        self._attempted_s = time.monotonic()
        self._log_change(error.why, hint=error.do)

    def record_step(self, step: Step) -> None:
        self._attempted_s, self._log_index = time.monotonic(), step.log_index
        for days in step.missing:
            self._log.warning("missing_days", days=days.interval())
        if step.lost is not None:
            self._log.warning(
                "restore_accepted", lost_fills=step.lost.fills, lost_movements=step.lost.movements
            )
        while not step.has_more and self._samples and self._samples[0][1] <= step.source_seq:
            self._complete_s, self._has_caught_up = self._samples.popleft()[0], True
        if step.has_more:
            cause = "earlier rows are still being copied"
        elif self._samples:
            cause = "the reporting database is behind; check the process `history`"
        else:
            cause = "no node responds"
        if self._lag_s > READY_LAG_S:
            self._log_change(cause)
        elif self._has_caught_up:
            self._log_change("")

    def _log_change(self, problem: str, **details: str) -> None:
        if problem == self._logged:
            return
        self._logged = problem
        if problem:
            self._log.warning("not_following", reason=problem, **details)
        else:
            self._log.info("following", log_index=self._log_index)

    @property
    def _lag_s(self) -> float:
        return time.monotonic() - self._complete_s

    def metrics(self) -> str:
        sheet = Sheet()
        counted_log.describe(sheet, self._log)
        sheet.gauge(
            "quorate_export_lag_seconds",
            "Time since PostgreSQL was last known to contain every fill of the venue.",
            round(self._lag_s, 3),
        )
        sheet.gauge(
            "quorate_export_log_index",
            "The last log index that is committed in PostgreSQL.",
            self._log_index,
        )
        return sheet.text()

    def why_not_alive(self) -> str:
        idle_s = time.monotonic() - self._attempted_s
        return f"the process has made no progress for {idle_s:.0f} s" if idle_s > STUCK_S else ""

    def why_not_ready(self) -> str:
        if not self._has_caught_up:
            return "the export has not caught up yet"
        return f"the export is {self._lag_s:.0f} s behind" if self._lag_s > READY_LAG_S else ""


def _watch_venue(data: Path, status: Status, stop: threading.Event) -> None:
    """Sample the venue's last event. This has a thread, because a failed node delays a request."""
    while not stop.is_set():
        # The keys and addresses may have changed. Until they can be read again, the lag grows.
        with (
            contextlib.suppress(QuorateError, OSError),
            contextlib.closing(VenueLog(data, is_live=True)) as venue,
        ):
            while not stop.is_set():
                asked_s, event_seq = time.monotonic(), venue.last_event()
                if event_seq is None:
                    break
                status.record_venue(asked_s, event_seq)
                stop.wait(SAMPLE_S)
        stop.wait(RETRY_S)
