"""Binance's spot API: its operations, and the checks of a signed request.

The HTTP gateway serves `BINANCE`.
"""

import hmac
import re
from collections.abc import Mapping
from decimal import Decimal
from functools import lru_cache
from typing import Final

from oms.gateways.api.auth.limits import Allowance
from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.schema.field_errors import read_query
from oms.gateways.api.schema.problems import Refusal, wrong_field
from oms.gateways.dialects.binance import errors, paging, weights
from oms.gateways.dialects.binance.account import ACCOUNT
from oms.gateways.dialects.binance.lists import LISTS
from oms.gateways.dialects.binance.market import WORDS
from oms.gateways.dialects.binance.orders import ORDERS
from oms.gateways.dialects.binance.public import MARKET
from oms.gateways.dialects.binance.replace import REPLACE
from oms.gateways.dialects.service_limits import Published
from oms.gateways.dialects.table import Dialect

AHEAD_MS: Final = 1_000  # A request's timestamp must be less far in the future.
WINDOW_MS: Final = 5_000  # The default of `recvWindow`.
WINDOW_MS_MAX: Final = 60_000
_WINDOW: Final = re.compile(r"[0-9]{1,18}(\.[0-9]{1,3})?")
_SIGNATURE: Final = b"signature="
_KEYED_HASHES_KEPT: Final = 1_024
_US_PER_MS: Final = 1_000
_NS_PER_US: Final = 1_000


def read_parameters(http_request: HttpRequest) -> dict[str, str]:
    """The parameters in a request's query and body. The query's take precedence, as at Binance.

    Raises: Refusal.
    """
    if http_request.headers.get(b"x-mbx-time-unit", b"MILLISECOND").upper() != b"MILLISECOND":
        raise Refusal("NOT_OFFERED", "X-MBX-TIME-UNIT must be MILLISECOND at this venue")
    in_query = read_query(http_request.query)
    return read_query(http_request.body) | in_query if http_request.body else in_query


def check(
    http_request: HttpRequest, parameters: Mapping[str, str], secret: str, now_ms: int
) -> bytes:
    """Verify a request's signature and time, and return the signed text. Raises: Refusal."""
    if not parameters.get("signature"):
        raise wrong_field("signature", "is required", code="MISSING")
    signed = _without_signature(http_request.query) + _without_signature(http_request.body)
    expected = _keyed_hash(secret).copy()
    expected.update(signed)
    given = parameters["signature"].lower()
    if not hmac.compare_digest(expected.hexdigest().encode(), given.encode()):
        text = "signature must be the hex HMAC-SHA256 of the query and body"
        raise Refusal("BAD_SIGNATURE", text)
    check_time(parameters, now_ms)
    return signed


def _without_signature(fields: bytes) -> bytes:
    return b"&".join([one for one in fields.split(b"&") if not one.startswith(_SIGNATURE)])


@lru_cache(maxsize=_KEYED_HASHES_KEPT)
def _keyed_hash(secret: str) -> hmac.HMAC:
    """An HMAC of nothing so far. Copying it is faster than setting up a new one."""
    return hmac.new(secret.encode(), digestmod="sha256")


def check_time(parameters: Mapping[str, str], now_ms: int) -> None:
    """Check `timestamp` and `recvWindow`. Raises: Refusal."""
    if "timestamp" not in parameters:
        raise wrong_field("timestamp", "is required", code="MISSING")
    window_us = _window_us(parameters.get("recvWindow", str(WINDOW_MS)))
    age_us = now_ms * _US_PER_MS - paging.microseconds(parameters, "timestamp")
    if age_us <= -AHEAD_MS * _US_PER_MS:
        text = f"timestamp is in the future; the venue's time is {now_ms}"
        raise Refusal("CLOCK_SKEW", text, reason="CLOCK_AHEAD")
    if age_us > window_us:
        text = f"timestamp is outside recvWindow; the venue's time is {now_ms}"
        raise Refusal("CLOCK_SKEW", text)


def expiry_ns(parameters: Mapping[str, str]) -> int:
    """The end of a request's `recvWindow`. The log enforces it for a request that is delayed."""
    window_us = _window_us(parameters.get("recvWindow", str(WINDOW_MS)))
    return (paging.microseconds(parameters, "timestamp") + window_us) * _NS_PER_US


@lru_cache
def _window_us(text: str) -> int:
    """The value of `recvWindow` in microseconds. Raises: Refusal."""
    if not _WINDOW.fullmatch(text):
        raise wrong_field("recvWindow", "must be a number with at most three decimals")
    if Decimal(text) > WINDOW_MS_MAX:
        raise errors.wrong_parameter("recvWindow", f"must be at most {WINDOW_MS_MAX}", "TOO_WIDE")
    return int(Decimal(text) * _US_PER_MS)


_NEW_ORDERS: Final = frozenset(
    name
    for name in ORDERS | REPLACE | LISTS
    if name.startswith("POST") and not name.endswith("/test")
)

BINANCE: Final = Dialect(
    prefix="/binance",
    public=MARKET,
    private=ORDERS | REPLACE | LISTS | ACCOUNT,
    read=read_parameters,
    takes="timestamp recvWindow signature",
    key_header=b"x-mbx-apikey",
    check=check,
    expiry_ns=expiry_ns,
    words=WORDS,
    translate_error=errors.translate_error,
    weigh=weights.of_request,
    service_limits=Published("orders", Allowance(100), _NEW_ORDERS, weight_per_minute=6_000),
    alternatives={
        "/api/v3/userDataStream": (
            "userDataStream.subscribe.signature of the WebSocket API instead of a listen key"
        )
    },
)
