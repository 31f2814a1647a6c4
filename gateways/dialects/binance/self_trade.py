"""Binance's names for the modes of self-trade prevention.

`NONE` stands for an order without a mode of its own. The mode of its account then applies, which an
order cannot turn off and which gateways do not know.
"""

from typing import Final

from oms.gateways.api.schema import contract as c
from oms.gateways.dialects.binance.errors import wrong_parameter

PARAMETER: Final = "selfTradePreventionMode"
DEFAULT_MODE: Final = "NONE"
_OFFERED: Final = {
    DEFAULT_MODE: None,
    "EXPIRE_TAKER": "CANCEL_NEWEST",
    "EXPIRE_MAKER": "CANCEL_OLDEST",
    "EXPIRE_BOTH": "CANCEL_BOTH",
}
_SHOWN: Final = {ours: theirs for theirs, ours in _OFFERED.items()} | {"DECREMENT": "DECREMENT"}
ALLOWED_MODES: Final = list(_OFFERED)


def read_mode(mode: str) -> str | None:
    """The venue's word for a mode. Raises: Refusal."""
    if mode not in _OFFERED:
        detail = f"must be one of {', '.join(_OFFERED)}, not {mode!r}"
        raise wrong_parameter(PARAMETER, detail, "MODE_NOT_ALLOWED")
    return _OFFERED[mode]


def mode_of(order: c.Order) -> str:
    """Binance's word for an order's mode."""
    return _SHOWN[order.self_trade]
