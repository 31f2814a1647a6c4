"""An empty report names the day that was asked for, and the days that have data."""

from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.lab import Market


@pytest.mark.parametrize(
    ("asked", "said"),
    [
        ((), "orders: no rows for 2026-01-05"),
        (
            ("--date", "2026-01-04"),
            "orders: no rows for 2026-01-04; the reporting database covers 2026-01-05",
        ),
    ],
)
def test_other_days_are_named_only_where_the_wrong_ones_were_asked_for(
    tmp_path: Path, asked: tuple[str, ...], said: str
) -> None:
    """Without `--date` the day is the right one: it only has no orders yet."""
    Market().save(tmp_path / "day.log")
    places = ("--file", str(tmp_path / "day.log"), "--store", str(tmp_path / "tables"))
    done = CliRunner().invoke(app, ["report", "orders", *places, *asked])
    assert done.exit_code == 0, done.output
    assert done.stderr.splitlines()[-1] == said
