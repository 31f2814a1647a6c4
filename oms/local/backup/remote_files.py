"""Reads the archive, the journal and the snapshots of a running node over the network.

One small piece is requested at a time, with a pause after each, so that the node's orders have
priority. After a broken connection, the transfer continues with the same piece.
If the node moves a file meanwhile, OSError is raised, and the caller starts over.
"""

import os
import time
from collections.abc import Callable, Iterator
from typing import Final, TypeVar

import msgspec

from oms.admin.requests import NoAnswer, NodeRequests, RequestRefused
from oms.bounds import JOURNAL_SEGMENT_BYTES
from oms.local.backup.segment_tail import find_tail
from oms.messages import link
from oms.runtime import system
from oms.venue.node.events.stored_files import PIECE_BYTES
from oms.venue.node.recovery import skip_orders
from oms.venue.node.recovery.skip_orders import SkipOrder
from oms.venue.plane.log import record_bytes
from oms.venue.plane.log_constants import KIND_ENTRY, RECORD_HEAD, RECORD_HEADER_BYTES
from oms.venue.replication import journal_format as fmt
from oms.venue.replication.packed_file import PACKED, PackedFile
from oms.venue.replication.stored_log import SEGMENT, Files, Position, StoredLog

RESPONSE_S: Final = 5.0
STATUS_S: Final = 0.5
ATTEMPTS: Final = 3  # For one piece, once the node has responded.
KEPT_BYTES_MAX: Final = 64 << 20
PAUSE_S: Final = 0.002
_T = TypeVar("_T", bound=msgspec.Struct)


class NotStored(OSError):
    """The node does not have the requested entries."""


class RemoteFiles:
    """The files of one node, as `oms.venue.replication.stored_log.Files`.

    All methods raise OSError.
    """

    def __init__(
        self, requests: NodeRequests, node_id: str, is_wanted: Callable[[], bool] | None = None
    ) -> None:
        """With `is_wanted`, a transfer outlasts any outage of this host's own link.

        It is called before each request, and ends the transfer by returning False.
        """
        self._requests = requests
        self._node_id = node_id
        self._is_wanted = is_wanted
        self._has_responded = False
        self._fetched: dict[str, bytes] = {}  # A log's files are read once to index them, too.
        self._headers: dict[str, bytes] = {}
        self._cut_at: dict[str, Position] = {}  # These segments were fetched only in part.
        self._tails: dict[tuple[int, fmt.SegmentHeader], bytes | None] = {}

    def __str__(self) -> str:
        return self._node_id

    def names(self, directory: str) -> list[str]:
        return self._ask(link.ListStored(directory), link.StoredNames).names

    def header(self, name: str) -> bytes:
        header = self._ask(link.ReadStored(name, is_header=True), link.StoredPiece).data
        if self._headers.get(name) != header:
            self._headers[name] = header
            self._fetched.clear()  # The copy of the segment before a new one may lack its end.
        return header

    def read(self, name: str, until: Position | None = None) -> bytes:
        data = self._fetch(name, until)
        if not name.endswith(PACKED):
            return data
        with os.fdopen(system.anonymous_file("quorate-archive"), "wb") as file:
            file.write(data)
            file.flush()
            packed = PackedFile(file.fileno())
            return packed.read(packed.size, 0)

    def tail(self, name: str, since: int, after: fmt.SegmentHeader) -> bytes | None:
        if name.endswith(PACKED):
            return None
        if (since, after) not in self._tails:
            offsets = reversed(range(0, JOURNAL_SEGMENT_BYTES, PIECE_BYTES))
            pieces = (self._ask(link.ReadStored(name, at), link.StoredPiece).data for at in offsets)
            self._tails = {(since, after): find_tail(pieces, since, after)}
        return self._tails[since, after]

    def pieces(self, name: str) -> Iterator[bytes]:
        """Yield a file's bytes as they are on the node's disk."""
        offset = 0
        while data := self._ask(link.ReadStored(name, offset), link.StoredPiece).data:
            yield data
            offset += len(data)

    def _fetch(self, name: str, until: Position | None) -> bytes:
        data = self._fetched.pop(name, None)
        if data is None or self._cut_at.get(name, until) != until:
            self._cut_at.pop(name, None)
            if SEGMENT.search(name) and not name.endswith(PACKED):
                data, cut_at = _used_part(self.pieces(name), until)
                if cut_at is not None:
                    self._cut_at[name] = cut_at
            else:
                data = b"".join(self.pieces(name))
        if name != skip_orders.FILE_NAME:
            self._fetched[name] = data
        while sum(map(len, self._fetched.values())) > KEPT_BYTES_MAX:
            del self._fetched[next(iter(self._fetched))]
        return data

    def _ask(self, request: link.Request, answer: type[_T]) -> _T:
        failures = 0
        while self._is_wanted is None or self._is_wanted():
            time.sleep(PAUSE_S)
            try:
                found = self._requests.ask(self._node_id, request, answer, RESPONSE_S)
            except RequestRefused as error:
                raise OSError(str(error)) from error
            except NoAnswer as error:
                failures = 0 if self._has_responded and self._is_cut_off() else failures + 1
                if not self._has_responded or failures >= ATTEMPTS:
                    raise OSError(str(error)) from error
            else:
                self._has_responded = True
                return found
        raise OSError(f"the transfer from {self} was stopped")

    def _is_cut_off(self) -> bool:
        """Whether a background transfer reaches no node, so that giving up would gain nothing."""
        if self._is_wanted is None:
            return False
        return not any(self._requests.ask_all(link.GetStatus(), link.Status, STATUS_S).values())


def _used_part(pieces: Iterator[bytes], until: Position | None) -> tuple[bytes, Position | None]:
    """Join a segment's pieces, without the zeros with which the file was allocated.

    If the segment has the entry `until`, the data ends there, and `until` is returned with it.
    """
    data, next_record = bytearray(), fmt.SEGMENT_HEADER_BYTES
    for piece in pieces:
        data += piece
        while next_record + RECORD_HEADER_BYTES <= len(data):
            header = bytes(data[next_record : next_record + RECORD_HEADER_BYTES])
            if not any(header):
                return bytes(data), None
            _, length, log_index, term, _, _, kind = RECORD_HEAD.unpack_from(header)
            if next_record + record_bytes(length) > len(data):
                break
            next_record += record_bytes(length)
            if kind == KIND_ENTRY and Position(log_index, term) == until:
                return bytes(data[:next_record]), until
    return bytes(data), None


def committed_entries(files: Files, from_index: int, to_index: int) -> Iterator[tuple[int, bytes]]:
    """Yield the index and batch of each entry with commands. A skipped entry is empty.

    The node must have applied `to_index`. Raises: NotStored, OSError.
    """
    log, skips = StoredLog(files, from_index), skips_of(files)
    if from_index <= log.base_index or to_index > log.last_index:
        raise NotStored(f"{files} lacks some of the log indexes {from_index:,} to {to_index:,}")
    for entry in log.entries(from_index, to_index):
        if entry.is_ours:
            is_skipped = skip_orders.find(skips, entry.log_index, entry.batch)
            yield entry.log_index, b"" if is_skipped else entry.batch


def skips_of(files: Files) -> dict[int, SkipOrder]:
    """Return the operator's instructions to skip entries, by log index. Raises: OSError."""
    if skip_orders.FILE_NAME not in files.names("."):
        return {}
    orders = msgspec.json.Decoder(SkipOrder).decode_lines(files.read(skip_orders.FILE_NAME))
    return {order.log_index: order for order in orders}
