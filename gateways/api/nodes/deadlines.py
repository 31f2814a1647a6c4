"""Ends the wait for an outcome at its deadline, with one timer for all requests.

`requests.py` calls it for each request. A timer of the event loop for each request would cost
several allocations, and one more turn of the loop to close it.
"""

import asyncio


class Deadlines[T]:
    """Futures that get the result None if they have no other result in time."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._due_s: dict[asyncio.Future[T | None], float] = {}
        self._timer: asyncio.TimerHandle | None = None
        self._timer_due_s = 0.0

    def add(self, future: asyncio.Future[T | None], within_s: float) -> None:
        self._due_s[future] = due_s = self._loop.time() + within_s
        if self._timer is None or due_s < self._timer_due_s:
            self._set_timer(due_s)

    def remove(self, future: asyncio.Future[T | None]) -> None:
        self._due_s.pop(future, None)

    def _set_timer(self, due_s: float) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer, self._timer_due_s = self._loop.call_at(due_s, self._expire), due_s

    def _expire(self) -> None:
        self._timer = None
        now_s = max(self._loop.time(), self._timer_due_s)
        for future in [one for one, due_s in self._due_s.items() if due_s <= now_s]:
            del self._due_s[future]
            if not future.done():
                future.set_result(None)
        if self._due_s:
            self._set_timer(min(self._due_s.values()))
