"""Books cash, shares and holds.

Called by the matcher and the administration. Promises: every movement has two sides, so that the
sums over all accounts change only by deposits.
"""

from oms.bounds import MONEY_MAX
from oms.messages.enums import Side
from oms.reference.checks import fees
from oms.reference.money import Balance, Position
from oms.reference.order import Order
from oms.reference.state.state import Venue

Before = tuple[int, int, int, int]  # The last four fields of a TradeSide.


def _balance_and_position(venue: Venue, order: Order) -> tuple[Balance, Position]:
    account_id, instrument_id = order.account_id, order.instrument_id
    return venue.balance(account_id, instrument_id), venue.positions[account_id, instrument_id]


def hold(venue: Venue, order: Order, qty: int) -> None:
    """Hold what `qty` of a resting order may cost."""
    balance, position = _balance_and_position(venue, order)
    balance.exposure += order.counted_price() * qty
    if order.side == Side.BUY:
        balance.hold += order.price * qty
        position.buy_hold += order.price * qty
        position.open_buy_qty += qty
        return
    position.open_sell_qty += qty
    position.sell_leaves += qty
    if order.side == Side.SELL:
        position.held_qty += qty


def release(venue: Venue, order: Order, qty: int) -> None:
    hold(venue, order, -qty)


def hold_order(venue: Venue, order: Order) -> None:
    """Hold what all that is left of an order may cost, fees included."""
    hold(venue, order, order.leaves)
    hold_fees(venue, order, order.leaves)


def release_order(venue: Venue, order: Order) -> None:
    release(venue, order, order.leaves)
    hold_fees(venue, order, 0)


def hold_fees(venue: Venue, order: Order, leaves: int) -> None:
    """Hold the highest fee that a resting order with these leaves may still pay; 0: it leaves."""
    if order.fees is None and order.fee_held == 0:
        return
    needed = (
        fees.most(order.fees, order.side, order.price * leaves, order.fee_carry) if leaves else 0
    )
    balance, position = _balance_and_position(venue, order)
    balance.hold += needed - order.fee_held
    position.buy_hold += needed - order.fee_held
    order.fee_held = needed


def settle(venue: Venue, order: Order, *, price: int, qty: int) -> Before:
    """Book one side of an execution. Returns the position before it."""
    balance, position = _balance_and_position(venue, order)
    held = position.qty
    before = held, position.cost, held, position.day_cost
    sign = 1 if order.side == Side.BUY else -1
    balance.cash -= sign * price * qty
    realised = position.realised
    move(position, sign * qty, sign * price * qty)
    loss = realised - position.realised
    if venue.account_limits[order.account_id].basis.is_active:
        day = Position(qty=held, cost=position.day_cost)
        move(day, sign * qty, sign * price * qty)
        position.day_cost, loss = day.cost, -day.realised
    venue.count_for_day(
        order.account_id, order.instrument_id, loss=loss, value=price * qty, fills=1
    )
    return before


def move(position: Position, shares: int, value: int) -> None:
    """Book shares that come (below zero: leave) for a value of the same sign.

    Shares that close the position take their parts of its cost and of the value, which become
    profit; the other shares open or add to the position, at the rest of the value.
    """
    removed = closed_for = 0
    if position.qty * shares < 0:
        closed = min(abs(shares), abs(position.qty))
        removed = _share(position.cost, closed, abs(position.qty))
        closed_for = _share(value, closed, abs(shares))
    position.qty += shares
    position.cost = within_money(position.cost - removed + value - closed_for)
    position.realised = within_money(position.realised - closed_for - removed)


def carry_out(position: Position, shares: int) -> int:
    """Take shares from a position without a sale. Returns their part of the cost.

    After a bust, the position may not have had them all. The missing shares have no cost.
    """
    removed = _share(position.cost, min(shares, max(position.qty, 0)), position.qty)
    position.qty -= shares
    position.cost -= removed
    return removed


def follow(day: Position, position: Position, price: int) -> None:
    """Bring a measured position to the real quantity at the market price, or else at cost."""
    shares = position.qty - day.qty
    move(day, shares, shares * price)
    if price == 0:
        day.cost = position.cost


def pay_fraction(position: Position, part: int, of: int, paid: int) -> None:
    """Book the payment for a fraction of a position; the caller changes the quantity."""
    removed = _share(position.cost, part, of)
    position.cost -= removed
    position.day_cost -= _share(position.day_cost, part, of)
    position.realised = within_money(position.realised + paid - removed)


def _share(whole: int, part: int, of: int) -> int:
    """`whole * part / of`, rounded toward zero; 0 of nothing."""
    size = abs(whole) * part // of if part else 0
    return size if whole >= 0 else -size


def within_money(amount: int) -> int:
    if -MONEY_MAX <= amount <= MONEY_MAX:
        return amount
    return MONEY_MAX if amount > 0 else -MONEY_MAX
