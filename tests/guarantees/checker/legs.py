"""Guarantee 2: a leg trades only after its entry, and never more than the entry has opened.

A leg on the entry's own side closes nothing. It may be larger than an entry that was filled in
full, and a bust of the entry's fill does not reduce it.
"""

from tests.guarantees.checker.record import Violation


def executed(_record, order, event):
    if order.entry is None or order.link.has_unrecorded_fills:
        return
    link = order.link
    room = link.unclosed + link.busted_of_legs
    if order.closes_entry:
        room -= link.busted_of_entry
    is_partial = order.entry.is_cut_short and not order.entry.is_reduced_away
    if not order.entry.filled:
        yield Violation("2: a leg trades although its entry has not", str(order))
    elif order.entry.leaves:
        yield Violation("2: a leg trades while its entry is open", str(order))
    elif event.qty > room and (order.closes_entry or is_partial):
        detail = f"{order} trades {event.qty}, and {room} were left"
        yield Violation("2: the legs trade more than their entry", detail)
