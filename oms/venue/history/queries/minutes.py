"""Public trades and the bars that add them up, in integers.

Used by `stored_trades.py` and a gateway's tape, which produce them, and by their readers. Pure. The
units of prices and quantities are those of the producer.
"""

from collections.abc import Sequence
from typing import Final, NamedTuple

MINUTE_NS: Final = 60_000_000_000
DAY_MINUTES: Final = 1_440
DAY_NS: Final = DAY_MINUTES * MINUTE_NS
MINUTES_MAX: Final = 2_880  # of one instrument, in a gateway's memory or in one response
FOREVER: Final = (1 << 63) - 1  # an upper bound for times and IDs that excludes nothing


class Trade(NamedTuple):
    """A trade as market data publishes it. An auction is one trade, which has no taker."""

    trade_id: int
    time_ns: int
    price: int
    qty: int
    value: int
    taker_side: str | None


class TradeRange(NamedTuple):
    """Inclusive bounds for the times and IDs of trades, and the order in which they are wanted."""

    since_ns: int = 0
    until_ns: int = FOREVER
    from_id: int = 0
    to_id: int = FOREVER
    newest_first: bool = False

    def contains(self, trade: Trade) -> bool:
        is_in_period = self.since_ns <= trade.time_ns <= self.until_ns
        return is_in_period and self.from_id <= trade.trade_id <= self.to_id

    def after(self, trade_id: int) -> "TradeRange":
        """The part of the range that follows this trade, in the range's order."""
        if self.newest_first:
            return self._replace(to_id=trade_id - 1)
        return self._replace(from_id=trade_id + 1)


class Bar(NamedTuple):
    """The trades of an interval. `value` is the sum of price times quantity."""

    start_ns: int
    open: int
    high: int
    low: int
    close: int
    qty: int
    value: int = 0
    trade_count: int = 0
    first_id: int = 0
    last_id: int = 0
    taker_buy_qty: int = 0
    taker_buy_value: int = 0
    event_seq: int = 0  # of the last trade, if the bar was made from events


def bar_of(trade: Trade, start_ns: int, event_seq: int = 0) -> Bar:
    """A bar with only this trade."""
    trade_id, _, price, qty, value, taker_side = trade
    bought = (qty, value) if taker_side == "BUY" else (0, 0)
    prices = (price, price, price, price)
    return Bar(start_ns, *prices, qty, value, 1, trade_id, trade_id, *bought, event_seq)


def join(bar: Bar | None, more: Bar) -> Bar:
    """Add two bars, which may come in either order. The result keeps the start of `bar`."""
    if bar is None:
        return more
    first = more if more.first_id < bar.first_id else bar
    last = bar if more.last_id < bar.last_id else more
    return Bar(
        bar.start_ns,
        first.open,
        max(bar.high, more.high),
        min(bar.low, more.low),
        last.close,
        bar.qty + more.qty,
        bar.value + more.value,
        bar.trade_count + more.trade_count,
        first.first_id,
        last.last_id,
        bar.taker_buy_qty + more.taker_buy_qty,
        bar.taker_buy_value + more.taker_buy_value,
        last.event_seq,
    )


def join_all(bars: Sequence[Bar], start_ns: int) -> Bar:
    """Add one or more bars that are in order of time. It is faster than joining them in turn."""
    first, last = bars[0], bars[-1]
    _, _, highs, lows, _, qtys, values, counts, _, _, buy_qtys, buy_values, _ = zip(
        *bars, strict=True
    )
    return Bar(
        start_ns,
        first.open,
        max(highs),
        min(lows),
        last.close,
        sum(qtys),
        sum(values),
        sum(counts),
        first.first_id,
        last.last_id,
        sum(buy_qtys),
        sum(buy_values),
        last.event_seq,
    )
