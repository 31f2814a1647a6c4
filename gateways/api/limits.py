"""Limits how many requests a user may send, with a bucket each for orders, cancels and reads.

Called by each gateway of the API before a request does anything. Pure; `now_ns` is monotonic.
Cancels have their own bucket, so that a user who has sent too many orders can still cancel them.
"""

import math
from typing import Final, NamedTuple

import msgspec

from oms.gateways.api.problems import Refusal

WINDOW_S: Final = 10  # unused requests are saved up for so long
_NS: Final = 1_000_000_000
Header = tuple[bytes, bytes]  # of HTTP


class _Bucket(msgspec.Struct):
    left: float
    at_ns: int


class Left(NamedTuple):
    """A bucket's state. Shape: the kind, its size, the requests left, seconds until one more."""

    kind: str
    most: int
    left: int
    wait_s: int


class Limits:
    """`rates`: by kind, how many a second."""

    def __init__(self, rates: dict[str, int]) -> None:
        self._rates = rates
        self._buckets: dict[tuple[int, str], _Bucket] = {}

    def take(self, user_id: int, kind: str, now_ns: int) -> tuple[bool, Left]:
        """Count a request. Returns whether it is within the limit, and what is left."""
        rate = self._rates[kind]
        most = rate * WINDOW_S
        bucket = self._buckets.get((user_id, kind))
        if bucket is None:
            bucket = self._buckets[user_id, kind] = _Bucket(most, now_ns)
        bucket.left = min(most, bucket.left + (now_ns - bucket.at_ns) * rate / _NS)
        bucket.at_ns = now_ns
        may = bucket.left >= 1
        if may:
            bucket.left -= 1
        wait_s = 0 if bucket.left >= 1 else max(1, math.ceil((1 - bucket.left) / rate))
        return may, Left(kind, most, int(bucket.left), wait_s)


def refusal(left: Left) -> Refusal:
    text = f"the rate limit of {left.most} {left.kind} per {WINDOW_S} s is exceeded"
    return Refusal("TOO_MANY_REQUESTS", text, retry_after_s=left.wait_s)


def fields(left: Left) -> list[Header]:
    """The HTTP headers `RateLimit-Policy` and `RateLimit`."""
    policy = f'"{left.kind}";q={left.most};w={WINDOW_S}'
    state = f'"{left.kind}";r={left.left};t={left.wait_s}'
    return [(b"ratelimit-policy", policy.encode()), (b"ratelimit", state.encode())]
