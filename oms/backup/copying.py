"""Copies a node's folder while the node is running.

Called by `oms backup`. Only files that are new or have changed since the last copy are copied.
Promises: the copy counts only if its log, replayed, gives the state that the venue had after the
same entry; the node is never stopped and is asked only for its status; if it moves or removes files
meanwhile, the copy is tried again.
"""

import os
import shutil
import time
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Final, NamedTuple

from oms import system
from oms.backup.kept import FILE, FORMAT_VERSION, NODE, READ, SETTINGS, VENUE, Backup
from oms.bounds import EVENT_BYTES
from oms.config import SettingsError
from oms.local.folder import (
    VENUE_FILE,
    DataFolder,
    is_of_several,
    to_toml,
    venue_of_several,
    write_whole,
)
from oms.metrics.companion import TARGETS_FILE
from oms.node import skip_orders, snapshot_shelf
from oms.node.engine import make_engine
from oms.node.event_file import ARCHIVE, AllEvents, seq_at
from oms.node.log_replay import LogReplay
from oms.node.snapshot_shelf import NodeFolder
from oms.replication import snapshot_file
from oms.replication.journal_reader import JournalReader, OnProgress
from oms.replication.packed_file import PACKED
from oms.transport import keys
from oms.transport.published_keys import CLUSTER_FILE

ATTEMPTS: Final = 3  # a day may end while it is copied
PIECE_BYTES: Final = 1 << 20
REST: Final = 1  # pause after each piece, in multiples of its duration: the node needs the disk
# Not copied: files of the running process, and files that every start creates.
_LEFT: Final = (
    "lock", "applying", "mark", "vote", "reserve", "members", "node.toml", "*.making", "*.new",
)  # fmt: skip
_MADE_ANEW: Final = ("lock", VENUE_FILE, CLUSTER_FILE, TARGETS_FILE)


class Agreed(NamedTuple):
    """An entry that no crash can remove any more, and the state after it."""

    log_index: int
    digest: str  # 16 hex digits; empty: not known
    timestamp_ns: int


def copy_venue(
    folder: DataFolder, node: NodeFolder, end: Agreed, out: Path, on_progress: OnProgress
) -> Backup:
    """Copy a node's folder up to `end`, an entry that it had before. Raises: SettingsError."""
    out.mkdir(mode=0o700, parents=True, exist_ok=True)
    (out / FILE).unlink(missing_ok=True)
    found = ""
    for _ in range(ATTEMPTS):
        try:
            _copy_node(node.path, out / NODE)
        except FileNotFoundError as error:  # the node has moved it
            found = str(error)
            continue
        copy = NodeFolder(out / NODE, node.node_id, node.cluster_id, node.engine)
        if not (found := _first_difference(copy, end, on_progress)):
            break
    else:
        raise SettingsError(
            what=f"{out} is no backup",
            why=f"{node.node_id}: {found}",
            do="copy into a new folder; if that fails, too, `oms log verify` shows whether the"
            " node's own files are as written, and --node names another one",
            read=READ,
        )
    _copy_settings_and_shared(folder, out)
    is_one_of_several = is_of_several(folder.path)
    venue = venue_of_several(folder.path) if is_one_of_several else folder.venue
    made = Backup(
        FORMAT_VERSION,
        venue.cluster_id,
        node.node_id,
        end.log_index,
        end.digest,
        end.timestamp_ns,
        [one.node_id for one in venue.nodes],
        venue.gateways,
        venue.time_zone,
    )
    write_whole(out / FILE, to_toml(made))
    return made


def _copy_node(node: Path, copy: Path) -> None:
    """Snapshots and outputs come before the log, so that it covers them; old archives stay."""
    wanted = {path.relative_to(node): path for path in _files_to_copy(node)}
    for name in sorted(wanted, key=lambda name: name.parts[0] == "journal"):
        _copy_if_changed(wanted[name], copy / name)
    for path in list(_files_to_copy(copy)):
        name = path.relative_to(copy)
        is_packed_since = path.with_name(path.name + PACKED).exists()
        if name not in wanted and (name.parts[0] != ARCHIVE or is_packed_since):
            path.unlink()


def _files_to_copy(folder: Path) -> Iterator[Path]:
    for path in folder.rglob("*"):
        is_left = any(path.match(pattern) for pattern in _LEFT) or "set-aside" in path.parts
        if not is_left and path.is_file():
            yield path


def _copy_if_changed(source: Path, target: Path) -> None:
    stat = source.stat()
    with_times = (stat.st_atime_ns, stat.st_mtime_ns)
    if target.exists():
        kept = target.stat()
        if (kept.st_size, kept.st_mtime_ns) == (stat.st_size, stat.st_mtime_ns):
            return
    target.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    making = target.with_name(f"{target.name}.making")
    with source.open("rb") as old, making.open("wb") as new:
        began = time.monotonic()
        while piece := old.read(PIECE_BYTES):
            new.write(piece)
            new.flush()
            system.sync_data(new.fileno())
            time.sleep(REST * (time.monotonic() - began))
            began = time.monotonic()
    os.utime(making, ns=with_times)
    making.chmod(0o600)
    making.rename(target)


def _first_difference(copy: NodeFolder, end: Agreed, on_progress: OnProgress) -> str:
    """Replay the copy up to its end; describes the first difference from the venue's state. If
    there is none, the state is kept as a snapshot, from which a venue of the copy starts. It needs
    all outputs before it, and the node may not have written the last ones yet.
    """
    _, snapshots = snapshot_shelf.load_all(copy)
    with (
        closing(AllEvents(copy.events)) as events,
        copy.events.open("r+b") as outputs,
        JournalReader(copy.journal, cluster_id=copy.cluster_id, node_id=copy.node_id) as reader,
    ):
        if reader.last_index < end.log_index:
            return str(reader.damage or f"its log ends at {reader.last_index:,}")
        outputs.seek(-events.odd_bytes, os.SEEK_END)

        def write_lacking(records: bytes) -> None:
            last = seq_at(records) + len(records) // EVENT_BYTES - 1
            if last > events.event_seq:
                outputs.write(records[(events.event_seq - last) * EVENT_BYTES :])

        replay = LogReplay(
            make_engine(copy.engine),
            snapshots=snapshots,
            events=events,
            on_events=write_lacking,
            skips=skip_orders.load(copy.path),
        )
        found = replay.run(reader, until=end.log_index, on_progress=on_progress)
    if found.differences:
        first = found.differences[0]
        return f"{first.part}, {first.place}: {first.text}"
    if end.digest not in ("", f"{found.digest:016x}"):
        return f"its state is {found.digest:016x}, the venue's {end.digest}"
    if (snapshot := replay.snapshot(copy.cluster_id)) is not None:
        copy.snapshots.mkdir(exist_ok=True)
        snapshot_file.write(copy.snapshots, snapshot)
    return ""


def _copy_settings_and_shared(folder: DataFolder, out: Path) -> None:
    venue = folder.venue
    settings = {one.node_id: folder.node_settings(one.node_id) for one in venue.nodes}
    settings |= {one.name: folder.gateway_settings(one.name) for one in venue.gateways}
    shared = [*folder.path.iterdir(), *folder.keys.glob(f"{keys.API_KEYS}*")]
    for place, files in (
        (SETTINGS, {f"{name}.toml": file for name, file in settings.items()}),
        (VENUE, {file.name: file for file in shared if file.name not in _MADE_ANEW}),
    ):
        shutil.rmtree(out / place, ignore_errors=True)
        (out / place).mkdir(mode=0o700)
        for name, file in files.items():
            if file.is_file():
                write_whole(out / place / name, file.read_bytes())
