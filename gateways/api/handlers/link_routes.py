"""The routes of linked orders.

They are part of the table in `routes.py`. The orders of a link are also ordinary orders, which the
routes of `order_routes.py` read, modify and cancel.
"""

from functools import partial
from typing import Final

from oms.gateways.api.calls import Answer, Call, Route, WithDeadline
from oms.gateways.api.entry import link_members
from oms.gateways.api.handlers import links
from oms.gateways.api.handlers.idempotency import KEY_PARAMETER, default_id
from oms.gateways.api.handlers.order_routes import (
    CHANGE_PROBLEMS,
    ENTRY_PROBLEMS,
    id_in_path,
    in_time,
)
from oms.gateways.api.schema import contract as c
from oms.messages.enums import Entitlement


async def _enter(call: Call) -> Answer:
    """Place linked orders.

    Places a bracket, a one-cancels-other pair or a one-triggers-other pair. Either all orders are
    accepted, with status 201, or none is. If any order has a `client_order_id`, a repeated request
    places nothing, and returns the first link with status 200.
    """
    entry = in_time(call, call.expect(c.LinkEntry))
    request = link_members.of_link(entry, partial(default_id, call))
    link, is_repeat = await links.enter(call.venue, call.asker, request)
    return Answer(link, 200 if is_repeat else 201, is_repeat)


async def _look(call: Call) -> Answer:
    """Get a link and its orders."""
    return Answer(await links.find(call.venue, call.asker, id_in_path(call, "link_id")))


async def _cancel(call: Call) -> Answer:
    """Cancel all open orders of a link.

    Shares that the entry has already bought or sold are left without protection. Canceling a link
    that is already canceled also succeeds.
    """
    link_id = id_in_path(call, "link_id")
    return Answer(
        await links.cancel(call.venue, call.asker, link_id, call.within_ms, call.cancel_id)
    )


_BY_ID: Final = "/v1/links/{link_id}"
LINK_ROUTES: Final = (
    Route(
        "POST", "/v1/links", _enter, c.Link, takes=c.LinkEntry, needs=Entitlement.ENTER,
        counts_as="orders", statuses=(201, 200), problems=ENTRY_PROBLEMS, headers=(KEY_PARAMETER,),
        parameters=WithDeadline,
    ),
    Route("GET", _BY_ID, _look, c.Link, needs=Entitlement.READ, problems=("NOT_FOUND",)),
    Route(
        "DELETE", _BY_ID, _cancel, c.Link, needs=Entitlement.CANCEL, counts_as="cancels",
        parameters=WithDeadline, problems=CHANGE_PROBLEMS,
    ),
)  # fmt: skip
