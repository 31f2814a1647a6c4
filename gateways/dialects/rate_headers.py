"""Reports the gateway's rate limits in the headers that each service uses. Pure.

The gateway has one bucket each for a user's orders, cancels and reads
(`gateways/api/auth/limits.py`).
"""

from collections.abc import Callable
from typing import NamedTuple

from oms.gateways.api.auth.limits import WINDOW_S, Header, Left


class Usage(NamedTuple):
    """A user's rate limits after a request was counted."""

    counted: Left  # The bucket that the request counted against.
    weight: int  # The request weight that the client's address has used in this minute.
    now_ms: int


RateHeaders = Callable[[Usage], list[Header]]


def binance_headers(usage: Usage) -> list[Header]:
    """The used weight, and the order count after a new order."""
    weight = b"%d" % usage.weight
    headers = [(b"x-mbx-used-weight", weight), (b"x-mbx-used-weight-1m", weight)]
    if usage.counted.kind == "orders":
        headers.append((b"x-mbx-order-count-%ds" % WINDOW_S, b"%d" % usage.counted.used))
    return headers


def alpaca_headers(usage: Usage) -> list[Header]:
    """The size of the request's bucket, what is left of it, and when it is full again."""
    bucket = usage.counted
    full_at_ms = usage.now_ms + bucket.used * bucket.window_s * 1_000 // bucket.most
    return [
        (b"x-ratelimit-limit", b"%d" % bucket.most),
        (b"x-ratelimit-remaining", b"%d" % bucket.left),
        (b"x-ratelimit-reset", b"%d" % -(-full_at_ms // 1_000)),
    ]
