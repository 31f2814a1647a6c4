"""All robots of a demo: connects them, has them trade, and waits for their last outcomes.

Called by the demo and by tests. One event loop; when a robot fails, the demo ends with its error.
"""

import asyncio
import contextlib
import random
import time
from collections.abc import Callable, Collection, Mapping, Sequence
from itertools import product
from typing import Final

from oms.admin.samples import MAKERS, TAKERS
from oms.client.errors import SessionClosed
from oms.client.orders import Order
from oms.client.outside import Trust
from oms.client.recording import ConnectionRecorder
from oms.config import RobotsConfig, VenueConfig
from oms.messages.enums import Side
from oms.messages.views import Directory, InstrumentView
from oms.testvenue.robots.market import Market, Quoted
from oms.testvenue.robots.robot import WINDOW, Robot, Surroundings
from oms.testvenue.robots.tally import Tally
from oms.testvenue.robots.traders import DEPTH, Maker, Taker

MAKER_SHARE: Final = 0.5  # of all orders
SETTLE_POLL_S: Final = 0.05
TIMER_S: Final = 0.001  # uvloop rounds a shorter sleep to zero, and would then spin.
BACKLOG_S: Final = 0.1  # Orders that are overdue by more than this are not sent.
QUIET_S: Final = 0.5  # without any event: everything has its outcome


class Crowd:
    """The makers and takers of `samples.demo_config`."""

    def __init__(
        self,
        config: VenueConfig | RobotsConfig,
        *,
        seed: int,
        rate: float,
        on_accepted: Callable[[int], None],
        tally: Tally | None = None,
    ) -> None:
        draw = random.Random(seed)  # noqa: S311 - repeatable decisions, not a secret
        self.tally = tally or Tally()
        self._rate = rate
        self._draw = draw
        self.maker_share = MAKER_SHARE
        self.trading_date = 0  # This is the date in the latest directory.
        self._turn = 0
        self._observed_index = 0  # This is the log index of the latest directory.
        self._passwords = {user.name: user.password for user in config.users}
        self._market = Market(
            config.instruments,
            draw,
            reach_bps=config.robots_reach_bps,
            trend_bps=config.robots_trend_bps,
            rate=rate,
        )
        surroundings = Surroundings(self._market, self.tally, draw, on_accepted)
        self.makers = [Maker(name, surroundings) for name in MAKERS]
        self.takers = [Taker(name, surroundings) for name in TAKERS]

    @property
    def robots(self) -> list[Robot]:
        """All robots."""
        return [*self.makers, *self.takers]

    @property
    def instruments(self) -> dict[str, Quoted]:
        """The instruments that the robots trade, by symbol."""
        return {quoted.symbol: quoted for quoted in self._market.instruments}

    def open_orders(self, symbol: str) -> list[tuple[Robot, Order]]:
        """Return the robots' open orders in one instrument, each with its owner."""
        return [
            (robot, order)
            for robot in self.robots
            for order in robot.client.session.orders.open_orders()
            if order.symbol.strip() == symbol
        ]

    @property
    def in_flight(self) -> int:
        """Orders of all robots without a known outcome."""
        return sum(robot.in_flight for robot in self.robots)

    async def connect(
        self,
        addresses: Sequence[tuple[str, int]],
        recorders: Mapping[str, ConnectionRecorder] | None = None,
        tls: Trust = None,
    ) -> None:
        """Log all robots in, spread over the gateways. Raises: ClientError."""
        for number, robot in enumerate(self.robots):
            first = number % len(addresses)
            turned = [*addresses[first:], *addresses[:first]]
            recorder = None if recorders is None else recorders[robot.name]
            await robot.connect(turned, self._passwords[robot.name], recorder, tls)

    def go_on(self, instruments: Sequence[InstrumentView], moved: Collection[str] = ()) -> None:
        """Continue from the last trade of each instrument, else from its reference price.

        The instruments that price paths have `moved` do not return to their configured range.
        """
        for quoted, view in self._with_views(instruments):
            quoted.observe(view)
            proceed = quoted.center_on if quoted.symbol in moved else quoted.go_on
            proceed(view.last_price or view.reference_price)

    def observe(self, directory: Directory) -> None:
        """Follow the dividends and delistings that a directory shows, unless it is outdated."""
        if directory.applied_index <= self._observed_index:
            return
        self._observed_index, self.trading_date = directory.applied_index, directory.trading_date
        for quoted, view in self._with_views(directory.instruments):
            self._observe_instrument(quoted, view)

    def _observe_instrument(self, quoted: Quoted, view: InstrumentView) -> None:
        if quoted.observe(view) and quoted.is_traded:
            self._renew_quotes(quoted)

    def _with_views(
        self, instruments: Sequence[InstrumentView]
    ) -> list[tuple[Quoted, InstrumentView]]:
        views = {view.symbol.strip("\0 "): view for view in instruments}
        return [(one, views[one.symbol]) for one in self._market.instruments if one.symbol in views]

    def _renew_quotes(self, quoted: Quoted) -> None:
        """Keep the bids that a dividend has lowered, because a halt rejects new ones."""
        for robot, order in self.open_orders(quoted.symbol):
            if order.side is not Side.BUY or order.price >= quoted.fair_price:
                robot.cancel(order)
        if all(maker.is_trading for maker in self.makers):
            self._fill_book(quoted)

    def resume(self, symbol: str, price: int) -> None:
        """Trade an instrument again after a path, and fill its book. 0 is the configured price."""
        quoted = self.instruments[symbol]
        quoted.center_on(price)
        quoted.is_scripted = False
        self._fill_book(quoted)

    def _fill_book(self, quoted: Quoted) -> None:
        for maker, side in product(self.makers * DEPTH, (Side.BUY, Side.SELL)):
            with contextlib.suppress(SessionClosed):  # the day is over
                maker.quote(quoted, side)

    async def open(self, stop: asyncio.Event) -> None:
        """Have all makers quote both sides of every instrument, whatever their rate."""
        sides = (Side.BUY, Side.SELL)
        for quoted, maker, side in product(self._market.instruments * DEPTH, self.makers, sides):
            while not stop.is_set():
                if maker.in_flight < WINDOW:
                    with contextlib.suppress(SessionClosed):  # the day is over
                        maker.quote(quoted, side)
                    break
                await asyncio.sleep(SETTLE_POLL_S)

    async def open_completely(self, stop: asyncio.Event) -> None:
        """Like `open`, but return only when the venue has responded to every quote."""
        await self.open(stop)
        while not stop.is_set() and self.in_flight:  # noqa: ASYNC110
            await asyncio.sleep(SETTLE_POLL_S)

    async def open_each_day(self, stop: asyncio.Event) -> None:
        """Fill the books at the start of each later trading day, until the task is canceled."""
        while True:
            for maker in self.makers:
                await maker.new_day.wait()
            await self.open_completely(stop)
            for maker in self.makers:
                maker.new_day.clear()

    def is_opening(self) -> bool:
        """Whether a maker is disconnected, or has yet to fill the books of a new day."""
        return any(maker.new_day.is_set() or not maker.is_logged_in for maker in self.makers)

    async def trade(self, stop: asyncio.Event) -> None:
        """Trade until `stop`. If reading ends early, the rest ends with its error."""
        per_maker = self._rate * self.maker_share / len(self.makers)
        per_taker = self._rate * (1 - self.maker_share) / len(self.takers)
        async with asyncio.TaskGroup() as group:
            for maker in self.makers:
                group.create_task(maker.trade(per_maker, stop))
            for taker in self.takers:
                group.create_task(taker.trade(per_taker, stop))

    async def trade_singly(self, stop: asyncio.Event) -> None:
        """Like `trade`, but each order has its own random time (a Poisson process).

        In a burst, an order's latency is mostly the time that this process spends on the others.
        """
        due_s = time.monotonic()
        while not stop.is_set():
            now_s = time.monotonic()
            due_s = max(due_s, now_s - BACKLOG_S)
            while due_s <= now_s:
                group = self.makers if self._draw.random() < self.maker_share else self.takers
                self._draw.choice(group).burst(1)
                due_s += self._draw.expovariate(self._rate)
            await asyncio.sleep(min(max(due_s - now_s, TIMER_S), SETTLE_POLL_S))

    async def read(self) -> None:
        """Record the events until all robots are logged out."""
        async with asyncio.TaskGroup() as group:
            for robot in self.robots:
                group.create_task(robot.read())

    async def settle(self, timeout_s: float) -> bool:
        """After trading: wait until all orders have outcomes and no event arrives any more."""
        deadline = time.monotonic() + timeout_s
        count, since = -1, time.monotonic()
        while time.monotonic() < deadline:
            seen = sum(len(robot.seen) for robot in self.robots)
            if seen != count or self.in_flight:
                count, since = seen, time.monotonic()
            elif time.monotonic() - since >= QUIET_S:
                return True
            await asyncio.sleep(SETTLE_POLL_S)
        return False

    def withdraw(self) -> None:
        """Cancel all open orders."""
        for robot in self.robots:
            robot.withdraw()

    def drop_facts(self) -> None:
        """Forget the recorded facts."""
        for robot in self.robots:
            robot.drop_facts()

    def burst(self, size: int) -> None:
        """Have all robots send orders at once."""
        for robot in self.robots:
            robot.burst(size)

    def beat(self) -> None:
        """Have the next robot send an order."""
        self._turn = (self._turn + 1) % len(self.robots)
        self.robots[self._turn].burst(1)

    def note_kill(self) -> int:
        """A leader is killed now. Returns how many orders have no outcome."""
        return sum(robot.note_kill() for robot in self.robots)

    async def close(self) -> None:
        """Log all robots out."""
        for robot in self.robots:
            await robot.close()
