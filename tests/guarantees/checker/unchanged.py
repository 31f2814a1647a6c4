"""A replace keeps the quantity, price and lifetime that it marks as unchanged."""

from oms.messages.enums import Policy
from tests.guarantees.checker.orders import FIXED_LIMITS
from tests.guarantees.checker.record import Violation


def replaced(record, order, event):
    request, before = record.request, record.target_before
    kept = {
        Policy.SAME_QUANTITY: (event.leaves_qty, before.leaves),
        Policy.SAME_LIFETIME: (event.time_in_force, before.time_in_force),
    }
    if before.ord_type in FIXED_LIMITS and not request.post_only:  # Post-only can move a price.
        kept[Policy.SAME_PRICE] = (event.price, request.price)
    for bit, (actual, expected) in kept.items():
        if request.policy & bit and actual != expected:
            yield Violation(f"a replace ignores {bit.name}", f"{order}: {actual}, not {expected}")
