"""Rejected requests appear under no foreign name, in new databases and in those of 0.34.3."""

import gzip
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from oms.venue.history import checks
from oms.venue.history.reading import reports
from oms.venue.history.store import FILE, Store
from oms.venue.history.writing.following import open_store
from tests.properties.test_history_gaps import update
from tests.unit.venue.history.days_by_hand import told
from tests.unit.venue.history.disputed_day import LATE, STH, disputed_day

ALL_DAYS = reports.Selection(1, reports.LAST_DAY)


@pytest.fixture
def released(tmp_path: Path) -> Path:
    path = tmp_path / FILE
    path.write_bytes(gzip.decompress(Path("tests/golden/tables_v4.sqlite.gz").read_bytes()))
    return path


@pytest.fixture(params=["new", "migrated"])
def db(request, released: Path, tmp_path: Path):
    is_new = request.param == "new"
    with closing(Store(tmp_path / "new") if is_new else open_store(released)) as store:
        if is_new:
            update(store, disputed_day().read)
        yield store.db


def column(db, report, name: str, wanted=ALL_DAYS, **filters) -> list:
    place = list(report.columns).index(name)
    return [row[place] for row in reports.rows(db, report, wanted._replace(**filters))]


@pytest.mark.parametrize("name", ["FOREIGN", "MALFORMED", "PERMITTED", "REVOKED"])
def test_only_auditors_see_an_order_for_a_foreign_account(db, name: str) -> None:
    ticket, is_own = reports.order_selection(name), name == "PERMITTED"
    assert name in column(db, reports.ORDERS, "client_order_id")
    assert column(db, reports.TICKET, "what", ticket) == ["REJECTED"]
    for filters in ({}, {"account_id": STH}, {"instrument_id": 1}):
        shown = column(db, reports.ORDERS, "client_order_id", readable=(STH,), **filters)
        assert (name in shown) == is_own
    assert bool(column(db, reports.TICKET, "what", ticket, readable=(STH,))) == is_own


def test_a_later_account_does_not_inherit_a_rejected_command(db) -> None:
    described = column(db, reports.ADMIN, "description")
    assert "deposit cash: account 5, amount 1" in described
    assert "deposit cash: account LATE, amount 2" in described
    assert column(db, reports.ADMIN, "account").count("LATE") == 2
    for filters in ({"account_id": LATE}, {"readable": (LATE,)}):
        assert column(db, reports.ADMIN, "result", **filters) == ["APPLIED", "APPLIED"]


def test_the_summaries_cover_all_days(db) -> None:
    assert column(db, reports.MARKET, "volume") == [100_000, 0, 100_000, 0, 20_000, 0]
    assert column(db, reports.ORDERS, "client_order_id", from_date=20260304) == ["OVERNIGHT", ""]


def test_a_released_database_keeps_every_row(released: Path) -> None:
    with closing(sqlite3.connect(released)) as older:
        before = told(older)
    with closing(open_store(released)) as store:
        assert told(store.db) == before
        assert checks.damaged(store.db) == []
        assert [name for name in checks.CHECKS if checks.faults(store.db, name, 1)] == []


def test_a_migration_does_not_hide_an_altered_row(released: Path) -> None:
    with closing(sqlite3.connect(released, isolation_level=None)) as older:
        older.execute("UPDATE balances SET cash_e4 = 1")
    with closing(open_store(released)) as store:
        assert checks.damaged(store.db) == ["balances"]
