"""In random logs, the pages of each report contain what a plain query on the views returns."""

import random
from contextlib import closing
from pathlib import Path

import pytest

from oms.venue.history.foreign_orders import mark_stored_orders
from oms.venue.history.reading import reports
from oms.venue.history.reading.pages import Page
from oms.venue.history.store import Store
from tests.properties.test_history_gaps import store_random_log
from tests.support.seeds import seed_of_this_run

DAYS = "trading_date BETWEEN :from_date AND :to_date"
MARKET = f"{DAYS} AND :instrument_id IN (0, instrument_id)"
WHOSE = ":instrument_id IN (0, instrument_id) AND is_selected(account_id)"
FIRST = f"(SELECT min(first_seq) FROM days WHERE {DAYS})"
LAST = f"(SELECT max(last_seq) FROM days WHERE {DAYS})"
TRADED = f"""({DAYS} OR busted_seq BETWEEN {FIRST} AND {LAST})
  AND :instrument_id IN (0, instrument_id)"""
OWN = f"{TRADED} AND is_selected(account_id)"
# The view omits every busted trade, but a finished day keeps those that were busted afterwards.
KEPT, KEPT_THAT_DAY = "t.busted_seq IS NULL", "(t.busted_seq IS NULL OR t.busted_seq > d.last_seq)"
# By report: the columns that are compared, and the query for their values.
MODELS = {
    "fills": ("match_id side", f"match_id, side FROM executions WHERE {OWN} ORDER BY event_seq"),
    "trades": (
        "match_id",
        f"""match_id FROM trades
        WHERE {TRADED} AND (is_selected(buyer_id) OR is_selected(seller_id)) ORDER BY 1""",
    ),
    "orders": (
        "entered order_id",
        f"""entered_ns, (
          SELECT order_id FROM order_events AS v WHERE v.first_seq = o.first_seq
            AND event_seq <= {LAST} AND what IN ('ACCEPTED', 'REJECTED', 'REPLACED')
          ORDER BY event_seq DESC LIMIT 1
        ) FROM order_rows AS o JOIN (SELECT first_seq, entered_ns FROM orders) USING (first_seq)
        WHERE {WHOSE} AND first_seq <= {LAST} AND (open_e4 > 0 OR last_seq >= {FIRST})
          AND (:is_auditor OR first_seq NOT IN foreign_orders) ORDER BY first_seq""",
    ),
    "market": (
        "open high low close volume value trades",
        f"""open_e4, high_e4, low_e4, close_e4, volume_e4, value_e4, trades FROM day_bars
        WHERE length = 'day' AND {MARKET} ORDER BY trading_date, instrument_id""",
    ),
}
MOVES = f"SELECT what, amount_e4, balance_e4 FROM {{}} WHERE {DAYS} AND account_id = :account_id"
EVENTS = """
SELECT event_seq, what, order_id, iif(what = 'CANCEL_REJECTED', c.quantity_e4, v.quantity_e4)
FROM order_events AS v LEFT JOIN rejected_change_rows AS c USING (event_seq) WHERE first_seq = ?
"""


def paged(db, name: str, columns: str, wanted, limit: int) -> list[tuple]:
    report, rows, after = reports.REPORTS[name], [], ()
    while after is not None:
        page = Page(db, report, wanted, after, limit)
        rows += page
        after = page.next
    places = [list(report.columns).index(column) for column in columns.split()]
    return [tuple(row[place] for place in places) for row in rows]


def check_selection(db, wanted, limit: int) -> None:
    def is_selected(account_id: int) -> bool:
        is_readable = wanted.readable is None or account_id in wanted.readable
        return is_readable and wanted.account_id in (0, account_id)

    db.create_function("is_selected", 1, is_selected)
    values = wanted._asdict() | {"is_auditor": wanted.readable is None}
    for name, (columns, query) in MODELS.items():
        expected = db.execute(f"SELECT {query}", values).fetchall()
        found = paged(db, name, columns, wanted, limit)
        if name == "market":  # The view has only the instruments that traded.
            assert found == paged(db, name, columns, wanted, 1_000)
            found = [row for row in found if row[-1]]
        assert found == expected, (name, wanted)
    for view, columns in (("cash_moves", "amount balance"), ("share_moves", "quantity position")):
        rows = paged(db, "statement", f"what {columns}", wanted._replace(readable=None), limit)
        expected = db.execute(f"{MOVES.format(view)} ORDER BY log_index, line", values).fetchall()
        assert [row for row in rows if row[1] is not None] == expected, wanted


@pytest.mark.parametrize("number", range(3))
def test_pages_agree_with_the_views(number: int, tmp_path: Path) -> None:
    print(f"QUORATE_SEED={seed_of_this_run()}")
    dice = random.Random(f"{seed_of_this_run()}.{number}")
    with closing(Store(tmp_path / "tables")) as store:
        store_random_log(store, str(dice.random()))
        db = store.db
        (bars,) = db.execute("SELECT sql FROM sqlite_schema WHERE name = 'bars'").fetchone()
        db.execute(bars.replace("VIEW bars", "TEMP VIEW day_bars").replace(KEPT, KEPT_THAT_DAY))
        dates = [
            1,
            1 << 32,
            *(date or 1 for (date,) in db.execute("SELECT trading_date FROM days")),
        ]
        for _ in range(20):
            wanted = reports.Selection(
                *sorted(dice.choices(dates, k=2)), dice.choice((0, 0, 1, 2, 3)),
                dice.choice((0, 0, 1, 2)), readable=dice.choice((None, None, (1,), (2, 3))),
            )  # fmt: skip
            check_selection(db, wanted, dice.randrange(1, 40))
        orders = db.execute("SELECT first_seq, order_id FROM orders WHERE filled_e4").fetchall()
        for first_seq, order_id in orders[:30]:
            wanted = reports.order_selection(str(order_id))
            lines = paged(db, "order", "event what order_id quantity", wanted, 3)
            assert lines == sorted(set(lines))
            assert set(db.execute(EVENTS, (first_seq,))) <= set(lines)
        by_engine = set(db.execute("DELETE FROM foreign_orders RETURNING first_seq"))
        mark_stored_orders(db)
        assert by_engine <= set(db.execute("SELECT first_seq FROM foreign_orders"))
