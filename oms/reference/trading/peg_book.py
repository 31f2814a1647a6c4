"""Publishes the prices of displayed pegs, and suspends pegs.

Called by the matcher, by what moves pegs and when continuous trading ends. Promises: public data
have a displayed peg only at its present price.
"""

from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.state.state import Venue


def publish_place(venue: Venue, events: Events, order: Order, *, stood_as: int = 0) -> None:
    """Publish a peg's new price with a new public number, if it is displayed; `stood_as`: the
    number that it had at the price it has just left.
    """
    if order.is_hidden:
        return
    order.public_id = venue.numbers.take_order_id()
    events.moved(order, stood_as=stood_as)


def leave(venue: Venue, events: Events, order: Order) -> None:
    """Remove a peg from the book."""
    venue.book(order.instrument_id).remove(order)
    order.pegged_price = 0
    if not order.is_hidden:
        events.moved(order, stood_as=0)


def suspend_all(venue: Venue, events: Events, instrument: Instrument) -> None:
    """Suspend all pegs of an instrument, when continuous trading ends."""
    pegs = venue.pegs_of(instrument.instrument_id)
    for order in pegs.orders.values():
        if order.pegged_price:
            leave(venue, events, order)
    pegs.noted, pegs.next_id, pegs.is_due_again = (0, 0), 0, False
