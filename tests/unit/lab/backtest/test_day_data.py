"""`Market.day` uses its data and arguments as they are given, or reports that it cannot."""

import datetime as dt
import random
import subprocess
import sys
from decimal import Decimal
from pathlib import Path
from zoneinfo import ZoneInfo

import pandas as pd
import polars as pl
import pytest

from oms.errors import InvalidArgument
from oms.lab import Market
from tests.support.seeds import seed_of_this_run
from tests.unit.lab.alarms import accepted
from tests.unit.lab.small_days import BOOK, END, lobster, until

START = pd.Timestamp("2024-05-01 10:00")
OPENING = [(0, "new", 1, "buy", 100.0, 100), (0, "new", 2, "sell", 100.1, 100)]
CLOSING = (20, "new", 99, "buy", 99.01, 1)


def table(rows, columns):
    frame = pd.DataFrame(rows, columns=columns.split())
    return frame.assign(time=START + pd.to_timedelta(frame["time"], unit="s"))


def orders(*rows):
    return table([*OPENING, *rows, CLOSING], "time type order_id side price size")


def levels(*rows):
    return table(rows, "time side price size")


# A bid that enters after one second has 100 ahead and 100 behind. Then 80 leave, and 90 trade.
QUEUE = levels(
    (0, "bid", 100.0, 100), (0, "ask", 100.01, 100), (2, "bid", 100.0, 200),
    (3, "bid", 100.0, 120), (4, "bid", 100.0, 30), (9, "ask", 100.01, 90),
)  # fmt: skip
SALE = levels((4, "sell", 100.0, 90))


def join(s, symbol=None):
    s.step(seconds=1)
    (s[symbol] if symbol else s).buy(10_000, 50)


def bought(day, symbol=None):
    return day.backtest(join, symbol=symbol).fills.to_pandas()["qty"].sum()


def refusal(*arguments, **options):
    with pytest.raises(InvalidArgument) as error:
        Market.day(*arguments, **options)
    return str(error.value)


def test_unsorted_tables_are_rejected(tmp_path):
    unsorted = orders((10, "new", 3, "buy", 100.05, 1), (2, "new", 4, "sell", 100.06, 1))
    unsorted.to_csv(tmp_path / "orders.csv")
    for source in (unsorted, tmp_path / "orders.csv"):
        assert "2024-05-01 10:00:02 follows 2024-05-01 10:00:10" in refusal(source)
    backward = levels(*[(9 - step / 2, "bid", 100.0, 1 + step) for step in range(9)])
    assert "the updates are not in order" in refusal(backward, trades=SALE)


def test_an_unsorted_lobster_file_is_rejected(tmp_path):
    lines = "34210,1,3,1,1000100,1\n34202,1,4,1,1000200,1\n34203,1,5,1,1000300,1\n"
    said = "go backward: 2; these messages are delayed by up to 8 s"
    day = accepted(lobster, tmp_path, BOOK + lines + END, accept="unsorted", cause=said)
    assert said in str(day.backtest(lambda _s: None))


def test_an_unsorted_databento_file_is_rejected(tmp_path):
    rows = [f"2024-01-02T14:30:0{second}Z,A,B,100.00,1,{second}" for second in (1, 9, 5)]
    (tmp_path / "mbo.csv").write_text(
        "\n".join(["ts_event,action,side,price,size,order_id", *rows])
    )
    with pytest.raises(InvalidArgument, match=r"go backward: 1; .* up to 4 s"):
        Market.day(tmp_path / "mbo.csv")


@pytest.mark.parametrize(
    ("back_s", "others", "is_fault"), [(0.0005, 1, False), (0.5, 1, True), (0.5, 200, False)]
)
def test_small_inversions_are_a_fault_only_if_they_are_frequent(back_s, others, is_fault):
    times = [*[2] * others, 2 - back_s]
    of_orders = orders(*[(time, "new", 100 + n, "buy", 99.0, 1) for n, time in enumerate(times)])
    rows = [(time, "bid", 100.0, 1 + n) for n, time in enumerate([0, *times, 9])]
    for source, trades in (of_orders, None), (levels(*rows), SALE):
        (agreement,) = Market.day(source, trades=trades, accept="unsorted").agreements
        assert f"go backward: 1; these messages are delayed by up to {back_s} s" in str(agreement)
        assert bool(agreement.problems) == is_fault


@pytest.mark.parametrize(
    ("queue", "filled"), [("cautious", 0), ("proportional", 30), ("hopeful", 50)]
)
def test_each_queue_model_fills_what_it_promises(queue, filled):
    assert bought(Market.day(QUEUE, trades=SALE, queue=queue)) == filled


@pytest.mark.parametrize(("count", "tolerance"), [(2, 0), (8, 0), (60, 0.01), (400, 0.01)])
@pytest.mark.parametrize("share", [0.004, 0.05, 0.4, 0.97])
def test_a_proportional_fall_is_pro_rata_at_every_place(count, tolerance, share):
    seed = seed_of_this_run()
    print("seed", seed)
    draw = random.Random(seed)
    rows, totals = [(0, "ask", 101.0, 1)], [0]
    for second in range(count):
        totals.append(totals[-1] + draw.choice((1, 7, 100, 5_000)))
        rows.append((second, "bid", 100.0, totals[-1]))
    left = totals[-1] - round(share * totals[-1])
    rows += [(count, "bid", 100.0, left), (count + 9, "ask", 101.0, 2)]
    day = Market.day(
        levels(*rows), trades=levels((count + 5, "buy", 101.0, 1)), queue="proportional"
    )
    s, own = day.strategy(), []
    s.step(seconds=0.5)
    for _ in range(count):
        own.append(s.buy(s.bid, 1))
        s.step(seconds=1)
    for number, (order, before) in enumerate(zip(own, totals[1:], strict=True)):
        expected = number + before * left / totals[-1]  # with the earlier own orders
        assert s.ahead(order) == pytest.approx(expected, abs=1 + tolerance * totals[-1])


@pytest.mark.parametrize("minutes", [120, -240, 330, 345, -150, 0])
@pytest.mark.parametrize("form", ["column", "index", "text", "datetimes", "file"])
def test_a_fixed_offset_is_the_zone_of_the_day(tmp_path, minutes, form):
    offset = dt.timedelta(minutes=minutes)
    frame = orders()
    frame["time"] = frame["time"].dt.tz_localize(dt.timezone(offset))
    frame.to_csv(tmp_path / "orders.csv", index=False)
    source = {
        "column": frame.rename(columns={"time": "Time"}),
        "index": frame.set_index("time"),
        "text": frame.astype({"time": str}),
        "datetimes": frame.to_dict("list"),
        "file": tmp_path / "orders.csv",
    }[form]
    at = "10:00:05" if minutes else "10:00:05+00:00"
    run = Market.day(source, at=at).backtest(lambda s: s.buy(None, 1))
    for times in (run.fills.to_pandas()["time"], run.fills.to_polars()["time"]):
        assert (f"{times[0]:%H:%M:%S}", times[0].utcoffset()) == ("10:00:05", offset)


def test_a_named_zone_is_kept_in_every_kind_of_frame():
    frame = orders()
    frame["time"] = frame["time"].dt.tz_localize(ZoneInfo("Asia/Tokyo"))
    lists = frame.to_dict("list")
    for source in (frame, lists, pl.DataFrame(lists)):
        assert Market.day(source).config.time_zone == "Asia/Tokyo"
    assert Market.day(frame, time_zone="UTC").config.time_zone == "UTC"


@pytest.mark.parametrize("name", ["tick", "queue", "trades", "orderbook", "levels"])
def test_an_unknown_symbol_as_a_key_is_rejected(name):
    options = {"trades": SALE, name: {"ZZ": SALE if name == "trades" else None}}
    named = QUEUE.assign(symbol="AA")
    for source, symbol in (({"AA": QUEUE}, None), (named, "AA"), (named, ["AA"]), (named, None)):
        assert f"{name}= names ZZ" in refusal(source, symbol=symbol, **options)


def test_an_option_by_symbol_applies_to_the_symbol_in_the_data():
    named = QUEUE.assign(symbol="AA")
    assert bought(Market.day(named, trades={"AA": SALE}, queue={"AA": "hopeful"})) == 50
    long = {"BTC-PERPETUAL": QUEUE.assign(symbol="BTC-PERPETUAL")}
    day = Market.day(long, trades=SALE, tick={"BTC-PERPETUAL": "0.005"})
    assert day.instruments[0].tick == 50


def test_two_symbols_of_one_file_have_their_own_options(tmp_path):
    pd.concat([QUEUE.assign(symbol=one) for one in ("AA", "BB")]).to_csv(tmp_path / "both.csv")
    day = Market.day(
        tmp_path / "both.csv", symbol=["AA", "BB"], trades=SALE, queue={"BB": "hopeful"}
    )
    assert [bought(day, symbol) for symbol in ("AA", "BB")] == [0, 50]


@pytest.mark.parametrize("name", ["maker_bps", "taker_bps"])
@pytest.mark.parametrize("fee", [{"AAPL": 1}, 2e-5, float("nan"), float("inf"), 1_001, None, "x"])
def test_an_invalid_fee_names_its_argument(name, fee):
    said = refusal(orders(), **{name: fee})
    assert f"{name}= must be one number from -1,000 to 1,000 with at most three decimal" in said


@pytest.mark.parametrize("fee", [0.1 + 0.2, "0.3", Decimal("0.3")])
def test_a_fee_may_have_the_error_of_a_float(fee):
    assert Market.day(orders(), taker_bps=fee).config.fees[0].taker == "0.300"


def test_the_latency_may_be_a_list():
    def fill_time(latency_ms):
        run = Market.day(orders(), latency_ms=latency_ms, at="10:00:05+00:00").backtest(
            lambda s: s.buy(None, 1)
        )
        return run.fills.to_pandas()["time"][0]

    assert fill_time([1, 2]) == fill_time((1, 2)) != fill_time((2, 1))
    with pytest.raises(ValueError, match="one number or as a pair"):
        Market.day(orders(), latency_ms=[1, 2, 3])


@pytest.mark.parametrize(
    ("at", "said"),
    [
        (START, 'at= must be a string such as "10:15:03.250", not a Timestamp'),
        (10, "at= must be a string"),
        ("11:00", "the recording has entries from 10:00:00 to 10:00:20 (UTC)"),
        ("ten", "the time must have the form 10:15"),
    ],
)
def test_an_invalid_start_does_not_mention_a_log(at, said):
    text = refusal(orders(), at=at, time_zone="UTC")
    assert said in text
    assert "log" not in text


def test_orders_with_other_column_names_are_told_which_names_to_use():
    said = refusal(orders().rename(columns={"type": "action", "order_id": "id"}))
    assert "without the columns type and order_id is read as levels" in said


def test_a_table_of_orders_can_be_a_csv_file(tmp_path):
    frame = orders((3, "execute", 1, "buy", 100.0, 60), (4, "hidden", None, "buy", 100.0, 5))
    frame.to_csv(tmp_path / "orders.csv", index=False)
    days = [Market.day(source) for source in (frame, tmp_path / "orders.csv")]
    for day in days:
        day.sleep(60)
    assert days[0].digest() == days[1].digest()
    assert days[1].book("AAPL").bids[0].qty == 40


def test_rejected_aggressors_are_among_the_orders(tmp_path):
    lines = "34200,1,1,100,1000100,1\n" + "34201,4,1,10,1000100,1\n" * 5
    with pytest.raises(InvalidArgument, match="rejects 6 of 6 recorded orders"):
        lobster(tmp_path, lines, tick="0.05")


def test_rows_of_other_symbols_are_counted(tmp_path):
    symbols = ("TEST", "TSET", "TEST")
    rows = [f"2024-01-02T14:30:0{n}Z,A,B,100.00,1,{n},{one}" for n, one in enumerate(symbols, 1)]
    rows.insert(0, "2024-01-02T14:30:00Z,R,N,,0,0,TEST")
    path = tmp_path / "mbo.csv"
    path.write_text("\n".join(["ts_event,action,side,price,size,order_id,symbol", *rows]))
    said = str(Market.day(path, symbol="TEST").report())
    assert "skipped records of other symbols ('TSET'): 1" in said
    day = Market.day(orders().assign(symbol=symbols), symbol="TEST")
    assert day.agreements[0].skipped == {"rows of other symbols ('TSET')": 1}
    day = Market.day(QUEUE.assign(symbol=symbols * 2), symbol="TEST", trades=SALE)
    assert day.agreements[0].skipped == {"updates of other symbols ('TSET')": 2}


@pytest.mark.parametrize("latency_ms", [0, 2])
def test_a_saved_log_starts_at_its_first_price(tmp_path, latency_ms):
    day = Market.day(orders(), latency_ms=latency_ms)
    day.backtest(lambda _s: None).day.save(tmp_path / "day.log")
    first, again = (
        day.strategy(),
        Market.day(tmp_path / "day.log", latency_ms=latency_ms).strategy(),
    )
    assert (again.time_ns, again.bid, again.ask) == (first.time_ns, first.bid, first.ask)
    assert again.bid == 10_000
    later = Market.day(tmp_path / "day.log", at="10:00:05").strategy()
    assert later.time_ns == START.value + 5 * 10**9


@pytest.fixture
def saved_log(tmp_path):
    day = lobster(tmp_path, BOOK + END)
    day.play(lambda client: (client.sleep(3), client.enter("TEST", "BUY", 10, "100.10")))
    day.save(tmp_path / "day.log")
    return tmp_path / "day.log"


def test_the_guest_of_a_saved_log_can_sell_short(saved_log):
    for market in (Market.open(saved_log, at="09:30:10"), Market.day(saved_log, at="09:30:10")):
        assert market.book("TEST").asks[0].qty == 90
        assert market.client().enter("TEST", "SELL", 50, "100").wait(timeout=1).name == "FILLED"


@pytest.mark.parametrize(
    "words",
    [
        "at 09:30:10 show book {}",
        "report trades --symbol {} --store tables",
        "report book --symbol {}",
    ],
)
def test_commands_accept_only_the_own_symbol_of_a_saved_log(saved_log, words):
    def run(symbol):
        command = [Path(sys.executable).with_name("oms"), *words.format(symbol).split()]
        return subprocess.run(
            [*command, "--file", saved_log],
            cwd=saved_log.parent,
            capture_output=True,
            text=True,
            check=False,
        )

    own, other = run("TEST"), run("AAPL")
    assert (own.returncode, "100.1" in own.stdout) == (0, True), own.stderr
    assert (other.returncode, other.stdout, "AAPL" in other.stderr) == (1, "", True)


def test_a_title_above_a_lobster_file_is_ignored(tmp_path):
    day = lobster(tmp_path, "Report,,,,,\nExported,2024-01-02,,,,\n,,,,,\n" + BOOK + END)
    until(day, 1)
    assert day.best == (1_000_000, 1_001_000)


@pytest.mark.parametrize(
    ("frame", "old", "new", "said"),
    [
        (QUEUE, "bid", "b\0id", r"line 2, column side is 'b\x00id'"),
        (QUEUE.drop(columns="side"), "", "", "these columns are missing: side"),
        (orders(), "new", "add", "line 2, column type is 'add', not one of new, reduce"),
    ],
)
def test_a_damaged_table_names_the_cause(tmp_path, frame, old, new, said):
    (tmp_path / "day.csv").write_text(frame.to_csv(index=False).replace(old, new, 1))
    assert said in refusal(tmp_path / "day.csv", trades=None if "type" in frame else SALE)
