"""Derives the session names and execution IDs of a venue that was restored from a backup.

These differ from the names and IDs that the venue issued before the restore. A venue has history
number 0 until it is restored from a backup (oms/reference/admin/history.py).
"""

from typing import Final

from oms.messages.views import Directory

DATE_DIGITS: Final = 8  # A session name begins with the trading date.


def ouch_session(trading_date: int, history: int) -> bytes:
    """The SoupBinTCP session name: the trading date, followed by the history number if any."""
    return b"%08d" % trading_date + (b"%02d" % history if history else b"")


def report_number(event_seq: int, timestamp_ns: int, directory: Directory) -> int:
    """The execution ID of an event that is not a trade.

    Event sequence numbers have no gaps, so a venue that was restored from a backup repeats the
    numbers of the events that were lost. From its first restore on, a venue therefore adds the
    event's time. The sum still increases with each event. `oms/wire/fix_reports.pyx` computes the
    same number.
    """
    is_after_restore = 0 < directory.first_restored_ns <= timestamp_ns
    return event_seq + timestamp_ns if is_after_restore else event_seq
