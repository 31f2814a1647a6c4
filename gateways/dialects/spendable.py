"""Computes the cash that a purchase can use. Pure.

The dialects call this module to give a market order a limit that its account can pay.
"""

from decimal import Decimal

from oms.messages.views import AccountView, InstrumentView
from oms.messages.words import MONEY_DIGITS


def spendable_cash(account: AccountView, instrument: InstrumentView, quantity: Decimal) -> Decimal:
    """The buying power, and also the collateral if the purchase only closes a short position."""
    closable = sum(
        -one.qty - one.open_buy_qty
        for one in account.positions
        if one.instrument_id == instrument.instrument_id
    )
    is_closing = quantity.scaleb(instrument.quantity_scale) <= closable
    units = sum(
        one.buying_power + (one.collateral if is_closing else 0)
        for one in account.balances
        if one.currency_id == instrument.currency_id
    )
    return Decimal(max(units, 0)).scaleb(-MONEY_DIGITS)
