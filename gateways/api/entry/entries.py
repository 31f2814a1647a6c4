"""Decides which of an account's events a new order needs, so that it need not wait for a load.

Called by `order_commands.py` and `links.py`. The log recognizes a repeated request of the same
trading day, and the account's new events describe the order. A new order therefore overtakes a long
load, unless it could repeat a request of the previous day (`repeats.py`), or a subscriber is
waiting. A short load comes first, so that the gateway has nothing left to do after its response.
"""

import asyncio
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Final

from oms.gateways.api.following.channel_table import ChannelTable
from oms.gateways.api.following.channels import AccountContent, first_event
from oms.gateways.api.names import Asker
from oms.gateways.api.nodes.questions import Questions
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.repeats import Repeats
from oms.gateways.api.schema.problems import Refusal
from oms.messages.event_records import unpack_event
from oms.messages.link import Records
from oms.wire.transport import topics

SHORT_LOAD_ORDERS_MAX: Final = 1_000  # A short load has at most one page and so many open orders.


class Entries:
    """The new orders of all accounts."""

    def __init__(
        self, channels: ChannelTable, repeats: Repeats, questions: Questions, reader: EventReader
    ) -> None:
        self._channels = channels
        self._repeats = repeats
        self._questions = questions
        self._reader = reader
        # By account ID, a trading day's first event and whether orders may overtake on that day.
        self._verdicts: dict[int, tuple[int, bool]] = {}
        self._turns = defaultdict[int, asyncio.Lock](asyncio.Lock)
        self._subscribers = Counter[int]()  # These subscribers wait for an account's load.

    @contextmanager
    def behind_subscription(self, account_id: int) -> Iterator[None]:
        """Make new orders wait for the load too, so that the subscriber receives their events."""
        self._subscribers[account_id] += 1
        try:
            yield
        finally:
            self._subscribers[account_id] -= 1

    async def prepare(self, asker: Asker, account_id: int) -> OrderStates | None:
        """Return the orders that a request could repeat, if there can be any. Raises: Refusal."""
        channels = self._channels

        def is_load_optional() -> bool:
            return not (channels.is_loaded_for(asker, account_id) or self._subscribers[account_id])

        # A load can end or a subscriber can arrive while the nodes are queried.
        if is_load_optional() and await self._may_overtake(account_id) and is_load_optional():
            channels.follow_new_orders(asker, account_id)
            return None
        await channels.account(asker, account_id)
        return channels.accounts[account_id].states

    async def states_after(self, asker: Asker, account_id: int, order_id: int) -> OrderStates:
        """Return the orders that include one which the log has just accepted. Raises: Refusal."""
        with after_change("order"):
            return (await self.content_with(asker, account_id, order_id)).states

    async def content_with(self, asker: Asker, account_id: int, order_id: int) -> AccountContent:
        """Return an order's events. Only an older order waits for a load. Raises: Refusal."""
        if (new := self._channels.new_orders(account_id)) is not None:
            order = new.states.by_id.get(order_id)
            if order is not None and order.first_seq:
                return new
        await self._channels.account(asker, account_id)
        return self._channels.accounts[account_id]

    async def _may_overtake(self, account_id: int) -> bool:
        async with self._turns[account_id]:
            verdict = self._verdicts.get(account_id)
            if verdict is None or verdict[0] != self._reader.day_seq:
                page = await self._questions.past(topics.executions(account_id).decode(), 1)
                is_long = await self._is_load_long(account_id, page)
                verdict = page.day_seq, is_long and not await self._may_repeat_previous_day(page)
                self._verdicts[account_id] = verdict
        return verdict == (self._reader.day_seq, True)

    async def _is_load_long(self, account_id: int, first_page: Records) -> bool:
        if not first_page.is_end:
            return True
        account, _ = await self._questions.account(account_id)
        return account.live_orders > SHORT_LOAD_ORDERS_MAX

    async def _may_repeat_previous_day(self, first_page: Records) -> bool:
        day_seq, (first_seq, _) = first_page.day_seq, first_event(first_page)
        if not self._repeats.is_day_young or not first_seq or first_seq > day_seq > 0:
            return False
        if not day_seq:
            return True
        # A gateway that has started during the day has not seen when the day began.
        day = await self._questions.events(day_seq)
        return not day.data or self._repeats.is_repeatable(unpack_event(day.data).timestamp_ns)


@contextmanager
def after_change(subject: str) -> Iterator[None]:
    """A failed query must not tell the client that its request had no effect. Raises: Refusal."""
    try:
        yield
    except Refusal as refusal:
        if refusal.code == "NOT_FOUND":
            raise
        text = f"the {subject}'s state could not be read ({refusal.detail}); repeat the request"
        raise Refusal("OUTCOME_UNKNOWN", text) from None
