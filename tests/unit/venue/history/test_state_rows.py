"""The engine's state fits any limit on a row, and a database of release 0.38.0 is migrated."""

import gzip
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from oms.venue.history import state_rows
from oms.venue.history.checks import damaged
from oms.venue.history.engine_state import stored_engine
from oms.venue.history.state_rows import PART_BYTES_MAX, read_state, write_state
from oms.venue.history.store import FILE, LAYOUT, Store, layout_of
from oms.venue.history.writing import following, state_migration
from oms.venue.history.writing.bridging import bridge
from tests.unit.venue.history.days_by_hand import BUY, SELL, told
from tests.unit.venue.history.two_days import two_days
from tests.unit.venue.history.writing.test_positions_view import CLUSTER_ID, update

SMALL_PART, ROW_LIMIT = 1_000, 2_000


@pytest.fixture
def small_parts(monkeypatch):
    monkeypatch.setattr(state_rows, "PART_BYTES_MAX", SMALL_PART)


@pytest.fixture
def released(tmp_path):
    """The database that release 0.38.0 made of `two_days`."""
    path = tmp_path / FILE
    path.write_bytes(gzip.decompress(Path("tests/golden/tables_v6.sqlite.gz").read_bytes()))
    return path


def structure(db):
    """Only some builds of SQLite create the table `sqlite_stat4`."""
    objects = db.execute("SELECT name, sql FROM sqlite_schema WHERE name <> 'sqlite_stat4'")
    return sorted(objects), sorted(db.execute("SELECT * FROM sqlite_stat1"), key=repr)


def test_a_snapshot_of_any_size_replaces_the_previous_one(tmp_path):
    sizes = (1, PART_BYTES_MAX, 2 * PART_BYTES_MAX + 1, PART_BYTES_MAX + 1, PART_BYTES_MAX - 1)
    with closing(Store(tmp_path / FILE)) as store:
        assert read_state(store.db, "state_rows") is None
        for log_index, size in enumerate(sizes, 1):
            snapshot = bytes((at + log_index) % 251 for at in range(size))
            write_state(store.db, log_index, snapshot)
            assert read_state(store.db, "state_rows") == (log_index, snapshot)


@pytest.mark.usefixtures("small_parts")
def test_a_state_above_the_limit_on_a_row_is_stored(tmp_path):
    days = two_days()
    with closing(Store(tmp_path / FILE)) as store, closing(Store(tmp_path / "gap")) as bridged:
        projector = following.open_projector(store, CLUSTER_ID, days.read)
        for one in (store, bridged):
            one.db.setlimit(sqlite3.SQLITE_LIMIT_LENGTH, ROW_LIMIT)
        following.follow(projector, days.read, lambda _: None)
        bridge(bridged, projector.engine, CLUSTER_ID)
        expected = projector.engine.snapshot()
        assert len(expected) > ROW_LIMIT
        assert stored_engine(store.db).snapshot() == expected
        assert stored_engine(bridged.db).snapshot() == expected


@pytest.mark.usefixtures("small_parts")
def test_a_migrated_database_equals_a_new_one_and_continues(released, tmp_path):
    with closing(sqlite3.connect(released)) as older:  # It stays open during the migration.
        before, state = told(older), older.execute("SELECT log_index, data FROM state").fetchone()
        store = following.open_store(released)
        assert told(older) == before
    days = two_days()
    days.order("NRTH", SELL, 1, "10.37", instrument_id=1)
    days.order("STH", BUY, 1_000, "10.37", instrument_id=1)
    with closing(store), closing(Store(tmp_path / "new")) as new:
        assert layout_of(released) == LAYOUT
        assert structure(store.db) == structure(new.db)
        assert read_state(store.db, "state_rows") == state
        longest = store.db.execute("SELECT max(length(data)) FROM state_rows").fetchone()
        assert longest == (SMALL_PART,)
        update(store, days)
        update(new, days)
        assert told(store.db)["executions"] == told(new.db)["executions"] != before["executions"]
        assert not damaged(store.db)


def test_a_failed_migration_changes_nothing(released, monkeypatch):
    with closing(sqlite3.connect(released)) as db:
        before = list(db.iterdump())
    monkeypatch.setattr(state_migration, "_STATISTICS", "SELECT no_such_function()")
    with pytest.raises(sqlite3.OperationalError, match="no_such_function"):
        following.open_store(released)
    with closing(sqlite3.connect(released)) as db:
        assert list(db.iterdump()) == before
    assert layout_of(released) == 6
