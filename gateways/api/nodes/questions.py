"""Reads states and past events from the nodes, and keeps the gateway's responses in order.

Called by `account_queries.py` and `channel_table.py`. A result includes every event that the
gateway had at the call, and is returned only when the gateway has every event that the result
includes. Nothing that the gateway reads or derives afterward is therefore older. Every call returns
within its time limit, or raises a Refusal.
"""

import asyncio
from collections.abc import Callable
from functools import partial
from typing import Final, TypeVar

import msgspec

from oms.bounds import EVENT_BYTES
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.schema.problems import Refusal
from oms.messages import link as node
from oms.messages.event_records import unpack_event
from oms.messages.views import AccountView
from oms.venue.link.asker import Question
from oms.venue.link.commands import VenueLink
from oms.venue.link.freshness import State

NODE_ANSWERS_S: Final = 2.0  # beyond: UNAVAILABLE
LISTED_WITHIN_S: Final = 60.0  # This is longer, because one response has a session's open orders.

_T = TypeVar("_T")
_S = TypeVar("_S", bound=State)


class Questions:
    """The owner calls `note_progress` after new events, and after a change of the directory."""

    def __init__(self, link: VenueLink, reader: EventReader) -> None:
        self._link = link
        self._reader = reader
        self._progress = asyncio.Event()

    def note_progress(self) -> None:
        self._progress.set()

    async def past(self, topic: str, from_topic_seq: int) -> node.Records:
        """Return a page of a topic's past events. Raises: Refusal.

        A page with `is_end` has all events that were known here at the call. A full page is the
        same on every node that has begun the trading day, so a follower's lag does not matter.
        """
        known_seq = self._reader.event_seq
        day_seq = max(self._reader.day_seq, self._link.events.events_base + 1)
        page = await self._page(topic, from_topic_seq, min_seq=min(day_seq, known_seq))
        if not page.is_end or page.event_seq >= known_seq:
            return page
        if page.data:  # Only the few events that the follower lacks are left for the leader.
            last = unpack_event(page.data, len(page.data) - EVENT_BYTES)
            tail = await self._page(topic, last.topic_seq + 1, min_seq=known_seq)
            if tail.day_seq == page.day_seq and not tail.expired_seq:
                data = page.data + tail.data
                return msgspec.structs.replace(tail, data=data, expired_seq=page.expired_seq)
        return await self._page(topic, from_topic_seq, min_seq=known_seq)

    async def _page(self, topic: str, from_topic_seq: int, *, min_seq: int) -> node.Records:
        request = node.ReplayTopic(topic, from_topic_seq, as_records=True)
        found = await self._replay(request, min_seq)
        self._reader.know_day(found.day_seq)
        return found

    async def events(self, from_event_seq: int, min_seq: int = 0) -> node.Records:
        """Return a page of past events from a node that has `min_seq`. Raises: Refusal."""
        min_seq = max(min_seq, min(self._reader.event_seq, from_event_seq))
        return await self._replay(node.ReplayEvents(from_event_seq), min_seq)

    async def account(self, account_id: int, min_seq: int = 0) -> tuple[AccountView, int]:
        """Return an account, and the last event that it includes. Raises: Refusal."""
        return await self.ask(node.GetAccount(account_id), AccountView, min_seq)

    async def peek_at_account(self, account_id: int) -> tuple[AccountView, int]:
        """Like `account`, but the gateway can still lack events, and stays on standby.

        The caller must wait for the last event before it sends the account to a client.
        """
        request, min_seq = node.GetAccount(account_id), self._reader.event_seq
        read = partial(self._link.read_state, request, AccountView, min_seq=min_seq)
        return await self._respond(read, NODE_ANSWERS_S, awaits_events=False)

    async def open_orders(self, session_id: int) -> tuple[node.Orders, int]:
        """Return a session's open orders, and the last event that they include. Raises: Refusal."""
        return await self.ask(node.GetOpenOrders(session_id), node.Orders, within_s=LISTED_WITHIN_S)

    async def ask(
        self,
        request: node.Read,
        answer: type[_S],
        min_seq: int = 0,
        *,
        within_s: float = NODE_ANSWERS_S,
    ) -> tuple[_S, int]:
        """Return a state that also includes `min_seq`, and its last event. Raises: Refusal."""
        min_seq = max(min_seq, self._reader.event_seq)
        read = partial(self._link.read_state, request, answer, min_seq=min_seq)
        return await self._respond(read, within_s)

    async def _replay(
        self, request: node.ReplayEvents | node.ReplayTopic, min_seq: int
    ) -> node.Records:
        def read(take: Callable[[node.Records, int], bool]) -> Question:
            def use(body: bytes) -> bool:
                found = msgspec.msgpack.decode(body, type=node.Records)
                last = found.data[-EVENT_BYTES:]
                last_seq = unpack_event(last).event_seq if last else 0
                return found.event_seq >= min_seq and take(found, last_seq)

            return self._link.read(request, use, min_seq)

        found, _ = await self._respond(read, NODE_ANSWERS_S)
        return found

    async def _respond(
        self,
        read: Callable[[Callable[[_T, int], bool]], Question],
        within_s: float,
        *,
        awaits_events: bool = True,
    ) -> tuple[_T, int]:
        """Return the result and the last event that a read passes to its callback."""
        events = self._link.events
        if not events.has_been_current():
            text = "the gateway has not caught up with a leader since it started"
            raise Refusal("UNAVAILABLE", text, retry_after_s=1)
        answered: asyncio.Future[tuple[_T, int]] = asyncio.get_running_loop().create_future()

        def take(found: _T, event_seq: int) -> bool:
            if not answered.done():
                answered.set_result((found, event_seq))
            return True

        question = read(take)
        try:
            async with asyncio.timeout(within_s):  # `wait_for` can swallow a cancellation.
                found, event_seq = await answered
                while awaits_events and not (
                    self._reader.event_seq >= event_seq and events.has_directory_at(event_seq)
                ):
                    self._link.standby.wake()
                    self._progress.clear()
                    await self._progress.wait()
        except TimeoutError:
            text = "no node responded in time with current data"
            raise Refusal("UNAVAILABLE", text, retry_after_s=1) from None
        finally:
            if answered.cancelled() or not answered.done():  # This visits every open question.
                self._link.cancel(question)
        return found, event_seq
