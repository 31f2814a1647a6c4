"""Looks up a client order ID, and decides whether its absence is final.

`order_routes.py` calls it for a query that names the deadline of an unanswered request. No clock of
a client or gateway ever proves an absence. The log must have committed an entry that is stamped
after the deadline, and must not know the ID afterwards (docs/reference/deadlines.md).
"""

from typing import Final

from oms.gateways.api import contract as c
from oms.gateways.api.names import Asker
from oms.gateways.api.problems import Refusal
from oms.gateways.api.text import write_time
from oms.gateways.api.venue import Venue
from oms.messages.words import NS_PER_S

SENT_WITHIN_S: Final = 300  # Across a change of day, a proof covers this time before the deadline.


async def find_or_rule_out(venue: Venue, asker: Asker, name: str, deadline_ns: int) -> c.Order:
    """Return the order with this client order ID. Raises: Refusal, with `is_final` if none has."""
    deadline, has_passed = write_time(deadline_ns), False
    try:
        has_passed = await venue.requests.has_log_passed(asker, deadline_ns)
        return await venue.order_by_name(asker, name)
    except Refusal as refusal:
        if refusal.code == "OUTCOME_UNKNOWN":  # Its `certain_at` would be that of the query.
            text = "the log did not answer the query in time"
            raise Refusal("UNAVAILABLE", text, retry_after_s=1) from None
        if refusal.is_stored and not has_passed:
            text = f"{refusal.detail}; another copy can still be accepted until {deadline}"
            raise Refusal("NOT_FOUND", text, certain_at=deadline, is_final=False) from None
        if refusal.code != "NOT_FOUND" or refusal.certain_at is None:
            raise
    if not has_passed:
        text = f"no accepted order has this client_order_id yet; query again after {deadline}"
        raise Refusal("NOT_FOUND", text, certain_at=deadline, is_final=False)
    if not venue.repeats.knows_ids_since(deadline_ns - SENT_WITHIN_S * NS_PER_S):
        text = (
            f"this client_order_id is unknown, but the IDs of {deadline} may have expired; list"
            " the orders of that trading day instead"
        )
        raise Refusal("NOT_FOUND", text, is_final=False)
    text = f"no request with this client_order_id was accepted by its deadline {deadline}"
    raise Refusal("NOT_FOUND", text, certain_at=deadline, is_final=True)
