"""Chooses the history number and the IDs with which a restored venue continues.

Both are derived from the time of the restore, because a counter in the backup would repeat if one
backup is restored twice. oms/reference/admin/history.py describes their effect.
"""

from typing import Final

from oms.bounds import HISTORY_MAX, HISTORY_MIN
from oms.messages.commands import Restore

_EPOCH_NS: Final = 1_577_836_800 * 10**9  # 2020-01-01
_HISTORIES: Final = HISTORY_MAX - HISTORY_MIN + 1


def restore_command(now_ns: int, previous_history: int) -> Restore:
    """IDs continue from the number of microseconds since 2020.

    No venue issues a million IDs per second on average, so no earlier history has reached that
    number. It stays below 2**53, which JavaScript can represent, for more than two centuries.
    """
    history = HISTORY_MIN + now_ns // 10**9 % _HISTORIES
    if history == previous_history:
        history = HISTORY_MIN + (history - HISTORY_MIN + _HISTORIES // 2) % _HISTORIES
    return Restore(history, max(0, now_ns - _EPOCH_NS) // 1_000, halts=1)
