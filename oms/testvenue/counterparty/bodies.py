"""The bodies of the routes under `/v1/test/counterparty`.

An HTTP gateway validates a request with these types, and passes it to the venue's control process.
As everywhere in the REST API, prices, quantities and IDs are strings.
"""

from typing import Annotated, Final, Literal

import msgspec
from msgspec import Meta

QUOTES_MAX: Final = 100
_Name = Annotated[str, Meta(min_length=1, max_length=64)]
_Id = Annotated[str, Meta(pattern=r"^[0-9]{1,19}$")]
_Decimal = Annotated[str, Meta(pattern=r"^[0-9]{1,12}(\.[0-9]{1,8})?$")]
_Amount = Annotated[str, Meta(pattern=r"^(rest|[0-9]{1,12}(\.[0-9]{1,8})?%?)$")]


class CounterpartyTarget(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """An order, by exactly one of its two IDs."""

    order_id: _Id | None = None
    client_order_id: _Name | None = None
    user: _Name | None = None


class CounterpartyFillRequest(CounterpartyTarget, frozen=True, kw_only=True):
    """An order, and the quantity to fill."""

    qty: _Amount = "rest"
    triggers_stops: bool = False


class CounterpartyBustRequest(CounterpartyTarget, frozen=True, kw_only=True):
    """An order, and the fill to bust."""

    fill: Annotated[int, Meta(ge=-(1 << 31), le=1 << 31)] = -1


class CounterpartyRejectRequest(CounterpartyTarget, frozen=True, kw_only=True):
    """An order, and the kind of request to reject."""

    of: Literal["cancel", "replace"] = "cancel"
    reason: _Name = "ORDER_NOT_CANCELABLE"


class CounterpartyLevel(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """One bid or offer."""

    qty: _Decimal
    price: _Decimal


class CounterpartyQuoteRequest(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True
):
    """Bids or offers to place."""

    symbol: _Name
    side: Literal["BUY", "SELL"]
    levels: Annotated[list[CounterpartyLevel], Meta(min_length=1, max_length=QUOTES_MAX)]


class CounterpartyWithdrawRequest(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True
):
    """The bids and offers to cancel."""

    symbol: _Name | None = None


class CounterpartyFill(msgspec.Struct, frozen=True, kw_only=True):
    """One execution of an order."""

    match_id: str
    qty: str
    price: str
    is_busted: bool


class CounterpartyOrder(msgspec.Struct, frozen=True, kw_only=True):
    """The state of an order after the counterparty's action."""

    order_id: str
    client_order_id: str | None
    user: str
    symbol: str
    side: str
    status: str
    price: str | None
    qty: str
    filled_qty: str
    leaves_qty: str
    fills: list[CounterpartyFill]


class CounterpartyQuotes(msgspec.Struct, frozen=True, kw_only=True):
    """The bids or offers that were placed."""

    orders: list[CounterpartyOrder]


class CounterpartyWithdrawal(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a withdrawal."""

    canceled_count: int
