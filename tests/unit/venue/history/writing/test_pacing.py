"""The reporting process leaves the cores and the disk to the nodes."""

import itertools
import sqlite3
from contextlib import closing

from oms.venue.history.store import FILE
from oms.venue.history.writing import pacing, stored_state
from oms.venue.history.writing.following import Keeper
from tests.unit.venue.history.days_by_hand import BUY, DaysByHand

STEP_S = 0.000_01


def test_work_rests_after_each_slice_until_the_turn_is_late():
    now_s, rests = 0.0, [0.0]
    pacer = pacing.Pacer(lambda: now_s, lambda _: rests.append(now_s))
    pacer.begin_turn()
    while now_s < 2 * pacing.PACED_S:
        now_s += STEP_S
        pacer.rest_if_due()
    slices = [later - earlier for earlier, later in itertools.pairwise(rests)]
    assert pacing.SLICE_S - STEP_S < min(slices) <= max(slices) < pacing.SLICE_S + 2 * STEP_S
    assert pacing.PACED_S - 2 * pacing.SLICE_S < rests[-1] < pacing.PACED_S


def test_a_large_state_is_stored_only_after_many_events_or_a_change_of_day(tmp_path, monkeypatch):
    monkeypatch.setattr(stored_state, "SMALL_STATE_BYTES", 0)
    days, times = DaysByHand("2026-03-02 14:00:00"), itertools.count(step=10)
    query = "SELECT p.log_index, s.log_index = p.log_index FROM progress AS p, state_rows AS s"

    def stores_state():
        now_s = next(times)
        assert keeper.turn(lambda: now_s) is not None
        with closing(sqlite3.connect(tmp_path / FILE)) as db:
            log_index, is_stored = db.execute(query).fetchone()
        assert log_index == len(days.entries)
        return is_stored

    with closing(Keeper(tmp_path / FILE, f"{1:016x}", days.read)) as keeper:
        assert stores_state()
        days.order("NRTH", BUY, 10, "10.00")
        assert not stores_state()
        assert keeper.turn(lambda: next(times)) is None  # A quiet venue causes no further work.
        days.order("NRTH", BUY, 10, "10.00")
        with monkeypatch.context() as patch:
            patch.setattr(stored_state, "STATE_BYTES_PER_EVENT", 1 << 30)
            assert stores_state()
        days.end_day()
        days.start_day(20260303, "2026-03-03 00:00:00")
        assert stores_state()


def test_a_backlog_does_not_force_a_large_state_to_be_stored(tmp_path, monkeypatch):
    monkeypatch.setattr(stored_state, "SMALL_STATE_BYTES", 0)
    monkeypatch.setattr(stored_state, "STATE_EVERY_EVENTS", 1)
    days = DaysByHand("2026-03-02 14:00:00")
    with closing(Keeper(tmp_path / FILE, f"{1:016x}", days.read)) as keeper:
        first = keeper.turn(lambda: 0).log_index
        days.order("NRTH", BUY, 10, "10.00")
        keeper.turn(lambda: 0)
        assert keeper._store.state_index == first < keeper._store.progress().log_index
        monkeypatch.setattr(stored_state, "STATE_BYTES_PER_EVENT", 1 << 30)
        days.order("NRTH", BUY, 10, "10.00")
        keeper.turn(lambda: 0)
        assert keeper._store.state_index == len(days.entries)
