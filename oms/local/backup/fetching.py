"""The process that copies the other nodes' history into the archive of a node that lacks it.

The node starts it (oms/venue/node/events/archive_fetch.py), and starts it again if it fails. It has
the lowest priority, reads from followers first, and exits with the node. The work is done when
nothing is missing, or when every other node has sent what it has.
"""

import os
import sys
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.requests import NodeRequests
from oms.config import NodeAddress, SettingsError
from oms.local.backup.filling import IncompleteDay, fill_entries, fill_events, fill_snapshots
from oms.local.backup.missing import missing_in
from oms.local.backup.remote_files import RemoteFiles
from oms.runtime.process_log import Log
from oms.venue.node.events.archive_fetch import EXIT_UNKNOWN_KEYS, MARKER, Task
from oms.venue.replication.stored_log import SegmentDamaged, days_of
from oms.wire.transport import keys

_NICE: Final = 10  # At 19, a busy host starves the transfer, and the cluster stays degraded.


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
    if missing and (failures or len(sources) < len(task.settings.nodes) - 1):
        return 1 if failures else EXIT_UNKNOWN_KEYS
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


def peers_of(task: Task, log: Log) -> list[NodeAddress]:
    """Return the members from which this node can fetch, the leader last. Raises: SettingsError."""
    nodes = {one.node_id: one for one in task.settings.nodes}
    for by in task.status.replaced:
        if nodes.pop(by.old, None) is not None:
            nodes[by.node_id] = NodeAddress(
                by.node_id, by.raft, by.pull, by.pub, by.feed, by.router
            )
    known, peers = keys.KeyFolder(Path(task.settings.keys)), []
    for name, address in nodes.items():
        if not known.public_or(keys.node_name(name), ""):
            reason = "the node's key is missing; copy the operator's cluster.toml to this host"
            log.warning("archive_not_fetched", peer=name, reason=reason)
        elif name in task.status.of_other_history:
            log.warning("archive_not_fetched", peer=name, reason="the node has another history")
        elif name != task.settings.node_id:
            peers.append(address)
    return sorted(peers, key=lambda one: one.node_id == task.status.leader_id)


def main() -> int:
    os.nice(_NICE)
    task = msgspec.json.decode(sys.stdin.buffer.readline(), type=Task)
    threading.Thread(target=_exit_with_the_node, daemon=True).start()
    settings = task.settings
    log = Log(settings.node_id, sys.stderr)
    try:
        peers = peers_of(task, log)
        with NodeRequests(peers, Path(settings.keys), keys.node_name(settings.node_id)) as requests:
            sources = [RemoteFiles(requests, one.node_id, lambda: True) for one in peers]
            return fetch(task, sources, log)
    except (OSError, SettingsError) as error:
        log.warning("archive_not_fetched", reason=str(error))
        return 1


def _exit_with_the_node() -> None:
    os.read(sys.stdin.fileno(), 1)
    os._exit(1)


if __name__ == "__main__":
    sys.exit(main())
