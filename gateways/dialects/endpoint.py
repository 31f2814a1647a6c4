"""One request in a dialect: login, operation, and the answer or error in the dialect's form.

Called by the HTTP gateway for each path below a dialect's prefix. Promises: a request with
anything that is not offered does nothing at all; every answer has the dialect's form.
"""

import re
from collections.abc import Callable, Iterable, Mapping
from ipaddress import ip_address
from typing import Final

from oms.gateways.api import limits
from oms.gateways.api.calls import Asked, Call, NoParameters, Route, Shared, fault
from oms.gateways.api.logins import Login
from oms.gateways.api.names import Asker
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects.table import Ask, Dialect, Does, Pictures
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
        self.pictures: Pictures = {}

    async def answer(self, asked: Asked) -> tuple[int, object]:
        """Returns HTTP's status, and what becomes JSON."""
        try:
            return 200, await self._carry_out(asked)
        except Refusal as refusal:
            return self.dialect.words.refuse(refusal)
        except Exception as error:  # noqa: BLE001 - the edge of one request
            return self.dialect.words.refuse(fault(self._shared, asked.target, error))

    async def _carry_out(self, asked: Asked) -> object:
        name, named = self._find_row(f"{asked.method} /{asked.path['rest']}")
        dialect, shared = self.dialect, self._shared
        does = dialect.public.get(name) or dialect.private[name]
        said = dialect.read(asked) | named
        who, signed = self.log_in(asked, said, is_public=name in dialect.public)
        kind, now_ns = _LIMITS.get(asked.method, "reads"), shared.clock.monotonic_ns()
        may, left = shared.limits.take(who.asker.user.user_id, kind, now_ns)
        if not may:
            raise limits.refusal(left)
        _check_parameters(does, dialect.takes, said)
        if not callable(does.answer):
            return does.answer
        return await does.answer(self.ask(who, said, asked.peer, signed))

    def _find_row(self, asked: str) -> tuple[str, dict[str, str]]:
        """The dialect's row for a request, and the parameter in its path. Raises: Refusal."""
        if asked in self.dialect.public or asked in self.dialect.private:
            return asked, {}
        parts = asked.split("/")
        for place in range(1, len(parts)):
            shape = "/".join((*parts[:place], "{}", *parts[place + 1 :]))
            if shape in self._shapes:
                name = self._shapes[shape]
                return name, {name.split("/")[place].strip("{}"): parts[place]}
        raise Refusal("NOT_OFFERED", f"{asked} is not supported by this venue")

    def ask(self, who: Login, said: Mapping[str, str], peer: str, signed: bytes = b"") -> Ask:
        """A request as the dialect's functions get it. Raises: Refusal for an unknown symbol."""
        shared = self._shared
        names, symbol = shared.venue.names, said.get("symbol")
        if symbol and symbol not in names.symbols:
            raise Refusal("UNKNOWN_INSTRUMENT", names.no_instrument(symbol))
        call = Call(shared.venue, shared.logins, who, {}, NoParameters(), None, signed, peer)
        return Ask(call, said, self._routes, self.pictures)

    def log_in(
        self, asked: Asked, said: Mapping[str, str], *, is_public: bool
    ) -> tuple[Login, bytes]:
        """The login, and the text that was signed. Raises: Refusal."""
        key_id = asked.headers.get(self.dialect.key_header, b"").decode("latin-1")
        venue = self._shared.venue
        asker, number = venue.names.api_keys.get(key_id, (None, b""))
        if asker is None:
            if is_public and ip_address(asked.peer).is_loopback:
                return ANYBODY, b""
            raise Refusal("UNKNOWN_CREDENTIALS", f"unknown API key {key_id!r}")
        if is_public:
            return Login(asker, b"", api_key_id=key_id), b""
        secret = self._secret_of(number, asker.user.user_id, key_id)
        signed = self.dialect.check(asked, said, secret, venue.requests.log_ns() // _MS)
        return Login(asker, b"", api_key_id=key_id), signed

    def secret_of(self, who: Login) -> str:
        """The current secret of the login's API key; empty if there is none. Raises: Refusal."""
        asker, number = self._shared.venue.names.api_keys.get(who.api_key_id, (None, b""))
        return "" if asker is None else self._secret_of(number, asker.user.user_id, who.api_key_id)


def _check_parameters(does: Does, takes: str, said: dict[str, str]) -> None:
    """Refuse a request that lacks a parameter or has an unknown one. Raises: Refusal."""
    for name in does.needs.split():
        if not said.get(name):
            raise wrong_field(name, "is required", code="MISSING")
    names = f"{does.needs} {does.takes}".split()
    for name in said:
        if name not in names and name not in takes.split():
            hint = f"the parameters are {', '.join(names) or 'none'}"
            raise Refusal("NOT_OFFERED", f"{name} is not supported by this venue; {hint}")
