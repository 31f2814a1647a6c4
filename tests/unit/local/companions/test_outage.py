"""The process `history` outlasts a full disk, and the health check learns of its failures."""

import sqlite3
import time
from contextlib import closing
from types import SimpleNamespace
from unittest.mock import Mock

import msgspec
import pytest

from oms.datadir.history_failure import is_signaled
from oms.errors import StorageError
from oms.gateways.api import history_writer
from oms.local.companions import report_keeper
from oms.local.health.reports import reporting_findings
from oms.messages.link import AnnounceGateway, Gateways
from oms.venue.history.store import Store, tables_of
from oms.venue.link.announcer import PERIOD_NS, Announcer
from tests.support.small_disk import small_disk
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand


@pytest.fixture
def keep(tmp_path, monkeypatch):
    """Run the process on a log with one trade. It calls `sleep` for each of its pauses."""
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 10, "10.00")
    days.order("STH", SELL, 10, "10.00")
    source = Mock(cluster_id=f"{1:016x}", entries=days.read, last_index=0)
    monkeypatch.setattr(report_keeper, "VenueLog", Mock(return_value=source))
    for name in ("os", "gc", "Companion", "Pacer"):
        monkeypatch.setattr(report_keeper, name, Mock())

    def run(log, sleep):
        clock = SimpleNamespace(monotonic=lambda: 0.0, sleep=sleep)
        monkeypatch.setattr(report_keeper, "time", clock)
        (tmp_path / "history.toml").touch()
        report_keeper.keep(tmp_path / "history.toml", log)

    return run


def test_the_process_signals_a_full_disk_and_then_resumes(keep, tmp_path, monkeypatch):
    signals, log, commit = [], Mock(), Store.commit

    def commit_if_space(store, *arguments, **options):
        if len(signals) < 3:
            store.db.execute("PRAGMA max_page_count = 1")
            store.db.execute("CREATE TABLE filler AS SELECT zeroblob(1000000)")
        commit(store, *arguments, **options)

    def sleep(_):
        signals.append(is_signaled(tmp_path))
        if len(signals) == 4:
            raise SystemExit

    monkeypatch.setattr(Store, "commit", commit_if_space)
    with pytest.raises(SystemExit):
        keep(log, sleep)
    assert signals == [False, True, True, False]
    reasons = [call.kwargs["reason"] for call in log.error.call_args_list]
    assert reasons == ["database or disk is full"]
    with closing(sqlite3.connect(tables_of(tmp_path))) as db:
        assert db.execute("SELECT count(*) FROM fill_rows").fetchone() == (2,)


def test_the_process_signals_an_overdue_check_although_it_can_write(keep, tmp_path, monkeypatch):
    signals, check = [], Mock(is_overdue=False)

    def sleep(_):
        signals.append(is_signaled(tmp_path))
        check.is_overdue = len(signals) < 3
        if len(signals) == 4:
            raise SystemExit

    monkeypatch.setattr(report_keeper, "DailyCheck", Mock(return_value=check))
    with pytest.raises(SystemExit):
        keep(Mock(), sleep)
    assert signals == [False, True, True, False]


def test_a_damaged_database_still_ends_the_process(keep, tmp_path):
    tables_of(tmp_path).parent.mkdir()
    tables_of(tmp_path).write_text("This is not a database." * 100)
    with pytest.raises(StorageError, match="not a database"):
        keep(Mock(), Mock(side_effect=AssertionError))


def test_a_gateway_whose_child_exits_twice_is_named(tmp_path, monkeypatch):
    settings, named = tmp_path / "history.toml", []
    settings.touch()
    writer = history_writer.HistoryWriter(settings, Mock())

    def receive(_node_id, _request_id, body):
        listed = Gateways([msgspec.msgpack.decode(body, type=AnnounceGateway)], 0)
        named.append([one.subject for one in reporting_findings(["g1", "h1"], [listed])])
        return True

    def sleep(_):
        announcer.tick(["n1"], len(named) * PERIOD_NS)
        if len(named) == 2:
            settings.unlink()

    announcement = AnnounceGateway(1, "h1", "", 0)
    announcer = Announcer(Mock(ask=receive), announcement, lambda _: True, writer.is_failing)
    clock = SimpleNamespace(monotonic=time.monotonic, sleep=sleep)
    monkeypatch.setattr(history_writer, "time", clock)
    monkeypatch.setattr(history_writer, "_run_child", lambda _: 1)
    writer.supervise()
    assert named == [[], ["h1"]]
    clock.monotonic = lambda: time.monotonic() + 60
    assert not writer.is_failing()


def test_a_database_on_a_full_disk_is_not_advised_to_be_rebuilt(tmp_path):
    with small_disk(tmp_path / "disk", mib=4) as disk:
        Store(disk.path / "history.sqlite").close()
        disk.fill()
        with pytest.raises(StorageError, match="free space on its disk"):
            Store(disk.path / "history.sqlite")
