"""Binance's dialect for spot trading, and who may ask.

Served by the HTTP gateway. `binance/market.py`, `binance/orders.py` and `binance/lists.py` have its
paths.
"""

import hmac
from collections.abc import Mapping
from typing import Final

from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.faults import read_query
from oms.gateways.api.problems import Refusal, wrong_field
from oms.gateways.dialects.binance.lists import LISTS
from oms.gateways.dialects.binance.market import WORDS
from oms.gateways.dialects.binance.orders import ORDERS
from oms.gateways.dialects.binance.public import MARKET
from oms.gateways.dialects.table import Dialect, number

AHEAD_MS: Final = 1_000  # that a request's clock may be
WINDOW_MS: Final = 5_000  # how old a request may be that does not say it
WINDOW_MS_MAX: Final = 60_000
_SIGNATURE: Final = b"signature="


def check(http_request: HttpRequest, said: Mapping[str, str], secret: str, now_ms: int) -> bytes:
    """The text that was signed: the query without its signature, then the body. Raises: Refusal."""
    signed = b"".join(
        b"&".join(one for one in part.split(b"&") if not one.startswith(_SIGNATURE))
        for part in (http_request.query, http_request.body)
    )
    made = hmac.new(secret.encode(), signed, "sha256").hexdigest()
    if not hmac.compare_digest(made.encode(), said.get("signature", "").lower().encode()):
        raise Refusal(
            "BAD_SIGNATURE", "signature must be the hex HMAC-SHA256 of the query and body"
        )
    if "timestamp" not in said:
        raise wrong_field("timestamp", "is required", code="MISSING")
    sent_ms = number(said, "timestamp")
    window_ms = min(number(said, "recvWindow", WINDOW_MS), WINDOW_MS_MAX)
    if not now_ms - window_ms <= sent_ms <= now_ms + AHEAD_MS:
        raise Refusal(
            "CLOCK_SKEW", f"timestamp is outside recvWindow; the venue's time is {now_ms}"
        )
    return signed


BINANCE: Final = Dialect(
    prefix="/binance",
    public=MARKET,
    private=ORDERS | LISTS,
    read=lambda http_request: read_query(
        b"&".join(filter(None, (http_request.query, http_request.body)))
    ),
    takes="timestamp recvWindow signature",
    key_header=b"x-mbx-apikey",
    check=check,
    words=WORDS,
)
