"""The process that keeps the tables of `oms report` up to date while a venue runs.

Started by the local venue or by an init system: `python -m oms.local.companions.report_keeper
--settings DIR/history.toml`; the file may be empty. The venue never waits for it. It may be killed
or stopped at any time, and continues after the last entry in the tables. Ends by a signal, with an
exit code of oms/service/exit_codes.py, or with 1 when the process itself failed.
"""

import contextlib
import gc
import os
import sqlite3
import sys
import time
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from typing import Final, NoReturn

from oms.admin.requests import NoAnswer
from oms.bounds import IDLE_AFTER_NS
from oms.datadir.history_failure import FailureSignal
from oms.datadir.processes import HISTORY
from oms.errors import StorageError
from oms.local.companions.log_source import VenueLog
from oms.local.companions.outage import Outage, disk_error
from oms.runtime.process_log import Log
from oms.venue.history.daily_check import DailyCheck
from oms.venue.history.keeper_presence import keeping
from oms.venue.history.sqlite_library import require_sqlite
from oms.venue.history.store import FILE, JOURNAL_BYTES_MAX, exclusive, tables_of
from oms.venue.history.writing.completion import Completion
from oms.venue.history.writing.following import Keeper, LogIsBehindError
from oms.venue.history.writing.pacing import Pacer
from oms.venue.metrics.companion import Companion, become
from oms.venue.metrics.sheet import Sheet

PERIOD_S: Final = 0.1  # from one check for new entries to the next
# The period of a busy or idle venue. Fewer commits use less CPU, and write each page less often.
SLOW_PERIOD_S: Final = 0.25
BUSY_ENTRIES: Final = 50  # in one turn
TURN_S: Final = 0.01  # between two pieces of work, so that a report can read the tables
LOOK_S: Final = 60.0  # between two checks of all nodes, the processes' logs and SQLite's journal
NICENESS: Final = 10  # nodes and gateways have priority


def keep(settings: Path, say: Log) -> NoReturn:
    """Keep the tables up to date until a signal. Raises: SettingsError."""
    require_sqlite()
    os.nice(NICENESS)
    data = settings.parent
    tables = tables_of(data)
    outage = Outage(FailureSignal(data), say)
    with contextlib.closing(VenueLog(data, is_live=True)) as log, contextlib.ExitStack() as stack:
        pacer = Pacer()
        keeper = Keeper(tables, log.cluster_id, log.entries, pacer.rest_if_due)
        stack.callback(keeper.close)
        # The replay reads another part of the log, so it needs its own reader.
        old_log = stack.enter_context(contextlib.closing(VenueLog(data, is_live=True)))
        completion = Completion(tables, log.cluster_id, old_log.entries, rest=pacer.rest_if_due)
        stack.callback(completion.close)
        check = stack.enter_context(contextlib.closing(DailyCheck(tables, say)))
        seen = Companion(data, HISTORY, say)
        seen.more = partial(describe, keeper)
        gc.freeze()  # A collection would otherwise scan all modules, for about 30 ms.
        say.info("started", pid=os.getpid())
        while True:
            seen.turned()
            try:
                tables.parent.mkdir(exist_ok=True)
                with keeping(tables.parent):
                    for pause_s in _turns(keeper, log, pacer, outage, data=data, say=say):
                        end_s = time.monotonic() + pause_s
                        if not keeper.is_behind and (keeper.awaits_replay or completion.has_file):
                            _complete_until(completion, tables.parent, end_s, say)
                        check.work_until(end_s)
                        outage.note_check(is_overdue=check.is_overdue)
                        time.sleep(max(0.0, end_s - time.monotonic()))
                        seen.turned()
            except (OSError, sqlite3.Error, StorageError) as error:
                if (cause := disk_error(error)) is None:
                    raise
                pause_s = outage.cannot_write(str(cause))
            check.close()
            completion.close()
            keeper.close()  # Its engine is ahead of the database after a failed commit.
            gc.collect()  # Otherwise, the engines of many attempts could accumulate.
            time.sleep(pause_s)


def _turns(
    keeper: Keeper, log: VenueLog, pacer: Pacer, outage: Outage, *, data: Path, say: Log
) -> Iterator[float]:
    """Update the database without end, and yield the pause after each turn in seconds."""
    look_s = idle_from_s = 0.0
    while True:
        began_s, index_before = time.monotonic(), log.last_index
        if not keeper.is_behind:
            pacer.begin_turn()
        try:
            done = keeper.turn(time.monotonic)
        except (NoAnswer, LogIsBehindError) as error:  # The nodes are starting, or have ended.
            yield outage.cannot_read(str(error))
            continue
        if done is not None:
            log.compare(done.log_index, done.digest)
        if time.monotonic() >= look_s:
            look_s = time.monotonic() + LOOK_S
            log.look_around()
            keeper.take_lines(data / "logs")
            kept = keeper.shorten_journal()
            if kept > JOURNAL_BYTES_MAX:
                say.warning("a_reader_keeps_the_journal", bytes=kept, file=FILE)
        outage.end()
        if log.last_index != index_before:
            idle_from_s = began_s + IDLE_AFTER_NS / 1e9
        is_slow = log.last_index - index_before >= BUSY_ENTRIES or began_s >= idle_from_s
        left_s = began_s + (SLOW_PERIOD_S if is_slow else PERIOD_S) - time.monotonic()
        yield TURN_S if keeper.is_behind else max(TURN_S, left_s)


def _complete_until(completion: Completion, folder: Path, end_s: float, say: Log) -> None:
    """Spend a pause on replaying the days that an older release has stored."""
    with exclusive(folder), contextlib.suppress(NoAnswer):
        if obstacle := completion.advance(lambda: time.monotonic() >= end_s):
            say.warning("migrated_without_the_log", reason=obstacle)


def describe(keeper: Keeper, sheet: Sheet) -> None:
    """Add the metrics of the reporting process."""
    means = "New orders, accepted or rejected, by the code path that recorded their entry."
    sheet.counters("quorate_history_orders_total", means, "path", keeper.orders_by_path)


if __name__ == "__main__":
    sys.exit(become(HISTORY, keep))
