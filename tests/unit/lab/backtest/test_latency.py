"""Nothing that a strategy sees or sends in a recorded day bypasses the latency."""

import random

import pytest

from oms.client import PriceUnits, Terms
from oms.lab import Market
from oms.lab.backtest.runner import play_backtest
from oms.lab.wire import Wire
from tests.unit.lab.strategy_days import ASK, BID, MS, lobster_file, random_flow, small_day

BETTER_BID = "34210,1,3,100,1000500,1\n"
OFFER_LEAVES = "34210,3,2,100,1001000,-1\n"


def sleep_until(day, seconds_after_0930):
    """The day's clock starts one second before the first message."""
    day.sleep(seconds_after_0930 + 1 - day.monotonic())


def views_of(day):
    return repr((day.best, day.book(day.instruments[0].symbol, 50), day.account()))


def seen_directly(day, draw):
    seen = []

    def strategy(s):
        start_ns, order = s.time_ns - day._delays.back_ns, 0
        while s.step(ms=draw.randint(1, 9), until=draw.choice((None, "book", "best", "fill"))):
            arrays = [one.tolist() for one in (s.depth(50), s.trades(), s.fills())]
            own = s.position, s.cash, s.left(order), s.ahead(order), s.rejected
            seen.append((s.time_ns - start_ns, s.bid, s.ask, s.mid, arrays, own, views_of(day)))
            if draw.random() < 0.2 and s.bid:
                order = s.keep(order, draw.choice(("BUY", "SELL")), s.bid + draw.randint(0, 2), 50)

    play_backtest(day, strategy, {}, log=False)
    return seen


def seen_by_a_client(day, draw):
    client, seen, orders, symbol = day.client(), [], [], day.instruments[0].symbol
    feed = day.market_data(symbol)
    sleep_until(day, 0)
    while not day.is_over:
        client.sleep(draw.randint(1, 9) / 1e3)
        while feed.next(timeout=0):
            pass
        own = [(one.state, one.cum_qty) for one in orders[-5:]]
        market = feed[symbol].bids.tolist(), views_of(day)
        seen.append((day.monotonic_ns() - 1_000 * MS, own, market))
        if draw.random() < 0.1 and day.best[0]:
            orders.append(client.enter(symbol, "BUY", 50, PriceUnits(day.best[0])))
    return seen


def seen_by_a_trader(day, draw):
    trader, seen = day.trader(), []
    sleep_until(day, 0)
    while not day.is_over:
        day.sleep(draw.randint(1, 9) / 1e3)
        seen.append((day.monotonic_ns() - 1_000 * MS, views_of(day)))
        if draw.random() < 0.1 and day.best[0]:
            trader.enter(len(seen), 1, 50, day.best[0], 1)
    return seen


@pytest.mark.parametrize("seed", range(6))
@pytest.mark.parametrize("observe", [seen_directly, seen_by_a_client, seen_by_a_trader])
def test_what_is_recorded_after_a_time_is_not_seen_before_that_time_plus_the_latency(
    tmp_path, observe, seed
):
    print("seed", seed)
    draw = random.Random(seed)
    changed_ms, back_ms = draw.randint(300, 900), draw.choice((0, 25, 300))
    latency_ms = (draw.choice((0, 7, 60)), back_ms)
    one, other = (
        observe(
            Market.day(lobster_file(tmp_path, flow), latency_ms=latency_ms), random.Random(seed)
        )
        for flow in (random_flow(seed, 300), random_flow(seed, 300, changed_after_ms=changed_ms))
    )
    first_difference_ns = next(min(a[0], b[0]) for a, b in zip(one, other, strict=False) if a != b)
    assert first_difference_ns > (changed_ms + back_ms) * MS
    assert first_difference_ns < (changed_ms + back_ms + 100) * MS, "the change is seen in time"


@pytest.mark.parametrize("at", [None, "09:30:10.2"])
def test_the_best_prices_and_the_book_are_as_old_as_the_delay_back(tmp_path, at):
    day = small_day(tmp_path, BETTER_BID, latency_ms=(0, 500), at=at)
    sleep_until(day, 10.499)
    assert (day.best[0], day.book("TEST").bids[0].price) == (1_000_000, 1_000_000)
    sleep_until(day, 10.501)
    assert (day.best[0], day.book("TEST").bids[0].price) == (1_000_500, 1_000_500)


def test_the_start_of_a_saved_log_is_as_old_as_the_delay_back(tmp_path):
    market = Market()
    client = market.client("MAKE1")
    for price in ("100.00", "100.05", "100.07"):
        client.enter("ALDER", "BUY", 100, price)
        client.sleep(10)
    market.save(tmp_path / "day.log")
    day = Market.day(tmp_path / "day.log", symbol="ALDER", latency_ms=500, at="09:30:10.2")
    s = day.strategy()
    start_ns = s.time_ns
    assert round(s.bid * s.tick, 2) == 100.00
    assert s.step(until="best")
    assert (round(s.bid * s.tick, 2), round((s.time_ns - start_ns) / MS)) == (100.05, 300)


@pytest.mark.parametrize(("sent_s", "fills"), [(9.499, 1), (9.501, 0)])
def test_an_order_of_a_trader_takes_the_delay_to_the_venue(tmp_path, sent_s, fills):
    day = small_day(tmp_path, OFFER_LEAVES, latency_ms=(500, 200))
    trader = day.trader()
    sleep_until(day, sent_s)
    trader.enter(1, 1, 100, 1_001_000, 3)
    day.sleep(20)
    assert day.report().fills == fills


@pytest.mark.parametrize(("sent_ms", "fills"), [(9_499, 1), (9_500, 0)])
def test_an_order_of_a_strategy_takes_the_delay_to_the_venue(tmp_path, sent_ms, fills):
    """At equal times, the recorded message goes first."""
    s = small_day(tmp_path, OFFER_LEAVES, latency_ms=(500, 200), at="09:30:01").strategy()
    s.step(ms=sent_ms - 1_000)
    s.buy(ASK, 100, "IOC")
    s.step(ms=699)
    assert (s.position, len(s.fills())) == (0, 0)
    s.step(ms=1)
    assert len(s.fills()) == fills


def test_the_account_shows_a_fill_after_the_round_trip(tmp_path):
    day = small_day(tmp_path, latency_ms=(100, 400), at="09:30:01")
    before = day.account().cash
    day.trader().enter(1, 1, 10, 1_001_000, 3)
    day.sleep(0.499)
    assert day.account().cash == before
    day.sleep(0.002)
    assert day.account().cash == before - 10 * 1_001_000


def test_a_trader_cancels_orders_that_are_under_way(tmp_path):
    day = small_day(tmp_path, latency_ms=100, at="09:30:01")
    trader = day.trader()
    trader.enter(1, 1, 10, 999_000, 1)
    trader.bracket(2, 1, 10, 998_000, 1, take_profit=1_010_000)
    trader.cancel_all()
    day.sleep(1)
    assert day.account().live_orders == 0
    assert day.report().rejected == 0


def test_the_best_prices_change_when_a_client_takes_them(tmp_path):
    day = small_day(tmp_path, "34200.1,1,3,100,1002000,-1\n", at="09:30:05")
    day.client().enter("TEST", "BUY", 100, "100.10").wait(timeout=1)
    assert day.best == (BID * 100, 1_002_000)


@pytest.mark.parametrize(
    ("arguments", "error", "text"),
    [
        ({"side": "BUY"}, TypeError, "side must be an integer .1 to buy, 2 to sell"),
        ({"side": 3}, ValueError, "side must be 1 to buy"),
        ({"price": 100.1}, TypeError, "price must be an integer, not 100.1"),
        ({"price": -1}, ValueError, "price must be 1 to"),
        ({"qty": 0}, ValueError, "qty must be 1 to"),
        ({"number": 1 << 32}, ValueError, "number must be 1 to"),
        ({"tif": 99}, ValueError, "tif must be 1 for DAY"),
        ({"name": "text"}, TypeError, "name must be bytes"),
        ({"name": b"x" * 15}, ValueError, "name must have at most 14 bytes"),
    ],
)
def test_a_trader_refuses_invalid_arguments(tmp_path, arguments, error, text):
    day = small_day(tmp_path, at="09:30:01")
    trader, valid = day.trader(), {"number": 1, "side": 1, "qty": 5, "price": 1_001_000, "tif": 1}
    with pytest.raises(error, match=text):
        trader.enter(**valid | arguments)
    trader.enter(**valid)
    assert day.report().bought == 5


@pytest.mark.parametrize("latency_ms", [0, (3, 170)])
def test_skipped_heartbeats_change_nothing_in_the_log(tmp_path, monkeypatch, latency_ms):
    trades = "".join(f"{34_200 + 7.3 * number:.1f},4,1,1,1000000,1\n" for number in range(1, 40))
    path = lobster_file(tmp_path, "34200,1,1,100,1000000,1\n34200,1,2,100,1001000,-1\n" + trades)
    ticks, tick = [], Wire._tick

    def strategy(client):
        draw = random.Random(1)
        while True:
            order = client.enter("TEST", "BUY", 2, "100.01", terms=Terms(lives_s=11))
            client.sleep(draw.uniform(0, 25))
            order.wait(draw.choice([None, 6]))

    def play():
        day = Market.day(path, latency_ms=latency_ms)
        ticks.append(0)
        assert day.play(strategy).fills
        return bytes(day.internals.venue.log), day.monotonic_ns()

    def counted_tick(wire):
        ticks[-1] += 1
        tick(wire)

    monkeypatch.setattr(Wire, "_tick", counted_tick)
    with_skips = play()
    monkeypatch.setattr(Wire, "skip_heartbeats", lambda *_: 0)
    assert with_skips == play()
    assert ticks[0] < ticks[1]
