"""The options that correct tables of quotes, levels and trades while they are read. Pure."""

import math
from numbers import Integral, Real
from typing import Final, NamedTuple

import numpy as np

from oms.replay.level_changes import Changes
from oms.replay.lobster import Quotes
from oms.replay.refusal import refusal

_ROUND_LOT_MAX: Final = 1_000_000
_SHIFT_MS_MAX: Final = 86_400_000


class Corrections(NamedTuple):
    """The values of `conversions.Options` with these names. None changes nothing."""

    round_lot: int | None = None
    swap_quotes: bool | None = None
    reverse_trades: bool | None = None
    shift_trades_ms: float | None = None

    def check(self, name: str) -> None:
        """Refuse an invalid value for the data `name`. Raises: SettingsError."""
        for option, value in self._asdict().items():
            is_truth = isinstance(value, bool | np.bool_)
            if option == "round_lot":
                expected = f"a whole number from 1 to {_ROUND_LOT_MAX:,}"
                is_valid = not is_truth and isinstance(value, Integral)
                is_valid = is_valid and 1 <= value <= _ROUND_LOT_MAX
            elif option == "shift_trades_ms":
                expected = "a number of milliseconds of at most one day"
                is_valid = not is_truth and isinstance(value, Real)
                is_valid = is_valid and math.fabs(value) <= _SHIFT_MS_MAX
            else:
                expected, is_valid = "True or False", is_truth
            if value is not None and not is_valid:
                raise refusal(name, f"{option}= cannot be {value!r}", f"give {expected}")

    def correct_quotes(self, quotes: Quotes) -> None:
        if self.round_lot:
            quotes["bid_size"] *= self.round_lot
            quotes["ask_size"] *= self.round_lot
        if self.swap_quotes:
            for bid, ask in ("bid", "ask"), ("bid_size", "ask_size"):
                quotes[bid], quotes[ask] = quotes[ask].copy(), quotes[bid].copy()

    def correct_trades(self, trades: Changes, name: str) -> None:
        """Raises: SettingsError."""
        if self.reverse_trades:
            if len(trades) and not trades["direction"].any():
                raise refusal(name, "the trades have no sides to reverse", "omit reverse_trades=")
            trades["direction"] *= -1
        if self.shift_trades_ms:
            trades["time_ns"] += round(float(self.shift_trades_ms) * 1_000_000)
