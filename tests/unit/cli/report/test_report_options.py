"""An option that would not have its effect is rejected or mentioned."""

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand


@pytest.fixture
def log(tmp_path):
    days = DaysByHand("2026-03-02 14:00:00")
    days.order("NRTH", BUY, 1, "10.00")
    days.order("STH", SELL, 1, "10.00")
    return days.write(tmp_path / "day.log")


def report(*words, env=None):
    return CliRunner().invoke(app, ["report", *map(str, words)], env=env, catch_exceptions=False)


@pytest.mark.parametrize(
    ("command", "option", "first", "last"),
    [
        ("fills", "--account", "STH", "NRTH"),
        ("orders", "--account", "NRTH", "STH"),
        ("trades", "--from", "2026-03-03", "2026-03-02"),
        ("market", "--date", "2026-03-03", "2026-03-02"),
    ],
)
def test_a_repeated_filter_is_rejected(log, command, option, first, last):
    words = command, "--file", log, "--store", log.parent / "store", option, first
    assert report(*words).exit_code == 0
    twice = report(*words, option, last)
    assert (twice.exit_code, twice.stdout) == (2, "")
    assert f"The option {option} can be given only once" in twice.stderr


@pytest.mark.parametrize(
    "line",
    [
        "status --data a --data b",
        "status --data a --cluster b",
        "up --data a --pin --no-pin",
        "admin set-risk --data a --account A --max-open-orders 1 --max-open-orders=2",
        "admin show account A --data a --data b",
        "log events --data a --account A --account B",
    ],
)
def test_every_command_rejects_a_repeated_option(line, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    done = CliRunner().invoke(app, line.split(), catch_exceptions=False)
    assert done.exit_code == 2
    assert "can be given only once" in done.stderr


def test_only_an_explicit_data_option_is_mentioned_beside_a_file(log, tmp_path):
    words, data = ("fills", "--file", log, "--store", tmp_path / "store"), str(tmp_path)
    implicit, explicit = report(*words, env={"OMS_DATA": data}), report(*words, "--data", data)
    assert (implicit.exit_code, implicit.stderr) == (0, "")
    assert (explicit.exit_code, explicit.stdout) == (0, implicit.stdout)
    assert explicit.stderr.startswith("--data is ignored")


@pytest.mark.parametrize(
    ("name", "is_mentioned"),
    [("a.parquet", True), ("a.json", True), ("a.csv", False), ("a.txt", False)],
)
def test_a_format_that_contradicts_the_extension_is_mentioned(log, tmp_path, name, is_mentioned):
    out = tmp_path / name
    done = report("fills", "--file", log, "--store", tmp_path, "--format", "csv", "--out", out)
    assert out.read_text().startswith("trading_date,")
    assert ("is written in the format csv" in done.stderr) == is_mentioned
