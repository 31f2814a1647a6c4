"""Formats the engine's integers in the units of a venue, or in those of a scaled recording.

Called by `oms why`, `oms admin show`, charts and the explanations of reports. Pure.
"""

from decimal import Decimal
from typing import NamedTuple

from oms.messages.decimals import SCALE, decimal_text
from oms.messages.refusals import refusal_at
from oms.venue.history.log_header import ScaledUnits


class AmountTexts(NamedTuple):
    """The decimal places of one instrument's prices and quantities, which may be negative."""

    price_decimals: int
    quantity_decimals: int
    price_factor: int = 1

    @classmethod
    def of(cls, quantity_scale: int, units: ScaledUnits | None) -> AmountTexts:
        if units is None:
            return cls(SCALE - quantity_scale, quantity_scale)
        return cls(units.price_decimals, units.quantity_decimals, units.price_factor)

    @property
    def money_decimals(self) -> int:
        return self.price_decimals + self.quantity_decimals

    @property
    def price_unit(self) -> Decimal:
        return Decimal(f"{self.price_factor}e{-self.price_decimals}")

    @property
    def quantity_unit(self) -> Decimal:
        return Decimal(f"1e{-self.quantity_decimals}")

    @property
    def money_unit(self) -> Decimal:
        return Decimal(f"{self.price_factor}e{-self.money_decimals}")

    def price(self, units: int) -> str:
        return _with_cents(units * self.price_factor, self.price_decimals)

    def quantity(self, units: int) -> str:
        return decimal_text(units, self.quantity_decimals, 0, ",")

    def money(self, units: int) -> str:
        return _with_cents(units * self.price_factor, self.money_decimals)

    def rejection(self, events: bytes, offset: int) -> str:
        """The reason and the figures of the rejection at `offset`."""
        return refusal_at(
            events,
            offset,
            self[:2],
            money_digits=self.money_decimals,
            price_factor=self.price_factor,
        ).text


def _with_cents(units: int, decimals: int) -> str:
    missing = max(2 - decimals, 0)
    return decimal_text(units * 10**missing, decimals + missing, 2, ",")
