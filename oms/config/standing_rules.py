"""The `[[counterparty]]` tables of a venue's configuration.

`oms.config` includes them, and `oms.testvenue.counterparty.rules` applies them. Whatever can be
checked without the rest of the configuration is checked here, when a table is decoded.
"""

import re
from fractions import Fraction
from typing import Annotated, Final, Literal

import msgspec
from msgspec import Meta

REST: Final = "rest"
EVERY_MS_MAX: Final = 3_600_000
_AMOUNT: Final = re.compile(r"\d{1,12}(\.\d{1,4})?%?", re.ASCII)


class CounterpartyRule(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A standing rule of a test venue's counterparty. The first rule that matches an order applies.

    Attributes:
        symbol: The instrument of the orders that match. An empty string matches all instruments.
        user: The user whose orders match. An empty string matches all users.
        side: The side of the orders that match, which is BUY or SELL. SELL includes short sales. An
            empty string matches both sides.
        quantity: The quantity with which a matching order is entered, in shares. Write a fraction
            as a string. 0 matches all quantities.
        fills: The fills that the order receives. Each is a number of shares, a percentage of the
            order's quantity such as "20%", or "rest".
        then: The step after the fills. "cancel" cancels the remainder, and "bust" busts the last
            fill. With an empty string, the remainder stays open.
        every_ms: The time before each fill and before the step `then`, in milliseconds.
        reject_cancel: The reason with which the order's first cancel request is rejected, such as
            "ORDER_NOT_CANCELABLE". With an empty string, the request is not rejected.
    """

    symbol: str = ""
    user: str = ""
    side: Literal["", "BUY", "SELL"] = ""
    quantity: str | Annotated[int, Meta(ge=0)] = 0
    fills: list[str | int] = []
    then: Literal["", "cancel", "bust"] = ""
    every_ms: Annotated[int, Meta(ge=0, le=EVERY_MS_MAX)] = 0
    reject_cancel: str = ""

    def __post_init__(self) -> None:
        if not _AMOUNT.fullmatch(str(self.quantity)) or str(self.quantity).endswith("%"):
            raise ValueError(f"quantity: {self.quantity!r} is not a number of shares")
        fills = [str(fill) for fill in self.fills]
        for fill in fills:
            if fill != REST and not (_AMOUNT.fullmatch(fill) and Fraction(fill.rstrip("%"))):
                raise ValueError(
                    f'fills: {fill!r} is not a positive quantity, a percentage or "{REST}"'
                )
        if _percent_of(fills) > 100:
            raise ValueError("fills: the percentages add up to more than 100")
        if _is_complete(fills[:-1]):
            raise ValueError("fills: nothing is left of the order for the last fill")
        if self.then == "cancel" and _is_complete(fills):
            raise ValueError("then: the fills leave nothing to cancel")
        if self.then == "bust" and not fills:
            raise ValueError("then: a bust requires at least one fill")


class StandingRules(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The settings of the process that applies the rules, `<data>/counterparty.toml`."""

    counterparty: list[CounterpartyRule]
    metrics: str = "127.0.0.1:0"


def _percent_of(fills: list[str]) -> Fraction:
    return sum((Fraction(fill[:-1]) for fill in fills if fill.endswith("%")), Fraction())


def _is_complete(fills: list[str]) -> bool:
    return REST in fills or _percent_of(fills) == 100
