"""A finished day's reports are the same after every later day, a rebuild and a migration."""

import random
import sqlite3
import tempfile
from contextlib import closing
from pathlib import Path

import pytest

from oms.cli.report.itch import itch
from oms.cli.report.lobster import lobster
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase
from oms.venue.history import checks
from oms.venue.history.reading import reports
from oms.venue.history.store import FILE, Store
from oms.venue.history.writing.completion import Completion
from oms.venue.history.writing.following import open_projector, open_store
from tests.properties.client_flow import ClientFlow
from tests.properties.test_history_gaps import update
from tests.support.seeds import seed_of_this_run
from tests.unit.venue.history.writing.test_older_rows import CLUSTER_ID, as_release_39

DAYS, ROUNDS, REQUESTS = 4, 3, 25
ISINS = (b"DE0007164600", b"US0378331005", b"")
SELECTIONS = [
    *((name, {}) for name in ("fills", "trades", "orders", "market", "admin")),
    *((name, {"account_id": one}) for name in ("statement", "orders") for one in (1, 2, 3, 4)),
    *(("order", {"instrument_id": one}) for one in (1, 2)),
]


class Days(ClientFlow):
    """Trading days with corrections, both during a day and after its end."""

    def correct(self):
        key, code = len(self.entries), self._rng.choice((b"EUR", b"USD"))
        self._rng.choice((
            self.disturb,
            lambda: self.bust(self._match_id),
            lambda: self.administer((ac.AdminMassCancel, self._rng.randint(1, 3), 0, 0, 0)),
            lambda: self.administer((ac.AddCurrency, 1, code, 10**8)),
            lambda: self.administer((ac.SetIsin, 1, self._rng.choice(ISINS))),
            lambda: self._halted((ac.PayDividend, 1, 50_000, key)),
            lambda: self._halted((ac.SplitShares, 1, 2, 1, key)),
        ))()  # fmt: skip

    def _halted(self, command):
        is_open = self._engine.directory().is_day_open
        self.set_phase(Phase.HALTED)
        self.administer(command)
        self.set_phase(Phase.CONTINUOUS if is_open else Phase.CLOSED)
        self._last_prices.pop(1, None)

    def begin(self, day):
        self.at(f"2026-03-{day:02}T09:00:00")
        self.start_day(20260300 + day, f"2026-03-{day:02}")
        self.administer((ac.SetPhase, 2, Phase.CONTINUOUS))
        if day == DAYS:
            self.rescale()

    def open_orders(self):
        return {one.view.order_id for one in self._engine.order_details()}


def reports_of(db, date):
    return [
        list(reports.rows(db, reports.REPORTS[name], reports.Selection(date, date, **filters)))
        for name, filters in SELECTIONS
    ]


def market_data_of(days, day, folder):
    """The contents of the day's ITCH file and LOBSTER files, by their names."""
    out = Path(tempfile.mkdtemp(dir=folder))
    source = {"file": days.write(folder / "log"), "date": f"2026-03-{day:02}"}
    itch(out / "day.itch", **source)
    lobster("ALDER", out / "alder", **source)
    return {file.name: file.read_bytes() for file in out.iterdir()}


def open_in_report(db, date):
    rows = reports.rows(db, reports.ORDERS, reports.Selection(date, date))
    orders = [dict(zip(reports.ORDERS.columns, row, strict=True)) for row in rows]
    return {order["order_id"] for order in orders if order["open"]}


def check_days(seed, folder, *, has_market_data):
    days, dice, saved = Days(seed), random.Random(f"{seed} days"), {}
    market_data = {}

    def check(store):
        for date, expected in saved.items():
            for selection, *rows in zip(
                SELECTIONS, reports_of(store.db, date), expected, strict=True
            ):
                assert rows[0] == rows[1], (date, selection)

    with closing(Store(folder / FILE)) as store:
        for day in range(2, 2 + DAYS):
            for _ in range(ROUNDS):
                days.trade(REQUESTS)
                days.correct()
                if dice.random() < 0.3:
                    update(store, days.read)
            days.trade(REQUESTS)
            days.end_day()
            update(store, days.read)
            saved[20260300 + day] = reports_of(store.db, 20260300 + day)
            if has_market_data:
                market_data[day] = market_data_of(days, day, folder)
            days.set_phase(Phase.CLOSED)  # The engine of the flow catches up.
            assert open_in_report(store.db, 20260300 + day) == days.open_orders()
            for _ in range(ROUNDS):
                days.correct()
            update(store, days.read)
            check(store)
            days.begin(day + 1)
        assert not checks.damaged(store.db)
    assert {day: market_data_of(days, day, folder) for day in market_data} == market_data

    with closing(Store(folder / "rebuilt")) as rebuilt:  # Transactions span the ends of days.
        projector = open_projector(rebuilt, CLUSTER_ID, days.read)
        for entry in days.read(1):
            projector.apply(*entry)
            if dice.random() < 0.005:
                projector.commit()
        projector.commit(is_whole=True)
        check(rebuilt)

    with closing(sqlite3.connect(folder / FILE)) as db:
        as_release_39(db)
    open_store(folder / FILE).close()
    assert Completion(folder / FILE, CLUSTER_ID, days.read).advance() == ""
    with closing(Store(folder / FILE)) as migrated:
        check(migrated)


@pytest.mark.parametrize("number", range(3))
def test_a_finished_day_never_changes(number, tmp_path):
    print(f"QUORATE_SEED={seed_of_this_run()} number {number}")
    check_days(f"{seed_of_this_run()}.{number}", tmp_path, has_market_data=number < 3)


@pytest.mark.slow
@pytest.mark.parametrize("number", range(3, 40))
def test_many_finished_days(number, tmp_path):
    test_a_finished_day_never_changes(number, tmp_path)
