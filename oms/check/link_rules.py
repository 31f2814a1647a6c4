"""Checks linked orders in the events of a log, whatever protocol entered them.

Called by the witness, which also proves that the clients received exactly these events. A link is
accepted whole or not at all, and its legs together never fill more than the larger of them.
"""

from collections.abc import Collection
from typing import Final

import msgspec

from oms.bounds import EVENT_BYTES
from oms.check.verdict import Kind, Verdict
from oms.messages.enums import EventKind
from oms.messages.event_records import pick
from oms.messages.links import Membership, membership_at
from oms.messages.reasons import RestatedReason

_ACCEPTED: Final = int(EventKind.ORDER_ACCEPTED)
_EXECUTED: Final = int(EventKind.ORDER_EXECUTED)
_RESTATED: Final = int(EventKind.ORDER_RESTATED)
_CHANGES: Final = frozenset(
    (_ACCEPTED, _EXECUTED, _RESTATED, int(EventKind.ORDER_REPLACED), int(EventKind.ORDER_CANCELED))
)
_FIELDS: Final = pick("reason", "qty", "leaves_qty")


class _Link(msgspec.Struct):
    """A link with an open order."""

    size: int  # the number of its orders
    leaves: dict[int, int] = {}  # the open quantity by place
    legs: set[int] = set()  # their places
    room: int = 0  # the quantity that its legs may still fill


class LinkRules:
    """The open links during one pass over a log."""

    def __init__(self, verdict: Verdict) -> None:
        self._verdict = verdict
        self._links: dict[int, _Link] = {}

    def hear(self, events: bytes) -> None:
        """Check the events of one log entry."""
        touched: dict[int, None] = {}
        for offset in range(0, len(events), EVENT_BYTES):
            if events[offset] in _CHANGES and (member := membership_at(events, offset)).link_id:
                self._take(events, offset, member)
                touched[member.link_id] = None
        for link_id in touched:
            link = self._links[link_id]
            if len(link.leaves) != link.size:
                text = f"link {link_id} has {len(link.leaves)} of its {link.size} orders"
                self._verdict.note(Kind.IMPOSSIBLE, text)
                link.size = len(link.leaves)
            if not any(link.leaves.values()):
                del self._links[link_id]

    def _take(self, events: bytes, offset: int, member: Membership) -> None:
        kind, link = events[offset], self._links.get(member.link_id)
        reason, qty, leaves_qty = _FIELDS.unpack_from(events, offset)
        if link is None:
            link = self._links[member.link_id] = _Link(member.size)
            self._verdict.links += 1
        link.leaves[member.place] = leaves_qty
        if not member.is_leg:
            return
        link.legs.add(member.place)
        if kind == _ACCEPTED:
            link.room = max(link.room, qty)
        elif kind == _RESTATED and reason == RestatedReason.SPLIT:
            link.room = max(link.leaves[place] for place in link.legs)
        elif kind == _EXECUTED:
            link.room -= qty
            if link.room < 0:
                text = f"the legs of link {member.link_id} filled {-link.room} too much"
                self._verdict.note(Kind.IMPOSSIBLE, text)


def contradiction(sent_as_linked: Collection[bool], events: bytes, offset: int) -> str:
    """Describe an acceptance that has lost or gained a link. The text is empty if it is right.

    `sent_as_linked` tells for each request with the order's name whether it was part of a link.
    """
    is_linked = bool(membership_at(events, offset).bits)
    if not sent_as_linked or is_linked in sent_as_linked:
        return ""
    if is_linked:
        return "was sent by itself, but accepted as part of a link"
    return "was sent as part of a link, but accepted by itself"
