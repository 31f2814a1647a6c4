"""The types of book.pyx, the compiled order book with which every recording is converted."""

from typing import Final

import numpy as np
import numpy.typing as npt

from oms.replay.lobster import Messages, Quotes

LEVEL_SIZE_MAX: Final[int]
INTEGER_CHANGE: Final[np.dtype[np.void]]
EVENT: Final[np.dtype[np.void]]

class Mentions:
    def __len__(self) -> int: ...
    def play(self, messages: Messages) -> None: ...

class LeftoverBook:
    def __init__(
        self, mentions: Mentions, *, has_one_level: bool, kept_levels: int = 0
    ) -> None: ...
    def play(self, messages: Messages) -> None: ...
    def finish(self) -> tuple[npt.NDArray[np.int64], Messages]: ...

class LaterUpdates:
    def __init__(
        self, changes: tuple[object, ...], *, within_ns: int, needs_removal: bool
    ) -> None: ...

class LevelBook:
    trades: Final[int]
    displayed_trades: Final[int]
    volume: Final[int]
    displayed_volume: Final[int]
    crossed: Final[int]
    off_book: Final[int]
    def __init__(
        self,
        model: str,
        *,
        update_within_ns: int,
        has_stale_levels: bool,
        order_max: int,
        later: LaterUpdates | None = None,
    ) -> None: ...
    def play(self, changes: npt.NDArray[np.void]) -> Messages: ...
    def finish(self) -> Messages: ...

class CompletedBook:
    added: Final[int]
    removed: Final[int]
    split: Final[int]
    def __init__(self, first_id: int) -> None: ...
    def play(self, messages: Messages, changes: npt.NDArray[np.void]) -> Messages: ...

class EventBook:
    earlier_cancels: Final[int]
    orders_without_side: Final[int]
    unresolved_trades: Final[int]
    first_unresolved_ns: Final[int]
    def play(self, events: npt.NDArray[np.void]) -> Messages: ...
    def finish(self) -> tuple[Messages, Quotes]: ...

class HeldOrders:
    def play(self, messages: Messages) -> Messages: ...
    def finish(self, time_ns: int) -> Messages: ...

class StepWriter:
    def finish(self) -> npt.NDArray[np.uint8]: ...

class TapeBook:
    hidden: Final[int]
    out_of_turn: Final[int]
    crossing: Final[int]
    halts: Final[int]
    before_opening: Final[int]
    skipped: Final[dict[str, int]]
    def __init__(
        self,
        writer: StepWriter,
        *,
        first_form: int,
        midnight_ns: int,
        tick: int,
        fine_below: int,
        has_hidden_sides: bool,
        lot: int = 1,
    ) -> None: ...
    def load(self, messages: Messages) -> None: ...

def write_in_order(books: list[TapeBook]) -> TapeBook: ...
