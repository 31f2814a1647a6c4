"""The types that define a dialect, which is another service's API on top of the venue's own.

A dialect consists of tables and functions, and `endpoint.py` carries out its requests. It changes
the venue only through the routes of the venue's API, so that permissions, repeated requests and
unknown outcomes work in the same way.
"""

import tomllib
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass
from http import HTTPStatus
from importlib import resources
from types import MappingProxyType
from typing import Final, NamedTuple, TypeVar

import msgspec

from oms.gateways.api.auth.limits import Header, Limits
from oms.gateways.api.calls import Call, HttpRequest, RequestParts, Route, carry_out
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.api.streams.stream import Stream
from oms.gateways.dialects.pending_buys import PendingBuys
from oms.gateways.dialects.service_limits import Published

_DIGITS_MAX: Final = 18
_NOTHING: Final[Mapping[str, object]] = {}
_Fields = Mapping[str, object]
_T = TypeVar("_T", bound=msgspec.Struct)
_W = TypeVar("_W")


@dataclass(eq=False, kw_only=True)
class ServiceRefusal(Refusal):
    """A refusal that names the service's own error, because only its dialect can raise it."""

    number: int
    text: str
    status: int = 400


class DialectRequest(NamedTuple):
    """A request to a dialect, after its login."""

    call: Call  # It has the login and the venue, but no parameters.
    parameters: Mapping[str, str]
    routes: Mapping[str, Route]  # The routes of the venue's own API, by method and path.
    limits: Limits
    pending_buys: PendingBuys
    has_safeguards: bool  # See `Dialect`.
    needs_complete_orders: bool = False  # A cancel or a stream must not depend on the database.

    async def perform(
        self,
        kind: type[_T],
        route: str,
        path: _Fields = _NOTHING,
        query: _Fields = _NOTHING,
        body: _Fields = _NOTHING,
    ) -> _T:
        """Call a route of the venue's API whose response has the type `kind`. Raises: Refusal."""
        parts = RequestParts(self.routes[route], *map(dict, (path, query, body)))
        answer = await carry_out(self.call, parts)
        if answer.is_repeat and not self.has_safeguards:
            raise Refusal("CLIENT_ORDER_ID_USED", "an earlier request has the same client order ID")
        assert isinstance(answer.said, kind)
        if self.needs_complete_orders:
            self.call.venue.recovery.require_complete(answer.said)
        return answer.said

    def word(self, name: str, words: Mapping[str, _W]) -> _W:
        """Look up a parameter's value in `words`. Raises: Refusal, which lists the valid ones."""
        if self.parameters[name] not in words:
            raise wrong_field(
                name, f"must be one of {', '.join(words)}, not {self.parameters[name]!r}"
            )
        return words[self.parameters[name]]


class Response(NamedTuple):
    """What an operation returns if it needs another status than 200, or headers of its own."""

    status: int
    body: object = None  # It is sent as JSON. A response with status 204 has no body.
    headers: Sequence[Header] = ()


class StreamedResponse(NamedTuple):
    """A response whose body is sent piece by piece, such as server-sent events.

    `start` gets a stream of the request's login, subscribes to its channels, and returns the pieces
    of the body. If it raises a Refusal, the client gets an ordinary error. The stream ends when the
    client disconnects, its key is revoked or the gateway stops.
    """

    start: Callable[[Stream], Awaitable[AsyncIterator[bytes]]]
    content_type: bytes = b"text/event-stream"
    headers: Sequence[Header] = ()


# An operation's function returns a `Response`, a `StreamedResponse`, or the JSON for status 200.
Answers = Callable[[DialectRequest], Awaitable[object]]
# It gets a refusal, the operation's name and its parameters, and returns the status and the body.
ErrorTranslator = Callable[[Refusal, str, Mapping[str, str]], tuple[int, object]]


class _Error(msgspec.Struct, frozen=True):
    codes: list[str]  # The venue's error codes that are translated to this error.
    status: int
    number: int
    text: str = ""


class Words(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A dialect's words for the venue's; `binance/words.toml` explains each table."""

    says: str
    fields: dict[str, str]
    types: dict[str, tuple[str, str, str]]
    types_shown: dict[str, str]
    times: dict[str, str]
    times_shown: dict[str, str]
    errors: list[_Error]
    same: dict[str, dict[str, object]]  # The constant fields of each kind of response.
    events: dict[str, str] = {}
    letters: dict[str, dict[str, str]] = {}

    def refuse(self, refusal: Refusal) -> tuple[int, object]:
        """The status and the body of an error. The body includes the venue's own code."""
        error = next(one for one in self.errors if refusal.code in one.codes)
        text, detail = error.text, refusal.detail
        if refusal.errors:
            ours = refusal.errors[0].pointer.removeprefix("/")
            name = self.fields.get(ours, ours)
            text, detail = text.format(name), f"{name} {refusal.errors[0].detail}"
        own = {"code": refusal.code, "detail": detail}
        return error.status, {"code": error.number, self.says: text or detail, "quorate": own}

    def error(self, refusal: Refusal, number: int, text: str) -> dict[str, object]:
        """The body of an error with the service's number and text."""
        own = {"code": refusal.code, "detail": refusal.detail}
        return {"code": number, self.says: text, "quorate": own}

    def read_order(self, request: "DialectRequest") -> dict[str, object]:
        """Translate a request to an order entry of the venue's API. Raises: Refusal."""
        parameters = request.parameters
        ord_type, time_in_force, needs = request.word("type", self.types)
        for name in needs.split():
            if not parameters.get(name):
                raise wrong_field(name, "is required", code="MISSING")
        body: dict[str, object] = {
            k: parameters[v] for k, v in self.fields.items() if v in parameters
        }
        for name in {"timeInForce", "time_in_force"} & parameters.keys():
            time_in_force = request.word(name, self.times)
        return body | {"ord_type": ord_type, "time_in_force": time_in_force}


def read_words(name: str) -> Words:
    """Read `words.toml` from the package of the dialect with that name."""
    text = resources.files(__package__).joinpath(name, "words.toml").read_text(encoding="utf-8")
    return msgspec.convert(tomllib.loads(text), Words)


class Operation(NamedTuple):
    """An endpoint of a dialect. The names of parameters are separated by spaces."""

    answer: Answers | dict[str, object] | list[object]  # A function, or a constant response.
    needs: str = ""  # The required parameters.
    takes: str = ""  # The optional parameters.
    counts_as: str = ""  # "orders", "cancels" or "reads". By default, the method decides.
    is_streamed: bool = False  # It must be set if `answer` returns a `StreamedResponse`.


class Dialect(NamedTuple):
    """Another service's API. Its operations are named by method and path.

    `read` returns a request's parameters. `check` verifies a request with the key's secret and the
    time in milliseconds, and returns the text that was signed. Both raise a Refusal.
    """

    prefix: str  # Every path starts with it.
    public: Mapping[str, Operation]  # Clients on the gateway's machine need no key for these.
    private: Mapping[str, Operation]
    read: Callable[[HttpRequest], dict[str, str]]
    takes: str  # The parameters that every operation accepts.
    key_header: bytes  # The header that carries the key ID.
    check: Callable[[HttpRequest, Mapping[str, str], str, int], bytes]
    words: Words
    translate_error: ErrorTranslator | None = None  # By default, the error's code alone decides.
    # It returns a request's weight from its name and parameters, if the service has weights.
    weigh: Callable[[str, Mapping[str, str]], int] | None = None
    # It returns the time at which a checked request expires, if the service's requests have one.
    expiry_ns: Callable[[Mapping[str, str]], int] | None = None
    alternatives: Mapping[str, str] = MappingProxyType(
        {}
    )  # What to use instead of an unsupported path.
    # A test venue tolerates nothing that the service rejects (docs/bots.md, Safeguards).
    has_safeguards: bool = True
    service_limits: Published | None = None  # They apply only without the safeguards.

    def refuse(self, refusal: Refusal, name: str, parameters: Mapping[str, str]) -> Response:
        """The response to a refused request. `name` is empty if the operation is unknown."""
        body: object
        if isinstance(refusal, ServiceRefusal):
            status, body = refusal.status, self.words.error(refusal, refusal.number, refusal.text)
        elif self.translate_error is None:
            status, body = self.words.refuse(refusal)
        else:
            status, body = self.translate_error(refusal, name, parameters)
        wait_s = refusal.retry_after_s or (1 if status == HTTPStatus.TOO_MANY_REQUESTS else 0)
        return Response(status, body, [(b"retry-after", b"%d" % wait_s)] if wait_s else [])


def number(parameters: Mapping[str, str], name: str, default: int = 0) -> int:
    """Read a parameter that is a non-negative integer. Raises: Refusal."""
    text = parameters.get(name)
    if text is None:
        return default
    if not text.isascii() or not text.isdigit() or len(text) > _DIGITS_MAX:
        raise wrong_field(name, f"must be a non-negative integer, not {text!r}")
    return int(text)
