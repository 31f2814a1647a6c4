"""The price at which a sale is valued for the limits on order value and exposure.

The limit of a sale is only a lower bound of its proceeds. From rule version 10 on, the market
price therefore counts if it is higher. This module changes nothing.
"""

from oms.reference import ticks
from oms.reference.codes import CONTINUOUS, SELL
from oms.reference.instrument import Instrument
from oms.reference.state import Venue


def sale_price(venue: Venue, instrument: Instrument, limit: int, *, is_post_only: bool) -> int:
    """The highest of the limit, the last price and the price that the sale gets from the book."""
    price = price_against_bid(venue, instrument, limit, is_post_only=is_post_only)
    return max(price, instrument.reference())


def price_against_bid(
    venue: Venue, instrument: Instrument, limit: int, *, is_post_only: bool
) -> int:
    """The best bid if the sale reaches it, or the next price for a post-only order."""
    bid = venue.book(instrument.instrument_id).first_opposite(SELL, limit)
    if bid is None or instrument.phase != CONTINUOUS:
        return limit
    return ticks.price_up(instrument, bid.stands_at()) if is_post_only else bid.stands_at()
