"""Finds the commands of a log that may enter an order with a given ID, without a replay. Pure.

Called by `log.py`. No command that contains the ID is missed. Other records can be selected too,
so only a replay shows whether an order was entered.
"""

from typing import Final

import numpy as np
import numpy.typing as npt

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.messages.enums import CommandKind
from oms.messages.records import LAYOUTS

# Every command starts at a multiple of this size, so the entries need not be parsed.
_STEP_BYTES: Final = BATCH_HEADER_BYTES
assert COMMAND_BYTES % _STEP_BYTES == 0
_PIECE_BYTES: Final = 1 << 19  # A piece stays in the processor's cache for all comparisons.
_ORDER: Final = LAYOUTS[CommandKind.NEW_ORDER]
_NAME_AT: Final = LAYOUTS[CommandKind.ORDER_NAME]["client_order_id"][0]


def end_of_mentions(entries: memoryview, name: str, number: int, sessions: list[int]) -> int:
    """An offset after which no command has this ID. It is 0 if no command can have the ID.

    `name` is a client order ID of any session. `number` is a UserRefNum of one of `sessions`, or 0.
    """
    data = np.frombuffer(entries, np.uint8)
    for end in range(len(data), 0, -_PIECE_BYTES):
        start = max(end - _PIECE_BYTES - COMMAND_BYTES, 0)
        if end - start < COMMAND_BYTES:
            break
        windows = np.lib.stride_tricks.sliding_window_view(data[start:end], COMMAND_BYTES)
        commands = windows[::_STEP_BYTES]
        rows = [
            _rows_with(commands, at, name.encode()) for at in (_ORDER["cl_ord_id"][0], _NAME_AT)
        ]
        if 0 < number < 1 << 32:
            numbered = np.flatnonzero(_field(commands, "user_ref_num") == number)
            rows.append(numbered[np.isin(_field(commands, "session_id")[numbered], sessions)])
        if len(found := np.concatenate(rows)):
            return start + int(found.max()) * _STEP_BYTES + COMMAND_BYTES
    return 0


def _field(commands: npt.NDArray[np.uint8], name: str) -> npt.NDArray[np.uint32]:
    at = _ORDER[name][0]
    return commands[:, at : at + 4].view("<u4")[:, 0]


def _rows_with(commands: npt.NDArray[np.uint8], at: int, text: bytes) -> npt.NDArray[np.intp]:
    """The rows that have the text at an offset."""
    rows = np.flatnonzero(commands[:, at] == text[0]) if text else np.arange(len(commands))
    for place, byte in zip(range(at + 1, COMMAND_BYTES), text[1:], strict=False):
        if not len(rows):
            break
        rows = rows[commands[rows, place] == byte]
    return rows
