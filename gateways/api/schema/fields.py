"""The types of fields in requests and answers, with their bounds and descriptions.

Used by `contract.py`, and by routes for their parameters. Checks and OpenAPI are made of these.
"""

from typing import Annotated, Final, Literal, TypeAlias

from msgspec import Meta

from oms.gateways.api.schema.text import TIME


def _form(pattern: str, description: str, example: str) -> Meta:
    """Text of that pattern; `$` alone would also accept a line break at the end."""
    return Meta(pattern=rf"^{pattern}$(?!\n)", description=description, examples=[example])


_DIGITS: Final = r"[0-9]{1,15}(\.[0-9]{1,12})?"
_DECIMAL: Final = "a decimal string without an exponent or separators, such as "
Decimal: TypeAlias = Annotated[str, _form(_DIGITS, f"{_DECIMAL}108.05", "108.05")]
SignedDecimal: TypeAlias = Annotated[str, _form(f"-?{_DIGITS}", f"{_DECIMAL}-0.05", "-0.05")]
_ID: Final = "1 to 64 printable ASCII characters without spaces"
ClientOrderId: TypeAlias = Annotated[str, _form(r"[!-~]{1,64}", _ID, "mm-1")]
Note: TypeAlias = Annotated[str, _form(r"[!-~]{1,24}", _ID.replace("64", "24"), "grid-7")]
_NOW: Final = "2026-12-21T14:30:00Z"
Time: TypeAlias = Annotated[str, _form(TIME[1:-1], f"a time in UTC, such as {_NOW}", _NOW)]
_DAY: Final = "a date in the form YYYYMMDD"
TradingDate: TypeAlias = Annotated[str, _form(r"[0-9]{8}", _DAY, "20261221")]
SeqText: TypeAlias = Annotated[str, Meta(pattern=r"^[0-9]{1,18}$(?!\n)")]
Name: TypeAlias = Annotated[str, Meta(min_length=1, max_length=32)]

Side: TypeAlias = Literal["BUY", "SELL", "SELL_SHORT", "SELL_SHORT_EXEMPT"]
OrdType: TypeAlias = Literal[
    "MARKET", "LIMIT", "STOP", "STOP_LIMIT", "MARKET_TO_LIMIT", "TRAILING_STOP",
    "TRAILING_STOP_LIMIT", "PEG_PRIMARY", "PEG_MARKET", "PEG_MIDPOINT",
]  # fmt: skip
TimeInForce: TypeAlias = Literal[
    "DAY", "GTC", "IOC", "FOK", "GTD", "GTT", "AT_THE_OPEN", "AT_THE_CLOSE"
]
PostOnly: TypeAlias = Literal["CANCEL", "SLIDE"]
SelfTrade: TypeAlias = Literal["CANCEL_NEWEST", "CANCEL_OLDEST", "CANCEL_BOTH", "DECREMENT"]
Trigger: TypeAlias = Literal["LAST_TRADE", "BEST_PRICE", "IF_TOUCHED"]
LinkRole: TypeAlias = Literal["ENTRY", "LEG"]
OrdStatus: TypeAlias = Literal[
    "NEW", "PARTIALLY_FILLED", "FILLED", "CANCELED", "REJECTED", "EXPIRED"
]
