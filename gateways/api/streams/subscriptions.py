"""Connects a stream's outbox to a numbered channel.

`stream.py` creates the subscriptions. An instrument's subscribers share one listener of its
channel, so an event's cost does not grow with their number. A subscriber that resumes has a
listener of its own until it has exactly the messages that the others have.
"""

import abc
import asyncio
from collections.abc import Callable
from functools import partial
from typing import Final
from weakref import WeakValueDictionary

from oms.gateways.api.following.channels import Channel
from oms.gateways.api.read_right import Private, ReadRight
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.outbox import Broadcast, Outbox


class Subscription(abc.ABC):
    """A subscription to a numbered channel."""

    _has_left = False

    def __init__(self, outbox: Outbox, channel: Channel) -> None:
        self.channel = channel
        self.fail = partial(outbox.end, End.FAULT)
        self._outbox = outbox

    async def start(self, after: int, begin: Callable[[], object]) -> None:
        """See `Channel.listen`. Raises: Refusal, also if `leave` interrupts a replay."""
        await self.channel.listen(self, after, begin)
        if self._has_left:
            self.channel.leave(self)
            raise no_longer_readable(self.channel.name)

    async def wait_for_room(self) -> None:
        await self._outbox.wait_for_room()
        if self._has_left:
            raise no_longer_readable(self.channel.name)

    @abc.abstractmethod
    def say(self, text: bytes) -> None:
        """Queue the channel's next message."""

    def leave(self) -> None:
        self._has_left = True
        self.channel.leave(self)


class OrdersSubscription(Subscription):
    """A subscription to the orders of an account."""

    def __init__(self, outbox: Outbox, channel: Channel, right: ReadRight) -> None:
        super().__init__(outbox, channel)
        self._right = right

    def say(self, text: bytes) -> None:
        if not self._has_left:
            self._outbox.say_own(Private(text, self._right))


def no_longer_readable(channel: str) -> Refusal:
    return Refusal("NOT_ENTITLED", f"the user may no longer read {channel}")


class _Relay(Broadcast):
    """The listener that the subscribers of one channel share."""

    async def wait_for_room(self) -> None:
        """The relay reads no past events."""


_RELAYS: Final[WeakValueDictionary[Channel, _Relay]] = WeakValueDictionary()


class MarketSubscription(Subscription):
    """A subscription to the events of an instrument."""

    _seq = 0  # The number of the last message that `say` has got.
    _is_ahead = False  # A node has replayed events that the gateway has not yet received.
    _relay: _Relay | None = None
    _sharing: asyncio.Task[None] | None = None

    async def start(self, after: int, begin: Callable[[], object]) -> None:
        self._seq = after
        await super().start(after, begin)
        self._is_ahead = self._seq != self.channel.seq
        if not self._is_ahead:
            await self._share()

    def say(self, text: bytes) -> None:
        self._seq += 1
        self._outbox.say_in_turn(text)
        if self._is_ahead:  # The listeners cannot change while the channel calls them.
            self._is_ahead, self._sharing = False, asyncio.ensure_future(self._share())

    async def _share(self) -> None:
        """This is never suspended, because it requests no past events."""
        relay = self._relay = _RELAYS.setdefault(self.channel, _Relay())
        if not relay.outboxes:
            await self.channel.listen(relay, self.channel.seq, lambda: None)
        relay.add(self._outbox)
        self.channel.leave(self)

    def leave(self) -> None:
        super().leave()
        if self._sharing is not None:
            self._sharing.cancel()
        if self._relay is not None:
            self._relay.remove(self._outbox)
            if not self._relay.outboxes:
                self.channel.leave(self._relay)
