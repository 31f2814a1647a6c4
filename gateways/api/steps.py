"""Divides long work for one client into short steps, between which the event loop serves orders.

Loads, replays and long lists use this module. Their steps take turns, so an order's wait does not
grow with their number. Work that ends within its first step is never suspended.
"""

import asyncio
from collections.abc import AsyncIterator, Iterable
from functools import lru_cache
from time import perf_counter, thread_time
from typing import Final

from oms.bounds import EVENT_BYTES

STEP_S: Final = 0.0008  # An order can wait for a step twice: as a request, and as an event.
PAUSE_TURNS: Final = 4  # A request needs several turns of the loop from its socket to the leader.
BUSY_STEP_S_MAX: Final = 0.01
_RUN_BYTES: Final = 8 * EVENT_BYTES


class Steps:
    """The clock of one piece of work."""

    def __init__(self) -> None:
        self._end_s = perf_counter() + STEP_S

    def is_over(self) -> bool:
        """Return whether the current step has used its time."""
        return perf_counter() >= self._end_s

    async def pause(self) -> None:
        """Wait for the next step. In a busy loop it is as long as the pause, to avoid starving."""
        async with _queue_of(asyncio.get_running_loop()):
            began_s = thread_time()
            for _ in range(PAUSE_TURNS):
                await asyncio.sleep(0)
            others_s = thread_time() - began_s
        self._end_s = perf_counter() + max(STEP_S, min(others_s, BUSY_STEP_S_MAX))


async def in_steps[T](items: Iterable[T]) -> AsyncIterator[T]:
    """Yield the items, and pause between two of them when the caller has used a step's time.

    Events are applied during a pause, so `items` must not be a table that they change.
    """
    steps, is_over = Steps(), False
    for item in items:
        if is_over:
            await steps.pause()
        yield item
        is_over = steps.is_over()


def offsets_in_steps(data: bytes) -> AsyncIterator[range]:
    """Yield the offsets of a few records at a time, which costs less than yielding each one."""
    return in_steps(
        range(start, min(start + _RUN_BYTES, len(data)), EVENT_BYTES)
        for start in range(0, len(data), _RUN_BYTES)
    )


@lru_cache(maxsize=1)
def _queue_of(_loop: asyncio.AbstractEventLoop) -> asyncio.Lock:
    return asyncio.Lock()
