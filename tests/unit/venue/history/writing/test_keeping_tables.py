"""Keeping tables up to date with a log: older tables, nodes that are behind, single pieces."""

import itertools
import sqlite3
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from typer.testing import CliRunner

from oms.bounds import BATCH_HEADER_BYTES, COMMAND_BYTES
from oms.cli.main import app
from oms.cli.report import tables as report_tables
from oms.config import SettingsError
from oms.messages.enums import PostOnly
from oms.messages.records import BATCH_HEADER
from oms.venue.history.store import FILE, Store
from oms.venue.history.writing import stored_state
from oms.venue.history.writing.following import Keeper, open_projector
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand

CLUSTER_ID = f"{1:016x}"
LINE = ("n1", "file", 10, 1, "info", "started", "{}")


@pytest.fixture
def days() -> DaysByHand:
    made = DaysByHand("2026-03-02 14:00:00")
    made.order("NRTH", BUY, 10, "10.00")
    made.order("STH", SELL, 10, "10.00")
    return made


@pytest.fixture
def store(tmp_path: Path, days: DaysByHand) -> Path:
    """Tables of that log, with a line of a process's log."""
    log = days.write(tmp_path / "log.raw")
    assert said("fills", "--file", log, "--store", tmp_path).count(",NRTH,") == 1
    with closing(sqlite3.connect(tmp_path / FILE)) as db:
        db.execute(f"INSERT INTO process_log VALUES {LINE}")
        db.commit()
    return tmp_path


def said(*words: str | Path) -> str:
    command = ["report", *map(str, words)]
    return CliRunner().invoke(app, command, catch_exceptions=False).stdout


def rows(store: Path, table: str) -> list[Any]:
    with closing(sqlite3.connect(store / FILE)) as db:
        return db.execute(f"SELECT * FROM {table}").fetchall()


def test_tables_that_no_release_has_made_are_made_anew_by_command(store: Path) -> None:
    with closing(sqlite3.connect(store / FILE)) as db:
        db.execute("PRAGMA user_version = 1")
    log = ("--file", store / "log.raw", "--store", store)
    for words in (("fills", "--store", store), ("fills", *log)):
        with pytest.raises(SettingsError, match="an older release") as refusal:
            said(*words)
        assert "oms report rebuild" in str(refusal.value)
    said("rebuild", *log)
    assert said("fills", "--store", store).count(",NRTH,") == 1
    assert "no " not in said("check", "--store", store)
    assert rows(store, "process_log") == [LINE]
    assert not list(store.glob("*.anew*"))


def test_what_a_node_has_told_is_asked_for_once(tmp_path: Path, days: DaysByHand) -> None:
    """However long the answer is, and in however many pieces it is applied."""
    asked = []

    def read(from_index: int) -> Iterator[tuple[int, bytes]]:
        asked.append(from_index)
        yield from days.read(from_index)

    keeper = Keeper(tmp_path / FILE, CLUSTER_ID, read)
    pieces = 0
    while keeper.turn(itertools.count().__next__) is None:
        pieces += 1
    assert pieces == len(days.entries)
    assert asked == [1]
    keeper.close()


def test_a_log_that_ends_with_a_change_of_day_returns_its_progress_once(tmp_path, days):
    days.end_day()
    with closing(Keeper(tmp_path / FILE, CLUSTER_ID, days.read)) as keeper:
        turns = [keeper.turn(itertools.count().__next__) for _ in range(len(days.entries) + 3)]
    assert [one.log_index for one in turns if one] == [len(days.entries)]


def test_new_orders_are_counted_by_path_also_after_another_program_has_written(tmp_path, days):
    def catch_up(keeper):
        keeper.turn(lambda: 0.0)
        return keeper.orders_by_path

    days.cancel("EAST", days.order("EAST", BUY, 10, "9.00", post_only=PostOnly.CANCEL))
    days.order("EAST", BUY, 0, "9.00")  # The venue rejects this order.
    with closing(Keeper(tmp_path / FILE, CLUSTER_ID, days.read)) as keeper:
        assert catch_up(keeper) == {"compiled": 3, "general": 1}
        days.order("EAST", BUY, 10, "9.00")
        with closing(Keeper(tmp_path / FILE, CLUSTER_ID, days.read)) as other:
            assert catch_up(other) == {"compiled": 1, "general": 0}
        days.order("EAST", BUY, 10, "9.00")
        assert catch_up(keeper) == {"compiled": 4, "general": 1}


def test_what_one_program_has_left_undone_another_one_does(
    tmp_path: Path, days: DaysByHand
) -> None:
    """No entry is new, but the accounts' balances that follow from others' orders are still to be
    written.
    """
    keeper = Keeper(tmp_path / FILE, CLUSTER_ID, days.read)
    while keeper.turn(lambda: 0.0) is None:
        pass
    days.order("EAST", BUY, 10, "11.00")
    assert keeper.turn(lambda: 0.0) is None  # its row is there, the rest is for later
    keeper.close()
    log = days.write(tmp_path / "log.raw")
    held = "SELECT account_id, hold_e4 FROM balances WHERE trading_date = 0 AND hold_e4 > 0"
    for _ in range(2):
        assert said("orders", "--file", log, "--store", tmp_path).count(",UEAST,") == 1
        assert "no " not in said("check", "--file", log, "--store", tmp_path)
        with closing(sqlite3.connect(tmp_path / FILE)) as db:
            assert db.execute(held).fetchall() == [(3, 110_0000)]


def test_current_balances_without_a_state_are_a_complete_update(tmp_path, days, monkeypatch):
    def report(*options):
        return CliRunner().invoke(app, ["report", "fills", "--store", str(tmp_path), *options])

    monkeypatch.setattr(stored_state, "SMALL_STATE_BYTES", 0)
    with closing(Keeper(tmp_path / FILE, CLUSTER_ID, days.read)) as keeper:
        keeper.turn(lambda: 0.0)
        days.order("EAST", BUY, 10, "9.00")
        keeper.turn(lambda: 0.0)
        assert "its last update is not complete" in str(report().exception)
        assert "its last update is not complete" in report("--partial").stderr
        keeper.turn(lambda: 10.0)
    assert rows(tmp_path, "state_rows")[0][1] < len(days.entries)
    assert (report().exit_code, report().stderr) == (0, "")
    assert "no " not in said("check", "--store", tmp_path)


def test_an_order_rewrites_only_the_balances_that_it_changes(tmp_path, days):
    def accounts_written():
        store.db.execute("DELETE FROM written")
        for entry in days.read(writer.next_index):
            writer.apply(*entry)
        writer.commit(has_balances=True)
        return {account_id for (account_id,) in store.db.execute("SELECT * FROM written")}

    with closing(Store(tmp_path / FILE)) as store:
        store.db.executescript("""
            CREATE TEMP TABLE written (account_id);
            CREATE TEMP TRIGGER noting AFTER INSERT ON main.balances BEGIN
              INSERT INTO written VALUES (new.account_id); END""")
        writer = open_projector(store, CLUSTER_ID, days.read)
        assert accounts_written() >= {1, 2, 3}
        days.order("EAST", BUY, 10, "10.00")
        assert accounts_written() == {3}
        days.order("STH", SELL, 10, "10.00")  # The price stays the same.
        assert accounts_written() == {2, 3}


def test_a_venue_begins_in_several_entries(tmp_path: Path, days: DaysByHand) -> None:
    """As with many accounts; each entry is added by another process."""
    genesis = days.entries.pop(0)
    marker, version, count, *rest = BATCH_HEADER.unpack_from(genesis)
    head = BATCH_HEADER.pack(marker, version, 1, *rest)
    records = [
        genesis[at : at + COMMAND_BYTES]
        for at in range(BATCH_HEADER_BYTES, len(genesis), COMMAND_BYTES)
    ]
    days.entries[:0] = [head + record for record in records]
    progress = None
    while progress is None:
        with closing(Keeper(tmp_path / FILE, CLUSTER_ID, days.read)) as keeper:
            progress = keeper.turn(itertools.count().__next__)
    assert len(rows(tmp_path, "admin")) == count
    assert len(rows(tmp_path, "executions")) == 2
    assert "no " not in said("check", "--store", tmp_path)


def test_a_bust_is_kept_of_an_order_that_has_another_number_since(
    tmp_path: Path, days: DaysByHand
) -> None:
    """Each entry is added by another process than the one before."""
    ref = days.order("EAST", BUY, 19, "10.00")
    days.order("STH", SELL, 10, "10.00")
    ref = days.replace("EAST", ref, 19, "10.01")
    days.bust(2)
    days.cancel("EAST", ref)
    with closing(Keeper(tmp_path / FILE, CLUSTER_ID, days.read)) as keeper:
        while keeper.turn(itertools.count().__next__) is None:
            pass
    with closing(sqlite3.connect(tmp_path / FILE)) as db:
        found = db.execute("SELECT filled_e4, canceled_e4, busted_e4 FROM orders").fetchall()
    assert found[2] == (10_0000, 9_0000, 10_0000)


def test_tables_of_another_venue_are_left_alone(store: Path) -> None:
    other = DaysByHand("2026-03-02 14:00:00", cluster_id=2).write(store / "other.raw")
    before = rows(store, "executions")
    with pytest.raises(SettingsError, match=f"belongs to the venue {CLUSTER_ID}"):
        said("fills", "--file", other, "--store", store)
    assert rows(store, "executions") == before


def test_tables_of_a_newer_version_are_left_alone(store: Path) -> None:
    with closing(sqlite3.connect(store / FILE)) as db:
        db.execute("PRAGMA user_version = 99")
    with pytest.raises(SettingsError, match="a newer release"):
        said("fills", "--file", store / "log.raw", "--store", store)


class LateLog:
    """A venue whose nodes have just started, with one more entry after each wait."""

    cluster_id = CLUSTER_ID
    last_index, doubt = 0, ""

    def __init__(self, days: DaysByHand, missing: int, patience: int) -> None:
        self.days, self.missing, self.patience = days, missing, patience

    def entries(self, from_index: int) -> Iterator[tuple[int, bytes]]:
        last = len(self.days.entries) - self.missing
        return itertools.takewhile(lambda entry: entry[0] <= last, self.days.read(from_index))

    def catches_up(self) -> bool:
        self.missing -= 1
        self.patience -= 1
        return self.patience > 0

    def compare(self, log_index: int, digest: str) -> None: ...
    def close(self) -> None: ...


def test_a_node_that_starts_is_waited_for(
    tmp_path: Path, days: DaysByHand, monkeypatch: pytest.MonkeyPatch
) -> None:
    place = ("--data", tmp_path)
    monkeypatch.setattr(report_tables, "VenueLog", lambda *_, **__: LateLog(days, 0, 0))
    assert said("fills", *place).count(",NRTH,") == 1
    monkeypatch.setattr(report_tables, "VenueLog", lambda *_, **__: LateLog(days, 2, 5))
    assert said("fills", *place).count(",NRTH,") == 1
    monkeypatch.setattr(report_tables, "VenueLog", lambda *_, **__: LateLog(days, 9, 5))
    with pytest.raises(SettingsError, match="restored from a backup"):
        said("fills", *place)
