"""Enters, finds and cancels linked orders.

Called by the routes. A link is one command, so it enters at most once however often and wherever
it is sent. A refusal names the order that caused it. A user learns nothing about the links of an
account for which it has no permission.
"""

from functools import partial

from msgspec.structs import replace

from oms.gateways.api import access, describe, translate
from oms.gateways.api.access import has_right
from oms.gateways.api.entry.entries import after_change
from oms.gateways.api.entry.link_members import LinkRequest
from oms.gateways.api.names import Asker
from oms.gateways.api.nodes.requests import Outcome
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.dropped_orders import not_found, require_dropped
from oms.gateways.api.venue import Venue
from oms.messages.commands import NewOrder
from oms.messages.enums import OrdStatus
from oms.messages.links import Membership, link_bits
from oms.messages.order import OrderState
from oms.messages.reasons import CancelReason


async def enter(venue: Venue, asker: Asker, request: LinkRequest) -> tuple[c.Link, bool]:
    """Enter a link. Returns it, and whether the request is a repeat. Raises: Refusal."""
    orders = request.orders(venue.names, partial(venue.accounts.id_of, asker, reads=False))
    account_id, first_name = orders[0].account_id, request.members[0].name
    earlier = await venue.entries.prepare(asker, account_id)
    if earlier and _entered_the_day_before(venue, asker, earlier, request, orders):
        await venue.orders.is_known(
            asker, first_name
        )  # Afterwards, all earlier events are known here.
        if link_id := _entered_the_day_before(venue, asker, earlier, request, orders):
            return await _describe_changed(venue, earlier, link_id), True
    problem = await _check_steps(venue, request, orders)
    if problem is not None and not await venue.orders.is_known(asker, first_name):
        raise problem
    command = request.command(orders, venue.requests.log_ns)
    outcome = await venue.requests.submit_link(asker, command, request.within_ms)
    if outcome.reason:
        raise await _refused(venue, asker, request, outcome)
    states = await venue.entries.states_after(asker, account_id, outcome.order_id)
    return await _describe_changed(venue, states, outcome.order_id), outcome.is_repeat


async def find(venue: Venue, asker: Asker, link_id: int) -> c.Link:
    """A link of an account that the user may read. Raises: Refusal."""
    return await _describe(venue, await _states_with(venue, asker, link_id, reads=True), link_id)


async def find_own(venue: Venue, asker: Asker, link_id: int) -> c.Link:
    """A link that the user has entered, even without the permission to read. Raises: Refusal."""
    async for states in venue.orders.search(asker, link_id, reads=False):
        if _may_see(venue, asker, states, link_id):
            return await _describe(venue, states, link_id)
    raise not_found(venue.past_days, f"link {link_id}")


async def shape_of(venue: Venue, asker: Asker, link: c.Link) -> Membership | None:
    """Return how a link was entered, if the gateway still has one of its orders."""
    account = (link.entry or link.legs[0]).account
    states = await venue.accounts.orders_of(asker, venue.names.account_id(account))
    return next((order.link for order in states.of_link(int(link.link_id))), None)


async def cancel(
    venue: Venue, asker: Asker, link_id: int, within_ms: int, cancel_id: str
) -> c.Link:
    """Cancel all open orders of a link, by canceling one of its legs. Raises: Refusal."""
    states = await _states_with(venue, asker, link_id, reads=False)
    for order in reversed(states.of_link(link_id)):  # The legs come first.
        if order.is_over:
            continue
        outcome = await venue.requests.submit(
            asker,
            translate.cancel_order(),
            client_order_id=cancel_id,
            meant=translate.refer_to(order),
            within_ms=within_ms,
        )
        if not outcome.reason:
            return await _describe_canceled(venue, asker, states, link_id)
        cancel_id = ""  # The log takes an ID only once.
        if not order.is_over:  # Otherwise it has just ended, and the other leg may still be open.
            raise await venue.refusals.of_request(asker, outcome, order=order)
    link = await _describe_canceled(venue, asker, states, link_id)
    causes = [one for one in states.of_link(link_id) if one.reason != CancelReason.LINKED.name]
    last = max(causes, key=lambda one: one.event_seq, default=None)
    if last is not None and last.status != OrdStatus.CANCELED:
        shown = describe.order(last, venue.names)
        text = f"the link has already ended, because order {shown.order_id} is {shown.ord_status}"
        raise Refusal("ORDER_NOT_CANCELABLE", text, order=venue.orders.visible(asker, last))
    return link


async def _describe_canceled(
    venue: Venue, asker: Asker, states: OrderStates, link_id: int
) -> c.Link:
    link = await _describe_changed(venue, states, link_id)
    if _may_see(venue, asker, states, link_id):
        return link
    entry = None if link.entry is None else access.receipt(link.entry)
    return replace(link, entry=entry, legs=[access.receipt(leg) for leg in link.legs])


async def _describe_changed(venue: Venue, states: OrderStates, link_id: int) -> c.Link:
    with after_change("link"):
        return await _describe(venue, states, link_id)


def _may_see(venue: Venue, asker: Asker, states: OrderStates, link_id: int) -> bool:
    return any(access.may_see(venue.names, asker, one) for one in states.of_link(link_id))


def _entered_the_day_before(
    venue: Venue, asker: Asker, states: OrderStates, request: LinkRequest, orders: list[NewOrder]
) -> int:
    """The ID of the link that the same request entered just before the day changed, or 0."""
    sessions, link_ids = venue.names.sharing(asker), set()
    for place, (member, order) in enumerate(zip(request.members, orders, strict=True)):
        bits = link_bits(request.policy, place=place, size=len(orders))
        known = venue.repeats.entered(states, sessions, member.name, order, bits)
        if known is None:
            return 0
        link_ids.add(known.link_id)
    return link_ids.pop() if len(link_ids) == 1 else 0


async def _check_steps(
    venue: Venue, request: LinkRequest, orders: list[NewOrder]
) -> Refusal | None:
    """The refusal of the first order with a price off the tick or a quantity off the lot."""
    for member, order in zip(request.members, orders, strict=True):
        view = venue.names.instruments.get(order.instrument_id)
        problem = (
            None if view is None else await venue.checks.problem(order, order.account_id, view)
        )
        if problem is not None:
            return member.blame(problem)
    return None


async def _refused(venue: Venue, asker: Asker, request: LinkRequest, outcome: Outcome) -> Refusal:
    member = request.members[-1 - (outcome.later_orders or 0)]
    if outcome.later_orders is None or outcome.reason == "TOO_LATE":
        return await venue.refusals.of_request(asker, outcome._replace(refusal=b""), member.name)
    refusal = await venue.refusals.of_entry(asker, outcome, member.order.symbol, member.name)
    if outcome.reason == "CLIENT_ORDER_ID_USED" and member.order.client_order_id is None:
        refusal.detail = (
            "the client order ID that was generated for this order belongs to an earlier link"
            " with the same client_order_id; use a new client_order_id"
        )
    return member.blame(refusal)


async def _states_with(venue: Venue, asker: Asker, link_id: int, *, reads: bool) -> OrderStates:
    """The orders of the account that has the link. Raises: Refusal."""
    states = await _find_states(venue, asker, link_id, reads=reads)
    if states is None:
        await venue.orders.catch_up_to(asker, link_id)
        states = await _find_states(venue, asker, link_id, reads=reads)
    known = [] if states is None else states.of_link(link_id)
    if reads and _lacks_orders(known):
        await require_dropped(venue.past_days, venue.orders.search(asker, link_id, reads=True))
        states = await _find_states(venue, asker, link_id, reads=True)
    if states is None:
        raise not_found(venue.past_days, f"link {link_id}")
    return states


async def _find_states(
    venue: Venue, asker: Asker, link_id: int, *, reads: bool
) -> OrderStates | None:
    async for states in venue.orders.search(asker, link_id, reads=reads):
        orders = states.of_link(link_id)
        if orders and access.may_find(venue.names, asker, orders, reads=reads):
            return states
    for row in await venue.past_days.recall([link_id]) if reads else ():
        if row.order.link_id == link_id and has_right(asker, row.order.account_id, reads=True):
            return await venue.accounts.orders_of(asker, row.order.account_id)
    return None


async def _describe(venue: Venue, states: OrderStates, link_id: int) -> c.Link:
    """Describe a link. Orders that ended days ago are read from the reporting database."""
    known = states.of_link(link_id)
    described = await venue.orders.describe_orders(states, known)
    found: dict[int, tuple[OrderState, c.Order]] = {
        state.link.place: (state, order) for state, order in zip(known, described, strict=True)
    }
    if _lacks_orders(known):
        for row in await venue.past_days.recall(list(states.first_ids(link_id))):
            if row.order.link_id == link_id and row.order.link.place not in found:
                found[row.order.link.place] = row.order, describe.past_order(row, venue.names)
    if not found:
        raise not_found(venue.past_days, f"link {link_id}")
    return describe.link([found[place] for place in sorted(found)])


def _lacks_orders(known: list[OrderState]) -> bool:
    return not known or len(known) < known[0].link.size
