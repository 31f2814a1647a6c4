"""Reads the parameters of a request to Alpaca's API."""

import json
import re
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Final

from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.schema.field_errors import read_query
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects import queries
from oms.gateways.dialects.table import DialectRequest

_DIGITS: Final = 9  # A float such as 271.52000000000004 means 271.52.
_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_FRACTION: Final = re.compile(r"(?<=:\d\d)\.(\d+)", re.ASCII)
_NS_DIGITS: Final = 9


def read_parameters(http_request: HttpRequest) -> dict[str, str]:
    """The query and the fields of the JSON body, as text. Raises: Refusal.

    A null and an empty string count as omitted, because typed SDKs send them for unset fields.
    """
    try:
        body = json.loads(http_request.body or b"{}", parse_float=_read_float, parse_int=str)
    except (ValueError, RecursionError) as error:
        raise Refusal("MALFORMED", f"the body is not valid JSON: {error}") from None
    if not isinstance(body, dict):
        raise Refusal("MALFORMED", "the body must be a JSON object")
    query = read_query(http_request.query)
    if "symbol" in query and http_request.path["rest"] == f"v2/positions/{query['symbol']}":
        del query["symbol"]  # The Go SDK repeats the last part of the path.
    given: dict[str, object] = {**query, **body}
    return {
        name: value if isinstance(value, str) else json.dumps(value)
        for name, value in given.items()
        if value not in (None, "")
    }


def _read_float(text: str) -> str:
    try:
        return queries.plain(round(Decimal(text), _DIGITS))
    except ArithmeticError:
        raise Refusal("MALFORMED", f"the number {text[:30]} is too large") from None


def choice(request: DialectRequest, name: str, words: tuple[str, ...], default: str = "") -> str:
    """One of these words, in any case, or the default if it is omitted. Raises: Refusal."""
    if name not in request.parameters:
        return default
    lowered = request._replace(parameters={name: request.parameters[name].lower()})
    return lowered.word(name, {word: word for word in words})


def flag(request: DialectRequest, name: str, *, default: bool = False) -> bool:
    """A boolean parameter. Raises: Refusal."""
    return choice(request, name, ("true", "false"), str(default).lower()) == "true"


def is_ascending(request: DialectRequest) -> bool:
    """Whether a list is to start with its oldest row. Raises: Refusal."""
    return choice(request, "direction", ("asc", "desc")) == "asc"


def time_ns(request: DialectRequest, name: str) -> int | None:
    """A time to the nanosecond, or the start of a date, by default in UTC. Raises: Refusal."""
    text = request.parameters.get(name)
    if text is None:
        return None
    try:
        moment = datetime.fromisoformat(_FRACTION.sub("", text, 1))
    except ValueError:
        raise wrong_field(name, f"must be a time like 2026-03-02T09:30:00Z, not {text!r}") from None
    fraction = _FRACTION.search(text)
    digits = (fraction[1] if fraction else "")[:_NS_DIGITS].ljust(_NS_DIGITS, "0")
    elapsed = (moment if moment.tzinfo else moment.replace(tzinfo=UTC)) - _EPOCH
    return elapsed // timedelta(seconds=1) * 10**_NS_DIGITS + int(digits)


def reject_combination(request: DialectRequest, name: str, *others: str) -> None:
    """Reject a request that has this parameter and one of the others. Raises: Refusal."""
    for other in others:
        if name in request.parameters and other in request.parameters:
            raise wrong_field(name, f"cannot be combined with {other}")
