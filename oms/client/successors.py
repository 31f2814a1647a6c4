"""Finds the order that a request is for, if the caller's order object is outdated.

Called by the session and by `requesting.py`. Pure. An amendment continues its order, so a request
follows amendments. It does not follow `replace`, whose result is a separate order to the caller.
"""

from typing import Final

from oms.client.orders import Order, OrderState

_NOT_ACCEPTED: Final = (OrderState.PENDING, OrderState.IGNORED)


def candidates(order: Order) -> list[Order]:
    """The order's last accepted version, followed by its amendments that have no response yet.

    At most one of them is open at the venue when the next request arrives there.
    """
    while order.is_amendment and order.original and order.state in _NOT_ACCEPTED:
        order = order.original
    while order.replaced_by and order.replaced_by.is_amendment:
        order = order.replaced_by
    found = [order]
    for version in found:
        found.extend(one for one in version._replacements if one.is_amendment)
    return found


def pass_on_amendments(rejected: Order) -> None:
    """Move the pending amendments of a rejected amendment to the order that has stayed open."""
    standing = rejected.original
    if standing is None or not standing.is_open:
        return
    for amendment in rejected._replacements[:]:
        sent = next((one for one in amendment._fallbacks if one.original is standing), None)
        if sent is None:
            continue
        rejected._replacements.remove(amendment)
        standing._replacements.append(amendment)
        amendment.original, amendment._unchanged = standing, sent._unchanged
        amendment.order_qty = amendment.leaves_qty = sent.order_qty
        amendment.price, amendment.terms, amendment._expiry = sent.price, sent.terms, sent._expiry


def missed_order(order: Order) -> Order | None:
    """The open order that a cancel of this object does not reach because of a `replace`."""
    versions = candidates(order)
    last = versions[0]
    while last.original and last.state is OrderState.IGNORED:
        last = last.original
    while last.replaced_by:
        last = last.replaced_by
    others = (last, *(one for version in versions for one in version._replacements))
    return next((one for one in others if one.is_open and one not in versions), None)
