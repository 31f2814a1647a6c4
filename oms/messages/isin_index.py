"""Finds an instrument's ISIN by its symbol, and its symbol by its ISIN. Pure.

Called by the directory's index and by the FIX gateways. Symbols have no padding. If a delisted
instrument shares its ISIN with a listed one, the ISIN leads to the listed instrument.
"""

from collections.abc import Iterable
from typing import Final

from oms.messages.views import InstrumentView


class Isins:
    """The ISINs of these instruments. The tables are never modified."""

    def __init__(self, instruments: Iterable[InstrumentView]) -> None:
        self.by_symbol: dict[bytes, bytes] = {}
        self.symbols: dict[bytes, bytes] = {}
        for view in instruments:
            if view.isin:
                symbol, isin = view.symbol.encode().rstrip(b" \0"), view.isin.encode()
                self.by_symbol[symbol] = isin
                if not view.is_delisted or isin not in self.symbols:
                    self.symbols[isin] = symbol


NO_ISINS: Final = Isins(())
