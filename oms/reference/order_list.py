"""Lists the live orders of an instrument, for a command that changes all of them."""

from oms.reference.order import Order
from oms.reference.state import Venue


def live_orders(venue: Venue, instrument_id: int, *, sorts_hidden: bool = False) -> list[Order]:
    """Return the orders in the sequence in which they are changed and put back.

    Resting orders come best price first, and then in their queue's sequence. Waiting stop orders
    come by order ID, which is their priority within a price. A split sorts hidden orders likewise.
    """
    stops, pegs = venue.stops_of(instrument_id), venue.pegs_of(instrument_id)
    resting = list(venue.book(instrument_id).orders())
    if sorts_hidden:
        resting.sort(key=lambda order: order.is_hidden and order.order_id)
    parked = sorted(stops.parked.values(), key=lambda order: order.order_id)
    dormant = venue.instruments[instrument_id - 1].dormant.orders()
    return [*resting, *parked, *stops.queue, *pegs.orders.values(), *dormant]


def is_in_book(order: Order) -> bool:
    """Return whether an order rests in the book of an instrument that does not trade."""
    return not (order.is_waiting() or order.is_peg() or order.is_dormant)


def sort_stops(venue: Venue, instrument_id: int) -> None:
    """Put the waiting stop orders in the sequence of `live_orders`."""
    stops = venue.stops_of(instrument_id)
    stops.parked = dict(sorted(stops.parked.items()))
