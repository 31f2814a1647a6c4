"""The direct strategy interface: what it shows, what it sends, and what it refuses."""

import math

import numpy as np
import pytest

from oms.errors import CommandRejected, InvalidArgument
from oms.lab import BacktestWarning, Market
from oms.lab.backtest import recorded
from oms.lab.backtest.runner import ORDER_STATES, play_backtest, record_of
from tests.unit.lab.strategy_days import (
    ASK,
    BID,
    BOOK,
    END,
    MS,
    at_random,
    lobster_file,
    random_flow,
    small_day,
)

SECOND = 1_000 * MS


def test_the_strategy_starts_at_the_first_prices(tmp_path):
    s = small_day(tmp_path).strategy()
    assert (s.bid, s.ask, s.mid, s.tick, s.position, s.cash) == (BID, ASK, 10_005, 0.01, 0, 0)
    assert s.time_ns // SECOND % 1_800 == 0


def test_the_midpoint_of_a_book_with_empty_sides(tmp_path):
    lines = "34201,3,90,1,900100,1\n34201,3,1,100,1000000,1\n34202,4,2,100,1001000,-1\n"
    s = small_day(tmp_path, lines).strategy()
    s.step(1.5)
    assert (s.bid, s.mid) == (0, ASK)
    s.step(1)
    assert (s.bid, s.ask, s.mid) == (0, 0, ASK)


def test_the_market_is_shown_without_own_orders(tmp_path):
    s = small_day(tmp_path, "34200,1,3,30,1000000,1\n").strategy()
    s.buy(BID, 7), s.buy(BID + 2, 9), s.sell(ASK + 1, 5)
    s.step(ms=1)
    assert (s.bid, s.ask) == (BID, ASK)
    assert s.depth(3).tolist() == [[BID, 9_001, 0], [130, 1, 0], [ASK, 0, 0], [100, 0, 0]]
    assert s.depth(3) is s.depth(3)
    assert s.depth().shape == (4, 10)


def test_an_order_moves_up_in_the_queue_and_is_filled(tmp_path):
    lines = "34201,1,3,50,1000000,1\n34202,4,1,100,1000000,1\n34203,4,3,30,1000000,1\n"
    day = small_day(tmp_path, lines, latency_ms=1)
    s = day.strategy()
    start_ns, order = s.time_ns // MS * MS - MS, s.buy(BID, 40)
    assert (s.left(order), s.ahead(order)) == (40, -1)
    s.step(1.5)
    assert (s.left(order), s.ahead(order)) == (40, 100)
    s.step(1)
    assert s.ahead(order) == 0
    assert s.trades().tolist() == [(start_ns + 2 * SECOND, 0, -1, BID, 100)]
    assert s.step(until="fill")
    assert s.fills().tolist() == [(start_ns + 3 * SECOND, order, 1, BID, 30)]
    assert (s.left(order), s.position, s.cash) == (10, 30, -3_000)
    assert day.report().gave_way == 30, "the recorded order was cut right after the fill"
    s.step(ms=1)
    assert len(s.fills()) == len(s.trades()) == 0


def test_a_step_ends_at_the_chosen_event_or_at_its_time(tmp_path):
    lines = "34201,1,3,5,990000,1\n34201,1,4,5,980000,1\n34202,1,5,5,1000100,1\n"
    s = small_day(tmp_path, lines).strategy()
    start_ns = s.time_ns

    def step(**how):
        return s.step(**how), round((s.time_ns - start_ns) / MS)

    assert step(ms=400, until="book") == (True, 400)
    assert step(until="book") == (True, 1_000)
    assert s.depth(3)[0].tolist() == [BID, 9_900, 9_800], "both messages of that time"
    assert step(seconds=60, until="best") == (True, 2_000)
    assert step(until="fill") == (False, 100_000)


def test_keep_replaces_an_order_when_its_price_changes(tmp_path):
    day = small_day(tmp_path, latency_ms=5)
    s = day.strategy()
    first = s.keep(None, "BUY", BID, 10)
    assert s.keep(first, "BUY", BID, 10) == first, "it is under way"
    s.step(1)
    assert s.keep(first, "BUY", BID, 10) == first
    second = s.keep(first, "BUY", BID - 1, 10)
    s.cancel(second)
    third = s.keep(second, "BUY", BID - 1, 10)
    s.step(1)
    assert [s.left(one) for one in (first, second, third)] == [0, 0, 10]
    assert s.keep(third, "BUY", 0, 0) == 0
    s.step(1)
    assert day.account().live_orders == 0


def test_cash_has_the_fees_and_a_bust_takes_the_fill_back(tmp_path):
    day = small_day(tmp_path)
    s, before = day.strategy(), day.account().cash
    s.sell(BID, 10), s.buy(ASK, 4)
    s.step(1)
    assert (s.position, s.cash) == (-6, (day.account().cash - before) / 10_000)
    day.admin("bust", record_of(day, s).fills["match_id"][0])
    record = record_of(day, s)
    assert (s.position, record.fills["qty"].tolist()) == (4, [4])
    assert record.orders["filled"].tolist() == [0, 4]


def test_rejected_orders_are_counted_and_the_first_is_shown(tmp_path):
    day = small_day(tmp_path)
    s = day.strategy()
    assert (s.rejected, s.first_rejection) == (0, "")
    day.admin("phase", s.symbol, "HALTED")
    order, _ = s.buy(ASK, 10), s.sell(None, 10)
    s.step(1)
    assert (s.rejected, s.left(order)) == (2, 0)
    assert s.first_rejection.startswith(
        f"order 1 (BUY 10 {s.symbol} at 10,010 ticks) was rejected with HALTED: "
    )
    assert record_of(day, s).rejections["id"].tolist() == [1, 2]
    assert day.report().rejected == 2


@pytest.mark.parametrize(
    ("call", "error", "text"),
    [
        (lambda s: s.buy(s.mid, 1), TypeError, "whole number of ticks, not 10005.0: convert"),
        (lambda s: s.sell("100.00", 1), TypeError, "whole number of ticks, not '100.00'"),
        (lambda s: s.keep(0, "BUY", np.float64(5), 1), TypeError, "whole number of ticks"),
        (lambda s: s.buy(0, 1), ValueError, "price must be 1 to 20,000,000 ticks .* side is empty"),
        (lambda s: s.buy(20_000_001, 1), ValueError, "price must be 1 to 20,000,000 ticks"),
        (lambda s: s.buy(1 << 70, 1), ValueError, "price must be 1 to"),
        (lambda s: s.buy(BID, 1.0), TypeError, "qty must be an integer, not 1.0"),
        (lambda s: s.buy(BID, True), TypeError, "qty must be an integer, not True"),
        (lambda s: s.buy(BID, 0), ValueError, "qty must be 1 to 2,147,483,647, not 0"),
        (lambda s: s.keep(0, "BUY", BID, -1), ValueError, "qty must be 1 to"),
        (lambda s: s.buy(BID, 1 << 31), ValueError, "qty must be 1 to"),
        (lambda s: s.buy(BID, 1, "GTD"), ValueError, "tif must be one of 'DAY', 'GTC', 'IOC'"),
        (lambda s: s.keep(0, "buy", BID, 1), ValueError, "side must be one of 'BUY', 'SELL'"),
        (lambda s: s.keep(0, 1, BID, 1), ValueError, "side must be one of 'BUY', 'SELL', not 1"),
        (lambda s: s.cancel(7), ValueError, "there is no order 7"),
        (lambda s: s.left(-1), ValueError, "there is no order -1"),
        (lambda s: s.ahead(7), ValueError, "there is no order 7"),
        (lambda s: s.depth(0), ValueError, "levels must be 1 to 10,000"),
        (lambda s: s.step(), ValueError, "step needs a duration"),
        (lambda s: s.step(ms=-1), ValueError, "a step must last 0 to"),
        (lambda s: s.step(math.nan), ValueError, "a step must last 0 to"),
        (lambda s: s.step(until="trade"), ValueError, "until must be one of 'book', 'best'"),
        (lambda s: s["MSFT"], KeyError, "there is no instrument 'MSFT'"),
        (lambda s: s[1], IndexError, "there is no instrument 1"),
    ],
)
def test_an_invalid_argument_raises_an_error_and_sends_nothing(tmp_path, call, error, text):
    day = small_day(tmp_path)
    s = day.strategy()
    with pytest.raises(error, match=text):
        call(s)
    assert s.buy(np.int32(ASK), np.int64(3)) == 1
    s.step(1)
    assert record_of(day, s).orders["filled"].tolist() == [3]


def test_a_full_queue_of_commands_raises_an_error_and_loses_nothing(tmp_path):
    day = small_day(tmp_path, latency_ms=1)
    s = day.strategy(log=False)
    for _ in range(65_536):
        s.buy(BID, 1, "IOC")
    with pytest.raises(RuntimeError, match="65,536 orders and cancels are on their way"):
        s.buy(BID, 1)
    s.step(1)
    s.buy(ASK, 1)
    s.step(1)
    states = [ORDER_STATES[state] for state in record_of(day, s).orders["state"]]
    assert states == ["canceled"] * 65_536 + ["filled"]


def test_a_backtest_can_be_repeated_and_needs_no_log(tmp_path):
    day = Market.day(lobster_file(tmp_path, random_flow(5)), latency_ms=(3, 40))
    digest = day.digest()
    logged, bare = (play_backtest(day, at_random, {"seed": 5}, log=log) for log in (True, False))
    assert day.digest() == digest
    assert logged.day.digest() == bare.day.digest()
    assert logged.fills.tolist() == bare.fills.tolist()
    assert logged.orders.tolist() == bare.orders.tolist()
    with pytest.warns(BacktestWarning, match="traded with each other"):
        assert logged.day.report().fills == len(logged.fills) > 50
    logged.day.save(tmp_path / "day.log")
    assert Market.open(tmp_path / "day.log").digest() == logged.day.digest()


@pytest.mark.parametrize(
    "use",
    [
        lambda day, _: day.report(),
        lambda day, _: day.why(1),
        lambda day, _: day.client(),
        lambda day, _: day.sleep(200),
        lambda day, _: day.fork().report(),
        lambda day, folder: day.save(folder / "day.log"),
        lambda day, folder: day.chart(folder / "day.svg"),
    ],
)
def test_a_day_without_a_log_refuses_what_needs_it(tmp_path, use):
    day = small_day(tmp_path)
    day.strategy(log=False).step(1)
    with pytest.raises(CommandRejected, match="needs the log"):
        use(day, tmp_path)


def test_timed_calls_of_others_do_not_change_a_run(tmp_path):
    """With a timed call in the venue, steps run in Python instead of in the compiled loop."""
    day = Market.day(lobster_file(tmp_path, random_flow(6)), latency_ms=(3, 4))
    alone, beside = day.fork(), day.fork()
    for one in (alone, beside):
        s = one.strategy()
        if one is beside:
            one._venue.at(1 << 62, lambda: None)
        for until in ("best", "book", "book"):
            s.step(until=until)
        s.buy(s.bid, 10)
        s.step(until="fill")
        at_random(s)
        s.step(until="fill")
    assert alone.digest() == beside.digest()


def test_a_strategy_trades_beside_a_client_in_a_saved_log(tmp_path):
    market = Market(robots=50)
    market.sleep(5)
    market.save(tmp_path / "day.log")
    day = Market.day(tmp_path / "day.log", symbol="OAK", latency_ms=1, at="09:30:02")
    s, client = day.strategy(), day.client("MAKE1")
    s.buy(s.bid, 1_000_000)
    day.sleep(0.01)
    assert s.rejected == 1, "the order also arrives while the day sleeps"
    client.cancel_all()
    order = s.buy(s.ask + 5, 5)
    assert s.step(1, until="fill")
    assert (s.symbol, s.position, s.left(order)) == ("OAK", 5, 0)


def test_a_day_has_one_strategy_and_a_second_login_ends_it(tmp_path):
    day = small_day(tmp_path)
    s = day.strategy()
    with pytest.raises(InvalidArgument, match="already has a strategy"):
        day.strategy()
    day.trader()
    with pytest.raises(CommandRejected, match="no longer logged in as GUEST"):
        s.buy(BID, 1)


def test_orders_stay_in_the_book_when_the_strategy_returns(tmp_path):
    day = small_day(tmp_path, "34250,4,1,100,1000000,1\n", latency_ms=1)
    record = play_backtest(day, lambda s, qty: s.buy(BID + 1, qty), {"qty": 20}, log=True)
    assert record.day.is_over
    assert record.fills[["qty", "price", "is_passive"]].tolist() == [(20, 1_000_100, 1)]


def test_an_error_of_the_strategy_has_the_time_and_the_position(tmp_path):
    def strategy(s):
        s.buy(ASK, 3)
        s.step(2)
        raise KeyError

    with pytest.raises(KeyError) as caught:
        small_day(tmp_path).backtest(strategy)
    assert "stopped at 09:30:02 with a position of +3" in caught.value.__notes__[0]


def test_strategies_that_would_never_run_or_never_end_are_refused(tmp_path, monkeypatch):
    async def waits(s):
        s.step(1)

    def ignores_the_end(s):
        while True:
            s.step(1)

    def never_steps(s):
        while s.bid:
            pass

    day = small_day(tmp_path)
    with pytest.raises(TypeError, match="ordinary function"):
        day.backtest(waits)
    with pytest.raises(RuntimeError, match="after the end of the recording"):
        day.backtest(ignores_the_end)
    monkeypatch.setattr(recorded, "STILL_S", 0.05)
    with pytest.raises(CommandRejected, match="stopped making progress"):
        day.backtest(never_steps)


def test_several_instruments_share_the_clock_and_the_account(tmp_path):
    other = "34200,1,1,70,500100,1\n34200,1,2,80,500200,-1\n34205,1,3,5,500000,1\n"
    other += "34206,3,1,70,500100,1\n"
    files = {"ONE": lobster_file(tmp_path, BOOK + "34200,1,3,1,900100,1\n" + END, "ONE")}
    day = Market.day(files | {"TWO": lobster_file(tmp_path, other, "TWO")})
    s = day.strategy()
    two = s["TWO"]
    assert (s.symbols, len(s), s[0], s[1]) == (("ONE", "TWO"), 2, s, two)
    s.step(1)
    assert (two.bid, two.ask, two.depth(1)[3, 0]) == (5_001, 5_002, 80)
    s.buy(ASK, 10), two.sell(5_001, 20)
    resting = s.buy(BID, 1), two.buy(4_000, 1)
    two.cancel_all()
    two.step(1)
    assert (s.position, two.position, s.cash, two.cash) == (10, -20, -0.8, -0.8)
    assert (s.fills()["qty"].tolist(), two.trades()["qty"].tolist()) == ([10], [20])
    assert [s.left(one) for one in resting] == [1, 0]
    assert s.step(until="best")
    assert two.bid == 5_000


def test_a_symbol_selects_its_instrument(tmp_path):
    s = small_day(tmp_path).strategy()
    assert s["TEST"] is s
    assert s.symbols == ("TEST",)
    with pytest.raises(KeyError, match="there is no instrument 'AAPL'"):
        s["AAPL"]


@pytest.mark.parametrize("latency_ms", [0, 5])
def test_a_strategy_in_a_saved_log_begins_at_the_first_price(tmp_path, latency_ms):
    small_day(tmp_path).backtest(lambda s: s.step(1)).day.save(tmp_path / "day.log")
    s = Market.day(tmp_path / "day.log", latency_ms=latency_ms).strategy()
    assert s.bid * s.tick == 100


def test_only_a_sale_beyond_the_position_is_a_short_sale(tmp_path):
    def strategy(s):
        s.buy(ASK, 50)
        s.sell(ASK + 1, 50)
        s.sell(ASK + 1, 1)

    run = small_day(tmp_path).backtest(strategy)
    assert [str(run.why(one)).split()[0] for one in (2, 3)] == ["SELL", "SELL_SHORT"]


@pytest.mark.parametrize("name", ["latency_ms", "maker_bps", "taker_bps", "queue"])
def test_an_option_of_the_day_is_refused_as_a_parameter(tmp_path, name):
    with pytest.raises(TypeError, match=rf"Market\.day\(\.\.\., {name}=value\)"):
        small_day(tmp_path).backtest(lambda s: s.step(1), **{name: 1})
