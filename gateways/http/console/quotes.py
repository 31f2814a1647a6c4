"""The phase, last price and reference price of the instruments that consoles show.

The console's feed calls this module. A quote comes from the events that the gateway reads anyway,
so it needs no request to a node. All consoles share the encoding of a quote.
"""

from collections.abc import Iterable
from typing import NamedTuple

import msgspec

from oms.gateways.api.text import write_decimal
from oms.gateways.api.venue import Venue
from oms.messages import words
from oms.messages.views import InstrumentView


class _Quote(NamedTuple):
    view: InstrumentView
    phase: int
    last_price: int
    market_seq: int
    encoded: msgspec.Raw


class Quotes:
    """The latest quote of each symbol that has been read."""

    def __init__(self, venue: Venue) -> None:
        self._venue = venue
        self._known: dict[str, _Quote] = {}
        self._changed: set[str] = set()

    def read(self, symbol: str) -> msgspec.Raw:
        """Return the current quote of a listed symbol."""
        view, reader = self._venue.names.symbols[symbol], self._venue.reader
        phase = reader.phases.get(view.instrument_id, view.phase)
        last_price = reader.last_prices.get(view.instrument_id, view.last_price)
        market = reader.instruments.get(view.instrument_id)
        market_seq = market.next_seq if market else 0
        if known := self._known.get(symbol):
            # Any event on the channel `market` counts as a change, even if the quote is equal
            # again. A console may have taken a price or phase from that channel and then left it.
            is_equal = known.phase == phase and known.last_price == last_price
            if is_equal and known.view is view and known.market_seq == market_seq:
                return known.encoded
            self._changed.add(symbol)
        prices = (
            write_decimal(price, view.price_scale) if price else None
            for price in (last_price, view.reference_price)
        )
        encoded = msgspec.Raw(msgspec.json.encode([words.PHASES[phase], *prices]))
        self._known[symbol] = _Quote(view, phase, last_price, market_seq, encoded)
        return encoded

    def take_changes(self, shown: Iterable[str]) -> frozenset[str]:
        """Read these symbols. Return all whose quote may have changed since the last call."""
        for symbol in shown:
            self.read(symbol)
        changed, self._changed = self._changed, set()
        return frozenset(changed)
