"""The market streams of one WebSocket, and the methods with which a client manages them."""

import asyncio
from collections.abc import Iterable
from typing import Final

from oms.gateways.api.calls import fault
from oms.gateways.api.problems import Refusal
from oms.gateways.api.stream import End
from oms.gateways.dialects.binance.feeds import Feed, LiveFeed, PolledFeed, make_feed
from oms.gateways.dialects.connection import STREAMS_MAX, DialectConnection, JsonMessage, encode
from oms.gateways.dialects.table import ServiceRefusal

METHODS: Final = ("SUBSCRIBE", "UNSUBSCRIBE", "LIST_SUBSCRIPTIONS", "SET_PROPERTY", "GET_PROPERTY")
# These are the error codes of the market streams.
UNKNOWN_PROPERTY: Final = 0
INVALID_VALUE: Final = 1
INVALID_REQUEST: Final = 2
INVALID_JSON: Final = 3


def invalid_request(detail: str) -> Refusal:
    text = f"Invalid request: {detail}"
    return ServiceRefusal("MALFORMED", detail, number=INVALID_REQUEST, text=text)


class MarketStreams:
    """The feeds that a connection has subscribed to."""

    def __init__(self, connection: DialectConnection, *, is_combined: bool) -> None:
        self._connection = connection
        self._is_combined = is_combined  # Each event is wrapped with the name of its stream.
        self._feeds: dict[str, Feed] = {}  # The keys are the names of the streams.
        self._live: dict[str, dict[str, LiveFeed]] = {}  # The live feeds of each symbol.
        self._pollers: dict[float, asyncio.Task[None]] = {}  # There is one for each period.

    async def execute(self, method: str, params: object) -> object:
        """Carry out one of `METHODS`, and return its result. Raises: Refusal."""
        params = params or []
        if not isinstance(params, list):
            raise invalid_request("params must be a list")
        if method in {"SET_PROPERTY", "GET_PROPERTY"}:
            return self._access_property(params, is_setting=method == "SET_PROPERTY")
        if method == "LIST_SUBSCRIPTIONS":
            if params:
                raise invalid_request("too many parameters")
            return list(self._feeds)
        if not all(isinstance(name, str) for name in params):
            raise invalid_request("a stream name must be a string")
        if method == "SUBSCRIBE":
            await self.subscribe(params)
        else:
            self._unsubscribe(params)
        return None

    def _access_property(self, params: list[object], *, is_setting: bool) -> bool | None:
        if not params or not isinstance(params[0], str):
            raise invalid_request("property name must be a string")
        name, *values = params
        if len(values) > int(is_setting):
            raise invalid_request("too many parameters")
        if name != "combined":
            detail = "the only property is combined"
            raise ServiceRefusal(
                "MALFORMED", detail, number=UNKNOWN_PROPERTY, text="Unknown property"
            )
        if not is_setting:
            return self._is_combined
        if not values or not isinstance(values[0], bool):
            detail, text = "combined must be true or false", "Invalid value type: expected Boolean"
            raise ServiceRefusal("MALFORMED", detail, number=INVALID_VALUE, text=text)
        self._is_combined = values[0]
        return None

    async def subscribe(self, names: Iterable[str]) -> None:
        """Subscribe to all of these streams, or to none of them. Raises: Refusal."""
        added = [name for name in dict.fromkeys(names) if name not in self._feeds]
        if not added:
            return
        if len(self._feeds) + len(added) > STREAMS_MAX:
            raise Refusal("CAPACITY", f"a connection can have at most {STREAMS_MAX} streams")
        request = self._connection.public_request()
        feeds = {name: make_feed(request, name) for name in added}
        stream = self._connection.stream
        for feed in feeds.values():
            if isinstance(feed, PolledFeed):
                await feed.start()
            elif not stream.follows(f"market:{feed.symbol}"):
                await self._connection.subscribe("market", symbol=feed.symbol)
        self._feeds |= feeds
        for name, feed in feeds.items():
            if isinstance(feed, LiveFeed):
                self._live.setdefault(feed.symbol, {})[name] = feed
            elif feed.period_s not in self._pollers:
                self._pollers[feed.period_s] = asyncio.ensure_future(self._poll(feed.period_s))

    def _unsubscribe(self, names: Iterable[str]) -> None:
        for name in names:
            feed = self._feeds.pop(name, None)
            if isinstance(feed, LiveFeed):
                del self._live[feed.symbol][name]
                if not self._live[feed.symbol]:
                    del self._live[feed.symbol]
                    self._connection.stream.leave(f"market:{feed.symbol}")

    def translate(self, channel: str, events: list[JsonMessage]) -> list[bytes]:
        """The client's messages for events of one instrument's channel."""
        feeds = self._live.get(channel.removeprefix("market:"), {})
        return [
            self._wrap(name, payload)
            for name, feed in feeds.items()
            for payload in feed.translate(events)
        ]

    async def _poll(self, period_s: float) -> None:
        loop = asyncio.get_running_loop()
        due_at = loop.time()
        while True:
            due_at = max(due_at + period_s, loop.time())
            await asyncio.sleep(due_at - loop.time())
            for name, feed in list(self._feeds.items()):
                if isinstance(feed, PolledFeed) and feed.period_s == period_s:
                    await self._send_due_events(name, feed)

    async def _send_due_events(self, name: str, feed: PolledFeed) -> None:
        stream = self._connection.stream
        await self._connection.endpoint.shared.venue.catch_up()
        try:
            payloads = await feed.poll()
        except Refusal as refusal:  # If no node answers, the next poll makes up for this one.
            if refusal.code == "INTERNAL":
                stream.end(End.FAULT)
        except Exception as error:  # noqa: BLE001 - the edge of one stream
            fault(self._connection.endpoint.shared, name, error)
            stream.end(End.FAULT)
        else:
            if self._feeds.get(name) is feed:
                for payload in payloads:
                    stream.say(self._wrap(name, payload))

    def _wrap(self, name: str, payload: object) -> bytes:
        return encode({"stream": name, "data": payload} if self._is_combined else payload)

    def close(self) -> None:
        for poller in self._pollers.values():
            poller.cancel()
