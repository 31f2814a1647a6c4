"""The exchange codes and security IDs by which FIX clients know the venue and its instruments.

Made once from `fix.toml`, and shared by all sessions of a gateway. Pure. Symbols have no padding.
An instrument's own ISIN, from the directory, replaces any ISIN that `fix.toml` lists for it.
"""

from collections.abc import Iterator, Mapping
from copy import copy
from datetime import UTC, tzinfo
from typing import Final, NamedTuple

from oms.config.fix import ISIN_SOURCE, FixSettings
from oms.gateways.fix.versions import VERSIONS, has_value
from oms.messages.isin_index import NO_ISINS, Isins

SecurityIds = Mapping[bytes, tuple[bytes, bytes]]  # FIX 48 and 22 by unpadded symbol

_ISIN: Final = ISIN_SOURCE.encode()


class SecurityId(NamedTuple):
    """The values of SecurityID (48) and SecurityIDSource (22)."""

    value: bytes
    source: bytes


class Listing:
    """The exchange codes and security IDs that are configured for FIX clients.

    `exchanges` has the values that are accepted in ExDestination and SecurityExchange. `time_zone`
    is the venue's time zone, in which an ExpireDate (432) ends.
    """

    def __init__(self, settings: FixSettings, time_zone: tzinfo = UTC) -> None:
        self.time_zone = time_zone
        self.exchanges = tuple(exchange.encode() for exchange in settings.exchanges)
        self._ids = {
            symbol.encode(): tuple(
                SecurityId(value.encode(), source.encode()) for source, value in by_source.items()
            )
            for symbol, by_source in settings.security_ids.items()
        }
        self._symbols = {one: symbol for symbol, ids in self._ids.items() for one in ids}
        self.isins = NO_ISINS

    def with_isins(self, isins: Isins) -> Listing:
        """Return a listing that also identifies instruments by their own ISINs."""
        if isins is self.isins:
            return self
        listing = copy(self)
        listing.isins = isins
        return listing

    def symbol_of(self, *, value: bytes, source: bytes) -> bytes | None:
        """Return the symbol of the instrument that has this SecurityID, if there is one."""
        if source == _ISIN and value in self.isins.symbols:
            return self.isins.symbols[value]
        wanted = SecurityId(value, source)
        symbol = self._symbols.get(wanted)
        return symbol if symbol is not None and wanted in self.ids_of(symbol) else None

    def ids_of(self, symbol: bytes) -> tuple[SecurityId, ...]:
        """Return all IDs of an instrument."""
        configured = self._ids.get(symbol, ())
        isin = self.isins.by_symbol.get(symbol)
        if isin is None:
            return configured
        return SecurityId(isin, _ISIN), *(one for one in configured if one.source != _ISIN)

    def conflicts(self) -> Iterator[str]:
        """Describe each configured ISIN that contradicts the instruments' own ISINs."""
        for (value, source), symbol in self._symbols.items():
            if source != _ISIN:
                continue
            listed = f"fix.toml lists the ISIN {value.decode()} for {symbol.decode()}"
            if (own := self.isins.by_symbol.get(symbol, value)) != value:
                yield f"{listed}, but the instrument's ISIN {own.decode()} applies"
            elif (owner := self.isins.symbols.get(value, symbol)) != symbol:
                yield f"{listed}, but that ISIN identifies {owner.decode()}"

    def reported(self, begin_string: bytes) -> Mapping[bytes, SecurityId]:
        """Return, by symbol, the first configured ID whose source exists in this FIX version."""
        version = VERSIONS[begin_string]
        return {
            symbol: one
            for symbol, ids in self._ids.items()
            for one in reversed(ids)
            if has_value(version, b"22", one.source)
        }


def reported_id(symbol: bytes, isins: Isins, configured: SecurityIds) -> tuple[bytes, bytes] | None:
    """Return 48 and 22 for an instrument's reports: its ISIN, or else its ID from `reported`."""
    isin = isins.by_symbol.get(symbol)
    return configured.get(symbol) if isin is None else (isin, _ISIN)


NOTHING_LISTED: Final = Listing(FixSettings())
