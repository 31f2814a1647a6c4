"""Derives a link's `opened`, `entry_price` and given stop prices, which are called its basis.

A link is a group of linked orders. Its basis is the quantity that the entry order has opened, the
price of that order's last fill, and the stop prices that the owner gave to trailing legs. The basis
is derived when rule version 10 begins, and converted after a split. Trading keeps it current
(links.py).
"""

from oms.bounds import PRICE_MAX
from oms.messages.enums import Side
from oms.reference.admin.split_ratio import Split
from oms.reference.checks import link_checks, link_holds, stop_terms
from oms.reference.link import Link
from oms.reference.state.state import Venue


def derive_all(venue: Venue) -> None:
    """Derive `opened` and the given stop prices for linked orders from rule version 9.

    The function runs just before the upgrade to version 10, while version 9 is still in force.
    """
    for instrument in venue.instruments:
        for link in instrument.dormant.links.values():
            _count_opened(link)
            if link.entry is None:
                continue
            expected = link_checks.instrument_at_release(venue, link.entry).last_price
            for leg in link.legs:
                if not leg.trail:
                    continue
                by_trail = stop_terms.restarted(instrument, leg, expected)
                if leg.stop_price < by_trail if leg.side == Side.BUY else leg.stop_price > by_trail:
                    leg.given_stop = leg.stop_price


def convert(split: Split, link: Link) -> None:
    """Update a link's `opened`, `entry_price` and given stop prices for a stock split.

    The link's orders must already have been converted.
    """
    _count_opened(link)
    link.entry_price = split.price(link.entry_price)
    for leg in link.legs:
        if leg.given_stop:
            leg.given_stop = min(
                split.price_of(leg.given_stop, is_down=leg.side != Side.BUY), PRICE_MAX
            )


def _count_opened(link: Link) -> None:
    link.opened = link.entry.cum if link.entry else link_holds.largest(link.legs)
