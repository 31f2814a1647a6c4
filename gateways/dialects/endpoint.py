"""Carries out one HTTP request to a dialect: its login, its rate limit and its operation.

A request with a parameter that is not supported has no effect. Every response, including every
error, has the dialect's form.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from typing import Final, NamedTuple

from oms.gateways.api.auth import limits
from oms.gateways.api.auth.logins import Login
from oms.gateways.api.calls import Call, HttpRequest, NoParameters, Route, Shared, fault
from oms.gateways.api.names import Asker
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects.local_clients import is_local
from oms.gateways.dialects.pending_buys import PendingBuys
from oms.gateways.dialects.rate_headers import RateHeaders, Usage
from oms.gateways.dialects.service_limits import ServiceLimits
from oms.gateways.dialects.table import (
    Dialect,
    DialectRequest,
    Operation,
    Response,
    StreamedResponse,
)
from oms.gateways.login_throttle import Source
from oms.messages.views import UserView

# The login of all requests without a key. No user has its ID, and they share one rate limit.
ANYBODY: Final = Login(Asker(UserView(0, 0, "", b"", b"", {}), 0, {}), b"")
# The rate limit that a request counts against, by its method.
_LIMITS: Final = {"POST": "orders", "PATCH": "orders", "DELETE": "cancels"}
_MS: Final = 1_000_000
_PATH_PARAMETER: Final = re.compile(r"\{\w+}")

# It returns an API key's secret, given the number of the master secret, the user ID and the key ID.
SecretOf = Callable[[bytes, int, str], str]


class Sender(NamedTuple):
    """The authenticated client of a request."""

    who: Login
    peer: str
    signed: bytes = b""  # The text that it has signed, if any.


class OpenedResponse(NamedTuple):
    """The body of a response that is streamed, with the login that it is for."""

    response: StreamedResponse
    who: Login


class DialectEndpoint:
    """Answers the requests of one dialect."""

    def __init__(
        self,
        dialect: Dialect,
        shared: Shared,
        routes: Iterable[Route],
        secret_of: SecretOf,
        rate_headers: RateHeaders,
    ) -> None:
        self.dialect = dialect
        self.shared = shared
        self.limits = shared.limits
        self._service = None if dialect.has_safeguards else dialect.service_limits
        if self._service is not None:
            self.limits = ServiceLimits(shared.limits, self._service, self._reset_ns)
        self._routes = {f"{route.method} {route.path}": route for route in routes}
        self._secret_of = secret_of
        self._rate_headers = rate_headers
        self._pending_buys = PendingBuys()
        self._templates = {
            _PATH_PARAMETER.sub("{}", name): name for name in (*dialect.public, *dialect.private)
        }

    def _reset_ns(self) -> int:
        return self.shared.venue.reset_ns()

    async def answer(self, http_request: HttpRequest) -> Response:
        """Carry out a request. The response's body is JSON or an `OpenedResponse`."""
        dialect, name = self.dialect, ""
        parameters: dict[str, str] = {}
        usages: list[Usage] = []
        await self.shared.venue.catch_up()
        try:
            name, in_path = self._find_operation(
                f"{http_request.method} /{http_request.path['rest']}"
            )
            parameters = dialect.read(http_request) | in_path
            self.shared.require_leader()
            who, signed = self.log_in(http_request, parameters, is_public=name in dialect.public)
            sender = Sender(who, http_request.peer, signed)
            response = await self.carry_out(name, parameters, sender, usages)
        except Refusal as refusal:
            response = dialect.refuse(refusal, name, parameters)
        except Exception as error:  # noqa: BLE001 - the edge of one request
            response = dialect.refuse(fault(self.shared, name, error), name, parameters)
        headers = self._rate_headers(usages[0]) if usages else []
        return Response(response.status, response.body, [*headers, *response.headers])

    async def carry_out(
        self, name: str, parameters: Mapping[str, str], sender: Sender, usages: list[Usage]
    ) -> Response:
        """Count a request and run its operation. Raises: Refusal.

        The state of the rate limits is appended to `usages`, also if the request is refused.
        """
        dialect, (who, peer, signed) = self.dialect, sender
        operation = dialect.public.get(name) or dialect.private[name]
        kind = operation.counts_as or _LIMITS.get(name.partition(" ")[0], "reads")
        weight = 0 if dialect.weigh is None else dialect.weigh(name, parameters)
        usage, refusal = self.count(who, kind, peer, weight)
        if refusal is None and self._service is not None and name in self._service.operations:
            usage, refusal = self._count_for_service(who, self._service.kind, usage)
        usages.append(usage)
        if refusal is not None:
            raise refusal
        check_parameters(operation, dialect.takes, parameters)
        if not callable(operation.answer):
            return Response(200, operation.answer)
        if kind != "reads" and dialect.expiry_ns is not None:
            deadline_ns = self.shared.venue.requests.in_log_time(dialect.expiry_ns(parameters))
            who = who._replace(asker=who.asker.until(deadline_ns))
        request = self.request(who, parameters, peer, signed)
        if kind == "reads":
            query = request._replace(needs_complete_orders=not operation.is_streamed)
            result = await self.shared.venue.recovery.answer(partial(operation.answer, query))
        else:
            result = await operation.answer(request)
        if isinstance(result, StreamedResponse):
            return Response(200, OpenedResponse(result, who), result.headers)
        return result if isinstance(result, Response) else Response(200, result)

    def count(self, who: Login, kind: str, peer: str, weight: int) -> tuple[Usage, Refusal | None]:
        """Count a request against the rate limits. Returns the usage, and a refusal if any."""
        shared, user_id = self.shared, who.asker.user.user_id
        now_ms = shared.venue.requests.log_ns() // _MS
        is_allowed, left = shared.limits.take(user_id, kind, shared.clock.monotonic_ns())
        used, refusal = self.limits.weights.take(peer, weight if is_allowed else 0, now_ms)
        return Usage(left, used, now_ms), refusal if is_allowed else limits.refusal(left)

    def _count_for_service(
        self, who: Login, kind: str, usage: Usage
    ) -> tuple[Usage, Refusal | None]:
        now_ns = self.shared.clock.monotonic_ns()
        is_allowed, left = self.limits.take(who.asker.user.user_id, kind, now_ns)
        refusal = None if is_allowed else limits.refusal(left, reason="RATE_LIMIT")
        return usage._replace(counted=left), refusal

    def _find_operation(self, target: str) -> tuple[str, dict[str, str]]:
        """The name of a request's operation, and the parameter in its path. Raises: Refusal."""
        if target in self.dialect.public or target in self.dialect.private:
            return target, {}
        parts = target.split("/")
        for place in range(1, len(parts)):
            template = "/".join((*parts[:place], "{}", *parts[place + 1 :]))
            if template in self._templates:
                name = self._templates[template]
                return name, {name.split("/")[place].strip("{}"): parts[place]}
        text = f"{target} is not supported by this venue"
        if alternative := self.dialect.alternatives.get(target.partition(" ")[2]):
            text += f"; use {alternative}"
        raise Refusal("NOT_OFFERED", text)

    def request(
        self, who: Login, parameters: Mapping[str, str], peer: str, signed: bytes = b""
    ) -> DialectRequest:
        """A request as the dialect's functions get it. Raises: Refusal for an unknown symbol."""
        shared = self.shared
        names, symbol = shared.venue.names, parameters.get("symbol")
        if symbol and symbol not in names.symbols:
            raise Refusal("UNKNOWN_INSTRUMENT", names.no_instrument(symbol))
        has_safeguards = self.dialect.has_safeguards
        if not has_safeguards:
            signed = b""  # An order's generated ID would otherwise follow from this text.
        call = Call(shared.venue, shared.logins, who, {}, NoParameters(), None, signed, peer)
        return DialectRequest(
            call, parameters, self._routes, self.limits, self._pending_buys, has_safeguards
        )

    def log_in(
        self, http_request: HttpRequest, parameters: Mapping[str, str], *, is_public: bool
    ) -> tuple[Login, bytes]:
        """The login, and the text that was signed. Raises: Refusal."""
        key_id = http_request.headers.get(self.dialect.key_header, b"").decode("latin-1")
        venue, guard = self.shared.venue, self.shared.logins.key_guard
        asker, number = venue.names.api_keys.get(key_id, (None, b""))
        if asker is None:
            if is_public and is_local(http_request):
                return ANYBODY, b""
            reason = None if key_id.isalnum() else "BAD_KEY_FORMAT"
            text = f"unknown API key {key_id!r}" if key_id else "the request requires an API key"
            refusal = Refusal("UNKNOWN_CREDENTIALS", text, reason=reason)
            if not key_id:
                raise refusal
            # The ID is not logged, because a client may have sent the secret in its place.
            raise guard.unknown(Source("", http_request.peer, "API key"), refusal)
        if is_public:
            return Login(asker, b"", api_key_id=key_id), b""
        secret = self._secret_of(number, asker.user.user_id, key_id)
        now_ms = venue.requests.clock_ns() // _MS
        signed = guard.check(
            Source.of(asker.user.name, http_request.peer, f"API key {key_id}"),
            lambda: self.dialect.check(http_request, parameters, secret, now_ms),
        )
        return Login(asker, b"", api_key_id=key_id), signed

    def secret_of(self, who: Login) -> str:
        """The current secret of the login's API key; empty if there is none. Raises: Refusal."""
        asker, number = self.shared.venue.names.api_keys.get(who.api_key_id, (None, b""))
        return "" if asker is None else self._secret_of(number, asker.user.user_id, who.api_key_id)


def check_parameters(operation: Operation, takes: str, parameters: Mapping[str, str]) -> None:
    """Refuse a request that lacks a parameter or has an unknown one. Raises: Refusal."""
    for name in operation.needs.split():
        if not parameters.get(name):
            raise wrong_field(name, "is required", code="MISSING")
    names = f"{operation.needs} {operation.takes}".split()
    for name in parameters:
        if name not in names and name not in takes.split():
            hint = f"the parameters are {', '.join(names) or 'none'}"
            raise Refusal("NOT_OFFERED", f"{name} is not supported by this venue; {hint}")
