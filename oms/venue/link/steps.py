"""Runs long work for single clients in short steps, between which the gateway serves orders.

A job is an iterator that does a small part of its work for each item. All jobs of a gateway share
one step in each turn of the loop, so that many replays delay an order no more than one does. Only a
loop that is continuously busy gets longer steps, because its replays would otherwise never end.
"""

from collections import OrderedDict, deque
from collections.abc import Callable, Iterator
from typing import Final

# This is the normal length of a step of background work. An order can wait for one step when it
# arrives, and for another before its response.
STEP_NS: Final = 400_000
BUSY_STEP_NS_MAX: Final = 5_000_000
# The event loop counts as busy if its other work took long in this many consecutive iterations.
BUSY_TURNS: Final = 3

Job = Iterator[None]


class Steps:
    """Runs background jobs on the event loop in short steps, so that orders are not delayed.

    `flush` writes the output of a step. Jobs and calls must handle their own exceptions.
    """

    def __init__(
        self,
        *,
        call_soon: Callable[[Callable[[], None]], object],
        monotonic_ns: Callable[[], int],
        flush: Callable[[], object],
    ) -> None:
        self._call_soon = call_soon
        self._monotonic_ns = monotonic_ns
        self._flush = flush
        self._jobs: OrderedDict[Job, None] = OrderedDict()
        self._calls: deque[Callable[[], None]] = deque()
        # This is the time that `call` has spent on immediate calls since the last step.
        self._called_ns = 0
        self._is_scheduled = False
        self._paused_at_ns = 0
        self._pauses_ns = deque([0], maxlen=BUSY_TURNS)

    def add(self, job: Job) -> None:
        self._jobs[job] = None
        if not self._is_scheduled:
            self._schedule()

    def remove(self, job: Job) -> None:
        """Suspend a job until it is added again. A job may remove itself."""
        self._jobs.pop(job, None)

    def call(self, call: Callable[[], None]) -> None:
        """Run a short callback now, or queue it if such callbacks have used up a step's time.

        Queued callbacks run in later steps, in their original order.
        """
        if self._calls or self._called_ns >= STEP_NS:
            if not self._calls:
                self.add(self._run_calls())
            self._calls.append(call)
            return
        began_ns = self._monotonic_ns()
        call()
        self._called_ns += self._monotonic_ns() - began_ns
        if not self._is_scheduled:
            self._schedule()

    def _run_calls(self) -> Job:
        while self._calls:
            self._calls.popleft()()
            yield

    def _schedule(self) -> None:
        self._is_scheduled = True
        self._paused_at_ns = self._monotonic_ns()
        self._call_soon(self._step)

    def _step(self) -> None:
        began_ns = self._monotonic_ns()
        self._called_ns = 0
        self._pauses_ns.append(began_ns - self._paused_at_ns)
        until_ns = began_ns + min(max(STEP_NS, 2 * min(self._pauses_ns)), BUSY_STEP_NS_MAX)
        while self._jobs:
            job = next(iter(self._jobs))
            self._jobs.move_to_end(job)
            try:
                next(job)
            except StopIteration:
                self.remove(job)
            if self._monotonic_ns() >= until_ns:
                break
        self._flush()
        self._is_scheduled = False
        if self._jobs:
            self._schedule()
