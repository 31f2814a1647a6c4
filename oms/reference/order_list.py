"""Lists the live orders of an instrument, for a command that changes all of them."""

from oms.reference.codes import BUY
from oms.reference.order import Order
from oms.reference.state import Venue


def live_orders(venue: Venue, instrument_id: int) -> list[Order]:
    """Return the orders in the sequence in which they are changed and put back.

    Displayed orders come best price first, and then oldest first. Hidden orders and waiting stop
    orders come by order ID, which is their priority within a price.
    """
    stops, pegs = venue.stops_of(instrument_id), venue.pegs_of(instrument_id)
    resting = _sort_hidden(list(venue.book(instrument_id).orders()))
    parked = sorted(stops.parked.values(), key=lambda order: order.order_id)
    dormant = venue.instruments[instrument_id - 1].dormant.orders()
    return [*resting, *parked, *stops.queue, *pegs.orders.values(), *dormant]


def _sort_hidden(resting: list[Order]) -> list[Order]:
    """An order that was released into an auction has an old ID, but stays behind those ahead."""
    highest: dict[tuple[bool, int], int] = {}

    def turn(order: Order) -> int:
        if not order.is_hidden:
            return 0
        level = order.side == BUY, order.stands_at()
        highest[level] = max(highest.get(level, 0), order.order_id)
        return highest[level]

    return sorted(resting, key=turn)  # The keys are computed once, in the order of the book.


def is_in_book(order: Order) -> bool:
    """Return whether an order rests in the book of an instrument that does not trade."""
    return not (order.is_waiting() or order.is_peg() or order.is_dormant)


def sort_stops(venue: Venue, instrument_id: int) -> None:
    """Put the waiting stop orders in the sequence of `live_orders`."""
    stops = venue.stops_of(instrument_id)
    stops.parked = dict(sorted(stops.parked.items()))
