"""Records what changes a position or its valuation without a trade, from rule version 11 on.

A bust replays these *movements* together with the trades (bust_replay.py). Only as many are kept as
a bust may replay, and none while the day has had no trade.
"""

from oms.bounds import BUST_REPLAY_MAX
from oms.messages.rule_versions import RULES_BUST_REPLAY
from oms.reference.money import Movement, MovementSide, Trade
from oms.reference.state.state import Venue


def note_shares(
    venue: Venue, instrument_id: int, *, sender: int, recipient: int, shares: int, cost: int
) -> None:
    """Record a transfer, deposit or withdrawal of shares, before it is booked.

    `sender` is 0 for a deposit, and `recipient` is 0 for a withdrawal.
    """
    sides = (_side(venue, account_id, instrument_id) for account_id in (sender, recipient))
    _add(venue, Movement(0, instrument_id, shares, cost, *sides))


def note_price(venue: Venue, instrument_id: int, price: int) -> None:
    """Record that an operator has set the last price."""
    _add(venue, Movement(0, instrument_id, 0, price, MovementSide(), MovementSide()))


def note_measurement(venue: Venue, account_id: int) -> None:
    """Record that an account's daily loss is measured from the market price from now on."""
    _add(venue, Movement(0, 0, 0, 0, MovementSide(), MovementSide(account_id)))


def after(venue: Venue, trade: Trade) -> list[Movement]:
    """Return the movements in all instruments that have followed a trade, oldest first."""
    return [movement for movement in venue.movements if movement.match_id >= trade.match_id]


def _side(venue: Venue, account_id: int, instrument_id: int) -> MovementSide:
    if account_id == 0:
        return MovementSide()
    position = venue.position(account_id, instrument_id)
    is_measured = venue.account_limits[account_id].basis.is_active
    day_cost = position.day_cost if is_measured else 0
    return MovementSide(account_id, is_measured, position.qty, position.cost, day_cost)


def _add(venue: Venue, movement: Movement) -> None:
    numbers = venue.numbers
    movement.match_id = numbers.next_match_id - 1
    has_trades = venue.trades_max and movement.match_id > numbers.day_match_id
    if numbers.rule_version >= RULES_BUST_REPLAY and has_trades:
        venue.movements.append(movement)
        # Keep one movement more than a bust may replay, so that a bust can detect that
        # BUST_REPLAY_MAX is exceeded.
        del venue.movements[: -(BUST_REPLAY_MAX + 1)]
