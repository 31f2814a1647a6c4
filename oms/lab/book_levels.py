"""Gives the levels of `Market.book` prices that can be sent in an order, like `order.price`."""

from msgspec.structs import astuple, replace

from oms.client.prices import read_in_units
from oms.messages import views


class LevelView(views.LevelView, frozen=True):
    """A level whose `price` returns `PriceUnits`. It prints, compares and encodes like its base."""

    def __eq__(self, other: object) -> bool:
        return isinstance(other, views.LevelView) and astuple(self) == astuple(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(views.LevelView(*astuple(self)))


read_in_units(LevelView, "price")


def with_price_units(book: views.BookView, quantity_scale: int) -> views.BookView:
    """Return the same book with the lab's levels, which print with the instrument's decimals."""

    def convert(level: views.LevelView) -> views.LevelView:
        converted = LevelView(level.price, level.qty, level.order_count)
        views.print_with_scale(converted, quantity_scale)
        return converted

    return replace(book, bids=[*map(convert, book.bids)], asks=[*map(convert, book.asks)])
