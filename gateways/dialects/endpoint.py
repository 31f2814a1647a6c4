"""One request in a dialect: login, operation, and the answer or error in the dialect's form.

Called by the HTTP gateway for each path below a dialect's prefix. Promises: a request with
anything that is not offered does nothing at all; every answer has the dialect's form.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from ipaddress import ip_address
from typing import Final

from oms.gateways.api import limits
from oms.gateways.api.calls import Call, HttpRequest, NoParameters, Route, Shared, fault
from oms.gateways.api.logins import Login
from oms.gateways.api.names import Asker
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects.table import Dialect, DialectRequest, Operation, StreamedBooks
from oms.messages.views import UserView

# Requests without a key: no login has this number, and they share one limit.
ANYBODY: Final = Login(Asker(UserView(0, 0, "", b"", b"", {}), 0, {}), b"")
# The rate limit that a request counts against, by its method.
_LIMITS: Final = {"POST": "orders", "PATCH": "orders", "DELETE": "cancels"}
_MS: Final = 1_000_000
_NAMED: Final = re.compile(r"\{\w+}")  # part of a path

SecretOf = Callable[[bytes, int, str], str]  # by its file's number, user_id and key id


class DialectEndpoint:
    """See the module's header. `secret_of`: of an API key."""

    def __init__(
        self, dialect: Dialect, shared: Shared, routes: Iterable[Route], secret_of: SecretOf
    ) -> None:
        self.dialect = dialect
        self._shared = shared
        self._routes = {f"{route.method} {route.path}": route for route in routes}
        self._secret_of = secret_of
        self._shapes = {_NAMED.sub("{}", name): name for name in dialect.private}
        self.streamed_books: StreamedBooks = {}

    async def answer(self, http_request: HttpRequest) -> tuple[int, object]:
        """Returns HTTP's status, and what becomes JSON."""
        try:
            return 200, await self._carry_out(http_request)
        except Refusal as refusal:
            return self.dialect.words.refuse(refusal)
        except Exception as error:  # noqa: BLE001 - the edge of one request
            return self.dialect.words.refuse(fault(self._shared, http_request.target, error))

    async def _carry_out(self, http_request: HttpRequest) -> object:
        name, named = self._find_row(f"{http_request.method} /{http_request.path['rest']}")
        dialect, shared = self.dialect, self._shared
        operation = dialect.public.get(name) or dialect.private[name]
        said = dialect.read(http_request) | named
        who, signed = self.log_in(http_request, said, is_public=name in dialect.public)
        kind, now_ns = _LIMITS.get(http_request.method, "reads"), shared.clock.monotonic_ns()
        may, left = shared.limits.take(who.asker.user.user_id, kind, now_ns)
        if not may:
            raise limits.refusal(left)
        _check_parameters(operation, dialect.takes, said)
        if not callable(operation.answer):
            return operation.answer
        return await operation.answer(self.request(who, said, http_request.peer, signed))

    def _find_row(self, target: str) -> tuple[str, dict[str, str]]:
        """The dialect's row for a request, and the parameter in its path. Raises: Refusal."""
        if target in self.dialect.public or target in self.dialect.private:
            return target, {}
        parts = target.split("/")
        for place in range(1, len(parts)):
            shape = "/".join((*parts[:place], "{}", *parts[place + 1 :]))
            if shape in self._shapes:
                name = self._shapes[shape]
                return name, {name.split("/")[place].strip("{}"): parts[place]}
        raise Refusal("NOT_OFFERED", f"{target} is not supported by this venue")

    def request(
        self, who: Login, said: Mapping[str, str], peer: str, signed: bytes = b""
    ) -> DialectRequest:
        """A request as the dialect's functions get it. Raises: Refusal for an unknown symbol."""
        shared = self._shared
        names, symbol = shared.venue.names, said.get("symbol")
        if symbol and symbol not in names.symbols:
            raise Refusal("UNKNOWN_INSTRUMENT", names.no_instrument(symbol))
        call = Call(shared.venue, shared.logins, who, {}, NoParameters(), None, signed, peer)
        return DialectRequest(call, said, self._routes, self.streamed_books)

    def log_in(
        self, http_request: HttpRequest, said: Mapping[str, str], *, is_public: bool
    ) -> tuple[Login, bytes]:
        """The login, and the text that was signed. Raises: Refusal."""
        key_id = http_request.headers.get(self.dialect.key_header, b"").decode("latin-1")
        venue = self._shared.venue
        asker, number = venue.names.api_keys.get(key_id, (None, b""))
        if asker is None:
            if is_public and ip_address(http_request.peer).is_loopback:
                return ANYBODY, b""
            raise Refusal("UNKNOWN_CREDENTIALS", f"unknown API key {key_id!r}")
        if is_public:
            return Login(asker, b"", api_key_id=key_id), b""
        secret = self._secret_of(number, asker.user.user_id, key_id)
        signed = self.dialect.check(http_request, said, secret, venue.requests.log_ns() // _MS)
        return Login(asker, b"", api_key_id=key_id), signed

    def secret_of(self, who: Login) -> str:
        """The current secret of the login's API key; empty if there is none. Raises: Refusal."""
        asker, number = self._shared.venue.names.api_keys.get(who.api_key_id, (None, b""))
        return "" if asker is None else self._secret_of(number, asker.user.user_id, who.api_key_id)


def _check_parameters(operation: Operation, takes: str, said: dict[str, str]) -> None:
    """Refuse a request that lacks a parameter or has an unknown one. Raises: Refusal."""
    for name in operation.needs.split():
        if not said.get(name):
            raise wrong_field(name, "is required", code="MISSING")
    names = f"{operation.needs} {operation.takes}".split()
    for name in said:
        if name not in names and name not in takes.split():
            hint = f"the parameters are {', '.join(names) or 'none'}"
            raise Refusal("NOT_OFFERED", f"{name} is not supported by this venue; {hint}")
