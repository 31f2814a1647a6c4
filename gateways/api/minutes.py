"""Sums up an instrument's trades of each minute, of today and the day before.

Called by `bars.py`, whose requests make it read new events. Bounds: MINUTES_MAX minutes with
trades, the newest. After a trade was busted, all events are read again without it.
"""

import asyncio
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.gateways.api.channels import Channel
from oms.messages.enums import EventKind
from oms.messages.event_records import pick, unpack_auction

MINUTE_NS: Final = 60_000_000_000
MINUTES_MAX: Final = 2_880
_TRADE: Final = int(EventKind.TRADE)
_CALL_TRADE: Final = int(EventKind.AUCTION_TRADE)
_BUST: Final = int(EventKind.TRADE_BUST)
_FIELDS: Final = pick("kind", "event_seq", "topic_seq", "timestamp_ns", "price", "qty", "match_id")


class Bar(NamedTuple):
    """Shape: start in ns, prices and quantity in units, last event, sum of price times quantity."""

    start_ns: int
    open: int
    high: int
    low: int
    close: int
    qty: int
    event_seq: int = 0
    value: int = 0


def join(bar: Bar | None, more: Bar) -> Bar:
    if bar is None:
        return more
    return Bar(
        bar.start_ns, bar.open, max(bar.high, more.high), min(bar.low, more.low), more.close,
        bar.qty + more.qty, more.event_seq, bar.value + more.value,
    )  # fmt: skip


class Minutes:
    """See the module's header."""

    def __init__(self) -> None:
        self.bars: dict[int, Bar] = {}  # by start
        self.seq = 0  # the topic's number of the last event that was read
        self._busted: dict[int, tuple[int, int]] = {}  # event_seq and quantity, by match_id
        self._last_match_id = 0  # of the last trade or auction that was read
        self._turn = asyncio.Lock()

    async def read_on(self, channel: Channel) -> None:
        """Read all events that the channel has by now. Raises: Refusal."""
        async with self._turn:
            until = channel.seq
            while self.seq < until:
                data = (await channel.past(self.seq + 1)).data
                if not data:
                    return
                self._add_trades(data)

    def _add_trades(self, data: bytes) -> None:
        for offset in range(0, len(data), EVENT_BYTES):
            kind, seq, topic_seq, time_ns, price, qty, match_id = _FIELDS.unpack_from(data, offset)
            self.seq = max(self.seq, topic_seq)
            if kind == _BUST and match_id not in self._busted:
                self._busted[match_id] = seq, qty
                self.bars, self.seq, self._last_match_id = {}, 0, 0
                return
            if kind == _CALL_TRADE:
                qty, price, _, match_id = unpack_auction(data, offset)
                qty -= self._busted_in_auction(match_id=match_id, event_seq=seq)
            elif kind != _TRADE:
                continue
            self._last_match_id = match_id
            if qty and match_id not in self._busted:
                start_ns = time_ns - time_ns % MINUTE_NS
                trade = Bar(start_ns, price, price, price, price, qty, seq, price * qty)
                self.bars[start_ns] = join(self.bars.get(start_ns), trade)
                if len(self.bars) > MINUTES_MAX:
                    del self.bars[next(iter(self.bars))]

    def _busted_in_auction(self, *, match_id: int, event_seq: int) -> int:
        """An auction is published as one total, whose match_id follows those of its trades."""
        return sum(
            qty
            for busted_id, (bust_seq, qty) in self._busted.items()
            if self._last_match_id < busted_id < match_id and bust_seq > event_seq
        )
