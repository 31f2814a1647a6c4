"""Reads and writes amounts per share, and adds up what a dividend or delisting pays. Pure.

An amount per share is for a whole share, in 10^-6 of the instrument's currency.
"""

import re
from collections.abc import Iterable, Sequence
from typing import Final, NamedTuple

from oms.admin.invalid import usable, wrong
from oms.admin.names import money_text
from oms.bounds import PER_SHARE_SCALE, PRICE_MAX
from oms.messages import views
from oms.messages.corporate_actions import payment_for, price_unit
from oms.messages.decimals import decimal_text, parse_scaled

_NUMBER: Final = re.compile(r"[+-]?[0-9.]+([eE][+-]?[0-9]+)?")
_PER_SHARE_MAX: Final = PRICE_MAX * price_unit(0)  # This is the highest price of any instrument.


class Payout(NamedTuple):
    """The positions in an instrument, and their payments in 10^-4 of its currency."""

    long_holders: int
    short_holders: int
    to_long: int
    from_short: int

    @property
    def net(self) -> int:
        return self.to_long - self.from_short

    def text(self, currency: views.CurrencyView) -> str:
        if not (self.long_holders or self.short_holders):
            return "no account had a position, so nothing was paid"
        text = f"{_positions(self.long_holders, 'long')} received"
        text += f" {money_text(self.to_long, currency)}"
        if self.short_holders:
            text += f", and {_positions(self.short_holders, 'short')} paid"
            text += f" {money_text(self.from_short, currency)}"
        return text


def payout_of(
    accounts: Iterable[views.AccountView], instrument: views.InstrumentView, per_share: int
) -> Payout:
    """Return what the accounts receive and pay for their present positions."""
    quantities = [
        position.qty
        for account in accounts
        for position in account.positions
        if position.instrument_id == instrument.instrument_id
    ]
    scale = instrument.quantity_scale
    return sum_of_payments([(qty, payment_for(qty, per_share, scale)) for qty in quantities])


def sum_of_payments(payments: Sequence[tuple[int, int]]) -> Payout:
    """Add up pairs of a position and what it receives. Both are negative for a short position."""
    to_long = [payment for position, payment in payments if position > 0]
    from_short = [-payment for position, payment in payments if position < 0]
    return Payout(len(to_long), len(from_short), sum(to_long), sum(from_short))


def per_share_of(text: str, currency: views.CurrencyView, field: str) -> int:
    """Convert a field's text to an amount per share. Raises: InvalidField."""
    what = f"invalid {field}"
    if not _NUMBER.fullmatch(text):
        own = f" ({currency.code})" if currency.code else ""
        why = (
            f"{text!r} is not a decimal number such as 0.485; write it with a decimal point and"
            f" without a currency, because it is always in the instrument's currency{own}"
        )
        raise wrong(what, why, field)
    with usable(what, field):
        amount = parse_scaled(text, PER_SHARE_SCALE)
    if amount < 0:
        raise wrong(what, "it must not be negative", field)
    if amount > _PER_SHARE_MAX:
        raise wrong(what, "it is above the maximum price", field)
    return amount


def per_share_text(amount: int, currency: views.CurrencyView) -> str:
    return f"{decimal_text(amount, PER_SHARE_SCALE, 2, ',')} {currency.code}".rstrip()


def _positions(count: int, side: str) -> str:
    return f"{count:,} {side} position{'' if count == 1 else 's'}"
