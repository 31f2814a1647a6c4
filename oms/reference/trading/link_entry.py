"""Accepts the orders of a link (a group of linked orders), all or none.

The engine calls this module for NEW_LINK, and so does named_links.py. Each order gets its own
response, in the order of the request. The orders get consecutive order IDs, and the first is the
link's ID. An entry order trades as soon as it is accepted, so its fills can precede the acceptance
of its legs.
"""

from collections.abc import Callable, Sequence
from itertools import pairwise

from oms.messages.enums import EventKind, Side
from oms.messages.event_records import Figures
from oms.messages.links import HAS_ENTRY, PROTECTS, REDUCES, link_bits
from oms.messages.reasons import RejectReason
from oms.reference.checks import duplicates, link_checks, numbering, stop_terms
from oms.reference.checks.link_checks import LinkRefusal
from oms.reference.client_order_ids import NO_NAME, NewName
from oms.reference.events.order_events import Events
from oms.reference.link import Link
from oms.reference.order import Order
from oms.reference.records import OrderRecord
from oms.reference.state.state import Session, Venue
from oms.reference.trading import matcher

# A callback that is called with a linked order's index just before that order's acceptance or
# rejection is written.
BeforeAnswer = Callable[[int], None]


def new_link(venue: Venue, events: Events, session: Session, records: list[OrderRecord]) -> None:
    """Apply a NEW_LINK without client order ids."""
    numbers = [session.last_user_ref_num, *(record.user_ref_num for record in records)]
    if any(later <= earlier for earlier, later in pairwise(numbers)):
        events.answer(EventKind.COMMAND_IGNORED, session)
        return
    enter(venue, events, session, records, [NO_NAME] * len(records), lambda _place: None)


def enter(
    venue: Venue, events: Events, session: Session, records: list[OrderRecord],
    names: Sequence[NewName], before_answer: BeforeAnswer,
) -> LinkRefusal | None:  # fmt: skip
    """Check a group of linked orders, and accept all of them or reject all of them.

    The orders' UserRefNums must be new. Returns the rejection, or None if they are accepted.
    """
    for record in records:
        numbering.use(venue, session, record.user_ref_num)
    has_entry = bool(records[-1].policy & HAS_ENTRY)
    orders = link_checks.check_link(venue, session, records, has_entry=has_entry)
    if isinstance(orders, LinkRefusal):
        reject(events, records, orders, before_answer)
        return orders
    if venue.has_rules_10:
        duplicates.remember(venue, records)
    events.change_of(_add_link(venue, orders, records[-1].policy))
    for place, (order, record) in enumerate(zip(orders, records, strict=True)):
        terms = stop_terms.own(order) if order.is_waiting() else None
        order.price = record.price
        if venue.has_rules_10 and order.is_dormant and order.trail:
            order.given_stop = record.stop_price
        before_answer(place)
        matcher.accept(venue, events, order, record, names[place], terms)
    return None


def reject(
    events: Events, records: list[OrderRecord], refused: LinkRefusal, before_answer: BeforeAnswer
) -> None:
    """Reject all orders of a group of linked orders.

    The order that failed gets its own reason. The others get LINK_REFUSED, with that order's number
    and reason as figures.
    """
    for place, record in enumerate(records):
        reason, figures = refused.refusal.reason, Figures(*refused.refusal[1:])
        if place != refused.place:
            reason, figures = RejectReason.LINK_REFUSED, Figures(refused.place + 1, reason, 0)
        before_answer(place)
        events.order_rejected(record, reason, figures=figures, link_bits=bits_at(records, place))


def bits_at(records: list[OrderRecord], place: int) -> int:
    return link_bits(records[-1].policy, place=place, size=len(records))


def _add_link(venue: Venue, orders: list[Order], policy: int) -> Link:
    first, has_entry = orders[0], bool(policy & HAS_ENTRY)
    link = Link(
        venue.numbers.next_order_id, first.account_id, first.instrument_id,
        reduces=bool(policy & REDUCES), protects=bool(policy & PROTECTS),
        closes=has_entry and (first.side == Side.BUY) != (orders[1].side == Side.BUY),
        entry=first if has_entry else None, legs=orders[has_entry:],
    )  # fmt: skip
    venue.instruments[first.instrument_id - 1].dormant.links[link.link_id] = link
    for place, order in enumerate(orders):
        order.order_id, order.link_id = venue.numbers.take_order_id(), link.link_id
        order.link_bits = link_bits(policy, place=place, size=len(orders))
        order.is_dormant = has_entry and place > 0
    return link
