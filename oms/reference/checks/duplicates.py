"""Finds a request that repeats one within the account's duplicate window.

A request is one order, or all orders of a group of linked orders. From rule version 10 on, all
order attributes of a request are compared, and the request is remembered only if it is accepted.
Earlier versions compare the main attributes of each order, and remember every order that passes the
order rate limit.
"""

from collections.abc import Sequence

from msgspec.structs import replace

from oms.messages.enums import Table
from oms.messages.links import HAS_ENTRY, PROTECTS, REDUCES
from oms.messages.reasons import RejectReason
from oms.reference import hashing
from oms.reference.checks.refusals import Refusal
from oms.reference.codes import HIDES
from oms.reference.limit_state import Recent
from oms.reference.order import TYPES_WITH_LIMIT
from oms.reference.records import OrderRecord
from oms.reference.state.state import Venue


def check(venue: Venue, request: Sequence[OrderRecord]) -> Refusal | None:
    """Reject a request that repeats one within the account's duplicate window, or return None.

    Requests that have left the window are dropped first. If the list of recent requests is full,
    the request is rejected with RATE_LIMIT.
    """
    own, now_ns = venue.account_limits[request[0].account_id], venue.numbers.last_timestamp
    if not own.duplicate_window_ns:
        return None
    assert venue.capacities is not None, "no session exists before genesis"
    while own.recent and now_ns - own.recent[0].at_ns >= own.duplicate_window_ns:
        own.recent.pop(0)
    if _as_recent(venue, request) in (replace(one, at_ns=now_ns) for one in own.recent):
        return Refusal(RejectReason.DUPLICATE_ORDER)
    if len(own.recent) >= venue.capacities.duplicates_max:
        table = venue.table_code(Table.DUPLICATES)
        return Refusal(RejectReason.RATE_LIMIT, needed=table, limit=venue.capacities.duplicates_max)
    return None


def remember(venue: Venue, request: Sequence[OrderRecord]) -> None:
    own = venue.account_limits[request[0].account_id]
    if own.duplicate_window_ns:
        own.recent.append(_as_recent(venue, request))


def _as_recent(venue: Venue, request: Sequence[OrderRecord]) -> Recent:
    first = request[0]
    stop_price, trail = first.stop_price, first.trail
    # A 64-bit hash of the whole request is stored in the fields `stop_price` and `trail`, so that
    # the snapshot needs no new field.
    if venue.has_rules_10:
        stop_price, trail = divmod(_fingerprint(request), 1 << 32)
    return Recent(
        at_ns=venue.numbers.last_timestamp,
        instrument_id=first.instrument_id,
        side=first.side,
        price=_limit_of(first),
        qty=first.order_qty,
        ord_type=first.ord_type,
        stop_price=stop_price,
        trail=trail,
    )


def _fingerprint(request: Sequence[OrderRecord]) -> int:
    words = [request[-1].policy & (HAS_ENTRY | REDUCES | PROTECTS) if len(request) > 1 else 0]
    for order in request:
        words += (
            order.side, order.ord_type, order.time_in_force, _limit_of(order), order.order_qty,
            order.min_qty, order.display_qty, order.display == HIDES, order.expire_ns,
            order.stop_price, order.trail, order.trigger, order.peg_offset, order.self_trade,
            order.post_only,
        )  # fmt: skip
    lanes = [1, 2, 3, 4]
    hashing.mix(lanes, words)
    return hashing.finish(lanes)


def _limit_of(order: OrderRecord) -> int:
    return order.price if order.ord_type in TYPES_WITH_LIMIT else 0
