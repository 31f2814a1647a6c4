"""The orders and links of the asyncio client, with methods that await their answer or end."""

import asyncio
import contextlib
from typing import Self

from oms.client import orders as o
from oms.client.errors import OrderRejected, no_answer
from oms.client.links import Link
from oms.client.orders import Order, OrderState


class AsyncOrder(Order):
    """An `Order` of an `AsyncClient`, with coroutines that wait until the order changes."""

    __slots__ = ("waiter",)

    def __init__(self, urn: int) -> None:
        super().__init__(urn)
        self.waiter: asyncio.Future[None] | None = None

    async def outcome(
        self,
        timeout: float | None = None,  # noqa: ASYNC109 - the same name as the blocking client's
    ) -> o.Accepted | o.Replaced:
        """Wait until the venue has accepted or rejected the order.

        An accepted order is committed by a majority of the nodes. After a timeout, you can call
        this method again.

        Args:
            timeout: The maximum time to wait, in seconds. None waits indefinitely.

        Returns:
            The `Accepted` event, or the `Replaced` event if this order is a replacement.

        Raises:
            OrderRejected: The venue rejected or ignored the order.
            OrderStatusUnknown: No response arrived in time, or the client was closed first. The
                order may be open, so do not send it again.
        """
        deadline = _deadline(timeout)
        while (result := self.result()) is None:
            if not await self._wait_for_change(deadline):
                raise no_answer(self.urn, timeout)
        return result

    async def wait(
        self,
        timeout: float | None = None,  # noqa: ASYNC109
    ) -> OrderState:
        """Wait until the order is done, for example filled, canceled, rejected or replaced.

        Args:
            timeout: The maximum time to wait, in seconds. None waits indefinitely.

        Returns:
            The order's state. A timeout raises no exception, and the state is then PENDING or LIVE.
        """
        deadline = _deadline(timeout)
        while self.is_open and await self._wait_for_change(deadline):
            pass
        return self.state

    def wake(self) -> None:
        """Resume the coroutines that wait for this order.

        :meta private:
        """
        if self.waiter is not None and not self.waiter.done():
            self.waiter.set_result(None)

    async def _wait_for_change(self, deadline: float | None) -> bool:
        """Wait for the order's next event. Returns False when the deadline comes first."""
        loop = asyncio.get_running_loop()
        if self.waiter is None or self.waiter.done():
            self.waiter = loop.create_future()
        left_s = None if deadline is None else deadline - loop.time()
        try:
            await asyncio.wait_for(asyncio.shield(self.waiter), left_s)
        except TimeoutError:
            return False
        return True


class AsyncLink(Link[AsyncOrder]):
    """A `Link` of an `AsyncClient`, with a coroutine that waits for the venue's response."""

    async def outcome(
        self,
        timeout: float | None = None,  # noqa: ASYNC109
    ) -> Self:
        """Wait until the venue has accepted or rejected the link.

        Args:
            timeout: The maximum time to wait, in seconds. None waits indefinitely.

        Returns:
            The link, all of whose orders have been accepted.

        Raises:
            OrderRejected: The venue rejected the link, so none of its orders was entered. The error
                is that of the order which caused the rejection.
            OrderStatusUnknown: No response arrived in time, or the client was closed first. The
                orders may be open, so do not send them again.
        """
        last = self._unanswered()
        if last is not None:
            with contextlib.suppress(OrderRejected):  # Another order may have the cause.
                await last.outcome(timeout)
        self._raise_rejection()
        return self


def _deadline(timeout: float | None) -> float | None:
    return None if timeout is None else asyncio.get_running_loop().time() + timeout
