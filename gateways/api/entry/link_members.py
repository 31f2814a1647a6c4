"""Lists the orders of a request for a link, and gives each of them a client order ID.

Called by the routes and by gRPC's Trade stream. This module is pure. An order without an ID gets
one that is derived from the link's first ID, so that every gateway builds the same command when
the request is repeated.
"""

from base64 import urlsafe_b64encode
from collections.abc import Callable, Sequence
from dataclasses import replace
from hashlib import blake2b
from typing import Final, NamedTuple

from oms.gateways.api import translate
from oms.gateways.api.names import Names
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema import fields
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.messages.commands import LinkName, NewLink, NewOrder
from oms.messages.links import link_policy

_NAME_BYTES: Final = 18


class Member(NamedTuple):
    """One order of a request for a link."""

    order: c.LinkedOrder
    name: str  # The client order ID.
    path: str  # Where the request has the order, such as "legs[1]"; empty for the whole body.
    is_price: bool = False  # The request has only a price at `path`, as in the short form.

    def blame(self, refusal: Refusal) -> Refusal:
        """Make a refusal of this order name the part of the request that contains the order."""
        if not self.path:
            return refusal
        pointer = "/" + self.path.replace("[", "/").replace("]", "")
        faults = [
            c.Fault(pointer if self.is_price else pointer + fault.pointer, fault.detail)
            for fault in refusal.errors
        ]
        errors = tuple(faults) or (c.Fault(pointer, refusal.detail),)
        return replace(refusal, detail=f"{self.path}: {refusal.detail}", errors=errors)


class LinkRequest(NamedTuple):
    """A request for a link, in either of its two forms."""

    members: list[Member]
    policy: int
    within_ms: int

    def orders(self, names: Names, account_id: Callable[[str | None], int]) -> list[NewOrder]:
        """Translate the orders. `account_id` looks up an account's name. Raises: Refusal."""
        orders = []
        for member in self.members:
            order = member.order
            try:
                orders.append(translate.new_order(order, account_id(order.account), names))
            except Refusal as refusal:
                raise member.blame(refusal) from None
        return orders

    def command(self, orders: Sequence[NewOrder], log_ns: Callable[[], int]) -> NewLink:
        """The command for the translated orders, still without its session and its deadline."""
        names = tuple(
            LinkName(
                member.name.encode(),
                translate.entry_echo(order, member.name, member.order.note, log_ns),
            )
            for member, order in zip(self.members, orders, strict=True)
        )
        return NewLink(0, 0, 0, 0, self.policy, tuple(orders), names)


def of_link(link: c.LinkEntry, default_id: Callable[[], str] = str) -> LinkRequest:
    """Read the long form. `default_id` is called if no order has an ID. Raises: Refusal."""
    if link.entry is None and len(link.legs) == 1:
        raise wrong_field("legs", "must contain two orders if the link has no entry")
    orders = {} if link.entry is None else {"entry": link.entry}
    orders |= {f"legs[{index}]": leg for index, leg in enumerate(link.legs)}
    given = [order.client_order_id for order in orders.values() if order.client_order_id]
    first_name = given[0] if given else default_id()
    members: list[Member] = []
    for place, (path, order) in enumerate(orders.items()):
        member = Member(order, order.client_order_id or _derived_name(first_name, place), path)
        if any(member.name == other.name for other in members):
            detail = "must differ from the IDs of the link's other orders"
            raise member.blame(wrong_field("client_order_id", detail))
        members.append(member)
    has_entry = link.entry is not None
    policy = link_policy(has_entry=has_entry, reduces=link.reduces, protects=link.protects)
    return LinkRequest(members, policy, link.enter_within_ms)


def of_order(entry: c.OrderEntry, name: str) -> LinkRequest | None:
    """Read the short form of the order with the ID `name`. Returns None for an order by itself.

    The legs are GTC orders, because the position that they protect outlasts the entry.
    """
    if entry.take_profit is None and entry.stop_loss is None:
        return None
    members = [Member(entry, name, "")]

    def add_leg(
        path: str, ord_type: fields.OrdType, price: str | None, stop_price: str | None
    ) -> None:
        leg = c.LinkedOrder(
            symbol=entry.symbol, side="SELL" if entry.side == "BUY" else "BUY",
            order_qty=entry.order_qty, ord_type=ord_type, price=price, stop_price=stop_price,
            time_in_force="GTC", account=entry.account, self_trade=entry.self_trade,
        )  # fmt: skip
        members.append(Member(leg, _derived_name(name, len(members)), path, is_price=True))

    if entry.take_profit is not None:
        add_leg("take_profit", "LIMIT", entry.take_profit, None)
    if entry.stop_loss is not None:
        add_leg("stop_loss", "STOP", None, entry.stop_loss)
    return LinkRequest(members, link_policy(has_entry=True), entry.enter_within_ms)


def _derived_name(first_name: str, place: int) -> str:
    """The ID of an order that has none. It must never change, or a repeat would be rejected."""
    digest = blake2b(f"{place} {first_name}".encode(), digest_size=_NAME_BYTES).digest()
    return "made-" + urlsafe_b64encode(digest).decode()
