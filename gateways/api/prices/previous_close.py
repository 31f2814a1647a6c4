"""Finds the previous close, from which the day's change and the day's profit are measured.

`day_routes.py`, the console's feed and Alpaca's dialect call this module. The close is the last
price before this trading day, adjusted for splits and dividends, or else the reference price.
With `is_exact`, a close that the gateway cannot know is None. Without it, the close is estimated.
"""

from collections.abc import Sequence
from decimal import Decimal
from typing import NamedTuple

from oms.gateways.api.following.trade_history import DIGITS
from oms.gateways.api.hours import time_zone
from oms.gateways.api.prices.adjusted_bars import Adjustment, adjusted_price, known_adjustments
from oms.gateways.api.prices.candles import Interval, amount_of, candles
from oms.gateways.api.prices.computed_bars import adjusted_candle, computed_past, with_past
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.steps import in_steps
from oms.gateways.api.venue import Venue
from oms.messages.views import InstrumentView
from oms.venue.history.queries.minutes import DAY_MINUTES


class _Close(NamedTuple):
    """A last price with four decimal places, which is 0 if there is none."""

    time_ns: int
    price: int
    is_traded: bool  # A price that an operator has set is not traded.


async def previous_closes(
    venue: Venue, views: Sequence[InstrumentView], *, is_exact: bool
) -> list[Decimal | None]:
    """Return the close of each instrument. Raises: Refusal.

    A request waits only once for a reporting database that is still being built.
    """
    prices: list[Decimal | None] = []
    is_history_ready = True
    async for view in in_steps(views):
        price, is_known = None, False
        if is_history_ready:
            try:
                price = await previous_close(venue, view.symbol, is_exact=is_exact)
                is_known = True
            except Refusal as refusal:
                if refusal.code == "NOT_YET":
                    is_history_ready = False
                elif refusal.code != "NOT_OFFERED" or not is_exact:
                    raise
        if not price and (is_known or not is_exact):
            price = Decimal(view.reference_price).scaleb(-view.price_scale)
        prices.append(price or None)
    return prices


async def previous_close(venue: Venue, symbol: str, *, is_exact: bool = False) -> Decimal | None:
    """Return the close of the previous day, whether traded or computed. Raises: Refusal."""
    if computed_past(venue, symbol) is None:
        return await _traded_close(venue, symbol, is_exact=is_exact)
    if venue.paper is not None and (
        traded := await _traded_close(venue, symbol, is_exact=is_exact)
    ):
        return traded
    interval = Interval(DAY_MINUTES, zone=await time_zone(venue))
    starts = range(interval.start_of(venue.requests.log_ns()))
    days = await candles(venue, symbol, interval, limit=1, until_ns=starts[-1], newest_first=True)
    (day,) = with_past(venue, symbol, interval, days, starts=starts, limit=1, newest_first=True)
    if venue.paper is None:
        return day.close
    if day.start_ns < venue.reset_ns():  # A reset restores the reference price, but keeps the bars.
        return None
    since_ns = interval.next_start(day.start_ns)
    if is_exact:
        return adjusted_candle(day, await _all_adjustments(venue, symbol, since_ns)).close
    return adjusted_candle(day, await known_adjustments(venue.history, symbol, since_ns)).close


async def _traded_close(venue: Venue, symbol: str, *, is_exact: bool) -> Decimal | None:
    """Return the adjusted last price at the start of this trading day.

    The result is None if there was no such price since the last reset. If it takes a reporting
    database to find or adjust the price and the gateway has none, the result is None too, and with
    `is_exact` the request is rejected.
    """
    history = venue.history
    time_ns, price, is_traded = await _unadjusted_close(venue, symbol, is_exact=is_exact)
    if not price:
        return None
    if is_exact:
        adjustments = await _all_adjustments(venue, symbol, time_ns, is_traded=is_traded)
    else:
        splits = await history.offered_splits(symbol, time_ns)
        if splits is None:
            return None
        dividends = await history.dividends(
            symbol, time_ns, is_required=False, only_for_trades=is_traded
        )
        adjustments = [*splits, *dividends]
    return amount_of(adjusted_price(price, adjustments, venue.instrument(symbol).price_scale))


async def _unadjusted_close(venue: Venue, symbol: str, *, is_exact: bool) -> _Close:
    """Return the last trade before this trading day, or a price that was set after it."""
    history, reset_ns = venue.history, venue.reset_ns()
    trade = await history.last_trade_before_today(symbol)
    if trade is None and is_exact and await history.available_since(symbol) > reset_ns:
        raise Refusal("NOT_OFFERED", f"the close of {symbol} requires the reporting database")
    time_ns, price = reset_ns, 0
    if trade is not None and trade.time_ns > reset_ns:
        time_ns, price = trade.time_ns, trade.price
    instrument_id = venue.instrument(symbol).instrument_id
    try:
        stated = await venue.recovery.set_prices.latest(instrument_id, after_ns=time_ns)
    except Refusal as refusal:
        if is_exact or refusal.code != "NOT_OFFERED":
            raise
        stated = None
    if stated is None:
        return _Close(time_ns, price, is_traded=True)
    price_scale = venue.names.label_at(instrument_id, stated.time_ns).price_scale
    return _Close(stated.time_ns, stated.price * 10 ** (DIGITS - price_scale), is_traded=False)


async def _all_adjustments(
    venue: Venue, symbol: str, since_ns: int, *, is_traded: bool = True
) -> list[Adjustment]:
    """Return the splits and dividends from a time on. Raises: Refusal, if some can be missing."""
    splits = [one for one in await venue.history.splits(symbol) if one.time_ns >= since_ns]
    dividends = await venue.history.dividends(
        symbol, since_ns, is_required=True, only_for_trades=is_traded
    )
    return [*splits, *dividends]
