"""Adds up the weights of each client address's requests, as Binance does. Pure.

The sums start again with every minute of the clock, and with a reset of a test venue. The Binance
dialect supplies the weights.
"""

import math
from collections.abc import Callable
from typing import Final, NamedTuple

from oms.gateways.api.schema.problems import Refusal

HEAVIEST: Final = 250  # No request has a higher weight.
_MINUTE_MS: Final = 60_000


class Weighed(NamedTuple):
    """The result of counting a request."""

    used: int  # The address's sum in this minute.
    refusal: Refusal | None  # It is set if the request is above the limit and was not counted.


class RequestWeights:
    """The sums of the current minute.

    `most` is the limit for one address, and `reset_ns` returns the time of the last reset.
    """

    def __init__(self, most: int, reset_ns: Callable[[], int] = lambda: 0) -> None:
        self.most = most
        self._reset_ns = reset_ns
        self._minute = self._last_reset_ns = 0
        self._used: dict[str, int] = {}

    def take(self, address: str, weight: int, now_ms: int) -> Weighed:
        minute, elapsed_ms = divmod(now_ms, _MINUTE_MS)
        if minute > self._minute:
            self._minute, self._used = minute, {}
        if (reset_ns := self._reset_ns()) != self._last_reset_ns:
            self._last_reset_ns, self._used = reset_ns, {}
        used = self._used.get(address, 0)
        if used + weight <= self.most:
            self._used[address] = used + weight
            return Weighed(used + weight, None)
        text = (
            f"Too much request weight used; current limit is {self.most} request weight per"
            " 1 MINUTE. Please use WebSocket Streams for live updates to avoid polling the API."
        )
        wait_s = math.ceil((_MINUTE_MS - elapsed_ms) / 1_000)
        refusal = Refusal("TOO_MANY_REQUESTS", text, reason="TOO_MUCH_WEIGHT", retry_after_s=wait_s)
        return Weighed(used, refusal)
