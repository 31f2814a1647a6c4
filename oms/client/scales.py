"""Rejects a decimal price that the venue would read in another unit than the program means.

Called by `drafts.py` before anything is sent. Pure. A decimal argument is converted with four
decimals, so it is the price of an instrument's smallest quantity. Programs that compute from
`price.decimal` rely on that, and others mean the price of a whole share. The market's price shows
which one is meant. An argument is never converted differently, because a wrong guess would trade.
"""

from collections.abc import Callable
from decimal import Decimal
from typing import Final

from oms.client.computed_prices import factor_of
from oms.client.orders import Executed, Order
from oms.client.prices import NUMBER_MAX, PRICE_SCALE, Price, price_units, whole_number
from oms.client.terms import NO_TERMS, Terms
from oms.client.unit_errors import counts_units_error, quantity_advice, wrong_unit_error
from oms.wire import extensions

_DISTANCES: Final = ("trail", "peg_offset")
_PLACEHOLDER_UNITS: Final = 1_000  # An order below 0.10 may really be moved by a factor of 10,000.


class Scales:
    """The quantity scales that the gateway has sent, and the latest known prices, by symbol."""

    def __init__(self) -> None:
        self.for_printing: dict[str, int] = {}  # The program can add entries.
        # An in-process market, whose books have plain integers, provides a symbol's quoted price.
        self.quoted_price: Callable[[str], int] = lambda _: 0
        self._scales: dict[str, int] = {}
        self._prices: dict[str, int] = {}
        self._unconfirmed: set[str] = set()
        self.are_complete = False  # The gateway has sent all scales, so none has to be guessed.
        # The fills of orders before this UserRefNum may precede a split or a change of scale.
        self._first_urns: dict[str, int | None] = {}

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
        self._prices[symbol] = price
        self._first_urns[symbol] = None
        self._unconfirmed.discard(symbol)

    def note_fill(self, fill: Executed) -> None:
        symbol = fill.order.symbol.strip()
        first_urn = self._first_urns.get(symbol, 0)
        if first_urn is not None and fill.order.urn >= first_urn:
            self._prices[symbol] = fill.last_price

    def scale_of(self, symbol: str) -> int:
        return self._scales.get(symbol.strip(), 0)

    def quantity(self, symbol: str, name: str, qty: float) -> int:
        """Return a quantity for the wire. Raises: ValueError."""
        try:
            return whole_number(qty, name)
        except ValueError as error:
            if scale := self.scale_of(symbol):
                advice = quantity_advice(symbol.strip(), qty, scale, NUMBER_MAX)
                raise ValueError(f"{error}; {advice}") from None
            raise

    def check_computed(self, symbol: str, *, stop_price: object, trail: object) -> None:
        """Check the stop of a replace, before it is compared with the order's."""
        _check_computed(stop_price, self.scale_of(symbol), is_distance=False)
        _check_computed(trail, self.scale_of(symbol), is_distance=True)

    def check_order(self, order: Order, price: Price | None, terms: Terms) -> None:
        """Check the prices of an order, except for terms that it inherits. Raises: ValueError."""
        symbol, original = order.symbol.strip(), order.original
        if self._first_urns.get(symbol, 0) is None:
            self._first_urns[symbol] = order.urn
        self.check_price(symbol, "price", price, original.price if original else 0)
        if terms is NO_TERMS:
            return
        for name in ("min_qty", "display_qty"):
            self.quantity(symbol, name, getattr(terms, name) or 0)
        for name in _DISTANCES:
            _check_type(getattr(terms, name), self.scale_of(symbol), is_distance=True)
        former = original.terms if original else NO_TERMS
        if terms.stop_price is not former.stop_price:
            former_stop = price_units(former.stop_price) if former.stop_price else 0
            self.check_price(symbol, "stop_price", terms.stop_price, former_stop)
        if _is_decimal(price) or _is_decimal(terms.stop_price):
            return  # That price has shown the unit of the program's decimals.
        for name in _DISTANCES:
            if getattr(terms, name) is not getattr(former, name):
                self._check_distance(symbol, name, getattr(terms, name))

    def check_price(self, symbol: str, name: str, price: Price | None, former: int = 0) -> None:
        """Check a price, which replaces one of `former` units. Raises: ValueError."""
        market, scale = self._prices.get(symbol, 0), self._scales.get(symbol, 0)
        _check_type(price, scale)
        # Python does not let `1.01 * price` be marked, so only its size reveals it.
        if isinstance(price, float | Decimal) and float(price) >= _PLACEHOLDER_UNITS / 2:
            for known in (int(former), int(market) or self.quoted_price(symbol)):
                if known >= _PLACEHOLDER_UNITS and known / 2 <= float(price) <= known * 2:
                    raise counts_units_error(price, PRICE_SCALE - scale)
        if scale and _is_decimal(price):
            units, market = int(price_units(price)), int(market)
            if units > 0 and abs(units - market) >= abs(units / 10**scale - market):
                raise wrong_unit_error(symbol, name, units, scale, has_market=market > 0)

    def _check_distance(self, symbol: str, name: str, distance: Price) -> None:
        """The market's price does not reveal a distance's unit, but too many decimals do."""
        scale = self._scales.get(symbol)
        if scale and _is_decimal(distance):
            units = int(price_units(distance))
            if units and units % 10**scale == 0:
                raise wrong_unit_error(symbol, name, units, scale)


def _is_decimal(price: Price | None) -> bool:
    return bool(price) and not hasattr(price, "__index__")


def _check_type(price: Price | None, scale: int, *, is_distance: bool = False) -> None:
    """Report a computed price or a plain integer here, where the advice can use the scale."""
    _check_computed(price, scale, is_distance=is_distance)
    if scale and price and not _is_decimal(price):
        price_units(price, PRICE_SCALE - scale)  # This logs the warning for a plain integer.


def _check_computed(price: object, scale: int, *, is_distance: bool) -> None:
    if isinstance(price, float | Decimal) and price and factor_of(price):
        raise counts_units_error(price, PRICE_SCALE - scale, is_distance=is_distance)
