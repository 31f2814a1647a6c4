"""Looks up a client order ID, and explains its absence: whether it is final, and its cause.

`order_routes.py` calls it for a query by client order ID. No clock of a client or gateway ever
proves an absence. The log must have committed an entry that is stamped after the request's
deadline, and must not know the ID afterwards (docs/reference/deadlines.md).
"""

from dataclasses import replace
from operator import attrgetter
from typing import Final

from oms.bounds import EVENT_BYTES
from oms.gateways.api.access import has_right
from oms.gateways.api.names import NO_DEADLINE, Asker
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.text import write_time
from oms.gateways.api.venue import Venue
from oms.messages.refusals import refusal_at
from oms.messages.words import NS_PER_S

SENT_WITHIN_S: Final = 300  # Across a change of day, a proof covers this time before the deadline.


async def find(venue: Venue, asker: Asker, name: str) -> c.Order:
    """Return the order that an accepted request has given this ID. Raises: Refusal."""
    try:
        return await venue.orders.by_name(asker, name)
    except Refusal as refusal:
        if not _is_absence(refusal):
            raise
        raise await _with_rejection(venue, asker, name, refusal, range(NO_DEADLINE)) from None


async def find_or_rule_out(venue: Venue, asker: Asker, name: str, deadline_ns: int) -> c.Order:
    """Like `find`, for a request with this deadline. Raises: Refusal, with `is_final` if absent."""
    try:
        return await _find_or_rule_out(venue, asker, name, deadline_ns)
    except Refusal as refusal:
        if refusal.code != "OUTCOME_UNKNOWN":
            raise
        text = "the log did not answer the query in time"  # `certain_at` would be the query's.
        raise Refusal("UNAVAILABLE", text, retry_after_s=1) from None


async def _find_or_rule_out(venue: Venue, asker: Asker, name: str, deadline_ns: int) -> c.Order:
    deadline, has_passed = write_time(deadline_ns), False
    try:
        has_passed = await venue.requests.has_log_passed(asker, deadline_ns)
        return await venue.orders.by_name(asker, name)
    except Refusal as refusal:
        if refusal.is_stored and not has_passed:
            text = f"{refusal.detail}; another copy can still be accepted until {deadline}"
            raise Refusal("NOT_FOUND", text, certain_at=deadline, is_final=False) from None
        if not _is_absence(refusal):
            raise
    if not has_passed:
        text = f"no accepted request has this client_order_id yet; query again after {deadline}"
        raise Refusal("NOT_FOUND", text, certain_at=deadline, is_final=False)
    sent_ns = deadline_ns - SENT_WITHIN_S * NS_PER_S
    if not venue.repeats.knows_ids_since(sent_ns):
        text = (
            f"this client_order_id is unknown, but the IDs of {deadline} may have expired; list"
            " the orders of that trading day instead"
        )
        raise Refusal("NOT_FOUND", text, is_final=False)
    text = f"no request with this client_order_id was accepted by its deadline {deadline}"
    absence = Refusal("NOT_FOUND", text, certain_at=deadline, is_final=True)
    raise await _with_rejection(venue, asker, name, absence, range(sent_ns, deadline_ns + 1))


def _is_absence(refusal: Refusal) -> bool:
    return refusal.code == "NOT_FOUND" and refusal.certain_at is not None


async def _with_rejection(
    venue: Venue, asker: Asker, name: str, absence: Refusal, times_ns: range
) -> Refusal:
    """Add the cause of the last rejection that a request with this ID has had in that period."""
    found, sessions = [], venue.names.sharing(asker)
    for account_id in asker.rights:
        if has_right(asker, account_id, reads=False):
            states = await venue.accounts.orders_of(asker, account_id)
            rejected = states.rejected_requests.newest_first(sessions, name)
            if one := next((one for one in rejected if one.time_ns in times_ns), None):
                found.append(one)
    last = max(found, key=attrgetter("event_seq"), default=None)
    # A later request with this ID may have been accepted, if that ID can have expired since.
    if last is None or not venue.repeats.knows_ids_after(last.event_seq, last.time_ns):
        return absence
    scales = venue.names.label_at(last.instrument_id, last.time_ns)[1:]
    cause = refusal_at(last.records, len(last.records) - EVENT_BYTES, scales)
    text = f"the request with this client_order_id was rejected: {cause.text}"
    if not absence.is_final:
        text += "; a delayed request with this ID can still arrive"
    return replace(absence, detail=text, measured=cause)
