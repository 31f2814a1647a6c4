"""Distinguishes two unrelated logs (histories) of one cluster ID by the disks they began on.

A node that founds a venue draws a random number for its disk, and nodes pass on all numbers that
they know. Any two majorities share a name, so a history that an emptied majority has begun has
another number for some founder. raft_gate.py keeps such nodes apart.

The file `lineage`, beside the segments: 0 u32 crc32 of the rest   4 MessagePack, a `Lineage`. It is
missing in a venue that was created on one host, or by a release that did not record founders.
"""

import os
import zlib
from pathlib import Path
from typing import Final

import msgspec

from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.raft_messages import Introduction, Lineage
from oms.venue.replication.segment_maker import sync_folder, write_aside

FILE: Final = "lineage"
UNRECORDED: Final = Lineage({})
_CRC_BYTES: Final = 4
_DISK_ID_BYTES: Final = 8
_NO_FOUNDER: Final = b""


def founded_by(node_id: str) -> Lineage:
    """Return the first record of a log's origin: this node, with a new random disk ID."""
    return Lineage({node_id: os.urandom(_DISK_ID_BYTES)})


def joined_by(node_id: str, known: Lineage) -> Lineage:
    """Return `known` with a record that the node has joined the venue, and has not founded it.

    The node then cannot count as a founder after its disk is emptied.
    """
    if not known.founders or node_id in known.founders:
        return known
    return merged(known, Lineage({node_id: _NO_FOUNDER}))


def after_resize(node_id: str, term: int) -> Lineage:
    """Return the log's new origin for a node that stays in the cluster after a resize.

    The disk ID is the term and not a random number, because a step of the resize can be repeated.
    """
    return Lineage({node_id: term.to_bytes(_DISK_ID_BYTES, "little")})


def differ(one: Introduction, other: Introduction) -> bool:
    """Return whether two nodes have unrelated logs, judged by the disks on which these began."""
    if not (one.is_admitted and other.is_admitted):
        return False
    founders = other.lineage.founders
    if any(founders.get(name, disk) != disk for name, disk in one.lineage.founders.items()):
        return True
    return _predates(one, other.lineage) or _predates(other, one.lineage)


def _predates(node: Introduction, lineage: Lineage) -> bool:
    """Return whether the node's log began before founders were recorded, but `lineage`'s did not.

    The two logs are then unrelated.
    """
    is_older = node.has_term and not node.lineage.founders
    return is_older and bool(lineage.founders) and not lineage.has_unrecorded_members


def merged(one: Lineage, other: Lineage) -> Lineage:
    """Combine the founders that two admitted nodes with the same log know of."""
    founders = one.founders | other.founders
    if not founders:
        return UNRECORDED
    is_mixed = any(side.has_unrecorded_members or not side.founders for side in (one, other))
    return Lineage(dict(sorted(founders.items())), is_mixed)


def read(journal: Path) -> Lineage:
    """Read the record of the log's founders from a journal's directory.

    Raises: JournalDamagedError.
    """
    try:
        data = (journal / FILE).read_bytes()
    except FileNotFoundError:
        return UNRECORDED
    body = data[_CRC_BYTES:]
    if not body or data[:_CRC_BYTES] != _checksum(body):
        raise JournalDamagedError(0, f"{journal / FILE} is damaged, so the log's origin is unknown")
    return msgspec.msgpack.decode(body, type=Lineage)


def write(journal: Path, lineage: Lineage) -> None:
    """Store the record of the log's founders durably in a journal's directory. Raises: OSError."""
    body = msgspec.msgpack.encode(lineage)
    write_aside(journal / FILE, _checksum(body) + body)
    sync_folder(journal)


def _checksum(body: bytes) -> bytes:
    return zlib.crc32(body).to_bytes(_CRC_BYTES, "little")
