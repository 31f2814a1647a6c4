"""Converts the prices and quantities of a program's orders with each instrument's units.

Called by `drafts.py` before anything is sent. Pure. `instrument_units.py` decides what a number
means. This module also rejects a decimal price whose size shows that it was computed in another
unit. A number is never converted differently because of its size, since a wrong guess would trade.
"""

import operator
from collections.abc import Callable, Iterable, Mapping
from decimal import Decimal
from typing import Final, SupportsIndex, cast

from oms.client import feed_prices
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
        # An in-process market, whose books have plain integers, provides a symbol's bid and ask.
        self.best_prices: Callable[[str], list[int]] = lambda _: [0, 0]
        self.open_orders: Callable[[], Iterable[Order]] = tuple
        self._order_prices: dict[str, int] = {}  # Each is that of the symbol's last limit order.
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
        if order.price != MARKET:
            self._order_prices[symbol] = order.price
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
        if last := self._prices.get(symbol, 0):
            return int(last)
        bid, ask = self.best_prices(symbol)
        return int(bid) if 0 < ask <= 2 * bid else 0  # An ask near the bid shows that it is real.

    def _check_size(
        self, symbol: str, price: float | Decimal | str, former: int, units: InstrumentUnits
    ) -> None:
        """Results such as `1.01 * price` and `str(price)` have no mark, but their size tells."""
        size = float(price)
        if not units.price_decimals:
            return
        market = self._market_price(symbol)
        known = [market] if market else []
        if size >= _PLACEHOLDER_UNITS / 2:
            others = [former] if market else [former, *self._other_prices(symbol)]
            known += [int(one) for one in others if one >= _PLACEHOLDER_UNITS]
        if any(one / 2 <= size <= one * 2 for one in known):
            raise counts_units_error(price, units.price_decimals)

    def _other_prices(self, symbol: str) -> list[int]:
        """The prices that the program can have read, apart from those of its fills."""
        if symbol not in self._order_prices:  # An earlier process can have entered orders.
            for order in self.open_orders():
                if order.symbol.strip() == symbol and order.price != MARKET:
                    self._order_prices[symbol] = order.price
        own = self._order_prices.get(symbol, 0)
        return [own, *self.best_prices(symbol), *feed_prices.latest(symbol)]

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
