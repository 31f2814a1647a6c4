"""Orders of days that are over, page by page, from the tables of reports."""

import asyncio
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.stored.past_days import DAYS_KEPT_MAX, PastDays
from oms.messages.order import OrderState, StoredOrder, write_standing
from oms.venue.history import store
from oms.venue.history.queries.day_queries import DayQuery

SCHEMA = Path(store.__file__).with_name("schema.sql").read_text(encoding="utf-8")
DATE = 20260302
REFUSED_SEQ = 350


def insert(tables: sqlite3.Connection, table: str, **values: object) -> None:
    """Insert a row; columns that are not given are 0 or empty."""
    for _, name, kind, is_needed, _, _ in tables.execute(f"PRAGMA table_info({table})"):
        if is_needed:
            values.setdefault(name, "" if kind == "TEXT" else 0)
    marks = ", ".join("?" * len(values))
    tables.execute(
        f"INSERT INTO {table} ({', '.join(values)}) VALUES ({marks})", [*values.values()]
    )


def make(path: Path, order_ids: range) -> PastDays:
    """One account's orders of a day that is over."""
    with closing(sqlite3.connect(path)) as tables, tables:
        tables.executescript(SCHEMA)
        tables.execute("DELETE FROM progress")
        insert(tables, "progress", trading_date=DATE + 1)
        insert(tables, "accounts", account_id=1, account="A1")
        insert(tables, "instruments", instrument_id=1, symbol="OAK")
        for day, date in enumerate((DATE - 1, DATE), 1):
            first = 1 if date == DATE else -1_000_000
            insert(
                tables,
                "days",
                day=day,
                trading_date=date,
                first_seq=first,
                last_seq=first + 999_999,
            )
        rest = write_standing(StoredOrder(4, 0, OrderState(0, 0, 0, 0, 0, 1)))
        insert(tables, "kinds", kind=1, side="BUY", has_entry=1, has_end=1, standing=rest)
        for order_id in order_ids:
            seq = 100 * order_id
            insert(tables, "entries", event_seq=seq, time_ns=order_id)
            insert(
                tables, "order_rows", first_seq=seq, last_seq=seq, order_id=order_id, day=2,
                account_id=1, instrument_id=1, session_id=1, kind=1,
            )  # fmt: skip
        for seq in (REFUSED_SEQ, 1_000):  # refused ones have no number
            insert(tables, "event_rows", event_seq=seq, first_seq=seq, what="REJECTED")
    return PastDays(path)


@pytest.mark.parametrize(("cursor", "rest"), [(0, [1, 2, 3, 4, 5, 6, 7]), (2, [3, 4, 5, 6, 7])])
def test_a_list_is_turned_over_while_the_day_changes(
    tmp_path: Path, cursor: int, rest: list[int]
) -> None:
    """The cursor of a page from the day itself, an order_id, leads to what comes behind it; the
    first page has all, whoever was refused an order meanwhile.
    """
    days, found = make(tmp_path / "tables", range(1, 8)), []
    while True:
        page, is_last = asyncio.run(days.orders(DayQuery(DATE, 1, 0, cursor, 2)))
        found += [one.order.order_id for one in page]
        if is_last:
            break
        assert len(page) == 2
        cursor = found[-1]
    assert found == rest
    later, _ = asyncio.run(days.orders(DayQuery(DATE, 1, 0, 0, 9, since_ns=6)))
    assert [one.order.order_id for one in later] == [6, 7]


def test_minutes_of_a_past_day_are_those_of_the_reports(tmp_path: Path) -> None:
    """Without what was taken back, of that day and instrument alone."""
    days, minute_ns = make(tmp_path / "tables", range(0)), 60_000_000_000
    trades = (
        (1, 0, 100, None), (1, 1, 104, None), (1, 2, 500, 9), (1, 3, 99, None), (1, 4, 101, None),
        (2, 5, 7, None), (1, minute_ns, 102, None),
    )  # fmt: skip
    with closing(sqlite3.connect(tmp_path / "tables")) as tables, tables:
        insert(tables, "instruments", instrument_id=2, symbol="ELM")
        for day, first in ((1, 500), (2, 1_000), (3, 1_500)):
            for at, (instrument_id, time_ns, price, busted_seq) in enumerate(trades):
                seq = first + 2 * at
                insert(tables, "entries", event_seq=seq, time_ns=day * 1_440 * minute_ns + time_ns)
                for place in (0, 1):
                    insert(
                        tables, "fill_rows", match_id=seq, event_seq=seq + place, place=place,
                        pair=place, day=day, kind=1, instrument_id=instrument_id,
                        price_e4=price * 10_000, quantity_e4=20_000, busted_seq=busted_seq,
                    )  # fmt: skip
        reported = tables.execute("""
            SELECT start_ns, open_e4, high_e4, low_e4, close_e4, volume_e4 FROM bars
            WHERE length = 'minute' AND symbol = 'OAK' AND trading_date = ? ORDER BY start_ns
        """, (DATE,)).fetchall()  # fmt: skip
    found = asyncio.run(days.minutes(DATE, 1))
    assert [tuple(one)[:6] for one in found] == reported
    assert [one.high for one in found] == [1_040_000, 1_020_000]


def test_minutes_are_kept_of_the_days_last_asked_for_once_they_are_over(tmp_path: Path) -> None:
    days = make(tmp_path / "tables", range(0))

    async def ask() -> None:
        for _ in range(2):
            with pytest.raises(Refusal, match="has not ended"):
                await days.minutes(DATE + 1, 1)
        for instrument_id in (*range(1, DAYS_KEPT_MAX + 1), 1, DAYS_KEPT_MAX + 1):
            await days.minutes(DATE, instrument_id)
        (tmp_path / "tables").unlink()
        for kept in (1, 3, DAYS_KEPT_MAX + 1):
            assert await days.minutes(DATE, kept) == []
        with pytest.raises(Refusal, match="require the reporting database"):
            await days.minutes(DATE, 2)

    asyncio.run(ask())


def test_an_order_of_long_ago_is_recalled_where_it_stands_so(tmp_path: Path) -> None:
    """A gateway that has heard nothing of its entry knows when that was, and what was asked for."""
    days = make(tmp_path / "tables", range(1, 4))
    states = OrderStates(1)
    for order_id, traded in ((1, 0), (2, 7), (4, 0)):  # the second has traded since
        states.by_id[order_id] = OrderState(order_id, 0, 0, 1, 1, 1, traded=traded, event_seq=999)
    for then in asyncio.run(days.recall([1, 2, 4])):
        states.recall(then.order)
    assert [one.first_seq for one in states.by_id.values()] == [100, 0, 0]
    assert states.by_id[1].session_id == 1
    assert asyncio.run(PastDays(tmp_path / "none").recall([1])) == []


def test_orders_of_a_past_day_are_filtered_by_whether_they_are_open(tmp_path: Path) -> None:
    days = make(tmp_path / "tables", range(1, 4))
    with closing(sqlite3.connect(tmp_path / "tables")) as tables, tables:
        tables.execute("UPDATE order_rows SET open_e4 = 10000 WHERE order_id = 2")
    for is_open, expected in ((None, [1, 2, 3]), (True, [2]), (False, [1, 3])):
        page, _ = asyncio.run(days.orders(DayQuery(DATE, 1, 0, 0, 9, is_open=is_open)))
        assert [one.order.order_id for one in page] == expected
