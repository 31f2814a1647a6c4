"""`oms report export` copies prepared logs to a real PostgreSQL server (docs/postgresql.md)."""

import copy
import os
import random
import re
import signal
import sqlite3
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import UTC, date, datetime
from decimal import Decimal
from pathlib import Path
from tempfile import mkdtemp

import pytest

from oms._core.engine import Engine
from oms.bounds import EVENT_BYTES
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import EventKind, Phase, Side
from oms.messages.event_records import unpack_event
from oms.venue.history import binary_copy
from oms.venue.history.postgres import connection, corrections, source, target
from oms.venue.history.postgres.connection import Connection
from oms.venue.history.postgres.copying import copy_batch
from oms.venue.history.postgres.errors import Unavailable
from oms.venue.history.store import FILE, Store
from tests.properties.test_history_gaps import log_without, store_random_log, update
from tests.support import postgres
from tests.support.exported import (
    assert_equals_reports,
    export,
    exported_fills,
    oms,
    report,
    stored,
)
from tests.support.page_examples import DOCS
from tests.support.postgres import query
from tests.support.seeds import seed_of_this_run
from tests.unit.venue.history.days_by_hand import BUY, MEMBERS, SELL, DaysByHand

pytestmark = pytest.mark.integration
GOLDEN = Path(__file__).parents[1] / "golden"
ACCOUNTS = (*MEMBERS, "FEE")
REVERSALS = "SELECT account, time, amount, balance FROM quorate.cash_rows WHERE line < 0 ORDER BY 1"
REVERSED = """
SELECT account, max(time), -sum(amount), 0 FROM quorate.cash_movements
WHERE log_index < (SELECT log_index FROM quorate.gaps)
GROUP BY 1 HAVING sum(amount) <> 0 ORDER BY 1
"""


@pytest.fixture(scope="module")
def server():
    if postgres.programs() is None:
        pytest.skip(postgres.MISSING)
    with postgres.running_server() as running:
        yield running


@pytest.fixture(autouse=True)
def small_pages(monkeypatch):
    monkeypatch.setattr(corrections, "PAGE_ROWS", 1)


@pytest.fixture
def dsn(server):
    query(server.dsn("postgres"), "DROP SCHEMA IF EXISTS quorate CASCADE")
    return server.dsn("postgres")


class Log(DaysByHand):
    def __init__(self, folder):
        super().__init__("2026-03-02 14:00:00", maker="-1", taker="3")
        self.folder = folder

    def trade(self, quantity, name=""):
        self.order("NRTH", BUY, quantity, "10.00", name=name)
        self.order("STH", SELL, quantity, "10.00")

    def deposit(self, amount, key=0):
        self.say(ac.DepositCash(*self._sign(1), 1, amount * 10_000, key))

    def restored(self, history):
        """The log of a venue that is restored from a backup of this moment."""
        log = copy.deepcopy(self)
        log.at(f"2026-03-02 15:{history}:00")
        log.say(c.Restore(history, history * 1_000, 0))
        log._seqs.clear()
        for session_id in range(1, 5):
            log.say(c.Login(session_id, 2, session_id))
        log._sign = lambda number: (number, 2, *DaysByHand._sign(log, number)[2:])
        return log

    def store(self, *gap):
        """Build a new reporting database, and return the options that select it."""
        folder = Path(mkdtemp(dir=self.folder))
        with closing(Store(folder / FILE)) as store:
            update(store, log_without(self.entries, *gap))
        return "--store", folder


@pytest.fixture
def log(tmp_path):
    made = Log(tmp_path)
    made.trade(1)
    return made


def assert_exported(dsn, log, *options):
    place = log.store()
    printed = export(dsn, *place, *options)
    assert_equals_reports(dsn, ACCOUNTS, *place)
    return printed


def quantities(dsn, view):
    return [n for (n,) in query(dsn, f"SELECT DISTINCT quantity FROM quorate.{view} ORDER BY 1")]


PAYMENTS = """
SELECT what, symbol, quantity::int, position::int, per_share::text, amount::text
FROM quorate.cash_movements WHERE account = 'NRTH' AND symbol IS NOT NULL ORDER BY log_index, line
"""


@pytest.mark.parametrize("is_migrated", [False, True])
def test_dividends_and_a_delisting_in_a_new_schema_and_in_that_of_0_35(dsn, log, is_migrated):
    if is_migrated:
        export(dsn, *log.store())
        query(dsn, "DROP SCHEMA IF EXISTS newer CASCADE; ALTER SCHEMA quorate RENAME TO newer")
        query(dsn, "CREATE SCHEMA quorate;" + (GOLDEN / "postgres_schema_1.sql").read_text())
        query(
            dsn,
            """
            INSERT INTO quorate.progress SELECT 1, log_index, lineage FROM newer.progress;
            INSERT INTO quorate.fill_rows SELECT * FROM newer.fill_rows;
            ALTER TABLE newer.cash_rows DROP symbol CASCADE, DROP quantity, DROP position,
              DROP per_share;
            INSERT INTO quorate.cash_rows SELECT * FROM newer.cash_rows;
            CREATE VIEW quorate.own AS SELECT amount FROM quorate.cash_movements;
            """,
        )
    log.set_phase(Phase.HALTED)
    log.administer(
        (ac.PayDividend, 1, 1_234_567, 1), (ac.PayDividend, 1, 1, 2), (ac.Delist, 1, 0, 3)
    )
    assert_exported(dsn, log)
    assert query(dsn, PAYMENTS) == [
        ("DIVIDEND", "ALDER", 0, 10_001, "1.234567", "12346.9045"),
        ("DIVIDEND", "ALDER", 0, 10_001, "0.000001", "0.0100"),
        ("DELISTING", "ALDER", -10_001, 0, "0.000000", "0.0000"),
    ]
    assert query(dsn, "SELECT count(per_share) FROM quorate.lost_cash_movements") == [(0,)]
    if is_migrated:
        assert (Decimal("12346.9045"),) in query(dsn, "SELECT amount FROM quorate.own")
        query(dsn, "UPDATE quorate.progress SET schema_version = 1")  # This is the rollback.
        assert_exported(dsn, log)
    assert query(dsn, "SELECT schema_version FROM quorate.progress") == [(2,)]


def test_a_bust_a_split_and_a_deposit_between_days(dsn, log, monkeypatch):
    monkeypatch.setattr(source, "BATCH_ROWS", 1)
    log.trade(7)
    assert "copied 4 fills, 0 busts and 4 other cash movements" in assert_exported(dsn, log)
    log.bust(1)
    log.set_phase(Phase.HALTED)
    log.split(2, 3)
    log.end_day()
    log.deposit(-5, key=77)
    assert "copied 0 fills, 1 bust" in export(dsn, *log.store())
    assert query(dsn, "SELECT amount FROM quorate.cash_rows WHERE trading_date IS NULL") == [(-5,)]
    log.start_day(20260304, "2026-03-04 00:00:00")
    log.order("NRTH", BUY, 2, "15.00")
    log.order("STH", SELL, 2, "15.00")
    assert "copied 2 fills" in assert_exported(dsn, log)
    assert query(dsn, "SELECT 1 FROM quorate.cash_rows WHERE what = 'SPLIT'")
    assert "copied 0 fills, 0 busts and 0 other" in export(dsn, *log.store())


@pytest.mark.parametrize("terms", [{}, {"display_qty": 100}])
def test_a_fill_has_the_ids_of_its_time(dsn, log, terms):
    ref = log.order("EAST", BUY, 200, "10.00", name="FIRST", **terms)
    log.order("STH", SELL, 2, "10.00")
    (before,) = exported_fills("--account", "EAST", *log.store())
    log.replace("EAST", ref, 300, "10.01")
    log.order("STH", SELL, 3, "10.01")
    unchanged, after = exported_fills("--account", "EAST", *log.store())
    assert unchanged == before
    assert (before["client_order_id"], after["client_order_id"]) == ("FIRST", "")
    export(dsn, *log.store())
    assert stored(dsn, before, "fills WHERE account = 'EAST' ORDER BY event_seq") == [before, after]


def test_client_order_ids_stay_text(dsn, log):
    for name in ("\\N", "a\tb", "\n\\.\n", "'\";--", "%s\r", "é", "a\0b", "\0\0a"):
        log.trade(1, name)
    export(dsn, *log.store())
    names = [
        row["client_order_id"].replace("\0", "\ufffd") for row in report("fills", *log.store())
    ]
    found = query(dsn, "SELECT client_order_id FROM quorate.fills ORDER BY event_seq")
    assert [name for (name,) in found] == names
    assert len(names) == 18


def test_three_exporters_copy_a_random_log_as_the_engine_executed_it(dsn, tmp_path, monkeypatch):
    print(f"QUORATE_SEED={seed_of_this_run()}")
    dice, expected = random.Random(seed_of_this_run()), []
    while len(expected) < 10:
        path, engine, expected = tmp_path / str(dice.random()), Engine(), []
        with closing(Store(path)) as store:
            entries = store_random_log(store, path.name)
            cash = "SELECT log_index, line, amount_e4, balance_e4 FROM cash_moves ORDER BY 1, 2"
            movements = store.db.execute(cash).fetchall()
        for log_index, entry in enumerate(entries, 1):
            engine.apply(log_index, entry)
            data = engine.events()
            for offset in range(0, len(data), EVENT_BYTES):
                if data[offset] == EventKind.ORDER_EXECUTED:
                    e = unpack_event(data, offset)
                    exec_id = f"{e.match_id}-{e.side}"
                    expected.append((e.event_seq, e.order_id, exec_id, e.price * e.qty))
    monkeypatch.setattr(source, "BATCH_ROWS", len(expected) // 10)

    def copy_all(_):
        with closing(Connection(dsn)) as connected:
            while copy_batch(path, connected).has_more:
                pass

    with ThreadPoolExecutor() as pool:
        list(pool.map(copy_all, range(3)))
    fills = "SELECT event_seq, order_id, exec_id, value * 10000 FROM quorate.fills ORDER BY 1"
    assert query(dsn, fills) == expected
    cash = cash.replace("_e4", " * 10000").replace("cash_moves", "quorate.cash_movements")
    assert query(dsn, cash) == movements


def test_the_server_reads_every_amount_and_side(dsn, log):
    export(dsn, *log.store())
    for side in Side:
        assert query(dsn, f"SELECT quorate.exec_id(7, '{side.name}')") == [(f"7-{side.value}",)]
    sizes = [10**power + step for power in range(19) for step in (-1, 0, 1)] + [2**63 - 1]
    rows = [(units, units) for units in (*sizes, *(-size for size in sizes), -(2**63), None)]
    with closing(Connection(dsn)) as connected, connected.transaction() as cursor:
        cursor.execute("CREATE TEMP TABLE amounts (units bigint, amount numeric)")
        with cursor.copy("COPY amounts FROM STDIN BINARY") as copying:
            copying.write(binary_copy.encode(rows, [("bigint", 0, None), ("numeric", 1, None)]))
        assert cursor.execute("SELECT units, amount * 10000 FROM amounts").fetchall() == rows


def test_restores(dsn, log):
    early = log.restored(11)
    log.trade(2)
    late = log.restored(12)
    log.bust(1)
    log.trade(3)
    log.deposit(9)
    export(dsn, *log.store())
    early.trade(4)
    assert "--after-restore" in export(dsn, *early.store(), code=1)
    assert quantities(dsn, "fills") == [1, 2, 3]
    assert "the restore lost 4 fills" in assert_exported(dsn, early, "--after-restore")
    assert quantities(dsn, "lost_fills") == [2, 3]
    lost = query(dsn, "SELECT DISTINCT what FROM quorate.lost_cash_movements ORDER BY 1")
    assert lost == [("BUST",), ("DEPOSIT",), ("FEE",)]
    assert "had no effect" in export(dsn, *early.store(), "--after-restore")
    assert "that this venue does not have" in export(dsn, *log.store(), code=1)
    assert_exported(dsn, late, "--after-restore")
    assert quantities(dsn, "lost_fills") == [3, 4]
    # The days up to the restore have expired.
    expired = len(late.entries)
    late.trade(5)
    export(dsn, *late.store(1, expired), "--partial")
    late.trade(6)
    assert_exported(dsn, late)
    assert quantities(dsn, "fills") == [1, 2, 5, 6]


def test_a_restore_that_loses_nothing_may_still_be_a_drill(dsn, log):
    export(dsn, *log.store())
    log.trade(2)
    assert "--after-restore" in export(dsn, *log.restored(11).store(), code=1)
    assert "lost 0 fills" in assert_exported(dsn, log.restored(11), "--after-restore")


def test_a_restore_that_loses_the_start_of_a_day(dsn, log):
    log.end_day()
    log.deposit(5)
    restored = log.restored(11)
    log.start_day(20260303, "2026-03-03 00:00:00")
    export(dsn, *log.store())
    restored.start_day(20260304, "2026-03-04 00:00:00")
    assert_exported(dsn, restored, "--after-restore")


def test_a_restore_within_a_gap_of_the_source(dsn, log):
    restored = log.restored(11)
    log.trade(2)
    export(dsn, *log.store())
    place = restored.store(1, len(restored.entries))
    assert "lost fills are unknown" in export(dsn, *place, "--after-restore", code=1)


def test_a_restore_within_a_gap_of_the_export(dsn, log):
    restored = log.restored(11)
    log.trade(2)
    export(dsn, *log.store(1, len(log.entries)), "--partial")
    assert_exported(dsn, restored, "--after-restore")


@pytest.mark.parametrize("start", ["empty", "before the gap", "within the gap"])
def test_missing_days(dsn, log, start):
    first = len(log.entries) + 1 if start == "before the gap" else 1
    if start != "empty":
        export(dsn, *log.store())
    log.trade(2)
    log.end_day()
    last = len(log.entries)
    log.start_day(20260303, "2026-03-03 00:00:00")
    log.trade(3)
    with_gap = log.store(first, last)
    assert "add --partial" in export(dsn, *with_gap, code=1)
    assert "missing or incomplete" in export(dsn, *with_gap, "--partial")
    log.trade(4)
    whole = log.store()
    export(dsn, *whole)
    assert quantities(dsn, "fills") == ([3, 4] if start == "empty" else [1, 3, 4])
    assert query(dsn, "SELECT to_date FROM quorate.gaps") == [(date(2026, 3, 2),)]
    for account in ACCOUNTS:
        statement = report("statement", "--account", account, *whole)
        closing_rows = [{"sum(amount)": r["balance"]} for r in statement if r["what"] == "CLOSING"]
        movements = f"cash_movements WHERE account = '{account}'"
        assert stored(dsn, ["sum(amount)"], movements) == closing_rows
    assert query(dsn, REVERSALS) == (query(dsn, REVERSED) if start == "within the gap" else [])


def test_a_gap_between_two_days_gets_the_date_of_the_next(dsn, log):
    log.end_day()
    log.deposit(5)
    gap = len(log.entries), len(log.entries)
    export(dsn, *log.store(*gap), "--partial")
    log.start_day(20260303, "2026-03-03 00:00:00")
    place = *log.store(*gap), "--partial"
    export(dsn, *place)
    assert_equals_reports(dsn, ACCOUNTS, *place)


def test_other_logs_change_nothing(dsn, log, tmp_path):
    twin, lagging = copy.deepcopy(log), log.store()
    log.trade(2)
    export(dsn, *log.store())
    assert "PostgreSQL is ahead" in export(dsn, *lagging)
    twin.at("2026-03-02 16:00:00")
    twin.trade(3)
    twin.trade(4)
    assert "another copy of this venue" in export(dsn, *twin.store(), code=1)
    other = DaysByHand("2026-03-02 14:00:00", cluster_id=2).write(tmp_path / "other.log")
    oms("report", "rebuild", "--file", other, "--store", tmp_path)
    assert "contains the venue" in export(dsn, "--store", tmp_path, "--after-restore", code=1)
    assert "No such file" in export(dsn, "--store", tmp_path / "none", code=1)
    assert quantities(dsn, "fills") == [1, 2]


def test_a_hanging_server_does_not_hold_the_reporting_database(dsn, log, monkeypatch):
    place, write = log.store(), target._set_position
    path, stopped = place[1] / FILE, []

    def hang(cursor, *arguments):
        with closing(sqlite3.connect(path, timeout=0)) as db:
            db.execute("PRAGMA journal_mode = DELETE")  # This fails if there is any reader.
        stopped.append(cursor.connection.info.backend_pid)
        os.kill(stopped[0], signal.SIGSTOP)
        write(cursor, *arguments)

    with closing(Connection(dsn)) as connected:
        target.read_position(connected)
        with monkeypatch.context() as patch:
            patch.setattr(target, "_set_position", hang)
            patch.setattr(connection, "STATEMENT_S", 2)
            try:
                while not stopped:  # A busy host can reach the limit earlier.
                    with pytest.raises(Unavailable, match="did not respond"):
                        copy_batch(path, connected)
            finally:
                for pid in stopped:
                    os.kill(pid, signal.SIGCONT)
        assert copy_batch(path, connected).fills == 2
    assert_equals_reports(dsn, ACCOUNTS, *place)


def test_unsuitable_databases(server, dsn, log):
    place = log.store()
    query(dsn, f"CREATE USER modest PASSWORD '{postgres.PASSWORD}'")
    modest = server.dsn("postgres", "modest")
    assert "permission denied" in export(modest, *place, code=1)
    query(dsn, "CREATE SCHEMA quorate AUTHORIZATION modest")
    export(modest, *place)
    query(dsn, "UPDATE quorate.progress SET schema_version = 3")
    assert "has version 3" in export(dsn, *place, "--follow", code=1)
    query(dsn, "ALTER SCHEMA quorate RENAME TO quorate_old")
    assert "copied 2 fills" in export(dsn, *place)
    cyrillic = server.new_database("ENCODING 'KOI8R' TEMPLATE template0")
    assert "encoding KOI8R" in export(cyrillic, *place, code=1)


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("postgresql://postgres@127.0.0.1:PORT/postgres", "authentication failed"),
        ("postgresql://postgres:SECRET@127.0.0.1:PORT/postgres", "contains a password"),
        ("postgresql://postgres@127.0.0.1:PORT/postgres?password=SECRET", "contains a password"),
        ("host=127.0.0.1 port=PORT sslpassword=SECRET", "contains a password"),
        ("", "not valid"),
        ("postgresql://postgres:a@SECRET@127.0.0.1:PORT/postgres", "not valid"),
        ("postgresql://127.0.0.1:SECRET/SECRET@127.0.0.1:PORT/postgres", "not valid"),
        ("postgresql://postgres:%SECRET@127.0.0.1:PORT/postgres", "not valid"),
        ("mysql://postgres:SECRET@127.0.0.1:PORT/postgres", "not valid"),
        ("host=127.0.0.1 port=PORT password=a SECRET", "not valid"),
        ("host=127.0.0.1;port=PORT;password=SECRET", "not valid"),
        ("host=127.0.0.1 port=PORT user=postgres,password=SECRET", "not valid"),
        ("host=127.0.0.1 port=PORT|password=SECRET", "in quotes"),
        ("host=127.0.0.1 port=PORT user= password=SECRET", "not valid"),
        ("host=127.0.0.1 port=PORT dbname=postgresql://postgres:SECRET@127.0.0.1", "not valid"),
        ("postgresql://127.0.0.1:PORT/SECRET@127.0.0.1:PORT/postgres", "not valid"),
    ],
)
def test_no_error_shows_a_password(server, log, words, message, monkeypatch):
    monkeypatch.setenv("PGPASSWORD", "SECRET")
    printed = export(*words.replace("PORT", str(server.port)).split("|"), *log.store(), code=1)
    assert message in printed
    assert "SECRET" not in printed


def test_without_the_driver(dsn, tmp_path, monkeypatch):
    monkeypatch.setitem(sys.modules, "psycopg", None)
    assert "the extra `postgres`" in export(dsn, "--store", tmp_path, code=1)


def test_the_manual(server, dsn, log, tmp_path, monkeypatch):
    page = (DOCS / "postgresql.md").read_text()
    create, grant, chart, lost = re.findall(r"```sql\n(.*?)```", page, re.DOTALL)
    for statement in create.strip().splitlines():
        query(dsn, statement)
    passwords = tmp_path / "pgpass"
    passwords.touch(0o600)
    passwords.write_text(re.search(r"echo '(.*)'", page)[1].replace("localhost", "127.0.0.1"))
    monkeypatch.setenv("PGPASSFILE", str(passwords))
    log.trade(2)
    log.trade(4)
    log.bust(2)
    export(server.dsn("trading", "quorate"), *log.store())
    query(server.dsn("trading", f"postgres:{postgres.PASSWORD}"), grant)
    grafana = server.dsn("trading", "grafana:choose-another-password")
    expanded = "time BETWEEN '2026-03-02T00:00:00Z' AND '2026-03-03T00:00:00Z'"
    rows = query(grafana, chart.replace("$__timeFilter(time)", expanded))
    assert rows == [(datetime(2026, 3, 2, 14, tzinfo=UTC), "ALDER", 50)]
    assert query(grafana, lost) == []
