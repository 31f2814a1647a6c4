"""Adjusts the sums of an account's fills of today for today's corporate actions.

`holdings.py` undoes these sums to find the state at the previous close. Fills before a split or
dividend are therefore converted like the previous closing price. A delisting counts as a trade.
"""

import sqlite3
from functools import partial
from typing import Final

from oms.gateways.api.account_history import AccountHistory, Turnover
from oms.gateways.api.adjusted_bars import Adjustment, known_adjustments
from oms.gateways.api.stored_trades import Split
from oms.gateways.dialects.table import DialectRequest
from oms.messages.corporate_actions import payment_for
from oms.messages.words import MONEY_DIGITS

_QUANTITIES_UNTIL: Final = """
SELECT coalesce(sum(iif(k.side = 'BUY', f.quantity_e4, 0)), 0),
  coalesce(sum(iif(k.side = 'BUY', 0, f.quantity_e4)), 0)
FROM fill_rows AS f JOIN kinds AS k USING (kind)
  JOIN entries AS e ON e.event_seq = f.event_seq - f.place
WHERE f.account_id = ? AND f.instrument_id = ? AND f.busted_seq IS NULL
  AND f.day = (SELECT min(day) FROM days WHERE last_seq >= ?) AND e.time_ns BETWEEN ? AND ?
"""


async def adjusted_turnovers(
    request: DialectRequest, history: AccountHistory, *, account_id: int, seq: int
) -> dict[int, Turnover]:
    """Return today's sums up to the event `seq`, by instrument ID."""
    venue = request.call.venue
    reset_ns = venue.reset_ns()
    found = history.turnovers(seq, reset_ns)
    since_ns = history.first_fill_ns
    for instrument_id, unadjusted in found.items():
        symbol, change = venue.names.instruments[instrument_id].symbol, Turnover()
        for action in await known_adjustments(venue.history, symbol, since_ns):
            before = history.turnover_until(instrument_id, action.time_ns)
            if before is None and venue.past_days.exists:
                values = account_id, instrument_id, venue.reader.day_seq, since_ns, action.time_ns
                before = await venue.past_days.try_to_read(partial(_stored_quantities, values))
            change = _add(change, _effect(action, _add(before or Turnover(), change)))
        found[instrument_id] = _add(unadjusted, change)
    for closed in await venue.recovery.delistings.closed_today(account_id, seq, venue.names):
        if closed.time_ns > reset_ns:
            trade = Turnover(sold_qty=closed.qty, sold_value=closed.payment)
            found[closed.instrument_id] = _add(found.get(closed.instrument_id, Turnover()), trade)
    return found


def _effect(action: Adjustment, before: Turnover) -> Turnover:
    """Return what an action adds to the sums of the fills before it."""
    if isinstance(action, Split):
        return Turnover(
            bought_qty=round(before.bought_qty * (action.ratio - 1)),
            sold_qty=round(before.sold_qty * (action.ratio - 1)),
        )
    return Turnover(
        bought_value=-payment_for(before.bought_qty, action.per_share, MONEY_DIGITS),
        sold_value=-payment_for(before.sold_qty, action.per_share, MONEY_DIGITS),
    )


def _add(*turnovers: Turnover) -> Turnover:
    return Turnover._make(map(sum, zip(*turnovers, strict=True)))


def _stored_quantities(values: tuple[int, ...], db: sqlite3.Connection) -> Turnover:
    bought_qty, sold_qty = db.execute(_QUANTITIES_UNTIL, values).fetchone()
    return Turnover(bought_qty=bought_qty, sold_qty=sold_qty)
