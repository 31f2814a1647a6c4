"""Answers the routes of prices over time: bars, and statistics of 24 hours.

Called by the routes. Today's bars are made of the instrument's events, older ones of reports.
Bars across trading days come from `bar_pages.py`.
"""

import functools
from collections.abc import Iterable
from itertools import takewhile
from typing import Annotated, Final

from msgspec import Meta
from msgspec.structs import replace

from oms.bounds import PER_SHARE_SCALE
from oms.gateways.api.calls import Answer, Call, NoParameters, since_ns
from oms.gateways.api.handlers.bar_pages import PAGE_BARS_MAX, bar_page
from oms.gateways.api.prices.adjusted_bars import (
    Adjustment,
    adjusted_day,
    in_present_shares,
    known_adjustments,
)
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.fields import Time, TradingDate
from oms.gateways.api.schema.problems import wrong_field
from oms.gateways.api.schema.text import read_time, write_decimal, write_time
from oms.gateways.api.steps import in_steps
from oms.gateways.api.stream_numbers import write_seq
from oms.venue.history.queries.corporate_actions import Split
from oms.venue.history.queries.minutes import FOREVER, MINUTE_NS, Bar, TradeRange, join

_DAY: Final = 1_440  # minutes: one bar for the whole trading day, even if that passes midnight
_E4: Final = 4  # digits of every amount in the tables


class BarsWanted(NoParameters, frozen=True, kw_only=True):
    """The length of a bar, and either one trading day or a number of bars before a time."""

    trading_date: TradingDate | None = None
    minutes: Annotated[int, Meta(ge=1, le=_DAY)] = 1
    since: Time | None = None
    adjusted: bool = False
    limit: Annotated[int, Meta(ge=1, le=PAGE_BARS_MAX)] | None = None
    before: Time | None = None


async def bars(call: Call) -> Answer:
    """Get an instrument's bars (candles).

    Returns the open, high, low, close and volume of each interval in which there was a trade. With
    `limit`, the response has the newest bars across trading days. Otherwise it covers the latest
    2,880 minutes of one trading day. Past days require the reporting database.
    """
    wanted, venue = call.expect(BarsWanted), call.venue
    if wanted.limit is not None:
        return Answer(await _across_days(call, wanted, wanted.limit))
    if wanted.before is not None:
        raise wrong_field("before", "requires limit, which is the number of bars to return")
    symbol, history = call.path["symbol"], venue.history
    instrument_id, date = venue.instrument(symbol).instrument_id, wanted.trading_date
    from_ns, length = since_ns(wanted.since), wanted.minutes
    if date is None or date == str(venue.trading_date):
        tape, day_seq = await history.tape(symbol), venue.reader.day_seq
        first_ns = 0 if length == _DAY else from_ns
        newest = takewhile(
            lambda bar: bar.event_seq >= day_seq and bar.start_ns >= first_ns, reversed(tape.bars)
        )
        rows, seq = [*newest][::-1], write_seq(tape.seq, venue.names.directory)
        if wanted.adjusted and rows:
            day = TradeRange(from_id=rows[0].first_id, to_id=rows[-1].last_id)
            rows = await adjusted_day(history, symbol, rows, day)
            found = await known_adjustments(history, symbol, rows[0].start_ns)
            actions = [_describe_action(one) for one in found]
            return Answer(replace(await _write(rows, from_ns, length, seq), actions=actions))
        return Answer(await _write(rows, from_ns, length, seq))
    rows = await venue.past_days.minutes(int(date), instrument_id)
    if wanted.adjusted and rows:
        day = await venue.past_days.trading_period(int(date), instrument_id)
        rows = await adjusted_day(history, symbol, rows, day)
    return Answer(await _write(rows, from_ns, length, "0"))


async def statistics(call: Call) -> Answer:
    """Get an instrument's statistics for the last 24 hours."""
    venue, symbol = call.venue, call.path["symbol"]
    price_factor = 10 ** (_E4 - venue.instrument(symbol).price_scale)
    until_ns = venue.requests.log_ns()
    since_ns = until_ns - _DAY * MINUTE_NS
    first_ns = since_ns - since_ns % MINUTE_NS + MINUTE_NS
    minutes, complete_ns = await venue.history.available_minutes(symbol, first_ns)
    whole = functools.reduce(join, await in_present_shares(venue.history, symbol, minutes), None)
    if whole is not None:  # A corporate action or an operator sets the last price without a trade.
        whole = whole._replace(close=venue.last_price(symbol) * price_factor or whole.close)
    prices = [None] * 4 if whole is None else [write_decimal(one, _E4) for one in whole[1:5]]
    names = ("open_price", "high_price", "low_price", "last_price")
    return Answer(
        c.Statistics(
            symbol=symbol,
            since=write_time(max(since_ns, complete_ns)),
            until=write_time(until_ns),
            qty=write_decimal(whole.qty if whole else 0, _E4),
            value=write_decimal(whole.value if whole else 0, _E4),
            **dict(zip(names, prices, strict=True)),
        )
    )


async def _across_days(call: Call, wanted: BarsWanted, limit: int) -> c.Bars:
    for name, value in (("trading_date", wanted.trading_date), ("since", wanted.since)):
        if value is not None:
            raise wrong_field(name, "cannot be combined with limit; use before to select a period")
    before_ns = FOREVER if wanted.before is None else read_time(wanted.before)
    if before_ns is None:
        raise wrong_field("before", f"must be a valid time, not {wanted.before}")
    return await bar_page(
        call, minutes=wanted.minutes, limit=limit, before_ns=before_ns, is_adjusted=wanted.adjusted
    )


def _describe_action(action: Adjustment) -> c.BarAction:
    time = write_time(action.time_ns)
    if isinstance(action, Split):
        return c.BarAction(time, action.ratio.numerator, action.ratio.denominator, "0")
    return c.BarAction(time, 1, 1, write_decimal(action.per_share, PER_SHARE_SCALE))


async def _write(rows: Iterable[Bar], from_ns: int, minutes: int, seq: str) -> c.Bars:
    """Join each so many `minutes` to a bar; leave out bars that begin before `from_ns`."""
    joined: dict[int, Bar] = {}
    async for row in in_steps(rows):
        start_ns = row.start_ns - row.start_ns % (minutes * MINUTE_NS)
        if minutes == _DAY:
            start_ns = next(iter(joined), start_ns)
        joined[start_ns] = join(joined.get(start_ns), row)
    said = []
    async for start_ns, bar in in_steps(joined.items()):
        if start_ns < from_ns:
            continue
        open_, high, low, close = (write_decimal(price, _E4) for price in bar[1:5])
        quantity = write_decimal(bar.qty, _E4)
        said.append(c.Bar(write_time(start_ns), open_, high, low, close, quantity))
    return c.Bars(said, seq)
