"""The Python clients for order entry and market data.

`Client` (blocking) and `AsyncClient` (asyncio) enter orders over OUCH. `FeedReader` receives market
data and drop copies, and `MarketData` maintains full order books.

A module is imported when one of its names is first used, so a program loads only what it needs.
"""

lazy from oms.client.accounts import Account
lazy from oms.client.aio import AsyncClient, AsyncOrder
lazy from oms.client.async_order import AsyncLink
lazy from oms.client.blocking import BlockingLink, BlockingOrder, Client
lazy from oms.client.errors import (
    AccountUnavailable,
    ClientError,
    ConnectionLost,
    EventsOverrun,
    FeedForbidden,
    FeedLost,
    FeedRestored,
    LoginRejected,
    LoginShared,
    OrderRejected,
    OrderStatusUnknown,
    SessionClosed,
    TooManyUnacknowledged,
    VenueRestored,
)
lazy from oms.client.feed import FeedReader, ItchPackets
lazy from oms.client.links import Link, OrderRequest
lazy from oms.client.market_data import Book, MarketData
lazy from oms.client.orders import (
    Accepted,
    Canceled,
    CancelRejected,
    DayBegan,
    Disconnected,
    Elected,
    Event,
    EventOfOrder,
    Executed,
    Ignored,
    LoggedIn,
    Order,
    OrderState,
    OtherMessage,
    QueryAnswered,
    Rejected,
    Released,
    Replaced,
    Restated,
    SystemEvent,
    TradeBroken,
    Unresolved,
)
lazy from oms.client.prices import PriceUnits, price_units
lazy from oms.client.quantities import QuantityUnits
lazy from oms.client.reject_codes import RejectCode
lazy from oms.client.terms import Terms
lazy from oms.messages.book_topics import Best, Depth, Statistics, Trades
lazy from oms.messages.enums import Side
lazy from oms.messages.executions import OrderEvent
lazy from oms.messages.market_data import (
    BookTop,
    CallState,
    CallTrade,
    PhaseChange,
    Trade,
    TradeBust,
)
lazy from oms.wire.errors import ProtocolError

__all__ = [
    "Accepted", "Account", "AccountUnavailable", "AsyncClient", "AsyncLink", "AsyncOrder", "Best",
    "BlockingLink", "BlockingOrder", "Book", "BookTop", "CallState", "CallTrade", "CancelRejected",
    "Canceled", "Client", "ClientError", "ConnectionLost", "DayBegan", "Depth", "Disconnected",
    "Elected", "Event", "EventOfOrder", "EventsOverrun", "Executed", "FeedForbidden", "FeedLost",
    "FeedReader", "FeedRestored", "Ignored", "ItchPackets", "Link", "LoggedIn", "LoginRejected",
    "LoginShared", "MarketData", "Order", "OrderEvent", "OrderRejected", "OrderRequest",
    "OrderState", "OrderStatusUnknown", "OtherMessage", "PhaseChange", "PriceUnits",
    "ProtocolError", "QuantityUnits", "QueryAnswered", "RejectCode", "Rejected", "Released",
    "Replaced", "Restated", "SessionClosed", "Side", "Statistics", "SystemEvent", "Terms",
    "TooManyUnacknowledged", "Trade", "TradeBroken", "TradeBust", "Trades", "Unresolved",
    "VenueRestored", "price_units",
]  # fmt: skip
