"""Computes the cash and shares that linked legs reserve: those of the larger leg, not of both.

This module is called by the checks of linked orders, and whenever a link is settled. Each leg has
holds like any other order, and the link adds a correction to them, so that no other code depends on
whether an order is linked.

Cash is held from the start, for the highest price and the largest quantity of the legs. Shares are
held only to the extent that the entry order is not still going to buy them, so each share that the
entry order buys is held at once.
"""

from collections.abc import Sequence

from oms.messages.enums import Side
from oms.reference.checks import fees
from oms.reference.link import Holds, Link
from oms.reference.order import Order
from oms.reference.state.state import Venue


def needs(legs: Sequence[Order], *, to_come: int) -> Holds:
    """Return the cash, exposure and shares that these linked legs reserve together.

    `to_come` is the open quantity of the entry order whose position the legs close, or 0.
    """
    buys = [leg for leg in legs if leg.side == Side.BUY]
    sells = [leg for leg in legs if leg.side != Side.BUY]
    return Holds(
        cash=cash_for(buys, _value(buys)),
        exposure=_value(legs),
        open_buy_qty=max(largest(buys) - to_come, 0),
        open_sell_qty=max(largest(sells) - to_come, 0),
        held_qty=max(largest([leg for leg in sells if leg.side == Side.SELL]) - to_come, 0),
    )


def needs_of(link: Link) -> Holds:
    return needs(link.legs, to_come=link.entry.leaves if link.entry and link.closes else 0)


def cash_for(buys: Sequence[Order], value: int) -> int:
    """Return the cash to reserve for buy legs with the total `value`, with the highest fee."""
    fee = max((fees.most(leg.fees, Side.BUY, value) for leg in buys), default=0)
    # If there are two buy orders, each rounds its fee up, which can cost one more unit of money.
    rounds_twice = len(buys) > 1 and fee > 0
    return value + fee + rounds_twice


def largest(orders: Sequence[Order]) -> int:
    return max((order.leaves for order in orders), default=0)


def _value(orders: Sequence[Order]) -> int:
    return max((order.counted_price() for order in orders), default=0) * largest(orders)


def correct(venue: Venue, link: Link) -> None:
    """Update a link's correction, so that the account reserves what the legs need together.

    The correction is added to the holds that each leg has like any other order.
    """
    correction = needs_of(link)
    for leg in link.legs:
        own = needs([leg], to_come=0)
        cash = leg.price * leg.leaves + leg.fee_held if leg.side == Side.BUY else 0
        correction = correction.less(own._replace(cash=cash))
    added, link.correction = correction.less(link.correction), correction
    balance = venue.balance(link.account_id, link.instrument_id)
    position = venue.positions[link.account_id, link.instrument_id]
    balance.hold += added.cash
    balance.exposure += added.exposure
    position.buy_hold += added.cash
    position.open_buy_qty += added.open_buy_qty
    position.open_sell_qty += added.open_sell_qty
    position.held_qty += added.held_qty
