"""`oms backup --follow`: the process that keeps a backup up to date."""

import contextlib
import signal
import sys
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from oms.cli.metrics_address import check_metrics_address
from oms.cli.progress import progress
from oms.config import METRICS_ANYWHERE
from oms.errors import StorageError
from oms.local.backup import backup_key
from oms.local.backup.checking import verify
from oms.local.backup.destination import held_for_following, mark_as_followed
from oms.local.backup.followed import Appender
from oms.local.backup.following import PAUSE_S, Follower
from oms.local.backup.kept import READ_FOLLOW, read_backup
from oms.local.backup.missing import missing_in
from oms.local.backup.watching import Watch
from oms.messages.link import Replaced
from oms.runtime import hangup
from oms.venue.metrics.counted_log import CountedLog
from oms.venue.metrics.server import MetricsServer

_STOP_SIGNALS: Final = (signal.SIGINT, signal.SIGTERM)


def follow(out: Path, key: Path, metrics: str | None) -> None:
    """Follow the venue until SIGINT or SIGTERM. Raises: SettingsError."""
    if metrics is not None:
        check_metrics_address(metrics)
    hangup.ignore_unless_in_terminal()
    try:
        with _stop_signal() as stop, held_for_following(out):
            _follow_until(stop, out, key, metrics or METRICS_ANYWHERE)
    except OSError as error:
        raise StorageError(
            what=f"cannot write to the backup in {out}; it is valid up to its last synced entry",
            why=str(error),
            do="check its free space and permissions, and run the command again",
            read=READ_FOLLOW,
        ) from error


def _follow_until(stop: threading.Event, out: Path, key: Path, metrics: str) -> None:
    log = CountedLog("backup", sys.stderr, role="process")
    with contextlib.ExitStack() as connection:
        nodes = connection.enter_context(backup_key.connect(key, read_backup(out)))
        watch = Watch(out)
        with progress("verifying", "entries") as on_progress:
            _, kept, end, engine, _ = verify(out, on_progress)
        for text in missing_in(kept.node(out).path).texts():
            log.warning("backup_incomplete", missing=text)
        with contextlib.closing(Appender(out, kept, end)) as appender:
            mark_as_followed(out, kept)
            follower = Follower(nodes, appender, engine, log, stop.is_set)
            with contextlib.closing(MetricsServer(follower, metrics, log)):
                follower.run_round()
                replaced: tuple[Replaced, ...] = ()
                while not stop.wait(PAUSE_S):
                    watch.check()
                    if follower.replaced != replaced:
                        replaced = follower.replaced
                        if _update_key(key, replaced, nodes.node_ids, log):
                            connection.close()
                            nodes = connection.enter_context(backup_key.connect(key, kept))
                            follower.use(nodes)
                    follower.run_round()
            log.info("stopped", log_index=appender.end.log_index)


def _update_key(key: Path, replaced: Sequence[Replaced], known: list[str], log: CountedLog) -> bool:
    """Return whether the key's directory now lists other nodes."""
    if not any(one.old in known for one in replaced):
        return False
    try:
        backup_key.record_replacements(key, replaced)
    except OSError as error:  # The remaining nodes can still be followed.
        log.warning("backup_key_not_updated", reason=str(error))
        return False
    return True


@contextlib.contextmanager
def _stop_signal() -> Iterator[threading.Event]:
    stop = threading.Event()
    before = [signal.signal(number, lambda *_: stop.set()) for number in _STOP_SIGNALS]
    try:
        yield stop
    finally:
        for number, handler in zip(_STOP_SIGNALS, before, strict=True):
            signal.signal(number, handler)
