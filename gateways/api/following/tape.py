"""An instrument's public trades as far as the nodes keep them: today's and the previous day's.

Called through `venue.py`, whose requests make it read new events. It keeps MINUTES_MAX minute bars,
the newest trades, and an index with which older trades are read again from a node, a segment at a
time. After a trade was busted, all events are read again without it. Amounts are in units of
0.0001, whatever scales the instrument had at the time of a trade.
"""

import asyncio
from bisect import bisect_left, bisect_right
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from operator import attrgetter
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.gateways.api.following.channels import Channel
from oms.gateways.api.steps import offsets_in_steps
from oms.gateways.api.stored.scale_history import scale_at
from oms.messages.enums import EventKind, Side
from oms.messages.event_records import pick, unpack_auction
from oms.messages.words import MONEY_DIGITS
from oms.venue.history.queries.minutes import (
    FOREVER,
    MINUTE_NS,
    MINUTES_MAX,
    Bar,
    Trade,
    TradeRange,
    bar_of,
    join,
)
from oms.venue.history.queries.scales import Period

SEGMENT_TRADES: Final = 512
SEGMENTS_MAX: Final = 8_192  # Older trades are left to the reporting database.
SEGMENTS_IN_MEMORY: Final = 3
_TRADE: Final = int(EventKind.TRADE)
_CALL_TRADE: Final = int(EventKind.AUCTION_TRADE)
_BUST: Final = int(EventKind.TRADE_BUST)
_QUOTE_CHANGES: Final = (int(EventKind.BOOK_TOP), int(EventKind.PHASE_CHANGED))
_HEAD: Final = pick("kind", "event_seq", "topic_seq", "timestamp_ns")
_TERMS: Final = pick("side", "price", "qty", "match_id")
_FIRST_ID: Final = attrgetter("first_id")
_FIRST_NS: Final = attrgetter("first_ns")


class Start(NamedTuple):
    """The time from which on a tape is complete, and an event that is not before that time."""

    time_ns: int = 0  # 0: it is complete since the instrument was listed
    event_seq: int = 0


class EventsGoneError(Exception):
    """The nodes have dropped events that the tape had read. The tape starts again without them."""


@dataclass(slots=True)
class _Segment:
    """Up to SEGMENT_TRADES consecutive trades, and where their events are."""

    first_id: int
    first_ns: int
    first_event_seq: int
    previous_id: int  # of the trade before the first one
    first_seq: int  # in the topic, as is `last_seq`
    last_seq: int
    trades: list[Trade] | None  # None: they have to be read again


class Tape:
    """The trades of one instrument. `day_seq` returns the trading day's first event.

    `scales` has the instrument's earlier periods, and the present decimal places of quantities.
    `gateway_seq` is the last event before the gateway's start. Trades at `hidden_times` are left
    out.
    """

    def __init__(
        self, day_seq: Callable[[], int], scales: tuple[tuple[Period, ...], int],
        gateway_seq: int = 0, hidden_times: range = range(0),
    ) -> None:  # fmt: skip
        self.scales = scales
        self.hidden_times = hidden_times
        self.unobserved_trade_ns: int | None = None  # The last trade before the gateway's start.
        self._gateway_seq = gateway_seq
        self._day_seq = day_seq
        self._busted: dict[int, tuple[int, int]] = {}  # event_seq and quantity, by match ID
        self._turn = asyncio.Lock()
        self._last_bust_seq = 0
        self._start_again()

    def _start_again(self) -> None:
        # Oldest first. A minute in which the trading day changed has a bar for each day.
        self.bars: deque[Bar] = deque()
        self.seq = 0  # the topic's number of the last event that was read
        self.quoted_ns = 0  # when the best prices or the phase last changed
        self.bars_start = self.trades_start = Start()
        self.has_dropped_bars = self._has_dropped_trades = False
        self._segments: list[_Segment] = []
        self._last_id = 0  # of the last trade or auction that was read

    @property
    def first_id(self) -> int:
        """The ID of the oldest trade, or FOREVER."""
        return self._segments[0].first_id if self._segments else FOREVER

    @property
    def older_bust_seq(self) -> int:
        """The last bust that can concern a trade before the tape's start, or 0.

        Only today's trades can be busted, and those leave the tape only when it is full.
        """
        return self._last_bust_seq if self.has_dropped_bars or self._has_dropped_trades else 0

    def has_all_from(self, trade_id: int) -> bool:
        """Whether no trade from this ID on is before `trades_start`."""
        segments = self._segments
        place = bisect_right(segments, trade_id, key=_FIRST_ID) - 1
        return place >= 0 and segments[place].first_ns >= self.trades_start.time_ns

    async def read_on(self, channel: Channel) -> None:
        """Read all events that the channel has by now. Raises: Refusal."""
        async with self._turn:
            await self._read_on(channel)

    async def _read_on(self, channel: Channel) -> None:
        until = channel.seq
        while self.seq < until:
            data = (await channel.past(self.seq + 1)).data
            if not data:
                return
            await self._add_events(data)

    async def trades(self, channel: Channel, wanted: TradeRange, limit: int) -> list[Trade]:
        """The first `limit` trades of the range. Raises: Refusal, EventsGoneError."""
        async with self._turn:
            if not self.seq:  # Another request has made the tape start again.
                await self._read_on(channel)
            found: list[Trade] = []
            for place in self._places(wanted):
                segment = self._segments[place]
                trades = segment.trades or await self._read_again(channel, segment)
                found += filter(wanted.contains, trades[::-1] if wanted.newest_first else trades)
                if len(found) >= limit:
                    break
            return found[:limit]

    def _places(self, wanted: TradeRange) -> range:
        """The segments that can have trades of the range, in its order."""
        segments = self._segments
        first = max(
            bisect_right(segments, wanted.from_id, key=_FIRST_ID) - 1,
            bisect_left(segments, wanted.since_ns, key=_FIRST_NS) - 1,
            0,
        )
        end = min(
            bisect_right(segments, wanted.to_id, key=_FIRST_ID),
            bisect_right(segments, wanted.until_ns, key=_FIRST_NS),
        )
        return range(first, end)[:: -1 if wanted.newest_first else 1]

    async def _read_again(self, channel: Channel, segment: _Segment) -> list[Trade]:
        trades, seq, previous_id = [], segment.first_seq, segment.previous_id
        while seq <= segment.last_seq:
            data = (await channel.past(seq)).data
            if not data or _HEAD.unpack_from(data)[2] != seq:
                self._start_again()
                raise EventsGoneError
            count = min(len(data) // EVENT_BYTES, segment.last_seq + 1 - seq)
            async for offsets in offsets_in_steps(data[: count * EVENT_BYTES]):
                for offset in (one for one in offsets if data[one] in {_TRADE, _CALL_TRADE}):
                    trade = self._trade_at(data, offset, previous_id)
                    previous_id = trade.trade_id
                    if trade.qty and trade.time_ns not in self.hidden_times:
                        trades.append(trade)
            seq += count
        return trades

    async def _add_events(self, data: bytes) -> None:
        _, event_seq, topic_seq, time_ns = _HEAD.unpack_from(data)
        if topic_seq > self.seq + 1:  # The nodes no longer have the events in between.
            self._start_again()
            self.bars_start = self.trades_start = Start(time_ns, event_seq)
        async for offsets in offsets_in_steps(data):
            if not self._add_until_bust(data, offsets):
                return

    def _add_until_bust(self, data: bytes, offsets: range) -> bool:
        """Return False if a bust has made the tape start again."""
        for offset in offsets:
            kind, event_seq, self.seq, time_ns = _HEAD.unpack_from(data, offset)
            if kind in _QUOTE_CHANGES:
                self.quoted_ns = time_ns
            elif kind in {_TRADE, _CALL_TRADE}:
                trade = self._trade_at(data, offset, self._last_id)
                if trade.qty and time_ns not in self.hidden_times:
                    self._add_to_bars(trade, event_seq)
                    self._add_to_segments(trade, event_seq)
                    if event_seq <= self._gateway_seq:
                        self.unobserved_trade_ns = time_ns
                self._last_id = trade.trade_id
            elif kind == _BUST and event_seq > self._last_bust_seq:
                self._learn_busts(data, offset)
                self._start_again()
                return False
        return True

    def _learn_busts(self, data: bytes, first_offset: int) -> None:
        for offset in range(first_offset, len(data), EVENT_BYTES):
            if data[offset] == _BUST:
                self._last_bust_seq = _HEAD.unpack_from(data, offset)[1]
                _, _, qty, match_id = _TERMS.unpack_from(data, offset)
                self._busted[match_id] = self._last_bust_seq, qty

    def _trade_at(self, data: bytes, offset: int, previous_id: int) -> Trade:
        """The trade of an event, with the quantity that has not been busted."""
        kind, event_seq, _, time_ns = _HEAD.unpack_from(data, offset)
        if kind == _TRADE:
            side, price, qty, match_id = _TERMS.unpack_from(data, offset)
            qty = 0 if match_id in self._busted else qty
            taker_side = "BUY" if side == Side.BUY else "SELL"
            return Trade(match_id, time_ns, *self._amounts(time_ns, price, qty), taker_side)
        # An auction is published as one total, whose match ID follows those of its trades.
        qty, price, _, match_id = unpack_auction(data, offset)
        qty -= sum(
            busted_qty
            for busted_id, (bust_seq, busted_qty) in self._busted.items()
            if previous_id < busted_id < match_id and bust_seq > event_seq
        )
        return Trade(match_id, time_ns, *self._amounts(time_ns, price, qty), None)

    def _amounts(self, time_ns: int, price: int, qty: int) -> tuple[int, int, int]:
        """A trade's price, quantity and value in units of 0.0001."""
        periods, present = self.scales
        scale = scale_at(periods, time_ns, present=present)
        return price * 10**scale, qty * 10 ** (MONEY_DIGITS - scale), price * qty

    def _add_to_bars(self, trade: Trade, event_seq: int) -> None:
        bars, start_ns = self.bars, trade.time_ns - trade.time_ns % MINUTE_NS
        bar = bar_of(trade, start_ns, event_seq)
        is_same_minute = bool(bars) and bars[-1].start_ns == start_ns
        if is_same_minute and not bars[-1].event_seq < self._day_seq() <= event_seq:
            bars[-1] = join(bars[-1], bar)
            return
        bars.append(bar)
        if len(bars) > MINUTES_MAX:
            dropped = bars.popleft()
            self.bars_start = Start(dropped.start_ns + MINUTE_NS, bars[0].event_seq)
            self.has_dropped_bars = True

    def _add_to_segments(self, trade: Trade, event_seq: int) -> None:
        segments = self._segments
        newest = segments[-1].trades if segments else None
        if newest is not None and len(newest) < SEGMENT_TRADES:
            newest.append(trade)
            segments[-1].last_seq = self.seq
            return
        head = trade.trade_id, trade.time_ns, event_seq, self._last_id
        segments.append(_Segment(*head, self.seq, self.seq, [trade]))
        if len(segments) > SEGMENTS_IN_MEMORY:
            segments[-SEGMENTS_IN_MEMORY - 1].trades = None
        if len(segments) > SEGMENTS_MAX:
            del segments[0]  # It can end with trades of the same time as the next one's first.
            self.trades_start = Start(segments[0].first_ns + 1, segments[0].first_event_seq)
            self._has_dropped_trades = True
