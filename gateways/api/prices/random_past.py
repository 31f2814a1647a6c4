"""Computes the past of a paper venue's stock as a seeded random walk. Pure.

`computed_bars.py` calls this module. Each hour is a random one of the walks in `hour_shapes.py`,
scaled by the stock's price and by a varying activity. The hours are chained backward from the
venue's creation in blocks, so a request for recent bars computes only one block.

Every bar is the exact aggregate of its minutes, because the arithmetic uses only integers, and
because rounding to cents keeps the order of prices. A change to any number in this file would
change the past of existing venues.
"""

from collections.abc import Iterator
from decimal import Decimal
from functools import lru_cache
from typing import Final, NamedTuple

import numpy as np

from oms.gateways.api.prices.candles import Candle
from oms.gateways.api.prices.hour_shapes import (
    HOUR_MINUTES,
    SHAPE_COUNT,
    Columns,
    Integers,
    random_bytes,
    shapes,
)
from oms.venue.history.queries.minutes import MINUTE_NS

_DIGITS: Final = 8  # Prices have this many decimals until they are rounded to cents.
_CENT: Final = 10 ** (_DIGITS - 2)
_DAY_HOURS: Final = 24
_BLOCK_DAYS: Final = 32
_BLOCK_HOURS: Final = _BLOCK_DAYS * _DAY_HOURS
_SPELL_DAYS: Final = 8  # A calm or busy spell lasts this long.
_BLOCKS_CACHED: Final = 256  # A block takes 62 kB.
_WALKS_CACHED: Final = 256
# A stock's price is divided by one of these numbers to give the unit of a shape's prices. The
# resulting daily volatility is between 1% and 2%.
_CALMNESS: Final = range(1_024_000, 2_048_000, 4_000)
_ZERO: Final = Decimal(0)


class _Block(NamedTuple):
    """Successive hours. Each hour has a shape, and factors for the shape's prices and volume."""

    hours: Columns
    shape: Integers
    price_factor: Integers
    volume_factor: Integers


class _Part(NamedTuple):
    """The bar of some successive minutes, before its prices are rounded."""

    open: int
    high: int
    low: int
    close: int
    qty: int
    value: int
    trade_count: int


class RandomWalk:
    """The prices of one stock, which reach `price` at `end_ns`, the start of a minute."""

    def __init__(self, seed: int, symbol: str, price: int, end_ns: int) -> None:
        self._key = f"{seed} {symbol}"
        calmness, popularity = random_bytes(self._key, 2).tolist()
        self._calmness: int = _CALMNESS[calmness]
        self._popularity: int = 1 + popularity % 4
        self._last_hour, self._end_minute = divmod(end_ns // MINUTE_NS, HOUR_MINUTES)
        self._closes = [price * 10**_DIGITS]  # Each block has one, and the newest block is first.

    def bar(self, start_ns: int, end_ns: int) -> Candle:
        """Return the bar between the starts of two minutes."""
        parts = self._parts(start_ns // MINUTE_NS, end_ns // MINUTE_NS)
        opens, highs, lows, closes, qtys, values, trade_counts = zip(*parts, strict=True)
        # The high and the low are rounded outward, so the average price stays between them.
        return Candle(
            start_ns=start_ns,
            open=_in_cents(opens[0] + _CENT // 2),
            high=_in_cents(max(highs) + _CENT - 1),
            low=_in_cents(min(lows)),
            close=_in_cents(closes[-1] + _CENT // 2),
            qty=Decimal(sum(qtys)),
            value=Decimal(sum(values)).scaleb(-_DIGITS),
            trade_count=sum(trade_counts),
            first_id=0,
            last_id=0,
            taker_buy_qty=_ZERO,
            taker_buy_value=_ZERO,
        )

    def _parts(self, minute: int, end_minute: int) -> Iterator[_Part]:
        """Divide a period into runs of complete hours and the minutes at its edges."""
        while minute < end_minute:
            hour, offset = divmod(minute, HOUR_MINUTES)
            number, hours_after = divmod(self._last_hour - hour, _BLOCK_HOURS)
            block, row = self._block(number), _BLOCK_HOURS - 1 - hours_after
            hour_count = min((end_minute - minute) // HOUR_MINUTES, hours_after + 1)
            if hour_count and not offset:
                yield _aggregate(block.hours, slice(row, row + hour_count))
                minute += hour_count * HOUR_MINUTES
            else:
                count = min(end_minute - minute, HOUR_MINUTES - offset)
                yield _part_of_hour(block, row, offset, offset + count)
                minute += count

    def _block(self, number: int) -> _Block:
        while len(self._closes) <= number:
            self._closes.append(self._block(len(self._closes) - 1).hours.open.item(0))
        return _compute_block(
            f"{self._key} {number}",
            self._closes[number],
            HOUR_MINUTES if number else self._end_minute,
            self._calmness,
            self._popularity,
        )


@lru_cache(maxsize=_WALKS_CACHED)
def random_walk(seed: int, symbol: str, price: int, end_ns: int) -> RandomWalk:
    return RandomWalk(seed, symbol, price, end_ns)


@lru_cache(maxsize=_BLOCKS_CACHED)
def _compute_block(key: str, close: int, end_minute: int, calmness: int, popularity: int) -> _Block:
    """Return a block whose price is `close` after `end_minute` minutes of its last hour."""
    drawn = random_bytes(key, 6, _BLOCK_HOURS).astype(np.int64)
    shape = (drawn[0] * 256 + drawn[1]) % SHAPE_COUNT
    of_spell = (drawn[2, : _BLOCK_DAYS // _SPELL_DAYS] % 8).repeat(_SPELL_DAYS * _DAY_HOURS)
    of_day = (drawn[3, :_BLOCK_DAYS].astype(np.int64) ** 2 // 8_192).repeat(_DAY_HOURS)
    activity = 5 + of_spell + of_day + drawn[4] % 4
    hours = Columns(*(column[shape] for column in shapes().hours))
    moves = hours.close.copy()
    moves[-1] = shapes().minutes.close[shape[-1], end_minute - 1] if end_minute else 0
    moves *= activity
    units, price = [], close
    for move in reversed(moves.reshape(_BLOCK_DAYS, _DAY_HOURS).sum(axis=1).tolist()):
        units.append(price // calmness)
        price -= units[-1] * move
    unit = np.array(units[::-1], np.int64).repeat(_DAY_HOURS)
    opens = price + (moves * unit).cumsum() - moves * unit
    price_factor = unit * activity
    volume_factor = popularity * (activity + drawn[5] % 8) // 4
    scaled = Columns(
        open=opens,
        high=opens + price_factor * hours.high,
        low=opens + price_factor * hours.low,
        close=opens + price_factor * hours.close,
        qty=volume_factor * hours.qty,
        value=volume_factor * (opens * hours.qty + price_factor * hours.value),
        trade_count=volume_factor * hours.trade_count,
    )
    return _Block(scaled, shape, price_factor, volume_factor)


def _part_of_hour(block: _Block, row: int, first_minute: int, end_minute: int) -> _Part:
    part = _aggregate(shapes().minutes, (block.shape.item(row), slice(first_minute, end_minute)))
    first: int = block.hours.open.item(row)
    price_factor: int = block.price_factor.item(row)
    volume_factor: int = block.volume_factor.item(row)
    return _Part(
        open=first + price_factor * part.open,
        high=first + price_factor * part.high,
        low=first + price_factor * part.low,
        close=first + price_factor * part.close,
        qty=volume_factor * part.qty,
        value=volume_factor * (first * part.qty + price_factor * part.value),
        trade_count=volume_factor * part.trade_count,
    )


def _aggregate(
    columns: Columns, rows: slice[int, int, None] | tuple[int, slice[int, int, None]]
) -> _Part:
    """The sums use Python's integers, because the value of many hours can exceed 64 bits."""
    opens, highs, lows, closes, qtys, values, counts = (one[rows].tolist() for one in columns)
    return _Part(opens[0], max(highs), min(lows), closes[-1], sum(qtys), sum(values), sum(counts))


def _in_cents(price: int) -> Decimal:
    return Decimal(price // _CENT).scaleb(-2)
