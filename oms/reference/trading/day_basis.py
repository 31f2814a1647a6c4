"""Measures an account's daily loss from the previous close, from rule version 10 on.

While an account has the setting `day_loss_from_close`, each of its positions has a second cost,
`day_cost`. Trades change it as they change the real cost, and what they realize against it counts
as the day's loss. Shares that come under the measurement without a trade get the market price of
that moment: at the start of a day, at a deposit or transfer, and when the measurement begins.

ledger.py and bust.py book the trades.
"""

from oms.reference.money import Position
from oms.reference.state import ledger, movements
from oms.reference.state.state import Venue


def update(venue: Venue, account_id: int) -> None:
    """Start or stop measuring an account's daily loss from the close, as its setting requires."""
    limits = venue.account_limits[account_id]
    is_active = limits.basis.is_from_close
    if is_active == limits.basis.is_active:
        return
    limits.basis.is_active = is_active
    limits.basis.switched_at = venue.numbers.next_match_id - 1
    if is_active:
        movements.note_measurement(venue, account_id)
    for key in venue.positions.irange((account_id, 0), (account_id + 1, 0)):
        venue.positions[key].day_cost = 0
        follow_quantity(venue, *key, qty_before=0)


def mark_all(venue: Venue) -> None:
    """Reset each position's cost basis for the daily loss to the market price, if there is one.

    Only accounts that measure their daily loss from the previous close are affected.
    """
    for (account_id, instrument_id), position in venue.positions.items():
        price = venue.instruments[instrument_id - 1].reference()
        if price and venue.account_limits[account_id].basis.is_active:
            position.day_cost = ledger.within_money(position.qty * price)


def follow_quantity(venue: Venue, account_id: int, instrument_id: int, *, qty_before: int) -> None:
    """Update a position's cost basis for the daily loss after a change that was not a trade.

    Such a change, for example a deposit or a transfer, realizes no profit or loss.
    """
    if not venue.account_limits[account_id].basis.is_active:
        return
    position = venue.positions[account_id, instrument_id]
    price = venue.instruments[instrument_id - 1].reference()
    day = Position(qty=qty_before, cost=position.day_cost)
    ledger.follow(day, position, price)
    position.day_cost = day.cost
