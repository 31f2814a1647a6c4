"""The invariants of linked orders, which the comparison checks after every log entry.

The quantities are followed through the events alone, as the owner of a link sees them. The holds
and the book are read from the reference engine's state.
"""

from collections import Counter
from dataclasses import dataclass, field

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventKind, Side
from oms.messages.event_records import unpack_event
from oms.messages.links import membership_at
from oms.messages.reasons import CancelReason, RejectReason, RestatedReason
from oms.reference.order import STOP_TYPES

_K = EventKind
_OF_ORDERS = frozenset(
    (_K.ORDER_ACCEPTED, _K.ORDER_REPLACED, _K.ORDER_CANCELED, _K.ORDER_EXECUTED, _K.ORDER_RESTATED)
)
_LATE_REASONS = (
    0,
    RejectReason.ENTRY_OFF,
    RejectReason.RESTRICTED,
    RejectReason.DAY_LIMIT,
    RejectReason.CLOSE_ONLY,
    RejectReason.PRICE_COLLAR,
    RejectReason.VALUE_ABOVE_MAX,
    RejectReason.EXPOSURE_LIMIT,
)


@dataclass
class Member:
    is_leg: bool
    is_stop: bool
    is_buy: bool
    qty: int
    leaves: int
    filled: int = 0


@dataclass
class Story:
    """A link, as its owner sees it."""

    members: list[Member] = field(default_factory=list)
    quantity: int = 0  # The most that the legs may still fill together.
    owned: int = 0  # What the entry has filled, less what the legs have filled.
    is_bracket: bool = False  # The legs close the entry, and all quantities are the same.
    must_protect: bool = False  # Nobody has canceled or reduced its stop leg.
    is_split: bool = False

    @property
    def legs(self):
        return [member for member in self.members if member.is_leg]


class LinkInvariants:
    def __init__(self, counts):
        self._stories = {}
        self._entry_fills = {}  # The stories by the match ID and side of their entries' fills.
        self._counts = counts

    def check(self, events, venue):
        for offset in range(0, len(events), EVENT_BYTES):
            if events[offset] == _K.TRADE_BUSTED:
                self._busted(unpack_event(events, offset))
            elif events[offset] in _OF_ORDERS and (link := membership_at(events, offset)).link_id:
                self._read(link, unpack_event(events, offset))
        for link_id, story in list(self._stories.items()):
            self._check_story(story)
            if not any(member.leaves for member in story.members):
                del self._stories[link_id]
        if self._stories:
            _check_state(venue, self._stories)

    def _read(self, link, event):
        story = self._stories.setdefault(link.link_id, Story())
        if event.kind == _K.ORDER_ACCEPTED:
            self._accepted(story, link, event)
            return
        member = story.members[link.place]
        if event.kind == _K.ORDER_EXECUTED:
            self._executed(story, link, event)
        elif event.kind == _K.ORDER_RESTATED and event.reason == RestatedReason.SPLIT:
            story.is_split, story.is_bracket = True, False
        elif event.kind == _K.ORDER_CANCELED:
            assert event.reject_reason in _LATE_REASONS, "a linked order lacks what was reserved"
            is_ended = event.reason == CancelReason.USER and not event.leaves_qty
            is_cut = member.is_stop and event.reason != CancelReason.LINKED
            story.must_protect &= not (member.is_leg and (is_ended or is_cut))
        elif event.kind == _K.ORDER_REPLACED:
            is_cut = (member.is_stop and event.leaves_qty < member.leaves) or not event.leaves_qty
            story.must_protect &= not (member.is_leg and is_cut)
        member.leaves = event.leaves_qty

    def _accepted(self, story, link, event):
        assert link.place == len(story.members), "the orders are accepted in order"
        assert event.order_id == link.link_id + link.place, "the order IDs are consecutive"
        is_stop, is_buy = event.ord_type in STOP_TYPES, event.side == Side.BUY
        story.members.append(Member(link.is_leg, is_stop, is_buy, event.qty, event.leaves_qty))
        if link.is_leg:  # An earlier leg may already have traded.
            filled = sum(leg.filled for leg in story.legs)
            story.quantity = max(leg.qty for leg in story.legs) - filled
        if len(story.members) == link.size:
            self._counts["links accepted"] += 1
            first, second = story.members[:2]
            closes = link.has_entry and first.is_buy != second.is_buy
            story.is_bracket = closes and len({member.qty for member in story.members}) == 1
            story.must_protect = link.reduces and link.protects

    def _executed(self, story, link, event):
        member, entry = story.members[link.place], story.members[0]
        self._counts[f"fills of a link's {link.role.lower()}"] += 1
        member.filled += event.qty
        if not member.is_leg:
            story.owned += event.qty
            self._entry_fills[event.match_id, event.side] = story
            return
        story.quantity -= event.qty
        story.owned -= event.qty
        assert story.is_split or story.quantity >= 0, "the legs have filled more than the link"
        assert not story.is_bracket or story.owned >= 0, "more was closed than was opened"
        assert link.reduces or sum(leg.filled > 0 for leg in story.legs) == 1, "both legs traded"
        assert entry.is_leg or not entry.leaves, "a leg has traded before its entry has ended"

    def _busted(self, event):
        story = self._entry_fills.pop((event.match_id, event.side), None)
        if story is not None:
            story.is_bracket &= story.owned >= event.qty
            story.owned -= event.qty

    def _check_story(self, story):
        first = story.members[0]
        to_come = 0 if first.is_leg else first.leaves
        assert not to_come or any(leg.leaves for leg in story.legs), "an entry has no legs"
        stops = [leg.leaves for leg in story.legs if leg.is_stop]
        if story.is_bracket and story.must_protect and stops:
            assert max(stops) - to_come == story.owned, "the stop leg is not the open position"
            self._counts["positions protected by a bracket"] += story.owned > 0


def _check_state(venue, stories):
    in_book = Counter(order.link_id for book in venue.books for order in book.orders())
    del in_book[0]
    assert max(in_book.values(), default=0) <= 1, "two orders of a link are in the book"
    assert len(venue.live) <= venue.capacities.orders_max
    links = {key: link for one in venue.instruments for key, link in one.dormant.links.items()}
    assert links.keys() == stories.keys(), "the events and the engine know different links"
    for link in links.values():
        if len({(leg.side, leg.leaves) for leg in link.legs}) == 1:
            values = [leg.counted_price() * leg.leaves for leg in link.legs]
            assert sum(values) + link.correction.exposure == max(values), "not the larger leg"
            offered = sum(leg.leaves for leg in link.legs if leg.side == Side.SELL)
            assert offered + link.correction.held_qty <= link.legs[0].leaves, "shares held twice"
