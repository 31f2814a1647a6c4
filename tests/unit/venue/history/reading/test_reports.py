"""Reports of logs whose figures are known, as commands print them."""

import csv
import io
import json
import resource
import sqlite3
from pathlib import Path
from typing import Any

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.config import SettingsError
from oms.messages.enums import Phase, TimeInForce
from oms.venue.history.log_files import numbered
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand

NAMES = ("=1+1", "-7", "+A", "@SUM(1)", "00012345678901234567", "1E5", 'a,"b"', "'x", "")


@pytest.fixture
def store(tmp_path: Path) -> Path:
    return tmp_path / "tables"


def said(*words: str | Path) -> str:
    done = CliRunner().invoke(app, ["report", *map(str, words)], catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return done.stdout


def refused(*words: str | Path) -> str:
    with pytest.raises(SettingsError) as refusal:
        CliRunner().invoke(app, ["report", *map(str, words)], catch_exceptions=False)
    return str(refusal.value)


def rows(store: Path, days: DaysByHand, *words: str) -> list[dict[str, Any]]:
    """A report as JSON; every check holds."""
    log = days.write(store.with_suffix(".raw"))
    text = said(*words, "--file", log, "--store", store, "--format", "json")
    assert "no " not in said("check", "--store", store)
    return [json.loads(line) for line in text.splitlines()]


def picked(rows: list[dict[str, Any]], *names: str) -> list[tuple[Any, ...]]:
    return [tuple(row[name] for name in names) for row in rows]


def test_a_replaced_order_is_one_order(store: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    ref = days.order("NRTH", BUY, 19, "10.00")
    days.order("STH", SELL, 15, "10.00")
    days.replace("NRTH", ref, 19, "10.01")
    days.order("STH", SELL, 4, "10.01")
    found = rows(store, days, "orders", "--account", "NRTH")
    assert picked(found, "ordered", "filled", "open", "value", "average_price", "status") == [
        ("19", "19", "0", "190.04", "10.0021", "FILLED")
    ]
    ticket = rows(store, days, "order", found[0]["order_id"])
    assert [row["what"] for row in ticket] == ["ACCEPTED", "EXECUTED", "REPLACED", "EXECUTED"]
    assert ticket == rows(store, days, "order", "1")  # by its first number, too


def test_a_refused_order_is_found_by_what_its_client_calls_it(store: Path) -> None:
    """It has no order_id. An id that is a number may also be another order's order_id."""
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 5, "10.00", name="A-7")
    days.order("NRTH", BUY, 5, "0.00", name="A-8")
    days.order("NRTH", BUY, 6, "0.00", name="1")
    (refused_one,) = rows(store, days, "order", "A-8")
    assert (refused_one["what"], refused_one["reason"]) == ("REJECTED", "BAD_PRICE")
    assert [row["what"] for row in rows(store, days, "order", "A-7")] == ["ACCEPTED"]
    assert rows(store, days, "order", "1") == rows(store, days, "order", "A-7")


def test_an_order_lives_on_over_days_and_a_change_of_clocks(store: Path) -> None:
    """Trading days from 17:00 to 17:00 in New York."""
    days = DaysByHand("2026-03-06 14:00:00")
    days.order("STH", SELL, 30, "10.00", time_in_force=TimeInForce.GTC)
    days.at("2026-03-06 21:59:59")
    days.order("NRTH", BUY, 10, "10.00")
    days.end_day()
    days.at("2026-03-08 21:00:00")
    days.start_day(20260309, "2026-03-09 00:00:00")
    days.order("EAST", BUY, 5, "10.00")
    days.at("2026-03-09 20:59:59")
    days.order("EAST", BUY, 7, "10.00")
    days.end_day()
    period = ("--from", "2026-03-06", "--to", "2026-03-09")
    assert picked(rows(store, days, "market", *period), "trading_date", "volume", "value") == [
        ("2026-03-06", "10", "100"), ("2026-03-06", "0", "0"),
        ("2026-03-09", "12", "120"), ("2026-03-09", "0", "0"),
    ]  # fmt: skip
    for date, filled, left in (("2026-03-06", "10", "20"), ("2026-03-09", "22", "8")):
        found = rows(store, days, "orders", "--account", "STH", "--date", date)
        assert picked(found, "filled", "open", "status") == [(filled, left, "PARTIALLY_FILLED")]
    fills = rows(store, days, "fills", "--account", "STH", *period)
    assert picked(fills, "trading_date", "quantity") == [
        ("2026-03-06", "10"), ("2026-03-09", "5"), ("2026-03-09", "7"),
    ]  # fmt: skip
    before, after = (
        rows(store, days, "statement", "--account", "STH", "--date", date)
        for date in ("2026-03-06", "2026-03-09")
    )
    names = ("currency", "balance", "symbol", "position")
    ended = picked([row for row in before if row["what"] in {"CLOSING", "POSITION"}], *names)
    assert ended == picked([row for row in after if row["what"] == "OPENING"], *names)
    assert ended == [
        ("", "1000100", None, None), (None, None, "ALDER", "9990"), (None, None, "MAR1", "10000"),
    ]  # fmt: skip


def test_a_trade_behind_the_day_s_end_is_of_the_next_day(store: Path) -> None:
    """Between two days an operator lets orders trade that are still live."""
    days = DaysByHand("2026-03-02 14:00:00")
    days.set_phase(Phase.PRE_OPEN)
    for firm, side in (("NRTH", BUY), ("STH", SELL)):
        days.order(firm, side, 10, "10.00", time_in_force=TimeInForce.GTC)
    days.end_day()
    days.set_phase(Phase.CONTINUOUS)
    days.start_day(20260303, "2026-03-03 00:00:00")
    for report in ("fills", "trades", "market"):
        found = rows(store, days, report, "--from", "2026-03-01", "--to", "2026-03-31")
        assert {row["trading_date"] for row in found if row.get("trades") != "0"} == {"2026-03-03"}


def test_what_clients_typed_stays_text_and_numbers_stay_numbers(store: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00", maker="-1", taker="3")
    for name in NAMES:
        for firm, side in (("STH", SELL), ("NRTH", BUY)):
            days.order(firm, side, 10, "10.00", name=name, instrument_id=2)
    found = rows(store, days, "fills", "--account", "STH")
    assert picked(found, "client_order_id", "symbol", "fee") == [
        (name, "MAR1", "-0.01") for name in NAMES
    ]
    table = list(csv.DictReader(io.StringIO(said("fills", "--store", store, "--format", "csv"))))
    assert {row["fee"] for row in table} == {"-0.01", "0.03"}
    written = [row["client_order_id"] for row in table if row["account"] == "STH"]
    assert not any(cell.startswith(("=", "+", "-", "@")) for cell in written)
    assert [cell.removeprefix("'") for cell in written] == list(NAMES)


def test_a_part_that_was_filled_and_a_refusal_are_told(store: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00", maker="0.1", taker="0.3")
    ref = days.order("NRTH", BUY, 100, "10.01")
    for _ in range(3):
        days.order("STH", SELL, 10, "10.01")
    days.cancel("NRTH", ref)
    days.order("NRTH", BUY, 5_000_000, "10.00")
    names = ("ordered", "filled", "canceled", "fee", "status", "reason")
    assert picked(rows(store, days, "orders", "--account", "NRTH"), *names) == [
        ("100", "30", "70", "0.0031", "CANCELED", "USER"),
        ("5000000", "0", "5000000", "0", "REJECTED", "QUANTITY_ABOVE_MAX"),
    ]


def test_a_trade_that_is_taken_back_is_marked_and_its_money_returns(store: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00", maker="0.1", taker="0.3")
    days.order("NRTH", BUY, 10, "10.00")
    days.order("STH", SELL, 10, "10.00")
    days.order("STH", SELL, 3, "10.00")
    days.order("NRTH", BUY, 3, "10.00")
    days.bust(1)
    assert picked(rows(store, days, "trades"), "match_id", "busted") == [("1", "BUSTED"), ("2", "")]
    assert picked(rows(store, days, "orders", "--account", "STH"), "filled", "busted") == [
        ("10", "10"), ("3", "0"),
    ]  # fmt: skip
    assert picked(rows(store, days, "market"), "volume", "trades") == [("3", "1"), ("0", "0")]
    statement = rows(store, days, "statement", "--account", "NRTH")
    assert [row["balance"] for row in statement if row["what"] == "CLOSING"] == ["999969.9991"]


def test_a_ticket_has_what_was_taken_back(store: Path) -> None:
    """For a live order, with its open quantity, and for an ended one; also between two days."""
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    days.order("STH", SELL, 4, "10.00")
    days.order("EAST", SELL, 2, "10.00")
    days.bust(1)
    days.end_day()
    days.bust(2)
    for order_id, lines in (
        ("1", "ACCEPTED 10, EXECUTED 6, EXECUTED 4, TRADE_BUSTED 4, CANCELED 0, TRADE_BUSTED 0"),
        ("2", "ACCEPTED 4, EXECUTED 0, TRADE_BUSTED 0"),
        ("3", "ACCEPTED 2, EXECUTED 0, TRADE_BUSTED 0"),
    ):
        ticket = rows(store, days, "order", order_id)
        assert ", ".join(f"{row['what']} {row['open']}" for row in ticket) == lines


def test_an_iceberg_has_what_it_shows_and_others_have_nothing_there(store: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("STH", SELL, 40, "10.00", display_qty=5)
    days.order("NRTH", BUY, 6, "9.00")
    found = rows(store, days, "orders")
    assert picked(found, "ordered", "shown", "stop_price") == [("40", "5", None), ("6", None, None)]


def test_an_order_at_the_market_has_the_prices_of_its_trades(store: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("STH", SELL, 4, "10.00")
    days.order("NRTH", BUY, 6, "")
    days.bust(1)
    ticket = rows(store, days, "order", "2")
    assert picked(ticket, "what", "price") == [
        ("ACCEPTED", None), ("EXECUTED", "10"), ("CANCELED", None), ("TRADE_BUSTED", "10"),
    ]  # fmt: skip


def test_bad_questions_are_answered_by_their_cause(store: Path, tmp_path: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    log = days.write(tmp_path / "log.raw")
    place = ("--file", log, "--store", store)
    assert said("fills", *place, "--format", "table") == ""
    assert said("fills", *place).count("\n") == 1  # what the columns are
    for words, why in (
        (("fills", "--account", "NOBODY"), "there is no account 'NOBODY'"),
        (("fills", "--symbol", "X"), "there is no instrument 'X'"),
        (("fills", "--date", "2026-02-30"), "a date must be a calendar day"),
        (("fills", "--date", "2026-03-02", "--from", "2026-03-01"), "--date cannot be combined"),
        (("fills", "--from", "2026-03-02", "--to", "2026-03-01"), "swap the two dates"),
        (("order", "99"), "there is no order 99"),
        (("orders", "--format", "xml"), "'xml' is not a supported format"),
        (("orders", "--out", log), "already exists"),
        (("orders", "--out", "x", "--format", "table"), "table format cannot be written to a file"),
        (("orders", "--out", "x.xlsx"), "use the extension .csv"),
        (("orders", "--format", "parquet"), "name a file with --out"),
        (("orders", "--out", "x.csv.gz"), "format .gz is not supported"),
        (("statement",), "a statement requires an account"),
    ):
        assert why in refused(*words, *place)
    assert log.read_bytes() == b"".join(days.entries)
    assert "not a valid exported log" in refused("fills", "--file", __file__, "--store", store)
    assert "the file does not exist" in refused("fills", "--store", tmp_path / "elsewhere")
    assert "no venue" in refused("fills", "--data", tmp_path / "elsewhere")
    assert "--file requires a directory" in refused("fills", "--file", log)
    assert not (tmp_path / "elsewhere").exists()


def test_a_file_has_the_form_that_its_name_says(store: Path, tmp_path: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    found = rows(store, days, "orders")
    for name in ("orders.json", "orders.csv", "orders.NDJSON", "of.2026-03-02"):
        assert said("orders", "--store", store, "--out", tmp_path / name) == ""
    for name in ("orders.json", "orders.NDJSON"):
        assert json.loads((tmp_path / name).read_text()) == found[0]
    assert (tmp_path / "of.2026-03-02").read_text() == (tmp_path / "orders.csv").read_text()
    (row,) = csv.DictReader((tmp_path / "orders.csv").read_text().splitlines())
    assert row == {key: value or "" for key, value in found[0].items()}


def test_a_table_is_for_reading(store: Path) -> None:
    """Aligned decimal points, dates only if there are several, no empty columns."""
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    days.order("STH", SELL, 10, "10.00")
    rows(store, days, "fills")
    one_day = said("fills", "--store", store, "--format", "table")
    assert "trading_date" not in one_day
    assert "client_order_id" not in one_day
    days.end_day()
    days.start_day(20260303, "2026-03-03 00:00:00")
    days.order("NRTH", BUY, 10, "10.05")
    days.order("STH", SELL, 10, "10.05")
    rows(store, days, "fills")
    table = said("fills", "--store", store, "--from", "2026-03-01", "--format", "table")
    assert [line.split()[:1] + line.split()[6:7] for line in table.splitlines()[2:]] == [
        ["2026-03-02", "10.00"], ["2026-03-02", "10.00"],
        ["2026-03-03", "10.05"], ["2026-03-03", "10.05"],
    ]  # fmt: skip


def test_tables_of_another_past_are_refused_and_made_anew(store: Path, tmp_path: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    restored = DaysByHand("2026-03-02 14:00:00")
    restored.order("EAST", BUY, 10, "10.00")
    other = DaysByHand("2026-03-02 14:00:00", cluster_id=2)
    said("fills", "--file", days.write(tmp_path / "1"), "--store", store)
    for nth, (log, why) in enumerate(
        ((restored, "a different entry"), (other, "belongs to the venue")), 2
    ):
        path = log.write(tmp_path / str(nth))
        assert why in refused("orders", "--file", path, "--store", store)
        said("rebuild", "--file", path, "--store", store)
        assert "NRTH" not in said("orders", "--file", path, "--store", store)
        said("rebuild", "--file", tmp_path / "1", "--store", store)


def test_a_damaged_file_is_named_and_made_anew(store: Path, tmp_path: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    log = days.write(tmp_path / "log")
    said("orders", "--file", log, "--store", store)
    (store / "history.sqlite").write_bytes(b"no database at all" * 1_000)
    assert "oms report rebuild" in refused("orders", "--file", log, "--store", store)
    said("rebuild", "--file", log, "--store", store)
    assert "NRTH" in said("orders", "--store", store)


def test_a_full_disk_is_named_and_loses_nothing(store: Path, tmp_path: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    log = days.write(tmp_path / "log")
    said("orders", "--file", log, "--store", store)
    days.order("NRTH", BUY, 10, "10.00")
    place = ("--file", days.write(log), "--store", store)
    before = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (40_000, before[1]))
    try:
        assert "free space" in refused("orders", *place)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, before)
    assert said("orders", *place).count(",NRTH,") == 1
    assert "cannot write the reporting database" in refused("orders", "--file", log, "--store", log)


def test_a_rule_that_is_broken_is_named_with_its_place(store: Path) -> None:
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    rows(store, days, "orders")
    with sqlite3.connect(store / "history.sqlite") as tables:
        tables.execute("UPDATE balances SET opening_e4 = 1 WHERE account_id = 1")
    tables.close()
    done = CliRunner().invoke(app, ["report", "check", "--store", str(store)])
    assert done.exit_code == 1
    rule = "each day's opening balances equal the previous day's closing balances"
    assert f"no   {rule}: NRTH, cash, the last day\n" in done.stdout


def test_without_a_date_it_is_the_last_trading_day(store: Path) -> None:
    """Even if nothing was traded on it: the day before is not reported again."""
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    days.order("STH", SELL, 10, "10.00")
    assert len(rows(store, days, "fills")) == 2
    days.end_day()
    assert len(rows(store, days, "fills")) == 2
    days.start_day(20260303, "2026-03-03 00:00:00")
    days.order("NRTH", BUY, 7, "10.00")
    for _ in range(2):
        assert rows(store, days, "fills") == []
        assert picked(rows(store, days, "orders"), "ordered") == [("7",)]
        days.end_day()


def test_a_file_of_the_log_says_where_its_entries_stand(store: Path) -> None:
    """The file leaves out the log's internal entries, but they count for the log index."""
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    last = len(days.entries)
    plain = picked(rows(store, days, "order", "1"), "log_index")
    assert plain == [(str(last),)]
    days.entries = [numbered(7 * at, entry) for at, entry in enumerate(days.entries, 1)]
    said("rebuild", "--file", days.write(store / "log"), "--store", store)
    assert picked(rows(store, days, "order", "1"), "log_index") == [(str(7 * last),)]
