"""What the counterparty's calls return and raise.

Quantities are in shares and prices in units of the currency, both as decimals, whatever the
instrument's scales are. The rest of the package computes with the venue's integers.
"""

from decimal import Decimal
from enum import StrEnum
from typing import Final

import msgspec

from oms.errors import CommandRejected, InvalidArgument

READ: Final = "docs/counterparty.md"


class Cause(StrEnum):
    """Why a call was rejected. Each value equals its name as a string.

    Attributes:
        NO_ORDER: No matching order was accepted in time.
        AMBIGUOUS_ORDER: Several open orders have the client order ID.
        ORDER_DONE: The order is filled, canceled or expired.
        ABOVE_REMAINDER: The quantity exceeds the order's open quantity.
        LOT_SIZE: The quantity is not a multiple of the lot size.
        NOT_TRADING: The instrument is halted, closed or in an auction.
        NOT_IN_BOOK: The order is an untriggered stop order, is dormant, or is a suspended peg.
        ORDER_AHEAD: Another order would receive all or part of the fill.
        TRIGGERS_STOP: The action would trigger a stop order.
        PRICE_BAND: The order's price is outside the instrument's price band.
        CROSSES_BOOK: A bid or offer would trade as soon as it is entered.
        NO_FILL: The order has no such fill with the counterparty.
        NOT_BUSTABLE: The fill is already busted, or is from before a new day, reset, split,
            dividend or delisting.
        VENUE_REJECTED: The venue rejected the counterparty's order, for the reason in the message.
        BOOK_BUSY: Other orders changed the instrument's book before every attempt.
    """

    NO_ORDER = "NO_ORDER"
    AMBIGUOUS_ORDER = "AMBIGUOUS_ORDER"
    ORDER_DONE = "ORDER_DONE"
    ABOVE_REMAINDER = "ABOVE_REMAINDER"
    LOT_SIZE = "LOT_SIZE"
    NOT_TRADING = "NOT_TRADING"
    NOT_IN_BOOK = "NOT_IN_BOOK"
    ORDER_AHEAD = "ORDER_AHEAD"
    TRIGGERS_STOP = "TRIGGERS_STOP"
    PRICE_BAND = "PRICE_BAND"
    CROSSES_BOOK = "CROSSES_BOOK"
    NO_FILL = "NO_FILL"
    NOT_BUSTABLE = "NOT_BUSTABLE"
    VENUE_REJECTED = "VENUE_REJECTED"
    BOOK_BUSY = "BOOK_BUSY"


class CounterpartyRejected(CommandRejected):
    """A call could not have exactly the requested effect, and has changed no order.

    Attributes:
        cause: The `Cause`.
    """

    cause: Cause


class Fill(msgspec.Struct, frozen=True, kw_only=True):
    """One execution of an order.

    Attributes:
        match_id: The ID of the trade.
        qty: The quantity in shares.
        price: The price.
        is_busted: Whether the trade has been busted.
    """

    match_id: int
    qty: Decimal
    price: Decimal
    is_busted: bool = False


class OrderSnapshot(msgspec.Struct, frozen=True, kw_only=True):
    """The state of an order at one moment.

    Attributes:
        order_id: The venue's order ID. A replace over OUCH changes it.
        client_order_id: The present client order ID, or an empty string.
        user: The user who entered the order.
        symbol: The instrument.
        side: BUY, SELL, SELL_SHORT or SELL_SHORT_EXEMPT.
        status: NEW, PARTIALLY_FILLED, FILLED, CANCELED or EXPIRED.
        price: The limit price, or None if the order has none.
        qty: The order's quantity in shares.
        filled_qty: The filled quantity, without busted fills.
        leaves_qty: The open quantity.
        fills: The executions, oldest first, including busted ones.
    """

    order_id: int
    client_order_id: str
    user: str
    symbol: str
    side: str
    status: str
    price: Decimal | None
    qty: Decimal
    filled_qty: Decimal
    leaves_qty: Decimal
    fills: tuple[Fill, ...]


def rejected(cause: Cause, *, what: str, why: str, do: str) -> CounterpartyRejected:
    error = CounterpartyRejected(
        what=what, why=f"{cause}: {why}", do=do, read=f"{READ}, When a call is rejected"
    )
    error.cause = cause
    return error


def invalid(what: str, why: str) -> InvalidArgument:
    return InvalidArgument(
        what=what, why=why, do="correct the argument; nothing was changed", read=READ
    )
