"""The definitions of all instruments, which a console loads once and then keeps current.

The console's feed calls this module, which does no IO. A definition has no price and no phase, so
neither trading nor a new day changes it. The version is a hash of the content. It is therefore the
same at every gateway, and a console that reconnects loads nothing again.
"""

from hashlib import blake2b
from operator import attrgetter
from typing import Final

import msgspec

from oms.gateways.api import describe
from oms.gateways.api.names import Names
from oms.messages.views import InstrumentView

_FIELDS: Final = ("symbol", "ticks", "lot_size", "currency", "price_digits", "qty_digits", "isin")
_SETTINGS: Final = attrgetter("tick_size", "lot_size", "price_scale", "quantity_scale", "isin")


class Catalog:
    """The encoded definitions by symbol, and the `body` of the response that has them all."""

    def __init__(self) -> None:
        self.version = ""
        self.body = b""
        self.definitions: dict[str, msgspec.Raw] = {}
        self._sources: dict[str, object] = {}  # Each definition was derived from these values.
        self._tables: object = None
        self._changed: dict[str, None] = {}

    def update(self, names: Names) -> None:
        """Follow the directory, from which no instrument is ever removed."""
        directory = names.directory
        before = self._tables
        self._tables = directory.instruments, directory.tick_tables, directory.currencies
        if self._tables == before:
            return
        is_changed = not self.version
        for symbol, view in names.symbols.items():
            ticks, currency = (
                names.ticks.get(view.tick_table),
                names.currencies.get(view.currency_id),
            )
            source = _SETTINGS(view), ticks, currency
            if source != self._sources.get(symbol):
                self._sources[symbol] = source
                self.definitions[symbol] = _define(view, names)
                self._changed[symbol] = None
                is_changed = True
        if is_changed:
            rows = msgspec.json.encode(list(self.definitions.values()))
            self.version = blake2b(rows, digest_size=12).hexdigest()
            content = {"version": self.version, "instruments": msgspec.Raw(rows)}
            self.body = msgspec.json.encode(content)

    def take_changes(self) -> dict[str, msgspec.Raw]:
        """Return the definitions that have changed since the previous call."""
        changed, self._changed = self._changed, {}
        return {symbol: self.definitions[symbol] for symbol in changed}


def _define(view: InstrumentView, names: Names) -> msgspec.Raw:
    instrument = describe.instrument(view, names, (0, 0))
    return msgspec.Raw(msgspec.json.encode({name: getattr(instrument, name) for name in _FIELDS}))
