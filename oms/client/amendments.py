"""Derives the terms of a replace that changes only what the caller of `amend` has named.

Called by `drafts.py`. Pure. The replace marks the other fields as unchanged. It also repeats their
values, because a rule version before 11 ignores the marks. If the client cannot know a
value that it must repeat, the amendment raises ValueError instead of guessing.
"""

from collections.abc import Mapping
from typing import Final, TypedDict

from msgspec.structs import replace

from oms.client.argument_checks import check_stop
from oms.client.orders import Order
from oms.client.prices import Price
from oms.client.term_fields import with_present_stop, without_stop
from oms.client.terms import CROSS_OF_TIME, Terms
from oms.messages.enums import Policy
from oms.wire.appendage import Tag

_OF_STOPS: Final = ("stop_price", "trail", "trail_percent")


class Changes(TypedDict, total=False):
    """The attributes of `Terms` that a replace can change."""

    stop_price: Price
    trail: Price
    trail_percent: str
    peg_offset: Price
    display_qty: int
    is_hidden: bool
    is_post_only: bool
    lives_s: int
    self_trade: str


def unchanged_fields(
    order: Order, qty: int | None, price: Price | None, changes: Mapping[str, object]
) -> int:
    """The policy bits of the fields that the venue is to take from the order."""
    is_sent = {
        Policy.SAME_QUANTITY: qty is not None,
        Policy.SAME_PRICE: price is not None,
        Policy.SAME_LIFETIME: "lives_s" in changes,
        Policy.SAME_DISPLAY: "is_hidden" in changes,
        Policy.SAME_POST_ONLY: "is_post_only" in changes,
        Policy.SAME_SELF_TRADE: "self_trade" in changes,
        Policy.SAME_PEAK_AND_OFFSET: (
            "display_qty" in changes or "peg_offset" in changes or order._has_lost_display
        ),
    }
    return sum(bit for bit, is_given in is_sent.items() if not is_given)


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
    _check_names(order, changes)
    if order.is_open:
        _check_known(order, changes)
    adjusted = without_stop if order.is_triggered else with_present_stop
    terms = replace(adjusted(order.terms, order.terms), min_qty=0)
    if order._expiry is not None:
        terms = replace(terms, lives_s=order._expiry.remaining_s(now_ns))
    if "trail" in changes or "trail_percent" in changes:
        terms = replace(terms, trail=0, trail_percent="")
    if terms.peg and "is_hidden" in changes:
        terms = replace(terms, is_peg_shown=not changes["is_hidden"])
    terms = replace(terms, **changes)
    check_stop(stop_price=terms.stop_price, trail=terms.trail)
    return terms


def _check_names(order: Order, changes: Mapping[str, object]) -> None:
    for name, value in changes.items():
        if name not in Changes.__annotations__:
            known = ", ".join(Changes.__annotations__)
            raise ValueError(f"amend cannot change {name}; it can change qty, price, {known}")
        if name in _OF_STOPS and not value:
            raise ValueError(
                f"{name} must be above 0, not {value!r}; to change the type of order {order.urn}, "
                "cancel it and enter a new order"
            )


def _check_known(order: Order, changes: Mapping[str, object]) -> None:
    terms, name = order.terms, f"order {order.urn}"
    if not order.symbol:
        raise ValueError(f"the attributes of {name} are unknown; connect with from_seq=1")
    if not order.is_listed or order.time_in_force in CROSS_OF_TIME:
        return
    is_unknown = {
        "lives_s": order._outlives_day and not terms.lives_s,
        "is_post_only": not (terms.stop_price or terms.is_trailing or terms.peg),
    }
    for term, is_needed in is_unknown.items():
        if is_needed and term not in changes:
            raise ValueError(
                f"{term} is required to amend {name}, because the gateway does not report it for "
                "an order of an earlier day or from before from_seq"
            )
