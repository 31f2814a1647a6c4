"""A database on a read-only file system is read, or the error names the true cause."""

import gzip
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.cli.report import reports
from oms.errors import QuorateError, StorageError
from oms.venue.history.postgres.source import open_source
from oms.venue.history.store import FILE, Store
from tests.support.small_disk import small_disk
from tests.unit.venue.history.two_days import two_days
from tests.unit.venue.history.writing.test_positions_view import update


def report(name, directory, *options):
    words = ["report", name, "--store", directory, *options]
    done = CliRunner().invoke(app, list(map(str, words)), catch_exceptions=False)
    assert done.exit_code == 0
    return done.stdout


def exported_fills(directory):
    with open_source(directory / FILE) as source:
        return source.batch_after(0).fills.row_count


@pytest.fixture
def disk(tmp_path):
    with small_disk(tmp_path / "copy?", mib=8) as mounted:
        yield mounted


@pytest.fixture
def original(tmp_path):
    """An open database, whose rows are still in its write-ahead log."""
    with closing(Store(tmp_path / FILE)) as store:
        update(store, two_days())
        yield store


def copy(original, disk, *suffixes):
    for suffix in ("", *suffixes):
        shutil.copy(f"{original.path}{suffix}", disk.path)
    disk.remount("ro")


@pytest.mark.parametrize("kind", ["closed", "open", "empty WAL", "vacuumed"])
def test_a_copy_has_the_same_reports(original, disk, tmp_path, kind):
    if kind == "vacuumed":
        original.db.execute("VACUUM INTO ?", (str(disk.path / FILE),))
        disk.remount("ro")
    elif kind == "open":
        copy(original, disk, "-wal", "-shm")
    else:
        original.shorten_journal()
        copy(original, disk, *(["-wal"] if kind == "empty WAL" else []))
    for name in ("fills", "check"):
        assert report(name, disk.path) == report(name, tmp_path)
    assert exported_fills(disk.path) == exported_fills(tmp_path) > 0


def test_a_write_ahead_log_is_never_ignored(original, disk):
    copy(original, disk, "-wal")
    for read in (lambda: report("fills", disk.path), lambda: exported_fills(disk.path)):
        with pytest.raises(QuorateError, match=r"read-only.*history\.sqlite-wal"):
            read()


def test_a_command_that_must_write_names_the_file_system(disk, tmp_path):
    released = gzip.decompress(Path("tests/golden/tables_v6.sqlite.gz").read_bytes())
    (disk.path / FILE).write_bytes(released)
    disk.remount("ro")
    with pytest.raises(StorageError, match=r"must be migrated.*Read-only file system"):
        report("fills", disk.path)
    with pytest.raises(StorageError, match="Read-only file system"):
        report("rebuild", disk.path, "--file", two_days().write(tmp_path / "log"))


def test_a_change_during_the_read_is_an_error(original, disk, tmp_path, monkeypatch):
    def change(*_, **__):
        disk.remount("rw")
        with closing(sqlite3.connect(disk.path / FILE)) as db, db:
            db.execute("INSERT INTO process_log VALUES ('n1', 'f', random(), 1, '', '', '')")
        disk.remount("ro")

    original.shorten_journal()
    copy(original, disk)
    monkeypatch.setattr(reports, "require_days", change)
    with pytest.raises(StorageError, match="changed it while"):
        report("fills", disk.path, "--out", tmp_path / "fills.csv")
    assert not (tmp_path / "fills.csv").exists()
    with pytest.raises(QuorateError, match="changed it while"), open_source(disk.path / FILE):
        change()
