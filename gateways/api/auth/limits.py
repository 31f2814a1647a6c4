"""Limits how many requests a user may send, with a bucket each for orders, cancels and reads.

Called by each gateway of the API before a request does anything. Pure; `now_ns` is monotonic.
Cancels have their own bucket, so that a user who has sent too many orders can still cancel them.
"""

import math
from collections.abc import Callable
from typing import Final, NamedTuple

import msgspec

from oms.gateways.api.auth.request_weights import HEAVIEST, RequestWeights
from oms.gateways.api.schema.problems import Refusal

WINDOW_S: Final = 10  # unused requests are saved up for so long
_WEIGHT_MAX: Final = 2_000_000_000  # Clients keep the limit in 32 bits.
_NS: Final = 1_000_000_000
Header = tuple[bytes, bytes]  # of HTTP


class _Bucket(msgspec.Struct):
    left: float
    at_ns: int


class Allowance(NamedTuple):
    """The size of a bucket, and the time in which it refills."""

    most: int
    window_s: int = WINDOW_S


class Left(NamedTuple):
    """The state of a bucket."""

    kind: str
    most: int  # The size of the bucket.
    left: int  # The requests that may still be sent.
    wait_s: int  # The time until another request is allowed.
    window_s: int

    @property
    def used(self) -> int:
        return self.most - self.left


class Limits:
    """The buckets of all users. `rates` has the requests per second of each kind.

    `weight_per_minute` is the limit for Binance's request weights. By default, it is so high
    that a user's buckets are empty first. `reset_ns` reads a file, so it is used only if there is
    a limit.
    """

    def __init__(
        self,
        rates: dict[str, int],
        weight_per_minute: int | None = None,
        reset_ns: Callable[[], int] = lambda: 0,
    ) -> None:
        self.allowances = {kind: Allowance(rate * WINDOW_S) for kind, rate in rates.items()}
        self.weight_per_minute = weight_per_minute
        if weight_per_minute:
            self.weights = RequestWeights(weight_per_minute, reset_ns)
        else:
            unreachable = HEAVIEST * sum(rates.values()) * (60 + WINDOW_S)
            self.weights = RequestWeights(min(unreachable, _WEIGHT_MAX))
        self._buckets: dict[tuple[int, str], _Bucket] = {}

    def size(self, kind: str) -> int:
        """The number of requests that a full bucket allows."""
        return self.allowances[kind].most

    def take(self, user_id: int, kind: str, now_ns: int) -> tuple[bool, Left]:
        """Count a request. Returns whether it is within the limit, and what is left."""
        bucket = self._refill(user_id, kind, now_ns)
        is_allowed = bucket.left >= 1
        if is_allowed:
            bucket.left -= 1
        return is_allowed, self._describe(bucket, kind)

    def give_back(self, user_id: int, kind: str) -> None:
        """Stop counting a request that `take` has allowed."""
        if bucket := self._buckets.get((user_id, kind)):
            bucket.left += 1  # The next `_refill` removes any excess.

    def _refill(self, user_id: int, kind: str, now_ns: int) -> _Bucket:
        most, window_s = self.allowances[kind]
        bucket = self._buckets.get((user_id, kind))
        if bucket is None:
            bucket = self._buckets[user_id, kind] = _Bucket(most, now_ns)
        bucket.left = min(most, bucket.left + (now_ns - bucket.at_ns) * most / (window_s * _NS))
        bucket.at_ns = now_ns
        return bucket

    def _describe(self, bucket: _Bucket, kind: str) -> Left:
        most, window_s = self.allowances[kind]
        wait_s = 0 if bucket.left >= 1 else max(1, math.ceil((1 - bucket.left) * window_s / most))
        return Left(kind, most, int(bucket.left), wait_s, window_s)


def refusal(left: Left, reason: str | None = None) -> Refusal:
    text = f"the rate limit of {left.most} {left.kind} per {left.window_s} s is exceeded"
    return Refusal("TOO_MANY_REQUESTS", text, reason=reason, retry_after_s=left.wait_s)


def fields(left: Left) -> list[Header]:
    """The HTTP headers `RateLimit-Policy` and `RateLimit`."""
    policy = f'"{left.kind}";q={left.most};w={WINDOW_S}'
    state = f'"{left.kind}";r={left.left};t={left.wait_s}'
    return [(b"ratelimit-policy", policy.encode()), (b"ratelimit", state.encode())]
