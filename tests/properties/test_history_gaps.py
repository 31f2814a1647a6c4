"""After a gap in a random log, the database agrees with one that has read the complete log."""

import random
from contextlib import closing
from pathlib import Path

import pytest

from oms._core.engine import Engine
from oms.errors import StorageError
from oms.venue.history import checks
from oms.venue.history.gaps import LogGapError
from oms.venue.history.reading import reports
from oms.venue.history.store import Store
from oms.venue.history.writing.following import follow, open_projector
from tests.properties.generator import Generator
from tests.properties.test_history import random_log
from tests.support.seeds import seed_of_this_run

AFTER_THE_GAP = (
    "SELECT log_index, event_seq, digest, trading_date FROM progress",
    "SELECT * FROM accounts",
    "SELECT * FROM issued",
    "SELECT * FROM admin WHERE log_index > :index",
    "SELECT * FROM movements WHERE log_index > :index",
    "SELECT account_id, currency_id, cash_e4, hold_e4 FROM balances WHERE trading_date = 0",
    """SELECT account_id, instrument_id, quantity_e4, cost_e4, realised_e4 FROM positions
    WHERE trading_date = 0""",
    """SELECT trading_date, account_id, currency_id, instrument_id, closing_e4 FROM holdings
    WHERE trading_date > :date""",
    """SELECT event_seq, e.trading_date, e.price_e4, quantity_e4, e.fee_e4, busted_seq, order_id
    FROM executions AS e JOIN orders USING (first_seq) WHERE event_seq > :seq""",
    """SELECT order_id, account_id, instrument_id, session_id, side, time_in_force, open_e4,
    fee_account_id FROM orders WHERE open_e4 > 0""",
    "SELECT * FROM orders WHERE first_seq > :seq",
    """SELECT event_seq, order_id, what, reason, quantity_e4, open_e4 FROM order_events
    WHERE event_seq > :seq AND what <> 'TRADE_BUSTED'""",
)


def engine_after(entries: list[bytes]) -> Engine:
    engine = Engine()
    for log_index, entry in enumerate(entries, 1):
        if entry:
            engine.apply(log_index, entry)
        else:  # To a reader of the log, an empty entry is one of Raft's own.
            engine.skip_to(log_index)
    return engine


def log_without(entries: list[bytes], first: int = 0, last: int = 0):
    """A source of entries that lacks those from `first` to `last`."""

    def read(from_index: int):
        for log_index, entry in enumerate(entries[from_index - 1 :], from_index):
            if first <= log_index <= last:
                raise LogGapError(log_index, engine_after(entries[:last]).snapshot())
            yield log_index, entry

    return read


def update(store: Store, read) -> None:
    follow(open_projector(store, f"{1:016x}", read), read, lambda _: None)


def store_random_log(store: Store, seed: str) -> list[bytes]:
    """Store a random log up to the first amount that is too large, and return that part."""
    while Generator(random.Random(seed))._is_crowded:  # Such a log takes many times as long.
        seed += "+"
    entries = random_log(seed)
    projector = open_projector(store, f"{1:016x}", log_without(entries))
    try:
        for log_index, entry in enumerate(entries, 1):
            projector.apply(log_index, entry)
            if log_index % 20 == 0:
                projector.commit(has_balances=True)
    except StorageError as error:
        if "exceeds 2^63" not in str(error):
            raise
    return entries[: store.progress().log_index] if store.progress() else []


@pytest.mark.parametrize("number", range(3))
def test_everything_after_a_gap_is_exact(number: int, tmp_path: Path) -> None:
    print(f"QUORATE_SEED={seed_of_this_run()}")
    dice = random.Random(f"{seed_of_this_run()}.{number}")
    while True:
        with closing(Store(tmp_path / str(dice.random()))) as whole:
            entries = store_random_log(whole, str(dice.random()))
            if len(entries) > 200:
                for first in (1, 1, *dice.sample(range(50, len(entries)), 4)):
                    last = dice.randrange(max(first, 50), len(entries))
                    with closing(Store(tmp_path / str(dice.random()))) as store:
                        compare(whole, store, entries, first, last)
                return


def compare(whole: Store, store: Store, entries: list[bytes], first: int, last: int) -> None:
    engine, read = engine_after(entries[:last]), log_without(entries, first, last)
    then = engine.directory()
    if first > 1 and engine_after(entries[: first - 1]).directory().history != then.history:
        with pytest.raises(StorageError, match="restored from a backup"):
            update(store, read)
        return
    update(store, read)
    gap = {"index": last, "seq": engine.event_seq, "date": then.trading_date}
    for query in AFTER_THE_GAP:
        found, expected = (set(one.db.execute(query, gap)) for one in (store, whole))
        assert found == expected, (first, last, query)
    assert checks.damaged(store.db) == []
    assert [check for check in checks.CHECKS if checks.faults(store.db, check, 1)] == []
    later_days = reports.Selection(then.trading_date + 1, 1 << 32)
    for report in (reports.TRADES, reports.MARKET):
        assert reports.missing(store.db, report, later_days) == []
        found, expected = (list(reports.rows(one.db, report, later_days)) for one in (store, whole))
        if report is reports.MARKET:  # A gap can hide the close of an instrument without trades.
            unknown = {row[:2] for row in found if row[5] is None and not row[8]}
            found, expected = (
                [row for row in rows if row[8] or row[:2] not in unknown]
                for rows in (found, expected)
            )
        assert found == expected
