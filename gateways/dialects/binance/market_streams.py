"""The market streams of one WebSocket, and the methods with which a client manages them."""

from collections.abc import Callable, Iterable
from functools import partial
from typing import Final

from oms.gateways.api.following.channels import Channel
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects.binance.broadcasts import Subscriber, broadcasts_of
from oms.gateways.dialects.binance.feeds import PolledFeed, make_feed
from oms.gateways.dialects.connection import STREAMS_MAX, DialectConnection
from oms.gateways.dialects.endpoint import ANYBODY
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
        self._subscriber = Subscriber(connection.stream, is_combined)
        self._broadcasts = broadcasts_of(connection.endpoint, connection.stream.pacing.polls)
        # For the name of each subscribed stream, this has the function that leaves it.
        self._feeds: dict[str, Callable[[], None]] = {}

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
            return self._subscriber.is_combined
        if not values or not isinstance(values[0], bool):
            detail, text = "combined must be true or false", "Invalid value type: expected Boolean"
            raise ServiceRefusal("MALFORMED", detail, number=INVALID_VALUE, text=text)
        self._subscriber.set_form(is_combined=values[0])
        return None

    async def subscribe(self, names: Iterable[str]) -> None:
        """Subscribe to all of these streams, or to none of them. Raises: Refusal."""
        added = [name for name in dict.fromkeys(names) if name not in self._feeds]
        if not added:
            return
        if len(self._feeds) + len(added) > STREAMS_MAX:
            raise Refusal("CAPACITY", f"a connection can have at most {STREAMS_MAX} streams")
        connection, broadcasts, who = self._connection, self._broadcasts, self._subscriber
        connection.check_public_access()
        # A feed can outlast its first subscriber, so it does not use that subscriber's login.
        request = connection.endpoint.request(ANYBODY, {}, connection.http_request.peer)
        feeds = {name: make_feed(request, name) for name in added}
        channels: dict[str, Channel] = {}
        for name, feed in feeds.items():
            if isinstance(feed, PolledFeed):
                await feed.start()
            else:
                channels[name] = await request.call.venue.market(feed.symbol)
        for name, feed in feeds.items():
            if isinstance(feed, PolledFeed):
                broadcasts.join_polled(who, name, feed)
                self._feeds[name] = partial(broadcasts.leave_polled, who, name)
            else:
                await broadcasts.join_live(who, name, feed, channels[name])
                self._feeds[name] = partial(broadcasts.leave_live, who, name, channels[name])

    def _unsubscribe(self, names: Iterable[str]) -> None:
        for name in names:
            if leave := self._feeds.pop(name, None):
                leave()

    def close(self) -> None:
        self._unsubscribe(list(self._feeds))
