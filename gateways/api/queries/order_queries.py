"""Finds and describes orders, for the routes and for `order_commands.py`.

An order comes from the events that the gateway follows, or from the reporting database if the
gateway has dropped it. Only the log knows every client order ID. No query changes an order.
"""

from collections.abc import AsyncIterator, Callable
from typing import Final

from msgspec.structs import replace

from oms.gateways.api import access, describe, translate
from oms.gateways.api.access import has_right
from oms.gateways.api.following.channel_table import ChannelTable
from oms.gateways.api.following.live_orders import LiveOrders
from oms.gateways.api.full_tables import FullTables
from oms.gateways.api.names import Asker, Names
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.nodes.requests import Outcome, Requests
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.queries.account_queries import AccountQueries
from oms.gateways.api.queries.unseen_orders import await_entry
from oms.gateways.api.repeats import Repeats
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import CODES, Refusal
from oms.gateways.api.schema.text import write_time
from oms.gateways.api.steps import in_steps
from oms.gateways.api.stored.dropped_orders import not_found, recall_current, require_dropped
from oms.gateways.api.stored.past_days import PastDays
from oms.messages.commands import OrderStatusQuery
from oms.messages.order import OrderState
from oms.messages.words import NS_PER_MS

SEARCHED_ACCOUNTS_MAX: Final = 64  # If a role covers more, not all are loaded to find an order.


class OrderQueries:
    """The queries of one gateway. Every method can raise a Refusal."""

    def __init__(
        self,
        *,
        names: Callable[[], Names],
        reader: EventReader,
        requests: Requests,
        accounts: AccountQueries,
        channels: ChannelTable,
        live_orders: LiveOrders,
        past_days: PastDays,
        repeats: Repeats,
        full_tables: FullTables,
    ) -> None:
        self._names = names
        self._reader = reader
        self._requests = requests
        self._accounts = accounts
        self._channels = channels
        self._live_orders = live_orders
        self._past_days = past_days
        self._repeats = repeats
        self._full_tables = full_tables

    async def by_id(self, asker: Asker, order_id: int, *, reads: bool = True) -> c.Order:
        """An order by its number; `reads` False: of any account that the user has a right for."""
        found = await self._find_order(asker, order_id, reads=reads)
        if found is None:
            await self.catch_up_to(asker, order_id)
            found = await self._find_order(asker, order_id, reads=reads)
        if found is None and reads and self._past_days.exists:
            await require_dropped(self._past_days, self.search(asker, order_id, reads=True))
            found = await self._find_order(asker, order_id, reads=True)
        if found is None:
            raise not_found(self._past_days, f"order {order_id}")
        return found

    async def catch_up_to(self, asker: Asker, order_id: int) -> None:
        loaded = self._channels.accounts
        known = (loaded[one].states for one in asker.user.entitlements if one in loaded)
        await await_entry(self._requests, asker, order_id, known)

    async def _find_order(self, asker: Asker, order_id: int, *, reads: bool) -> c.Order | None:
        async for states in self.search(asker, order_id, reads=reads):
            state = states.by_id.get(order_id)
            if state is not None and access.may_find(self._names(), asker, [state], reads=reads):
                return await self._look(states, state, is_target=not reads)
        row = (
            await recall_current(self._past_days, asker, order_id, self._reader.event_seq)
            if reads
            else None
        )
        return None if row is None else describe.past_order(row, self._names())

    async def search(
        self, asker: Asker, order_id: int, *, reads: bool
    ) -> AsyncIterator[OrderStates]:
        """The orders of each account in which the user can look for an order or a link.

        Of the many accounts that a role can cover, only those are searched that are already
        followed, and the one that the reporting database names.
        """
        covered = [one for one in self._names().readable(asker) if not asker.is_granted(one)]
        for account_id in asker.user.entitlements:
            if has_right(asker, account_id, reads=reads):
                yield await self._accounts.orders_of(asker, account_id)
        if len(covered) > SEARCHED_ACCOUNTS_MAX:
            named = {row.order.account_id for row in await self._past_days.recall([order_id])}
            covered = [one for one in covered if one in named or self._channels.is_followed(one)]
        for account_id in covered:
            yield await self._accounts.orders_of(asker, account_id)

    async def by_name(self, asker: Asker, name: str, *, is_target: bool = False) -> c.Order:
        """An order by a client order id of the user's; `is_target`: it is to be changed. The log is
        asked: an id that it does not know is not entered yet. Raises also the request's refusal.
        """
        outcome = await self._ask_log_about(asker, name)
        # The outcome of a rejected change or cancel also has the ID of the order that it meant.
        if outcome.order_id and outcome.account_id and not outcome.reason:
            states = await self._accounts.orders_of(asker, outcome.account_id)
            if outcome.order_id in states.by_id:
                return await self._look(states, states.by_id[outcome.order_id], is_target=is_target)
        if outcome.reason and outcome.reason != "UNKNOWN_ID":
            exact = outcome.exact_refusal()
            cause = CODES[outcome.reason].title if exact is None else exact.text
            text = f"the request with this client_order_id was rejected: {cause}"
            refusal = Refusal(outcome.reason, text, measured=exact, is_stored=True)
            user_id = asker.user.user_id
            raise self._full_tables.explain(refusal, user_id, name, is_stored=True)
        state = await self._named_the_day_before(asker, name, is_target=is_target)
        if state is not None:
            return describe.order(state, self._names())
        if outcome.order_id:
            text = f"order {outcome.order_id} has this client_order_id, but is no longer kept"
            raise Refusal("NOT_FOUND", text)
        certain_at = write_time(self._requests.log_ns() + c.ENTER_WITHIN_MS * NS_PER_MS)
        text = "no accepted request has this client_order_id, but a delayed one can still arrive"
        raise Refusal("NOT_FOUND", text, certain_at=certain_at)

    async def _look(self, states: OrderStates, state: OrderState, *, is_target: bool) -> c.Order:
        """Describe an order; unless it is to be changed, with a trailing stop's present price."""
        if state.is_trailing and not is_target:
            await self._live_orders.follow(states, [state])
        return describe.order(state, self._names())

    async def describe_orders(self, states: OrderStates, rows: list[OrderState]) -> list[c.Order]:
        return [order async for order in self.describe_each(states, rows)]

    async def describe_each(
        self, states: OrderStates, rows: list[OrderState]
    ) -> AsyncIterator[c.Order]:
        """Describe the orders in steps, as they all were at one moment."""
        await self._live_orders.follow(states, rows)
        async for state in in_steps(list(map(replace, rows))):
            yield describe.order(state, self._names())

    def visible(self, asker: Asker, order: OrderState | None) -> c.Order | None:
        """Describe an order if the user may see it."""
        if order is None or not access.may_see(self._names(), asker, order):
            return None
        return describe.order(order, self._names())

    async def _ask_log_about(self, asker: Asker, name: str) -> Outcome:
        """Ask the log about a client order id. Afterwards all earlier events are known here."""
        query, within_ms = OrderStatusQuery(0, 0, 0, 0), c.ENTER_WITHIN_MS
        outcome = await self._requests.submit(
            asker, query, meant=translate.refer_by_name(name), within_ms=within_ms
        )
        if outcome.reason == "TOO_LATE":  # This query was late, not the request with that ID.
            text = "the query for the client order ID did not reach the log in time"
            raise Refusal("UNAVAILABLE", text, retry_after_s=1)
        return outcome

    async def is_known(self, asker: Asker, name: str) -> bool:
        """Whether the log knows a request with this id; then its outcome counts, not our checks."""
        return (await self._ask_log_about(asker, name)).reason != "UNKNOWN_ID"

    async def _named_the_day_before(
        self, asker: Asker, name: str, *, is_target: bool
    ) -> OrderState | None:
        if not self._repeats.is_day_young:
            return None
        sessions = self._names().sharing(asker)
        for account_id in asker.rights:
            if has_right(asker, account_id, reads=False):
                states = await self._accounts.orders_of(asker, account_id)
                state = self._repeats.named(states, sessions, name, is_target=is_target)
                if state is not None:
                    return state
        return None

    async def describe_outcome(
        self, asker: Asker, states: OrderStates, outcome: Outcome
    ) -> c.Order:
        """The log can recognize a repeat of an order that the gateway has already dropped."""
        if (state := states.by_id.get(outcome.order_id)) is not None:
            return describe.order(state, self._names())
        if row := await recall_current(
            self._past_days, asker, outcome.order_id, self._reader.event_seq
        ):
            return describe.past_order(row, self._names())
        text = f"the request has taken effect on order {outcome.order_id}, which is no longer kept"
        raise Refusal("CLIENT_ORDER_ID_USED", text, is_replayed=outcome.is_repeat)
