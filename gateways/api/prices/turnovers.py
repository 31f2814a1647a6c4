"""Adjusts the sums of an account's fills of today for today's corporate actions.

`holdings.py` undoes these sums to find the state at the previous close. Fills before a split or
dividend are therefore converted like the previous closing price. A delisting counts as a trade,
and so does the cash for a fraction that a split leaves.
"""

from functools import partial

from oms.gateways.api.following.account_history import AccountHistory, Turnover
from oms.gateways.api.prices.adjusted_bars import Adjustment, known_adjustments
from oms.gateways.api.venue import Venue
from oms.messages.corporate_actions import payment_for
from oms.messages.words import MONEY_DIGITS
from oms.venue.history.queries import account_fills
from oms.venue.history.queries.corporate_actions import Split
from oms.venue.history.queries.settlements import ClosedPosition, SettledFraction

_Settlement = SettledFraction | ClosedPosition


async def adjusted_turnovers(
    venue: Venue, history: AccountHistory, *, account_id: int, seq: int
) -> dict[int, Turnover]:
    """Return today's sums up to the event `seq`, by instrument ID."""
    reset_ns = venue.reset_ns()
    found = history.turnovers(seq, reset_ns)
    settlements = await todays_settlements(venue, account_id=account_id, seq=seq, reset_ns=reset_ns)
    for instrument_id in found.keys() | {one.instrument_id for one in settlements}:
        settled = [one for one in settlements if one.instrument_id == instrument_id]
        times_ns = [history.first_fill_ns] if instrument_id in found else []
        since_ns = min(times_ns + [one.time_ns for one in settled])
        symbol, change = venue.names.instruments[instrument_id].symbol, Turnover()
        actions = await known_adjustments(
            venue.history, symbol, since_ns, only_for_trades=not settled
        )
        for action in actions:
            before = history.turnover_until(instrument_id, action.time_ns)
            if before is None and venue.past_days.exists:
                read = partial(
                    account_fills.todays_quantities,
                    account_id=account_id,
                    instrument_id=instrument_id,
                    day_seq=venue.reader.day_seq,
                    since_ns=since_ns,
                    until_ns=action.time_ns,
                )
                bought_qty, sold_qty = await venue.past_days.try_to_read(read) or (0, 0)
                before = Turnover(bought_qty=bought_qty, sold_qty=sold_qty)
            trades = [_as_trade(one) for one in settled if one.time_ns < action.time_ns]
            change = _add(change, _effect(action, _add(before or Turnover(), change, *trades)))
        unadjusted = found.get(instrument_id, Turnover())
        found[instrument_id] = _add(unadjusted, change, *map(_as_trade, settled))
    return found


async def todays_settlements(
    venue: Venue, *, account_id: int, seq: int, reset_ns: int
) -> list[_Settlement]:
    """Return what today's splits and delistings have exchanged for cash since the last reset."""
    settlements: list[_Settlement] = [
        *await venue.recovery.split_fractions.settled_today(account_id),
        *await venue.recovery.delistings.closed_today(account_id, seq, venue.names),
    ]
    return [one for one in settlements if one.time_ns > reset_ns]


def _as_trade(settled: _Settlement) -> Turnover:
    if settled.qty > 0:
        return Turnover(sold_qty=settled.qty, sold_value=settled.payment)
    return Turnover(bought_qty=-settled.qty, bought_value=-settled.payment)


def _effect(action: Adjustment, before: Turnover) -> Turnover:
    """Return what an action adds to the sums of the fills before it."""
    if isinstance(action, Split):
        return Turnover(
            bought_qty=before.bought_qty * (action.ratio - 1),
            sold_qty=before.sold_qty * (action.ratio - 1),
        )
    return Turnover(
        bought_value=-payment_for(before.bought_qty, action.per_share, MONEY_DIGITS),
        sold_value=-payment_for(before.sold_qty, action.per_share, MONEY_DIGITS),
    )


def _add(*turnovers: Turnover) -> Turnover:
    return Turnover._make(map(sum, zip(*turnovers, strict=True)))
