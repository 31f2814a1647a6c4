"""An operator's orders to leave an entry out, kept in every node's folder.

Called by the node at start (`load`) and by `oms log skip` (`add`), while the node is down. An order
names an entry by index and hash, has its author, time and reason, and is never removed: each replay
of the log needs it again. Promises: written whole and synced, or not at all; a file that
cannot be read stops the start, because a node without its orders would go another way.
"""

import hashlib
from collections.abc import Mapping
from pathlib import Path
from typing import Final

import msgspec

from oms.config import SettingsError
from oms.errors import StorageError
from oms.runtime.atomic_files import write_whole
from oms.runtime.datafiles.limits import BeyondLimit, decode_json, read_document

FILE_NAME: Final = "skips.jsonl"
HASH_DIGITS: Final = 64


class SkipOrder(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One entry to leave out; `entry_hash` is SHA-256 of its bytes, in hex."""

    log_index: int
    entry_hash: str
    ordered_at_ns: int
    ordered_by: str
    reason: str


class WrongSkipOrder(Exception):
    """There is an order for this log index, but it names another entry: nobody's guess."""


def hash_of(entry: bytes) -> str:
    """The hash by which an order names an entry."""
    return hashlib.sha256(entry).hexdigest()


def find(orders: Mapping[int, SkipOrder], log_index: int, entry: bytes) -> SkipOrder | None:
    """The order that names this entry, if there is one. Raises: WrongSkipOrder."""
    order = orders.get(log_index)
    if order is not None and order.entry_hash != hash_of(entry):
        raise WrongSkipOrder(
            f"log index {log_index} has hash {hash_of(entry)}, but the skip instruction "
            f"specifies {order.entry_hash}"
        )
    return order


def load(folder: Path) -> dict[int, SkipOrder]:
    """The orders in a node's folder, by log index. Raises: SettingsError."""
    path = folder / FILE_NAME
    try:
        lines = read_document(path).splitlines()
    except FileNotFoundError:
        return {}
    except OSError as error:
        raise _unusable(path, error.strerror or str(error)) from error
    except BeyondLimit as error:
        raise _unusable(path, str(error)) from error
    orders: dict[int, SkipOrder] = {}
    for line in lines:
        try:
            order = decode_json(line, SkipOrder)
        except ValueError as error:
            raise _unusable(path, str(error)) from error
        if order.log_index in orders:
            raise _unusable(path, f"there are two instructions for log index {order.log_index}")
        orders[order.log_index] = order
    return orders


def add(folder: Path, order: SkipOrder) -> bool:
    """Add an order to a node's folder. False: this very entry is left out already.

    Raises: SettingsError (the file is not readable, or orders another entry at this index).
    """
    orders = load(folder)
    known = orders.get(order.log_index)
    if known is not None and known.entry_hash != order.entry_hash:
        raise _unusable(
            folder / FILE_NAME,
            f"the file specifies a different entry at log index {order.log_index}",
        )
    if known is not None:
        return False
    lines = msgspec.json.Encoder().encode_lines([*orders.values(), order])
    try:
        write_whole(folder / FILE_NAME, lines)
    except OSError as error:
        raise _unusable(folder / FILE_NAME, error.strerror or str(error)) from error
    return True


def _unusable(path: Path, why: str) -> SettingsError:
    return StorageError(
        what=f"cannot use the skip instructions in {path}",
        why=why,
        do="copy the file from another node of this venue; never edit or delete it",
        read="docs/trouble.md, A log entry crashes the nodes",
    )
