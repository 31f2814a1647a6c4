"""Finds the order that already has the client order ID of a rejected new order.

Named commands and links call this module. From rule version 11, the rejection is preceded by the
state of that order, because FIX reports it. A user never learns of an order in an account for
which the user has no right. The ID of a rejected request names no order.
"""

from typing import NamedTuple

from oms.messages import rule_versions
from oms.messages.enums import OrdStatus
from oms.messages.first_orders import DESCRIPTION
from oms.reference.order import OrderSummary
from oms.reference.state import Venue


class FirstOrderRecord(NamedTuple):
    """The contents of an ORDER_NAME with the role FIRST_ORDER."""

    description: bytes
    summary: OrderSummary


def are_reported(venue: Venue) -> bool:
    return venue.numbers.rule_version >= rule_versions.RULES_DUPLICATE_STATE


def first_order(venue: Venue, *, user_id: int, slot: int) -> FirstOrderRecord | None:
    """The order whose ID has this slot, or None if the rejection must not describe an order."""
    if not slot or not are_reported(venue):
        return None
    ids = venue.client_order_ids
    summary, order = ids.summary(slot), ids.order_of(slot)
    if summary.status == OrdStatus.REJECTED or not summary.account_id:
        return None
    if not venue.entitlements(user_id, summary.account_id):
        return None
    terms = order.present_terms() if order else ids.names[ids.names[slot].root].asked
    is_dormant = order is not None and order.is_dormant
    description = DESCRIPTION.pack(
        summary.account_id, summary.instrument_id, summary.order_id, summary.side, is_dormant,
        summary.scale_mark, terms,
    )  # fmt: skip
    return FirstOrderRecord(description, summary)
