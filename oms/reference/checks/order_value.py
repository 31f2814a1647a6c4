"""Computes the price at which a sale is valued for the limits on order value and exposure.

The limit of a sale is only a lower bound of its proceeds. From rule version 10 on, the market
price therefore counts if it is higher. From version 13 on, an open sale keeps that price as its
valuation. This module changes nothing.
"""

from oms.messages.enums import Phase, Side
from oms.messages.rule_versions import RULES_SALE_VALUES
from oms.reference.checks import ticks
from oms.reference.instrument import Instrument
from oms.reference.state.state import Venue


def sale_price(venue: Venue, instrument: Instrument, limit: int, *, is_post_only: bool) -> int:
    """Return the price at which a sale is valued for the limits on order value and exposure.

    This is the highest of its limit, the last price and the price that it would get from the book.
    """
    price = price_against_bid(venue, instrument, limit, is_post_only=is_post_only)
    return max(price, instrument.reference())


def price_against_bid(
    venue: Venue, instrument: Instrument, limit: int, *, is_post_only: bool
) -> int:
    """Return the price that a sale with this `limit` would get from the book.

    This is the best bid if the sale reaches it, the next valid price above that bid for a post-only
    order, and otherwise the limit. Outside continuous trading, the bid counts only if the
    instrument has no last or reference price.
    """
    bid = venue.book(instrument.instrument_id).first_opposite(Side.SELL, limit)
    if bid is None:
        return limit
    if instrument.phase != Phase.CONTINUOUS:
        return bid.stands_at() if is_unpriced(venue, instrument) else limit
    return ticks.price_up(instrument, bid.stands_at()) if is_post_only else bid.stands_at()


def is_kept(venue: Venue) -> bool:
    return venue.numbers.rule_version >= RULES_SALE_VALUES


def is_unpriced(venue: Venue, instrument: Instrument) -> bool:
    """Whether only the book can value a sale, because there is no last or reference price."""
    return is_kept(venue) and not instrument.reference()


def valuation_of(venue: Venue, valued: int, *, limit: int) -> int:
    """Return the price `valued` if the order must store it as its valuation, and otherwise 0.

    From rule version 13 on, it is stored if it is above the order's limit.
    """
    return valued if valued > limit and is_kept(venue) else 0
