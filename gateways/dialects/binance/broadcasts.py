"""Runs each of Binance's market streams once, for all connections that have subscribed to it.

`market_streams.py` adds and removes the subscribers. A feed runs only while it has a subscriber.
Its events are queued in their final form, so they keep their order with a connection's responses.
"""

import asyncio
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Final
from weakref import WeakValueDictionary

import msgspec

from oms.gateways.api.calls import Shared, fault
from oms.gateways.api.following.channels import Channel
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.outbox import Broadcast
from oms.gateways.api.streams.stream import Stream
from oms.gateways.api.streams.turns import Turns
from oms.gateways.dialects.binance.feeds import LiveFeed, PolledFeed
from oms.gateways.dialects.connection import JsonMessage, encode
from oms.gateways.dialects.endpoint import DialectEndpoint

_decode = msgspec.json.Decoder(JsonMessage).decode


@dataclass(eq=False)
class Subscriber:
    """One connection."""

    stream: Stream
    is_combined: bool  # Each event is wrapped with the name of its stream.
    audiences: set[_Audience] = field(default_factory=set)  # Those of which it is a member.

    def set_form(self, *, is_combined: bool) -> None:
        audiences = list(self.audiences)
        for audience in audiences:
            audience.remove(self)
        self.is_combined = is_combined
        for audience in audiences:
            audience.add(self)


class _Audience:
    """The subscribers of one stream."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.newcomers: set[Subscriber] = set()  # They become members at the next poll.
        self._members = {is_combined: Broadcast() for is_combined in (False, True)}

    @property
    def is_empty(self) -> bool:
        return not (self.newcomers or any(one.outboxes for one in self._members.values()))

    def add(self, who: Subscriber) -> None:
        who.audiences.add(self)
        self._members[who.is_combined].add(who.stream)

    def remove(self, who: Subscriber) -> None:
        self.newcomers.discard(who)
        if self in who.audiences:
            who.audiences.remove(self)
            self._members[who.is_combined].remove(who.stream)

    def send(self, events: Iterable[object]) -> None:
        for event in events:
            for is_combined, members in self._members.items():
                if members.outboxes:
                    members.say(self._encode(event, is_combined=is_combined))

    def admit_newcomers(self, first_events: list[object]) -> None:
        for who in self.newcomers:
            for event in first_events:
                who.stream.say_in_turn(self._encode(event, is_combined=who.is_combined))
            self.add(who)
        self.newcomers.clear()

    def _encode(self, event: object, *, is_combined: bool) -> bytes:
        return encode({"stream": self.name, "data": event} if is_combined else event)

    def fail(self) -> None:
        for who in self.newcomers:
            who.stream.end(End.FAULT)
        for members in self._members.values():
            members.fail()


class _Instrument:
    """Listens to an instrument's channel, and translates the events that arrive together."""

    def __init__(self, shared: Shared) -> None:
        self.feeds: dict[str, tuple[LiveFeed, _Audience]] = {}
        self._shared = shared
        self._loop = asyncio.get_running_loop()
        self._texts: list[bytes] = []

    def say(self, text: bytes) -> None:
        if not self._texts:
            self._loop.call_soon(self._translate)
        self._texts.append(text)

    async def wait_for_room(self) -> None:
        """The listener reads no past events."""

    def fail(self) -> None:
        for _, audience in self.feeds.values():
            audience.fail()

    def _translate(self) -> None:
        events, self._texts = [*map(_decode, self._texts)], []
        for name, (feed, audience) in self.feeds.items():
            try:
                audience.send(feed.translate(events))
            except Exception as error:  # noqa: BLE001 - the edge of one stream
                fault(self._shared, name, error)
                audience.fail()


class Broadcasts:
    """The running feeds of one gateway. The `feed` of a later subscriber is not used."""

    def __init__(self, shared: Shared, polls: Turns) -> None:
        self._shared = shared
        self._polls = polls
        self._instruments: dict[Channel, _Instrument] = {}
        self._polled: dict[str, tuple[asyncio.Task[None], _Audience]] = {}

    async def join_live(self, who: Subscriber, name: str, feed: LiveFeed, channel: Channel) -> None:
        """This does not suspend the caller, because it requests no past events."""
        if channel not in self._instruments:
            self._instruments[channel] = _Instrument(self._shared)
            await channel.listen(self._instruments[channel], channel.seq, lambda: None)
        _, audience = self._instruments[channel].feeds.setdefault(name, (feed, _Audience(name)))
        audience.add(who)
        if channel.is_over:
            audience.fail()

    def leave_live(self, who: Subscriber, name: str, channel: Channel) -> None:
        feeds = self._instruments[channel].feeds
        _, audience = feeds[name]
        audience.remove(who)
        if audience.is_empty:
            del feeds[name]
        if not feeds:
            channel.leave(self._instruments.pop(channel))

    def join_polled(self, who: Subscriber, name: str, feed: PolledFeed) -> None:
        if name not in self._polled:
            audience = _Audience(name)
            self._polled[name] = asyncio.ensure_future(self._poll(feed, audience)), audience
        _, audience = self._polled[name]
        audience.newcomers.add(who)

    def leave_polled(self, who: Subscriber, name: str) -> None:
        task, audience = self._polled[name]
        audience.remove(who)
        if audience.is_empty:
            del self._polled[name]
            task.cancel()

    async def _poll(self, feed: PolledFeed, audience: _Audience) -> None:
        loop = asyncio.get_running_loop()
        due_at = loop.time()
        while not audience.is_empty:
            due_at = max(due_at + feed.period_s, loop.time())
            await asyncio.sleep(due_at - loop.time())
            await self._polls.wait()
            await self._shared.venue.catch_up()
            try:
                events = await feed.poll()
                audience.send(events)
                audience.admit_newcomers(feed.first_events(events))
            except Refusal as refusal:  # If no node answers, the next poll makes up for this one.
                if refusal.code == "INTERNAL":
                    audience.fail()
            except Exception as error:  # noqa: BLE001 - the edge of one stream
                fault(self._shared, audience.name, error)
                audience.fail()


_IN_USE: Final[WeakValueDictionary[DialectEndpoint, Broadcasts]] = WeakValueDictionary()


def broadcasts_of(endpoint: DialectEndpoint, polls: Turns) -> Broadcasts:
    """Return the object that the endpoint's connections share."""
    return _IN_USE.setdefault(endpoint, Broadcasts(endpoint.shared, polls))
