"""Spreads the work for many subscribers over time, so that orders do not wait for it.

Streams and their channels add callbacks. A few callbacks run immediately. The others run in order,
a few in each iteration of the event loop, and pause while an order is in flight. Orders cannot
starve the callbacks, because the pauses are limited, and a busy loop runs more callbacks at a time.
"""

import asyncio
from collections import OrderedDict
from collections.abc import Callable
from typing import Final

LATE_STEP_S: Final = 0.002  # A step that is late does a step's work for each such time.
LATE_STEPS_MAX: Final = 16
PAUSED_SHARE_MAX: Final = 1 / 3
PAUSE_S_MAX: Final = 0.01
WINDOW_WAIT_S: Final = 0.01
_TICK_S: Final = 0.001  # The resolution of the event loop's clock.


class Turns:
    """A queue that runs at most `per_s` callbacks a second, after a first `burst` of them.

    `per_step` of them, with the tasks that they wake, should take about a quarter of a millisecond.
    """

    def __init__(
        self, *, per_s: int, burst: int, per_step: int = 1, should_pause: Callable[[], bool] = bool
    ) -> None:
        self._loop = asyncio.get_running_loop()
        self._period_s = 1 / per_s
        self._per_step = per_step
        self._burst = burst
        self._should_pause = should_pause
        self._waiting: OrderedDict[Callable[[], object], None] = OrderedDict()
        self._is_stepping = False
        self._free_at_s = 0.0  # The callbacks so far have used the rate up to this time.
        self._pause_left_s = 0.0
        self._stepped_at_s = 0.0

    @property
    def is_crowded(self) -> bool:
        return len(self._waiting) > self._burst

    def add(self, call: Callable[[], object]) -> None:
        """Run `call` now or in its turn. A callback that is already waiting keeps its place."""
        if not self._is_stepping:
            now_s = self._loop.time()
            if self._free_at_s < now_s + self._burst * self._period_s:
                self._free_at_s = max(self._free_at_s, now_s) + self._period_s
                call()
                return
            self._is_stepping = True
            self._loop.call_soon(self._step, now_s)
        self._waiting[call] = None

    def charge(self, turns: int) -> None:
        """Count further turns against the rate, for a callback that has caused much work."""
        self._free_at_s += turns * self._period_s

    async def wait(self) -> None:
        has_turn = asyncio.Event()
        self.add(has_turn.set)
        await has_turn.wait()

    def _step(self, due_s: float) -> None:
        if not self._waiting:
            self._is_stepping = False
            return
        now_s = self._loop.time()
        steps = min(max(1, int((now_s - due_s) / LATE_STEP_S)), LATE_STEPS_MAX)
        if delay_s := self._delay_s(now_s, may_pause=steps == 1 and self.is_crowded):
            self._loop.call_later(delay_s, self._step, now_s + delay_s)
            return
        self._loop.call_soon(self._step, now_s)
        count = min(steps * self._per_step, len(self._waiting))
        self._free_at_s = max(self._free_at_s, now_s) + count * self._period_s
        for _ in range(count):
            call, _ = self._waiting.popitem(last=False)
            call()

    def _delay_s(self, now_s: float, *, may_pause: bool) -> float:
        earned_s, self._stepped_at_s = (now_s - self._stepped_at_s) * PAUSED_SHARE_MAX, now_s
        self._pause_left_s = min(self._pause_left_s + earned_s, PAUSE_S_MAX)
        if self._free_at_s >= now_s + 2 * _TICK_S:
            return self._free_at_s - now_s - _TICK_S
        if may_pause and self._pause_left_s >= _TICK_S and self._should_pause():
            self._pause_left_s -= _TICK_S
            return _TICK_S
        return 0.0


class WindowedTurns(Turns):
    """Turns for asynchronous writes, which also wait while `window` writes are unfinished.

    gRPC reports finished writes and new calls through one queue, and accepts one call at a time.
    Without a window, each call would wait in that queue behind a write to every subscriber.
    """

    def __init__(
        self,
        *,
        window: int,
        per_s: int,
        burst: int,
        per_step: int,
        should_pause: Callable[[], bool],
    ) -> None:
        super().__init__(per_s=per_s, burst=burst, per_step=per_step, should_pause=should_pause)
        self._window = window
        self._last_begun = 0
        self._last_finished = 0
        # While the window is full, this has the timeout and the time at which the step was due.
        self._stall: tuple[asyncio.TimerHandle, float] | None = None

    def begin_write(self) -> int:
        """Return the write's number, for `finish_write`."""
        self._last_begun += 1
        return self._last_begun

    def finish_write(self, number: int) -> None:
        """An earlier write that is still unfinished waits for its client, and no longer counts."""
        self._last_finished = max(self._last_finished, number)
        if self._stall is not None and self._backlog <= self._window // 2:
            (timeout, due_s), self._stall = self._stall, None
            timeout.cancel()
            self._loop.call_soon(self._step, due_s)

    @property
    def _backlog(self) -> int:
        return self._last_begun - self._last_finished

    def _step(self, due_s: float) -> None:
        if self._waiting and self._backlog >= self._window:
            timeout = self._loop.call_later(
                WINDOW_WAIT_S, self._time_out, due_s, self._last_finished
            )
            self._stall = timeout, due_s
        else:
            super()._step(due_s)

    def _time_out(self, due_s: float, last_finished: int) -> None:
        """If no write has finished, take one step, because their clients may never read them."""
        self._stall = None
        if self._last_finished == last_finished:
            super()._step(due_s)
        else:
            self._step(due_s)


class Repeater:
    """Repeats callbacks. Those that start at about the same time share a timer and a wake-up."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        # For each period, this has the newest group, and the time until which it can be joined.
        self._newest: dict[float, tuple[list[Callable[[], bool]], float]] = {}

    def add(self, period_s: float, call: Callable[[], bool]) -> None:
        """Run `call` after each period, until it returns False."""
        group, open_until_s = self._newest.get(period_s, ([], 0.0))
        if not group or self._loop.time() >= open_until_s:
            group = []
            self._newest[period_s] = group, self._loop.time() + period_s / 10
            self._loop.call_later(period_s, self._run, period_s, group)
        group.append(call)

    def _run(self, period_s: float, group: list[Callable[[], bool]]) -> None:
        if group:
            self._loop.call_later(period_s, self._run, period_s, group)
            group[:] = [call for call in group if call()]


class Pacing:
    """The queues of one gateway. `is_trading` returns whether an order is in flight."""

    def __init__(self, is_trading: Callable[[], bool] = bool) -> None:
        self.repeater = Repeater()
        self.own_writes = Turns(per_s=40_000, burst=16, per_step=8)
        # A write costs much more than a further message in it, so this rate bounds the CPU time.
        self.batch_writes = Turns(per_s=8_000, burst=8, per_step=8, should_pause=is_trading)
        self.single_writes = WindowedTurns(
            window=16, per_s=100_000, burst=16, per_step=2, should_pause=is_trading
        )
        self.polls = Turns(per_s=5_000, burst=32, per_step=2, should_pause=is_trading)
        self.secret_checks = Turns(per_s=10_000, burst=4, per_step=4, should_pause=is_trading)
        self.changed_accounts = Turns(per_s=2_000, burst=32, should_pause=is_trading)
        self.rechecked_accounts = Turns(per_s=4_000, burst=32, per_step=4, should_pause=is_trading)
        self.valuations = Turns(per_s=100, burst=25, should_pause=is_trading)
