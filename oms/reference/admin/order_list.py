"""Lists the live orders of an instrument, for a command that changes all of them."""

from oms.messages.enums import Side
from oms.reference.order import Order
from oms.reference.state.state import Venue


def live_orders(venue: Venue, instrument_id: int) -> list[Order]:
    """Return an instrument's open orders in the sequence in which to change and reinsert them.

    Displayed orders come best price first, and then oldest first. Hidden orders and waiting stop
    orders come by order ID, which is their priority within a price.
    """
    stops, pegs = venue.stops_of(instrument_id), venue.pegs_of(instrument_id)
    resting = _sort_hidden(list(venue.book(instrument_id).orders()))
    parked = sorted(stops.parked.values(), key=lambda order: order.order_id)
    dormant = venue.instruments[instrument_id - 1].dormant.orders()
    return [*resting, *parked, *stops.queue, *pegs.orders.values(), *dormant]


def _sort_hidden(resting: list[Order]) -> list[Order]:
    """Return the displayed orders in book order, followed by the hidden orders by order ID.

    A hidden order that joined an auction late has an old ID, but stays behind the orders that are
    ahead of it in its price level.
    """
    highest: dict[tuple[bool, int], int] = {}

    def turn(order: Order) -> int:
        if not order.is_hidden:
            return 0
        level = order.side == Side.BUY, order.stands_at()
        highest[level] = max(highest.get(level, 0), order.order_id)
        return highest[level]

    # `turn` has state, and relies on `sorted` calling it once for each order, in the order of the
    # book.
    return sorted(resting, key=turn)


def is_in_book(order: Order) -> bool:
    """Return whether an order rests in the book while its instrument is not trading.

    Stop orders, pegged orders and dormant orders do not.
    """
    return not (order.is_waiting() or order.is_peg() or order.is_dormant)


def sort_stops(venue: Venue, instrument_id: int) -> None:
    """Sort an instrument's untriggered stop orders by order ID, as `live_orders` lists them."""
    stops = venue.stops_of(instrument_id)
    stops.parked = dict(sorted(stops.parked.items()))
