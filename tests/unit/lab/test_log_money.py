"""The readers of a saved backtest value its fills by its terms, as textbook formulas do."""

import csv
from decimal import Decimal

import pyarrow.parquet as pq
import pytest

from oms.errors import InvalidArgument
from tests.unit.lab.level_days import END, level_day
from tests.unit.lab.saved_days import oms

pytestmark = pytest.mark.filterwarnings("ignore::oms.lab.BacktestWarning")
FEES = {"maker_bps": "-0.2", "taker_bps": "3", "maker_fee": "-0.002", "taker_fee": "0.03"}


def traded_day(bid, ask, **terms):
    """Buy 10 at the ask, and sell 4 at the bid. Then buy 2 passively at the bid."""
    book = [(0, "bid", bid, 4), (0, "ask", ask, 500), (0, *END[1:]), END]
    day = level_day([*book, (10, "bid", 98.0, 1)], [(5, "sell", bid, 2)], **terms)
    s = day.strategy()
    s.step(seconds=1)
    s.buy(None, round(10 / s.lot))
    s.sell(None, round(4 / s.lot))
    s.buy(s.bid, round(2 / s.lot))
    s.step(seconds=9)
    return day


def report(command, log):
    text = oms(f"report {command} --file", log, "--store", log.parent).stdout
    return list(csv.DictReader(text.splitlines()))


def column(rows, name):
    return pytest.approx([float(row[name]) for row in rows], rel=1e-12, abs=1e-11)


def balances(statement):
    return [Decimal(row["balance"]) for row in statement if row["balance"] not in ("", None)]


@pytest.mark.parametrize("inverse", [False, "BTC"])
@pytest.mark.parametrize(
    ("bid", "ask", "lot"),
    [(100.25, 101.0, "1"), (100.5, 101.0, "0.001"), (102.00390625, 102.5, "1")],
)
def test_reports_and_the_account_follow_the_terms(tmp_path, bid, ask, lot, inverse):
    day = traded_day(bid, ask, lot=lot, multiplier=50, inverse=inverse, **FEES)
    day.save(log := tmp_path / "day.log")
    at_bid, at_ask = (-50 / price if inverse else 50 * price for price in (bid, ask))
    values = [abs(10 * at_ask), abs(4 * at_bid), abs(2 * at_bid)]
    fees = [values[0] * 3e-4 + 0.3, values[1] * 3e-4 + 0.12, values[2] * -2e-5 - 0.004]
    run = day.result()
    assert [run.summary.turnover, *run.fills["fee"]] == pytest.approx([sum(values), *fees])
    assert run.report.units.money(run.report.profit) == pytest.approx(run.summary.profit)
    for name in "fills", "orders":
        oms(f"report {name} --account GST --file", log, "--out", out := tmp_path / f"{name}.pq")
        exported = pq.read_table(out, columns=["value", "fee"]).to_pylist()
        for rows in report(f"{name} --account GST", log), exported:
            assert (values, fees) == (column(rows, "value"), column(rows, "fee"))
    assert values == column(report("trades", log), "value")
    assert [sum(values)] == column(report("market", log), "value")

    statement = report("statement --account GST", log)
    amounts = [-10 * at_ask, -fees[0], 4 * at_bid, -fees[1], -2 * at_bid, -fees[2]]
    assert amounts == column([row for row in statement if row["match_id"]], "amount")
    _, opening, *_, closing = balances(statement)  # The second row is the initial deposit.
    assert float(closing - opening) == pytest.approx(sum(amounts), abs=1e-10)
    position = [6 * at_ask + 2 * at_bid, 4 * (at_bid - at_ask), 6 * (at_bid - at_ask)]
    found = [float(statement[-1][name]) for name in ("cost", "realised", "unrealised")]
    assert found == pytest.approx(position)
    oms("report statement --account GST --store", tmp_path, "--out", out := tmp_path / "all.pq")
    assert balances(pq.read_table(out, columns=["balance"]).to_pylist()) == balances(statement)

    words = oms("at 10:00:08 show account GST --file", log).stdout.replace(",", "").split()
    cost, average, *profits = map(float, words[-4:])
    assert [cost, *profits] == found
    mean = 8 / (6 / ask + 2 / bid) if inverse else (6 * ask + 2 * bid) / 8
    assert average == pytest.approx(mean, abs=day.units.price(1))
    assert abs(Decimal(words[words.index("instrument") - 1]) - closing) < Decimal("1e-11")


@pytest.mark.parametrize("terms", [{"multiplier": 50, **FEES}, {"taker_bps": "3.333"}])
def test_a_bust_returns_the_value_and_the_fee(tmp_path, terms):
    day = traded_day(102.00390625, 102.5, lot=1, **terms)
    day.admin("bust", "1")
    day.save(log := tmp_path / "day.log")
    run, statement = day.result(), report("statement --account GST", log)
    _, opening, *_, closing = balances(statement)  # The second row is the initial deposit.
    assert float(closing - opening) == pytest.approx(run.equity()["cash"][-1], abs=1e-10)
    assert closing == sum(Decimal(row["amount"] or 0) for row in statement)
    assert list(run.fills["fee"]) == column(report("fills --account GST", log)[1:], "fee")
    assert float(statement[-1]["cost"]) == -2 * 102.00390625 * terms.get("multiplier", 1)


def test_money_that_cannot_be_valued_is_not_shown(tmp_path):
    day = traded_day(100.25, 101.0, multiplier=50)
    day.save(log := tmp_path / "day.log")
    other = day.config.accounts[0].firm
    with pytest.raises(InvalidArgument, match="only to the strategy's account"):
        report(f"statement --account {other}", log)
    for words in other, "GST --json":
        with pytest.raises(InvalidArgument, match="cannot value the account"):
            oms(f"at 10:00:08 show account {words} --file", log)
    assert "without the terms" in oms("at 10:00:08 show risk --file", log).stderr
