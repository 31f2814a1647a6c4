"""Alpaca's dialect: its operations, and how a request is authenticated."""

import hmac
from collections.abc import Mapping
from typing import Final

from oms.gateways.api.auth.limits import Allowance
from oms.gateways.api.calls import HttpRequest
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects.alpaca.account import ACCOUNT
from oms.gateways.dialects.alpaca.activities import ACTIVITIES
from oms.gateways.dialects.alpaca.assets import ASSETS_AND_HOURS
from oms.gateways.dialects.alpaca.errors import translate_error
from oms.gateways.dialects.alpaca.market import MARKET
from oms.gateways.dialects.alpaca.orders import ORDERS
from oms.gateways.dialects.alpaca.parameters import read_parameters
from oms.gateways.dialects.alpaca.positions import POSITIONS
from oms.gateways.dialects.alpaca.trade_events import TRADE_EVENTS
from oms.gateways.dialects.alpaca.words import WORDS
from oms.gateways.dialects.service_limits import Published
from oms.gateways.dialects.table import Dialect

TRADING: Final = ORDERS | POSITIONS | ACCOUNT | ACTIVITIES | TRADE_EVENTS


def _check_secret(
    http_request: HttpRequest, parameters: Mapping[str, str], secret: str, now_ms: int
) -> bytes:
    """Compare the secret, which the request has in a header. Nothing is signed. Raises: Refusal."""
    del parameters, now_ms
    given = http_request.headers.get(b"apca-api-secret-key", b"")
    if not hmac.compare_digest(given, secret.encode()):
        raise Refusal("UNKNOWN_CREDENTIALS", "request is not authorized")
    return b""


ALPACA: Final = Dialect(
    prefix="/alpaca",
    public={},
    private=MARKET | TRADING,
    read=read_parameters,
    takes="",
    key_header=b"apca-api-key-id",
    check=_check_secret,
    words=WORDS,
    translate_error=translate_error,
    # The limit of the Market Data API depends on the subscription, so only trading is limited.
    service_limits=Published("requests", Allowance(200, window_s=60), TRADING | ASSETS_AND_HOURS),
)
