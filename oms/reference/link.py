"""Defines a group of linked orders (a link), and an instrument's dormant orders.

A dormant order waits outside the book for its auction or for its link's entry order. Every module
that handles links or dormant orders imports this one, which contains only data.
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

    def less(self, other: Holds) -> Holds:
        return Holds(*(mine - its for mine, its in zip(self, other, strict=True)))


class Link(msgspec.Struct):
    """A group of linked orders: an optional entry order, and legs such as a stop-loss.

    The group exists as long as one of its legs is open.
    """

    link_id: int
    account_id: int
    instrument_id: int
    reduces: bool
    protects: bool
    closes: bool  # Whether the legs are on the opposite side to the entry order.
    entry: Order | None  # The entry order, or None if the link had none or it is no longer open.
    legs: list[Order]
    # An adjustment that is added to the sum of the legs' own holds (link_holds.py).
    correction: Holds = Holds()
    # `opened` and `entry_price` are 0 before rule version 10.
    # The entry order's filled quantity, less its busted fills and the fills of the legs.
    opened: int = 0
    entry_price: int = 0  # The price of the entry order's last fill.


class LinkChange(msgspec.Struct):
    """The fills, cancels and busts of a group of linked orders that its legs do not reflect yet."""

    link: Link
    entry_lost: int = 0
    busted: int = 0  # The quantity of the entry order's fills that was busted.
    traded: dict[int, int] = {}  # The filled quantity of each leg, by the leg's index in the link.
    is_entry_canceled: bool = False
    is_leg_canceled: bool = False
    is_by_owner: bool = False

    def note_loss(self, order: Order, qty: int, *, is_all: bool, is_by_owner: bool) -> None:
        """Record that `qty` of a linked order was canceled, other than by the link itself.

        `is_all` is true if nothing of the order is left.
        """
        if not order.link.is_leg:
            self.entry_lost += qty
            self.is_entry_canceled |= is_all
        elif is_all:
            self.is_leg_canceled = True
            self.is_by_owner |= is_by_owner

    def count_as_reduction(self) -> None:
        """Treat the linked order that has just been canceled as reduced, so that no leg is
        canceled.
        """
        self.is_entry_canceled = self.is_leg_canceled = self.is_by_owner = False


class Dormant(msgspec.Struct):
    """An instrument's links, and its orders that wait outside the book (dormant orders).

    A dormant order waits for its entry order or for an auction. The orders are keyed by order ID,
    in order of acceptance.
    """

    legs: dict[int, Order] = {}
    for_open: dict[int, Order] = {}
    for_close: dict[int, Order] = {}
    links: dict[int, Link] = {}  # By link_id.
    # The IDs of the links whose entry order has ended and whose legs have yet to enter the book.
    released: dict[int, None] = {}

    def orders(self) -> list[Order]:
        return [*self.legs.values(), *self.for_open.values(), *self.for_close.values()]

    def list_of(self, time_in_force: int) -> dict[int, Order]:
        if time_in_force == TimeInForce.AT_THE_OPEN:
            return self.for_open
        return self.for_close if time_in_force == TimeInForce.AT_THE_CLOSE else self.legs

    def due_in(self, phase: int) -> Order | None:
        """Return the oldest order that waits for the auction of this trading phase, or None."""
        if phase in (Phase.PRE_OPEN, Phase.OPENING_AUCTION):
            return next(iter(self.for_open.values()), None)
        return next(iter(self.for_close.values()), None) if phase == Phase.CLOSING_AUCTION else None
