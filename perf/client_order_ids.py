"""Gives the commands of an engine workload client order IDs, as FIX, REST and gRPC do.

bench_engine.py and compare_builds.py use it for `--ids`. Every request has an ID of its own, and a
cancel or replace identifies its order by that order's current ID. The trades stay the same.
"""

import random
import struct
import uuid
from typing import Final

from oms.bounds import COMMAND_BYTES
from oms.messages import commands as c
from oms.messages.enums import CommandKind
from oms.messages.packing import pack_batch
from oms.messages.records import BATCH_HEADER

ID_STYLES: Final = ("counter", "uuid")
_NAMED_KIND_OFFSET: Final = CommandKind.NAMED_NEW_ORDER - CommandKind.NEW_ORDER
# The kind, session_id, user_ref_num and orig_user_ref_num of an order record.
_NUMBERS: Final = struct.Struct("<B7xI40xII")
_UNKNOWN_ID: Final = b"UNKNOWN"
_ANY_REQUEST: Final = c.CancelOrder(0, 0, 0, 0, 0, 0, 0)


class IdAssigner:
    """Turns the order records of one workload into named commands, in their order."""

    def __init__(self, style: str) -> None:
        self._style = style
        self._draw = random.Random(1)
        self._count = 0
        self._ids: dict[tuple[int, int], bytes] = {}  # The keys are session_id and user_ref_num.

    def name(self, record: bytes) -> bytes:
        """Return the records of the named command."""
        kind, session_id, number, orig_number = _NUMBERS.unpack_from(record)
        own, meant = self._next_id(), None
        if kind != CommandKind.NEW_ORDER:
            target = orig_number if kind == CommandKind.REPLACE_ORDER else number
            meant = c.Meant(self._ids.get((session_id, target), _UNKNOWN_ID))
        if kind != CommandKind.CANCEL_ORDER and number:
            self._ids[session_id, number] = own
        entry = pack_batch(0, [c.Named(0, 0, 0, 0, _ANY_REQUEST, own, meant=meant)])
        id_records = entry[BATCH_HEADER.size : -COMMAND_BYTES]
        return id_records + bytes([kind + _NAMED_KIND_OFFSET]) + record[1:]

    def _next_id(self) -> bytes:
        self._count += 1
        if self._style == "counter":
            return b"%d" % self._count
        return str(uuid.UUID(int=self._draw.getrandbits(128), version=4)).encode()
