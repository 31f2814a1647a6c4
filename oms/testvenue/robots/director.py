"""Starts, advances and ends the price paths of one crowd of simulated traders.

Called by `path_server.py` in a real venue and by `oms/lab/paths.py` in the lab, which supply the
time and the venue's directory. It does no I/O of its own. Each instrument has at most one path.
"""

from collections.abc import Collection
from functools import partial
from typing import Final

from oms.client.orders import OrderState
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.views import AccountView, Directory
from oms.testvenue.price_paths import plan
from oms.testvenue.price_paths.messages import SavedState, Start
from oms.testvenue.price_paths.prices import PriceRules
from oms.testvenue.price_paths.results import (
    PathCause,
    PathStatus,
    interrupted,
    rejected,
    unknown_path,
)
from oms.testvenue.price_paths.steps import repaired_count
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.follower import Follower
from oms.testvenue.robots.path_orders import PathOrders, largest_order_qty

ENDED_MAX: Final = 100
_NS: Final = 1_000_000_000


class Director:
    """The running and recent paths. `saved` is the state of an earlier process."""

    def __init__(self, crowd: Crowd, saved: SavedState) -> None:
        self._crowd = crowd
        self._trader = crowd.makers[0]
        self._running: dict[int, Follower] = {}
        self._ended = {status.path_id: interrupted(status) for status in saved.statuses}
        self._last_id = max(self._ended, default=0)
        self._moved = dict.fromkeys(saved.moved)
        self._suspensions = 0

    @property
    def due_ns(self) -> int | None:
        """When the next turn is needed, or None if no path is running."""
        return min((follower.due_ns for follower in self._running.values()), default=None)

    def wanted_rows(self) -> RowSelection:
        """Return the rows that the other methods need in a directory."""
        return RowSelection(
            user_names=(self._trader.name,), also=Also.ALL_INSTRUMENTS | Also.SESSIONS
        )

    def account_id(self, directory: Directory) -> int:
        """Return the account with which paths are traded."""
        return self._trader.account_id(directory)

    def start(self, request: Start, directory: Directory, account: AccountView, now_ns: int) -> int:
        """Accept a path, and return its ID. Raises: InvalidArgument, PathRejected."""
        symbol, steps = request.symbol, request.steps
        rules = PriceRules(directory, symbol)
        self._check_available(symbol)
        rules.check_open()
        self._crowd.observe(directory)
        planned = plan.plan_path(steps, rules, rules.current_price)
        prices = [segment.price for step in planned for segment in step.segments]
        qty_max = largest_order_qty(account, rules, max(rules.current_price, *prices))
        self._last_id += 1
        first = PathStatus(
            path_id=self._last_id,
            symbol=symbol,
            path=request.text,
            state="running",
            step=1,
            step_count=len(steps),
            elapsed_s=0.0,
            duration_s=round((plan.end_ns(steps, now_ns) - now_ns) / _NS, 3),
            start_price=rules.to_decimal(rules.current_price),
            price=rules.to_decimal(rules.current_price),
            end_price=rules.to_decimal(prices[-1]),
            repaired_candles=repaired_count(steps),
        )
        self._crowd.instruments[symbol].is_scripted = True
        self._moved[symbol] = None
        self._running[first.path_id] = Follower(
            first,
            planned,
            rules,
            crowd=self._crowd,
            orders=PathOrders(self._trader, rules, qty_max),
            resume=partial(self._resume, symbol),
        )
        return first.path_id

    def _check_available(self, symbol: str) -> None:
        if symbol not in self._crowd.instruments:
            why = f"{symbol} is not in the configuration, so the simulated traders do not trade it"
            raise rejected(PathCause.NO_TRADERS, why)
        if self._suspensions:
            raise rejected(PathCause.PATH_RUNNING, "a reset of the venue is running")
        for path_id, follower in self._running.items():
            if follower.symbol == symbol:
                raise rejected(PathCause.PATH_RUNNING, f"path {path_id} is running in {symbol}")

    def _resume(self, symbol: str, price: int) -> None:
        if not self._suspensions:
            self._crowd.resume(symbol, price)

    def turn(self, now_ns: int) -> bool:
        """Advance the paths that are due. Return whether one of them has ended."""
        running_count = len(self._running)
        for path_id, follower in list(self._running.items()):
            if follower.due_ns <= now_ns:
                follower.turn(now_ns)
            if not follower.is_running:
                self._ended[path_id] = self._running.pop(path_id).status(now_ns)
        while len(self._ended) > ENDED_MAX:
            del self._ended[next(iter(self._ended))]
        return len(self._running) < running_count

    def awaiting_auctions(self) -> list[Follower]:
        """Return the paths for which the caller must call `open_auction` in `gap_auction.py`."""
        return [follower for follower in self._running.values() if follower.awaits_auction]

    def running_ids(self) -> list[int]:
        return list(self._running)

    def observe(self, directory: Directory, path_ids: Collection[int]) -> None:
        """Show a directory to the paths that were already running when it was requested."""
        self._crowd.observe(directory)  # A dividend must not lower the price that a path leaves.
        for path_id, follower in self._running.items():
            if path_id in path_ids:
                follower.observe(directory)

    def is_running(self, path_id: int) -> bool:
        return path_id in self._running

    def has_begun(self, path_id: int) -> bool:
        """Whether the venue has accepted a path's first orders, or the path has ended."""
        return path_id not in self._running or self._running[path_id].has_begun

    def status(self, path_id: int, now_ns: int) -> PathStatus:
        """Raises: InvalidArgument."""
        if path_id in self._running:
            return self._running[path_id].status(now_ns)
        if path_id not in self._ended:
            raise unknown_path(path_id)
        return self._ended[path_id]

    def statuses(self, now_ns: int) -> list[PathStatus]:
        return [self.status(path_id, now_ns) for path_id in sorted([*self._ended, *self._running])]

    def cancel(self, path_id: int) -> None:
        if path_id in self._running:
            self._running[path_id].stop(rejected(PathCause.CANCELED, "the path was canceled"))

    def suspend(self) -> None:
        """End all paths for a reset, and send no orders at the prices that they have left."""
        self._suspensions += 1
        self._note_lowered()
        for symbol in self._moved:
            self._crowd.instruments[symbol].is_scripted = True
        for follower in self._running.values():
            follower.stop(rejected(PathCause.RESET, "the venue was reset"))

    def is_quiet(self) -> bool:
        """Whether no order from before `suspend` can still reach the venue."""
        return not self._running and not any(
            order.state is OrderState.PENDING
            for symbol in self._moved
            for _, order in self._crowd.open_orders(symbol)
        )

    def restore(self) -> None:
        """Return to the configured prices after a reset."""
        self._suspensions -= 1
        if not self._suspensions:
            self._note_lowered()
            for symbol in self._moved:
                self._crowd.instruments[symbol].forget_dividends()
                self._crowd.resume(symbol, 0)
            self._moved.clear()

    def _note_lowered(self) -> None:
        """A reset undoes the effect of a dividend like that of a path."""
        for symbol, quoted in self._crowd.instruments.items():
            if quoted.is_lowered:
                self._moved[symbol] = None

    def saved_state(self, now_ns: int) -> SavedState:
        return SavedState(list(self._moved), self.statuses(now_ns))
