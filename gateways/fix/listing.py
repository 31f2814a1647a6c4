"""The exchange codes and security IDs by which FIX clients know the venue and its instruments.

Made once from `fix.toml`, and shared by all sessions of a gateway. Pure. Symbols have no padding.
"""

from collections.abc import Mapping
from datetime import UTC, tzinfo
from typing import Final, NamedTuple

from oms.config.fix import FixSettings
from oms.gateways.fix.versions import VERSIONS, has_value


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

    def symbol_of(self, *, value: bytes, source: bytes) -> bytes | None:
        """Return the symbol of the instrument that has this SecurityID, if there is one."""
        return self._symbols.get(SecurityId(value, source))

    def ids_of(self, symbol: bytes) -> tuple[SecurityId, ...]:
        """Return all IDs of an instrument, in the order of the configuration."""
        return self._ids.get(symbol, ())

    def reported(self, begin_string: bytes) -> Mapping[bytes, SecurityId]:
        """Return, by symbol, the first SecurityID whose source exists in this version of FIX."""
        version = VERSIONS[begin_string]
        return {
            symbol: one
            for symbol, ids in self._ids.items()
            for one in reversed(ids)
            if has_value(version, b"22", one.source)
        }


NOTHING_LISTED: Final = Listing(FixSettings())
