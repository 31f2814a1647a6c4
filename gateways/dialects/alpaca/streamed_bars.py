"""The minute bars, daily bars and corrected bars of one connection to Alpaca's market data stream.

Called by `market_feed.py` once a second. The bars are read from the same history as those of the
REST endpoints, so that the two agree.
"""

from collections.abc import Mapping
from typing import Final

from oms.gateways.api.hours import time_zone
from oms.gateways.api.prices.candles import Candle, Interval, candles
from oms.gateways.dialects import history
from oms.gateways.dialects.alpaca.market_rows import bar_row
from oms.gateways.dialects.alpaca.stock_drill import latest_candles
from oms.gateways.dialects.connection import JsonMessage
from oms.gateways.dialects.table import DialectRequest
from oms.venue.history.queries.minutes import DAY_MINUTES, MINUTE_NS

BAR_CHANNELS: Final = ("bars", "updatedBars", "dailyBars")
CORRECTED_MINUTES: Final = 30  # An older bar is not sent again when it changes.
_CATCH_UP_BARS_MAX: Final = 10_000  # of one symbol, after the venue's clock has jumped
_MINUTE: Final = Interval(1)


class StreamedBars:
    """Sends each minute's bars when the minute is over."""

    def __init__(self, request: DialectRequest) -> None:
        self._request = request
        self._first_ns = 0  # the start of the first minute that the client gets
        self._next_ns = 0  # the start of the first minute that was not sent yet
        self._sent: dict[str, list[Candle]] = {}  # by symbol, the bars that can still be corrected
        self._changed: set[str] = set()

    def start(self) -> None:
        """Begin with the current minute."""
        self._first_ns = self._next_ns = self._current_minute_ns()

    def recheck(self, symbol: str) -> None:
        """Look for changes in the bars that were sent."""
        self._changed.add(symbol)

    def note_trade(self, symbol: str, time_ns: int) -> None:
        """During a failover, a trade can reach the gateway after its minute's bar was sent."""
        if time_ns < self._next_ns:
            self.recheck(symbol)

    async def due(self, wanted: Mapping[str, set[str]]) -> list[JsonMessage]:
        """The messages for these symbols by channel. After a Refusal, they are still due."""
        now_ns = max(self._next_ns, self._current_minute_ns())
        if now_ns == self._next_ns and not self._changed:
            return []
        oldest_ns = max(self._first_ns, now_ns - CORRECTED_MINUTES * MINUTE_NS)
        messages: list[JsonMessage] = []
        sent: dict[str, list[Candle]] = {}
        for symbol in sorted(set().union(*wanted.values())):
            is_updated = symbol in wanted["updatedBars"]
            since_ns = min(oldest_ns, self._next_ns) if is_updated else self._next_ns
            bars = await self._minutes(symbol, since_ns, now_ns - 1)
            new = [bar for bar in bars if bar.start_ns >= self._next_ns]
            if is_updated:
                sent[symbol] = bars[-CORRECTED_MINUTES:]
                messages += _messages("u", symbol, self._corrected(symbol, bars))
            if symbol in wanted["bars"]:
                messages += _messages("b", symbol, new)
            if new and symbol in wanted["dailyBars"]:
                messages += _messages("d", symbol, await self._day(symbol, new[-1].start_ns))
        self._next_ns, self._sent = now_ns, sent
        self._changed.clear()
        return messages

    def _corrected(self, symbol: str, bars: list[Candle]) -> list[Candle]:
        """The bars of minutes that were sent, and that differ from what was sent."""
        if symbol not in self._sent and symbol not in self._changed:
            return []
        sent = self._sent.get(symbol, [])
        return [bar for bar in bars if bar.start_ns < self._next_ns and bar not in sent]

    async def _minutes(self, symbol: str, since_ns: int, until_ns: int) -> list[Candle]:
        since_ns = max(since_ns, await history.available_since(self._request, symbol))
        return await candles(
            self._request.call.venue,
            symbol,
            _MINUTE,
            limit=_CATCH_UP_BARS_MAX,
            since_ns=since_ns,
            until_ns=until_ns,
        )

    async def _day(self, symbol: str, time_ns: int) -> list[Candle]:
        day = Interval(DAY_MINUTES, zone=await time_zone(self._request.call.venue))
        return await latest_candles(self._request, symbol, day, limit=1, until_ns=time_ns)

    def _current_minute_ns(self) -> int:
        return _MINUTE.start_of(self._request.call.venue.requests.log_ns())


def _messages(kind: str, symbol: str, bars: list[Candle]) -> list[JsonMessage]:
    return [{"T": kind, "S": symbol} | bar_row(bar) for bar in bars]
