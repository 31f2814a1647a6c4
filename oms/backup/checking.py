"""Checks a backup: its files against their checksums, and its log against the venue's digest."""

import os
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Final

from oms.backup.kept import VENUE, Backup, damaged, read_backup, sha256_of
from oms.bounds import EVENT_BYTES
from oms.config import SettingsError
from oms.messages.records import BATCH_HEADER
from oms.node import skip_orders, snapshot_shelf
from oms.node.engine import make_engine
from oms.node.event_file import ARCHIVE, AllEvents, seq_at
from oms.node.log_replay import LogReplay
from oms.node.snapshot_shelf import NodeFolder
from oms.replication import snapshot_file
from oms.replication.journal_reader import JournalEntry, JournalReader, OnProgress

_GENESIS: Final = "genesis.bin"


class CopyDiffers(Exception):
    """A copy of a node's directory does not give the venue's state. The text names the place."""


def verify(backup: Path, on_progress: OnProgress) -> Backup:
    """Check all of a backup without changing it. Raises: SettingsError."""
    kept = read_backup(backup)
    node = kept.node(backup)
    try:
        if kept.generation:
            _compare_files(backup, kept)
        elif not (backup / VENUE / _GENESIS).is_file():
            raise damaged(backup, f"{VENUE}/{_GENESIS} is missing")
        replay = _replay(node, kept.log_index, kept.digest, on_progress, None)
        with closing(AllEvents(node.events)) as events:
            if events.event_seq < replay.report.event_seq:
                raise damaged(backup, f"{node.events.relative_to(backup)} is incomplete")
        for view in snapshot_shelf.load_all(node)[0]:
            if view.fault:
                raise damaged(backup, f"snapshot {view.file}: {view.fault}")
    except (CopyDiffers, OSError) as error:
        raise damaged(backup, str(error)) from error
    return kept


def _compare_files(backup: Path, kept: Backup) -> None:
    content = kept.content(backup)
    for file in kept.files:
        path = content / file.path
        name = path.relative_to(backup)
        if not path.is_file():
            raise damaged(backup, f"{name} is missing")
        if (size := path.stat().st_size) != file.size:
            raise damaged(backup, f"{name} has {size:,} bytes instead of {file.size:,}")
        if sha256_of(path) != file.sha256:
            raise damaged(backup, f"{name} does not match its checksum")
    if unlisted := kept.unlisted_files(backup):
        raise damaged(backup, f"{unlisted[0].relative_to(backup)} is not part of the backup")


def complete(copy: NodeFolder, log_index: int, digest: str, on_progress: OnProgress) -> None:
    """Check a new copy, and add a snapshot of its last state and the events before that.

    The node may not have written its last events yet. Raises: CopyDiffers, OSError.
    """
    for view in snapshot_shelf.load_all(copy)[0]:
        if view.fault:  # The node's snapshot is damaged. The log replaces it.
            (copy.snapshots / Path(view.file).name).unlink()
    with closing(AllEvents(copy.events)) as events, copy.events.open("r+b") as file:
        file.seek(-events.odd_bytes, os.SEEK_END)

        def write_missing(records: bytes) -> None:
            last = seq_at(records) + len(records) // EVENT_BYTES - 1
            if last > events.event_seq:
                file.write(records[(events.event_seq - last) * EVENT_BYTES :])

        replay = _replay(copy, log_index, digest, on_progress, write_missing)
    if (snapshot := replay.snapshot(copy.cluster_id)) is not None:
        copy.snapshots.mkdir(mode=0o700, exist_ok=True)
        snapshot_file.write(copy.snapshots, snapshot)


def _replay(
    copy: NodeFolder,
    log_index: int,
    digest: str,
    on_progress: OnProgress,
    on_events: Callable[[bytes], None] | None,
) -> LogReplay:
    """Replay the journal up to `log_index`, where the state must have `digest`."""
    with closing(AllEvents(copy.events)) as events, _reader(copy, None) as reader:
        if reader.last_index < log_index:
            found = reader.damage or f"the log ends at index {reader.last_index:,}"
            raise CopyDiffers(f"{copy.journal} does not reach log index {log_index:,}: {found}")
        replay = LogReplay(
            make_engine(copy.engine),
            snapshots=snapshot_shelf.load_all(copy)[1],
            events=events,
            on_events=on_events,
            skips=skip_orders.load(copy.path),
        )
        report = replay.run(reader, until=log_index, on_progress=on_progress)
    if report.differences:
        first = report.differences[0]
        raise CopyDiffers(f"{first.part}, {first.place}: {first.text}")
    if digest not in {"", f"{report.digest:016x}"}:
        raise CopyDiffers(f"{copy.journal} gives the digest {report.digest:016x}, not {digest}")
    return replay


def _reader(node: NodeFolder, archive: Path | None) -> JournalReader:
    try:
        return JournalReader(
            node.journal, cluster_id=node.cluster_id, node_id=node.node_id, archive=archive
        )
    except SettingsError as error:
        raise CopyDiffers(f"{node.journal} is missing, or is not {node.node_id}'s") from error


def last_batch(node: NodeFolder, log_index: int) -> JournalEntry | None:
    """The last entry with commands up to `log_index`, or None if the node does not have it.

    The archive is read only if the journal begins later. Raises: CopyDiffers.
    """
    for archive in (None, node.path / ARCHIVE):
        with _reader(node, archive) as reader:
            if reader.last_index < log_index:
                return None
            for index in range(log_index, reader.base_index, -1):
                if (entry := next(reader.entries(index, index))).is_ours:
                    return entry
    return None


def time_of(entry: JournalEntry) -> int:
    return int(BATCH_HEADER.unpack_from(entry.batch)[4])
