"""The Python clients for order entry and market data.

`Client` (blocking) and `AsyncClient` (asyncio) enter orders over OUCH. `FeedReader` receives market
data and drop copies, and `MarketData` maintains full order books.

A module is imported when one of its names is first used, so a program loads only what it needs.
"""

from typing import TYPE_CHECKING

from oms.runtime.lazy_names import lazy_names

if TYPE_CHECKING:
    from oms.client.accounts import Account
    from oms.client.aio import AsyncClient, AsyncOrder
    from oms.client.async_order import AsyncLink
    from oms.client.blocking import BlockingLink, BlockingOrder, Client
    from oms.client.errors import (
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
    from oms.client.feed import FeedReader, ItchPackets
    from oms.client.links import Link, OrderRequest
    from oms.client.market_data import Book, MarketData
    from oms.client.orders import (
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
    from oms.client.prices import PriceUnits, price_units
    from oms.client.reject_codes import RejectCode
    from oms.client.terms import Terms
    from oms.messages.book_topics import Best, Depth, Statistics, Trades
    from oms.messages.enums import Side
    from oms.messages.executions import OrderEvent
    from oms.messages.market_data import (
        BookTop,
        CallState,
        CallTrade,
        PhaseChange,
        Trade,
        TradeBust,
    )
    from oms.wire.errors import ProtocolError

__all__ = [
    "Accepted", "Account", "AccountUnavailable", "AsyncClient", "AsyncLink", "AsyncOrder", "Best",
    "BlockingLink", "BlockingOrder", "Book", "BookTop", "CallState", "CallTrade", "CancelRejected",
    "Canceled", "Client", "ClientError", "ConnectionLost", "DayBegan", "Depth", "Disconnected",
    "Elected", "Event", "EventOfOrder", "EventsOverrun", "Executed", "FeedForbidden", "FeedLost",
    "FeedReader", "FeedRestored", "Ignored", "ItchPackets", "Link", "LoggedIn", "LoginRejected",
    "LoginShared", "MarketData", "Order", "OrderEvent", "OrderRejected", "OrderRequest",
    "OrderState", "OrderStatusUnknown", "OtherMessage", "PhaseChange", "PriceUnits",
    "ProtocolError", "QueryAnswered", "RejectCode", "Rejected", "Released", "Replaced", "Restated",
    "SessionClosed", "Side", "Statistics", "SystemEvent", "Terms", "TooManyUnacknowledged", "Trade",
    "TradeBroken", "TradeBust", "Trades", "Unresolved", "VenueRestored", "price_units",
]  # fmt: skip

_NAMES_BY_MODULE = {
    "oms.client.accounts": ("Account",),
    "oms.client.aio": ("AsyncClient", "AsyncOrder"),
    "oms.client.async_order": ("AsyncLink",),
    "oms.client.blocking": ("BlockingLink", "BlockingOrder", "Client"),
    "oms.client.errors": (
        "AccountUnavailable", "ClientError", "ConnectionLost", "EventsOverrun", "FeedForbidden",
        "FeedLost", "FeedRestored", "LoginRejected", "LoginShared", "OrderRejected",
        "OrderStatusUnknown", "SessionClosed", "TooManyUnacknowledged", "VenueRestored",
    ),
    "oms.client.feed": ("FeedReader", "ItchPackets"),
    "oms.client.links": ("Link", "OrderRequest"),
    "oms.client.market_data": ("Book", "MarketData"),
    "oms.client.orders": (
        "Accepted", "CancelRejected", "Canceled", "DayBegan", "Disconnected", "Elected", "Event",
        "EventOfOrder", "Executed", "Ignored", "LoggedIn", "Order", "OrderState", "OtherMessage",
        "QueryAnswered", "Rejected", "Released", "Replaced", "Restated", "SystemEvent",
        "TradeBroken", "Unresolved",
    ),
    "oms.client.prices": ("PriceUnits", "price_units"),
    "oms.client.reject_codes": ("RejectCode",),
    "oms.client.terms": ("Terms",),
    "oms.messages.book_topics": ("Best", "Depth", "Statistics", "Trades"),
    "oms.messages.enums": ("Side",),
    "oms.messages.executions": ("OrderEvent",),
    "oms.messages.market_data": (
        "BookTop", "CallState", "CallTrade", "PhaseChange", "Trade", "TradeBust",
    ),
    "oms.wire.errors": ("ProtocolError",),
}  # fmt: skip

__getattr__, __dir__ = lazy_names(__name__, _NAMES_BY_MODULE)
