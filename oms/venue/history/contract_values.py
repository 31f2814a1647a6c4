"""Values the fills of a saved backtest by the terms in its header. Pure.

The engine books price times quantity, and fees in basis points of that product. Reports and
`oms at` take the money of a backtest from here instead. All numbers have the units of the data.
"""

import math
from collections import defaultdict
from collections.abc import Iterable
from decimal import Context, Decimal
from fractions import Fraction
from typing import Final, NamedTuple

from oms.errors import InvalidArgument
from oms.messages.decimals import SCALE
from oms.venue.history.log_header import READ, Description, SavedTerms, ScaledUnits

ACCOUNT: Final = "GST"  # The strategy's account, which pays the stated fees.
CONTRACT_DECIMALS: Final = 12  # The fewest decimal places of money that is valued by terms.
CONTEXT: Final = Context(prec=60)  # Callers calculate in it, so that large balances stay exact.
BPS: Final = 10_000


class Fill(NamedTuple):
    """One side of a trade."""

    symbol: str
    order: int
    quantity: Decimal  # It is negative for a sale.
    price: Decimal
    venue_fee: Decimal
    is_passive: bool
    is_busted: bool


class Position(NamedTuple):
    """The money of a position, before fees and at average cost."""

    cost: Decimal
    realised: Decimal
    unrealised: Decimal
    average_price: Decimal | None


def fee_step(terms: SavedTerms, venue_step: Fraction) -> Fraction | None:
    """The amount to whose multiples the fees of an order are rounded up, if any.

    The venue's step can depend on all rows of all instruments, so an instrument with a stated lot
    has a step that follows from its terms.
    """
    if terms.multiplier != 1 or terms.inverse or terms.maker_fee or terms.taker_fee:
        return None
    if "lot" in terms.inferred or not (terms.maker_bps or terms.taker_bps):
        return venue_step
    decimals = sum(len(f"{step:f}".partition(".")[2]) for step in (terms.tick, terms.lot))
    return Fraction(1, 10 ** max(decimals, SCALE))


class Contracts:
    """The instruments of a log whose money differs from the engine's."""

    def __init__(self, description: Description) -> None:
        units = description.units or ScaledUnits(SCALE, 0)
        self.decimals = max(units.money_decimals, CONTRACT_DECIMALS)
        self._unit = units.price_factor / Fraction(10) ** units.money_decimals
        self.terms = {
            one.symbol: one for one in description.terms if fee_step(one, self._unit) != self._unit
        }
        # All instruments of a day are settled in one currency.
        self.currency = next((one.currency for one in description.terms), "")

    def in_units(self, money: Decimal) -> int:
        return round(money.scaleb(self.decimals))

    def worth(self, symbol: str, quantity: Decimal, price: Decimal) -> Decimal:
        """The cash that a purchase costs. The buyer of an inverse contract receives cash."""
        terms = self.terms.get(symbol)
        if terms is None:
            return quantity * price
        size = quantity * terms.multiplier
        return -size / price if terms.inverse else size * price

    def fees(self, fills: Iterable[Fill]) -> list[Decimal]:
        """The fee of each of the strategy's fills, which must be in the order of time."""
        fees, overpaid = [], defaultdict[int, Decimal](Decimal)
        for fill in fills:
            fee = fill.venue_fee
            if terms := self.terms.get(fill.symbol):
                fee = due = self._exact_fee(fill, terms) - overpaid[fill.order]
                if step := fee_step(terms, self._unit):
                    fee = Decimal(math.ceil(Fraction(due) / step) * step.numerator)
                    fee /= step.denominator
                if not fill.is_busted:
                    overpaid[fill.order] = fee - due
            fees.append(fee)
        return fees

    def _exact_fee(self, fill: Fill, terms: SavedTerms) -> Decimal:
        bps = terms.maker_bps if fill.is_passive else terms.taker_bps
        unit_fee = terms.maker_fee if fill.is_passive else terms.taker_fee
        value = abs(self.worth(fill.symbol, fill.quantity, fill.price))
        return value * (bps or 0) / BPS + abs(fill.quantity) * unit_fee

    def cash_correction(self, fills: list[Fill]) -> Decimal:
        """The amount that the engine's balance lacks after these fills of the strategy."""
        correction = Decimal(0)
        for fill, fee in zip(fills, self.fees(fills), strict=True):
            if not fill.is_busted:
                correction += fill.quantity * fill.price + fill.venue_fee
                correction -= self.worth(fill.symbol, fill.quantity, fill.price) + fee
        return correction

    def position(
        self, symbol: str, fills: Iterable[Fill], *, quantity: Decimal, venue_worth: Decimal
    ) -> Position:
        """Value a position at the price at which the engine values it.

        Raises: InvalidArgument if the fills do not add up to `quantity`.
        """
        held = cost = paid = Decimal(0)
        for fill in fills:
            if fill.symbol != symbol or fill.is_busted:
                continue
            worth, after = self.worth(symbol, fill.quantity, fill.price), held + fill.quantity
            if held * after <= 0:
                cost = self.worth(symbol, after, fill.price)
            else:
                cost = cost + worth if abs(after) > abs(held) else cost * after / held
            held, paid = after, paid + worth
        if held != quantity:
            raise cannot_value(f"a split or a transfer has changed the position in {symbol}")
        if not held:
            return Position(cost, -paid, Decimal(0), None)
        ratio = cost / self.worth(symbol, held, Decimal(1))
        average = 1 / ratio if symbol in self.terms and self.terms[symbol].inverse else ratio
        unrealised = self.worth(symbol, held, venue_worth / held) - cost
        return Position(cost, cost - paid, unrealised, average)


def check_account(account: str) -> None:
    """Raises: InvalidArgument unless the account is that of the strategy."""
    if account.upper() != ACCOUNT:
        raise cannot_value(f"the terms apply only to the strategy's account {ACCOUNT}")


def cannot_value(why: str) -> InvalidArgument:
    return InvalidArgument(
        what="cannot value the account by the terms of the backtest",
        why=why,
        do="use `oms report fills`, which has the value and the fee of each fill",
        read=READ,
    )
