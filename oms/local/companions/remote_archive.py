"""Reads archived log entries from the nodes of a venue on several hosts.

Called by `log_source.py`. A gap stays in a reporting database until it is rebuilt. It is therefore
reported only if a majority of the nodes responds, and each of those has been found to lack it.
"""

import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from oms.admin.requests import NodeRequests
from oms.local.backup.remote_files import RemoteFiles, skips_of
from oms.messages.link import Status
from oms.venue.history.gaps import LogGapError
from oms.venue.node.events.stored_files import SNAPSHOT
from oms.venue.node.recovery import restoring, skip_orders
from oms.venue.replication.snapshot_file import SnapshotDamaged
from oms.venue.replication.stored_log import StoredLog, days_of


class Stretch(NamedTuple):
    """The committed entries that one node has without a gap, up to and including `last`."""

    entries: Iterator[tuple[int, bytes]]
    last: int


def find_entries(
    requests: NodeRequests, nodes: Sequence[Status], wanted: range, cluster_id: int
) -> Stretch:
    """Find the first node that has the start of `wanted`. Raises: LogGapError, OSError.

    The stretch continues beyond `wanted`, because the journal is fetched to index the archive.
    """
    gap_ends, failures = [], []
    for node in nodes:
        files = RemoteFiles(requests, node.node_id)
        try:
            log = StoredLog(files, wanted[0])
        except OSError as error:
            failures.append(str(error))
            continue
        gap = next((gap for gap in log.gaps if gap[-1] >= wanted[0]), None)
        last = min(node.applied_index, gap[0] - 1 if gap else log.last_index)
        if last >= wanted[0]:
            return Stretch(_entries(files, log, wanted[0], last), last)
        if gap and wanted[0] in gap and not node.is_fetching_archive:
            gap_ends.append(gap[-1])
        else:
            failures.append(f"{node.node_id} is still catching up")
    if failures or 2 * len(gap_ends) <= len(requests.node_ids):
        raise OSError("; ".join(failures) or "less than a majority of the nodes responds")
    sources = [RemoteFiles(requests, node.node_id) for node in nodes]
    raise LogGapError(wanted[0], _oldest_state(sources, min(gap_ends), cluster_id))


def _entries(
    files: RemoteFiles, log: StoredLog, first: int, last: int
) -> Iterator[tuple[int, bytes]]:
    skips = skips_of(files)
    for entry in log.entries(first, last):
        if entry.is_ours:
            is_skipped = skip_orders.find(skips, entry.log_index, entry.batch)
            yield entry.log_index, b"" if is_skipped else entry.batch


def _oldest_state(sources: Sequence[RemoteFiles], base_index: int, cluster_id: int) -> bytes:
    """Return the engine state of the oldest intact snapshot at or after `base_index`."""
    found = [
        (name, directory, files)
        for files in sources
        for directory in ("snapshots", *(f"archive/{day}" for day in days_of(files)))
        for name in files.names(directory)
        if SNAPSHOT.fullmatch(name) and int(Path(name).stem, 16) >= base_index
    ]
    why = f"no node has a snapshot at or after log index {base_index:,}"
    for name, directory, files in sorted(found, key=lambda one: one[0]):
        with tempfile.TemporaryDirectory() as temporary:
            copy = Path(temporary, name)
            copy.write_bytes(files.read(f"{directory}/{name}"))
            try:
                return bytes(restoring.read(copy, cluster_id).state)
            except SnapshotDamaged as error:
                why = f"{directory}/{name} of {files} is damaged: {error}"
    raise OSError(why)
