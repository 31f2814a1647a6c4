"""The number of SQLite's steps for a page depends on the page, and not on the database's size."""

import itertools
import sqlite3
from contextlib import closing

import pytest

from oms.venue.history.reading.pages import Page
from oms.venue.history.reading.positions import BLOCK_BITS
from oms.venue.history.reading.reports import REPORTS
from perf.report_workload import SELECTIONS, build, page_starts

ROWS = 20
# A search by symbol sorts a block of events, so even the small database has a full block.
SMALL, LARGE = 10_000, 40_000
STEPS_PER_CALL = 10


@pytest.fixture(scope="module")
def databases(tmp_path_factory):
    folder = tmp_path_factory.mktemp("pages")
    for fills in (SMALL, LARGE):
        build(folder / str(fills), fills, rare_trades=ROWS)
    with (
        closing(sqlite3.connect(folder / str(SMALL))) as small,
        closing(sqlite3.connect(folder / str(LARGE))) as large,
    ):
        assert small.execute("SELECT event_seq FROM progress").fetchone()[0] > 1 << BLOCK_BITS
        assert large.execute("SELECT count(*) FROM executions").fetchone() == (LARGE,)
        yield small, large


def most_steps(db, report, wanted) -> int:
    counts = []

    def count() -> None:
        counts[-1] += STEPS_PER_CALL

    for after in page_starts(db, report, wanted, ROWS).values():
        counts.append(0)
        db.set_progress_handler(count, STEPS_PER_CALL)
        list(Page(db, report, wanted, after, ROWS))
        db.set_progress_handler(None, 0)
    return max(counts)


@pytest.mark.parametrize("name", REPORTS)
def test_a_page_of_a_larger_database_takes_hardly_more_steps(databases, name: str) -> None:
    for label, wanted in SELECTIONS[name].items():
        small, large = (most_steps(db, REPORTS[name], wanted) for db in databases)
        print(label, small, large)
        assert large <= 1.5 * small + 200, label


def test_searches_pass_from_block_to_block(databases) -> None:
    _, db = databases
    for name, label, query in (
        ("fills", "busy symbol", "executions WHERE instrument_id = 1"),
        ("orders", "busy symbol", "orders WHERE instrument_id = 1"),
        ("order", "many fills", "order_events WHERE order_id = 1"),
        (
            "order", "reused client order ID",
            "orders JOIN order_events USING (first_seq) WHERE client_order_id = 'AGAIN'",
        ),
    ):  # fmt: skip
        rows, after = [], ()
        while after is not None:
            page = Page(db, REPORTS[name], SELECTIONS[name][label], after, 97)
            rows += page
            after = page.next
        assert (len(rows),) == db.execute(f"SELECT count(*) FROM {query}").fetchone()
        assert len(set(rows)) == len(rows) > 97


@pytest.mark.parametrize(
    "join",
    [
        "executions AS a JOIN executions AS b USING (match_id) WHERE a.side <> b.side",
        "trades JOIN executions USING (match_id)",
    ],
)
def test_a_join_on_the_match_id_is_linear_without_an_automatic_index(databases, join) -> None:
    """From 3.47 on, SQLite builds no automatic index on a column that leads another index."""
    db, _ = databases
    calls = itertools.count()
    db.execute("PRAGMA automatic_index = OFF")
    db.set_progress_handler(lambda: next(calls) > 200, SMALL)  # It allows 200 steps for a fill.
    try:
        assert db.execute(f"SELECT count(*) FROM {join}").fetchone() == (SMALL,)
    finally:
        db.set_progress_handler(None, 0)
        db.execute("PRAGMA automatic_index = ON")


@pytest.mark.parametrize("column", ["match_id", "first_seq"])
def test_no_partial_index_hides_a_key_of_the_fills_from_a_newer_sqlite(databases, column) -> None:
    db, _ = databases
    hiding = """
    SELECT list.name FROM pragma_index_list('fill_rows') AS list, pragma_index_info(list.name) AS i
    WHERE list.partial AND i.seqno = 0 AND i.name = ?
    """
    assert db.execute(hiding, (column,)).fetchall() == []
