"""While `history` runs, a report waits for it and writes nothing. It is current in any case."""

import contextlib
import itertools
from types import SimpleNamespace

import pytest

from oms._core import Engine
from oms.cli.report import kept_tables, tables
from oms.cli.report.places import ReportPaths
from oms.config import SettingsError
from oms.venue.history.keeper_presence import keeping
from oms.venue.history.store import tables_of
from oms.venue.history.writing import following
from tests.unit.venue.history.days_by_hand import BUY, DaysByHand

HOLD = "SELECT hold_e4 FROM balances WHERE account_id = 1 AND trading_date = 0"


class Scene:
    """A venue's log and its `history`, which takes a turn whenever a report sleeps."""

    cluster_id, last_index, doubt = "1", 0, ""

    def __init__(self, data):
        self.days = DaysByHand("2026-03-02 10:00:00")
        self.places, self.path = ReportPaths(data, None, None), tables_of(data)
        self.path.parent.mkdir()
        self.keeper = following.Keeper(self.path, self.cluster_id, self.days.read)
        self.is_stuck, self.has_leader, self.slept_s = False, True, 0.0
        self._clock = itertools.count(step=0.001)
        while self.keeper.turn(self._clock.__next__) is None:
            pass
        self.days.order("NRTH", BUY, 100, "9.00")

    def sleep(self, seconds):
        self.slept_s += seconds
        if not self.is_stuck:
            self.keeper.turn(lambda: next(self._clock) + self.slept_s)

    def entries(self, from_index):
        return self.days.read(from_index)

    def leader_index(self):
        return len(self.days.entries) if self.has_leader else None

    def confirms(self, log_index, digest):
        engine = Engine()
        for index, entry in itertools.islice(self.entries(1), log_index):
            engine.apply(index, entry)
        return digest == f"{engine.digest():016x}"

    def compare(self, log_index, digest):
        assert self.confirms(log_index, digest)

    def close(self):
        pass

    def report(self, **options):
        """Return the hold that a report sees, and whether the report has written."""
        with contextlib.closing(tables.for_reading(self.places, **options)) as store:
            return store.db.execute(HOLD).fetchone()[0], store.db.total_changes > 0


@pytest.fixture
def scene(tmp_path, monkeypatch):
    scene = Scene(tmp_path)
    clock = SimpleNamespace(monotonic=lambda: scene.slept_s, sleep=scene.sleep)
    monkeypatch.setattr(kept_tables, "time", clock)
    for module in (tables, kept_tables):
        monkeypatch.setattr(module, "VenueLog", lambda *_, **__: scene)
    with contextlib.closing(scene.keeper):
        yield scene


def test_a_report_waits_for_the_balances_and_only_reads(scene):
    with keeping(scene.path.parent):
        assert scene.report() == (9_000_000, False)


def test_a_report_does_not_wait_without_history(scene):
    assert scene.report() == (9_000_000, True)
    assert scene.slept_s == 0


@pytest.mark.parametrize(("field", "value"), [("is_stuck", True), ("has_leader", False)])
def test_a_report_updates_the_database_if_history_cannot(scene, field, value):
    setattr(scene, field, value)
    with keeping(scene.path.parent):
        assert scene.report() == (9_000_000, True)


def test_the_database_of_another_log_is_rejected(scene):
    scene.days, scene.is_stuck = DaysByHand("2026-03-02 11:00:00"), True
    with keeping(scene.path.parent), pytest.raises(SettingsError, match="does not match this log"):
        scene.report()


def test_the_report_of_processes_has_the_latest_lines(scene, tmp_path):
    (tmp_path / "logs").mkdir()
    (tmp_path / "logs/n1.log").write_text('{"ts": 1, "level": "info", "event": "started"}\n')
    with keeping(scene.path.parent):
        store = tables.for_reading(scene.places, with_process_logs=True)
    with contextlib.closing(store):
        assert store.db.execute("SELECT event FROM process_log").fetchall() == [("started",)]
