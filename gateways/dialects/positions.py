"""Finds the position that an account had directly after one of its fills.

The dialects' streams call this module. A node knows only the present position, so the later fills
are subtracted from it. One question to a node serves all the fills that precede its answer. The
position before a split or delisting comes from the reporting database.
"""

import sqlite3
from decimal import Decimal
from itertools import takewhile

from oms.gateways.api.schema import contract as c
from oms.gateways.dialects import queries
from oms.gateways.dialects.table import DialectRequest
from oms.messages.enums import Side
from oms.messages.words import MONEY_DIGITS
from oms.venue.history.queries.account_fills import position_after


class PositionTracker:
    """The positions after the recent fills of one account."""

    def __init__(self) -> None:
        self._by_seq: dict[int, Decimal] = {}

    async def after(self, request: DialectRequest, event: c.OrderEvent) -> Decimal:
        """The position in the order's instrument after an `EXECUTED` event. Raises: Refusal."""
        seq = int(event.order.seq)
        stored = await _before_action(request, event.order.symbol, seq)
        if stored is not None:
            return stored
        if seq in self._by_seq:
            return self._by_seq.pop(seq)
        venue = request.call.venue
        account_id = venue.accounts.id_of(request.call.asker, queries.own_account(request))
        account = await venue.accounts.read(account_id, seq)
        states = await venue.accounts.orders_of(request.call.asker, account_id)
        positions = {one.symbol: Decimal(one.qty) for one in account.positions}
        self._by_seq.clear()
        for fill in takewhile(lambda one: one.event.event_seq > seq, reversed(states.fills)):
            later = fill.event
            if later.event_seq <= int(account.seq) and not fill.is_busted:
                symbol, _, scale = venue.names.label_at(later.instrument_id, later.timestamp_ns)
                self._by_seq[later.event_seq] = position = positions.get(symbol, Decimal())
                quantity = later.qty if later.side == Side.BUY else -later.qty
                positions[symbol] = position - Decimal(quantity).scaleb(-scale)
        return positions.get(event.order.symbol, Decimal())


async def _before_action(request: DialectRequest, symbol: str, seq: int) -> Decimal | None:
    """Return the stored position after a fill that a split or delisting may have followed."""
    venue = request.call.venue
    view, recovery = venue.instrument(symbol), venue.recovery
    unobserved_seq = recovery.observes_after_seq if view.new_shares != view.old_shares else 0
    if seq > recovery.split_seqs.get(view.instrument_id, unobserved_seq) and not view.is_delisted:
        return None

    def read(db: sqlite3.Connection) -> Decimal | None:
        position_e4 = position_after(db, seq)
        return None if position_e4 is None else Decimal(position_e4).scaleb(-MONEY_DIGITS)

    return await venue.past_days.try_to_read(read) if venue.past_days.exists else None
