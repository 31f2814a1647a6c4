"""Reads the archive, the journal and the snapshots of a running node over the network.

One small piece is requested at a time, with a pause after each, so that the node's orders have
priority. If the node moves a file meanwhile, OSError is raised, and the caller starts over.
"""

import tempfile
import time
from collections.abc import Iterator
from typing import Final, TypeVar

import msgspec

from oms.admin.requests import NoAnswer, NodeRequests, RequestRefused
from oms.messages import link
from oms.node import skip_orders
from oms.node.skip_orders import SkipOrder
from oms.replication.packed_file import PACKED, PackedFile
from oms.replication.stored_log import Files, StoredLog

RESPONSE_S: Final = 5.0
PAUSE_S: Final = 0.002
_T = TypeVar("_T", bound=msgspec.Struct)


class NotServed(OSError):
    """The node's release does not serve its files."""


class NotStored(OSError):
    """The node does not have the requested entries."""


class RemoteFiles:
    """The files of one node, as `oms.replication.stored_log.Files`. All methods raise OSError."""

    def __init__(self, requests: NodeRequests, node_id: str) -> None:
        self._requests = requests
        self._node_id = node_id

    def __str__(self) -> str:
        return self._node_id

    def names(self, directory: str) -> list[str]:
        return self._ask(link.ListStored(directory), link.StoredNames).names

    def header(self, name: str) -> bytes:
        return self._ask(link.ReadStored(name, is_header=True), link.StoredPiece).data

    def read(self, name: str) -> bytes:
        if not name.endswith(PACKED):
            return b"".join(self.pieces(name))
        with tempfile.TemporaryFile() as file:
            file.writelines(self.pieces(name))
            file.flush()
            packed = PackedFile(file.fileno())
            return packed.read(packed.size, 0)

    def pieces(self, name: str) -> Iterator[bytes]:
        """Yield a file's bytes as they are on the node's disk."""
        offset = 0
        while data := self._ask(link.ReadStored(name, offset), link.StoredPiece).data:
            yield data
            offset += len(data)

    def _ask(self, request: link.Request, answer: type[_T]) -> _T:
        time.sleep(PAUSE_S)
        try:
            return self._requests.ask(self._node_id, request, answer, RESPONSE_S)
        except (NoAnswer, RequestRefused) as error:
            if "invalid request" in str(error):
                raise NotServed(f"{self} must be upgraded to send its archive") from error
            raise OSError(str(error)) from error


def committed_entries(files: Files, from_index: int, to_index: int) -> Iterator[tuple[int, bytes]]:
    """Yield the index and batch of each entry with commands. A skipped entry is empty.

    The node must have applied `to_index`. Raises: NotStored, OSError.
    """
    log, skips = StoredLog(files), skips_of(files)
    if from_index <= log.base_index or to_index > log.last_index:
        raise NotStored(
            f"{files} has only log indexes {log.base_index + 1:,} to {log.last_index:,}"
        )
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
