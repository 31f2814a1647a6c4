"""A report mentions an option that would not have its effect."""

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from tests.unit.history.days_by_hand import BUY, SELL, DaysByHand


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
def test_a_repeated_filter_is_mentioned(log, command, option, first, last):
    """Released programs can override an earlier value in this way."""
    once = report(command, "--file", log, "--store", log.parent / "store", option, last)
    twice = report(
        command, "--file", log, "--store", log.parent / "store", option, first, option, last
    )
    assert (twice.exit_code, twice.stdout) == (0, once.stdout)
    assert f"only the last {option} is used" in twice.stderr
    assert "only the last" not in once.stderr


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
