"""Enters, changes and cancels orders, for the routes of every transport and dialect.

Each request is checked, sent through the log (`requests.py`), and answered with the order's state
after its outcome. A repeated request takes effect only once. `links.py` enters linked orders.
"""

from collections.abc import Awaitable, Callable
from typing import Final, TypeVar

from msgspec.structs import replace

from oms.gateways.api import access, describe, translate
from oms.gateways.api.entry.entries import Entries
from oms.gateways.api.entry.order_checks import OrderChecks
from oms.gateways.api.entry.order_refusals import OrderRefusals
from oms.gateways.api.entry.unchanged import only_named
from oms.gateways.api.following.live_orders import LiveOrders
from oms.gateways.api.names import Asker, Names
from oms.gateways.api.nodes.requests import Outcome, Requests
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.queries.account_queries import AccountQueries
from oms.gateways.api.queries.order_queries import OrderQueries
from oms.gateways.api.repeats import Repeats
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.messages.commands import Meant, OrderStatusQuery
from oms.messages.enums import OrdStatus, OrdType
from oms.messages.order import OrderState
from oms.messages.views import InstrumentView
from oms.messages.words import NS_PER_MS

_OVERTAKEN: Final = (
    "another request has just changed the order, which is still open; send the request again, with"
    " a new ID"
)

_T = TypeVar("_T")


class OrderCommands:
    """The order entry of one gateway. Every method can raise a Refusal."""

    def __init__(
        self,
        *,
        names: Callable[[], Names],
        instrument_id: Callable[[str | None], int],
        requests: Requests,
        checks: OrderChecks,
        entries: Entries,
        repeats: Repeats,
        live_orders: LiveOrders,
        accounts: AccountQueries,
        orders: OrderQueries,
        refusals: OrderRefusals,
    ) -> None:
        self._names = names
        self._instrument_id = instrument_id
        self._requests = requests
        self._checks = checks
        self._entries = entries
        self._repeats = repeats
        self._live_orders = live_orders
        self._accounts = accounts
        self._orders = orders
        self._refusals = refusals

    async def enter(self, asker: Asker, entry: c.OrderEntry, name: str) -> tuple[c.Order, bool]:
        """Enter an order. Returns it, and whether the request is a repeat."""
        account_id = self._accounts.id_of(asker, entry.account, reads=False)
        view = self._names().symbols.get(entry.symbol)
        request = translate.new_order(entry, account_id, self._names())
        earlier = await self._entries.prepare(asker, account_id)
        known = None
        if earlier is not None:
            known = self._repeats.entered(earlier, self._names().sharing(asker), name, request)
        if known is not None and not await self._orders.is_known(asker, name):
            return describe.order(known, self._names()), True
        problem = None if view is None else await self._checks.problem(request, account_id, view)
        if problem is not None and not await self._orders.is_known(asker, name):
            raise problem
        outcome = await self._requests.submit(
            asker,
            request,
            client_order_id=name,
            echo=translate.entry_echo(request, name, entry.note, self._requests.log_ns),
            within_ms=entry.enter_within_ms,
        )
        if outcome.reason:
            raise await self._refusals.of_entry(asker, outcome, entry.symbol, name)
        states = await self._entries.states_after(asker, account_id, outcome.order_id)
        return await self._orders.describe_outcome(asker, states, outcome), outcome.is_repeat

    async def change(
        self, asker: Asker, order: c.Order, change: c.OrderChange
    ) -> tuple[c.Order, bool]:
        """Change an order. Returns it, and whether the request is a repeat."""
        return await self._following(
            lambda within_ms: self._change_once(
                asker, order, replace(change, enter_within_ms=within_ms)
            ),
            change.enter_within_ms,
            may_repeat=not change.client_order_id,
        )

    async def _following(
        self, send: Callable[[int], Awaitable[_T]], within_ms: int, *, may_repeat: bool
    ) -> _T:
        """Send a request again if another change has overtaken it, until `within_ms` are over.

        A request with an ID of its own cannot be repeated, because its rejection has used the ID.
        """
        until_ns = self._requests.log_ns() + within_ms * NS_PER_MS
        while True:
            try:
                return await send(within_ms)
            except Refusal as refusal:
                within_ms = (until_ns - self._requests.log_ns()) // NS_PER_MS
                if refusal.detail != _OVERTAKEN or not may_repeat or within_ms <= 0:
                    raise

    async def _change_once(
        self, asker: Asker, order: c.Order, change: c.OrderChange
    ) -> tuple[c.Order, bool]:
        state, states = await self._known_state(asker, order)
        if not access.may_see(
            self._names(), asker, state
        ):  # The checks below would reveal its terms.
            access.require_enter(self._names(), asker, state.account_id)
        view = self._names().instruments[state.instrument_id]
        translate.check_amounts(change, view, order)
        if self._repeats.changed(states, state, change, view):
            return describe.order(state, self._names()), True
        translate.check_changeable(state, order)
        translate.check_price_change(change, state)
        if not change.client_order_id and await self._changes_nothing(asker, state, change, view):
            return describe.order(state, self._names()), False
        if state.ord_type == OrdType.TRAILING_STOP_LIMIT:  # The limit has moved without an event.
            await self._live_orders.follow(states, [state], within_s=c.ENTER_WITHIN_MS / 1_000)
        request = translate.replace_order(change, state, self._names())
        problem = await self._checks.problem(request, state.account_id, view, state)
        if problem is not None:
            problem.order = order
            raise problem
        name, meant = (
            change.client_order_id or "",
            self._repeats.target(states, state, change, view),
        )
        outcome = await self._requests.submit(
            asker, only_named(request, change, state), client_order_id=name,
            meant=meant,
            echo=translate.echo_of(request, name, state, change.note),
            within_ms=change.enter_within_ms,
        )  # fmt: skip
        if outcome.reason:  # perhaps the first of two equal requests was still on its way
            is_today = outcome.reason == "CLIENT_ORDER_ID_USED"
            if self._repeats.changed(states, state, change, view, is_today=is_today):
                return describe.order(state, self._names()), True
            self._check_not_overtaken(
                asker, outcome, meant, states.by_id.get(state.order_id, state)
            )
            raise await self._refusals.of_request(asker, outcome, name, view, state)
        return await self._orders.describe_outcome(asker, states, outcome), outcome.is_repeat

    def _check_not_overtaken(
        self, asker: Asker, outcome: Outcome, meant: Meant, order: OrderState
    ) -> None:
        """A change gives an order new numbers, so a request with the old ones finds no order."""
        is_missed = outcome.reason == "ORDER_NOT_CANCELABLE" and not order.is_over
        if is_missed and translate.refer_to(order) != meant:
            raise Refusal(outcome.reason, _OVERTAKEN, order=self._orders.visible(asker, order))

    async def _changes_nothing(
        self, asker: Asker, order: OrderState, change: c.OrderChange, view: InstrumentView
    ) -> bool:
        """Whether a change would change nothing. In the log it would cost the order its place in
        the queue. A query goes through the log first, so that earlier requests of others count.
        """

        def changes_nothing() -> bool:
            # A trailing stop's price, and the one a post-only order was sent with, are not certain.
            is_sure = not order.is_trailing and not (order.terms.post_only and change.price)
            return is_sure and not order.is_over and translate.is_as_wanted(change, order, view)

        if not changes_nothing():
            return False
        query, within_ms = OrderStatusQuery(0, 0, 0, 0), change.enter_within_ms
        meant = translate.refer_to(order)
        await self._requests.submit(asker, query, meant=meant, within_ms=within_ms)
        return changes_nothing()

    async def cancel(
        self, asker: Asker, order: c.Order, within_ms: int, cancel_id: str = ""
    ) -> c.Order:
        return await self._following(
            lambda left_ms: self._cancel_once(asker, order, left_ms, cancel_id),
            within_ms,
            may_repeat=not cancel_id,
        )

    async def _cancel_once(
        self, asker: Asker, order: c.Order, within_ms: int, cancel_id: str
    ) -> c.Order:
        state, states = await self._known_state(asker, order)
        if state.status != OrdStatus.CANCELED:
            request, meant = translate.cancel_order(), translate.refer_to(state)
            outcome = await self._requests.submit(
                asker, request, client_order_id=cancel_id, meant=meant, within_ms=within_ms
            )
            state = states.by_id.get(state.order_id, state)
            if outcome.reason and state.status != OrdStatus.CANCELED:
                self._check_not_overtaken(asker, outcome, meant, state)
                raise await self._refusals.of_request(asker, outcome, order=state)
        return self._orders.visible(asker, state) or access.receipt(
            describe.order(state, self._names())
        )

    async def cancel_all(self, asker: Asker, request: c.MassCancel, within_ms: int) -> int:
        account_id = self._accounts.id_of(asker, request.account, reads=False)
        command = translate.mass_cancel(request, account_id, self._instrument_id(request.symbol))
        return await self._requests.cancel_all(asker, command, within_ms)

    async def _known_state(self, asker: Asker, order: c.Order) -> tuple[OrderState, OrderStates]:
        states = await self._accounts.orders_of(asker, self._names().account_id(order.account))
        return states.by_id[int(order.order_id)], states
