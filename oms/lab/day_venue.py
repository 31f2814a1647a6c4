"""The venue of a recorded day: its instruments, its two traders and its fees. Pure."""

from typing import NamedTuple


class DayInstrument(NamedTuple):
    """An instrument of a recorded day.

    Attributes:
        instrument_id: The instrument's number in the venue.
        symbol: The instrument's symbol.
        tick: The step between valid prices, in the units of the venue's prices.
        quantity_scale: The number of decimal places in quantities. Prices have that many fewer than
            four.
    """

    instrument_id: int
    symbol: str
    tick: int
    quantity_scale: int
