"""Finds the position that an account had directly after one of its fills.

The dialects' streams call this module. A node knows only the present position, so the later fills
are subtracted from it. One question to a node serves all the fills that precede its answer. If
anything but these fills may have changed the position, it comes from the reporting database.
"""

from contextlib import suppress
from decimal import Decimal
from itertools import takewhile

from oms.gateways.api.following.channels import AccountContent
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.past_days import PastDays
from oms.gateways.api.venue import Venue
from oms.gateways.dialects import queries
from oms.gateways.dialects.table import DialectRequest
from oms.messages.enums import Side
from oms.messages.words import MONEY_DIGITS
from oms.venue.history.queries.account_fills import position_after


class PositionTracker:
    """The positions after the recent fills of one account."""

    def __init__(self) -> None:
        self._by_seq: dict[int, Decimal] = {}
        self._may_wait = True  # A database that stays behind delays the stream only once.

    async def after(self, request: DialectRequest, event: c.OrderEvent) -> Decimal | None:
        """The position after an `EXECUTED` event, or None if it is unknown. Raises: Refusal."""
        venue, symbol, seq = request.call.venue, event.order.symbol, int(event.order.seq)
        content = await queries.account_content(request, queries.own_account(request))
        if _only_fills_followed(venue, content, symbol, seq):
            position = await self._derive(request, content, symbol, seq)
            if _only_fills_followed(venue, content, symbol, seq):  # The node can be further.
                return position
        return await self._read_stored(venue.past_days, seq)

    async def _derive(
        self, request: DialectRequest, content: AccountContent, symbol: str, seq: int
    ) -> Decimal:
        if seq in self._by_seq:
            return self._by_seq.pop(seq)
        venue, account_id = request.call.venue, content.states.account_id
        account = await venue.accounts.read(account_id, seq)
        states = await venue.accounts.orders_of(request.call.asker, account_id)
        positions = {one.symbol: Decimal(one.qty) for one in account.positions}
        self._by_seq.clear()
        for fill in takewhile(lambda one: one.event.event_seq > seq, reversed(states.fills)):
            later = fill.event
            if later.event_seq <= int(account.seq):
                traded, _, scale = venue.names.label_at(later.instrument_id, later.timestamp_ns)
                self._by_seq[later.event_seq] = position = positions.get(traded, Decimal())
                quantity = later.qty if later.side == Side.BUY else -later.qty
                positions[traded] = position - Decimal(quantity).scaleb(-scale)
        return positions.get(symbol, Decimal())

    async def _read_stored(self, database: PastDays, seq: int) -> Decimal | None:
        if self._may_wait and not await database.has_event(seq):
            with suppress(Refusal):
                await database.catch_up(seq, is_fresh=False)
            self._may_wait = await database.has_event(seq)
        if not database.exists:
            return None
        position_e4 = await database.try_to_read(lambda db: position_after(db, seq))
        return None if position_e4 is None else Decimal(position_e4).scaleb(-MONEY_DIGITS)


def _only_fills_followed(venue: Venue, content: AccountContent, symbol: str, seq: int) -> bool:
    """Whether the fills that the gateway keeps explain every change of the position since `seq`."""
    view, fills = venue.instrument(symbol), content.states.fills
    changed_seq = max(
        venue.recovery.observes_after_seq,
        venue.recent_directory.shares_moved_seq,
        venue.recovery.split_seqs.get(view.instrument_id, 0),
        content.history.last_bust_seq,
    )
    has_later_fills = not (fills and fills.dropped_count) or fills[0].event.event_seq <= seq
    return seq > changed_seq and has_later_fills and not view.is_delisted
