"""Robots write down what they see, keep to their window, and make leaders die at a bad moment."""

import asyncio
import random
import signal
import time
from collections import Counter

import msgspec
import pytest
from msgspec.structs import replace

from oms.admin.samples import demo_config
from oms.client import orders as o
from oms.client.aio import AsyncOrder
from oms.client.terms import Terms
from oms.config import InstrumentConfig
from oms.lab import Market as LabMarket
from oms.lab.venue import open_venue
from oms.local.demo.killer import Killer
from oms.messages.enums import EventKind, Side
from oms.testvenue.robots.audit import Fact
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.market import Market
from oms.testvenue.robots.robot import WINDOW, Robot, Surroundings
from oms.testvenue.robots.tally import Tally, percentile
from oms.testvenue.robots.traders import DEPTH, RESTING_MAX, Maker, Taker
from tests.support.seeds import seed_of_this_run


class FakeClient:
    """Takes every request; answers are the test's business."""

    def __init__(self) -> None:
        self.orders: list[AsyncOrder] = []
        self.canceled: list[AsyncOrder] = []
        self.replaced: list[AsyncOrder] = []

    def enter(
        self, symbol: str, side: Side, qty: int, price: int | None, *, tif: str, terms: Terms
    ) -> AsyncOrder:
        """A new order, pending."""
        order = AsyncOrder(len(self.orders) + 1)
        order.symbol, order.side, order.order_qty, order.price = symbol, side, qty, price or 0
        order.leaves_qty, order.time_in_force = qty, tif
        order.terms = terms
        self.orders.append(order)
        return order

    def replace(self, order: AsyncOrder, qty: int, price: int) -> AsyncOrder:
        """A replacement, pending."""
        self.replaced.append(order)
        return self.enter(order.symbol, order.side, qty, price, tif="DAY", terms=order.terms)

    def cancel(self, order: AsyncOrder) -> None:
        """A cancel."""
        self.canceled.append(order)


def surroundings(on_accepted: list[int] | None = None) -> Surroundings:
    """What robots share: eight instruments, and random numbers with a fixed seed."""
    draw = random.Random(5)
    seen = [] if on_accepted is None else on_accepted
    return Surroundings(Market(demo_config(1).instruments, draw), Tally(), draw, seen.append)


def equip(robot: Robot) -> FakeClient:
    """Give it a client without a venue."""
    client = FakeClient()
    robot._client = client  # type: ignore[assignment]
    return client


def accept(robot: Robot, order: AsyncOrder, order_id: int) -> None:
    """The venue accepts."""
    order.state, order.order_id = o.OrderState.LIVE, order_id
    robot.record(o.Accepted(seq=1, timestamp_ns=77, order=order))


def test_robot_writes_down_every_kind_of_fact_in_order() -> None:
    """The audit compares this record with the log."""
    accepted: list[int] = []
    around = surroundings(accepted)
    robot = Taker("TAKE1", around)
    equip(robot)
    first = robot.enter("ELM", Side.BUY, 100, 500, "DAY")
    second = robot.replace(first, 50, 501)
    third = robot.enter("ELM", Side.SELL, 10, 502, "IOC")
    accept(robot, first, 11)
    second.order_id, second.original = 12, first
    third.state = o.OrderState.REJECTED
    for event in (
        o.Executed(
            seq=2, timestamp_ns=1, order=first, last_qty=5, last_price=499, liquidity="R",
            match_id=9,
        ),
        o.Replaced(seq=3, timestamp_ns=78, order=second, original=first),
        o.Canceled(seq=4, timestamp_ns=1, order=second, qty=45, reason="U"),
        o.Rejected(seq=5, timestamp_ns=1, order=third, reason=0x13),
        o.CancelRejected(seq=6, timestamp_ns=1, order=third),
        o.QueryAnswered(seq=7, timestamp_ns=1, next_user_ref_num=4, number=1),
    ):  # fmt: skip
        robot.record(event)
    assert list(robot.seen) == [
        Fact(EventKind.ORDER_ACCEPTED, 1, 11, 100, 500, 0),
        Fact(EventKind.ORDER_EXECUTED, 1, 0, 5, 499, 9),
        Fact(EventKind.ORDER_REPLACED, 2, 12, 0, 501, 1),
        Fact(EventKind.ORDER_CANCELED, 2, 0, 45, 0, ord("U")),
        Fact(EventKind.ORDER_REJECTED, 3, 0, 0, 0, 0x13),
        Fact(EventKind.CANCEL_REJECTED, 3, 0, 0, 0, 0),
    ]
    assert robot.entered == [1, 3]
    assert robot.in_flight == 0
    assert accepted == [77, 78]
    tally = around.tally
    assert (tally.sent, tally.acknowledged, tally.rejected, tally.trades) == (3, 2, 1, 1)


def test_orders_in_flight_at_a_kill_are_counted_when_their_outcome_comes() -> None:
    """Unknown at the kill, known later: that is the promise."""
    around = surroundings()
    robot = Taker("TAKE1", around)
    equip(robot)
    before = robot.enter("ELM", Side.BUY, 1, 5, "DAY")
    accept(robot, before, 1)
    in_doubt = [robot.enter("ELM", Side.BUY, 1, 5, "DAY") for _ in range(3)]
    assert robot.note_kill() == 3
    after = robot.enter("ELM", Side.BUY, 1, 5, "DAY")
    for order_id, order in enumerate([*in_doubt, after], 2):
        accept(robot, order, order_id)
    assert around.tally.unknown_resolved == 3


def test_robot_holds_back_at_its_window() -> None:
    """During a fail-over orders wait for their answers, within a bound."""
    robot = Taker("TAKE1", surroundings())
    client = equip(robot)
    for _ in range(WINDOW):
        robot.burst(7)
    assert robot.in_flight == WINDOW
    robot.burst(5)
    assert len(client.orders) == WINDOW


def test_maker_keeps_a_bounded_number_of_quotes() -> None:
    """A side that is full is renewed, by replace or cancel."""
    robot = Maker("MAKE1", surroundings())
    client = equip(robot)
    order_id = 0
    for _ in range(3_000):
        robot.act()
        if client.orders and client.orders[-1].state is o.OrderState.PENDING:
            order_id += 1
            accept(robot, client.orders[-1], order_id)
    replaced, canceled = set(client.replaced), set(client.canceled)
    standing = [order for order in client.orders if order not in replaced | canceled]
    assert len(standing) <= DEPTH * 2 * 8
    assert replaced
    assert canceled
    for instrument in robot.market.instruments:
        assert instrument.lowest <= instrument.fair_price <= instrument.highest


def test_maker_forgets_a_quote_that_is_filled() -> None:
    """Else it would replace orders that are gone."""
    robot = Maker("MAKE1", surroundings())
    client = equip(robot)
    for _ in range(500):
        robot.act()
    for number, order in enumerate(client.orders, 1):
        accept(robot, order, number)
        order.state = o.OrderState.FILLED
        robot.settle(order)
    count = len(client.replaced) + len(client.canceled)
    robot.act()
    assert len(client.replaced) + len(client.canceled) == count


def record_events(robot):
    robot.client.settle()
    for event in robot.client.events(timeout=0):
        robot.record(event)


def maker_with_unrecorded_cancels():
    """A maker whose client knows that all quotes have ended, before the maker reads the events."""
    robot = Maker("MAKE1", surroundings())
    robot.join(LabMarket().client("MAKE1"))
    instrument = robot.market.instruments[0]
    for _ in range(DEPTH):
        robot.quote(instrument, Side.BUY)
    record_events(robot)
    quotes = robot.client.cancel_all()
    robot.client.settle()
    return robot, instrument, quotes


def test_a_replace_of_an_order_that_has_just_ended_is_not_in_flight():
    """The client sends nothing, so an audit would wait for its outcome in vain."""
    robot, _, quotes = maker_with_unrecorded_cancels()
    assert robot.replace(quotes[0], 100, quotes[0].price).state is o.OrderState.IGNORED
    record_events(robot)
    assert robot.in_flight == 0


def test_a_rejected_replace_is_recorded_with_its_own_number_as_in_the_log():
    robot, instrument, _ = maker_with_unrecorded_cancels()
    robot.quote(instrument, Side.BUY)
    record_events(robot)
    (quote,) = robot.client.open_orders()
    replacement = robot.replace(quote, 100, quote.price + 1)  # The price is off the tick.
    record_events(robot)
    assert Fact(EventKind.CANCEL_REJECTED, replacement.urn, 0, 0, 0, 0) in list(robot.seen)
    assert robot.in_flight == 0


def test_a_maker_enters_new_quotes_for_those_that_have_just_ended():
    robot, instrument, _ = maker_with_unrecorded_cancels()
    for _ in range(DEPTH):
        robot.quote(instrument, Side.BUY)
    record_events(robot)
    assert len(robot.believed_live()) == DEPTH
    assert robot.in_flight == 0


def test_taker_withdraws_its_oldest_offer() -> None:
    """Offers that nobody takes must not pile up."""
    robot = Taker("TAKE1", surroundings())
    client = equip(robot)
    for _ in range(1_000):
        robot.act()
    resting = [order for order in client.orders if order.time_in_force == "DAY"]
    assert client.canceled == resting[: len(resting) - RESTING_MAX]


def test_prices_are_on_the_tick_and_stay_near_their_beginning() -> None:
    """An order off the tick or beyond the collar would only be refused."""
    draw = random.Random(1)
    config = InstrumentConfig(symbol="ELM", reference_price="10.02", tick_size="0.05")
    market = Market([config], draw)
    for _ in range(20_000):
        quoted = market.pick()
        assert quoted.fair_price % 500 == 0
        assert abs(quoted.fair_price - 100_000) <= 3_500
        assert quoted.at(-1_000_000) == 500


@pytest.mark.parametrize(
    ("reach_bps", "trend_bps"), [(0, 50), (300, 0), (300, 100), (1_500, 100), (9_000, 1_000)]
)
def test_configuration_says_how_far_and_how_fast_prices_go(reach_bps: int, trend_bps: int) -> None:
    """Strategies that wait for large moves trade only where prices make them."""
    print("seed", seed := seed_of_this_run())
    config = msgspec.structs.replace(
        demo_config(1), robots_reach_bps=reach_bps, robots_trend_bps=trend_bps
    )
    market = Crowd(config, seed=int(seed), rate=8, on_accepted=print).robots[0].market
    begin = {quoted: quoted.fair_price for quoted in market.instruments}
    before, furthest, fastest = dict(begin), 0.0, 0.0
    for _ in range(300):  # minutes
        for _ in range(60 * 8):
            quoted = market.pick()
            assert quoted.fair_price % quoted.tick_size == 0
            furthest = max(furthest, abs(quoted.fair_price / begin[quoted] - 1))
        fastest = max(fastest, *(abs(one.fair_price / before[one] - 1) for one in begin))
        before = {one: one.fair_price for one in begin}
    assert furthest <= reach_bps / 10_000
    if reach_bps and trend_bps:
        assert fastest > trend_bps / 10_000 / 2
        assert furthest > min(reach_bps, 1_000) / 10_000 / 2


@pytest.mark.parametrize(("last", "begins"), [(0, 0), (1, -300), (10**9, 300), (-1, -1)])
def test_robots_go_on_from_the_last_prices(last: int, begins: int) -> None:
    """A restart would else move every price back, or have their orders refused by collars."""
    crowd = Crowd(demo_config(1), seed=1, rate=1, on_accepted=print)
    market = crowd.robots[0].market
    before = {one.symbol: one.fair_price for one in market.instruments}
    ticks = {one.symbol: one.tick_size for one in market.instruments}
    prices = {symbol: last if last >= 0 else at - ticks[symbol] for symbol, at in before.items()}
    views = open_venue(demo_config(1)).directory.views.instruments
    crowd.go_on([replace(one, last_price=prices[one.symbol.strip("\0 ")]) for one in views])
    for one in market.instruments:
        if last < 0:
            assert one.fair_price == before[one.symbol] - one.tick_size
        else:
            wanted = before[one.symbol] * (10_000 + begins) // 10_000
            assert abs(one.fair_price - wanted) <= one.tick_size


def test_makers_quote_everything_before_they_trade() -> None:
    """With many instruments and few orders a second, chance would leave some without a market."""
    crowd = Crowd(demo_config(1), seed=1, rate=0.001, on_accepted=print)
    clients = [equip(maker) for maker in crowd.makers]
    asyncio.run(crowd.open(asyncio.Event()))
    for client in clients:
        quoted = Counter((order.symbol, order.side) for order in client.orders)
        assert quoted == dict.fromkeys(quoted, DEPTH)
        assert len(quoted) == 2 * len(demo_config(1).instruments)


def test_makers_that_get_no_answers_can_be_stopped() -> None:
    """While nobody leads they wait within their window, and end with the venue."""
    crowd = Crowd(demo_config(1), seed=1, rate=1, on_accepted=print)
    clients = [equip(maker) for maker in crowd.makers]

    async def open_twice() -> None:
        stop = asyncio.Event()
        await crowd.open(stop)
        asyncio.get_running_loop().call_soon(stop.set)
        await crowd.open(stop)

    asyncio.run(open_twice())
    assert [len(client.orders) for client in clients] == [WINDOW] * len(clients)


def test_crowd_is_as_large_as_the_sample_venue_says() -> None:
    """Every robot has a login, and every login but the guest's a robot."""
    config = demo_config(1)
    crowd = Crowd(config, seed=1, rate=100, on_accepted=lambda _: None)
    names = [robot.name for robot in crowd.robots]
    assert sorted(names) == sorted(user.name for user in config.users if user.name != "GUEST")


# ---- the killer


class FakeVenue:
    """Notes each call."""

    def __init__(self) -> None:
        self.calls: list[str] = []

    def kill(self, name: str, sig: signal.Signals = signal.SIGKILL) -> bool:
        """Note the signal."""
        self.calls.append(f"{sig.name} {name}")
        return True

    def start_node(self, name: str) -> int:
        """Note the start."""
        self.calls.append(f"start {name}")
        return 1


class FakeCrowd:
    """Has orders in flight only when more than `unseen` were sent."""

    def __init__(self, unseen: int) -> None:
        self.sent = 0
        self._unseen = unseen

    def beat(self) -> None:
        """One order is sent."""
        self.sent += 1

    @property
    def in_flight(self) -> int:
        """The number of orders in flight."""
        return 5 if self.sent > self._unseen else 0

    def note_kill(self) -> int:
        """The number of orders whose outcome is unknown at the kill."""
        return self.in_flight


def killed(monkeypatch: pytest.MonkeyPatch, crowd: FakeCrowd) -> tuple[Killer, FakeVenue]:
    """A killer after one kill, with a restart at once."""
    monkeypatch.setattr("oms.local.demo.killer.RESTART_AFTER_S", 0.0)
    monkeypatch.setattr("oms.local.demo.killer.BEFORE_S", 0.0)
    venue = FakeVenue()
    killer = Killer(venue, random.Random(1))  # type: ignore[arg-type]
    killer.midnight_ns = 1_000
    asyncio.run(killer.kill("n2", crowd))  # type: ignore[arg-type]
    return killer, venue


def test_leader_dies_with_orders_in_flight_and_comes_back(monkeypatch: pytest.MonkeyPatch) -> None:
    """A kill of an idle venue would prove nothing."""
    crowd = FakeCrowd(unseen=3)
    killer, venue = killed(monkeypatch, crowd)
    assert venue.calls == ["SIGKILL n2", "start n2"]
    assert crowd.sent > 3
    assert killer.kills.in_flight == [5]
    assert killer.kills.count == 1


def test_failover_ends_with_an_acceptance_of_the_new_leader(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """What the old leader stamped and was still on its way does not count."""
    before_ns = time.time_ns()
    killer, _ = killed(monkeypatch, FakeCrowd(0))
    killer.on_accepted(before_ns - killer.midnight_ns)
    assert killer.kills.failover_ms == []
    killer.on_accepted(time.time_ns() - killer.midnight_ns)
    killer.on_accepted(time.time_ns() - killer.midnight_ns)
    assert len(killer.kills.failover_ms) == 1
    assert killer.kills.failover_ms[0] > 0


def test_orders_around_a_kill_are_remembered(monkeypatch: pytest.MonkeyPatch) -> None:
    """In the time since the signal, without those that came long before or after."""
    killer, _ = killed(monkeypatch, FakeCrowd(0))
    killed_ns = time.perf_counter_ns()
    monkeypatch.setattr(killer, "_killed_ns", killed_ns)
    killer.kills.failover_ms.append(50.0)
    times_ms = ((-60, 2), (-10, 4), (55, 45), (101, 1), (130, 10))  # answered at, after
    killer.remember("n2", [(killed_ns + at * 10**6, took * 10**6) for at, took in times_ms])
    last = killer.kills.last
    assert last is not None
    assert (last.killed, last.new_orders_ms) == ("n2", 50.0)
    assert last.answers == [(-14.0, 4.0), (10.0, 45.0)]
    assert abs(last.at_ms - time.time() * 1000) < 60_000


# ---- figures


def test_percentiles_are_of_the_values_given() -> None:
    """Nearest rank: a fail-over that is reported has happened."""
    assert percentile([3.0, 1.0, 2.0], 0.5) == 2.0
    assert percentile([3.0, 1.0, 2.0], 1.0) == 3.0
    assert percentile([], 0.5) == 0


def test_live_line_looks_at_recent_acknowledgements_only() -> None:
    """A slow start must not hide how it is now."""
    tally = Tally()
    for _ in range(5_000):
        tally.acknowledge(9_000_000)
    for _ in range(4_096):
        tally.acknowledge(2_000_000)
    assert tally.recent_us(0.99) == [2_000]
    assert tally.acknowledged == 9_096


def test_prices_are_in_each_instruments_own_units() -> None:
    """An instrument whose quantities have decimals has fewer decimals in its prices."""
    coin = InstrumentConfig(symbol="BTCUSD", reference_price="60000.00", quantity_scale=2)
    (quoted,) = Market([coin], random.Random(1)).instruments
    assert quoted.at(-1) == 59_999_99


def test_a_robot_stops_in_the_middle_of_a_long_pause():
    robot = Taker("TAKE1", surroundings())
    client = equip(robot)

    async def trade_and_stop():
        stop = asyncio.Event()
        trading = asyncio.create_task(robot.trade(1e-9, stop))
        await asyncio.sleep(0)
        assert client.orders
        stop.set()
        await asyncio.wait_for(trading, 30)

    asyncio.run(trade_and_stop())
