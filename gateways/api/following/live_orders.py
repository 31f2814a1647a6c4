"""Finds out what recent events do not contain of live orders: their sessions, trailing stop prices.

Called by `channel_table.py` for the old orders of an account, and by `order_queries.py` for each
answer with trailing stops, whose prices change without an event. Nodes know both. Promises: a node
is asked again only after new events, and one at a time, because it looks through all orders.
"""

import asyncio
from collections.abc import Iterable
from typing import Final

from oms.gateways.api.nodes.questions import LISTED_WITHIN_S, Questions
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.recovery import Recovery
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.link import GetDirectory
from oms.messages.order import OrderState
from oms.messages.views import Directory


class LiveOrders:
    """See the module's header."""

    def __init__(self, questions: Questions, reader: EventReader, recovery: Recovery) -> None:
        self._questions = questions
        self._recovery = recovery
        self._reader = reader
        self._turn: Final = asyncio.Lock()

    async def find_owners(self, states: OrderStates) -> None:
        """Complete old orders from the reporting database and the nodes. Raises: Refusal."""
        await self._recovery.complete_orders(states)
        lacking = await states.table.search(_lacks_facts, only_open=True)
        for session_id in {one.session_id for one in lacking if one.session_id and not one.is_over}:
            await self._read_live_orders(states, session_id)
        if not (lacking and _is_owner_missing(states)):
            return
        for session_id in await self._active_sessions(states.account_id):
            await self._read_live_orders(states, session_id)
            if not _is_owner_missing(states):
                return

    async def find_old_orders(self, states: OrderStates) -> None:
        """Read the open orders without recent events from the nodes. Raises: Refusal.

        Before RULES_GATEWAY_LISTS, this replaces the log's list for a user without a grant.
        """
        for session_id in await self._active_sessions(states.account_id):
            await self._adopt_orders(states, session_id)
        await self.find_owners(states)

    async def _active_sessions(self, account_id: int) -> list[int]:
        """Return the sessions with open orders whose users have a grant on the account."""
        wanted = RowSelection(account_ids=(account_id,), also=Also.GRANTEES | Also.SESSIONS)
        part, _ = await self._questions.ask(GetDirectory(wanted=wanted), Directory)
        users = {one.user_id for one in part.users if account_id in one.entitlements}
        return [one.session_id for one in part.sessions if one.live_orders and one.user_id in users]

    async def _adopt_orders(self, states: OrderStates, session_id: int) -> None:
        while True:
            async with self._turn:
                found, seq = await self._questions.open_orders(session_id)
            orders = states.table.open_after(seq)
            if not any(one.event_seq > seq and not one.first_seq for one in orders):
                break  # No old order has changed since the node's answer.
        for view in found.orders:
            if view.account_id == states.account_id:
                states.adopt(view, self._reader.time_ns)

    async def follow(
        self, states: OrderStates, orders: Iterable[OrderState], within_s: float = LISTED_WITHIN_S
    ) -> None:
        """Update the prices of the trailing stops among these orders. Raises: Refusal.

        The time limit includes the wait behind other requests, so that these do not pile up.
        """
        sessions = [one.session_id for one in orders if one.is_trailing]
        for session_id in filter(None, dict.fromkeys(sessions)):
            seq = self._reader.event_seq
            if states.seen_seqs.get(session_id, -1) >= seq:
                continue
            try:
                async with asyncio.timeout(within_s), self._turn:
                    if states.seen_seqs.get(session_id, -1) < seq:
                        await self._read_live_orders(states, session_id)
            except TimeoutError:
                raise Refusal("UNAVAILABLE", "no node responded in time", retry_after_s=1) from None

    async def _read_live_orders(self, states: OrderStates, session_id: int) -> None:
        seq = self._reader.event_seq
        found, _ = await self._questions.open_orders(session_id)
        for view in found.orders:
            states.see(view)
        states.seen_seqs[session_id] = seq


def _lacks_facts(order: OrderState) -> bool:
    return not (order.session_id and order.has_terms)


def _is_owner_missing(states: OrderStates) -> bool:
    return any(not one.session_id for one in states.open_orders())
