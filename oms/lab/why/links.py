"""The parts of an order's explanation that concern its link, and why it is dormant. Pure.

Called by `explain.py`, which passes the events of each log entry of the order's life.
"""

from collections.abc import Callable, Iterator
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.client.orders import cancel_text
from oms.messages.enums import EventKind, Side, TimeInForce
from oms.messages.event_records import Event, unpack_event
from oms.messages.links import Membership, membership_at
from oms.messages.order import BUSTED, CANCELED, ENTERS, EXECUTED, REPLACED, RESTATED, OrderState
from oms.messages.reasons import CancelReason, RejectReason, RestatedReason
from oms.venue.history.amount_texts import AmountTexts

_REJECTED: Final = int(EventKind.ORDER_REJECTED)
_CHANGES: Final = ENTERS | {EXECUTED, CANCELED, RESTATED}
_AUCTIONS: Final[dict[int, str]] = {
    TimeInForce.AT_THE_OPEN: "opening",
    TimeInForce.AT_THE_CLOSE: "closing",
}


def membership_text(link: Membership) -> str:
    """For example "a leg of link 7"."""
    role = "a leg" if link.is_leg else "the entry"
    return f"{role} of link {link.link_id}" if link.link_id else f"{role} of a link"


def dormancy_text(order: OrderState) -> str:
    if order.link.is_leg:
        return "dormant until the link's entry has ended and trading is continuous"
    return f"dormant until the {_AUCTIONS[order.time_in_force]} auction begins"


def release_text(order: OrderState) -> str:
    if order.link.is_leg:
        return "released, because the link's entry has ended"
    return f"released for the {_AUCTIONS[order.time_in_force]} auction"


def cause_of_rejection(events: bytes, offset: int, texts: AmountTexts) -> str:
    """The reason and figures of the order for which the link at `offset` was rejected."""
    own = membership_at(events, offset)
    rejections = [at for at in range(0, len(events), EVENT_BYTES) if events[at] == _REJECTED]
    first = max(rejections.index(offset) - own.place, 0)
    for at in rejections[first : first + own.size]:
        if unpack_event(events, at).reason != RejectReason.LINK_REFUSED:
            return texts.rejection(events, at)
    return ""


class OtherOrders:
    """Follows the other orders of a link, to name the one that has caused a LINKED cancel."""

    def __init__(self, order: OrderState, quantity_text: Callable[[int], str]) -> None:
        self.numbers: set[int] = set()  # their UserRefNums
        self.order_ids: set[int] = set()
        self._link = order.link
        self._account_id, self._is_buy = order.account_id, order.side == Side.BUY
        self._quantity_text = quantity_text
        self._cause = ""  # the latest event that can cancel or reduce the order

    def note(self, events: bytes, offset: int) -> None:
        """Note any event of the log, in order."""
        if events[offset] == BUSTED:
            self._note_bust(unpack_event(events, offset))
        elif (other := self._other_at(events, offset)) is not None:
            event = unpack_event(events, offset)
            self.numbers.add(event.user_ref_num)
            self.order_ids.add(event.order_id)
            if text := self._effect(event):
                self._cause = f"{_name(other, event)} {text}"

    def cause_of_cancel(self, events: bytes, offset: int) -> str:
        """The cause of the order's own cancel at `offset`.

        A triggered stop leg cancels the other leg first, so only that cause follows the cancel.
        """
        if unpack_event(events, offset).leaves_qty and not self._cause:
            # Only a leg that is larger than its entry is reduced before anything else happens.
            # The entry is the link's first order, so it was accepted with the link's ID.
            return f"the entry, order {self._link.link_id}, opens less than the leg would close"
        if not unpack_event(events, offset).leaves_qty:
            other, event = next(self._others_after(events, offset), (None, None))
            if other is not None and event is not None and _is_trigger(event):
                return f"{_name(other, event)} was triggered"
        return self._cause

    def _note_bust(self, event: Event) -> None:
        """The bust of an order that has ended names no link. If a cancel follows the bust without
        another cause in between, the busted order was the entry.
        """
        if event.account_id == self._account_id and (event.side == Side.BUY) != self._is_buy:
            qty = self._quantity_text(event.qty)
            self._cause = f"the entry, order {event.order_id}, had a fill of {qty} busted"

    def _others_after(self, events: bytes, offset: int) -> Iterator[tuple[Membership, Event]]:
        for at in range(offset, len(events), EVENT_BYTES):
            if (other := self._other_at(events, at)) is not None:
                yield other, unpack_event(events, at)

    def _other_at(self, events: bytes, offset: int) -> Membership | None:
        if not self._link.link_id or events[offset] not in _CHANGES:
            return None
        link = membership_at(events, offset)
        return link if link.link_id == self._link.link_id and link != self._link else None

    def _effect(self, event: Event) -> str:
        if event.kind == EXECUTED:
            return "was partly filled" if event.leaves_qty else "was filled"
        if event.kind == REPLACED:
            return f"was replaced, with {self._quantity_text(event.qty)} open"
        if event.kind != CANCELED or event.reason == CancelReason.LINKED:
            return ""
        why = (
            "on request" if event.reason == CancelReason.USER else f"({cancel_text(event.reason)})"
        )
        if event.reject_reason:
            why = f"by the venue ({RejectReason(event.reject_reason).name})"
        return f"was {'reduced' if event.leaves_qty else 'canceled'} {why}"


def _is_trigger(event: Event) -> bool:
    return event.kind == RESTATED and event.reason == RestatedReason.ELECTED


def _name(link: Membership, event: Event) -> str:
    return f"the {link.role.lower()}, order {event.order_id},"
