"""A database that release 0.39.0 has written gets what it lacks from the log, or refuses."""

import itertools
import sqlite3
from contextlib import closing

import pytest

from oms.messages.enums import TimeInForce
from oms.venue.history import store as store_module
from oms.venue.history.checks import damaged
from oms.venue.history.store import FILE, Store, is_older
from oms.venue.history.writing.completion import Completion
from oms.venue.history.writing.following import open_store
from oms.venue.history.writing.older_rows import awaits_replay
from tests.properties.test_history_gaps import log_without, update
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand
from tests.unit.venue.history.reading.test_reports import picked, refused, rows, said

CLUSTER_ID = f"{1:016x}"
MONDAY, TUESDAY = "2026-03-02", "2026-03-03"


def as_release_39(db):
    for table in store_module._ADDED_TABLES:
        db.execute(f"DROP TABLE {table}")
        db.execute("DELETE FROM sums WHERE name = ?", (table,))
    db.execute(f"DROP INDEX {store_module._ADDED_INDEX}")
    db.commit()


@pytest.fixture
def days():
    days = DaysByHand(f"{MONDAY} 14:00:00")
    ref = days.order("NRTH", SELL, 500, "10.00", name="MONDAY", time_in_force=TimeInForce.GTC)
    days.order("STH", BUY, 10, "10.00")
    days.end_day()
    days.start_day(20260303, TUESDAY)
    days.cancel("NRTH", ref)
    return days


@pytest.fixture
def folder(days, tmp_path):
    folder = tmp_path / "tables"
    said("rebuild", "--file", days.write(tmp_path / "tables.raw"), "--store", folder)
    with closing(sqlite3.connect(folder / FILE)) as db:
        as_release_39(db)
    return folder


def test_a_report_completes_the_database_from_the_log(days, folder):
    found = rows(folder, days, "orders", "--date", MONDAY, "--account", "NRTH")
    assert picked(found, "status", "open", "capacity") == [("PARTIALLY_FILLED", "490", "AGENCY")]
    assert not list(folder.glob("*.completing*"))


def test_without_the_log_only_the_days_that_lack_a_state_are_refused(folder):
    assert f"day {MONDAY} is missing" in refused("orders", "--date", MONDAY, "--store", folder)
    assert "is missing" in refused("order", "--symbol", "ALDER", "--store", folder)
    assert ",CANCELED," in said("orders", "--date", TUESDAY, "--store", folder)
    assert ",MONDAY," in said("fills", "--date", MONDAY, "--store", folder)
    assert "no " not in said("check", "--store", folder)


def test_the_replay_continues_in_pieces_while_the_venue_trades(days, folder):
    path = folder / FILE
    with closing(Completion(path, CLUSTER_ID, days.read)) as completion:
        for piece in itertools.count():
            with closing(open_store(path)) as store:
                if not awaits_replay(store.db):
                    assert store.progress().log_index == len(days.entries)
                    assert not damaged(store.db)
                    break
                if piece == 2:
                    days.order("STH", BUY, 1, "9.00")
                    update(store, days.read)
            assert completion.advance(lambda: True) == ""
    assert piece > 2
    assert ",PARTIALLY_FILLED," in said("orders", "--date", MONDAY, "--store", folder)


@pytest.mark.parametrize("obstacle", ["no node has the log", "such as mine"])
def test_the_database_stays_if_replacing_it_would_lose_something(days, folder, obstacle):
    path, entries = folder / FILE, days.read
    with closing(open_store(path)) as store:
        if "mine" in obstacle:
            store.db.execute("CREATE VIEW mine AS SELECT * FROM trades")
        else:
            entries = log_without(days.entries, 1, len(days.entries) - 2)
        assert obstacle in Completion(path, CLUSTER_ID, entries).advance()
        assert (store.is_replaced, awaits_replay(store.db)) == (False, False)
    assert not list(folder.glob("*.completing*"))
    assert "is missing" in refused("orders", "--date", MONDAY, "--store", folder)


def test_rows_that_are_written_after_a_rollback_are_noticed(days, tmp_path):
    path = tmp_path / FILE
    with closing(Store(path)) as store:
        update(store, days.read)
        assert not is_older(path)
        store.add("UPDATE recorded SET event_seq = event_seq - 1", [()])
    assert is_older(path)
    with closing(open_store(path)) as store:
        assert (is_older(path), awaits_replay(store.db)) == (False, True)
