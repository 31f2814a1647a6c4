"""Closing prices without trades, and the statements and fees of all members."""

import csv
import stat
from decimal import Decimal

import pytest

from oms.lab import Market
from tests.unit.venue.history.reading.test_reports import refused, said

MONDAY, WEDNESDAY = "2026-01-05", "2026-01-07"


@pytest.fixture
def market():
    return Market(config={
        "participants": ["P1", "P2", "../VENUE"],
        "instruments": [
            {"symbol": "WEIN", "reference_price": "48.60"},
            {"symbol": "BIER", "reference_price": "10.00"},
        ],
        "accounts": [
            {"firm": "A1", "participant": "P1", "cash": "100000", "all_shares": 1000},
            {"firm": "A2", "participant": "P2", "cash": "100000", "all_shares": 1000},
            {"firm": "FEES", "participant": "../VENUE", "cash": "1000"},
        ],
        "users": [
            {"name": f"U{n}", "participant": f"P{n}", "password": "SECRET", "accounts": [f"A{n}"]}
            for n in (1, 2)
        ],
    })  # fmt: skip


def trade(market, price):
    market.client("U1").enter("WEIN", "SELL", 100, price).outcome()
    market.client("U2").enter("WEIN", "BUY", 100, price).wait()


def next_day(market, *overnight):
    market.admin("day", "end")
    market.sleep(86_400)
    for command in overnight:
        market.admin(*command.split())
    market.admin("day", "start")
    market.admin("phase", "all", "CONTINUOUS")


def source(market, folder, store="store"):
    market.save(folder / "venue.log")
    return "--file", folder / "venue.log", "--store", folder / store


def closes(market, folder, date, store="store"):
    text = said("market", "--date", date, *source(market, folder, store))
    rows = csv.DictReader(text.splitlines())
    return {row["symbol"]: f"{row['close']} {row['close_source']}".strip() for row in rows}


def test_every_listed_instrument_has_a_close_that_never_changes(market, tmp_path):
    trade(market, "49.00")
    trade(market, "50.00")
    days = [
        ((), {"WEIN": "50 TRADE", "BIER": "10 REFERENCE"}),
        (("bust 2",), {"WEIN": "49 PREVIOUS_CLOSE", "BIER": "10 REFERENCE"}),
        (
            ("split WEIN 3:1 --key 1", "split WEIN 3:1 --key 1", "dividend BIER 0.35005 --key 2"),
            {"WEIN": "16.3333 PREVIOUS_CLOSE", "BIER": "9.6499 REFERENCE"},
        ),
        (
            ("dividend WEIN 0.30 --key 3", "instrument price BIER 12", "instrument add NEU"),
            {"WEIN": "16.0333 PREVIOUS_CLOSE", "BIER": "12 OPERATOR", "NEU": ""},
        ),
        (
            ("delist BIER --price 12 --key 4", "instrument set NEU --reference-price 5"),
            {"WEIN": "16.0333 PREVIOUS_CLOSE", "BIER": "12 OPERATOR", "NEU": "5 REFERENCE"},
        ),
        (
            ("instrument scales NEU 2", "split NEU 3:1"),
            {"WEIN": "16.0333 PREVIOUS_CLOSE", "NEU": "1.66 REFERENCE"},
        ),
    ]
    for number, (overnight, expected) in enumerate(days):
        if number:
            next_day(market, *overnight)
        assert closes(market, tmp_path, f"2026-01-{5 + number:02}") == expected
        for one in market._venue.engine.directory().instruments:
            close = expected.get(one.symbol.strip("\0 "))
            price = Decimal(one.last_price or one.reference_price).scaleb(-one.price_scale)
            assert not close or Decimal(close.split()[0]) == price
    for store in "store", "rebuilt":
        for number, (_, expected) in enumerate(days):
            assert closes(market, tmp_path, f"2026-01-{5 + number:02}", store) == expected


def files_in(folder):
    paths = sorted(path for path in folder.rglob("*") if path.is_file())
    return {str(path.relative_to(folder)): path.read_text() for path in paths}


def test_one_command_writes_all_statements_and_fees(market, tmp_path):
    market.admin("fees", "set", "1", "--to", "FEES", "--maker", "-1", "--taker", "3")
    for account in "A1", "A2":
        market.admin("fees", "give", account, "1")
    trade(market, "50.00")
    trade(market, "49.00")
    market.admin("bust", "2")
    market.admin("day", "end")
    market.sleep(1)
    out = tmp_path / "monday"
    assert said("statement", "--out", out, *source(market, tmp_path)) == f"{out}: 3 statements\n"
    files = files_in(out)
    assert files["fees.csv"].splitlines() == [
        "trading_date,participant,account,currency,fee",
        f"{MONDAY},P1,A1,,-0.5",
        f"{MONDAY},P2,A2,,1.5",
        f"{MONDAY},../VENUE,FEES,,-1",
    ]
    assert files["P2/fees.csv"].splitlines()[1:] == [f"{MONDAY},P2,A2,,1.5"]
    for member, account in ("P1", "A1"), ("P2", "A2"), ("%2E%2E%2FVENUE", "FEES"):
        alone = said("statement", "--account", account, *source(market, tmp_path))
        assert files[f"{member}/statement-{account}.csv"] == alone
    assert len(files) == 7
    assert not any(stat.S_IMODE(path.stat().st_mode) & 0o77 for path in (out, *out.rglob("*")))

    market.sleep(86_400)
    market.admin("day", "start")
    market.admin("phase", "all", "CONTINUOUS")
    market.admin("trader", "add", "LATE", "--cash", "5")
    trade(market, "51.00")
    for store in "store", "rebuilt":
        again = tmp_path / f"again-{store}"
        said("statement", "--date", MONDAY, "--out", again, *source(market, tmp_path, store))
        assert files_in(again) == files


def test_nothing_is_overwritten_and_a_failure_leaves_nothing(market, tmp_path):
    words = "statement", *source(market, tmp_path)
    parent = tmp_path / "reports"
    (parent / "old").mkdir(parents=True)
    assert "already exists" in refused(*words, "--out", parent / "old")
    assert "no statement" in refused(*words, "--date", WEDNESDAY, "--out", parent / "new")
    assert "requires an account" in refused(*words, "--out", parent / "new.csv")
    assert list(parent.rglob("*")) == [parent / "old"]
    said(*words, "--format", "json", "--out", parent / "new")
    assert (parent / "new" / "P1" / "statement-A1.json").read_text().startswith("{")
