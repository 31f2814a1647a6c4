"""Reads a whole log file into temporary files of orders and fills."""

import contextlib
from collections.abc import Callable
from pathlib import Path
from typing import Final

import numpy as np

from oms.venue.history.export.orders import Orders
from oms.venue.history.export.pieces import Replay
from oms.venue.history.export.rows import FILL, ORDER
from oms.venue.history.export.spill import Spill
from oms.venue.history.log_files import LogFile
from oms.venue.history.reading.reports import Selection
from oms.venue.history.store import Row
from oms.venue.history.writing.names import Names

BLOCK_EVENTS: Final = 1 << 17  # The orders or fills of so many events are in memory together.
BLOCK_TRADES: Final = 1 << 15
# Each piece copies the live orders, so a piece has at least so many bytes of the log for each one.
BYTES_PER_LIVE_ORDER: Final = 128

OnProgress = Callable[[int, int], None]  # It gets the amount that is done, and the total.


class History(contextlib.ExitStack):
    """The orders and fills of a log, and the names at its end. Closing it removes its files."""

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self._folder = folder
        self.orders = self.new_spill(ORDER, "first_seq")
        self.fills = self.new_spill(FILL, "match_id")
        # These five are described in `Orders`.
        self.busted_fills: dict[int, int] = {}
        self.end_seqs: list[int] = []
        self.changed_day = self.renamed_day = 0
        self.texts: list[str] = []
        self.dates: list[int] = []  # By day. The last one is 0 if no day is open.
        self.accounts: dict[int, str] = {}
        self.participants: dict[int, str] = {}  # By account_id.
        self.users: dict[int, str] = {}  # By session_id.
        self.symbols: dict[int, str] = {}
        self.currencies: dict[int, str] = {}  # By instrument_id.
        self.isins: dict[int, str] = {}

    def new_spill(self, dtype: np.dtype[np.void], key: str) -> Spill:
        """A temporary file whose key is either `match_id` or the number of an event."""
        spill = Spill(self._folder, dtype, key, BLOCK_TRADES if key == "match_id" else BLOCK_EVENTS)
        self.callback(spill.close)
        return spill

    def days(self, wanted: Selection) -> list[int]:
        first, last = wanted.from_date, wanted.to_date
        return [day for day, date in enumerate(self.dates) if first <= date <= last]

    def is_later_than(self, wanted: Selection) -> bool:
        """Whether the orders or names at the log's end can differ from those of selected days."""
        days = self.days(wanted)
        return bool(days) and (self.changed_day > days[-1] or self.renamed_day > days[0])

    @property
    def default_date(self) -> int:
        """The present trading day, or the last one."""
        return self.dates[-1] or max(self.dates)


def read_log(log: LogFile, folder: Path, on_progress: OnProgress) -> History:
    """Replay a log, with temporary files in `folder`. Raises: SettingsError, OSError."""
    history = History(folder)
    with contextlib.ExitStack() as on_failure:
        on_failure.push(history)
        replay, orders, size = Replay(log), Orders(history.orders, history.fills), log.size
        while replay.position < size:
            for piece in replay.advance(len(orders.live) * BYTES_PER_LIVE_ORDER):
                orders.apply(piece)
            on_progress(replay.position, max(replay.position, size))
        history.orders.add(orders.live)
        history.dates, history.busted_fills = orders.dates, orders.busted_fills
        history.end_seqs, history.texts = orders.end_seqs, orders.texts.by_number
        history.changed_day, history.renamed_day = orders.changed_day, orders.renamed_day
        directory = replay.engine.directory()
        names = Names(directory)
        instruments, accounts, sessions, _ = (rows for _, rows in names.rows(directory))
        history.accounts, history.users = _by_id(accounts, 1), _by_id(sessions, 1)
        history.symbols, history.currencies = _by_id(instruments, 1), _by_id(instruments, 2)
        members = {one.participant_id: one.name for one in directory.participants}
        history.participants = {
            one.account_id: name
            for one in directory.accounts
            if (name := members[one.participant_id].strip(" \0"))
        }
        history.isins = {one.instrument_id: one.isin for one in directory.instruments}
        on_failure.pop_all()
    return history


def _by_id(rows: list[Row], column: int) -> dict[int, str]:
    return {row[0]: str(row[column]) for row in rows if isinstance(row[0], int)}
