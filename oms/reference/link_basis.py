"""Derives what a link knows about its entry, when rule version 10 begins and after a split.

That basis is the quantity that the entry has opened, the price of its last fill, and the stop
prices that the owner gave to trailing legs. Trading keeps it current (links.py).
"""

from oms.bounds import PRICE_MAX
from oms.reference import link_checks, link_holds, stop_terms
from oms.reference.codes import BUY
from oms.reference.link import Link
from oms.reference.split_ratio import Split
from oms.reference.state import Venue


def derive_all(venue: Venue) -> None:
    """Give the links of rule version 9 a basis, while that version is still in force."""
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
                if leg.stop_price < by_trail if leg.side == BUY else leg.stop_price > by_trail:
                    leg.given_stop = leg.stop_price


def convert(split: Split, link: Link) -> None:
    """Convert the basis of a link whose orders have been converted."""
    _count_opened(link)
    link.entry_price = split.price(link.entry_price)
    for leg in link.legs:
        if leg.given_stop:
            leg.given_stop = min(split.price_of(leg.given_stop, is_down=leg.side != BUY), PRICE_MAX)


def _count_opened(link: Link) -> None:
    link.opened = link.entry.cum if link.entry else link_holds.largest(link.legs)
