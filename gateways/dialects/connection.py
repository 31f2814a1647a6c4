"""What the WebSockets of all dialects have in common.

The HTTP gateway makes a `DialectConnection` for each socket. Its subclasses in `binance/stream.py`
and `alpaca/stream.py` read and write the messages.
"""

import abc
import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from functools import partial
from typing import Any, Final

import msgspec

from oms.gateways.api.auth.logins import Login
from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.schema.stream_messages import Subscribe
from oms.gateways.api.stream_end import End
from oms.gateways.api.streams.stream import Stream
from oms.gateways.dialects import linked, queries
from oms.gateways.dialects.endpoint import DialectEndpoint, Sender
from oms.gateways.dialects.key_secrets import KeySecrets
from oms.gateways.dialects.table import DialectRequest

STREAMS_MAX: Final = 1_024  # Bots open a second connection only above Binance's limit.
BEHIND_MS: Final = 20  # An event is delayed so long, so that the response arrives first.
_AGAIN_S: Final = 0.2
encode = msgspec.json.Encoder().encode
JsonMessage = dict[str, Any]  # type: ignore[explicit-any]  # JSON


class DialectConnection(abc.ABC):
    """The base class of a dialect's WebSockets."""

    is_binary = False  # The messages are sent as binary frames, and not as text.
    has_heartbeats = False  # `translate` gets a heartbeat every second.

    def __init__(
        self, endpoint: DialectEndpoint, stream: Stream, http_request: HttpRequest
    ) -> None:
        self.endpoint, self.stream, self.http_request = endpoint, stream, http_request
        stream.most = STREAMS_MAX
        self.owner: DialectRequest | None = None  # It is set when the client has logged in.
        self._secrets = KeySecrets(endpoint, stream)

    @abc.abstractmethod
    async def begin(self) -> None:
        """Subscribe to what the address names. Raises: Refusal."""

    @abc.abstractmethod
    async def obey(self, text: bytes) -> None:
        """Carry out a client's request; the answer is the result or a refusal."""

    @abc.abstractmethod
    def translate_now(self, texts: list[bytes]) -> list[bytes] | None:
        """The client's messages for a batch of the stream, or None if any needs `translate`."""

    @abc.abstractmethod
    async def translate(self, text: bytes) -> list[bytes]:
        """The client's messages for one message of the stream."""

    def batches(self) -> AsyncIterator[list[bytes]]:
        """The messages for each write to the client, if any, until the stream ends."""
        return self.stream.translated(self, has_heartbeats=self.has_heartbeats)

    def last_messages(self, why: End) -> list[bytes]:
        """The messages with which the dialect announces this end of the stream, if any."""
        del why
        return []

    def close(self) -> None:  # noqa: B027 - A connection without tasks has nothing to do.
        """Stop the connection's tasks. The gateway calls this once the connection has ended."""

    def check_public_access(self) -> None:
        """Check that the key from the handshake allows market data. Raises: Refusal."""
        who, _ = self.endpoint.log_in(self.http_request, {}, is_public=True)
        self.stream.depend_on(who)

    def act_as(self, request: DialectRequest) -> DialectRequest:
        """Subscribe with this request's login from now on. Returns it with its present rights."""
        who = request.call.who
        assert isinstance(who, Login)
        asker = request.call.venue.names.asker_by_id(who.asker.user.user_id)
        self.stream.who = who._replace(asker=asker or who.asker)
        return self.endpoint.request(self.stream.who, {}, self.http_request.peer)

    async def log_in(self, http_request: HttpRequest, parameters: Mapping[str, str]) -> Sender:
        """Log the connection in with a request's key. Raises: Refusal."""
        who, signed = self.endpoint.log_in(http_request, parameters, is_public=False)
        self._secrets.add(who)
        self.stream.who = who
        self.stream.depend_on(who)
        self.owner = self.endpoint.request(who, {}, http_request.peer)
        return Sender(who, http_request.peer, signed)

    async def subscribe(self, channel: str, **of: str) -> None:
        """Subscribe to a channel of the API, with all messages from now on. Raises: Refusal."""
        request = msgspec.convert({"op": "subscribe", "channel": channel} | of, Subscribe)
        await self.stream.change_subscriptions(request)


async def wait_for_answer(request: DialectRequest, happened_ms: int) -> None:
    """Return when the client has had time to read the answer to the request behind an event."""
    await asyncio.sleep(max(0, happened_ms + BEHIND_MS - queries.now_ms(request)) / 1_000)


async def ask_until_answered[T](question: Callable[[], Awaitable[T]]) -> T:
    """Ask again until a node answers: later messages build on this answer."""
    while True:
        try:
            return await question()
        except Refusal as refusal:
            if refusal.code != "UNAVAILABLE":
                raise
            await asyncio.sleep(_AGAIN_S)


async def link_of(request: DialectRequest, order: c.Order) -> c.Link | None:
    """The present state of the link of an order in an event, if the order has one."""
    links = await ask_until_answered(partial(linked.links_of, request, [order]))
    return links.get(order.link_id)
