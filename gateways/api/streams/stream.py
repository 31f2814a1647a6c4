"""A client's stream of channels: their messages in order, and heartbeats.

Called by HTTP for each WebSocket and by gRPC for each `Watch`, which carry its messages. No message
of a channel is missing, or the channel or the stream ends with an error. A client then resumes
after the last message that it has received. `client_stream.py` has the rules for all streams.
"""

from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from functools import cached_property, partial
from typing import Final

import msgspec

from oms.gateways.api.auth.logins import Login
from oms.gateways.api.calls import Shared
from oms.gateways.api.read_right import Private, ReadRight
from oms.gateways.api.schema import stream_messages as m
from oms.gateways.api.schema.field_errors import read_json
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stream_end import End
from oms.gateways.api.stream_numbers import read_seq, write_seq
from oms.gateways.api.streams.client_stream import ClientStream
from oms.gateways.api.streams.state_channels import KINDS, StateChannels
from oms.gateways.api.streams.subscriptions import (
    MarketSubscription,
    OrdersSubscription,
    Subscription,
    no_longer_readable,
)
from oms.gateways.api.streams.turns import Pacing
from oms.gateways.api.streams.watched_state import Say

SUBSCRIPTIONS_MAX: Final = 64  # of one connection; beyond: refused
_OF_ACCOUNTS: Final = ("orders", "account")
_encode = msgspec.json.Encoder().encode
_DECODER: Final = msgspec.json.Decoder(m.Subscribe)


class Stream(ClientStream):
    """One connection."""

    def __init__(self, shared: Shared, states: StateChannels, pacing: Pacing, who: Login) -> None:
        super().__init__(shared, pacing, who)
        self.most = SUBSCRIPTIONS_MAX
        self._states = states
        self._channels: dict[str, Subscription] = {}
        self._resuming: dict[str, Subscription] = {}  # The channels that still replay.
        self._watched: dict[str, Say] = {}  # channels that send a latest state
        self._rights: dict[str, ReadRight] = {}  # Each channel of an account has one.

    def _heartbeat(self) -> bytes:
        directory = self._shared.venue.names.directory
        seqs = {name: write_seq(one.channel.seq, directory) for name, one in self._channels.items()}
        return _encode(m.Heartbeat(seqs))

    async def obey(self, text: bytes) -> None:
        """Subscribe or unsubscribe as the client asks; errors are answered on the stream."""
        try:
            await self.change_subscriptions(read_json(text, _DECODER))
        except Refusal as refusal:
            self.refuse(refusal)

    def refuse(self, refusal: Refusal) -> None:
        self.say(_encode(m.StreamError(refusal.code, refusal.detail)))

    async def change_subscriptions(self, asked: m.Subscribe) -> None:
        """Subscribe or unsubscribe, and confirm it on the stream. Raises: Refusal."""
        await self._shared.venue.catch_up()
        field = "account" if asked.channel in _OF_ACCOUNTS else "symbol"
        what = getattr(asked, field)
        if what is None and asked.channel != "cluster":
            raise Refusal("MALFORMED", f"{field} is required for channel {asked.channel}")
        name = asked.channel if asked.channel == "cluster" else f"{asked.channel}:{what}"
        if asked.op == "unsubscribe":
            self.leave(name)
            self.say(_encode(m.Unsubscribed(name)))
        elif len(self._channels) + len(self._watched) >= self.most:
            text = f"a connection can subscribe to at most {self.most} channels"
            raise Refusal("CAPACITY", text)
        elif asked.channel in KINDS:
            self._watch(name, what if asked.channel in _OF_ACCOUNTS else None)
        else:
            await self._subscribe(name, what, asked)

    def follows(self, name: str) -> bool:
        """Whether the stream is subscribed to the channel with that name."""
        return name in self._channels or name in self._watched

    def _watch(self, name: str, account: str | None) -> None:
        venue, asker = self._shared.venue, self.who.asker
        say = self._watched.get(name, self.say_in_turn)
        if account is not None and name not in self._watched:
            right = self._rights[name] = self.right_to(venue.accounts.id_of(asker, account))
            say = partial(self._say_private, right)
        self._states.watch(name, asker, say)
        self._watched[name] = say
        self.say(_encode(m.Subscribed(name, str(venue.seq))))

    def _say_private(self, right: ReadRight, text: bytes) -> None:
        self.say_own(Private(text, right))

    async def _subscribe(self, name: str, what: str, asked: m.Subscribe) -> None:
        venue = self._shared.venue
        self.leave(name)
        after = None if asked.after is None else read_seq(asked.after, venue.names.directory)
        if after is not None:
            await venue.recovery.before_query()
        if asked.channel != "orders":
            await self._start(name, MarketSubscription(self, await venue.market(what)), after)
            return
        account_id = venue.accounts.id_of(self.who.asker, what)
        right = self.right_to(account_id)
        with venue.entries.behind_subscription(account_id):
            channel = await venue.accounts.channel(self.who.asker, what)
        channel.followed.release()
        if not right.holds():  # A load can take seconds.
            raise no_longer_readable(name)
        self._rights[name] = right
        await self._start(name, OrdersSubscription(self, channel, right), after)

    async def _start(self, name: str, subscription: Subscription, after: int | None) -> None:
        seq = subscription.channel.seq if after is None else after
        confirmation = m.Subscribed(name, write_seq(seq, self._shared.venue.names.directory))
        begin = partial(self.say, _encode(confirmation))
        self._resuming[name] = subscription
        try:
            await subscription.start(seq, begin)
        except Refusal:
            self.leave(name)
            raise
        self._channels[name] = self._resuming.pop(name)

    def leave(self, name: str) -> None:
        """Unsubscribe from a channel without a confirmation."""
        self._rights.pop(name, None)
        if subscription := self._channels.pop(name, None) or self._resuming.pop(name, None):
            subscription.leave()
        if say := self._watched.pop(name, None):
            self._states.leave(name, say)

    def recheck_rights(self) -> None:
        """Also end the channels that their users may not read any more."""
        super().recheck_rights()
        for name in [name for name, right in self._rights.items() if not right.holds()]:
            if name not in self._resuming:  # Otherwise, the pending request raises this error.
                self.refuse(no_longer_readable(name))
            self.leave(name)

    def close(self) -> None:
        super().close()
        for name in (*self._channels, *self._resuming, *self._watched):
            self.leave(name)


class Streams:
    """All streams of the gateway."""

    def __init__(self, shared: Shared) -> None:
        self._shared = shared
        self._streams: dict[ClientStream, None] = {}
        self._is_closed = False

    @cached_property
    def pacing(self) -> Pacing:
        """The queues are created with the first stream, because they need the running loop."""
        return Pacing(self._shared.venue.requests.has_any_in_flight)

    @cached_property
    def _states(self) -> StateChannels:
        return StateChannels(self._shared.venue, self.pacing)

    def __iter__(self) -> Iterator[ClientStream]:
        return iter(self._streams)

    def open(self, who: Login) -> AbstractContextManager[Stream]:
        return self.serving(Stream(self._shared, self._states, self.pacing, who))

    @contextmanager
    def serving[S: ClientStream](self, stream: S) -> Iterator[S]:
        """Let the stream follow revocations and the gateway's state, and close it afterward."""
        stream.depend_on(stream.who)
        self._streams[stream] = None
        if self._is_closed:
            stream.end(End.GONE)
        try:
            yield stream
        finally:
            del self._streams[stream]
            stream.close()

    def recheck_rights(self) -> None:
        for stream in list(self._streams):
            stream.recheck_rights()

    def cut_off(self, reason: str) -> None:
        """End the open streams, because the gateway has no leader."""
        for stream in self._streams:
            stream.end(End.CUT_OFF, f"{reason}; resume at another gateway with `after`")

    def close(self) -> None:
        """End all streams, and any that opens later, so that clients resume at another gateway."""
        self._is_closed = True
        for stream in self._streams:
            stream.end(End.GONE)
