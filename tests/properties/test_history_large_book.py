"""Orders that outlive their transactions have the same rows as orders that are written once."""

import sqlite3
from contextlib import closing

import pytest

from oms.errors import StorageError
from oms.venue.history import checks
from oms.venue.history.store import Store
from oms.venue.history.writing.following import open_projector
from tests.properties import test_history_gaps as gaps
from tests.properties.client_flow import ClientFlow
from tests.properties.test_history_fast_path import project
from tests.support.seeds import seed_of_this_run

VIEWS = ("orders", "order_events", "executions", "trades", "movements", "positions")


def large_book(seed, orders):
    flow = ClientFlow(seed)
    flow.rest(orders)
    for change in (flow.disturb, flow.split_shares, flow.next_day, flow.disturb, flow.next_day):
        flow.trade(orders // 10)
        change()
    return flow


def write_at_once(store, entries):
    """Use the general path and one transaction, so that only a day's end writes an order again."""
    read = gaps.log_without(entries)
    projector = open_projector(store, f"{1:016x}", read, has_fast_path=False)
    for entry in read(1):
        projector.apply(*entry)
    projector.commit(is_whole=True)


@pytest.mark.parametrize("orders", [400, pytest.param(20_000, marks=pytest.mark.slow)])
def test_a_large_book_survives_restarts_splits_busts_and_a_gap(orders, tmp_path):
    seed = seed_of_this_run()
    print(f"QUORATE_SEED={seed}")
    entries = large_book(seed, orders).entries
    project(tmp_path / "often", entries, seed, has_fast_path=True, restart_share=10 / len(entries))
    with closing(Store(tmp_path / "once")) as once, closing(Store(tmp_path / "often")) as often:
        write_at_once(once, entries)
        (ended,) = once.db.execute(
            "SELECT count(*) FROM orders WHERE status = 'EXPIRED'"
        ).fetchone()
        assert ended > orders // 5
        for view in VIEWS:
            found, expected = (
                set(one.db.execute(f"SELECT * FROM {view}")) for one in (often, once)
            )
            assert found == expected, view
        assert [check for check in checks.CHECKS if checks.faults(often.db, check, 1)] == []
        with closing(Store(tmp_path / "gap")) as store:
            gaps.compare(once, store, entries, orders // 2, orders + orders // 20)


def test_a_failed_commit_is_not_repeated_with_missing_rows(tmp_path):
    flow = ClientFlow("failure")
    flow.rest(100)
    with closing(Store(tmp_path / "failed")) as store:
        projector = open_projector(store, "1", flow.read)
        for entry in flow.read(1):
            projector.apply(*entry)
        store.db.execute(
            "CREATE TEMP TRIGGER fault BEFORE INSERT ON progress"
            " BEGIN SELECT RAISE(FAIL, 'planted'); END"
        )
        with pytest.raises(sqlite3.IntegrityError, match="planted"):
            projector.commit()
        store.db.execute("DROP TRIGGER fault")
        with pytest.raises(StorageError):
            projector.commit()
        assert store.progress() is None
