"""Keeps linked orders consistent: a fill or cancel of one reduces or cancels the others.

To *settle* a link is to apply those effects. Links are settled after each command, each step of an
uncross, each order that is triggered or released into the book, each repriced pegged order and each
cancel by the venue. At most one order of a link is in the book, so the others cannot trade in the
same step, and it is enough to settle the link afterwards. The decision table is in the manual
(docs/rules/linked-orders.md).
"""

from oms.messages.reasons import CancelReason
from oms.reference.checks import link_holds
from oms.reference.events.order_events import Events
from oms.reference.link import LinkChange
from oms.reference.order import Order
from oms.reference.state.state import Venue
from oms.reference.trading import removal


def settle(venue: Venue, events: Events) -> None:
    """Apply the pending fills and cancels of linked orders to the other orders of their groups.

    The groups are processed in the order of their first change.
    """
    changes = events.link_changes
    while changes:
        change = changes.pop(next(iter(changes)))
        _pass_on_losses(venue, events, change)
        _pass_on_fills(venue, events, change)
        link = change.link
        dormant = venue.instruments[link.instrument_id - 1].dormant
        link.legs = [leg for leg in link.legs if leg.leaves]
        if link.entry is not None and not link.legs:
            _cut(venue, events, link.entry, link.entry.leaves)
        if link.entry is not None and not link.entry.leaves:
            link.entry = None
            dormant.released[link.link_id] = None
        link_holds.correct(venue, link)
        if not link.legs:
            del dormant.links[link.link_id]
            dormant.released.pop(link.link_id, None)


def _pass_on_losses(venue: Venue, events: Events, change: LinkChange) -> None:
    """Propagate cancels and busts between a link's entry order and its legs.

    The legs are reduced or canceled if the entry order has lost quantity. An open entry order is
    canceled if one of its legs was canceled.
    """
    link, entry = change.link, change.link.entry
    if entry is not None and change.is_leg_canceled and entry.leaves:
        change.note_loss(entry, entry.leaves, is_all=True, is_by_owner=False)
        _cut(venue, events, entry, entry.leaves)
    is_dropped = entry is not None and change.entry_lost > 0 and not entry.leaves
    if venue.has_rules_10:
        is_dropped = change.is_entry_canceled
        link.opened += (change.traded.get(0, 0) if entry else 0) - change.busted
    is_ended = change.is_by_owner or (not link.protects and (is_dropped or change.is_leg_canceled))
    for leg in link.legs:
        _cut(venue, events, leg, leg.leaves if is_ended else _excess(venue, change, leg))


def _excess(venue: Venue, change: LinkChange, leg: Order) -> int:
    """Return how much of a leg must be canceled because its entry order has lost quantity.

    This is the quantity by which the leg exceeds what the entry order has filled or can still fill.
    """
    link = change.link
    if not venue.has_rules_10:
        return change.entry_lost + change.busted
    most = link.opened + (link.entry.leaves if link.entry else 0)
    excess = max(leg.leaves - most, 0)
    if link.closes or change.is_entry_canceled or (link.entry and most == 0):
        return excess
    # A leg on the same side as the entry order may be larger than that order, so it is reduced by
    # no more than the entry order has lost.
    return min(excess, change.entry_lost)


def _pass_on_fills(venue: Venue, events: Events, change: LinkChange) -> None:
    """Reduce each leg of a link by what the other leg has traded, or cancel it.

    The leg is reduced if the link has the policy REDUCES, and is otherwise canceled by any such
    fill.
    """
    link = change.link
    if venue.has_rules_10:
        closed = sum(change.traded.get(leg.link.place, 0) for leg in link.legs)
        link.opened = max(link.opened - closed, 0)
    for leg in link.legs:
        others = [other.link.place for other in link.legs if other is not leg]
        by_other = sum(change.traded.get(place, 0) for place in others)
        if by_other:
            _cut(venue, events, leg, by_other if link.reduces else leg.leaves)


def cancel_other_leg(venue: Venue, events: Events, triggered: Order) -> None:
    """Cancel the other leg of linked orders, before a triggered stop leg enters the book."""
    for leg in events.change_of(venue.link_of(triggered)).link.legs:
        if leg is not triggered:
            _cut(venue, events, leg, leg.leaves)


def _cut(venue: Venue, events: Events, order: Order, most: int) -> None:
    """Cancel up to `most` shares of a linked order. The rest keeps its time priority."""
    qty = min(most, order.leaves)
    if qty == 0:
        return
    before = events.top(order.instrument_id)
    if qty == order.leaves:
        removal.remove(venue, order)
        removal.cancel_rest(events, order, CancelReason.LINKED, None)
        venue.free_slot(order)
    else:
        removal.shorten(venue, order, qty)
        events.canceled(order, qty, CancelReason.LINKED, None)
    events.book_top_if_changed(order.instrument_id, before)
