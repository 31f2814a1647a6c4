"""Finds participants' names in the log, because the venue's directory has only their numbers.

Called by `oms admin`. Reads only, also while the nodes run. The genesis entry has the first names;
later ones are found in the journals by the form of their record, without reading every entry. On an
operator's machine the nodes are asked for the current day's log, and the names are kept in a file:
a name stays known after its day, and nothing is read twice. That takes a few seconds at most; the
rest of a longer log is read at the next call.
"""

import contextlib
import re
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.requests import NoAnswer, NodeRequests, RequestRefused
from oms.bounds import BATCH_COMMANDS_MAX, BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.local.folder import JOURNAL, DataFolder, write_whole
from oms.messages import link
from oms.messages.enums import CommandKind
from oms.messages.records import BATCH_HEADER, pick
from oms.plane.log_constants import RECORD_HEADER_BYTES
from oms.replication import journal_format as fmt
from oms.replication.errors import JournalDamagedError
from oms.replication.journal_archive import find_segments
from oms.replication.packed_file import read_file

# An administrator's record: the rest of its head is zeros, and so is what follows the name.
_RECORD: Final = re.compile(
    rb"\x%02x\0{7}\x01\0{3}.{24}\0{4}.{16}\0{72}" % CommandKind.ADD_PARTICIPANT, re.DOTALL
)
_PARTICIPANT: Final = pick(CommandKind.ADD_PARTICIPANT, "not_after_ns", "participant_id", "name")
_ARCHIVE: Final = "archive"  # in a node's folder: a folder for each past day
_BLANKS: Final = b"\0 "
FILE: Final = "participants.json"  # in an operator's folder
ANSWER_S: Final = 1.0
READ_S: Final = 5.0


def participants(folder: DataFolder, numbers: Sequence[int] = ()) -> dict[int, str]:
    """Names by number; those of earlier days, too, when one of `numbers` is missing."""
    found = dict(named(folder.genesis.read_bytes()))
    if folder.is_operators:
        return later_names(folder) | found
    most = max(numbers, default=1)
    for has_archive in (False, True):
        for node in folder.venue.nodes:
            if not folder.is_lost(node.node_id):
                _scan(folder, node.node_id, found, has_archive=has_archive)
            if found.keys() >= set(range(1, max(most, *found) + 1)):  # numbers have no gaps
                return found
    return found


def _scan(folder: DataFolder, node_id: str, found: dict[int, str], *, has_archive: bool) -> None:
    """Add the names in a node's log. Of records with one number only the first was applied."""
    home = folder.node_settings(node_id).parent
    archive = home / _ARCHIVE if has_archive else None
    try:
        segments = find_segments(home / JOURNAL, int(folder.venue.cluster_id, 16), archive)
        for path in segments.values():
            for number, name in _names_in_segment(path):
                found.setdefault(number, name)
    except (JournalDamagedError, OSError):
        return  # damaged, or moved meanwhile: try another node


def _names_in_segment(path: Path) -> Iterator[tuple[int, str]]:
    data = read_file(path)
    for match in _RECORD.finditer(data):
        yield from named(_entry_around(data, match.start()))


def _entry_around(data: bytes, record_at: int) -> bytes:
    """The whole batch that contains the record at `record_at`; empty if there is none."""
    first = record_at - BATCH_HEADER_BYTES - 1 - RECORD_HEADER_BYTES
    for at in range(first, max(-1, first - BATCH_COMMANDS_MAX * COMMAND_BYTES), -COMMAND_BYTES):
        if data[at : at + len(fmt.MARKER_BYTES)] == fmt.MARKER_BYTES:
            header = data[at : at + RECORD_HEADER_BYTES]
            length = len(header) + fmt.payload_length(header)
            log_index = int.from_bytes(data[at + 8 : at + 16], "little")
            entry = fmt.entry_at(data[at : at + length], 0, log_index)
            return b"" if entry is None else entry[0][1:]
    return b""


def named(batches: bytes) -> Iterator[tuple[int, str]]:
    """Numbers and names in consecutive batches, without commands that had expired."""
    at = 0
    while at < len(batches):
        count, timestamp_ns = BATCH_HEADER.unpack_from(batches, at)[2:5:2]
        at += BATCH_HEADER_BYTES
        for start in range(at, at + count * COMMAND_BYTES, COMMAND_BYTES):
            if batches[start] == CommandKind.ADD_PARTICIPANT:
                not_after_ns, number, name = _PARTICIPANT.unpack_from(batches, start)
                if not 0 < not_after_ns < timestamp_ns:
                    yield number, name.strip(_BLANKS).decode("latin-1")
        at += count * COMMAND_BYTES


class NamesRead(msgspec.Struct, frozen=True):
    """The operator's file: names by number, and how far the log was read."""

    log_index: int = 0
    names: dict[int, str] = {}


def later_names(folder: DataFolder) -> dict[int, str]:
    """Names added after the genesis entry; without an answering node only those in the file."""
    path, known = folder.path / FILE, NamesRead()
    with contextlib.suppress(OSError, msgspec.MsgspecError):  # then a new file is written
        known = msgspec.json.decode(path.read_bytes(), type=NamesRead)
    with NodeRequests(folder.venue.nodes, folder.keys) as nodes:
        said = nodes.ask_all(link.GetStatus(), link.Status, ANSWER_S)
        found = [status for status in said.values() if status is not None]
        if not found:
            return known.names
        node = max(found, key=lambda one: (one.accepting, one.applied_index))
        if node.accepting and node.applied_index < known.log_index:
            known = NamesRead()  # the venue was restored from a backup
        after = _read_newer_names(nodes, node, known)
    if after != known:
        with contextlib.suppress(OSError):  # this user may not write into the folder
            write_whole(path, msgspec.json.encode(after))
    return after.names


def _read_newer_names(nodes: NodeRequests, node: link.Status, known: NamesRead) -> NamesRead:
    """Read the log from where the file ends. Of records with one number only the first counts."""
    until_s = time.monotonic() + READ_S
    log_index, names = known.log_index, dict(known.names)
    with contextlib.suppress(NoAnswer, RequestRefused):
        while log_index < node.applied_index and time.monotonic() < until_s:
            part = nodes.ask(node.node_id, link.ReplayLog(log_index + 1), link.Entries, ANSWER_S)
            for entry in part.entries:
                for number, name in named(entry.batch):
                    names.setdefault(number, name)
            log_index = part.applied_index
    return NamesRead(log_index, names)
