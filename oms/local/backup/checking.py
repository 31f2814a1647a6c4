"""Checks a backup: its files against their checksums, and its log against the venue's digest."""

import os
import time
from collections.abc import Callable, Collection
from contextlib import closing
from pathlib import Path
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.config import GatewaySettings, NodeSettings, SettingsError, load
from oms.local.backup import followed
from oms.local.backup.archive_check import ArchiveDamaged, check_archive
from oms.local.backup.followed import End
from oms.local.backup.kept import (
    NODE,
    SETTINGS,
    VENUE,
    Backup,
    KeptFile,
    damaged,
    files_below,
    read_backup,
    sha256_of,
)
from oms.local.backup.selection import ADMINISTERS
from oms.venue.node.engine import Engine, make_engine
from oms.venue.node.events.event_file import ARCHIVE, AllEvents, seq_at
from oms.venue.node.events.stored_files import node_files
from oms.venue.node.recovery import skip_orders, snapshot_shelf
from oms.venue.node.recovery.log_replay import PROGRESS_ENTRIES, LogReplay, starts_a_day
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication import snapshot_file
from oms.venue.replication.journal_reader import JournalReader, OnProgress

_GENESIS: Final = "genesis.bin"
_SETTINGS_FILES: Final = f"{SETTINGS}/[a-z]*.toml"


class CopyDiffers(Exception):
    """A copy of a node's directory does not give the venue's state. The text names the place."""


class Verified(NamedTuple):
    """A backup that has passed every check."""

    path: Path
    kept: Backup
    end: End
    engine: Engine  # It has the state at that end.
    day_began_ns: int  # The earliest time of the last trading day that can be restored.


def verify(backup: Path, on_progress: OnProgress) -> Verified:
    """Check all of a backup without changing it. Raises: SettingsError."""
    kept = read_backup(backup)
    node, end = kept.node(backup), followed.read_end(backup, kept)
    try:
        if kept.generation:
            _compare_files(backup, kept)  # The archive was replayed when it was copied.
        elif not (backup / VENUE / _GENESIS).is_file():
            raise damaged(backup, f"{VENUE}/{_GENESIS} is missing")
        else:
            check_archive(node, files_below(node.path / ARCHIVE), None, on_progress)
        with closing(AllEvents(node.events)) as events:
            replay = _replay(node, events, (kept.log_index, kept.digest), on_progress, None)
            if events.event_seq < replay.report.event_seq and _needs_events(replay, node):
                raise damaged(backup, f"{node.events.relative_to(backup)} is incomplete")
        for view in snapshot_shelf.load_all(node)[0]:
            if view.fault:
                raise damaged(backup, f"snapshot {view.file}: {view.fault}")
        _check_settings(kept.files_in(backup, SETTINGS), kept.nodes)
        verified = Verified(backup, kept, end, replay.engine, replay.day_began_ns)
        return _replay_followed(verified, on_progress) if kept.is_followed else verified
    except (ArchiveDamaged, CopyDiffers, OSError) as error:
        raise damaged(backup, str(error)) from error


def _needs_events(replay: LogReplay, node: NodeFolder) -> bool:
    """An offline backup that has lost the day's events ends with a snapshot that needs none."""
    snapshot = replay.snapshot(node.cluster_id)
    return snapshot is None or snapshot.events_base < snapshot.event_seq


def _check_settings(paths: list[Path], node_ids: Collection[str]) -> None:
    """A restore must be able to read each settings file. Raises: SettingsError."""
    for path in paths:
        if path.suffix == ".toml":
            load(path, NodeSettings if path.stem in node_ids else GatewaySettings)


def _replay_followed(backup: Verified, on_progress: OnProgress) -> Verified:
    path, kept, end, engine, day_began_ns = backup
    followed.check_entries(path, kept, end)
    for entry in followed.read_entries(path, kept, end):
        has_events = entry.batch and engine.apply(entry.log_index, entry.batch)
        if has_events and starts_a_day(engine.events()):
            day_began_ns = engine.last_timestamp_ns
        if entry.log_index % PROGRESS_ENTRIES == 0:
            on_progress(entry.log_index - kept.log_index, end.log_index - kept.log_index)
    engine.skip_to(end.log_index)
    if (digest := f"{engine.digest():016x}") != end.digest:
        raise damaged(path, f"the followed entries give the digest {digest}, not {end.digest}")
    return backup._replace(day_began_ns=day_began_ns)


def _compare_files(backup: Path, kept: Backup) -> None:
    for file in kept.files:
        compare_file(backup, kept, file)
    refuse_added_history(backup, kept)


def compare_file(backup: Path, kept: Backup, file: KeptFile) -> None:
    """Raises: SettingsError, OSError."""
    path = kept.content(backup) / file.path
    name = path.relative_to(backup)
    if not path.is_file():
        raise damaged(backup, f"{name} is missing")
    if (size := path.stat().st_size) != file.size:
        raise damaged(backup, f"{name} has {size:,} bytes instead of {file.size:,}")
    if sha256_of(path) != file.sha256:
        raise damaged(backup, f"{name} does not match its checksum")


def refuse_added_history(backup: Path, kept: Backup) -> None:
    """An unlisted file is harmless, unless it has a name that is read. Raises: SettingsError."""
    read = {*node_files(kept.node(backup).path), *kept.content(backup).glob(_SETTINGS_FILES)}
    read |= set(kept.content(backup).glob(f"{SETTINGS}/[a-z]*{ADMINISTERS}"))
    if added := read.difference(kept.files_in(backup, NODE), kept.files_in(backup, SETTINGS)):
        name = min(added).relative_to(backup)
        raise damaged(backup, f"{name} is not part of the backup, and must be moved away")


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

        replay = _replay(copy, events, (log_index, digest), on_progress, write_missing)
    if (snapshot := replay.snapshot(copy.cluster_id)) is not None:
        copy.snapshots.mkdir(mode=0o700, exist_ok=True)
        snapshot_file.write(copy.snapshots, snapshot, time.sleep)


def _replay(
    copy: NodeFolder,
    events: AllEvents,
    end: tuple[int, str],
    on_progress: OnProgress,
    on_events: Callable[[bytes], None] | None,
) -> LogReplay:
    """Replay the journal up to the log index in `end`, where the state must have its digest."""
    log_index, digest = end
    with open_journal(copy) as reader:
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


def open_journal(node: NodeFolder) -> JournalReader:
    """Raises: CopyDiffers."""
    try:
        return JournalReader(node.journal, cluster_id=node.cluster_id, node_id=node.node_id)
    except SettingsError as error:
        raise CopyDiffers(f"{node.journal} is missing, or is not {node.node_id}'s") from error
