"""Moves the reporting database across a gap in the log, to the state of a snapshot.

Called by `following.py`. The database may be empty. One transaction records the gap, and writes the
snapshot's names, balances, positions and open orders. The net change of each balance is a movement
`GAP` on the snapshot's trading day, so all later days are exact and the movements still add up.
"""

from collections import defaultdict
from datetime import date, timedelta
from typing import Final

from oms._core.engine import Engine
from oms.messages.directory_parts import SETTINGS
from oms.venue.history.gaps import GAP
from oms.venue.history.reading.admin_names import NAME, rows_of_snapshot
from oms.venue.history.store import Progress, Rows, Statement, Store, into, once_into
from oms.venue.history.writing.gap_orders import carry_orders
from oms.venue.history.writing.holdings import Holdings
from oms.venue.history.writing.marks import Marks
from oms.venue.history.writing.names import ISIN, Names, isin_rows
from oms.venue.history.writing.order_rows import Kinds
from oms.venue.history.writing.past_states import order_statements

_DAY: Final = into("days", 4)
_FOR_EVER: Final = (1 << 63) - 1
_LAST_DAY: Final = "SELECT day, trading_date, first_seq FROM days ORDER BY day DESC LIMIT 1"
_LAST_DATE: Final = "SELECT coalesce(max(trading_date), 0) FROM days"


def bridge(store: Store, engine: Engine, cluster_id: str) -> None:
    """Write the state of an engine that is ahead of the database. Raises: SettingsError."""
    before, directory = store.progress(), engine.directory()
    stored_seq = 0 if before is None else before.event_seq
    is_day_running = directory.is_day_open or engine.is_day_ending
    now = Progress(
        cluster_id, engine.applied_index, engine.event_seq, f"{engine.digest():016x}",
        engine.last_timestamp_ns, directory.trading_date if is_day_running else 0, "",
    )  # fmt: skip
    rows: Rows = defaultdict(list)
    names, orders = Names(directory), list[Statement]()
    if now.event_seq > stored_seq:  # Entries without events leave nothing out of a report.
        first_date = min(_first_missing_date(store, before), directory.trading_date)
        gap = now.log_index, first_date, directory.trading_date, directory.history
        rows[once_into("gaps", len(gap))].append(gap)
        rows[NAME] = rows_of_snapshot(directory, now.log_index)
        day, day_seq = _carry_holdings(store, engine, names, now, stored_seq, rows)
        rows[ISIN] = isin_rows(directory, day)
        changed = carry_orders(store.db, engine, names, rows, stored_seq=stored_seq, day=day)
        orders += order_statements(changed, Kinds.after(store.db), day=day, day_seq=day_seq)
    written = [*rows.items(), *orders, *names.rows(directory)]
    written.append(Marks(engine).take_changes())
    store.commit(before, now, written, snapshot=engine.snapshot())


def _first_missing_date(store: Store, before: Progress | None) -> int:
    last: int = store.db.execute(_LAST_DATE).fetchone()[0]
    if before is None or before.trading_date or not last:
        return last
    try:
        following = date(last // 10_000, last // 100 % 100, last % 100) + timedelta(days=1)
    except ValueError, OverflowError:  # The engine accepts any ascending numbers as dates.
        return last + 1
    return following.year * 10_000 + following.month * 100 + following.day


def _carry_holdings(
    store: Store, engine: Engine, names: Names, now: Progress, stored_seq: int, rows: Rows
) -> tuple[int, int]:
    """Write the days and the balances. Returns the number and first event of the gap's day."""
    day: int
    day, running_date, first_seq = store.db.execute(_LAST_DAY).fetchone() or (1, 0, 1)
    (last_date,) = store.db.execute(_LAST_DATE).fetchone()
    accounts = names.account_ids
    holdings = Holdings(engine, store, rows)
    holdings.take_factors(names.factors, changed=names.factors)
    holdings.begin_entry(now.log_index, now.time_ns)
    trading_date = engine.directory_part(SETTINGS).trading_date
    if trading_date > last_date:
        if running_date:
            holdings.end_day_as_stored(running_date)
            rows[_DAY].append((day, running_date, first_seq, stored_seq))
            day, first_seq = day + 1, stored_seq + 1
        running_date = trading_date
    holdings.day = day
    for account_id in accounts:
        holdings.write_difference(account_id, GAP)
    if running_date == now.trading_date:
        rows[_DAY].append((day, running_date, first_seq, _FOR_EVER))
    else:
        holdings.end_day(accounts, running_date)
        rows[_DAY].append((day, running_date, first_seq, now.event_seq))
        rows[_DAY].append((day + 1, 0, now.event_seq + 1, _FOR_EVER))
    holdings.check(also_write=accounts)
    return day, first_seq
