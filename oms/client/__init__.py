"""The client: `AsyncClient` for asyncio, `Client` for scripts, `FeedReader` for the feeds.

A file is imported when one of its names is first used, so a program loads only what it needs.
"""

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from oms.client.aio import AsyncClient, AsyncOrder
    from oms.client.blocking import BlockingOrder, Client
    from oms.client.errors import ClientError, OrderRejected, OrderStatusUnknown, VenueRestored
    from oms.client.feed import FeedReader
    from oms.client.market_data import MarketData
    from oms.client.orders import OrderState
    from oms.client.prices import PriceUnits
    from oms.client.reject_codes import RejectCode
    from oms.client.terms import Terms
    from oms.client.topic_requests import FeedForbidden

__all__ = [
    "AsyncClient", "AsyncOrder", "BlockingOrder", "Client", "ClientError",
    "FeedForbidden", "FeedReader", "MarketData", "OrderRejected", "OrderState",
    "OrderStatusUnknown", "PriceUnits", "RejectCode", "Terms", "VenueRestored",
]  # fmt: skip

_FILES = {  # of the names above
    "aio": ("AsyncClient", "AsyncOrder"),
    "blocking": ("BlockingOrder", "Client"),
    "errors": ("ClientError", "OrderRejected", "OrderStatusUnknown", "VenueRestored"),
    "feed": ("FeedReader",),
    "market_data": ("MarketData",),
    "orders": ("OrderState",),
    "prices": ("PriceUnits",),
    "reject_codes": ("RejectCode",),
    "terms": ("Terms",),
    "topic_requests": ("FeedForbidden",),
}


def __getattr__(name: str) -> object:
    file = next((file for file, names in _FILES.items() if name in names), None)
    if file is None:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    import importlib  # noqa: PLC0415 - see above

    return getattr(importlib.import_module(f"oms.client.{file}"), name)


def __dir__() -> list[str]:
    """Notebooks complete names from it."""
    return sorted({*globals(), *__all__})
