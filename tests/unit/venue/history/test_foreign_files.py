"""Reports change and remove only their own database in the directory of `--store`."""

import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.config import SettingsError
from oms.lab import Market
from oms.venue.history.store import FILE
from tests.support.file_trees import contents


@pytest.fixture(scope="module")
def log(tmp_path_factory: pytest.TempPathFactory) -> Path:
    path = tmp_path_factory.mktemp("log") / "day.log"
    market = Market()
    market.client().enter("ALDER", "BUY", 10, "100.00").outcome()
    market.save(path)
    return path


def report(name: str, log: Path | None, store: Path) -> str:
    words = ["report", name, "--store", str(store), *(["--file", str(log)] if log else [])]
    done = CliRunner().invoke(app, words, catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return done.output


@pytest.mark.parametrize("version", [0, 3])  # 3 is also a layout that is converted.
def test_the_database_of_another_program_is_refused(
    log: Path, tmp_path: Path, version: int
) -> None:
    with closing(sqlite3.connect(tmp_path / FILE)) as db:
        db.executescript(f"CREATE TABLE progress (step); PRAGMA user_version = {version}")
    (tmp_path / "lock").touch()
    before = contents(tmp_path)
    for name, source in (("orders", log), ("orders", None), ("check", None), ("rebuild", log)):
        with pytest.raises(SettingsError, match="database of another program"):
            report(name, source, tmp_path)
        assert contents(tmp_path) == before


def test_copies_of_the_database_remain(log: Path, tmp_path: Path) -> None:
    for suffix in ("-2026-12-01", "-wal.copy", ".anew.copy"):
        (tmp_path / f"{FILE}{suffix}").write_text("a copy")
    before = contents(tmp_path)
    for name in ("orders", "rebuild"):
        report(name, log, tmp_path)
        assert before.items() <= contents(tmp_path).items()


def test_a_rebuild_keeps_a_file_that_it_cannot_recognize(log: Path, tmp_path: Path) -> None:
    for number in (1, 2):
        (tmp_path / FILE).write_text(f"text {number}" * 100)
        assert f"{FILE}.damaged.{number}" in report("rebuild", log, tmp_path)
        assert "ALDER" in report("orders", None, tmp_path)
    for number in (1, 2):
        assert (tmp_path / f"{FILE}.damaged.{number}").read_text() == f"text {number}" * 100


def test_a_rebuild_follows_a_link_only_to_a_reporting_database(log: Path, tmp_path: Path) -> None:
    real, linked = tmp_path / "real", tmp_path / "linked"
    report("orders", log, real)
    linked.mkdir()
    (linked / FILE).symlink_to(real / FILE)
    inode = (real / FILE).stat().st_ino
    report("rebuild", log, linked)
    assert (linked / FILE).is_symlink()
    assert (real / FILE).stat().st_ino != inode
    assert "ALDER" in report("orders", None, linked)

    (real / FILE).write_text("text" * 100)
    before = contents(tmp_path)
    with pytest.raises(SettingsError, match="symbolic link"):
        report("rebuild", log, linked)
    assert contents(tmp_path) == before
