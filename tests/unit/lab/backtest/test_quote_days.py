"""Backtests on best quotes with trades: tables, the frames of alpaca-py, and Databento's mbp-1."""

import math
import random
from contextlib import nullcontext

import pandas as pd
import pytest

from oms.errors import InvalidArgument
from oms.lab import Market, sweep
from oms.replay.formats import databento_levels, quote_tables
from oms.replay.formats.level_conversion import OFF_BOOK
from tests.unit.replay.formats import dbn_files

pytestmark = pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning")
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


def load(form, folder, quotes, trades, **options):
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
    return Market.day(quotes, trades=trades, tick="0.01", **options)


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
    unrelated = ["quote_times", "shifted_trades"]  # The trades are drawn without the quotes.
    s = load(form, tmp_path, quotes, trades, accept=unrelated).strategy()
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
        day = Market.day(quotes, trades=unmarked, accept="unmarked_trades")
        assert day.backtest(join).summary.position == 30
        assert day.agreements[0].skipped == {OFF_BOOK: 1}
        assert "every trade counts" in str(day.agreements[0])


@pytest.mark.parametrize(
    ("columns", "problem"),
    [
        ({"bid_size": 2, "ask_size": 2}, "round lots"),
        ({"bid_price": 100.01, "ask_price": 99.99}, "swapped"),
        ({"bid_size": [200, 0] * 15, "ask_size": [0, 200] * 15}, "both sides"),
    ],
)
def test_quotes_with_another_meaning_are_rejected(columns, problem):
    quotes, trades = frames(STEADY, [(second, 99.99, 100) for second in range(1, 20)])
    assert Market.day(quotes, trades=trades).agreements[0].is_confirmed
    with pytest.raises(InvalidArgument, match=problem):
        Market.day(quotes.assign(**columns), trades=trades)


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
        (lambda q, t: (q.assign(bid_size=37), t.drop(columns="exchange")), None),
        (lambda q, t: (q[::2], t), None),
    ],
)
def test_trades_that_do_not_fit_their_quotes_are_rejected(change, problem):
    quotes = [(half / 2, 100 + half // 10, 200, 101 + half // 10, 200) for half in range(120)]
    trades = [(second + 0.25, 100 + second // 5, 10) for second in range(60)]
    quotes, trades = change(*frames(quotes, trades))
    with pytest.raises(InvalidArgument, match=problem) if problem else nullcontext():
        assert not Market.day(quotes, trades=trades).backtest(lambda _: None).warnings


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
def test_quotes_that_were_converted_to_snapshots_are_rejected(deeper):
    book = [("bid", 99.99), *deeper, ("ask", 100.01)]
    rows = [(dbn_files.at(second), *level, 200, True) for second in range(100) for level in book]
    levels = pd.DataFrame(rows, columns=["time", "side", "price", "size", "is_snapshot"])
    trades = frames(STEADY, [(2, 99.99, 150)])[1].assign(side="sell")
    with nullcontext() if deeper else pytest.raises(InvalidArgument, match="the data as quotes"):
        assert Market.day(levels, trades=trades).agreements[0].is_confirmed


def busy_market():
    """Each trade takes half of the bid, which rises every five seconds."""
    quotes = [(half / 2, 100 + half // 10, 200, 101 + half // 10, 300) for half in range(120)]
    return frames(quotes, [(second + 0.25, 100 + second // 5, 100) for second in range(60)])


SIDES = {"bid_price": "ask_price", "bid_size": "ask_size"}
SWAPPED = SIDES | {ask: bid for bid, ask in SIDES.items()}


@pytest.mark.parametrize(
    ("change", "name", "correction"),
    [
        (lambda q, t: (q.assign(bid_size=2, ask_size=3), t), "round_lots", {"round_lot": 100}),
        (lambda q, t: (q.rename(columns=SWAPPED), t), "swapped_quotes", {"swap_quotes": True}),
        (lambda q, t: (q, t.assign(side="buy")), "reversed_trades", {"reverse_trades": True}),
        (
            lambda q, t: (q, t.assign(time=t.time + pd.Timedelta("10s"))), "shifted_trades",
            {"shift_trades_ms": -10_000},
        ),
    ],
)  # fmt: skip
def test_the_named_argument_gives_the_result_of_the_right_data(change, name, correction, tmp_path):
    def fills(quotes, trades, **options):
        day = Market.day(quotes, trades=trades, cache=tmp_path, **options)
        run = day.backtest(lambda s: (s.step(ms=100), s.buy(s.bid, 50)))
        return day.agreements[0].problems, list(run.fills["time"]), run.summary.profit

    wrong, (argument,) = change(*busy_market()), correction
    for _ in "converted", "cached":
        with pytest.raises(InvalidArgument, match=f"(?s){name}: .*{argument}=.*accept=.'{name}'"):
            fills(*wrong)
    assert fills(*wrong, **correction) == fills(*busy_market())
    assert fills(*wrong, **correction)[1]


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"accept": "round_lot"}, "(?s)'round_lot', which is not the name.*round_lots"),
        ({"accept": True}, "not the name of an alarm"),
        ({"round_lot": 0}, "cannot be 0"),
        ({"round_lot": True}, "cannot be True"),
        ({"swap_quotes": "no"}, "True or False"),
        ({"shift_trades_ms": float("nan")}, "milliseconds"),
        ({"reverse_trades": True}, "no sides to reverse"),
    ],
)
def test_an_invalid_correction_is_rejected(options, message):
    quotes, trades = busy_market()
    with pytest.raises(InvalidArgument, match=message):
        Market.day(quotes, trades=trades, **options)


def idle(_s):
    pass


def test_only_the_named_alarm_is_accepted_and_every_result_shows_it():
    quotes, trades = busy_market()
    arguments = {"recording": quotes.assign(bid_size=2, ask_size=3), "trades": trades[:20][::2]}
    names = ["round_lots", "shifted_trades", "missing_trades"]
    with pytest.raises(InvalidArgument, match="round_lots: "):
        Market.day(**arguments, accept=names[1:])
    day, shown = Market.day(**arguments, accept=names), "accepted alarm round_lots: the median"
    run = day.backtest(idle)
    for text in run, run.report, day.sweep(idle, latency_ms=[1], workers=1)["warnings"][0]:
        assert shown in str(text)
    table = sweep(idle, {"a": arguments, "b": arguments | {"accept": names}}, workers=1)
    assert "round_lots: " in table["error"][0]
    assert math.isnan(table["profit"][0])
    assert not table["error"][1]
    assert shown in table["warnings"][1]


@pytest.mark.parametrize("side", ["sell", "unknown"])
@pytest.mark.parametrize(
    ("after", "position"),
    [
        pytest.param([(5.101, 99.99, 300, 100.01, 200)], 0, id="the bid stays"),
        pytest.param([(7.101, 99.90, 200, 100.01, 200)], 0, id="the bid falls much later"),
        pytest.param([(5.101, 99.98, 200, 100.01, 200)], 0, id="the bid falls by one tick"),
        pytest.param([(5.101, 99.90, 200, 100.01, 200)], 100, id="the bid falls"),
        pytest.param([(5.101, 0, 0, 100.01, 200)], 100, id="the bid leaves"),
    ],
)
def test_a_trade_below_the_bid_fills_only_if_the_bid_gives_way(side, after, position):
    quotes = [(0, *USUAL), (0.001, *USUAL), *after, (9, *USUAL)]
    quotes, trades = frames(quotes, [(5, 99.90, 500)])
    day = Market.day(quotes, trades=trades.assign(side=side))
    assert day.backtest(lambda s: s.buy(9_995, 100)).summary.position == position
    assert day.agreements[0].skipped.get(OFF_BOOK, 0) == (not position)


@pytest.mark.parametrize("direction", [1, -1])
@pytest.mark.parametrize(
    ("after", "position"),
    [
        pytest.param([], 0, id="no level changes"),
        pytest.param([(1, 49, False)], 0, id="only the best level changes"),
        pytest.param([(1, 50, True), (2, 50, True)], 0, id="a snapshot repeats the levels"),
        pytest.param([(1, 0, False), (2, 0, False)], 10, id="the levels leave"),
        pytest.param([(1, 70, False), (2, 5, False)], 10, id="the levels are refilled"),
        pytest.param([(9, 50, True)], 10, id="a snapshot lacks the levels"),
    ],
)
def test_a_trade_through_levels_fills_only_if_an_update_touches_each(direction, after, position):
    own, other, aggressor = ("bid", "ask", "sell") if direction > 0 else ("ask", "bid", "buy")
    rows = [(0, own, 100 - direction * away, 50, True) for away in (1, 2, 9)]
    rows += [(second, other, 100 + direction, 50 + second, not second) for second in (0, 0.5)]
    rows += [(5.1, own, 100 - direction * away, size, is_all) for away, size, is_all in after]
    rows += [(9, other, 100 + direction, 7, False)]
    levels = pd.DataFrame(rows, columns=["time", "side", "price", "size", "is_snapshot"])
    trades = frames(STEADY, [(5, 100 - direction * 5, 500)])[1].assign(side=aggressor)
    day = Market.day(
        levels.assign(time=levels.time.map(dbn_files.at)), trades=trades, tick=1, lot=1
    )
    run = day.backtest(lambda s: (s.buy if direction > 0 else s.sell)(100 - direction * 3, 10))
    assert run.summary.position == direction * position
    assert day.agreements[0].skipped.get(OFF_BOOK, 0) == (not position)


@pytest.mark.parametrize(("price", "position"), [(99.90, 100), (97, 0)])
def test_a_trade_between_samples_fills_only_near_them(price, position):
    quotes = [(second, 99.99, 200 + 10 * second, 100.01, 200) for second in range(9)]
    quotes, trades = frames(quotes, [(4.5, price, 500)])
    run = Market.day(quotes, trades=trades).backtest(lambda s: s.buy(9_995, 100))
    assert run.summary.position == position


def drifting_market():
    """For ten minutes, the quote rises by a tick every ten seconds, and its bid trades."""
    bids = [round(100 + second // 10 / 100, 2) for second in range(600)]
    quotes = [
        (at, bid, 200 + at % 2 * 100, round(bid + 0.02, 2), 200) for at, bid in enumerate(bids)
    ]
    return frames(quotes, [(at + 0.25, bid, 100) for at, bid in enumerate(bids)])


@pytest.mark.parametrize("is_frozen", [False, True])
def test_an_outage_of_the_quotes_is_an_alarm_until_its_trades_are_removed(is_frozen):
    quotes, trades = drifting_market()
    is_lost = (quotes.index >= 200) & (quotes.index < 290)
    frozen = quotes.mask(pd.Series(is_lost), axis=0).ffill().assign(time=quotes.time)
    # The first 20 trades of the outage are still within the last quote.
    with pytest.raises(InvalidArgument, match=r"detail: missing_quotes: .*:19 to .*:50 .* 70 tr"):
        Market.day(frozen if is_frozen else quotes[~is_lost], trades=trades)
    assert not Market.day(quotes[~is_lost], trades=trades[~is_lost]).agreements[0].problems


def test_a_quiet_quote_and_slow_samples_are_no_outage():
    quotes, trades = drifting_market()
    is_quiet = (quotes.index >= 200) & (quotes.index < 290)
    at_the_bid = trades.assign(price=trades.price.mask(is_quiet, quotes.bid_price[199]))
    assert not Market.day(quotes[~is_quiet], trades=at_the_bid).agreements[0].problems
    assert not Market.day(quotes[::60], trades=trades).agreements[0].problems


@pytest.mark.parametrize("swap_quotes", [False, True])
def test_stale_quotes_that_cross_half_of_the_rows_are_not_taken_for_swapped_ones(swap_quotes):
    quotes, trades = busy_market()
    stale = quotes.assign(ask_price=quotes.ask_price.clip(upper=104.5))
    with pytest.raises(InvalidArgument, match=r"(?s)detail: crossed_quotes: .*hint: .* stale"):
        Market.day(stale, trades=trades, swap_quotes=swap_quotes)
