"""`oms report book`: what stood in a book at equal steps of a day."""

import csv
import json

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.client import PriceUnits
from oms.config import SettingsError
from oms.lab import Market
from tests.support.page_examples import shown_command

FIRST_DAY = "2026-01-05"


def told(log, *words):
    command = ["report", "book", "--file", str(log), "--symbol", *words]
    done = CliRunner().invoke(app, command, catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return done.stdout


@pytest.fixture(scope="module")
def log(tmp_path_factory):
    """Bids from 9:30:02 on, an ask from 9:30:04 to 9:30:06; a day ends, another begins."""
    market = Market()
    client = market.client()
    market.sleep(1.5)
    for price in ("107.5", "107.4", "107.3"):
        client.enter("ALDER", "BUY", 10, price).outcome()
    market.sleep(2)
    ask = client.enter("ALDER", "SELL", 7, "108.00")
    ask.outcome()
    market.sleep(2)
    client.cancel(ask)
    market.sleep(1)
    market.admin("day", "end")
    market.sleep(5)
    market.admin("day", "start")
    market.sleep(5)
    client = market.client()
    client.enter("ALDER", "BUY", 1, "99").outcome()
    market.sleep(1.2)
    client.enter("OAK", "BUY", 1, "99").outcome()
    path = tmp_path_factory.mktemp("book") / "day.log"
    market.save(path)
    return path


def test_a_day_that_is_over(log):
    rows = list(
        csv.DictReader(told(log, "ALDER", "--levels", "2", "--date", FIRST_DAY).splitlines())
    )
    assert [row["time"][14:19] for row in rows] == ["30:02", "30:03", "30:04", "30:05", "30:06"]
    assert {row["bid"] for row in rows} == {"107.5"}
    assert {(row["bid_depth"], row["bid_2"], row["bid_quantity_2"]) for row in rows} == {
        ("20", "107.4", "10")
    }
    assert [row["spread"] for row in rows] == ["", "", "0.5", "0.5", ""]
    assert [row["ask_depth"] for row in rows] == ["", "", "7", "7", ""]


def test_the_last_day_in_each_form(log, tmp_path):
    (row,) = map(json.loads, told(log, "ALDER", "--format", "json").splitlines())
    assert (row["bid"], row["ask"], row["bid_quantity_1"], row["bid_10"]) == ("99", None, "1", None)
    table = told(log, "ALDER", "--every", "500ms", "--format", "table")
    assert table.split()[:3] == ["time", "bid", "bid_depth"]
    assert table.count("99") == 2
    assert told(log, "ALDER", "--out", str(tmp_path / "a.csv")) == ""
    assert (tmp_path / "a.csv").read_text().startswith("time,bid,ask,spread,bid_depth,ask_depth,")
    assert told(log, "BIRCH", "--levels", "1").splitlines()[1:] == []


def test_quantities_with_decimals(tmp_path):
    market = Market()
    market.admin("phase", "ELM", "HALTED")
    market.admin("instrument", "scales", "ELM", 2)
    market.admin("phase", "ELM", "CONTINUOUS")
    client = market.client()
    client.enter("ELM", "BUY", "3", PriceUnits(2_001)).outcome()
    market.sleep(2)
    client.enter("ELM", "BUY", "3", PriceUnits(2_001)).outcome()
    market.save(tmp_path / "day.log")
    row = told(tmp_path / "day.log", "ELM", "--levels", "1").splitlines()[1]
    assert row.split(",")[1:] == ["20.01", "", "", "3", "", "20.01", "3", "", ""]


@pytest.mark.parametrize(
    ("words", "why"),
    [
        (["ALDR"], "did you mean ALDER"),
        (["ALDER", "--every", "1"], "is not a valid interval"),
        (["ALDER", "--every", "0s"], "is not a valid interval"),
        (["ALDER", "--date", "2020-01-01"], "has no trading day 2020-01-01"),
        (["ALDER", "--format", "xlsx"], "not a supported format"),
    ],
)
def test_what_is_not_there(log, words, why):
    with pytest.raises(SettingsError, match=why):
        told(log, *words)


def test_the_example_of_the_manual(tmp_path):
    market = Market()
    client = market.client()
    for bid, ask, qty in (("107.94", "107.99", 300), ("107.96", "107.98", 200)):
        client.enter("ALDER", "BUY", qty, bid).outcome()
        client.enter("ALDER", "SELL", qty + 50, ask).outcome()
        market.sleep(5.5)
    client.enter("OAK", "BUY", 1, "99").outcome()  # The report ends with the last log entry.
    market.save(tmp_path / "day.log")
    arguments, shown = shown_command("docs/reports.md", "Order book report")
    done = CliRunner().invoke(app, [*arguments, "--file", str(tmp_path / "day.log")])
    assert done.output == shown
