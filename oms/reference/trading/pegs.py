"""Moves pegs, one after the other, when a command has changed the best prices.

Called by the engine after each command. Promises: one entry examines at most WORK_STEPS_MAX of
them; no peg is moved in the middle of a command.

An instrument notes its best prices. If they differ from the noted ones, a *pass* is due: all pegs
are examined once, in the order of their order_ids. If prices change during a pass, another one
follows. So a peg moves at most once for each change; until it is examined it stays, and trades, at
its old price. late_checks.py has the checks that are repeated when it moves.
"""

from oms.reference.budget import Budget
from oms.reference.checks import peg_terms
from oms.reference.events.order_events import Events
from oms.reference.instrument import Instrument
from oms.reference.order import Order
from oms.reference.records import nothing_asked
from oms.reference.state import ledger
from oms.reference.state.state import Venue
from oms.reference.trading import matcher, peg_book, release


def follow(venue: Venue, events: Events, budget: Budget) -> bool:
    """Examine one peg, if one needs it and the entry has steps left. Returns whether it did."""
    instrument = next_due(venue)
    if instrument is None or budget.pegs == 0:
        return False
    budget.pegs -= 1
    pegs = venue.pegs_of(instrument.instrument_id)
    prices = peg_terms.best_prices(venue, instrument)
    if pegs.next_id == 0:
        pegs.next_id = next(iter(pegs.orders))
        pegs.is_due_again = False
    elif prices != pegs.noted:
        pegs.is_due_again = True
    pegs.noted = prices
    order = pegs.orders[pegs.next_id]
    pegs.next_id = pegs.behind(order.order_id)
    price = peg_terms.price_of(venue, order)
    if price == order.pegged_price:
        return True
    if price:
        before = events.top(order.instrument_id)
        release.check_again(venue, events, order, price)
        events.book_top_if_changed(order.instrument_id, before)
    if order.leaves:
        _move(venue, events, order)
    return True


def next_due(venue: Venue) -> Instrument | None:
    """The first instrument whose pegs need a pass."""
    for place, pegs in enumerate(venue.pegs):
        if pegs.orders and (
            pegs.next_id
            or pegs.is_due_again
            or pegs.noted != peg_terms.best_prices(venue, venue.instruments[place])
        ):
            return venue.instruments[place]
    return None


def _move(venue: Venue, events: Events, order: Order) -> None:
    """Move a peg to its new price as if it entered there."""
    book = venue.book(order.instrument_id)
    before = events.top(order.instrument_id)
    stood_as = _leave(venue, events, order) if order.pegged_price else 0
    ledger.release_order(venue, order)
    record = nothing_asked(self_trade=order.self_trade)
    matcher.match_peg(venue, events, order, record)
    if order.leaves == 0:
        venue.unlink(order)
        venue.free_slot(order)
    else:
        ledger.hold_order(venue, order)
        if order.pegged_price:
            book.add(order)
            peg_book.publish_place(venue, events, order, stood_as=stood_as)
    matcher.pause_if_stopped(venue, events, order)
    events.book_top_if_changed(order.instrument_id, before)


def _leave(venue: Venue, events: Events, order: Order) -> int:
    """Remove a peg from its price. If it moves straight to another one, only that is published:
    then its public number is returned.
    """
    book = venue.book(order.instrument_id)
    price = peg_terms.price_of(venue, order)
    if order.is_hidden or price == 0 or book.first_opposite(order.side, price) is not None:
        peg_book.leave(venue, events, order)
        return 0
    book.remove(order)
    order.pegged_price = 0
    return order.public_id
