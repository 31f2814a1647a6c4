"""A link, and the dormant orders of an instrument.

Called by every file that handles links or dormant orders. It contains only data.
"""

from typing import NamedTuple

import msgspec

from oms.messages.enums import Phase, TimeInForce
from oms.reference.order import Order


class Holds(NamedTuple):
    """What orders reserve of an account's cash, exposure and position."""

    cash: int = 0
    exposure: int = 0
    open_buy_qty: int = 0
    open_sell_qty: int = 0
    held_qty: int = 0

    def less(self, other: "Holds") -> "Holds":
        return Holds(*(mine - its for mine, its in zip(self, other, strict=True)))


class Link(msgspec.Struct):
    """Linked orders. A link lasts as long as one of its legs."""

    link_id: int
    account_id: int
    instrument_id: int
    reduces: bool
    protects: bool
    closes: bool  # The legs are on the other side than the entry.
    entry: Order | None  # None if there was none, or it has ended.
    legs: list[Order]
    correction: Holds = Holds()  # It is added to the legs' own holds (link_holds.py).
    # These two are 0 before rule version 10.
    opened: int = 0  # What the entry has filled, less its busts and the fills of the legs.
    entry_price: int = 0  # The price of the entry's last fill.


class LinkChange(msgspec.Struct):
    """What has happened to a link's orders since the link was last settled."""

    link: Link
    entry_lost: int = 0
    busted: int = 0  # The quantity of the entry's fills that was busted.
    traded: dict[int, int] = {}  # The fills of the legs, by their place in the link.
    is_entry_canceled: bool = False
    is_leg_canceled: bool = False
    is_by_owner: bool = False

    def note_loss(self, order: Order, qty: int, *, is_all: bool, is_by_owner: bool) -> None:
        """Note that `qty` of an order was canceled for another reason than its link."""
        if not order.link.is_leg:
            self.entry_lost += qty
            self.is_entry_canceled |= is_all
        elif is_all:
            self.is_leg_canceled = True
            self.is_by_owner |= is_by_owner

    def count_as_reduction(self) -> None:
        """Treat the order that has just ended as reduced, so that its end cancels no leg."""
        self.is_entry_canceled = self.is_leg_canceled = self.is_by_owner = False


class Dormant(msgspec.Struct):
    """An instrument's dormant orders by order_id, in order of acceptance, and its links."""

    legs: dict[int, Order] = {}
    for_open: dict[int, Order] = {}
    for_close: dict[int, Order] = {}
    links: dict[int, Link] = {}  # By link_id.
    released: dict[int, None] = {}  # The links whose entry has ended and whose legs still wait.

    def orders(self) -> list[Order]:
        return [*self.legs.values(), *self.for_open.values(), *self.for_close.values()]

    def list_of(self, time_in_force: int) -> dict[int, Order]:
        if time_in_force == TimeInForce.AT_THE_OPEN:
            return self.for_open
        return self.for_close if time_in_force == TimeInForce.AT_THE_CLOSE else self.legs

    def due_in(self, phase: int) -> Order | None:
        """The oldest order that waits for the call of this phase."""
        if phase in (Phase.PRE_OPEN, Phase.OPENING_AUCTION):
            return next(iter(self.for_open.values()), None)
        return next(iter(self.for_close.values()), None) if phase == Phase.CLOSING_AUCTION else None
