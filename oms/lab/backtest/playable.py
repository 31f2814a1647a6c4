"""What a backtest or a sweep needs in order to play a day. `RecordedDay` implements it.

That class calls the modules that play a day, so they cannot import it. Code that only reads a day
takes its `DayState` instead.
"""

from contextlib import AbstractContextManager
from typing import Protocol, Self

from oms._core.engine import Strategy
from oms.lab.backtest.day_state import DayState
from oms.lab.venue import Venue


class Playable(Protocol):
    """`RecordedDay` documents these members."""

    @property
    def internals(self) -> DayState: ...

    @classmethod
    def assemble(cls, attributes: dict[str, object], venue: Venue) -> Self: ...

    def fork(self) -> Self: ...

    def reopened(self, **terms: object) -> Self: ...

    def seated(self, user: str, *, log: bool, is_kept: bool) -> Strategy: ...

    def watched(self, wait: str) -> AbstractContextManager[None]: ...
