"""The direct interface gives the fills that the same strategy gets through the client."""

import numpy as np
import pytest

from oms.client import PriceUnits, Terms
from oms.client.orders import Executed
from oms.lab import Market
from oms.lab.backtest.runner import play_backtest
from perf.lab_strategies import imbalance, imbalance_with_lists, maker
from tests.unit.lab.strategy_days import MS, at_random, lobster_file, random_flow

TICK = 100
OFFSET_NS = MS // 4  # Steps end between recorded times, so a client's microseconds do not matter.


class ThroughClient:
    """The methods of `Strategy`, made of the client and the market data feed.

    The day gets a real delay in each direction, as an ordinary market has, instead of the shifted
    clock of a recorded day. So the comparison also shows that the two forms are equivalent.
    """

    def __init__(self, day, start_ns, end_ns):
        day._venue.lag(-day._delays.back_ns)
        day._latency = day._delays
        self.day, self.client, self.time_ns = day, day.client(), start_ns
        self.symbol, self.end_ns = day.instruments[0].symbol, end_ns
        self.feed = day.market_data(self.symbol)
        self.orders, self.canceled, self.fills, self.position = [None], set(), [], 0
        self.kept, self.totals = {}, {}  # the quantity given to `keep`, and that after a reduction

    def step(self, ms):
        self.time_ns += ms * MS
        self.client.sleep((self.time_ns - self.day._venue.now_ns) / 1e9)
        while self.feed.next(timeout=0):
            pass
        for event in self.client.events(timeout=0):
            if isinstance(event, Executed):
                sign = 1 if event.order.side.name == "BUY" else -1
                self.position += sign * event.last_qty
                self.fills.append((event.order.urn, sign, int(event.last_price), event.last_qty))
        return self.time_ns < self.end_ns

    def depth(self, levels):
        book, found = self.feed[self.symbol], np.zeros((4, levels), np.int64)
        for row, rows in ((0, book.bids), (2, book.asks)):
            sizes = dict(zip(rows["price"].tolist(), rows["qty"].tolist(), strict=True))
            for order in self.orders[1:]:
                if order.is_open and order.order_id and (order.side.name == "BUY") == (row == 0):
                    sizes[int(order.price)] -= order.leaves_qty
            others = [(price // TICK, size) for price, size in sizes.items() if size][:levels]
            found[row : row + 2, : len(others)] = np.array(others).reshape(-1, 2).T
        return found

    bid = property(lambda self: int(self.depth(1)[0, 0]))
    ask = property(lambda self: int(self.depth(1)[2, 0]))

    def left(self, number):
        order = self.orders[number]
        return order.order_qty - order.cum_qty if number and order.is_open else 0

    def resize(self, number, qty):
        order = self.orders[number]
        if qty != self.kept[number]:
            left = min(self.left(number), self.totals.get(number, order.order_qty) - order.cum_qty)
            if qty > left:
                return False
            if qty < left:
                self.totals[number] = order.cum_qty + qty
                self.client.cancel(order, self.totals[number])
        self.kept[number] = qty
        return True

    def enter(self, side, price, qty, tif="DAY", *, post_only=False):
        limit = None if price is None else PriceUnits(price * TICK)
        terms = Terms(is_post_only=post_only)
        self.orders.append(self.client.enter(self.symbol, side, qty, limit, tif=tif, terms=terms))
        return len(self.orders) - 1

    def buy(self, *terms, **named):
        return self.enter("BUY", *terms, **named)

    def sell(self, *terms, **named):
        return self.enter("SELL", *terms, **named)

    def cancel(self, number):
        if self.left(number) and number not in self.canceled:
            self.canceled.add(number)
            self.client.cancel(self.orders[number])

    def cancel_all(self):
        for number in range(len(self.orders)):
            self.cancel(number)

    def keep(self, number, side, price, qty):
        order = self.orders[number]
        is_open = qty and self.left(number) and number not in self.canceled
        is_there = is_open and (order.side.name, order.price) == (side, price * TICK)
        if is_there and self.resize(number, qty):
            return number
        self.cancel(number)
        if not qty:
            return 0
        sign = 1 if side == "BUY" else -1
        for other in self.kept:
            quote = self.orders[other]
            if quote.side.name != side and sign * (price * TICK - int(quote.price)) >= 0:
                self.cancel(other)
        number = self.enter(side, price, qty)
        self.kept[number] = qty
        return number


@pytest.mark.parametrize(("seed", "latency_ms"), [(1, 0), (2, 0.2), (3, (20, 30)), (4, (0, 45))])
@pytest.mark.parametrize(
    ("strategy", "parameters"),
    [
        (maker, {"half": 1}),
        (imbalance, {"edge": 0.02}),
        (imbalance_with_lists, {"edge": 0.02}),
        (at_random, {}),
    ],
)
def test_a_strategy_gets_the_same_fills_through_the_client(
    tmp_path, strategy, parameters, seed, latency_ms
):
    print("seed", seed)
    day = Market.day(lobster_file(tmp_path, random_flow(seed)), latency_ms=latency_ms)
    times = []

    def directly(s):
        s.step(ns=OFFSET_NS)
        times.append(s.time_ns)
        strategy(s, **parameters)
        times.append(s.time_ns)

    record = play_backtest(day, directly, {}, log=False)
    other = ThroughClient(day, *times)
    strategy(other, **parameters)
    other.step(ms=100)
    assert len(other.fills) > 15
    assert record.fills[["id", "side", "price", "qty"]].tolist() == other.fills
    assert record.orders["filled"].tolist() == [order.cum_qty for order in other.orders[1:]]
