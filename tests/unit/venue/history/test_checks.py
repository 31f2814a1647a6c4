"""Wrong rows are found by the check that they violate: each error is planted, and removed
afterwards.
"""

import contextlib
import io
import math
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from unittest import mock

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.config import SettingsError
from oms.runtime.process_log import Log
from oms.venue.history import damage_mark
from oms.venue.history.checks import CHECKS, damaged, faults
from oms.venue.history.daily_check import GRACE_S, PERIOD_S, RETRY_S, DailyCheck
from oms.venue.history.store import Store, into, summed, write_rows
from oms.venue.history.writing.following import follow, open_projector
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand

ISSUED = "the accounts hold exactly the cash and shares that were issued"
OPENING = "each day's opening balances equal the previous day's closing balances"
CLOSING = "each day's opening balances plus its movements equal its closing balances"
BALANCE = "each balance equals the previous balance plus the movement"
OPPOSITE = "the debits and credits of each trade and transfer are equal"
SIDES = "each trade has two equal and opposite sides"
FILLED = "each order's fills add up to its filled quantity, value and fees"
TICKET = "each order's history has its entry, fills and cancels exactly once"


@pytest.fixture(scope="module")
def store(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Store]:
    """Two days; on each NRTH buys, and both sides pay fees."""
    days = DaysByHand("2026-03-02 14:00:00", maker="0.1", taker="0.3")
    days.order("NRTH", BUY, 10_000_000, "10.00")  # is refused
    for seller in ("STH", "EAST"):
        days.order("NRTH", BUY, 10, "10.00")
        days.order(seller, SELL, 10, "10.00")
        if seller == "STH":
            days.end_day()
            days.start_day(20260303, "2026-03-03 00:00:00")
    made = Store(tmp_path_factory.mktemp("tables") / "history.sqlite")
    follow(open_projector(made, "1", days.read), days.read, lambda _: None)
    yield made
    made.close()


def broken(store: Store) -> list[str]:
    return [rule for rule in CHECKS if faults(store.db, rule, 1)]


def planted(store: Store, fault: str) -> list[str]:
    """Plant an error; returns the checks that fail."""
    store.db.execute("BEGIN")
    try:
        assert store.db.execute(fault).rowcount
        return broken(store)
    finally:
        store.db.execute("ROLLBACK")


def test_what_the_log_says_breaks_no_rule(store: Store) -> None:
    assert broken(store) == []


@pytest.mark.parametrize(
    ("table", "key", "which", "rule"),
    [
        ("fill_rows", "event_seq", "day > 1", SIDES),
        ("fill_rows", "event_seq", "day > 1", FILLED),
        ("fill_rows", "event_seq", "day > 1", CLOSING),
        ("move_rows", "line", "currency_id", CLOSING),
        ("move_rows", "line", "instrument_id", BALANCE),
        ("event_rows", "event_seq", "1", TICKET),
    ],
)
def test_a_row_that_is_written_twice(
    store: Store, table: str, key: str, which: str, rule: str
) -> None:
    columns = [row[1] for row in store.db.execute(f"PRAGMA table_info({table})")]
    values = ", ".join(f"{name} + 1000" if name == key else name for name in columns)
    fault = f"INSERT INTO {table} SELECT {values} FROM {table} WHERE {which} LIMIT 1"
    assert rule in planted(store, fault)


@pytest.mark.parametrize(
    ("rule", "fault"),
    [
        (FILLED, "fill_rows SET fee_e4 = 40 - fee_e4"),  # each has the other side's
        (CLOSING, "fill_rows SET fee_account_id = 1"),
        (OPENING, "balances SET opening_e4 = 0 WHERE account_id = 1 AND trading_date = 0"),
        (OPENING, "balances SET cash_e4 = cash_e4 + 1 WHERE account_id = 3 AND trading_date > 0"),
        (OPENING, "position_rows SET opening_e4 = 0 WHERE account_id = 2 AND trading_date = 0"),
        (OPENING, "position_rows SET quantity_e4 = 0 WHERE account_id = 3 AND trading_date > 0"),
        (ISSUED, "balances SET cash_e4 = cash_e4 + 1 WHERE account_id = 1 AND trading_date = 0"),
        (ISSUED, "position_rows SET quantity_e4 = 0 WHERE account_id = 1 AND trading_date = 0"),
        (ISSUED, "issued SET issued_e4 = issued_e4 + 1 WHERE currency_id = 1"),
        (ISSUED, "issued SET issued_e4 = 0 WHERE instrument_id = 2"),
        (CLOSING, "move_rows SET amount_e4 = 1 WHERE currency_id AND account_id = 1"),
        (BALANCE, "fill_rows SET cash_e4 = cash_e4 + 1"),
        (OPPOSITE, "fill_rows SET quantity_e4 = 1 WHERE pair > 0"),
        (SIDES, "fill_rows SET match_id = match_id + 1000 WHERE pair > 0"),
        (TICKET, "order_rows SET canceled_e4 = 1"),
        (FILLED, "order_rows SET fee_e4 = 0"),
    ],
)
def test_a_figure_that_is_changed(store: Store, rule: str, fault: str) -> None:
    assert rule in planted(store, f"UPDATE {fault}")


def orders_whose_events_differ(db: sqlite3.Connection) -> list[str]:
    """Add up the view `order_events`, which the check itself does not read."""
    found = []
    for first_seq, order_id, *totals in db.execute(
        "SELECT first_seq, order_id, filled_e4, canceled_e4 FROM order_rows JOIN kinds USING (kind)"
    ).fetchall():
        query = "SELECT what, quantity_e4 FROM order_events WHERE first_seq = ?"
        events = db.execute(query, (first_seq,)).fetchall()
        entries = sum(what in {"ACCEPTED", "REJECTED"} for what, _ in events)
        filled = sum(quantity for what, quantity in events if what == "EXECUTED")
        canceled = sum(quantity for what, quantity in events if what in {"CANCELED", "REJECTED"})
        if [entries, filled, canceled] != [1, *totals]:
            found.append(f"order {order_id}")
    return sorted(found)


@pytest.mark.parametrize("table", ["order_rows", "fill_rows", "event_rows", "kinds"])
def test_the_history_of_orders_is_checked_as_the_view_shows_it(store: Store, table: str) -> None:
    columns = [row[1] for row in store.db.execute(f"PRAGMA table_info({table})")]
    changes = [f"DELETE FROM {table}"] + [
        f"UPDATE OR IGNORE {table} SET {name} = {value}"
        for name in columns
        for value in (("'EXECUTED'", "'CANCELED'", "'ACCEPTED'") if name == "what" else (0, 1, 999))
        if name != "standing"
    ]
    failures = 0
    for change in changes:
        store.db.execute("BEGIN")
        try:
            store.db.execute(change)
            found = faults(store.db, TICKET, 99)
            assert sorted(found) == orders_whose_events_differ(store.db), change
            failures += bool(found)
        finally:
            store.db.execute("ROLLBACK")
    assert failures


def test_each_cell_counts(store: Store) -> None:
    """A changed value is found in each column of each table."""
    store.add(
        "INSERT INTO process_log VALUES (?, ?, ?, ?, ?, ?, ?)", [("n1", "f", 1, 2, "", "", "")]
    )
    store.add("INSERT OR IGNORE INTO logins VALUES (?, ?, ?, ?, ?)", [(1, 99, 2, None, "7")])
    unused = {"gaps": 4, "gap_orders": 4, "foreign_orders": 1, "overnight_rows": 4}
    unused["migrations"] = 4
    write_rows(store.db, into("asker_rows", 2), [(1, 1)])
    store.add(into("rejected_change_rows", 6), [(1, 1, "", 1, 1, 1)])
    for table, width in unused.items():
        store.add(into(table, width), [(1,) * width])
    store.add(into("former_party_rows", 4), [(1, 1, 1, "")])
    store.add(into("isins", 3), [(1, 1, "")])
    store.add("REPLACE INTO former_order_rows SELECT *, 9 FROM order_rows LIMIT 1", [()])
    write_rows(store.db, into("former_id_rows", 4), [(1, 1, 1, "")])
    with closing(sqlite3.connect(store.path, isolation_level=None)) as db:
        db.execute("PRAGMA ignore_check_constraints = ON")
        assert damaged(db) == []
        for table in summed(db):
            columns = db.execute(f"PRAGMA table_info({table})").fetchall()
            row = db.execute(f"SELECT * FROM {table}").fetchall()[-1]
            which = " AND ".join(f"{name} IS ?" for _, name, *_ in columns)
            for (_, name, kind, *_), value in zip(columns, row, strict=True):
                other = {"INTEGER": 7_000_001, "TEXT": "other", "BLOB": b"other"}[kind]
                assert value != other
                db.execute("BEGIN")
                changed = db.execute(f"UPDATE {table} SET {name} = ? WHERE {which}", (other, *row))
                assert (changed.rowcount, damaged(db)) == (1, [table]), name
                db.execute("ROLLBACK")


@pytest.mark.parametrize("table", ["order_rows", "fill_rows", "balances"])
def test_a_damaged_table_is_named(store: Store, tmp_path: Path, table: str) -> None:
    """One byte of its first page is changed."""
    path = tmp_path / "history.sqlite"
    store.db.execute("VACUUM INTO ?", (str(path),))
    find = "SELECT rootpage FROM sqlite_schema WHERE name = ?"
    with closing(sqlite3.connect(path)) as db:
        (page,), (size,) = (
            db.execute(find, (table,)).fetchone(), db.execute("PRAGMA page_size").fetchone(),
        )  # fmt: skip
    with path.open("r+b") as file:
        file.seek((page - 1) * size + 3)
        file.write(b"\xff")
    done = CliRunner().invoke(app, ["report", "check", "--store", str(tmp_path)])
    assert done.exit_code == 1
    assert done.stdout.startswith(f"no   every table is intact: {table}\n")
    for report in ("orders", "fills", "statement"):
        with contextlib.suppress(SettingsError):
            command = ["report", report, "--account", "NRTH", "--store", str(tmp_path)]
            CliRunner().invoke(app, command, catch_exceptions=False)


def test_the_daily_check_is_overdue_while_it_fails_or_does_not_end(store, tmp_path):
    path, now_s = tmp_path / "history.sqlite", 0.0
    store.db.execute("VACUUM INTO ?", (str(path),))
    check = DailyCheck(path, Log("history", io.StringIO()), lambda: now_s)
    check.work_until(math.inf)
    now_s = PERIOD_S + GRACE_S - 1
    assert not check.is_overdue
    now_s += 1
    check.work_until(now_s)  # A pause that is over allows only one step.
    assert check.is_overdue
    check.work_until(math.inf)
    assert not check.is_overdue
    now_s += PERIOD_S
    with mock.patch("sqlite3.connect", side_effect=PermissionError):
        for expected in (False, True):
            check.work_until(math.inf)
            assert check.is_overdue == expected
            now_s += RETRY_S
    check.work_until(math.inf)
    assert not check.is_overdue


def test_the_daily_check_stops_reports_until_the_database_is_intact(store, tmp_path):
    path, lines, now_s = tmp_path / "history.sqlite", io.StringIO(), 0.0
    store.db.execute("VACUUM INTO ?", (str(path),))
    check = DailyCheck(path, Log("history", lines), lambda: now_s)

    def change(amount):
        with closing(sqlite3.connect(path)) as db, db:
            db.execute("UPDATE progress SET time_ns = time_ns + ?", (amount,))

    def report():
        return CliRunner().invoke(app, ["report", "fills", "--store", str(tmp_path)])

    check.work_until(math.inf)
    assert (lines.getvalue(), report().exit_code) == ("", 0)
    change(1)
    now_s = PERIOD_S - 1
    check.work_until(math.inf)
    assert not damage_mark.exists(path)
    now_s = PERIOD_S
    check.work_until(now_s)  # A pause that is over allows only one step.
    assert not damage_mark.exists(path)
    check.work_until(math.inf)
    assert '"table":"progress"' in lines.getvalue()
    assert "oms report rebuild" in str(report().exception)
    change(-1)
    DailyCheck(path, Log("history", lines)).work_until(math.inf)
    assert report().exit_code == 0
