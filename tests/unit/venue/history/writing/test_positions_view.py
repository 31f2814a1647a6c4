"""The view `positions` returns what the table did, and a fill writes only its own positions."""

import gzip
import itertools
import random
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from oms.bounds import PRICE_MAX
from oms.venue.history.checks import damaged
from oms.venue.history.store import FILE, LAYOUT, Store, layout_of
from oms.venue.history.writing.following import follow, open_projector, open_store
from tests.support.seeds import seed_of_this_run
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand, told
from tests.unit.venue.history.two_days import two_days

CLUSTER_ID = f"{1:016x}"
MOST = (1 << 63) - 1
USERS_OBJECTS = """
CREATE INDEX by_instrument ON positions (instrument_id);
CREATE VIEW my_profits AS SELECT * FROM positions WHERE unrealised_e4 <> '0';
"""


@pytest.fixture
def released(tmp_path):
    """The database that release 0.36.0 made of `two_days`, with a user's index and view."""
    path = tmp_path / FILE
    path.write_bytes(gzip.decompress(Path("tests/golden/tables_v5.sqlite.gz").read_bytes()))
    with closing(sqlite3.connect(path)) as db:
        db.executescript(USERS_OBJECTS)
    return path


def update(store, days):
    follow(open_projector(store, CLUSTER_ID, days.read), days.read, lambda _: None)


def test_a_migrated_and_a_new_database_return_the_released_rows(released, tmp_path):
    with closing(sqlite3.connect(released)) as reader:  # It stays open during the migration.
        expected = told(reader)
        with closing(open_store(released)) as store:
            assert told(store.db) == told(reader) == expected
            assert not damaged(store.db)
    assert layout_of(released) == LAYOUT
    with closing(Store(tmp_path / "new")) as store:
        update(store, two_days())
        assert told(store.db)["positions"] == expected["positions"]


def test_a_migrated_database_and_a_users_view_follow_new_prices(released, tmp_path):
    days = two_days()
    days.order("NRTH", SELL, 1, "10.37", instrument_id=1)
    days.order("STH", BUY, 1_000, "10.37", instrument_id=1)
    with closing(open_store(released)) as store, closing(Store(tmp_path / "new")) as new:
        before = told(store.db)["positions"]
        update(store, days)
        update(new, days)
        expected = told(new.db)["positions"]
        assert told(store.db)["positions"] == expected != before
        mine = sorted(store.db.execute("SELECT * FROM my_profits"), key=repr)
        assert mine == [row for row in expected if row[-1]]
        assert not damaged(store.db)


def test_the_unrealized_profit_is_exact_up_to_the_largest_amount(tmp_path):
    print(f"seed {seed_of_this_run()}")
    rng = random.Random(seed_of_this_run())
    costs = [0, 1, -1, MOST, -MOST, *(rng.randint(-MOST, MOST) for _ in range(5))]
    profits = [0, MOST, -MOST, 2 * MOST, *(rng.randint(-MOST, MOST) for _ in range(5))]
    with closing(Store(tmp_path / FILE)) as store:
        for price, unit in itertools.product((0, 1, 3, 251_007, PRICE_MAX), (1, 10_000)):
            store.db.execute("REPLACE INTO mark_rows VALUES (1, ?, ?)", (unit, price))
            for cost, profit, step in itertools.product(costs, profits, (-1, 0, 1)):
                quantity = (cost + profit) // max(price, 1) + step
                quantity = max(-(MOST // unit), min(MOST // unit, quantity))
                row = quantity * unit, cost
                store.db.execute("REPLACE INTO position_rows VALUES (0, 1, 1, 0, ?, ?, 0, 0)", row)
                (found,) = store.db.execute("SELECT unrealised_e4 FROM positions").fetchone()
                expected = max(-MOST, min(MOST, quantity * price - cost)) if price else 0
                assert (found, type(found)) == (expected, int), (price, unit, quantity, cost)


def test_a_trade_writes_two_positions_and_one_price(tmp_path):
    days = DaysByHand("2026-03-02 10:00:00")
    with closing(Store(tmp_path / FILE)) as store:
        projector = open_projector(store, CLUSTER_ID, days.read)
        follow(projector, days.read, lambda _: None)
        store.db.executescript("""
            CREATE TEMP TABLE written (account_id, instrument_id);
            CREATE TEMP TRIGGER positions_written AFTER INSERT ON position_rows BEGIN
              INSERT INTO written VALUES (new.account_id, new.instrument_id); END;
            CREATE TEMP TRIGGER prices_written AFTER INSERT ON mark_rows BEGIN
              INSERT INTO written VALUES (0, new.instrument_id); END;
        """)
        bystander = "SELECT unrealised_e4 FROM positions WHERE account_id = 3 AND instrument_id = 1"
        (before,) = store.db.execute(bystander).fetchone()
        days.order("NRTH", SELL, 100, "10.50")
        days.order("STH", BUY, 100, "10.50")
        follow(projector, days.read, lambda _: None)
        assert sorted(store.db.execute("SELECT * FROM written")) == [(0, 1), (1, 1), (2, 1)]
        assert store.db.execute(bystander).fetchone() == (before + 10_000 * 5_000,)
