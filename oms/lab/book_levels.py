"""Gives the levels of `Market.book` prices that can be sent in an order, like `order.price`.

msgspec encodes only plain integers, so a level stores one, and converts it when it is read. The
levels of other sources, such as those that a gateway serves, keep returning plain integers.
"""

from typing import Final

from oms.client.instrument_units import ORDINARY, InstrumentUnits
from oms.client.prices import PriceUnits
from oms.messages.views import BookView, LevelView, print_with_scale

_MARK: Final = "units"  # A key in a level's `__dict__`, which equality ignores.
_stored_price: Final = vars(LevelView)["price"].__get__


def _read_price(self: LevelView) -> int:
    """The price in units of 0.0001. In a result of `Market.book`, it is a `PriceUnits`."""
    price: int = _stored_price(self)
    units: InstrumentUnits | None = self.__dict__.get(_MARK)
    if units is None:
        return price
    return PriceUnits(price) if units is ORDINARY else units.as_price(price)


setattr(LevelView, "price", property(_read_price))  # noqa: B010 - the type checker sees a field


def use_price_units(book: BookView, quantity_scale: int, units: InstrumentUnits) -> None:
    """Make the book's levels return `PriceUnits`, and print with the instrument's decimals."""
    for level in book.bids + book.asks:
        level.__dict__[_MARK] = units
        print_with_scale(level, quantity_scale)
