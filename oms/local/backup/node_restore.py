"""Writes the directories of a restored venue's nodes from a verified backup, which is only read.

The first node receives the backup's log, followed by a RESTORE entry, which halts the market, and
the entries that replace the credentials. No client can therefore reach the venue before these are
applied. The other nodes are copies of the first.
"""

import errno
import itertools
import os
import shutil
import time
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple, NoReturn

from oms import bounds
from oms.local.backup import followed, new_credentials
from oms.local.backup.checking import Verified
from oms.local.backup.new_history import restore_command
from oms.local.backup.rebuilding import Rebuilder
from oms.local.backup.twins import Twins
from oms.local.past_log import NO_OP, ROOM_S
from oms.messages import views
from oms.messages.link import Entry
from oms.messages.packing import pack_batch
from oms.venue.node.engine import Engine, make_engine
from oms.venue.node.events import copied_days
from oms.venue.node.events.event_file import ARCHIVE, EVENTS
from oms.venue.node.events.stored_files import node_files
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication import journal_format as fmt
from oms.venue.replication import members, snapshot_file
from oms.venue.replication.journal import DiskJournal
from oms.venue.replication.journal_archive import make_folder
from oms.venue.replication.journal_reader import OWN_TYPE, JournalReader, OnProgress
from oms.venue.replication.segment_maker import segment_numbers, segment_path, sync_folder
from oms.venue.replication.vote_file import VoteFile

_PROGRESS_ENTRIES: Final = 1_024
_ENTRIES_AT_ONCE: Final = 1_024
_BYTES_AT_ONCE: Final = 1 << 20


class RestoreOptions(NamedTuple):
    """The options of a restore."""

    until_ns: int | None = None  # Entries after this time are left out.
    keeps_credentials: bool = False


class Restored(NamedTuple):
    """The result of a restore."""

    log_index: int  # Of the RESTORE entry.
    term: int
    before: views.Directory  # The state before that entry, with all phase changes completed.
    last_entry_ns: int
    history: int
    past_nodes: set[str]  # The nodes that the log's membership changes name.
    last_index: int  # The log ends here.
    passwords: dict[str, str]  # The new ones, by user.


def restore_node(
    backup: Verified, node: NodeFolder, options: RestoreOptions, on_progress: OnProgress
) -> Restored:
    """Fill `node`, which must have no journal. Raises: OSError, SettingsError."""
    copy = backup.kept.node(backup.path)
    last, term = _end_of_copied_log(backup, options.until_ns)
    twins = Twins()
    for source in node_files(copy.path):
        stat, target = source.stat(), node.path / source.relative_to(copy.path)
        make_folder(target.parent)
        if twins.link(stat, target):
            sync_folder(target.parent)
        else:
            _copy_file(source, target)
            twins.add(stat, target)
    for snapshot in snapshot_file.newest_first(node.snapshots):
        if int(snapshot.stem, 16) > last:
            snapshot.unlink()
    _set_owner(node)
    write_vote(node, term + 1)
    journal = DiskJournal(
        node.journal,
        cluster_id=node.cluster_id,
        node_id=node.node_id,
        segment_bytes=bounds.JOURNAL_SEGMENT_BYTES,
        on_fatal=_raise_io_error,
    )
    with closing(journal):
        if journal.last_index > last:
            journal.truncate_from(last + 1)
        with closing(Rebuilder(node, journal.base_index)) as state:
            past_nodes = _replay_journal(journal, state)
            for entry in _followed_entries(backup, options.until_ns):
                _append(journal, state, entry, term + 1)
                if entry.log_index % _PROGRESS_ENTRIES == 0:
                    on_progress(entry.log_index - last, backup.end.log_index - last)
            before = _settled_directory(state.engine, node.engine)
            last_entry_ns = state.engine.last_timestamp_ns
            now_ns = max(time.time_ns(), last_entry_ns + 1)
            command = restore_command(now_ns, before.history)
            log_index = journal.last_index + 1
            _append(journal, state, Entry(log_index, pack_batch(now_ns, [command])), term + 1)
            passwords = {}
            if not options.keeps_credentials:
                passwords = _replace_credentials(journal, state, term + 1)
            journal.sync()
            state.finish()
        last_index = journal.last_index
    copied_days.record_all(node.path)
    return Restored(
        log_index=log_index,
        term=term + 1,
        before=before,
        last_entry_ns=last_entry_ns,
        history=command.history,
        past_nodes=past_nodes,
        last_index=last_index,
        passwords=passwords,
    )


def _settled_directory(engine: Engine, kind: str) -> views.Directory:
    """A backup can end during an uncross, or while a phase change moves through the instruments."""
    if not engine.is_work_pending:
        return engine.directory()
    spare = make_engine(kind)
    spare.restore(bytes(engine.snapshot()))
    while spare.is_work_pending:
        spare.apply(spare.applied_index + 1, pack_batch(spare.last_timestamp_ns + 1, []))
    return spare.directory()


def _replace_credentials(journal: DiskJournal, state: Rebuilder, term: int) -> dict[str, str]:
    """Return the new passwords by user. Raises: OSError, SettingsError."""
    before, now_ns = state.engine.directory(), state.engine.last_timestamp_ns + 1
    passwords = new_credentials.new_passwords(before.users)
    for batch in new_credentials.renewing_batches(before, passwords, now_ns):
        _append(journal, state, Entry(journal.last_index + 1, batch), term)
    new_credentials.require_renewed(before=before, after=state.engine.directory())
    return passwords


def _end_of_copied_log(backup: Verified, until_ns: int | None) -> tuple[int, int]:
    """The last index of the copied journal that is restored, and the journal's last term."""
    copy, last = backup.kept.node(backup.path), backup.kept.log_index
    with JournalReader(copy.journal, cluster_id=copy.cluster_id, node_id=copy.node_id) as log:
        if until_ns is not None:
            for entry in log.entries(log.first_index, last):
                if entry.is_ours and followed.time_of_batch(entry.batch) > until_ns:
                    return entry.log_index - 1, log.last_term
        return last, log.last_term


def _followed_entries(backup: Verified, until_ns: int | None) -> Iterator[Entry]:
    entries = followed.read_entries(backup.path, backup.kept, backup.end)
    return itertools.takewhile(
        lambda one: until_ns is None or followed.time_of_batch(one.batch) <= until_ns,
        (one for one in entries if one.batch),
    )


def _replay_journal(journal: DiskJournal, state: Rebuilder) -> set[str]:
    """Apply the entries after the snapshot. Return the names in all membership changes."""
    names: set[str] = set()
    next_index, applied_index = journal.first_index, state.engine.applied_index
    while next_index <= journal.last_index:
        for payload, log_index, _ in journal.entries(next_index, _ENTRIES_AT_ONCE, _BYTES_AT_ONCE):
            if (change := members.change_in(payload)) is not None:
                names |= {change.old, change.node_id}
            if log_index > applied_index:
                state.apply(log_index, payload[1:] if payload[:1] == OWN_TYPE else b"")
            next_index = log_index + 1
    return names


def _append(journal: DiskJournal, state: Rebuilder, entry: Entry, term: int) -> None:
    """Entries without commands take the place of those that were not followed."""
    for log_index in range(journal.last_index + 1, entry.log_index + 1):
        batch = entry.batch if log_index == entry.log_index else b""
        payload = OWN_TYPE + batch if batch else NO_OP
        while not journal.has_room(len(payload)):
            if journal.fault is not None:
                raise OSError(errno.ENOSPC, journal.fault)
            journal.sync()
            time.sleep(ROOM_S)  # Another thread prepares the next segment.
        journal.add(payload, log_index, term)
        state.apply(log_index, batch)


def _raise_io_error(event: str, reason: str) -> NoReturn:
    raise OSError(errno.EIO, f"{event}: {reason}")


def copy_node(first: NodeFolder, other: NodeFolder, term: int) -> None:
    """Give `other`, which must have no journal, the files of a restored node. Raises: OSError."""
    for source in node_files(first.path):
        target = other.path / source.relative_to(first.path)
        # A node never changes an archived file, except that it may reopen an event log.
        may_share = source.is_relative_to(first.path / ARCHIVE) and source.name != EVENTS
        if not (may_share and _link_file(source, target)):
            _copy_file(source, target)
    copied_days.record_all(other.path)
    _set_owner(other)
    write_vote(other, term)


def write_vote(node: NodeFolder, term: int) -> None:
    VoteFile.create(node.journal / "vote", node.cluster_id)
    with closing(VoteFile(node.journal / "vote", node.cluster_id)) as vote:
        vote.store(term, None)
    sync_folder(node.journal)


def _link_file(source: Path, target: Path) -> bool:
    make_folder(target.parent)
    try:
        os.link(source, target)
    except OSError:  # Some file systems have no hard links.
        return False
    sync_folder(target.parent)
    return True


def _copy_file(source: Path, target: Path) -> None:
    """Permissions are not copied, because a backup is often read-only."""
    make_folder(target.parent)
    target.touch(mode=0o600)
    shutil.copyfile(source, target)
    with target.open("rb") as file:
        os.fsync(file.fileno())
    sync_folder(target.parent)


def _set_owner(node: NodeFolder) -> None:
    """Write the node's name into the header of each segment, the only place that has it."""
    for number in segment_numbers(node.journal):
        with segment_path(node.journal, number).open("r+b") as file:
            header = fmt.unpack_segment_header(file.read(fmt.SEGMENT_HEADER_BYTES))
            if header is not None and header.node_id != node.node_id:
                file.seek(0)
                file.write(fmt.pack_segment_header(replace(header, node_id=node.node_id)))
                file.flush()
                os.fsync(file.fileno())


def retired_names(restored: Restored, nodes: list[str]) -> list[str]:
    """Names that no later node may have. It could otherwise act on an old membership change."""
    return sorted(restored.past_nodes - set(nodes))
