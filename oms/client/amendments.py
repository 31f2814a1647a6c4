"""Derives the terms of a replace that changes only what the caller has named.

Called by `drafts.py`. Pure. The replace marks the other fields as unchanged, so the venue takes
them from the order. It also repeats their known values, which the pending replacement shows.
"""

from collections.abc import Mapping
from typing import Final, TypedDict

from msgspec.structs import replace

from oms.client.orders import Order
from oms.client.prices import Price
from oms.client.quantities import Quantity
from oms.client.term_fields import with_present_stop, without_stop
from oms.client.terms import NO_TERMS, Terms
from oms.messages.enums import Policy
from oms.wire.appendage import Tag

_OF_STOPS: Final = ("stop_price", "trail", "trail_percent")
# These attributes are part of the order's type, which no replace can change.
_OF_TYPE: Final = ("peg", "is_stop_on_best", "is_if_touched")
_DROPPABLE: Final = {
    "display_qty": 0, "is_hidden": False, "is_post_only": False, "lives_s": 0, "peg_offset": 0,
    "self_trade": '"*"',
}  # fmt: skip
_SAME: Final = {
    "qty": int(Policy.SAME_QUANTITY),
    "price": int(Policy.SAME_PRICE),
    "lives_s": int(Policy.SAME_LIFETIME),
    "is_hidden": int(Policy.SAME_DISPLAY),
    "is_post_only": int(Policy.SAME_POST_ONLY),
    "self_trade": int(Policy.SAME_SELF_TRADE),
    "display_qty": int(Policy.SAME_PEAK_AND_OFFSET),
    "peg_offset": int(Policy.SAME_PEAK_AND_OFFSET),
}
_ALL_SAME: Final = sum(set(_SAME.values()))


class Changes(TypedDict, total=False):
    """The attributes of `Terms` that a replace can change."""

    stop_price: Price
    trail: Price
    trail_percent: str
    peg_offset: Price
    display_qty: Quantity
    is_hidden: bool
    is_post_only: bool
    lives_s: int
    self_trade: str


def changes_in(order: Order, terms: Terms) -> dict[str, object]:
    """Return what the terms of `replace` change. Raises: ValueError if they lack an attribute."""
    former, name = order.terms, f"order {order.urn}"
    terms = (without_stop if order.is_triggered else with_present_stop)(terms, former)
    for term in _OF_TYPE:
        if (value := getattr(terms, term)) and str(value).lower() != str(
            getattr(former, term)
        ).lower():
            raise ValueError(
                f"{name} does not have {term}={value!r}; to change its type, cancel it and enter a"
                " new order"
            )
    if terms.min_qty not in (0, former.min_qty):
        raise ValueError("a replace cannot set min_qty, which applies only on entry")
    if former.peg:  # A peg is hidden unless it has `is_peg_shown`.
        if former.is_peg_shown and not (terms.is_peg_shown or terms.is_hidden):
            raise _lacks("is_peg_shown", name, "is_hidden=True")
        former = replace(former, is_hidden=False)
    for term, removal in _DROPPABLE.items():
        is_set = getattr(former, term) or (term == "lives_s" and order._outlives_day)
        if is_set and not getattr(terms, term):
            raise _lacks(term, name, f"{term}={removal}")
    named = {term: value for term in Changes.__annotations__ if (value := getattr(terms, term))}
    return named | {"is_hidden": False} if former.peg and terms.is_peg_shown else named


def _lacks(term: str, order_name: str, removal: str) -> ValueError:
    return ValueError(
        f"the terms lack the {term} of {order_name}; to keep it, pass only what changes to"
        f" amend, and to remove it, call amend(order, {removal})"
    )


def unchanged_fields(
    order: Order, qty: int | None, price: Price | None, changes: Mapping[str, object]
) -> int:
    """The policy bits of the fields that the venue is to take from the order."""
    bits = _ALL_SAME
    for name in changes:
        bits &= ~_SAME.get(name, 0)
    if qty is not None:
        bits &= ~_SAME["qty"]
    if price is not None:
        bits &= ~_SAME["price"]
    return bits & ~_SAME["display_qty"] if order._has_lost_display else bits


def unnamed_stop_tags(changes: Mapping[str, object]) -> list[Tag]:
    """The optional fields that must be 0, so that a stop order keeps its present value."""
    tags = [] if "stop_price" in changes else [Tag.STOP_PRICE]
    if "trail" not in changes and "trail_percent" not in changes:
        tags += (Tag.STOP_TRAIL, Tag.STOP_TRAIL_RATIO)
    return tags


def check_trailing_limit(order: Order, price: Price | None, changes: Mapping[str, object]) -> None:
    """Both prices of a trailing stop-limit order move without a message to the client."""
    may_have_limit = order._has_stop_limit is not False
    is_trailing = order.terms.is_trailing and not order.is_triggered
    if is_trailing and may_have_limit and (price is not None) != ("stop_price" in changes):
        raise ValueError(
            f"name both price and stop_price to move order {order.urn}, because the limit of a"
            " trailing stop follows the market"
        )


def amended_qty(order: Order, qty: int | None) -> int:
    if qty is None and order._cancel_numbers and not order._is_leaving:
        raise ValueError(
            f"a reduction of order {order.urn} is pending; pass qty, or call settle() first"
        )
    return order.order_qty if qty is None else qty


def amended_terms(order: Order, changes: Mapping[str, object], now_ns: int) -> Terms:
    if order.terms is NO_TERMS and not changes:
        return NO_TERMS
    adjusted = without_stop if order.is_triggered else with_present_stop
    terms = replace(adjusted(order.terms, order.terms), min_qty=0)
    if order._expiry is not None:
        terms = replace(terms, lives_s=order._expiry.remaining_s(now_ns))
    if "trail" in changes or "trail_percent" in changes:
        terms = replace(terms, trail=0, trail_percent="")
    if terms.peg and "is_hidden" in changes:
        terms = replace(terms, is_peg_shown=not changes["is_hidden"])
    return replace(terms, **changes)


def check_names(order: Order, changes: Mapping[str, object]) -> None:
    for name, value in changes.items():
        if name not in Changes.__annotations__:
            known = ", ".join(Changes.__annotations__)
            raise ValueError(f"amend cannot change {name}; it can change qty, price, {known}")
        if name in _OF_STOPS and not value:
            raise ValueError(
                f"{name} must be above 0, not {value!r}; to change the type of order {order.urn}, "
                "cancel it and enter a new order"
            )
