"""Answers the unary calls that are still waiting when the gateway's time to stop has run out.

The library would end them with UNAVAILABLE, which clients take for a request without an effect.
`server.py` therefore starts this grace period, and gives the library a longer one.
"""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from oms.gateways.api.schema.problems import Refusal


class Grace:
    """The waiting calls of one server."""

    def __init__(self) -> None:
        self._limits: set[asyncio.Timeout] = set()
        self._end_s: float | None = None  # The grace period ends at this time of the event loop.

    @asynccontextmanager
    async def limit(self, *, is_query: bool) -> AsyncIterator[None]:
        """Interrupt the block at the end of the grace period. Raises: Refusal."""
        limit = asyncio.timeout_at(self._end_s)
        try:
            async with limit:
                self._limits.add(limit)
                yield
        except TimeoutError:
            if not limit.expired():
                raise
            if is_query:
                raise Refusal("UNAVAILABLE", "the gateway is stopping", retry_after_s=1) from None
            text = "the gateway has stopped before the request was acknowledged"
            raise Refusal("OUTCOME_UNKNOWN", text) from None
        finally:
            self._limits.discard(limit)

    def start(self, duration_s: float) -> None:
        if self._end_s is None:
            self._end_s = asyncio.get_running_loop().time() + duration_s
            for limit in self._limits:
                limit.reschedule(self._end_s)
