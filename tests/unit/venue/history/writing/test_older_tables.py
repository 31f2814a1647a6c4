"""A release's tables are converted without the log: every query has the same answer, and new
entries can be added.
"""

import gzip
import itertools
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.messages.order import OrderState
from oms.venue.history.store import FILE, LAYOUT, Store, layout_of
from oms.venue.history.writing.following import Keeper, open_store
from oms.venue.history.writing.order_rows import LOAD, load
from tests.unit.venue.history.days_by_hand import told
from tests.unit.venue.history.two_days import two_days

CLUSTER_ID = f"{1:016x}"
AS_LAYOUT_2 = """
ALTER TABLE orders DROP COLUMN standing;
ALTER TABLE order_events DROP COLUMN explanation;
PRAGMA user_version = 2;
"""
TOLD = {  # of an order, by layout
    2: ("first_seq", "status", "traded", "value", "fee", "event_seq"),
    3: OrderState.__struct_fields__,
}


@pytest.fixture(params=[2, 3])
def older(tmp_path: Path, request: pytest.FixtureRequest) -> Path:
    path = tmp_path / FILE
    path.write_bytes(gzip.decompress(Path("tests/golden/tables_v3.sqlite.gz").read_bytes()))
    if request.param == 2:
        with closing(sqlite3.connect(path)) as db:
            db.executescript(AS_LAYOUT_2)
    return path


def standings(store: Store, names: tuple[str, ...]) -> list[list[object]]:
    orders = [load(*row).order for row in store.db.execute(f"{LOAD} ORDER BY o.first_seq")]
    return [[getattr(order, name) for name in names] for order in orders]


def without_standing(rows: list[tuple[object, ...]]) -> list[tuple[object, ...]]:
    return [row[:25] for row in rows]


def test_every_answer_stays(older: Path) -> None:
    with closing(sqlite3.connect(older)) as db:
        before = told(db)
    with closing(open_store(older)) as store:
        after = told(store.db)
    before["orders"], after["orders"] = (
        without_standing(found["orders"]) for found in (before, after)
    )
    if len(before["order_events"][0]) < len(after["order_events"][0]):
        after["order_events"] = [row[:-1] for row in after["order_events"]]
    assert after == before
    assert not list(older.parent.glob("*.anew*"))


def test_a_report_brings_them_up_without_a_log(older: Path) -> None:
    command = ["report", "order", "3", "--store", str(older.parent)]
    done = CliRunner().invoke(app, command, catch_exceptions=False)
    assert done.stdout.count("\n") == 7, done.output
    assert layout_of(older) == LAYOUT


def test_tables_go_on_without_the_log_that_they_were_made_of(older: Path, tmp_path: Path) -> None:
    names = TOLD[layout_of(older)]
    days = two_days()
    last = len(days.entries)
    days.cancel("EAST", days.order("EAST", 66, 1, "9.00"))
    days.bust(3)
    days.end_day()

    def read(from_index: int) -> Iterator[tuple[int, bytes]]:
        assert from_index >= last
        yield from days.read(from_index)

    for path, entries in ((older, read), (tmp_path / "anew.sqlite", days.read)):
        with closing(Keeper(path, CLUSTER_ID, entries)) as keeper:
            while keeper.turn(itertools.count().__next__) is None:
                pass
    with closing(Store(older)) as store, closing(Store(tmp_path / "anew.sqlite")) as anew:
        assert standings(store, names) == standings(anew, names)
        found, expected = told(store.db), told(anew.db)
        for name in ("executions", "trades", "movements", "holdings", "bars"):
            assert found[name] == expected[name]
