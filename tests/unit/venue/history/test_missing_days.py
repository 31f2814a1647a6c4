"""What reports show around a gap in the log (docs/reference/report-database.md, Missing days)."""

import csv
import io
import itertools
from contextlib import closing, nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.cli.report import book, itch, tables
from oms.errors import InvalidArgument
from oms.lab.why.explain import explain
from oms.messages import admin_commands as ac
from oms.messages.enums import TimeInForce
from oms.venue.history.gaps import missing_days
from oms.venue.history.store import FILE, Store
from oms.venue.history.writing.following import Keeper, open_projector
from tests.properties.test_history_gaps import engine_after, log_without, update
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand

CLUSTER_ID = f"{1:016x}"


class ThreeDays:
    """A log, with the indexes at which its first two days end, and reports on parts of it."""

    def __init__(self, folder: Path) -> None:
        days = DaysByHand("2026-03-02 14:00:00")
        days.order("NRTH", BUY, 10, "10.00", name="STAYS", time_in_force=TimeInForce.GTC)
        ref = days.order("NRTH", BUY, 5, "9.00", name="ENDS", time_in_force=TimeInForce.GTC)
        days.end_day()
        self.first_end = len(days.entries)
        days.start_day(20260303, "2026-03-03 00:00:00")
        days.order("STH", SELL, 4, "10.00")
        days.cancel("NRTH", ref)
        days.say(ac.DepositCash(*days._sign(1), 1, 10_000, 7))
        days.end_day()
        self.second_end = len(days.entries)
        days.start_day(20260304, "2026-03-04 00:00:00")
        days.say(ac.DepositCash(*days._sign(1), 1, 10_000, 7))  # Its key makes it a repetition.
        days.at("2026-03-02 14:00:03")
        days.order("STH", SELL, 1, "10.00", name="NEW")
        self.entries, self.folder = days.entries, folder
        self.log = SimpleNamespace(cluster_id=CLUSTER_ID, last_index=0, compare=lambda *_: None)
        self.lose(1, self.second_end)

    def lose(self, first: int, last: int) -> None:
        self.log.entries = log_without(self.entries, first, last)

    def run(self, words: str):
        return CliRunner().invoke(app, ["report", *words.split(), "--data", str(self.folder)])

    def rows(self, words: str, columns: str) -> list[str]:
        done = self.run(words)
        assert done.exit_code == 0, done.output
        rows = csv.DictReader(io.StringIO(done.stdout))
        return [",".join(row[name] for name in columns.split()) for row in rows]


@pytest.fixture
def days(tmp_path: Path, monkeypatch) -> ThreeDays:
    made = ThreeDays(tmp_path)
    for module in (tables, book, itch):
        monkeypatch.setattr(module, "log_of", lambda _: nullcontext(made.log))
    return made


def test_reports_start_from_a_snapshot(days: ThreeDays) -> None:
    assert days.rows("statement --account NRTH", "what balance position") == [
        "OPENING,999961,", "OPENING,,10004", "OPENING,,10000", "TRADE,999951,10005",
        "CLOSING,999951,", "POSITION,,10005", "POSITION,,10000",
    ]  # fmt: skip
    columns = "entered ordered filled open average_price"
    assert days.rows("orders --account NRTH", columns) == [",10,5,5,"]
    assert days.rows("order 1 --partial", "what open") == ["GAP,6", "RESTATED,6", "EXECUTED,5"]
    assert "account NRTH" in days.rows("admin --account NRTH", "description")[0]
    assert days.run("check --partial").exit_code == 0
    for report in ("fills", "orders", "trades", "market", "admin", "statement --account STH"):
        assert "missing" not in days.run(report).stderr
        assert (
            "up to 2026-03-03 are missing"
            in days.run(f"{report} --from 2026-03-03 --partial").stderr
        )


def test_a_report_or_check_with_missing_days_fails_and_writes_no_file(days: ThreeDays) -> None:
    out = days.folder / "fills.csv"
    for words in ("check", "order 1", f"fills --from 2026-03-03 --out {out}"):
        done = days.run(words)
        assert done.exit_code == 1
        assert "add --partial" in str(done.exception)
    assert not out.exists()


def test_reports_continue_after_a_gap(days: ThreeDays) -> None:
    days.lose(days.first_end + 1, days.second_end)
    columns = "client_order_id status filled canceled fee"
    assert days.rows("orders --date 2026-03-02", columns) == ["STAYS,NEW,0,0,0", "ENDS,NEW,0,0,0"]
    assert days.rows("orders --date 2026-03-03 --partial", columns)[:2] == [
        "STAYS,PARTIALLY_FILLED,4,0,", "ENDS,UNKNOWN,0,,",
    ]  # fmt: skip
    last_stored = engine_after(days.entries[: days.first_end]).event_seq
    assert days.rows("order ENDS --partial", "what event")[-1] == f"GAP,{last_stored + 1}"
    assert "GAP,-39" in days.rows(
        "statement --account NRTH --date 2026-03-03 --partial", "what amount"
    )
    assert "missing" not in days.run("fills --date 2026-03-02").stderr
    assert "day 2026-03-03 is missing" in days.run("fills --from 2026-03-02 --partial").stderr


@pytest.mark.parametrize("is_whole", [True, False])
@pytest.mark.parametrize("lost", [-1, 0, 2])
def test_only_unread_entries_are_missing(days: ThreeDays, lost: int, *, is_whole: bool) -> None:
    path, read = days.folder / FILE, log_without(days.entries[: days.first_end])
    with closing(Store(path)) as store:
        projector = open_projector(store, CLUSTER_ID, read)
        for entry in read(1):
            projector.apply(*entry)
        projector.commit(is_whole=is_whole)
    days.lose(1, days.first_end + lost)
    with closing(Keeper(path, CLUSTER_ID, days.log.entries)) as keeper:
        while keeper.turn(itertools.count().__next__) is None:
            pass
    with closing(Store(path)) as store:
        update(store, days.log.entries)
        assert missing_days(store.db) == ([(20260303, 20260303)] if lost > 0 else [])
        assert store.db.execute("SELECT count(*) FROM trades").fetchone() == (2,)


def test_a_rebuild_keeps_the_only_record_of_the_missing_days(days: ThreeDays) -> None:
    days.lose(0, 0)
    days.run("fills")
    days.lose(1, days.second_end)
    assert f"{FILE}.previous.1" in days.run("rebuild").stderr
    with closing(Store(days.folder / "history" / f"{FILE}.previous.1")) as kept:
        assert kept.db.execute("SELECT count(*) FROM trades").fetchone() == (2,)


def test_a_rebuild_keeps_the_only_record_of_trades_that_a_restore_lost(days: ThreeDays) -> None:
    days.lose(0, 0)
    days.run("fills")
    assert "kept" not in days.run("rebuild").stderr
    days.log.entries = log_without(days.entries[: days.first_end])
    assert "trades that this log lacks" in days.run("rebuild").stderr
    with closing(Store(days.folder / "history" / f"{FILE}.previous.1")) as kept:
        assert kept.db.execute("SELECT count(*) FROM trades").fetchone() == (2,)


def test_replays_start_from_a_snapshot(days: ThreeDays) -> None:
    assert days.rows("book --symbol ALDER", "bid bid_depth")[0] == "10,6"
    assert "up to 2026-03-03" in days.run("book --symbol ALDER --date 2026-03-02").stderr
    with pytest.raises(InvalidArgument, match="up to 2026-03-03 are missing"):
        explain(days.log.entries, "STAYS")
    days.run(f"itch --out {days.folder / 'partial'}")
    explanation = str(explain(days.log.entries, "NEW"))
    days.lose(0, 0)
    days.run(f"itch --out {days.folder / 'complete'}")
    assert (days.folder / "partial").read_bytes() == (days.folder / "complete").read_bytes()
    assert explanation == str(explain(days.log.entries, "NEW"))
