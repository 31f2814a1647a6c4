"""Reads the terms of a new order from the program's request.

The observer cannot supply them for an order that is still held, or that the venue has rejected.
`http_messages.py` and `fix_messages.py` call this module. Malformed input raises no error.
"""

import re
from collections.abc import Mapping
from decimal import Decimal
from typing import Final

from oms.drill.verdict.record import Terms

_NUMBER: Final = re.compile(r"\d+\.?\d*|\.\d+")
_SIGNS: Final = {"buy": 1, "sell": -1, "sell_short": -1, "1": 1, "2": -1, "5": -1}
_CAN_WAIT: Final = ("", "day", "gtc", "0", "1")


def read_terms(fields: Mapping[str, str]) -> Terms | None:
    """`fields` are the parameters of an HTTP request, or the tags of a FIX message."""

    def first(*names: str) -> str:
        return next((fields[name] for name in names if name in fields), "")

    def number(*names: str) -> Decimal | None:
        return Decimal(text) if _NUMBER.fullmatch(text := first(*names)) else None

    symbol, sign = first("symbol", "55"), _SIGNS.get(first("side", "54").lower())
    if not symbol or sign is None:
        return None
    kind = first("type", "ord_type", "40").lower()
    stop_price = number("stopPrice", "stop_price", "99")
    return Terms(
        symbol=symbol,
        sign=sign,
        qty=number("quantity", "qty", "order_qty", "38") or Decimal(0),
        price=number("price", "limit_price", "44"),
        stop_price=stop_price or (Decimal(0) if "stop" in kind else None),
        is_market=kind in {"market", "1"} and first("time_in_force", "59").lower() in _CAN_WAIT,
    )
