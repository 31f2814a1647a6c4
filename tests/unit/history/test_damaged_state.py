"""A changed row of the table `state` is named by the check, and a rebuild repairs it."""

import contextlib
import sqlite3
import time

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.errors import StorageError
from oms.history.following import Keeper
from oms.history.log_files import LogFile
from oms.history.store import FILE
from tests.unit.history.days_by_hand import BUY, SELL, DaysByHand


def report(*words):
    return CliRunner().invoke(app, ["report", *map(str, words)], catch_exceptions=False)


@pytest.mark.parametrize(
    "change",
    [
        "data = zeroblob(length(data))",
        "data = x''",
        "log_index = log_index - 1",
        "log_index = log_index + 1",
    ],
)
def test_a_changed_state_is_named_and_rebuilt(tmp_path, change):
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 1, "10.00")
    days.order("STH", SELL, 1, "10.00")
    path = days.write(tmp_path / "day.log")
    places = "--store", tmp_path, "--file", path
    expected = report("fills", *places).stdout
    with contextlib.closing(sqlite3.connect(tmp_path / FILE)) as db, db:
        assert db.execute(f"UPDATE state SET {change}").rowcount == 1

    for options in (places[:2], places):
        done = report("check", *options)
        assert done.exit_code == 1
        assert done.stdout.startswith("no   every table is intact: state\n")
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
