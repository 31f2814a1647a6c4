"""Runs one price path: takes over an instrument, follows each step, and hands the instrument back.

Called by `director.py`, which passes the time. It has no clock and does no I/O of its own, so a
real venue and the lab run the same code. A path finishes only if it has traded each planned price.
"""

import contextlib
from collections.abc import Callable, Sequence
from typing import Final

import msgspec

from oms.client.errors import SessionClosed
from oms.client.orders import OrderState
from oms.messages.enums import Side
from oms.messages.views import Directory
from oms.testvenue.price_paths import plan
from oms.testvenue.price_paths.plan import PlannedStep, Segment
from oms.testvenue.price_paths.prices import PriceRules
from oms.testvenue.price_paths.results import PathCause, PathRejected, PathStatus, rejected
from oms.testvenue.price_paths.steps import Candles, Dry, Gap
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.path_orders import RESPONSE, PathOrders, Waits

_NS: Final = 1_000_000_000
HEARTBEAT_NS: Final = _NS  # A hold or a slow move trades at least this often.
RESPONSE_WITHIN_NS: Final = 60 * _NS
HAND_BACK_WITHIN_NS: Final = 5 * _NS
_POLL_NS: Final = 2_000_000
_DRY_SIDES: Final = {"bids": {Side.BUY}, "asks": {Side.SELL}, "both": {Side.BUY, Side.SELL}}
_DAY_ENDED: Final = "the trading day has ended"


class Follower:
    """One path, from its start to its end.

    `resume` lets the ordinary traders continue in the instrument at a price.
    """

    def __init__(
        self,
        first: PathStatus,
        steps: Sequence[PlannedStep],
        rules: PriceRules,
        *,
        crowd: Crowd,
        orders: PathOrders,
        resume: Callable[[int], None],
    ) -> None:
        self.symbol = first.symbol
        self._first = first
        self._rules = rules
        self._latest = rules  # This is the instrument in the latest directory.
        self._crowd = crowd
        self._orders = orders
        self._resume = resume
        self._price = rules.current_price
        self._step = 1
        self._late_candles = 0
        self._obstacle: PathRejected | None = None
        self._now_ns = 0
        self._began_ns = 0
        self._waits_since_ns = 0
        self._work = self._follow(steps)
        self._is_handing_back = False
        self.due_ns = 0
        self.has_begun = False  # The venue has accepted the first orders, and any first gap.
        self.is_running = True

    def status(self, now_ns: int) -> PathStatus:
        until_ns = now_ns if self.is_running else self._now_ns
        status = msgspec.structs.replace(
            self._first,
            step=self._step,
            elapsed_s=round((until_ns - (self._began_ns or until_ns)) / _NS, 3),
            price=self._rules.to_decimal(self._price),
            late_candles=self._late_candles,
        )
        if self.is_running:
            return status
        if self._obstacle is None:
            return msgspec.structs.replace(status, state="finished")
        cause = self._obstacle.cause
        state = "canceled" if cause in {PathCause.CANCELED, PathCause.RESET} else "failed"
        return msgspec.structs.replace(status, state=state, cause=cause, detail=self._obstacle.why)

    @property
    def awaits_auction(self) -> bool:
        return self._orders.awaits_auction and self._obstacle is None

    def note_auction(self) -> None:
        self._orders.awaits_auction = False

    def stop(self, obstacle: PathRejected) -> None:
        """End the path at its next turn, unless it has already reached its end."""
        if self._obstacle is None and not self._is_handing_back:
            self._obstacle, self.due_ns = obstacle, 0

    def observe(self, directory: Directory) -> None:
        """End the path if the instrument has stopped trading, was split or paid a dividend."""
        self._latest = PriceRules(directory, self._rules.symbol)
        if self._is_split():
            self.stop(rejected(PathCause.SPLIT, f"{self._rules.symbol} was split"))
        elif self._has_paid_dividend():
            self.stop(rejected(PathCause.DIVIDEND, f"{self._rules.symbol} has paid a dividend"))
        if directory.trading_date != self._rules.directory.trading_date:
            self.stop(rejected(PathCause.MARKET_CLOSED, _DAY_ENDED))
        try:
            self._latest.check_open()
        except PathRejected as obstacle:
            self.stop(obstacle)

    def turn(self, now_ns: int) -> None:
        """Do what is due, and set `due_ns` to the time of the next turn."""
        self._now_ns = now_ns
        if not self._began_ns:
            self._began_ns = self._waits_since_ns = now_ns
        if not self._is_handing_back:
            if self._obstacle is None and self._continue():
                return
            self._is_handing_back, self._work = True, self._hand_back()
        self.is_running = next(self._work, None) is not None
        self.due_ns = now_ns + _POLL_NS

    def _continue(self) -> bool:
        """Run the path until it has to wait. Return False if it has ended."""
        try:
            wanted_ns = next(self._work, None)
        except PathRejected as obstacle:
            self.stop(obstacle)
            return False
        except SessionClosed:
            self.stop(rejected(PathCause.MARKET_CLOSED, _DAY_ENDED))
            return False
        if wanted_ns is None:
            return False
        if wanted_ns != RESPONSE:
            self.due_ns = self._waits_since_ns = wanted_ns
            self.has_begun = True
        elif self._now_ns - self._waits_since_ns > RESPONSE_WITHIN_NS:
            why = f"the venue did not respond for {RESPONSE_WITHIN_NS // _NS} s"
            self.stop(rejected(PathCause.NO_RESPONSE, why))
            return False
        else:
            self.due_ns = self._now_ns + _POLL_NS
        return True

    def _follow(self, steps: Sequence[PlannedStep]) -> Waits:
        yield from self._take_over()
        for number, (step, segments) in enumerate(steps, 1):
            self._step = number
            if isinstance(step, Dry):
                yield from self._dry_up(step)
                continue
            if not isinstance(step, Gap):  # After a dry period, a gap quotes only its far side.
                self._quote_both_sides()
            begin_ns = plan.begin_ns(step, self._now_ns)
            for segment in segments:
                if segment.is_jump:
                    yield from self._sleep_until(begin_ns + segment.end_ns)
                    self._orders.candle_range = segment.candle_range
                    yield from self._trade_at(segment.price, is_jump=True)
                else:
                    yield from self._move(
                        segment, begin_ns, has_heartbeat=not isinstance(step, Candles)
                    )
                if segment.deadline_ns and self._now_ns >= begin_ns + segment.deadline_ns:
                    self._late_candles += 1
            yield from self._sleep_until(begin_ns + plan.duration_ns(step))
            self._orders.candle_range = plan.ANY_RANGE
        yield from self._orders.settle()

    def _take_over(self) -> Waits:
        """Replace the ordinary traders' orders with the path's quotes, and trade once."""
        self._quote_both_sides()
        while ordinary := [
            (robot, order)
            for robot, order in self._crowd.open_orders(self._rules.symbol)
            if not self._orders.owns(order)
        ]:
            for robot, order in ordinary:
                if not order._cancel_numbers:
                    robot.client.cancel(order)
            yield RESPONSE
        yield from self._trade_at(self._price)

    def _dry_up(self, step: Dry) -> Waits:
        for side in (Side.BUY, Side.SELL):
            if side in _DRY_SIDES[step.side]:
                self._orders.withdraw(side)
            else:
                self._orders.quote(side, self._price)
        yield from self._orders.settle()
        yield from self._sleep_until(self._now_ns + step.duration_ns)

    def _quote_both_sides(self) -> None:
        for side in (Side.BUY, Side.SELL):
            self._orders.quote(side, self._price)

    def _move(self, segment: Segment, step_began_ns: int, *, has_heartbeat: bool) -> Waits:
        """Follow a straight line in time. After a delay, trade in strides until it is reached."""
        first_price, began_ns = self._price, self._now_ns
        end_ns = step_began_ns + segment.end_ns
        interval_ns = plan.trade_interval_ns(first_price, segment.price, end_ns - began_ns)
        if has_heartbeat:
            interval_ns = min(interval_ns, HEARTBEAT_NS)
        due_ns = began_ns
        while True:
            due_ns = min(due_ns + interval_ns, end_ns)
            yield from self._sleep_until(due_ns)
            due_ns = self._now_ns
            wanted = plan.price_on_line(
                self._rules, first_price, segment.price, due_ns - began_ns, end_ns - began_ns
            )
            yield from self._trade_at(plan.stride(self._rules, self._price, wanted))
            while self._price != wanted:
                yield from self._trade_at(plan.stride(self._rules, self._price, wanted))
            if due_ns >= end_ns:
                return

    def _trade_at(self, price: int, *, is_jump: bool = False) -> Waits:
        while self._orders.is_repriced:  # The next directory shows the cause, and ends the path.
            yield RESPONSE
        trade = self._orders.jump_to if is_jump and price != self._price else self._orders.trade_at
        yield from trade(price, is_rising=price > self._price)
        self._price, self._waits_since_ns = price, self._now_ns

    def _sleep_until(self, due_ns: int) -> Waits:
        while self._now_ns < due_ns:
            yield due_ns

    def _hand_back(self) -> Waits:
        """Have the ordinary traders quote before the path's quotes go, unless they could cross."""
        deadline_ns = self._now_ns + HAND_BACK_WITHIN_NS
        with contextlib.suppress(SessionClosed):
            if self._obstacle is not None:
                self._orders.withdraw_all()
                yield from self._wait_for(self._has_no_orders, deadline_ns)
                self._price = self._orders.traded_price or self._price
        is_adjusted = self._is_split() or self._has_paid_dividend()
        self._resume(self._latest.current_price if is_adjusted else self._price)
        with contextlib.suppress(SessionClosed):
            quotes = [order for _, order in self._crowd.open_orders(self._rules.symbol)]
            yield from self._wait_for(
                lambda: all(order.state is not OrderState.PENDING for order in quotes), deadline_ns
            )
            self._orders.withdraw_all()
            yield from self._wait_for(self._has_no_orders, deadline_ns)

    def _wait_for(self, is_true: Callable[[], bool], deadline_ns: int) -> Waits:
        while not is_true() and self._now_ns < deadline_ns:
            yield RESPONSE

    def _has_no_orders(self) -> bool:
        orders = self._crowd.open_orders(self._rules.symbol)
        return not any(self._orders.owns(order) for _, order in orders)

    def _has_paid_dividend(self) -> bool:
        return self._latest.view.dividend_count != self._rules.view.dividend_count

    def _is_split(self) -> bool:
        first, latest = self._rules.view, self._latest.view
        return (first.new_shares, first.old_shares) != (latest.new_shares, latest.old_shares)
