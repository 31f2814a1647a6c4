"""Reads public trades and their bars from the reporting database.

The database has each fill of an auction, which market data publishes as one trade. The fills are
added up here, so that a trade keeps its ID after the nodes drop it.
"""

import sqlite3
from bisect import bisect_left
from collections.abc import Iterator
from itertools import islice
from typing import Final

from oms.venue.history.queries.minutes import FOREVER, Bar, Trade, TradeRange, bar_of, join
from oms.venue.history.reading.positions import BLOCK_BITS

# CROSS JOIN fixes the order of the tables. The rows of other instruments are skipped in SQLite.
_FILLS_FROM: Final = """
SELECT t.match_id, e.time_ns, t.price_e4, t.quantity_e4, t.value_e4,
  CASE WHEN k.liquidity IN ('OPENING', 'CLOSING', 'HALT') THEN NULL
    WHEN (k.liquidity = 'REMOVED') = (k.side = 'BUY') THEN 'BUY' ELSE 'SELL' END AS taker_side,
  t.busted_seq
FROM {} CROSS JOIN kinds AS k USING (kind)
  CROSS JOIN entries AS e ON e.event_seq = t.event_seq - t.place
WHERE t.pair > 0 AND t.match_id BETWEEN :first AND :last AND t.instrument_id = :instrument_id
"""
_OWN_FILLS: Final = _FILLS_FROM.format("fill_rows AS t INDEXED BY fills_of_match")
# This query reads no row of another instrument, but its result has no order.
_OWN_FILLS_BY_BLOCK: Final = _FILLS_FROM.format(f"""blocks
  CROSS JOIN fill_rows AS t INDEXED BY fills_of_instrument
    ON t.event_seq >> {BLOCK_BITS} = blocks.block AND t.event_seq BETWEEN :first_seq AND :last_seq
""")
_OLDEST_FIRST: Final = f"{_OWN_FILLS} ORDER BY t.match_id"
_NEWEST_FIRST: Final = f"{_OWN_FILLS} ORDER BY t.match_id DESC"
# The fills of auctions are not grouped, and have a last column that is not 0.
_BARS: Final = f"""
WITH RECURSIVE blocks (block) AS (
  SELECT :first_seq >> {BLOCK_BITS}
  UNION ALL SELECT block + 1 FROM blocks WHERE block < :last_seq >> {BLOCK_BITS}
)
SELECT b.start_ns, first.price_e4, b.high, b.low, last.price_e4, b.qty, b.value, b.trades,
  b.first_id, b.last_id, b.bought_qty, b.bought_value, b.auction_fill
FROM (
  SELECT time_ns - time_ns % :step_ns AS start_ns, max(price_e4) AS high, min(price_e4) AS low,
    sum(quantity_e4) AS qty, sum(value_e4) AS value, count(*) AS trades,
    min(match_id) AS first_id, max(match_id) AS last_id,
    sum(iif(taker_side = 'BUY', quantity_e4, 0)) AS bought_qty,
    sum(iif(taker_side = 'BUY', value_e4, 0)) AS bought_value,
    iif(taker_side IS NULL, match_id, 0) AS auction_fill
  FROM ({_OWN_FILLS_BY_BLOCK}) WHERE busted_seq IS NULL OR taker_side IS NULL
  GROUP BY start_ns, auction_fill
) AS b
  CROSS JOIN fill_rows AS first ON first.pair > 0 AND first.match_id = b.first_id
  CROSS JOIN fill_rows AS last ON last.pair > 0 AND last.match_id = b.last_id
ORDER BY b.first_id
"""  # noqa: S608 - no value is in it
_TIME_FROM_ID: Final = """
SELECT e.time_ns FROM fill_rows AS t INDEXED BY fills_of_match
  CROSS JOIN entries AS e ON e.event_seq = t.event_seq - t.place
WHERE t.pair > 0 AND t.match_id >= ? ORDER BY t.match_id LIMIT 1
"""
_EVENTS_OF_MATCHES: Final = """
SELECT (
  SELECT event_seq FROM fill_rows WHERE pair > 0 AND match_id >= :first ORDER BY match_id LIMIT 1
), (
  SELECT event_seq FROM fill_rows WHERE pair > 0 AND match_id <= :last
  ORDER BY match_id DESC LIMIT 1
)
"""
_LAST_ID: Final = "SELECT coalesce(max(match_id), 0) FROM fill_rows WHERE pair > 0"
_NEXT_ID: Final = "SELECT match_id FROM fill_rows WHERE event_seq >= ? ORDER BY event_seq LIMIT 1"
# Only the total of an auction takes a match ID that no fill has.
_NEXT_UNUSED_ID: Final = """
SELECT t.match_id + 1 FROM fill_rows AS t INDEXED BY fills_of_match
WHERE t.pair > 0 AND t.match_id >= ? AND t.match_id < ? AND NOT EXISTS (
  SELECT 1 FROM fill_rows AS n WHERE n.pair > 0 AND n.match_id = t.match_id + 1
) ORDER BY t.match_id LIMIT 1
"""
# The `+` makes SQLite use the index of days, not read all days.
_TRADING_PERIOD: Final = """
SELECT coalesce(min(time_ns), 0), coalesce(max(time_ns), 0) FROM trades
WHERE trading_date = :date AND +instrument_id = :instrument_id
"""


def trading_period(db: sqlite3.Connection, *, date: int, instrument_id: int) -> TradeRange:
    """The times of an instrument's first and last trade on a trading day, or zeros."""
    values = {"date": date, "instrument_id": instrument_id}
    return TradeRange(*db.execute(_TRADING_PERIOD, values).fetchone())


def first_trade_ns(db: sqlite3.Connection) -> int:
    """The time of the first trade in any instrument, or FOREVER."""
    return _time_from_id(db, 0)


def last_id_before(db: sqlite3.Connection, event_seq: int) -> int:
    """An ID that no trade before this event exceeds, and that all later trades do."""
    row = db.execute(_NEXT_ID, (event_seq,)).fetchone()
    return FOREVER if row is None else int(row[0]) - 1


def trades(
    db: sqlite3.Connection, instrument_id: int, wanted: TradeRange, limit: int
) -> list[Trade]:
    """The first `limit` trades of the range."""
    first = max(wanted.from_id, _first_id_since(db, wanted.since_ns))
    last = min(wanted.to_id, _first_id_since(db, wanted.until_ns + 1) - 1)
    fills = _Fills(db, instrument_id)
    found = fills.published(fills.rewind(first), last, newest_first=wanted.newest_first)
    return list(islice((one for one in found if one.qty and wanted.contains(one)), limit))


def bars(
    db: sqlite3.Connection, instrument_id: int, *, since_ns: int, before_ns: int, step_ns: int
) -> list[Bar]:
    """The trades of a period in bars of `step_ns`, oldest first."""
    bounds = {"first": _first_id_since(db, since_ns), "last": _first_id_since(db, before_ns) - 1}
    if bounds["first"] > bounds["last"]:
        return []
    bounds["first_seq"], bounds["last_seq"] = db.execute(_EVENTS_OF_MATCHES, bounds).fetchone()
    rows = db.execute(_BARS, bounds | {"instrument_id": instrument_id, "step_ns": step_ns})
    found: dict[int, Bar] = {}
    auction_id = 0
    for *columns, auction_fill in rows.fetchall():
        bar = Bar(*columns)
        if auction_fill:
            if auction_fill < auction_id:
                continue
            _, auction = _Fills(db, instrument_id).auction(auction_fill)
            auction_id = auction.trade_id
            if not auction.qty or auction.time_ns >= before_ns:
                continue
            bar = bar_of(auction, auction.time_ns - auction.time_ns % step_ns)
        found[bar.start_ns] = join(found.get(bar.start_ns), bar)
    return sorted(found.values())


def _first_id_since(db: sqlite3.Connection, time_ns: int) -> int:
    """The lowest ID after all fills before that time. Times rise with IDs, and have no index."""
    (last_id,) = db.execute(_LAST_ID).fetchone()
    return bisect_left(range(last_id + 1), time_ns, key=lambda one: _time_from_id(db, one))


def _time_from_id(db: sqlite3.Connection, match_id: int) -> int:
    row = db.execute(_TIME_FROM_ID, (match_id,)).fetchone()
    return FOREVER if row is None else int(row[0])


class _Fills:
    """The matches of one instrument. A busted match has the quantity 0."""

    def __init__(self, db: sqlite3.Connection, instrument_id: int) -> None:
        self._db = db
        self._instrument_id = instrument_id

    def published(self, first: int, last: int, *, newest_first: bool) -> Iterator[Trade]:
        """The trades that have a match with an ID from `first` to `last`."""
        while True:
            for match in self._matches(first, last, newest_first=newest_first):
                if match.taker_side is None:
                    break
                yield match
            else:
                return
            first_fill, auction = self.auction(match.trade_id)
            yield auction
            first, last = (first, first_fill - 1) if newest_first else (auction.trade_id, last)

    def rewind(self, match_id: int) -> int:
        """An ID from which on the matches make up all trades that have at least `match_id`."""
        before = next(self._matches(0, match_id - 1, newest_first=True), None)
        return before.trade_id if before and before.taker_side is None else match_id

    def auction(self, fill_id: int) -> tuple[int, Trade]:
        """The ID of the first match of the auction with this match, and the auction's total."""
        auction_id = self._unused_id(fill_id, FOREVER)
        first_fill, total = auction_id, None
        for match in self._matches(0, auction_id, newest_first=True):
            if total is None:
                total = match._replace(trade_id=auction_id)
            elif match.taker_side is None and not self._unused_id(match.trade_id, first_fill):
                total = total._replace(qty=total.qty + match.qty, value=total.value + match.value)
            else:
                break
            first_fill = match.trade_id
        assert total is not None
        return first_fill, total

    def _unused_id(self, after: int, before: int) -> int:
        """The first ID between those of two matches that no match has, or 0."""
        row = self._db.execute(_NEXT_UNUSED_ID, (after, before)).fetchone()
        return 0 if row is None else int(row[0])

    def _matches(self, first: int, last: int, *, newest_first: bool) -> Iterator[Trade]:
        values = {"first": first, "last": last, "instrument_id": self._instrument_id}
        for match_id, time_ns, price, qty, value, taker_side, busted_seq in self._db.execute(
            _NEWEST_FIRST if newest_first else _OLDEST_FIRST, values
        ):
            match = Trade(match_id, time_ns, price, qty, value, taker_side)
            yield match._replace(qty=0, value=0) if busted_seq else match
