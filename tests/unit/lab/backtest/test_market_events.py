"""The result of a backtest after a crash, a gap, a night, a halt, a bust or a split."""

import random
from itertools import accumulate

import pytest

from oms.client import Terms
from oms.errors import InvalidArgument
from oms.lab import Market
from tests.unit.lab.level_days import BOOK, END, START_S, buy, level_day, table

pytestmark = [pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning")]


def moved(second, bid, ask):
    """One update that replaces BOOK. The price 0 leaves a side empty."""
    new = [(second, side, price, 90) for side, price in (("bid", bid), ("ask", ask)) if price]
    return [(second, side, price, 0) for _, side, price, _ in BOOK] + new


def has_warning(run, text):
    return any(text in one for one in run.warnings)


def test_no_figure_uses_a_book_within_an_update(tmp_path):
    day = level_day([*BOOK, (0, "bid", 99.5, 10), *moved(5, 100.2, 100.3)])
    day.backtest(lambda _s: None).day.save(tmp_path / "day.log")
    for one in day, Market.day(tmp_path / "day.log"):
        run = one.backtest(buy)
        assert run.summary.profit == run.equity()["pnl"][-1] == run.report.profit / 10_000 == 1.5
        assert run.summary.drawdown == 0.5


@pytest.mark.parametrize(
    ("bid", "ask", "price"),
    [(80, 82, 82), (120, 125, 120), (0, 82, 82), (80, 0, 100.05), (50, 101, 100.05)],
)
def test_a_held_midpoint_stays_between_the_bid_and_the_ask(bid, ask, price):
    calm = [(2 + tenth / 10, "bid", 100.05, 100 * (tenth % 2 == 0)) for tenth in range(20)]
    crash = moved(5, bid, ask)
    emptied = [(9, side, level, 0) for _, side, level, size in crash if size]
    run = level_day([*BOOK, *calm, *crash, *emptied]).backtest(buy)
    assert run.equity()["mid"][-5:].tolist() == [price] * 5
    assert run.summary.profit == run.report.profit / 10_000 == pytest.approx(10 * (price - 100.1))


BUSY = [(tenth / 10, "bid", 100.0, 500 + tenth) for tenth in range(1, 600)]
HOUR_S, DAY_S = 3_600, 86_400


def prices(run):
    return list(run.fills["price"])


def day_with_silence(seconds, bid=90.0, ask=90.1, trades=()):
    return level_day(
        [*BOOK, *BUSY, *moved(seconds, bid, ask), (seconds + 5, "bid", bid, 5)], trades
    )


@pytest.mark.parametrize(
    ("after", "away", "filled"),
    [
        (60, None, [100.1]),
        (62, None, []),
        (3_600, None, [90.1]),
        (30, 5, []),
        (3_605.5, None, [90.1]),
        (3_607, None, []),
    ],
)
def test_no_order_is_filled_in_a_gap_or_after_the_end(after, away, filled):
    run = day_with_silence(HOUR_S).backtest(buy, after=after, away=away)
    for result in run, run.day.result():
        assert prices(result) == filled
        assert has_warning(result, "canceled 1 order, first at 10:01:00") == (away is not None)


def test_an_instrument_that_ends_first_is_closed_while_the_other_trades():
    days = {"AA": table([*BOOK, *BUSY[:50]]), "BB": table([*BOOK, *BUSY])}
    day = Market.day(days, trades={symbol: table([]) for symbol in days})
    run = day.backtest(lambda s: [buy(s[symbol], after=10) for symbol in s.symbols])
    assert list(run.fills["symbol"]) == ["BB"]


def test_a_fill_after_the_end_of_a_log_is_an_error(tmp_path):
    level_day([*BOOK, END]).backtest(lambda _s: None).day.save(tmp_path / "day.log")
    with pytest.raises(InvalidArgument, match="after the end of the log"):
        Market.day(tmp_path / "day.log").backtest(buy, after=60)


def test_a_late_report_in_the_night_does_not_open_the_market():
    day = day_with_silence(DAY_S, trades=[(12 * HOUR_S, "sell", 95.0, 5)])
    assert prices(day.backtest(bid_late, tif="GTC")) == [90.1]


def bid_late(s, tif):
    s.step(seconds=59)
    s.buy(s.bid - 5, 10, tif)


@pytest.mark.parametrize("log", [True, False])
@pytest.mark.parametrize("morning_s", [DAY_S, 3 * DAY_S, 8 * HOUR_S])
@pytest.mark.parametrize("first_trade", [False, True])
def test_a_day_order_expires_and_a_gtc_order_gets_the_opening_price(morning_s, first_trade, log):
    trades = [(morning_s - 2, "sell", 90.0, 5)] * first_trade
    day = day_with_silence(morning_s, trades=trades)
    expired = day.backtest(bid_late, tif="DAY", log=log)
    assert (prices(expired), list(expired.orders["state"])) == ([], ["canceled"])
    assert str(expired.orders["ended"][0]).startswith("2024-05-01 10:01:00.9")
    assert not has_warning(expired, "gap")
    kept = day.backtest(bid_late, tif="GTC", log=log)
    assert prices(kept) == [90.1]
    assert not log or prices(kept.day.result()) == [90.1]


def test_an_auction_waits_for_a_book_that_is_rebuilt_row_by_row():
    rows = [(DAY_S + nth / 1_000, *row[1:]) for nth, row in enumerate(moved(0, 90.0, 90.1))]
    day = level_day([*BOOK, *BUSY, *rows, (DAY_S + 5, "bid", 90.0, 5)])
    assert prices(day.backtest(bid_late, tif="GTC")) == [90.1]


@pytest.mark.parametrize("first", ["AA", "BB"])
def test_an_order_gets_the_first_price_of_an_instrument_that_begins_later(first):
    late = [(50, *row[1:]) for row in BOOK] + BUSY[510:]
    days = dict.fromkeys((first, "AA", "BB"), table([*BOOK, *BUSY])) | {"AA": table(late)}
    day = Market.day(days, trades={symbol: table([]) for symbol in days}, tick="0.1")
    assert prices(day.backtest(lambda s: s["AA"].buy(1_050, 10))) == [100.1]


@pytest.mark.parametrize(("qty", "price"), [(90, 90.1), (1_000, 99.5)])
def test_an_order_that_moves_an_auction_has_a_warning(qty, price):
    run = day_with_silence(DAY_S).backtest(lambda s: s.buy(995, qty, "GTC"))
    assert set(prices(run)) == {price}
    assert has_warning(run, "that your orders moved") == (qty > 90)


@pytest.mark.parametrize(("ask", "filled"), [(90.1, [90.1]), (100.1, [])])
def test_a_gtc_order_outlasts_a_gap(ask, filled):
    run = day_with_silence(HOUR_S, ask=ask).backtest(bid_late, tif="GTC")
    assert (prices(run), run.orders["state"][0]) == (filled, "filled" if filled else "open")
    assert has_warning(run, "first price after a gap") == bool(filled)


def test_a_strategy_that_asks_whether_the_market_trades_has_no_rejection():
    def quote(s):
        order = None
        while s.step(seconds=20):
            if s.is_trading:
                order = s.keep(order, "BUY", s.bid - 200, 1)

    run = day_with_silence(DAY_S - 3).backtest(quote)
    assert list(run.orders["state"]) == ["canceled", "open"]


def test_a_market_that_never_closes_keeps_its_day_orders():
    rows = [(minute * 60, "bid", 100.0, 501 + minute) for minute in range(1, 1_500)]
    day = level_day([*BOOK, *rows, *moved(1_500 * 60, 99.0, 99.4)])
    assert prices(day.backtest(bid_late, tif="DAY")) == [99.5]


def test_daily_quotes_can_be_traded_and_have_nights():
    day = level_day([*BOOK, *((days * DAY_S, "ask", 100.1, 500 + days) for days in (1, 2, 5))])

    def trade(s):
        for _ in range(2):
            s.step(seconds=DAY_S + 60)
            s.buy(None, 1), s.buy(s.bid, 1)

    run = day.backtest(trade)
    assert list(run.orders["state"]) == ["filled", "canceled"] * 2


def test_a_client_sleeps_through_the_night_and_its_stop_sells_at_the_new_price():
    orders = []

    def program(client):
        client.sleep(30)
        week = Terms(stop_price="97.00", lives_s=7 * DAY_S)
        orders.append(client.enter("AAPL", "BUY", 10, "99.00"))
        orders.append(client.enter("AAPL", "SELL", 10, None, terms=week))
        orders[1].wait(timeout=8 * HOUR_S)

    morning_s = 7 * HOUR_S + 100
    report = day_with_silence(morning_s, trades=[(morning_s + 1, "sell", 90.0, 5)]).play(program)
    assert orders[0].why == "the trading day ended"
    assert prices(report.run) == [90.0]


@pytest.mark.parametrize(
    ("side", "limit", "filled"), [("buy", 9_999, [90.01]), ("sell", 9_500, [])]
)
def test_a_halt_ends_with_an_auction(tmp_path, side, limit, filled):
    rows = """34200.1,1,1,100,999900,1 34200.2,1,2,100,1000100,-1 34201.2,4,2,10,1000100,-1
        34210.0,7,0,0,-1,-1 34211.0,3,1,100,999900,1 34211.1,3,2,90,1000100,-1 34230.0,7,0,0,1,-1
        34230.1,1,3,500,899900,1 34230.2,1,4,500,900100,-1 34230.7,4,4,10,900100,-1
        34240.0,1,5,500,899800,1"""
    path = tmp_path / "XYZ_2024-05-01_34200000_57600000_message_10.csv"
    path.write_text("\n".join(rows.split()))
    day = Market.day(path)
    assert day.agreements[0].reproduced == 2

    def send(s):
        s.step(seconds=2 if side == "buy" else 15)
        getattr(s, side)(limit, 100)

    run = day.backtest(send)
    assert (prices(run), run.summary.profit) == (filled, -len(filled))


def test_the_pauses_of_a_quiet_instrument_are_not_gaps():
    chance = random.Random(1)
    seconds = accumulate(round(chance.expovariate(1 / 60)) for _ in range(500))
    rows = [(second, "bid", 100.0, 501 + nth) for nth, second in enumerate(seconds)]
    assert level_day([*BOOK, *rows]).internals.timelines[1].gaps_ns == ()


@pytest.mark.parametrize(("away", "is_doubtful"), [(9, False), (10, True)])
def test_a_fill_beyond_the_recorded_depth_has_a_warning(away, is_doubtful):
    columns = {}
    for second, best in (0, 10_000), (3, 9_999), (5, 9_980), (9, 9_979):
        row = {"ts_event": START_S + second, "action": "A", "side": "B", "price": 1.0, "size": 1}
        for level in range(10):
            for side, cents in ("bid", best - level), ("ask", best + 1 + level):
                row |= {f"{side}_px_{level:02}": cents / 100, f"{side}_sz_{level:02}": 500}
        for name, value in row.items():
            columns.setdefault(name, []).append(value)
    run = Market.day(columns).backtest(buy, away=away)
    assert run.summary.fills == 1
    for result in run, run.day.result():
        assert has_warning(result, "beyond the levels") == is_doubtful


@pytest.mark.parametrize("multiplier", [1, 50])
def test_a_busted_trade_leaves_every_figure(multiplier):
    day = level_day([*BOOK, END], multiplier=multiplier, taker_bps=10)
    buy(s := day.strategy())
    s.sell(None, 4)
    s.step(ms=1)
    assert s.cash == pytest.approx((399.6 - 1_002.001) * multiplier)
    day.admin("bust", "1")
    run, report = day.result(), day.report()
    assert s.cash == run.equity()["cash"][-1] == pytest.approx(399.6 * multiplier)
    assert s.position == run.summary.position == report.position == -4
    assert run.summary.profit == report.units.money(report.profit) == -0.6 * multiplier
    assert (list(run.fills["qty"]), list(run.orders["filled"])) == ([4], [0, 4])


def test_a_split_has_a_warning():
    day = level_day([*BOOK, END])
    buy(s := day.strategy())
    s.step(ms=1)
    day.admin("phase", s.symbol, "HALTED")
    assert not has_warning(day.result(), "had a split")
    day.admin("split", s.symbol, "2:1")
    assert has_warning(day.result(), "had a split")


def test_a_dividend_and_a_delisting_have_a_warning():
    day = level_day([*BOOK, END])
    buy(s := day.strategy())
    s.step(ms=1)
    day.admin("phase", s.symbol, "HALTED")
    day.admin("instrument", "set", s.symbol, "--reference-price", "90")
    assert not has_warning(day.result(), "had a dividend")
    day.admin("dividend", s.symbol, "0.485", "--key", 1)
    assert has_warning(day.result(), "had a dividend")
    day.admin("delist", s.symbol, "--price", "55", "--key", 2)
    assert has_warning(day.result(), "had a delisting")
