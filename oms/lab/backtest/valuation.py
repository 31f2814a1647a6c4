"""Values fills and positions by the terms of their instruments. Pure.

The venue's accounts know only price times quantity, and fees in basis points of that product. The
strategy's cash, the tables, the report and the rewards all take their money from here instead.
Prices, quantities and money are in the venue's units, but money need not be a whole number.
"""

import math
from collections.abc import Iterable, Sequence
from dataclasses import asdict
from decimal import Context, Decimal
from fractions import Fraction
from typing import Final, TypeVar

import numpy as np
import numpy.typing as npt

from oms.lab.backtest.day_venue import DayInstrument
from oms.lab.backtest.terms import Terms
from oms.lab.tape import Rows
from oms.messages.decimals import in_own_context
from oms.replay.units import Units
from oms.venue.history.contract_values import BPS, fee_step
from oms.venue.history.log_header import SavedTerms

_SHIFTING: Final = Context(prec=28)
_BOOKED: Final = ("instrument_id", "id", "side", "price", "qty", "fee", "is_passive")
_Amount = TypeVar("_Amount", float, npt.NDArray[np.float64])


class Contract:
    """The terms of an instrument, converted to the venue's units."""

    @in_own_context
    def __init__(self, instrument: DayInstrument, terms: Terms, units: Units) -> None:
        self.instrument, self.terms, self.units = instrument, terms, units
        self.lot_size = int(terms.lot.scaleb(units.quantity_decimals))
        self._factor = terms.multiplier
        if terms.inverse:
            self._factor = (
                -terms.multiplier.scaleb(2 * units.price_decimals) / units.price_factor**2
            )
        # The rates of a taker come first, so that `is_passive` is the index.
        self._rates = [Decimal(bps or 0) / BPS for bps in (terms.taker_bps, terms.maker_bps)]
        self._unit_fees = [
            fee.scaleb(units.price_decimals) / units.price_factor
            for fee in (terms.taker_fee, terms.maker_fee)
        ]
        self._fee_step = _fee_step(SavedTerms(**asdict(terms)), units)
        self.has_contract_terms = self._fee_step is None
        self.is_valued_by_venue = self._fee_step == 1

    def worth(self, qty: _Amount, price: _Amount) -> _Amount:
        """The cash that a sale yields before fees.

        The buyer of an inverse contract receives the base currency, and owes less of it as the
        price rises. The worth of such a contract is therefore negative. The price 0 gives 0.
        """
        if self.terms.inverse:
            worth: _Amount = qty * float(self._factor) * (price != 0) / (price + (price == 0))
            return worth
        return qty * price * float(self._factor)

    def exact_worth(self, qty: int, price: Decimal | int) -> Decimal:
        size = qty * self._factor
        return size / price if self.terms.inverse and price else size * price

    def exact_fee(self, qty: int, price: int, is_passive: int) -> Decimal:
        value = abs(self.exact_worth(qty, price))
        return value * self._rates[is_passive] + qty * self._unit_fees[is_passive]

    def rounded_fee(self, fee: Decimal) -> Decimal:
        step = self._fee_step
        return fee if step is None else math.ceil(fee / step) * step


def _fee_step(terms: SavedTerms, units: Units) -> Decimal | None:
    """The step to which the fees of an order are rounded up, if any. The venue's own is 1."""
    unit = units.price_factor / Fraction(10) ** units.money_decimals
    step = fee_step(terms, unit)
    return None if step is None else Decimal((step / unit).numerator) / (step / unit).denominator


class Ledger:
    """The cash and the fees of fills, which are booked in the order of their times."""

    def __init__(self, contracts: Iterable[Contract]) -> None:
        self.cash = self.fees = Decimal(0)
        self.venue_cash = 0  # What the same fills have added to the venue's account.
        self._contracts = {one.instrument.instrument_id: one for one in contracts}
        self._overpaid: dict[tuple[int, int], Decimal] = {}  # By instrument and order.

    @in_own_context
    def book(self, fills: Rows) -> list[Decimal]:
        """Add fills with the columns of `runner.Record`, and return the fee of each."""
        fees = []
        rows = zip(*(fills[name].tolist() for name in _BOOKED), strict=True)
        for instrument_id, order, side, price, qty, venue_fee, is_passive in rows:
            contract, fee = self._contracts.get(instrument_id), Decimal(venue_fee)
            value = qty * price
            self.venue_cash -= side * value + venue_fee
            if contract is not None and not contract.is_valued_by_venue:
                key = instrument_id, order
                due = contract.exact_fee(qty, price, is_passive) - self._overpaid.pop(key, 0)
                value, fee = contract.exact_worth(qty, price), contract.rounded_fee(due)
                if fee != due:
                    self._overpaid[key] = fee - due
            self.cash -= side * value + fee
            self.fees += fee
            fees.append(fee)
        return fees


def fees_of(fills: Rows, contracts: Sequence[Contract]) -> list[Decimal] | list[int]:
    if all(one.is_valued_by_venue for one in contracts):
        fees: list[int] = fills["fee"].tolist()
        return fees
    return Ledger(contracts).book(fills)


def in_currency(amount: Decimal | int, units: Units) -> float:
    """The nearest float. It is rounded only once, so that it does not depend on the units."""
    return float(
        _SHIFTING.multiply(amount, units.price_factor).scaleb(-units.money_decimals, _SHIFTING)
    )
