"""Computes the collateral of short sales, and checks requests against the buying power.

This module applies to accounts with the setting `short_collateral` (docs/rules/short-sales.md). A
position reserves the larger of what its sales and its purchases need, and the balance's `hold`
already contains what the purchases need. The collateral is derived from the positions. The only
additional state is `sale_price`, at which the open sales are valued.
"""

from dataclasses import replace
from typing import Final, NamedTuple

from oms.messages.reasons import RejectReason
from oms.reference.checks.refusals import Refusal
from oms.reference.money import Position
from oms.reference.state.state import I64_MAX, Venue

# This cap on a position's `sale_price` is above every valid price. A reverse split can reach it.
SALE_PRICE_MAX: Final = (1 << 32) - 1


class Change(NamedTuple):
    """What a request adds to a position's cash hold for purchases and to its open sales.

    Shape: scalars. `sale_price` is 0 if the request has no sale.
    """

    buy_hold: int = 0
    open_sell_qty: int = 0
    sale_price: int = 0


def is_required(venue: Venue, account_id: int) -> bool:
    return bool(venue.account_limits[account_id].short_collateral)


def of_position(position: Position) -> int:
    proceeds = max(-position.cost, 0) if position.qty < 0 else 0
    offered = max(position.open_sell_qty - max(position.qty, 0), 0)
    return max(2 * proceeds + offered * position.sale_price - position.buy_hold, 0)


def of_balance(venue: Venue, account_id: int, currency_id: int) -> int:
    if not is_required(venue, account_id):
        return 0
    return sum(
        of_position(venue.position(account_id, instrument.instrument_id))
        for instrument in venue.instruments
        if instrument.currency_id == currency_id
    )


def buying_power(venue: Venue, account_id: int, currency_id: int) -> int:
    balance = venue.accounts[account_id - 1].balances[currency_id - 1]
    return balance.cash - balance.hold - of_balance(venue, account_id, currency_id)


def closes(position: Position, *, is_buy: bool, added: int) -> bool:
    """Whether a side's open orders, with `added` more shares, can only reduce the position."""
    if is_buy:
        return position.open_buy_qty + added <= -position.qty
    return position.open_sell_qty + added <= position.qty


def check(venue: Venue, account_id: int, instrument_id: int, change: Change) -> Refusal | None:
    """Reject a change that lowers the buying power and leaves it negative."""
    if not is_required(venue, account_id):
        return None
    before = venue.position(account_id, instrument_id)
    after = replace(
        before,
        buy_hold=before.buy_hold + change.buy_hold,
        open_sell_qty=before.open_sell_qty + change.open_sell_qty,
        sale_price=_sale_price_with(before, change.sale_price),
    )
    needed = change.buy_hold + of_position(after) - of_position(before)
    had = buying_power(venue, account_id, venue.instruments[instrument_id - 1].currency_id)
    if needed <= max(had, 0):
        return None
    return Refusal(RejectReason.INSUFFICIENT_CASH, min(needed, I64_MAX), max(had, -I64_MAX))


def note_accepted(venue: Venue, account_id: int, instrument_id: int, sale_price: int) -> None:
    """Update the price at which a position's open sales are valued, for an accepted request.

    Call this function before the request's orders hold any cash or shares.
    """
    if is_required(venue, account_id):
        position = venue.positions.setdefault((account_id, instrument_id), Position())
        position.sale_price = _sale_price_with(position, sale_price)


def _sale_price_with(position: Position, price: int) -> int:
    """Return the price at which a position's open sales are valued after a sale at `price`.

    The highest earlier price counts while any sale is open, including a leg that waits for its
    entry order.
    """
    return max(position.sale_price, price) if position.sell_leaves else price


def needs_shares(venue: Venue, account_id: int, instrument_id: int, shares: int) -> bool:
    """Whether the buying power would be negative without these shares of a long position."""
    if not is_required(venue, account_id):
        return False
    before = venue.position(account_id, instrument_id)
    needed = of_position(replace(before, qty=before.qty - shares)) - of_position(before)
    currency_id = venue.instruments[instrument_id - 1].currency_id
    return needed > buying_power(venue, account_id, currency_id)


def forget_prices(venue: Venue, account_id: int) -> None:
    for (owner_id, _), position in venue.positions.items():
        if owner_id == account_id:
            position.sale_price = 0
