"""The phase, last price and reference price of the instruments that consoles show.

The console's feed calls this module. A quote comes from the events that the gateway reads anyway,
so it needs no request to a node. Only the origin of a halt does, because no event has it. All
consoles share the encoding of a quote.
"""

from collections.abc import Iterable
from contextlib import suppress
from typing import Final, NamedTuple

import msgspec

from oms.admin.halt_notes import HALTS
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_decimal
from oms.gateways.api.venue import Venue
from oms.messages import words
from oms.messages.directory_parts import RowSelection
from oms.messages.link import GetDirectory
from oms.messages.views import Directory, InstrumentView

HALTS_WITHIN_S: Final = 1.0  # A period of the feed waits this long for the origins of halts.


class _Quote(NamedTuple):
    view: InstrumentView
    phase: int
    last_price: int
    market_seq: int
    is_halt_lasting: bool
    encoded: msgspec.Raw


class Quotes:
    """The latest quote of each symbol that has been read."""

    def __init__(self, venue: Venue) -> None:
        self._venue = venue
        self._known: dict[str, _Quote] = {}
        self._changed: set[str] = set()
        self._is_lasting: dict[int, bool] = {}  # The keys are the IDs of halted instruments.
        self._halts_seq = 0  # This was the last administrative command when they were read.

    async def read_halts(self, shown: Iterable[str]) -> None:
        """Find out which halts of these symbols last until an operator ends them."""
        venue = self._venue
        views = (venue.names.symbols[symbol] for symbol in shown)
        halted = {
            view.instrument_id
            for view in views
            if venue.reader.phases.get(view.instrument_id, view.phase) in HALTS
        }
        command_seq, _ = venue.recent_directory.commands[-1]
        if not halted:
            self._is_lasting = {}
        elif command_seq != self._halts_seq or not halted <= self._is_lasting.keys():
            request = GetDirectory(wanted=RowSelection(instrument_ids=tuple(halted)))
            with suppress(Refusal):  # The next period tries again.
                found, _ = await venue.questions.ask(request, Directory, within_s=HALTS_WITHIN_S)
                ranks = {one.instrument_id: bool(one.halt_rank) for one in found.instruments}
                self._is_lasting, self._halts_seq = ranks, command_seq

    def read(self, symbol: str) -> msgspec.Raw:
        """Return the current quote of a listed symbol."""
        view, reader = self._venue.names.symbols[symbol], self._venue.reader
        phase = reader.phases.get(view.instrument_id, view.phase)
        last_price = reader.last_prices.get(view.instrument_id, view.last_price)
        market = reader.instruments.get(view.instrument_id)
        market_seq = market.next_seq if market else 0
        is_halt_lasting = phase in HALTS and self._is_lasting.get(view.instrument_id, False)
        if known := self._known.get(symbol):
            # Any event on the channel `market` counts as a change, even if the quote is equal
            # again. A console may have taken a price or phase from that channel and then left it.
            is_equal = known.phase == phase and known.last_price == last_price
            is_equal &= known.is_halt_lasting == is_halt_lasting
            if is_equal and known.view is view and known.market_seq == market_seq:
                return known.encoded
            self._changed.add(symbol)
        prices = (
            write_decimal(price, view.price_scale) if price else None
            for price in (last_price, view.reference_price)
        )
        actions = f"{view.new_shares}:{view.old_shares} {view.dividend_count}"
        quote = [words.PHASES[phase], *prices, is_halt_lasting, actions]
        encoded = msgspec.Raw(msgspec.json.encode(quote))
        self._known[symbol] = _Quote(view, phase, last_price, market_seq, is_halt_lasting, encoded)
        return encoded

    def take_changes(self, shown: Iterable[str]) -> frozenset[str]:
        """Read these symbols. Return all whose quote may have changed since the last call."""
        for symbol in shown:
            self.read(symbol)
        changed, self._changed = self._changed, set()
        return frozenset(changed)
