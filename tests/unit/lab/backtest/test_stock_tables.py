"""Stock data that mixes books, counts round lots or lacks a time zone is not misread in silence."""

import io
import re
from pathlib import Path

import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

from oms.errors import InvalidArgument
from oms.lab import Market
from oms.replay.recording import read
from oms.replay.tables import frames
from tests.unit.replay.formats import dbn_files

pytestmark = pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning")
NEW_YORK = "America/New_York"
START = pd.Timestamp("2024-05-01 10:00", tz=NEW_YORK)
each_form = pytest.mark.parametrize("form", ["pandas", "polars", "arrow", "csv", "parquet"])


def stream(seed, rows=300, price=14.0, lots=(5, 9), every="1s", start=START):
    """The quotes of one book in shares. Each row changes one side, or moves the market a tick."""
    draw = np.random.default_rng(seed)
    bids = price + 0.01 * np.where(draw.random(rows) < 0.1, draw.choice([-1, 1], rows), 0).cumsum()
    is_bid = draw.random(rows) < 0.5
    sizes = pd.Series(100.0 * draw.integers(*lots, rows))
    return pd.DataFrame(
        {
            "time": pd.date_range(start, periods=rows, freq=every),
            "bid_price": bids.round(2),
            "bid_size": sizes.where(is_bid).ffill().fillna(500),
            "ask_price": (bids + 0.01).round(2),
            "ask_size": sizes.where(~is_bid).ffill().fillna(500),
        }
    )


def trades_of(quotes, sizes=(37, 100, 100, 200), exchanges="NPZD"):
    draw = np.random.default_rng(0)
    return pd.DataFrame(
        {
            "time": quotes.time + pd.Timedelta("50ms"),
            "price": quotes.bid_price,
            "size": draw.choice(sizes, len(quotes)),
            "exchange": draw.choice(list(exchanges), len(quotes)),
        }
    )


def merged(column, tables):
    """One table sorted by time, in which `column` has the key of each row's table."""
    parts = [
        one.assign(**{column: key}, time=one.time + pd.Timedelta(milliseconds=100 * place))
        for place, (key, one) in enumerate(tables.items())
    ]
    return pd.concat(parts).sort_values("time", ignore_index=True)


def in_form(form, table, path):
    if form == "csv":
        table.to_csv(path, index=False)
    elif form == "parquet":
        table.to_parquet(path)
    else:
        return {"pandas": pd.DataFrame, "polars": pl.from_pandas, "arrow": pa.table}[form](table)
    return path


def load(form, folder, quotes, trades, **options):
    quotes = in_form(form, quotes, folder / "quotes")
    return Market.day(quotes, trades=in_form(form, trades, folder / "trades"), **options)


def problems(quotes, trades, **options):
    """The reason for which the day is rejected, if any."""
    try:
        day = Market.day(quotes, trades=trades, **options)
    except InvalidArgument as error:
        return error.why
    assert not day.agreements[0].problems
    return ""


@each_form
@pytest.mark.parametrize(
    ("column", "tables"),
    [
        ("Venue", {"N": stream(1), "P": stream(1, lots=(1, 30))}),
        ("PERMNO", {10107: stream(1), 14593: stream(2, price=15)[::10], 1: stream(3)}),
        ("RIC", {"A.N": stream(1), "B.N": stream(2, price=15)[::10]}),
    ],
)
def test_any_column_that_divides_the_quotes_is_named(form, tmp_path, column, tables):
    quotes = merged(column, tables).assign(tape="A", ticker="XYZ")
    with pytest.raises(InvalidArgument, match=f"(?s)column {column.lower()} divides.*best quotes"):
        load(form, tmp_path, quotes, trades_of(stream(1)), symbol="OTHER")


def test_a_second_stock_is_found_late_in_a_long_table(monkeypatch):
    monkeypatch.setattr(frames, "BLOCK", 5_000)
    first = stream(1, rows=14_000, every="200ms")
    other = stream(2, rows=40, price=15, start=first.time[12_500])
    with pytest.raises(InvalidArgument, match="column code divides"):
        Market.day(merged("code", {"A": first, "B": other}), trades=trades_of(first[:50]))


def test_the_column_ex_is_rejected_in_a_few_rows_unless_they_have_one_book():
    quotes = stream(1, rows=4)
    wide = quotes.assign(bid_price=13.9, ask_price=14.1)
    with pytest.raises(InvalidArgument, match=r"(?s)column ex divides.*Quotes of each exchange"):
        Market.day(merged("EX", {"N": quotes, "B": wide}), trades=trades_of(quotes))
    best = stream(1).assign(EX=np.random.default_rng(1).choice(list("NPZ"), 300))
    assert not problems(best, trades_of(best))


@pytest.mark.parametrize("step", [1, 20])
def test_columns_that_describe_one_book_are_accepted(step):
    quotes = stream(1, rows=600 * step, lots=(1, 6), every="100ms")[::step]
    draw = np.random.default_rng(2)
    described = quotes.assign(
        bid_exchange=draw.choice(list("NPZ"), len(quotes)),
        conditions=[["R"]] * len(quotes),
        lots=quotes.bid_size // 100,
        cents=((quotes.bid_price + quotes.ask_price) * 100).round(),
        midpoint=(quotes.bid_price + quotes.ask_price) / 2,
        heavier=np.where(quotes.bid_size > quotes.ask_size, "bid", "ask"),
    )
    assert not problems(described, trades_of(quotes))


@pytest.mark.parametrize("column", ["SYM_ROOT", "sym"])
def test_the_symbol_selects_by_the_columns_of_taq_and_kdb(column):
    first, second = stream(1), stream(2, price=15)
    quotes = merged(column, {"AAA": first, "BBB": second})
    trades = merged(column, {"AAA": trades_of(first), "BBB": trades_of(second)})
    day = Market.day(quotes, trades=trades.rename(columns={"exchange": "EX"}), symbol="BBB")
    assert day.agreements[0].is_confirmed
    assert day.agreements[0].skipped["trades away from the exchanges (exchange D)"] == sum(
        trades_of(second).exchange == "D"
    )
    s = day.strategy()
    s.step(seconds=1_000)
    assert s.ask == round(second.ask_price.iloc[-1] * 100)


def test_the_trades_of_another_stock_are_rejected():
    quotes = stream(1)
    trades = trades_of(quotes)
    trades.loc[::10, "price"] = 15
    assert "all trades are of the same stock" in problems(quotes, trades)
    behind = merged("permno", {1: trades_of(quotes), 2: trades_of(quotes).assign(price=12)})
    assert "all trades are of the same stock" in problems(quotes, behind)
    alternating = merged("code", {1.1: quotes, 1.2: stream(2, price=50)})
    assert "of the same stock" in problems(alternating, trades_of(quotes))


DEEP = stream(1, lots=(200, 900))
IN_LOTS = DEEP.assign(bid_size=DEEP.bid_size // 100, ask_size=DEEP.ask_size // 100)
WITH_ODD_LOTS = DEEP.assign(bid_size=DEEP.bid_size + 37, ask_size=DEEP.ask_size + [0, 1] * 150)


@pytest.mark.parametrize(
    ("quotes", "trades", "is_rejected"),
    [
        (IN_LOTS, trades_of(DEEP), True),
        (IN_LOTS, trades_of(DEEP, exchanges="NP"), True),
        (IN_LOTS, trades_of(DEEP, exchanges=["10", "12", "D"]), True),
        (DEEP, trades_of(DEEP), False),
        (IN_LOTS.assign(bid_size=IN_LOTS.bid_size * 40, ask_size=80), trades_of(DEEP), False),
        (WITH_ODD_LOTS, trades_of(DEEP), False),
        (IN_LOTS, trades_of(DEEP, exchanges="Q"), False),
        (IN_LOTS, trades_of(DEEP, sizes=(1, 2, 5, 10)), False),
        (IN_LOTS, trades_of(DEEP, exchanges=["CME"]), False),
        (DEEP.assign(bid_size=DEEP.bid_size / 1_000), trades_of(DEEP, sizes=(0.5, 1)), False),
    ],
    ids=[
        "tapes", "without D", "numbered", "shares", "lots of 40", "odd lots", "one exchange",
        "options", "futures", "crypto",
    ],
)  # fmt: skip
def test_deep_quotes_are_rejected_only_if_they_count_round_lots(quotes, trades, is_rejected):
    assert ("round lot" in problems(quotes, trades)) == is_rejected


def rising(start="2024-05-01 04:00"):
    """A quote for each minute, whose bid in cents is the clock's reading, such as 1015."""
    times = pd.date_range(start, periods=12 * 60, freq="min", tz=NEW_YORK)
    bids = times.hour + times.minute / 100
    quotes = pd.DataFrame({"time": times, "bid_price": bids, "ask_price": (bids + 0.01).round(2)})
    quotes = quotes.assign(bid_size=500, ask_size=500)
    return quotes, trades_of(quotes)


def converted(tables, convert):
    return [one.assign(time=convert(one.time)) for one in tables]


def without_zone(times):
    return times.dt.tz_localize(None)


def in_utc(times):
    return times.dt.tz_convert("UTC")


@each_form
@pytest.mark.parametrize("date", ["2024-05-01", "2024-01-03"])
@pytest.mark.parametrize("convert", [without_zone, in_utc, lambda times: times.astype("int64")])
def test_a_time_of_day_is_in_the_given_zone(form, tmp_path, date, convert):
    tables = converted(rising(f"{date} 04:00"), convert)
    day = load(form, tmp_path, *tables, time_zone=NEW_YORK, at="10:15:30")
    run = day.backtest(lambda s: s.buy(None, 1))
    assert list(run.fills["price"]) == [10.16]
    assert run.fills.to_pandas().time[0].floor("ms") == pd.Timestamp(
        f"{date} 10:15:30", tz=NEW_YORK
    )
    assert not run.warnings
    for text in (str(run), str(run.report), run._repr_html_()):
        assert f"started at {date} 10:15:30 America/New_York" in text


def test_each_table_and_each_text_may_have_a_zone_or_none():
    quotes, trades = rising()
    texts = without_zone(quotes.time).astype(str).mask(quotes.index % 2 == 0, quotes.time.map(str))
    trades = trades.assign(time=in_utc(trades.time))
    day = Market.day(quotes.assign(time=texts), trades=trades, time_zone=NEW_YORK, at="10:15:30")
    assert day.agreements[0].is_confirmed
    assert day.strategy().bid == 1015


@pytest.mark.parametrize("time", ["2024-03-10 02:30:00", "2024-11-03 01:30:00"])
def test_a_time_that_the_clocks_skip_or_repeat_is_rejected(time):
    quotes = stream(1, start=pd.Timestamp(time))
    with pytest.raises(InvalidArgument, match=f"(?s)row 0.*{NEW_YORK} skip or repeat.*tz_localize"):
        Market.day(quotes, trades=trades_of(quotes), time_zone=NEW_YORK)


def test_the_cache_distinguishes_the_readings_of_equal_numbers(tmp_path):
    local = converted(rising(), without_zone)
    utc = converted(local, lambda times: times.dt.tz_localize("UTC"))
    for _ in range(2):
        for (quotes, trades), zone, bid in (
            (local, "UTC", 1015),
            (local, NEW_YORK, 1015),
            (utc, NEW_YORK, 1415),
        ):
            day = Market.day(
                quotes,
                trades=trades,
                time_zone=zone,
                at="10:15:30",
                cache=tmp_path,
                accept="time_zone",
            )
            assert day.strategy().bid == bid
        assert "is ambiguous" in problems(*local, at="10:15:30", cache=tmp_path)


@pytest.mark.parametrize(
    ("exchanges", "clock", "options", "start"),
    [
        ("NPD", "UTC", {"at": "10:15"}, None),
        (["CME"], "UTC", {"at": "10:15"}, None),
        ("NPD", "Europe/Berlin", {"at": "10:15"}, None),
        ("NPD", "UTC", {"at": "10:15", "time_zone": "UTC"}, "10:15:00 UTC"),
        ("NPD", "UTC", {"at": "10:15-04:00"}, "14:15:00 UTC"),
        ("NPD", "Etc/GMT+4", {"at": "10:15"}, "10:15:00 Etc/GMT+4"),
        ("XF", "Europe/Berlin", {"at": "10:15"}, "10:15:00 Europe/Berlin"),
    ],
)
def test_a_start_time_is_in_the_zone_of_the_market_or_rejected(exchanges, clock, options, start):
    quotes = converted(rising(), lambda times: times.dt.tz_convert(clock))[0]
    trades = trades_of(quotes, exchanges=exchanges)
    if start:
        assert Market.day(quotes, trades=trades, **options).report().start == f"2024-05-01 {start}"
    else:
        assert 'at="10:15" is ambiguous' in problems(quotes, trades, **options)


def test_the_crypto_markets_of_tardis_are_in_utc():
    quotes = converted(rising(), in_utc)[0]
    trades = trades_of(quotes, exchanges=["okx"])
    day = Market.day(quotes.assign(local_timestamp=quotes.time), trades=trades, at="10:15")
    assert day.report().start == "2024-05-01 10:15:00 UTC"


@pytest.mark.parametrize(("publisher_id", "is_us_stock"), [(1, False), (2, True), (95, True)])
def test_databento_states_whether_a_file_has_us_stocks(tmp_path, publisher_id, is_us_stock):
    records = [dbn_files.order(1, "A", "B", 10, 1, order_id=1, publisher_id=publisher_id)]
    assert read(dbn_files.dbn_file(tmp_path, records)).is_us_stock == is_us_stock


def test_the_guide_computes_the_best_quotes_of_a_taq_file():
    page = Path("docs/market-data-files.md").read_text()
    recipe = {}
    exec(re.search(r"(?s)### Quotes of each.*?```python\n(.*?)quotes_file", page)[1], recipe)
    draw, books, lines, expected = np.random.default_rng(3), {}, [], []
    for row in range(600):
        date, exchange = 20240501 + row // 300, draw.choice(list("NPZB"))
        symbol = draw.choice(["NA,", "NA,", "NA,PR", "XYZ,"])
        bid, ask = (
            (int(draw.integers(*prices)), int(draw.integers(1, 9)))
            if draw.random() < 0.8
            else (0, 0)
            for prices in ((95, 100), (100, 105))
        )
        cells = (date, f"9:45:00.{row:09}", exchange, *bid, *ask, symbol)
        lines.append(",".join(map(str, cells)))
        if symbol == "NA,":
            books.setdefault(date, {})[exchange] = bid, ask
            expected.append([])
            for side, pick in enumerate((max, min)):
                quoted = [one[side] for one in books[date].values() if one[side][0]]
                best = pick((price for price, _ in quoted), default=0)
                expected[-1] += [best, 100 * sum(size for price, size in quoted if price == best)]
    header = "DATE,TIME_M,EX,BID,BIDSIZ,ASK,ASKSIZ,SYM_ROOT,SYM_SUFFIX"
    rows = recipe["read_taq"](io.StringIO("\n".join([header, *lines])), "NA")
    assert recipe["best_quotes"](rows).iloc[:, 1:].fillna(0).to_numpy().tolist() == expected


def test_a_stray_quote_and_exchanges_without_their_column_are_rejected():
    best = stream(1, every="1001ms")
    stray = best.copy()
    stray.loc[100, ["bid_price", "ask_price"]] = 180, 180.01
    assert "away from both neighbors: 1;" in problems(stray, trades_of(best))
    wide = best.assign(bid_price=best.bid_price - 0.04, ask_price=best.ask_price + 0.04)
    quotes = merged("venue", {"N": best, "B": wide}).drop(columns="venue")
    assert "separate exchanges" in problems(quotes, trades_of(best))


@pytest.mark.parametrize("end", ["left", "right"])
def test_samples_that_tell_the_future_are_rejected(end):
    ticks = stream(1, rows=6_000, every="101ms")
    samples = ticks.set_index("time").resample("1s", label=end, closed=end).last().reset_index()
    assert ("sees the future" in problems(samples, trades_of(ticks))) == (end == "left")


@pytest.mark.parametrize(
    ("clock", "options", "hours"),
    [
        ("UTC", {"time_zone": NEW_YORK}, "from 13:49 to 19:39"),
        (NEW_YORK, {"at": "10:15-04:00"}, "from 05:49 to 11:39"),
        (NEW_YORK, {"time_zone": NEW_YORK, "at": "10:15"}, None),
        ("UTC", {"at": "10:15-04:00"}, None),
        (NEW_YORK, {}, "from 05:49 to 11:39"),
    ],
)
def test_a_session_at_the_wrong_time_of_day_is_rejected(clock, options, hours):
    quotes = stream(1, rows=390, every="min", start=START - pd.Timedelta("30min"))
    quotes = quotes.assign(time=without_zone(quotes.time.dt.tz_convert(clock)))
    trades = trades_of(quotes, sizes=[1], exchanges="NP")
    found = problems(quotes, trades, **options)
    assert f"time_zone: most trades of this US stock are {hours}" in found if hours else not found


@pytest.mark.parametrize("exchanges", ["X", "XF", ["BATS"], ["XETR", "CHIX"]])
@pytest.mark.parametrize("convert", [without_zone, in_utc])
def test_a_european_share_is_not_taken_for_a_us_stock(exchanges, convert):
    start = pd.Timestamp("2024-05-02 09:00", tz="Europe/Berlin")
    quotes = stream(1, rows=510, every="min", start=start)
    quotes = quotes.assign(bid_size=quotes.bid_size + 37, ask_size=quotes.ask_size + 11)
    tables = converted([quotes, trades_of(quotes, exchanges=exchanges)], convert)
    assert not problems(*tables, time_zone="Europe/Berlin", at="10:15")


@pytest.mark.parametrize("column", ["SYM_ROOT", "ticker"])
def test_the_only_stock_of_a_table_names_the_instrument(column):
    quotes = stream(1)
    trades = trades_of(quotes).assign(**{column: "ETR"})
    day = Market.day(quotes, trades=trades)
    assert day.report().symbol == "ETR"
    assert day.client().enter("ETR", "BUY", 1, "1.00").outcome()
    assert Market.day(quotes, trades=trades, symbol="MINE").report().symbol == "MINE"
