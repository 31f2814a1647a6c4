"""Records the trades that self-trade prevention has stopped in one account, for Binance.

The engine reports each affected order, the resting one first, but does not name the other order.
That order is inferred from the account's own events, and is unknown if another account has it.
"""

from itertools import takewhile
from typing import Final

import msgspec

from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.storage.record_log import RecordLog
from oms.messages.enums import Liquidity, SelfTrade, Side
from oms.messages.event_records import Event, Prevented

MATCHES_MAX: Final = 10_000  # The newest ones are kept.


class PreventedMatch(msgspec.Struct, gc=False, array_like=True):
    """A trade that did not happen. An order ID is 0 if it is unknown."""

    seq: int  # The last event of the match.
    time_ns: int
    instrument_id: int
    is_taker_buying: bool
    price: int
    qty: int
    taker_id: int = 0
    maker_id: int = 0
    taker_qty: int = 0  # This and the next field are the quantities that were canceled.
    maker_qty: int = 0


class PreventedMatches:
    """The prevented matches of one account."""

    def __init__(self) -> None:
        self._matches = RecordLog(PreventedMatch, MATCHES_MAX)
        self._entered: Event | None = None

    def note_entry(self, event: Event) -> None:
        """Record an event after which an order can trade as the taker."""
        self._entered = event

    def note_cancel(self, event: Event, prevented: Prevented) -> None:
        """Record a cancel whose reason is self-trade prevention."""
        is_taker = prevented.liquidity == Liquidity.REMOVED
        match = PreventedMatch(
            seq=event.event_seq,
            time_ns=event.timestamp_ns,
            instrument_id=event.instrument_id,
            is_taker_buying=(event.side == Side.BUY) == is_taker,
            price=prevented.price,
            qty=prevented.qty,
        )
        if not is_taker:
            match.maker_id, match.maker_qty = event.order_id, event.qty
            match.taker_id = self._taker_of(match)
        else:
            match.taker_id, match.taker_qty = event.order_id, event.qty
            if prevented.mode != SelfTrade.CANCEL_NEWEST and self._is_second_half(match):
                first_half = self._matches[-1]
                match.maker_id, match.maker_qty = first_half.maker_id, first_half.maker_qty
                self._matches[-1] = match
                return
        self._matches.append(match)

    def _taker_of(self, match: PreventedMatch) -> int:
        event = self._entered
        if event is None or (event.side == Side.BUY) != match.is_taker_buying:
            return 0
        is_same = (event.timestamp_ns, event.instrument_id) == (match.time_ns, match.instrument_id)
        return event.order_id if is_same else 0

    def _is_second_half(self, match: PreventedMatch) -> bool:
        last = self._matches[-1] if self._matches else None
        return last is not None and last.taker_id == match.taker_id and not last.taker_qty

    def since(self, seq: int) -> list[PreventedMatch]:
        """The matches that ended with this event or later, the oldest first."""
        return [*takewhile(lambda one: one.seq >= seq, reversed(self._matches))][::-1]


def maker_of(match: PreventedMatch, orders: OrderStates) -> int:
    """The resting order's ID. If it had no event, it is the oldest open one at the price."""
    if match.maker_id:
        return match.maker_id
    resting = (
        one.order_id
        for one in orders.table.open_after(match.seq)
        if (one.instrument_id, one.price) == (match.instrument_id, match.price)
        and (one.side == Side.BUY) != match.is_taker_buying
        and one.first_seq < match.seq
    )
    return next(resting, 0)
