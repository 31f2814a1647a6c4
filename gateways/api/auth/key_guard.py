"""Throttles and logs the failures of signatures, API keys and tokens.

REST, WebSocket, gRPC and the APIs for bots call it. These checks never yield to the event loop, so
they need no queue. Their failures are kept apart from those of passwords, which a flood of cheap
failures would otherwise displace.
"""

from collections.abc import Callable
from typing import Final, TypeVar

from oms.gateways.api.schema.problems import Refusal
from oms.gateways.login_guard import FailedLogins
from oms.gateways.login_throttle import KEYS, Source
from oms.runtime.process_log import Log
from oms.venue.link.events import Clock

_WRONG_CODES: Final = frozenset(("UNKNOWN_CREDENTIALS", "BAD_SIGNATURE"))
_T = TypeVar("_T")


class KeyGuard(FailedLogins):
    """The failures of every credential other than a password, at one gateway."""

    def __init__(self, clock: Clock, log: Log) -> None:
        super().__init__(KEYS, clock, log)

    def check(self, source: Source, verify: Callable[[], _T]) -> _T:
        """Return the result of `verify`, unless the source has to wait. Raises: Refusal."""
        if wait_s := self.wait_s(source):
            raise _throttled(wait_s)
        try:
            result = verify()
        except Refusal as refusal:
            if refusal.code in _WRONG_CODES:
                self.add(source, "wrong signature or secret")
            raise
        self.throttle.succeed(source)
        return result

    def unknown(self, source: Source, refusal: Refusal) -> Refusal:
        """Count a key or token that the venue does not have, and return the client's error."""
        if wait_s := self.wait_s(source):
            return _throttled(wait_s)
        self.add(source, f"unknown {source.credential}")
        return refusal


def _throttled(wait_s: int) -> Refusal:
    text = f"too many failed logins: try again in {wait_s} s"
    return Refusal("TOO_MANY_REQUESTS", text, retry_after_s=wait_s)
