"""Translates the venue's refusals into Alpaca's errors."""

from collections.abc import Mapping
from typing import Final

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.dialects.alpaca.words import WORDS

# Bots search a message for Alpaca's phrase, because several causes share one number.
_PHRASES: Final = {
    "INSUFFICIENT_CASH": "insufficient buying power",
    "INSUFFICIENT_SHARES": "insufficient qty available for order",
    "SHORT_NOT_ALLOWED": "account is not allowed to short",
    "CLIENT_ORDER_ID_USED": "client_order_id must be unique",
    "MARKET_CLOSED": "this venue does not queue orders for the next session",
}


def translate_error(
    refusal: Refusal, operation: str, parameters: Mapping[str, str]
) -> tuple[int, JsonObject]:
    """The status and the body of an error. The field `quorate` has the venue's own code."""
    meaning = refusal.code
    is_sale = operation == "POST /v2/orders" and parameters.get("side") == "sell"
    if meaning == "POSITION_LIMIT" and is_sale and refusal.figures().get("limit") == "0":
        meaning = "SHORT_NOT_ALLOWED"
    status, body = WORDS.refuse(Refusal(meaning, refusal.detail, errors=refusal.errors))
    assert isinstance(body, dict)
    body["quorate"]["code"] = refusal.code
    if operation.startswith("PATCH"):  # A replace calls `trail_price` by another name.
        body["message"] = body["message"].replace("trail_price", "trail")
    if meaning in _PHRASES and not refusal.is_delisted:
        body["message"] = f"{_PHRASES[meaning]}: {body['message']}"
    return status, body
