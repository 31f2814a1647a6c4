"""Finds the one price at which collected orders trade.

Called by the auction. Promises: reads only; every open share counts, reserves included.

Of the prices between best ask and best bid that are valid, or an order's: those at which most
shares trade; of these those with the smallest surplus; of these the highest if all have a surplus
of buys, the lowest if all have one of sells; else the one nearest to the reference, of two the
higher. From RULES_AUCTION_PRICES on, the highest or lowest price is taken only if it is the limit
of a limit order on the side of the surplus. Earlier versions have one such exception: only market
orders overlap, at one price on either side.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Iterator
from itertools import accumulate
from typing import NamedTuple

from oms.messages import rule_versions
from oms.messages.enums import OrdType, Side
from oms.reference.books.order_book import Book, Level
from oms.reference.checks import ticks
from oms.reference.instrument import Instrument
from oms.reference.order import Order


class CallPrice(NamedTuple):
    """What would trade. Shape: scalars; all 0: nothing. A surplus of sells is below 0."""

    price: int = 0
    volume: int = 0
    imbalance: int = 0


def find(book: Book, instrument: Instrument, rule_version: int) -> CallPrice:
    """Choose by volume, then smallest surplus, then its side, then distance from the reference."""
    all_bids, all_asks = book.everyone(Side.BUY), book.everyone(Side.SELL)
    if not all_bids or not all_asks:
        return CallPrice()
    high, low = max(all_bids), min(all_asks)
    if high < low:
        return CallPrice()
    bids = sorted((price, _open_qty(level)) for price, level in all_bids.items() if price >= low)
    asks = sorted((price, _open_qty(level)) for price, level in all_asks.items() if price <= high)
    reference = instrument.reference()
    buys = {(order.price, order.ord_type) for order in _orders_at(all_bids, bids)}
    sells = {(order.price, order.ord_type) for order in _orders_at(all_asks, asks)}
    is_market_alone = (buys, sells) == ({(high, OrdType.MARKET)}, {(low, OrdType.MARKET)})
    near = {price for price, _ in (*bids, *asks)}
    near |= {ticks.price_down(instrument, price) for price, _ in (*bids, *asks)}
    near |= {ticks.price_up(instrument, price) for price, _ in (*bids, *asks)}
    near |= {ticks.price_floor(instrument, reference), ticks.price_ceil(instrument, reference)}
    outcomes = _outcomes(bids, asks, [price for price in near if low <= price <= high])
    needs_limit = rule_version >= rule_versions.RULES_AUCTION_PRICES
    if is_market_alone and not needs_limit:
        return _nearest(outcomes, reference)
    most = max(outcome.volume for outcome in outcomes)
    outcomes = [outcome for outcome in outcomes if outcome.volume == most]
    least = min(abs(outcome.imbalance) for outcome in outcomes)
    outcomes = [outcome for outcome in outcomes if abs(outcome.imbalance) == least]
    for sign, extreme, orders in ((-1, min(outcomes), sells), (1, max(outcomes), buys)):
        may_decide = not needs_limit or (extreme.price, OrdType.LIMIT) in orders
        if may_decide and all(sign * outcome.imbalance > 0 for outcome in outcomes):
            return extreme
    return _nearest(outcomes, reference)


def _nearest(outcomes: list[CallPrice], reference: int) -> CallPrice:
    """The outcome nearest to the reference, of two the higher; without a reference the highest."""
    if reference == 0:
        return max(outcomes)
    return min(outcomes, key=lambda outcome: (abs(outcome.price - reference), -outcome.price))


def _outcomes(
    bids: list[tuple[int, int]], asks: list[tuple[int, int]], prices: list[int]
) -> list[CallPrice]:
    """The outcome at each of the prices; the levels are sorted by price."""
    bid_prices, ask_prices = [price for price, _ in bids], [price for price, _ in asks]
    below = [0, *accumulate(qty for _, qty in bids)]  # sum of the bids at the first n prices
    sold = [0, *accumulate(qty for _, qty in asks)]
    found = []
    for price in prices:
        demand = below[-1] - below[bisect_left(bid_prices, price)]
        supply = sold[bisect_right(ask_prices, price)]
        found.append(CallPrice(price, min(demand, supply), demand - supply))
    return found


def _orders_at(levels: dict[int, Level], chosen: list[tuple[int, int]]) -> Iterator[Order]:
    for price, _ in chosen:
        yield from levels[price].values()


def _open_qty(level: Level) -> int:
    return sum(order.leaves for order in level.values())
