"""One connection to Binance's WebSocket API: its logon, its requests and its subscriptions.

`stream.py` passes in one request at a time. The REST API's operations serve the trading methods.
Binance accepts only Ed25519 keys for `session.logon`. The venue's API keys are HMAC keys, so it
accepts those there too.
"""

from collections.abc import Awaitable, Callable, Mapping
from http import HTTPStatus
from itertools import count
from typing import Final, NamedTuple

from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects import incomplete, queries
from oms.gateways.dialects.binance import weights
from oms.gateways.dialects.binance.dialect import check_time
from oms.gateways.dialects.binance.exchange_info import bucket_limit, weight_limit
from oms.gateways.dialects.binance.trading_methods import TRADING_METHODS, endpoint_of
from oms.gateways.dialects.binance.user_events import UserEvents
from oms.gateways.dialects.connection import DialectConnection, JsonMessage, encode
from oms.gateways.dialects.endpoint import ANYBODY, Sender, check_parameters
from oms.gateways.dialects.rate_headers import Usage
from oms.gateways.dialects.table import DialectRequest, Operation, Response, ServiceRefusal, number
from oms.messages.words import NS_PER_MS

_CHANNELS: Final = ("orders", "account")
_BOOLEANS: Final = {"true": True, "false": False}
_SIGNED: Final = Operation({}, "apiKey timestamp signature", "recvWindow")
_UNSIGNED: Final = Operation({})
_EVERY_METHOD_TAKES: Final = "returnRateLimits"
_OF_CONNECTION: Final = ("apiKey", _EVERY_METHOD_TAKES)  # The REST API has no such parameters.
Parameters = Mapping[str, str]


class _Subscription(NamedTuple):
    """A subscription to the events of one account."""

    subscription_id: int
    request: DialectRequest
    events: UserEvents
    ends_at_logout: bool


class Session:
    """The state of one connection to the WebSocket API."""

    def __init__(self, connection: DialectConnection, *, returns_rate_limits: bool) -> None:
        self._connection = connection
        self._shared = connection.endpoint.shared
        self._returns_rate_limits = returns_rate_limits
        self._connected_ms = self._now_ms()
        self._logon: DialectRequest | None = None
        self._logon_ms: int | None = None
        self._key_id: str | None = None
        self._subscriptions: dict[str, _Subscription] = {}  # The keys are the accounts' names.
        self._subscription_ids = count()
        self._last_events: list[bytes] = []  # They are sent after the present response.

    def _now_ms(self) -> int:
        return self._shared.venue.requests.clock_ns() // NS_PER_MS

    async def answer(self, request_id: object, method: str, params: object) -> None:
        """Carry out a request, and send its response."""
        parameters = _as_text(params) if isinstance(params, dict) else {}
        endpoint, usages = endpoint_of(method), list[Usage]()
        notice = None
        try:
            if not endpoint:
                self._count(method, usages)
            if params and not isinstance(params, dict):
                raise wrong_field("params", "must be an object")
            if parameters.get(_EVERY_METHOD_TAKES, "true") not in _BOOLEANS:
                raise wrong_field(_EVERY_METHOD_TAKES, "must be true or false")
            if endpoint:
                status, body, headers = await self._trade(endpoint, parameters, usages)
                notice = dict(headers).get(incomplete.HEADER)
            else:
                status, body = HTTPStatus.OK, await self._execute(method, parameters)
        except Refusal as refusal:
            status, body = self._refuse(refusal, endpoint, parameters)
        field = "result" if status == HTTPStatus.OK else "error"
        response: JsonMessage = {"id": request_id, "status": status, field: body}
        if notice:
            response["quorateIncomplete"] = notice.decode()
        is_asked = _BOOLEANS.get(parameters.get(_EVERY_METHOD_TAKES, ""), self._returns_rate_limits)
        if is_asked and usages:  # As in the REST API, a request with an invalid key is not counted.
            response["rateLimits"] = self._rate_limits(usages[0])
        for text in (encode(response), *self._last_events):
            self._connection.stream.say(text)
        self._last_events.clear()

    def _count(self, method: str, usages: list[Usage]) -> None:
        """Count a request that is not for an endpoint of the REST API. Raises: Refusal."""
        who = ANYBODY if self._logon is None else self._connection.stream.who
        peer = self._connection.http_request.peer
        weight = weights.of_method(method.removeprefix("v3/"))
        usage, above_limit = self._connection.endpoint.count(who, "reads", peer, weight)
        usages.append(usage)
        if above_limit is not None:
            raise above_limit

    def _rate_limits(self, usage: Usage) -> list[JsonMessage]:
        weight = weight_limit(self._connection.endpoint.limits) | {"count": usage.weight}
        bucket = usage.counted
        if bucket.kind != "orders":
            return [weight]
        return [bucket_limit("ORDERS", bucket.most) | {"count": bucket.used}, weight]

    def _refuse(
        self, refusal: Refusal, endpoint: str, parameters: Parameters
    ) -> tuple[int, object]:
        status, error, _ = self._connection.endpoint.dialect.refuse(refusal, endpoint, parameters)
        if refusal.retry_after_s and isinstance(error, dict):
            now_ms = self._now_ms()
            times = {"serverTime": now_ms, "retryAfter": now_ms + refusal.retry_after_s * 1_000}
            error |= {"data": times}
        return status, error

    async def _trade(self, endpoint: str, parameters: Parameters, usages: list[Usage]) -> Response:
        """Run an operation of the REST API. Raises: Refusal."""
        connection = self._connection
        if self._logon is None or "apiKey" in parameters or "signature" in parameters:
            for name in ("apiKey", "signature"):
                if not parameters.get(name):
                    raise wrong_field(name, "is required", code="MISSING")
            sender = await self._log_in(parameters)
        else:
            check_time(parameters, self._now_ms())
            connection.act_as(self._logon)
            sender = Sender(connection.stream.who, connection.http_request.peer)
        terms = {name: text for name, text in parameters.items() if name not in _OF_CONNECTION}
        return await connection.endpoint.carry_out(endpoint, terms, sender, usages)

    async def _execute(self, method: str, parameters: Parameters) -> object:
        found = METHODS.get(method.removeprefix("v3/"))
        if found is None:
            text = (
                f"{method} is not supported by this venue; use the REST API for market data. The"
                f" methods are {', '.join((*METHODS, *TRADING_METHODS))}"
            )
            raise Refusal("NOT_OFFERED", text)
        check_parameters(found.parameters, _EVERY_METHOD_TAKES, parameters)
        return await found.run(self, parameters)

    async def ping(self, _: Parameters) -> object:
        return {}

    async def time(self, _: Parameters) -> object:
        return {"serverTime": self._now_ms()}

    async def log_on(self, parameters: Parameters) -> object:
        self._logon = await self._verify(parameters)
        self._logon_ms, self._key_id = self._now_ms(), parameters["apiKey"]
        return await self.status(parameters)

    async def log_out(self, parameters: Parameters) -> object:
        self._logon = self._logon_ms = self._key_id = None
        for account, subscription in list(self._subscriptions.items()):
            if subscription.ends_at_logout:
                self._last_events.append(self._end_subscription(account))
        return await self.status(parameters)

    async def status(self, _: Parameters) -> object:
        return {
            "apiKey": self._key_id,
            "authorizedSince": self._logon_ms,
            "connectedSince": self._connected_ms,
            "returnRateLimits": self._returns_rate_limits,
            "serverTime": self._now_ms(),
            "userDataStream": bool(self._subscriptions),
        }

    async def list_subscriptions(self, _: Parameters) -> object:
        return [{"subscriptionId": one.subscription_id} for one in self._subscriptions.values()]

    async def subscribe(self, _: Parameters) -> object:
        if self._logon is None:
            detail = "send session.logon first, or use userDataStream.subscribe.signature"
            text = "You are not authorized to execute this request."
            raise ServiceRefusal("UNKNOWN_CREDENTIALS", detail, number=-1002, text=text, status=401)
        return await self._subscribe(self._logon, ends_at_logout=True)

    async def subscribe_with_signature(self, parameters: Parameters) -> object:
        return await self._subscribe(await self._verify(parameters), ends_at_logout=False)

    async def unsubscribe(self, parameters: Parameters) -> object:
        accounts = list(self._subscriptions)
        if "subscriptionId" in parameters:
            wanted = number(parameters, "subscriptionId")
            accounts = [
                one for one in accounts if self._subscriptions[one].subscription_id == wanted
            ]
            if not accounts:
                detail = f"the connection has no subscription {wanted}"
                text = "User Data Stream subscription not active."
                raise ServiceRefusal("NOT_FOUND", detail, number=-2036, text=text)
        self._last_events += [self._end_subscription(account) for account in accounts]
        return {}

    async def _verify(self, parameters: Parameters) -> DialectRequest:
        """A request of the key's user, for use in a subscription. Raises: Refusal."""
        await self._log_in(parameters)
        assert self._connection.owner is not None
        return self._connection.owner

    async def _log_in(self, parameters: Parameters) -> Sender:
        """Check a request's key and signature. Raises: Refusal."""
        connection = self._connection
        signed = "&".join(f"{name}={parameters[name]}" for name in sorted(parameters))
        headers = {connection.endpoint.dialect.key_header: parameters["apiKey"].encode()}
        http_request = connection.http_request._replace(query=signed.encode(), headers=headers)
        return await connection.log_in(http_request, parameters)

    async def _subscribe(self, request: DialectRequest, *, ends_at_logout: bool) -> object:
        connection = self._connection
        request = connection.act_as(request)
        account = queries.own_account(request)
        if account in self._subscriptions:
            detail = f"the connection is already subscribed to account {account}"
            text = "User Data Stream subscription already active."
            raise ServiceRefusal("WRONG_STATE", detail, number=-2035, text=text)
        events = UserEvents()
        if not request.has_safeguards:
            await events.skip_present_balances(request)
        for channel in _CHANNELS:
            await connection.subscribe(channel, account=account)
        subscription_id = next(self._subscription_ids)
        self._subscriptions[account] = _Subscription(
            subscription_id, request, events, ends_at_logout
        )
        return {"subscriptionId": subscription_id}

    def _end_subscription(self, account: str) -> bytes:
        """End a subscription, and return its last event."""
        for channel in _CHANNELS:
            self._connection.stream.leave(f"{channel}:{account}")
        event = {"e": "eventStreamTerminated", "E": self._now_ms()}
        subscription_id = self._subscriptions.pop(account).subscription_id
        return encode({"subscriptionId": subscription_id, "event": event})

    def end_lost_subscriptions(self) -> list[bytes]:
        """End the subscriptions whose user may no longer read the account. Returns their events."""
        stream = self._connection.stream
        lost = [one for one in self._subscriptions if not stream.follows(f"orders:{one}")]
        return [self._end_subscription(account) for account in lost]

    async def translate(self, message: JsonMessage) -> list[bytes]:
        """The client's messages for a message of the channel `orders` or `account`."""
        subscription = self._subscriptions.get(message["channel"].partition(":")[2])
        if subscription is None:
            return []
        events = await subscription.events.translate(subscription.request, message)
        head = {"subscriptionId": subscription.subscription_id}
        return [encode(head | {"event": event}) for event in events]


def _as_text(params: Mapping[str, object]) -> dict[str, str]:
    """The parameters as they appear in the text that is signed."""
    return {
        name: value if isinstance(value, str) else encode(value).decode()
        for name, value in params.items()
    }


class Method(NamedTuple):
    """A method of the WebSocket API."""

    run: Callable[[Session, Parameters], Awaitable[object]]
    parameters: Operation = _UNSIGNED  # Only the names of its parameters are used.


METHODS: Final = {
    "ping": Method(Session.ping),
    "time": Method(Session.time),
    "session.logon": Method(Session.log_on, _SIGNED),
    "session.status": Method(Session.status),
    "session.logout": Method(Session.log_out),
    "session.subscriptions": Method(Session.list_subscriptions),
    "userDataStream.subscribe": Method(Session.subscribe),
    "userDataStream.subscribe.signature": Method(Session.subscribe_with_signature, _SIGNED),
    "userDataStream.unsubscribe": Method(Session.unsubscribe, Operation({}, "", "subscriptionId")),
}
