"""Moves the prices of `oms drill --stocks` while the program waits for a signal.

`Play` asks for the next move until the program's first order. Each half of the wave lasts a minute
and stays clear of the initial price, so one minute bar closes below that price and the next above,
at whichever second the scenario has started. This module has no IO.
"""

from collections.abc import Mapping
from decimal import Decimal
from typing import Final

from oms.drill.verdict.record import Price

_STILL_S: Final = 10.0  # A program that needs no signal trades at the initial price.
_STEP_S: Final = 2.0
_STEPS_PER_HALF: Final = 30
_FIRST_CHANGE: Final = Decimal("0.002")
_CHANGE_PER_STEP: Final = Decimal("0.0001")
_PAUSE_S: Final = 1.0  # With many stocks, each one skips steps instead of keeping the host busy.


class Wave:
    """The wave of one scenario."""

    def __init__(self) -> None:
        self._initial: dict[str, Decimal] = {}
        self._moved_t: dict[str, float] = {}

    def next_move(
        self, prices: Mapping[str, Decimal], *, t: float, first_request_t: float
    ) -> Price | None:
        """Return the new price of the stock that has waited longest, if a move is due."""
        elapsed_s = t - first_request_t - _STILL_S
        if elapsed_s < 0 or t < max(self._moved_t.values(), default=0.0) + _PAUSE_S:
            return None
        half, step = divmod(int(elapsed_s / _STEP_S), _STEPS_PER_HALF)
        change = (_FIRST_CHANGE + step * _CHANGE_PER_STEP) * (1 if half % 2 else -1)
        symbol = min(prices, key=lambda one: self._moved_t.get(one, 0.0))
        price = round(self._initial.setdefault(symbol, prices[symbol]) * (1 + change), 2)
        self._moved_t[symbol] = t
        return None if price == prices[symbol] else Price(t, symbol, price)
