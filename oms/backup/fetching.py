"""The process that copies the other nodes' history into the archive of a node that lacks it.

The node starts it (oms/node/archive_fetch.py), and starts it again if it fails. It has the lowest
priority, reads from followers first, and exits with the node. The work is done when nothing is
missing, or when every other node has sent what it has.
"""

import os
import sys
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.requests import NodeRequests
from oms.backup.filling import IncompleteDay, fill_entries, fill_events, fill_snapshots
from oms.backup.missing import missing_in
from oms.backup.remote_files import NotServed, RemoteFiles
from oms.config import SettingsError
from oms.node.archive_fetch import EXIT_UNSUPPORTED, MARKER, Task
from oms.replication.stored_log import SegmentDamaged, days_of
from oms.runtime.process_log import Log
from oms.transport import keys

_NICE: Final = 19


def fetch(task: Task, sources: Sequence[RemoteFiles], log: Log) -> int:
    """Return the exit code, and remove the marker if that is 0. Raises: OSError, SettingsError."""
    node = Path(task.settings.data)
    failures = []
    for source in sources:
        try:
            _fetch_from(source, task, log)
        except OSError as error:
            log.warning("archive_not_fetched", peer=str(source), reason=str(error))
            if not isinstance(error, SegmentDamaged):  # Another attempt cannot repair damage.
                failures.append(error)
        if not any(missing_in(node).counts):
            break
    missing = missing_in(node).texts()
    if missing and failures:
        return EXIT_UNSUPPORTED if all(isinstance(one, NotServed) for one in failures) else 1
    (node / MARKER).unlink()
    (log.warning if missing else log.info)("archive_fetched", missing="; ".join(missing))
    return 0


def _fetch_from(source: RemoteFiles, task: Task, log: Log) -> None:
    node, days = Path(task.settings.data), days_of(source)
    from_day = (node / MARKER).read_text("utf-8").strip()
    if 0 < task.settings.archive_days < len(days):
        from_day = max(from_day, days[-task.settings.archive_days])
    for day in reversed(days):
        if day >= from_day:
            try:
                fill_events(node, source, day, task.status.events_base)
                fill_snapshots(node, source, day)
            except IncompleteDay as error:
                log.warning("archive_not_fetched", peer=str(source), reason=str(error))
    fill_entries(node, source, from_day)


def main() -> int:
    os.nice(_NICE)
    task = msgspec.json.decode(sys.stdin.buffer.readline(), type=Task)
    threading.Thread(target=_exit_with_the_node, daemon=True).start()
    settings, status = task.settings, task.status
    log = Log(settings.node_id, sys.stderr)
    excluded = {settings.node_id, *(one.old for one in status.replaced or ())}
    peers = [one for one in settings.nodes if one.node_id not in excluded]
    peers.sort(key=lambda one: one.node_id == status.leader_id)
    try:
        with NodeRequests(peers, Path(settings.keys), keys.node_name(settings.node_id)) as requests:
            return fetch(task, [RemoteFiles(requests, one.node_id) for one in peers], log)
    except (OSError, SettingsError) as error:
        log.warning("archive_not_fetched", reason=str(error))
        return 1


def _exit_with_the_node() -> None:
    os.read(sys.stdin.fileno(), 1)
    os._exit(1)


if __name__ == "__main__":
    sys.exit(main())
