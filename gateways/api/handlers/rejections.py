"""Lists an account's rejected orders, for a route of `order_routes.py`.

A rejected order has no order ID, so the list of orders cannot include it. The rows are the orders
that the channel `orders` has sent with the event `REJECTED`, and their cursor is that event.
"""

from bisect import bisect_left
from collections.abc import Iterator

from oms.gateways.api import describe
from oms.gateways.api.calls import Answer, Call, Limit, NoParameters, since_ns
from oms.gateways.api.handlers.order_lists import Cursor
from oms.gateways.api.orders.order_states import OrderStates, Rejection
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.fields import Name, Time
from oms.gateways.api.steps import in_steps


class RejectionsWanted(NoParameters, frozen=True, kw_only=True):
    """Which rejected orders."""

    account: Name | None = None
    limit: Limit = c.PAGE_ROWS
    cursor: Cursor = 0
    newest_first: bool = False
    since: Time | None = None


async def list_rejections(call: Call) -> Answer:
    """List an account's rejected orders.

    Returns up to 10,000 orders that the engine rejected on the current or previous trading day,
    each with its cause. A list that may lack orders has `may_be_incomplete`. The report `orders`
    has those of earlier days. A request that the gateway itself rejects is in neither.
    """
    wanted, venue = call.expect(RejectionsWanted), call.venue
    first_ns = since_ns(wanted.since)
    states = await venue.accounts.states(call.asker, wanted.account)
    is_cut = states.rejections_cutoff().time_ns >= first_ns
    rows, cursor = list[c.Rejection](), None
    async for one in in_steps(_selected(states, wanted, first_ns)):
        if len(rows) == wanted.limit:
            cursor = rows[-1].order.seq
            break
        rows.append(describe.rejection(one, venue.names))
    return Answer(c.Rejections(rows, cursor, may_be_incomplete=is_cut))


def _selected(states: OrderStates, wanted: RejectionsWanted, first_ns: int) -> Iterator[Rejection]:
    kept = states.rejections
    start, stop = bisect_left(kept, first_ns, key=lambda one: one.order.updated_ns), len(kept)
    if wanted.cursor and wanted.newest_first:
        stop = states.count_rejections_before(wanted.cursor)
    elif wanted.cursor:
        start = max(start, states.count_rejections_before(wanted.cursor + 1))
    return kept.between(start, stop, is_newest_first=wanted.newest_first)
