"""Writes the sides of trades, and takes them back after a bust.

Called by `projector.py` on its general path. The fast path shares `uncommitted` and `halves`.
"""

import sqlite3
from typing import Final

from oms._core.engine import Engine
from oms.messages.enums import Side
from oms.messages.event_records import Event
from oms.venue.history.store import Rows
from oms.venue.history.writing.fees import FeeAccounts
from oms.venue.history.writing.holdings import Holdings
from oms.venue.history.writing.names import Names
from oms.venue.history.writing.order_rows import FILL, Kinds, OrderRow

_BUY: Final = int(Side.BUY)
BUSTED_FILL: Final = "UPDATE fill_rows SET busted_seq = ? WHERE event_seq = ?"
_FILL_OF: Final = """
SELECT f.event_seq, f.first_seq, f.fee_account_id FROM fill_rows AS t
  JOIN fill_rows AS f ON f.event_seq IN (t.event_seq, t.event_seq - t.pair)
  JOIN kinds AS k ON k.kind = f.kind
WHERE t.match_id = ? AND t.pair > 0 AND f.account_id = ? AND (k.side = 'BUY') = ?
"""
_OPEN_AFTER_GAP: Final = """
SELECT max(first_seq) FROM event_rows WHERE what = 'GAP' AND order_id = ? AND open_e4 > 0
"""


class Fills:
    """The fills of one database. New rows are appended to `rows`."""

    def __init__(
        self, engine: Engine, db: sqlite3.Connection, holdings: Holdings, kinds: Kinds, rows: Rows
    ) -> None:
        self._engine, self._db, self._holdings = engine, db, holdings
        self._kinds, self._rows = kinds, rows
        # By trade, account and whether it has bought: the fill, its order, and the fee's account.
        self.uncommitted: dict[tuple[int, int, bool], tuple[int, int, int]] = {}
        self.halves: dict[int, int] = {}  # by trade: its first fill, until the second one comes

    def write(self, event: Event, row: OrderRow, names: Names) -> None:
        """Write one side of a trade: money moves one way, shares the other; a fee is charged."""
        seq, match_id, fee, payee = event.event_seq, event.match_id, event.fee, row.fee_account_id
        account_id, instrument_id = event.account_id, event.instrument_id
        holdings, currency_id = self._holdings, names.currency_of[instrument_id]
        price, quantity = event.price * row.factors[0], event.qty * row.factors[1]
        value, sign = event.price * event.qty, 1 if event.side == _BUY else -1
        line = holdings.line + 1
        cash = holdings.pay(account_id, currency_id, -sign * value)
        shares = holdings.give(account_id, instrument_id, sign * quantity)
        paid = 0
        if fee and payee:
            holdings.pay(account_id, currency_id, -fee)
            paid = holdings.pay(payee, currency_id, fee)
        first = self.halves.pop(match_id, 0)
        if not first:
            self.halves[match_id] = seq
        self.uncommitted[match_id, account_id, event.side == _BUY] = seq, row.order.first_seq, payee
        self._rows[FILL].append((
            seq, row.last_place, match_id, seq - first if first else 0, row.order.first_seq,
            holdings.day, account_id, instrument_id, currency_id,
            self._kinds.of_fill(event.side, event.reason, is_asked_for=event.client_seq > 0),
            price, quantity, value, event.leaves_qty * row.factors[1], fee, payee, line, cash,
            shares, paid, None,
        ))  # fmt: skip

    def undo(self, event: Event, names: Names, fee_accounts: FeeAccounts) -> int | None:
        """Undo one side of a busted trade. Returns its order, unless that ended during a gap."""
        match_id, account_id, instrument_id = event.match_id, event.account_id, event.instrument_id
        holdings, side = self._holdings, (match_id, account_id, event.side == _BUY)
        first_seq: int | None
        if fill := self.uncommitted.get(side) or self._db.execute(_FILL_OF, side).fetchone():
            fill_seq, first_seq, payee = fill
            self._rows[BUSTED_FILL].append((event.event_seq, fill_seq))
        else:  # The trade was made during a gap.
            (first_seq,) = self._db.execute(_OPEN_AFTER_GAP, (event.order_id,)).fetchone()
            payee = self._engine.fee_account_of_trade(match_id, is_buy=event.side == _BUY)
            payee = payee or fee_accounts.of(account_id)
        currency_id = names.currency_of[instrument_id]
        value, quantity = event.price * event.qty, event.qty * names.factors[instrument_id][1]
        sign = 1 if event.side == _BUY else -1
        holdings.move_cash(account_id, currency_id, sign * value, "BUST", match_id)
        holdings.move_shares(account_id, instrument_id, -sign * quantity, "BUST", match_id)
        holdings.touch_holders(instrument_id)  # A bust can correct any holder's cost.
        if event.fee and payee:
            holdings.move_cash(account_id, currency_id, -event.fee, "FEE", match_id)
            holdings.move_cash(payee, currency_id, event.fee, "FEE", match_id)
        return first_seq
