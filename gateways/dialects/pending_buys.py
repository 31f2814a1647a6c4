"""Remembers the market buys that a gateway has begun, because they compete for an account's cash.

Each `DialectEndpoint` has one `PendingBuys`, which `binance/market_buys.py` uses.
"""

import asyncio
import contextlib
from collections.abc import Iterator
from decimal import Decimal
from typing import NamedTuple


class PendingBuy(NamedTuple):
    """A market buy whose outcome is not known yet."""

    cost: Decimal  # Its value at the market collar.
    ended: asyncio.Future[None]


class PendingBuys:
    """The pending market buys of each account, in the order of their arrival."""

    def __init__(self) -> None:
        self._by_account: dict[int, list[PendingBuy]] = {}

    @contextlib.contextmanager
    def add(self, account_id: int, cost: Decimal) -> Iterator[list[PendingBuy]]:
        """Count a buy as pending until the block ends, and provide those that are ahead of it."""
        pending = self._by_account.setdefault(account_id, [])
        own = PendingBuy(cost, asyncio.get_running_loop().create_future())
        pending.append(own)
        try:
            yield pending[:-1]
        finally:
            own.ended.set_result(None)
            pending.remove(own)
            if not pending:
                del self._by_account[account_id]
