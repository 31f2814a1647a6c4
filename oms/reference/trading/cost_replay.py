"""Takes a busted trade out of a position, under rule versions 9 and 10.

Each side of a trade records the position that it started from. The account's later trades in the
instrument are booked again, once with and once without the busted trade. The difference between the
two corrects the position's cost and realized profit. Whatever else has changed the position in
between, such as a deposit, keeps its own effect on the quantity and the cost.
"""

from oms.bounds import BUST_REPLAY_MAX
from oms.reference.money import Position, Trade, TradeSide
from oms.reference.state import ledger, movements
from oms.reference.state.state import Venue


def is_possible(venue: Venue, trade: Trade) -> bool:
    """Return whether a bust of this trade can be replayed.

    The trade must have recorded its starting positions, and at most BUST_REPLAY_MAX match IDs and
    movements may have followed it.
    """
    later = venue.numbers.next_match_id - 1 - trade.match_id + len(movements.after(venue, trade))
    return trade.price_before is not None and later <= BUST_REPLAY_MAX


def take_out(
    venue: Venue, busted: Trade, account_id: int, position: Position, *, of_day: bool
) -> None:
    """Correct an account's position by replaying its later trades without the busted one.

    With `of_day`, `position` has the cost from which the daily loss is measured (day_basis.py).
    """
    qty, cost = ("day_qty_before", "day_cost_before") if of_day else ("qty_before", "cost_before")
    was, now = Position(), Position()
    for match_id in range(busted.match_id, venue.numbers.next_match_id):
        trade = venue.trades.get(match_id)  # Some match IDs belong to no trade.
        if trade is None or trade.instrument_id != busted.instrument_id:
            continue
        if trade.is_busted and trade is not busted:
            continue
        for side, shares in in_booking_order(trade):
            if side.account_id != account_id:
                continue
            catch_up(was, now, getattr(side, qty), getattr(side, cost))
            ledger.move(was, shares, shares * trade.price)
            if trade is not busted:
                setattr(side, qty, now.qty)
                setattr(side, cost, now.cost)
                ledger.move(now, shares, shares * trade.price)
    catch_up(was, now, position.qty, position.cost)
    position.qty, position.cost = now.qty, now.cost
    position.realised = ledger.within_money(position.realised + now.realised - was.realised)


def in_booking_order(trade: Trade) -> list[tuple[TradeSide, int]]:
    """Return a trade's two sides with their signed quantities, in the order of their booking.

    The order matters if both sides have the same account.
    """
    sides = [(trade.buy, trade.qty), (trade.sell, -trade.qty)]
    return sides[::-1] if trade.is_sale_first else sides


def catch_up(was: Position, now: Position, qty: int, cost: int) -> None:
    """Set `was` to a recorded quantity and cost, and change `now` by the same amounts.

    `was` is the replayed position with the busted trade, and `now` is the one without it.
    """
    now.qty += qty - was.qty
    now.cost = ledger.within_money(now.cost + cost - was.cost)
    was.qty, was.cost = qty, cost
    # A cost that remains without shares, or with the wrong sign, is written off against the
    # realized profit.
    if now.qty * now.cost <= 0:
        now.realised, now.cost = ledger.within_money(now.realised - now.cost), 0
