"""Writes the prices and quantities of Binance's API, which always have eight decimals.

Some clients take a number's precision from its text, and reject a bid and an offer that differ.
"""

from decimal import Decimal
from functools import lru_cache
from typing import Final

from oms.gateways.api.schema.text import AMOUNTS_KEPT

ZERO: Final = "0.00000000"


def write_amount(amount: Decimal | str) -> str:
    return f"{Decimal(amount):.8f}"


@lru_cache(maxsize=AMOUNTS_KEPT)
def write_units(units: int, scale: int) -> str:
    """Write an amount that is counted in units of 10^-scale."""
    return write_amount(Decimal(units).scaleb(-scale))
