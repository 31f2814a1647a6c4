"""Rows that are written in wide statements keep the checksums right and commit all or nothing."""

import sqlite3
from contextlib import closing

import pytest

from oms.venue.history.checks import damaged
from oms.venue.history.store import ROWS_PER_STATEMENT, Progress, Store, into
from oms.venue.history.writing.order_rows import ENTRY

FIRST, SECOND = (Progress("1", index, index, "", 0, 0, "") for index in (1, 2))
REPLACE_ENTRY = into("entries", 3)


@pytest.fixture
def store(tmp_path):
    with closing(Store(tmp_path / "history.sqlite")) as opened:
        yield opened


def entries(count, time_ns=0):
    return [(number, number, time_ns) for number in range(count)]


def stored(store):
    return store.db.execute("SELECT * FROM entries").fetchall()


@pytest.mark.parametrize("count", [0, 1, ROWS_PER_STATEMENT, 2 * ROWS_PER_STATEMENT + 1])
def test_new_and_replaced_rows_are_in_the_checksum(store, count):
    store.commit(None, FIRST, [(ENTRY, entries(count))])
    assert (stored(store), damaged(store.db)) == (entries(count), [])
    store.commit(FIRST, SECOND, [(REPLACE_ENTRY, entries(count + 1, 5))])
    assert (stored(store), damaged(store.db)) == (entries(count + 1, 5), [])


def test_a_changed_value_is_found_even_after_its_row_was_replaced(store):
    store.commit(None, FIRST, [(ENTRY, entries(ROWS_PER_STATEMENT))])
    with closing(sqlite3.connect(store.path)) as other, other:
        other.execute("UPDATE entries SET time_ns = 9 WHERE event_seq = 3")
    store.commit(FIRST, SECOND, [(REPLACE_ENTRY, entries(ROWS_PER_STATEMENT, 5))])
    assert damaged(store.db) == ["entries"]


def test_a_statement_that_fails_halfway_leaves_nothing(store):
    rows = entries(2 * ROWS_PER_STATEMENT)
    rows[-3] = rows[0]
    with pytest.raises(sqlite3.IntegrityError):
        store.commit(None, FIRST, [(ENTRY, rows)])
    assert (stored(store), store.progress(), damaged(store.db)) == ([], None, [])
