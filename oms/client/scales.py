"""Converts the prices and quantities of a program's orders with each instrument's units.

Called by `drafts.py` before anything is sent. Pure. `instrument_units.py` decides what a number
means. This module also rejects a decimal price whose size shows that it was computed in another
unit. A number is never converted differently because of its size, since a wrong guess would trade.
"""

import operator
from collections.abc import Callable, Mapping
from decimal import Decimal
from typing import Final, SupportsIndex, cast

from oms.client.computed_prices import UnitPrice
from oms.client.instrument_units import ORDINARY, InstrumentUnits, units_of_scale
from oms.client.orders import Executed, Order
from oms.client.prices import (
    MARKET,
    PRICE_SCALE,
    Price,
    PriceUnits,
    ScaledPrice,
    is_integer,
    within_limits,
)
from oms.client.quantities import Quantity
from oms.client.unit_errors import ambiguous_price_error, counts_units_error
from oms.messages.decimals import parse_scaled
from oms.wire import extensions

_DISTANCES: Final = ("trail", "peg_offset")
_FRACTIONAL: Final = (float, Decimal)
_QUANTITIES: Final = ("min_qty", "display_qty")
_PLACEHOLDER_UNITS: Final = 1_000  # An order below 0.10 may really be moved by a factor of 10,000.


class Scales:
    """The units that the gateway has sent, and the latest known prices, by symbol."""

    def __init__(self) -> None:
        self.for_printing: dict[str, int] = {}  # The program can add entries.
        self.units: dict[str, InstrumentUnits] = {}  # An instrument without an entry is ordinary.
        self.strict_prices = True
        # An in-process market, whose books have plain integers, provides a symbol's quoted price.
        self.quoted_price: Callable[[str], int] = lambda _: 0
        self._scales: dict[str, int] = {}
        self._stated: dict[str, InstrumentUnits] = {}
        self._prices: dict[str, int] = {}
        self._unconfirmed: set[str] = set()
        self.are_complete = False  # The gateway has sent all scales, so none has to be guessed.
        # The fills of orders before this UserRefNum may precede a split or a change of scale.
        self._first_urns: dict[str, int | None] = {}

    def state_units(self, symbol: str, units: InstrumentUnits) -> None:
        """Use the units of recorded data, which a quantity scale cannot express."""
        self.units[symbol] = self._stated[symbol] = units

    def begin_connection(self) -> None:
        self._unconfirmed = set(self._scales)

    def receive(self, frame: bytes) -> None:
        """Take a Debug packet, which may have any other text."""
        if found := extensions.parse_scale(frame):
            self._set(*found)
        elif frame == extensions.SCALES_END:
            self.are_complete = True
            for symbol in sorted(self._unconfirmed):
                self._set(symbol, 0, 0)

    def _set(self, symbol: str, scale: int, price: int) -> None:
        self._scales[symbol] = self.for_printing[symbol] = scale
        self.units[symbol] = self._stated.get(symbol) or units_of_scale(scale)
        self._prices[symbol] = price
        self._first_urns[symbol] = None
        self._unconfirmed.discard(symbol)

    def note_fill(self, fill: Executed) -> None:
        symbol = fill.order.symbol.strip()
        first_urn = self._first_urns.get(symbol, 0)
        if first_urn is not None and fill.order.urn >= first_urn:
            self._prices[symbol] = fill.last_price

    def note_order(self, order: Order) -> None:
        symbol = order.symbol.strip()
        if self._first_urns.get(symbol, 0) is None:
            self._first_urns[symbol] = order.urn

    def quantity(self, symbol: str, name: str, qty: Quantity) -> int:
        """Return a quantity for the wire. Raises: ValueError."""
        symbol = symbol.strip()
        return self.units.get(symbol, ORDINARY).read_quantity(symbol, name, qty)

    def price(self, symbol: str, name: str, price: Price | None, former: int = 0) -> PriceUnits:
        """Return a price for the wire, which replaces one of `former` units. Raises: ValueError."""
        if price is None:
            return MARKET
        symbol = symbol.strip()
        units = self.units.get(symbol, ORDINARY)
        if price.isdecimal() if isinstance(price, str) else isinstance(price, _FRACTIONAL):
            self._check_size(symbol, price, former, units)
        if units is not ORDINARY and not is_integer(price) and not isinstance(price, UnitPrice):
            self._check_unit(symbol, name, price, units)
        return within_limits(self._read(symbol, name, price, units), price)

    def terms(
        self, symbol: str, terms: Mapping[str, object], former_stop: int = 0
    ) -> dict[str, object]:
        """Return these terms, with their prices and quantities converted. Raises: ValueError."""
        symbol, converted = symbol.strip(), dict(terms)
        units = self.units.get(symbol, ORDINARY)
        for name, value in terms.items():
            if not value:  # The term is not set, or `check_stop` rejects it.
                continue
            if name in _QUANTITIES:
                converted[name] = units.read_quantity(symbol, name, cast("Quantity", value))
            elif name == "stop_price":
                converted[name] = self.price(symbol, name, cast("Price", value), former_stop)
            elif name in _DISTANCES:
                converted[name] = self._distance(symbol, name, cast("Price", value), units)
        return converted

    def _distance(self, symbol: str, name: str, value: Price, units: InstrumentUnits) -> PriceUnits:
        distance = self._read(symbol, name, value, units)
        return distance if name == "peg_offset" else within_limits(distance, value)

    def _read(self, symbol: str, name: str, price: Price, units: InstrumentUnits) -> PriceUnits:
        if isinstance(price, ScaledPrice) and not self.are_complete:  # No scale contradicts it.
            self.for_printing.setdefault(symbol, price.quantity_scale)
            price = PriceUnits(price)
        elif not self.strict_prices and is_integer(price) and not isinstance(price, PriceUnits):
            price = PriceUnits(operator.index(cast("SupportsIndex", price)))
        return units.read_price(symbol, name, price, is_distance=name in _DISTANCES)

    def _market_price(self, symbol: str) -> int:
        return int(self._prices.get(symbol, 0) or self.quoted_price(symbol))

    def _check_size(
        self, symbol: str, price: float | Decimal | str, former: int, units: InstrumentUnits
    ) -> None:
        """Results such as `1.01 * price` and `str(price)` have no mark, but their size tells."""
        size = float(price)
        if size >= _PLACEHOLDER_UNITS / 2 and units.price_decimals:
            for known in (int(former), self._market_price(symbol)):
                if known >= _PLACEHOLDER_UNITS and known / 2 <= size <= known * 2:
                    raise counts_units_error(price, units.price_decimals)

    def _check_unit(self, symbol: str, name: str, price: Price, units: InstrumentUnits) -> None:
        """Reject a price that is nearer to the market as a result such as `price / 10_000`."""
        try:
            counted = parse_scaled(str(price), PRICE_SCALE)
        except ValueError:
            return
        ratio = 10.0 ** (units.price_decimals - PRICE_SCALE) / units.price_factor
        market = self._market_price(symbol)
        if counted <= 0 or not market or ratio == 1:
            return
        if _factor(counted, market) <= _factor(counted * ratio, market):
            raise ambiguous_price_error(name, price, symbol, counted, units.price_unit)


def _factor(one: float, other: float) -> float:
    return max(one / other, other / one)
