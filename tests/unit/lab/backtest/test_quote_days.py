"""Backtests on best quotes with trades: tables, the frames of alpaca-py, and Databento's mbp-1."""

import random

import pandas as pd
import pytest

from oms.errors import InvalidArgument
from oms.lab import Market
from oms.replay import databento_levels, quote_tables
from tests.unit.replay import dbn_files

pytestmark = pytest.mark.filterwarnings(
    "ignore::oms.lab.BacktestWarning"
)
USUAL = (99.99, 200, 100.01, 200)
STEADY = [(second, *USUAL) for second in range(30)]
each_form = pytest.mark.parametrize("form", ["table", "alpaca", "csv", "dbn", "mbp-1 csv"])


def frames(quotes, trades):
    """Each row begins with its second."""
    tables = (
        pd.DataFrame(quotes, columns=["time", "bid_price", "bid_size", "ask_price", "ask_size"]),
        pd.DataFrame(trades, columns=["time", "price", "size"]).assign(exchange="N"),
    )
    return [one.assign(time=pd.to_datetime(one.time.map(dbn_files.at), utc=True)) for one in tables]


def as_alpaca(table, **columns):
    table = table.assign(symbol="IBM", conditions=[["R"]] * len(table), tape="A", **columns)
    return table.rename(columns={"time": "timestamp"}).set_index(["symbol", "timestamp"])


def mbp_1(quotes, trades):
    records, book = [], {}
    for second, *cells in sorted([*trades, *quotes], key=lambda row: row[0]):
        if len(cells) == 2:
            records.append(dbn_files.best_level(second, "T", "N", *cells, **book))
            continue
        bid, bid_size, ask, ask_size = cells
        book = {"bids": {bid or None: bid_size}, "asks": {ask or None: ask_size}}
        flags = dbn_files.FLAGS["F_TOB"]
        records.append(dbn_files.best_level(second, "A", "N", None, 0, flags=flags, **book))
    return records


def load(form, folder, quotes, trades):
    if form == "dbn":
        return Market.day(dbn_files.dbn_file(folder, mbp_1(quotes, trades)), tick="0.01")
    if form == "mbp-1 csv":
        return Market.day(dbn_files.csv_file(folder, mbp_1(quotes, trades)), tick="0.01")
    quotes, trades = frames(quotes, trades)
    if form != "table":
        quotes = as_alpaca(quotes, bid_exchange="N", ask_exchange="Q")
        trades = as_alpaca(trades, exchange="N", id=1)
    if form == "csv":
        quotes.to_csv(folder / "quotes.csv")
        trades.to_csv(folder / "trades.csv")
        quotes, trades = folder / "quotes.csv", folder / "trades.csv"
    return Market.day(quotes, trades=trades, tick="0.01")


def join(s):
    s.step(ms=500)
    s.buy(9_999, 100)
    s.sell(10_001, 100)


@each_form
def test_the_book_shows_every_quote_that_is_not_locked_or_crossed(form, tmp_path, monkeypatch):
    monkeypatch.setattr(quote_tables, "BLOCK", 7)
    monkeypatch.setattr(databento_levels, "BLOCK", 7)
    print("seed", seed := 1)
    draw, quotes, trades = random.Random(seed), [(0, *USUAL)], []
    for second in range(1, 400):
        for _ in range(draw.choice([1, 1, 3])):
            bid = draw.randint(9_997, 10_001)
            sides = [
                (price / 100, size) if (size := draw.choice([0, 100, 100, 100, 300])) else (0, 0)
                for price in (bid, bid + draw.randint(-1, 3))
            ]
            quotes.append((second, *sides[0], *sides[1]))
        if draw.random() < 0.5:
            trades.append((second - draw.choice([0, 0.2]), draw.randint(9_996, 10_005) / 100, 70))
    s = load(form, tmp_path, quotes, trades).strategy()
    for second, bid, bid_size, ask, ask_size in {row[0]: row for row in quotes}.values():
        s.step(ns=dbn_files.at(second + 0.5) - s.time_ns)
        if not 0 < ask <= bid:
            expected = [round(bid * 100), bid_size, round(ask * 100), ask_size]
            assert s.depth(1)[:, 0].tolist() == expected, second


@each_form
@pytest.mark.parametrize(
    ("quote", "price", "position"),
    [
        ((1, *USUAL), 99.99, 30),
        ((1, *USUAL), 100.01, -30),
        ((1, *USUAL), 100.00, 0),
        ((1, 99.99, 200, 0, 0), 99.99, 30),
        ((1, 0, 0, 100.01, 200), 100.01, -30),
        ((1, 99.99, 200, 99.99, 500), 99.99, 30),
    ],
)
def test_a_trade_without_a_side_executes_the_queue_at_its_price(
    form, tmp_path, quote, price, position
):
    quotes = [STEADY[0], quote, (3, 99.98, 200, 100.02, 200)]
    day = load(form, tmp_path, quotes, [(2, price, 150), (3, price, 80)])
    run = day.backtest(join)
    assert run.summary.position == position
    assert "only the best bid and offer" in str(run.report)


@each_form
@pytest.mark.parametrize("log", [True, False])
def test_unchanged_quotes_prolong_the_day_but_do_not_replace_what_was_taken(form, log, tmp_path):
    def take(s):
        while s.step(seconds=9):
            s.buy(None, 200)

    day = load(form, tmp_path, STEADY, [(1, 99.99, 1)])
    assert day.agreements[0].is_confirmed
    run = day.backtest(take, log=log)
    assert (run.summary.orders, run.summary.position) == (3, 200)
    assert "does not replace quantity that your orders took" in str(run.warnings)
    assert "had ended" not in str(run.warnings)


@pytest.mark.parametrize(("between", "price"), [(100.00, 100.05), (100.02, 100.01)])
def test_a_taken_level_returns_only_if_the_quotes_have_removed_it(between, price, tmp_path):
    def take(s):
        for seconds in (1.5, 2):
            s.step(seconds=seconds)
            s.buy(None, 200)

    def sweep(s):
        s.step(seconds=1.5)
        s.buy(None, 400)

    asks = [100.05, 100.01, between, 100.01, 100.01]
    quotes = [(second, 99.99, 200, ask, 200) for second, ask in enumerate(asks)]
    day = load("table", tmp_path, quotes, [(1, 99.99, 1)])
    run = day.backtest(take)
    assert list(run.fills["price"]) == [100.01, price]
    assert ("earlier orders took" in str(run.warnings)) == (price == 100.05)
    assert "earlier orders took" not in str(day.backtest(sweep).warnings)


def test_a_traded_level_stays_empty_until_the_next_quote(tmp_path):
    s = load("table", tmp_path, STEADY[::10], [(1, 99.99, 200)]).strategy()
    s.step(seconds=9)
    assert s.bid == 0
    s.step(seconds=2)
    assert s.bid == 9_999


def test_a_stated_side_is_kept_and_an_empty_cell_is_an_empty_side():
    quotes, trades = frames([*STEADY[:3], (3, *USUAL[:2], None, None)], [(1, 100.01, 50)] * 3)
    day = Market.day(quotes, trades=trades.assign(side=["sell", None, "unknown"]))
    assert day.agreements[0].executions == 2
    s = day.strategy()
    s.step(seconds=4)
    assert (s.bid, s.ask) == (9_999, 0)


def test_trades_away_from_the_exchanges_are_skipped_and_counted():
    quotes, trades = frames(STEADY, [(2, 99.99, 150), (2, 99.99, 80), (5, 98.0, 900)])
    day = Market.day(quotes, trades=trades.assign(exchange=["N", "Q", "D"]))
    assert day.backtest(join).summary.position == 30
    assert day.agreements[0].skipped == {"trades away from the exchanges (exchange D)": 1}
    assert "every trade counts" not in str(day.agreements[0])
    for unmarked in (trades.drop(columns="exchange"), trades.assign(exchange=[10, 12, 4])):
        day = Market.day(quotes, trades=unmarked)
        assert day.backtest(join).summary.position == 100
        assert "every trade counts" in str(day.agreements[0])


@pytest.mark.parametrize(
    ("columns", "problem"),
    [
        ({"bid_size": 2, "ask_size": 2}, "round lots"),
        ({"bid_price": 100.01, "ask_price": 99.99}, "swapped"),
        ({"bid_size": [200, 0] * 15, "ask_size": [0, 200] * 15}, "both sides"),
    ],
)
def test_quotes_with_another_meaning_have_a_warning(columns, problem):
    quotes, trades = frames(STEADY, [(second, 99.99, 100) for second in range(1, 20)])
    assert Market.day(quotes, trades=trades).agreements[0].is_confirmed
    run = Market.day(quotes.assign(**columns), trades=trades).backtest(join)
    assert problem in run.warnings[0]


@pytest.mark.parametrize(
    ("change", "problem"),
    [
        (lambda q, t: (q, t.assign(exchange=[10, 4] * 30)), "exchange codes such as '4'"),
        (lambda q, t: (q, t.assign(exchange=["NYSE", "FINRA"] * 30)), "exchange codes"),
        (lambda q, t: (q, t.assign(exchange=[10, "D"] * 30)), None),
        (lambda q, t: (q, t.assign(exchange=["N", "Q"] * 30)), None),
        (lambda q, t: (q.assign(exchange="OKX"), t.assign(exchange="Okx")), None),
        (lambda q, t: (q, t.assign(time=t.time + pd.Timedelta("10s"))), "same clock"),
        (lambda q, t: (q.assign(time=q.time.dt.floor("s")), t), "same precision"),
        (lambda q, t: (q, t.drop(columns="exchange")), "state no exchange"),
        (lambda q, t: (q, t.assign(exchange=None)), "state no exchange"),
        (lambda q, t: (q, t.assign(exchange=float("nan"))), "state no exchange"),
        (lambda q, t: (q, t.assign(exchange="NYSE")), None),
        (lambda q, t: (q[::2], t), None),
    ],
)
def test_trades_that_do_not_fit_their_quotes_have_a_warning(change, problem):
    quotes = [(half / 2, 100 + half // 10, 200, 101 + half // 10, 200) for half in range(120)]
    trades = [(second + 0.25, 100 + second // 5, 10) for second in range(60)]
    quotes, trades = change(*frames(quotes, trades))
    warnings = Market.day(quotes, trades=trades).backtest(lambda _: None).warnings
    assert problem in warnings[0] if problem else not warnings


@pytest.mark.parametrize(
    ("change", "message"),
    [
        (lambda q, _: (q, None), "quotes need their trades"),
        (lambda q, t: (t, q), "resembles trades"),
        (lambda q, t: (q.rename(columns={"bid_price": "bid"}), t), "missing: bid_price\n"),
        (lambda q, t: (q.drop(columns="time"), t), "missing: time\n"),
        (lambda q, t: (q, t.drop(columns="price")), "missing: price\n"),
        (lambda q, t: (q.assign(bid_size=None), t), "row 0, column bid_size"),
        (lambda q, t: (q.assign(ask_price=-1), t), "row 0, column ask_price"),
        (lambda q, t: (q.assign(exchange=["N", "Q"] * 15), t), "(?s)2 exchanges.*forward-fill"),
        (lambda q, t: (q.assign(symbol="A"), t.assign(symbol="B")), "trades is B"),
        (lambda q, t: (q.assign(exchange="okx"), t.assign(exchange="bybit")), "trades is bybit"),
        (lambda q, t: (q, t.assign(price=9_999)), "(?s)around 9999.*same unit"),
        (lambda q, t: (q, t.assign(time=t.time - pd.Timedelta("4h"))), "time zones"),
        (lambda q, t: (q[::-1], t), "not in order"),
        (lambda q, t: (q[:0], t), "no quotes"),
        (lambda q, t: (q.assign(bid_size=0, ask_size=0), t), "no quote has"),
        (lambda *_: (pd.DataFrame(mbp_1(STEADY[:1], [(1, 99.99, 5)])[1:]), None), "`tbbo`"),
    ],
)
def test_unusable_quotes_are_rejected_with_the_cause(change, message):
    quotes, trades = change(*frames(STEADY, [(2, 99.99, 150)]))
    with pytest.raises(InvalidArgument, match=message):
        Market.day(quotes, trades=trades)


@pytest.mark.parametrize("deeper", [[], [("bid", 99.98)]])
def test_quotes_that_were_converted_to_snapshots_have_a_warning(deeper):
    book = [("bid", 99.99), *deeper, ("ask", 100.01)]
    rows = [(dbn_files.at(second), *level, 200, True) for second in range(100) for level in book]
    levels = pd.DataFrame(rows, columns=["time", "side", "price", "size", "is_snapshot"])
    trades = frames(STEADY, [(2, 99.99, 150)])[1].assign(side="sell")
    run = Market.day(levels, trades=trades).backtest(join)
    assert ("load the data as quotes" in str(run.warnings)) == (not deeper)
