"""Reads the sizes of the tables that administrative commands fill. Pure.

Called when a node starts. The sizes never change after genesis, so the node takes them from the
genesis entry or snapshot that it starts from, and adds them to the directory that it serves.
"""

import struct
from typing import Final

from oms.bounds import BATCH_HEADER_BYTES
from oms.messages import records
from oms.messages.enums import CommandKind

_KEYS: Final = (
    "instruments_max", "participants_max", "accounts_max", "users_max", "sessions_max",
    "positions_max",
)  # fmt: skip
_GENESIS: Final = records.pick(CommandKind.GENESIS, *_KEYS)
# In snapshot versions 6 and 7, the sizes follow the header, the structure Numbers and orders_max.
_SNAPSHOT: Final = struct.Struct(f"<32x144x4x{len(_KEYS)}I")
_SNAPSHOT_MAGIC: Final = b"QORSNAP1"


def of_genesis(entry: bytes) -> dict[str, int]:
    """Return the sizes in a venue's first log entry, by configuration key."""
    return dict(zip(_KEYS, _GENESIS.unpack_from(entry, BATCH_HEADER_BYTES), strict=True))


def of_snapshot(state: bytes | memoryview) -> dict[str, int]:
    """Return the sizes in a snapshot, or nothing before genesis and for the reference engine."""
    if state[: len(_SNAPSHOT_MAGIC)] != _SNAPSHOT_MAGIC or len(state) < _SNAPSHOT.size:
        return {}
    return dict(zip(_KEYS, _SNAPSHOT.unpack_from(state), strict=True))
