"""Schedules the price paths of `oms up --past-path`, so that each ends when the history does.

Called by `made_up_past.py`, which makes the trades. A path is planned when its time has come,
because it begins at the price that the random history has reached by then.
"""

import heapq
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import count, islice
from typing import Final

from oms.messages.views import Directory
from oms.testvenue.price_paths import history, plan
from oms.testvenue.price_paths.prices import PriceRules
from oms.testvenue.price_paths.results import invalid
from oms.testvenue.price_paths.steps import Step

TRADES_MAX: Final = 250_000  # This is the limit for one path.
_HOUR_NS: Final = 3_600_000_000_000


class PastPaths:
    """The paths by symbol. `moments_ns` are the times of the ordinary trades."""

    def __init__(
        self,
        paths: Mapping[str, Sequence[Step]],
        moments_ns: range,
        read_directory: Callable[[], Directory],
    ) -> None:
        """Raises: InvalidArgument, PathRejected."""
        self._paths = paths
        self._heartbeat_ns = moments_ns.step
        self._read_directory = read_directory
        self._periods: dict[str, range] = {}
        # Each entry has a time, a serial number, a symbol and a price. The price 0 starts a path.
        self._due: list[tuple[int, int, str, int]] = []
        self._numbers = count()
        for symbol, steps in paths.items():
            PriceRules(read_directory(), symbol).check_open()
            needed_ns = history.longest_duration_ns(steps)
            begin_ns = moments_ns.stop - needed_ns
            if begin_ns < moments_ns.start:
                raise invalid(
                    f"the path of {symbol} is longer than the history",
                    f"use --past {-(-needed_ns // _HOUR_NS)}, or a shorter or faster path",
                )
            self._periods[symbol] = range(begin_ns, plan.end_ns(steps, begin_ns) + 1)
            heapq.heappush(self._due, (begin_ns, next(self._numbers), symbol, 0))

    def is_running(self, symbol: str, now_ns: int) -> bool:
        return now_ns in self._periods.get(symbol, ())

    def trades_until(self, until_ns: int) -> Iterator[tuple[int, str, int]]:
        """Yield the time, symbol and price of each trade that is due. Raises: QuorateError."""
        while self._due and self._due[0][0] <= until_ns:
            now_ns, _, symbol, price = heapq.heappop(self._due)
            if price:
                yield now_ns, symbol, price
            else:
                self._start(symbol, now_ns)

    def _start(self, symbol: str, now_ns: int) -> None:
        rules = PriceRules(self._read_directory(), symbol)
        trades = history.trades_of(
            self._paths[symbol], rules, now_ns=now_ns, heartbeat_ns=self._heartbeat_ns
        )
        for moment_ns, price in islice(trades, TRADES_MAX):
            heapq.heappush(self._due, (moment_ns, next(self._numbers), symbol, price))
        if next(trades, None) is not None:
            why = f"the path of {symbol} needs more than {TRADES_MAX:,} trades"
            raise invalid(why, "use a shorter path")
