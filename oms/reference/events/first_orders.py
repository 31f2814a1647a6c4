"""Finds the order that already has the client order ID of a rejected new order.

The handlers of requests with client order IDs and of linked orders call this module. From rule
version 11, the rejection is preceded by the state of the existing order, because FIX reports that
state. An order is never described to a user without a permission for its account. The ID of a
rejected request belongs to no order.
"""

from typing import NamedTuple

from oms.messages import rule_versions
from oms.messages.enums import OrdStatus
from oms.messages.first_orders import DESCRIPTION
from oms.reference.events.order_readers import may_follow_id
from oms.reference.order import OrderSummary
from oms.reference.state.state import Venue


class FirstOrderRecord(NamedTuple):
    """Describes the existing order in the rejection of a duplicate client order ID.

    These are the contents of an ORDER_NAME record with the role FIRST_ORDER.
    """

    description: bytes
    summary: OrderSummary


def are_reported(venue: Venue) -> bool:
    return venue.numbers.rule_version >= rule_versions.RULES_DUPLICATE_STATE


def first_order(venue: Venue, *, user_id: int, slot: int) -> FirstOrderRecord | None:
    """Return the order whose client order ID is at `slot`, for the rejection of a duplicate ID.

    The result is None if the ID belongs to no order, the user may not learn about that
    order, or the rule version has no such record.
    """
    if not slot or not are_reported(venue):
        return None
    ids = venue.client_order_ids
    summary, order = ids.summary(slot), ids.order_of(slot)
    if summary.status == OrdStatus.REJECTED or not summary.account_id:
        return None
    if not may_follow_id(venue, user_id=user_id, slot=slot):
        return None
    terms = order.present_terms() if order else ids.names[ids.names[slot].root].asked
    is_dormant = order is not None and order.is_dormant
    description = DESCRIPTION.pack(
        summary.account_id, summary.instrument_id, summary.order_id, summary.side, is_dormant,
        summary.scale_mark, terms,
    )  # fmt: skip
    return FirstOrderRecord(description, summary)
