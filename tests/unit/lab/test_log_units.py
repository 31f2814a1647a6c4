"""Every reader of a saved backtest shows the prices, sizes and terms of the original data."""

import csv
import json
import sqlite3
from contextlib import closing
from decimal import Decimal

import pyarrow.parquet as pq
import pytest

from oms.errors import InvalidArgument, StorageError
from oms.lab import Market
from tests.unit.lab.saved_days import ETHER, buy, day_of, oms, saved_backtest

# The bid, the ask, their size, and the quantity of ten lots.
BOOKS = pytest.mark.parametrize(
    ("bid", "ask", "size", "qty"),
    [
        (*ETHER, "0.01"),
        ("0.00001234", "0.00001236", "25000001", "10"),
        ("61685.98", "61685.99", "1.25869001", "0.0000001"),
        ("61800.1", "61800.2", "2.507", "0.01"),
        ("102.00390625", "102.01171875", "501", "10"),
        ("95001000", "95002000", "501", "10"),
    ],
)


def rows(command, *more):
    return list(csv.DictReader(oms(f"report {command}", *more).stdout.splitlines()))


def numbers(row, names):
    return [Decimal(row[name]) for name in names.split()]


@BOOKS
def test_a_saved_day_is_the_same_day(tmp_path, bid, ask, size, qty):
    run, log = saved_backtest(tmp_path, bid, ask, size, time_zone="Asia/Tokyo", taker_bps=2)
    Market.open(log).save(log)
    Market.day(log).backtest(lambda _: None).day.save(tmp_path / "again.log")
    for path in log, tmp_path / "again.log":
        again = Market.day(path).backtest(buy)
        assert again.summary.turnover == pytest.approx(float(ask) * float(qty))
        assert (again.day.terms, again.summary.fees) == (run.day.terms, run.summary.fees)
        assert again.fills["time"][0].hour == 19


@BOOKS
def test_reports_have_the_amounts_of_the_data(tmp_path, bid, ask, size, qty):
    _, log = saved_backtest(tmp_path, bid, ask, size)
    bid, ask, size, qty = map(Decimal, (bid, ask, size, qty))
    oms("report check --file", log, "--store", tmp_path)
    store, value = ("--store", tmp_path), ask * qty
    for name, columns, expected in (
        ("fills", "quantity price value", [qty, ask, value]),
        ("trades", "quantity price value", [qty, ask, value]),
        ("orders", "ordered filled price average_price value", [qty, qty, ask, ask, value]),
    ):
        command = f"{name} --account GST"
        found = rows(command, *store)
        found.append(json.loads(oms(f"report {command} --format json", *store).stdout))
        for source in store, ("--file", log):
            oms(f"report {command}", *source, "--out", out := tmp_path / f"{name}{source[0]}.pq")
            found += pq.read_table(out, columns=columns.split()).to_pylist()
        assert [numbers(row, columns) for row in found] == [expected] * 4
    assert numbers(rows("market", *store)[0], "open high volume value") == [ask, ask, qty, value]
    assert numbers(rows("order 3", *store)[0], "price quantity open") == [ask, qty, qty]
    *_, trade, _, position = rows("statement --account GST", *store)
    assert numbers(trade, "amount price position") == [-value, ask, qty]
    assert numbers(position, "cost") == [value]
    book = rows("book --symbol AAPL --file", log)[-1]
    assert numbers(book, "bid_1 spread bid_depth ask_quantity_1") == [
        bid,
        ask - bid,
        size,
        size - qty,
    ]


@BOOKS
def test_why_at_and_charts_have_the_amounts_of_the_data(tmp_path, bid, ask, size, qty):
    _, log = saved_backtest(tmp_path, bid, ask, size)
    assert f"filled {qty} at {Decimal(ask):,f}" in oms("why GUEST 1 --file", log).stdout
    book = oms("at 10:00:00.5 show book AAPL --file", log).stdout.replace(",", "").split()[-5:-1]
    assert list(map(Decimal, book)) == list(map(Decimal, (size, bid, ask, size)))
    cost = (Decimal(ask) * Decimal(qty)).normalize()
    assert f" {cost:,f}" in oms("at 10:00:05 show account GST --file", log).stdout
    Market.open(log).chart(tmp_path / "day.svg")
    assert f">{Decimal(ask):,f}" in (tmp_path / "day.svg").read_text()


def test_a_rejection_is_explained_in_the_units_of_the_data(tmp_path):
    day = day_of(*ETHER, at="10:00:01")
    day.admin("limits", "GST", "--max-order-value", "1")
    client = day.client()
    client.enter("AAPL", "BUY", "0.01", "2681.63", cl_ord_id="BIG")
    client.sleep(1)
    day.save(log := tmp_path / "day.log")
    figures = "value 26.8163, limit 0.10"
    assert figures in oms("why GUEST BIG --file", log).stdout
    assert figures in rows("order BIG --file", log, "--store", tmp_path)[0]["explanation"]


def test_a_stop_price_is_explained_in_the_units_of_the_data(tmp_path):
    day = day_of("102.00390625", "102.01171875", "501", at="10:00:01")
    bid, ask = day.best
    day.trader().oco(1, side=1, qty=1, take_profit=bid, stop_loss=2 * ask)
    day.sleep(1)
    day.save(log := tmp_path / "day.log")
    stop = rows("orders --account GST --file", log, "--store", tmp_path)[-1]
    assert stop["stop_price"] == "204.0234375"
    ticket = rows("order", stop["order_id"], "--store", tmp_path)  # It has both linked orders.
    assert "stop price 204.0234375" in " ".join(row["explanation"] for row in ticket)


def test_commands_that_cannot_convert_the_units_refuse_them(tmp_path):
    _, log = saved_backtest(tmp_path, *ETHER)
    units = "prices in units of 0.01 and quantities in units of 0.001"
    for words in (
        ("report itch --out", tmp_path / "itch"),
        ("report lobster --symbol AAPL --out", tmp_path / "pair"),
        ("report admin --store", tmp_path),
        ("at 10:00:05 show risk",),
    ):
        with pytest.raises(InvalidArgument, match=units):
            oms(*words, "--file", log)
    assert units in oms("at 10:00:05 show risk --json --file", log).stderr


def test_a_database_states_its_units_and_takes_no_others(tmp_path):
    _, log = saved_backtest(tmp_path, *ETHER)
    places = "--file", log, "--store", tmp_path
    rows("fills", *places)
    with closing(sqlite3.connect(tmp_path / "history.sqlite")) as db:
        query = (
            "SELECT price_e4, price_decimals, quantity_e4, quantity_decimals FROM trades, saved_log"
        )
        assert db.execute(query).fetchall() == [(268_163, 2, 100_000, 7)]
    saved_backtest(tmp_path, "268.162", "268.163", "73.077")
    with pytest.raises(StorageError, match="other units"):
        rows("fills", *places)
    oms("report rebuild", *places)
    assert rows("fills", *places)[0]["price"] == "268.163"


@pytest.mark.parametrize(("inverse", "turnover"), [(False, 20 * 50 * 250), ("BTC", 20 * 50 / 250)])
def test_stated_terms_are_saved(tmp_path, inverse, turnover):
    terms = {"tick": "0.25", "lot": 2, "multiplier": 50, "inverse": inverse, "taker_fee": "0.03"}
    run, log = saved_backtest(tmp_path, "249", "250", "500", **terms)
    again = Market.day(log).backtest(buy)
    assert again.terms == run.terms
    assert (again.summary.turnover, again.summary.fees) == pytest.approx((turnover, 0.6))


def test_a_database_follows_a_longer_log_but_not_another_backtest(tmp_path):
    def reported(day):
        day.save(log := tmp_path / "day.log")
        found = rows("fills --account GST --file", log, "--store", tmp_path)
        return [row["quantity"] for row in found]

    day = day_of(*ETHER, at="10:00:01")
    assert reported(day) == []
    assert reported(day.backtest(lambda s: s.buy(s.ask, 10)).day) == ["0.01"]
    oms("report check --store", tmp_path)
    with pytest.raises(StorageError, match="built from a log with other entries"):
        reported(day.backtest(lambda s: s.buy(s.ask, 20)).day)
