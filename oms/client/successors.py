"""Finds the order that a request is for, if the caller's order object is outdated.

Called by the session. Pure. A replacement continues its order, so a request for any version of an
order applies to the open one.
"""

from typing import Final

from oms.client.orders import Order, OrderState

_NOT_ACCEPTED: Final = (OrderState.PENDING, OrderState.IGNORED)


def candidates(order: Order) -> list[Order]:
    """The order's last accepted version, followed by its amendments that have no response yet.

    At most one of them is open at the venue when the next request arrives there.
    """
    while order.original and order.state in _NOT_ACCEPTED:
        order = order.original
    while order.replaced_by:
        order = order.replaced_by
    found = [order]
    for version in found:
        found.extend(version._replacements)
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
