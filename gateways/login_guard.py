"""Makes logins wait for their turn, and logs those that fail, as `login_throttle.py` decides.

The TCP listener and the API gateways call it. The logins of one source begin in their order of
arrival. Each attempt belongs to an open connection or request, which bounds the queues.
"""

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Final

from oms.gateways.login_throttle import LogBudget, Policy, Source, Throttle, printable
from oms.runtime.process_log import Log
from oms.venue.link.events import Clock

WRONG: Final = "unknown user or wrong password"
_LEFT: Final = "the login ended before the password was accepted"


@dataclass(eq=False)
class Attempt:
    """A login with a password. `begin` is called when the password may be checked.

    If the source has to wait, `reject` receives the seconds. Without it, the attempt stays queued.
    """

    source: Source
    begin: Callable[[], object]
    reject: Callable[[int], object] | None = None
    has_begun: bool = False


@dataclass(eq=False)
class _Queue:
    waiting: dict[Attempt, None] = field(default_factory=dict)
    checking: set[Attempt] = field(default_factory=set)
    is_advancing: bool = False


class FailedLogins:
    """The throttle and the log lines of one policy."""

    def __init__(self, policy: Policy, clock: Clock, log: Log) -> None:
        self.throttle = Throttle(policy)
        self._budget = LogBudget()
        self._clock = clock
        self._log = log

    def wait_s(self, source: Source) -> int:
        return self.throttle.wait_s(source, self._clock.monotonic_ns())

    def add(self, source: Source, reason: str) -> bool:
        """Count a failure against its source, and return whether it was logged."""
        self.throttle.fail(source, self._clock.monotonic_ns())
        return self.log(source, reason)

    def log(self, source: Source, reason: str) -> bool:
        """Log a failure if the budget allows it. `reason` must not contain the client's text."""
        if not self._budget.take(source, self._clock.monotonic_ns()):
            return False
        self._log.warning(
            "login_refused",
            user=printable(source.user),
            peer=source.address,
            credential=source.credential,
            reason=reason,
            wait_s=self.wait_s(source),
        )
        return True

    def tick(self) -> None:
        if omitted := self._budget.renew(self._clock.monotonic_ns()):
            self._log.warning("login_refusals_omitted", count=omitted)


class PasswordGuard:
    """The attempts of one gateway. An attempt that has ended is ignored by every method."""

    def __init__(self, policy: Policy, clock: Clock, log: Log) -> None:
        self.refused_count = 0
        self._failed = FailedLogins(policy, clock, log)
        self._clock = clock
        self._queues: dict[Source, _Queue] = {}

    def enter(self, attempt: Attempt) -> None:
        self._queues.setdefault(attempt.source, _Queue()).waiting[attempt] = None
        self._advance(attempt.source)

    def succeed(self, attempt: Attempt) -> None:
        if self._is_checking(attempt):
            self._failed.throttle.succeed(attempt.source)
        self.withdraw(attempt)

    def fail(self, attempt: Attempt) -> bool:
        """End an attempt with a wrong password, and return whether it was logged."""
        if not self._is_checking(attempt):
            return False
        self.refused_count += 1
        is_logged = self._failed.add(attempt.source, WRONG)
        self.withdraw(attempt)
        return is_logged

    def abandon(self, attempt: Attempt) -> None:
        """End the attempt of a client that has left.

        A check in progress counts as failed. A right password is accepted sooner than a wrong one
        is rejected, so a client could otherwise guess without waiting for the rejections.
        """
        if self._is_checking(attempt):
            self._failed.add(attempt.source, _LEFT)
        self.withdraw(attempt)

    def withdraw(self, attempt: Attempt) -> None:
        """End an attempt without counting it."""
        if queue := self._queues.get(attempt.source):
            queue.waiting.pop(attempt, None)
            queue.checking.discard(attempt)
            self._advance(attempt.source)

    def tick(self) -> None:
        self._failed.tick()
        for source in list(self._queues):
            self._advance(source)

    def _is_checking(self, attempt: Attempt) -> bool:
        queue = self._queues.get(attempt.source)
        return queue is not None and attempt in queue.checking

    def _advance(self, source: Source) -> None:
        queue = self._queues.get(source)
        if queue is None or queue.is_advancing:  # An attempt can end within its own `begin`.
            return
        queue.is_advancing = True
        try:
            while queue.waiting and self._serve(queue, next(iter(queue.waiting))):
                pass
        finally:
            queue.is_advancing = False
        if not queue.waiting and not queue.checking:
            del self._queues[source]

    def _serve(self, queue: _Queue, attempt: Attempt) -> bool:
        """Begin or reject an attempt. Returns False if it has to stay queued."""
        throttle, now_ns = self._failed.throttle, self._clock.monotonic_ns()
        if throttle.may_check(attempt.source, now_ns, in_progress=len(queue.checking)):
            del queue.waiting[attempt]
            queue.checking.add(attempt)
            attempt.has_begun = True
            attempt.begin()
            return True
        wait_s = throttle.wait_s(attempt.source, now_ns)
        if not wait_s or attempt.reject is None:
            return False
        del queue.waiting[attempt]
        attempt.reject(wait_s)
        return True
