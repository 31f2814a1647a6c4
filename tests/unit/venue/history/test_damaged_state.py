"""A changed row of the table `state_rows` is named by the check, and a rebuild repairs it."""

import contextlib
import sqlite3
import time

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.errors import StorageError
from oms.venue.history import state_rows
from oms.venue.history.log_files import LogFile
from oms.venue.history.store import FILE
from oms.venue.history.writing.following import Keeper
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand


def report(*words):
    return CliRunner().invoke(app, ["report", *map(str, words)], catch_exceptions=False)


@pytest.mark.parametrize(
    "change",
    [
        "UPDATE state_rows SET data = zeroblob(length(data)) WHERE part = 2",
        "UPDATE state_rows SET data = x''",
        "UPDATE state_rows SET log_index = log_index - 1",
        "UPDATE state_rows SET log_index = log_index + 1",
        "UPDATE state_rows SET log_index = log_index + 1 WHERE part = 2",
        "DELETE FROM state_rows WHERE part = (SELECT max(part) FROM state_rows)",
    ],
)
def test_a_changed_state_is_named_and_rebuilt(tmp_path, monkeypatch, change):
    monkeypatch.setattr(state_rows, "PART_BYTES_MAX", 1_000)
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 1, "10.00")
    days.order("STH", SELL, 1, "10.00")
    path = days.write(tmp_path / "day.log")
    places = "--store", tmp_path, "--file", path
    expected = report("fills", *places).stdout
    with contextlib.closing(sqlite3.connect(tmp_path / FILE)) as db, db:
        assert db.execute(change).rowcount

    for options in (places[:2], places):
        done = report("check", *options)
        assert done.exit_code == 1
        assert done.stdout.startswith("no   every table is intact: state_rows\n")
    with pytest.raises(StorageError, match="oms report rebuild"):
        report("fills", *places)
    log = LogFile(path)
    with (
        contextlib.closing(Keeper(tmp_path / FILE, log.cluster_id, log.entries)) as keeper,
        pytest.raises(StorageError, match="oms report rebuild"),
    ):
        keeper.turn(time.monotonic)

    assert report("rebuild", *places).exit_code == 0
    assert report("check", *places).exit_code == 0
    assert report("fills", *places).stdout == expected
