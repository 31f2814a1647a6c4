"""A report ends its transaction although nobody reads its output, and then prints all of it."""

import contextlib
import fcntl
import os
import sqlite3
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.cli.report import reports, spool
from oms.errors import StorageError
from oms.venue.history.store import FILE, LAYOUT
from perf.report_workload import build
from tests.support.small_disk import small_disk

FILLS = 400
PIPE_BYTES = 4_096
WAIT_S = 20


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    made = tmp_path_factory.mktemp("slow_readers")
    build(made / FILE, FILLS, rare_trades=1)
    return made


@contextlib.contextmanager
def small_pipe():
    read_end, write_end = os.pipe()
    fcntl.fcntl(write_end, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
    with os.fdopen(read_end, "rb") as reader, os.fdopen(write_end, "w") as writer:
        yield reader, writer


def can_truncate_journal(path) -> bool:
    with contextlib.closing(sqlite3.connect(path, timeout=0, isolation_level=None)) as db:
        try:
            db.execute(f"PRAGMA user_version = {LAYOUT}")  # This writes a page.
            return not db.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone()[0]
        except sqlite3.OperationalError:  # The report locks the database while it closes it.
            return False


@pytest.mark.parametrize(
    ("stream", "options"),
    [
        ("stdout", "--format csv"),
        ("stdout", "--format json"),
        ("stdout", "--format table --account AB"),
        ("stderr", "--format csv --date 2026-03-09"),
    ],
)
def test_a_full_pipe_keeps_no_transaction_open(directory, monkeypatch, stream, options):
    words = ["report", "fills", "--store", str(directory), *options.split()]
    expected = getattr(CliRunner().invoke(app, words, catch_exceptions=False), stream)
    assert expected
    has_begun, catalog_of = threading.Event(), reports.catalog_of
    monkeypatch.setattr(
        reports, "catalog_of", lambda *given: (catalog_of(*given), has_begun.set())[0]
    )
    monkeypatch.setattr(spool, "MEMORY_BYTES_MAX", 1_000)

    def read_late(reader):
        until_s = time.monotonic() + WAIT_S
        has_begun.wait(WAIT_S)
        while (
            not (is_free := can_truncate_journal(directory / FILE)) and time.monotonic() < until_s
        ):
            time.sleep(0.01)
        return is_free, reader.read()

    with small_pipe() as (reader, writer), ThreadPoolExecutor() as pool:
        filler = bytes(fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))
        os.write(writer.fileno(), filler)
        result = pool.submit(read_late, reader)
        with writer, monkeypatch.context() as patch:
            writer.reconfigure(line_buffering=True)
            patch.setattr(sys, stream, writer)
            app(words, standalone_mode=False)
        assert result.result() == (True, filler + expected.encode())


def test_a_prompt_reader_gets_rows_at_once_and_can_end_the_report():
    with small_pipe() as (reader, writer), contextlib.redirect_stdout(writer):
        with spool.spooled_output():
            print("first", flush=True)
            os.set_blocking(reader.fileno(), False)
            assert reader.read() == b"first\n"
            reader.close()
            with pytest.raises(BrokenPipeError):
                print("second", flush=True)
        with contextlib.suppress(BrokenPipeError):
            writer.close()


def test_a_reader_that_stays_behind_does_not_make_the_backlog_grow(tmp_path, monkeypatch):
    path, behind = tmp_path / "backlog", 20
    monkeypatch.setattr(spool, "_temporary_file", lambda: path.open("w+b"))
    pages = [f"{number:08}" * (PIPE_BYTES // 8) for number in range(10 * behind)]
    with small_pipe() as (reader, writer), ThreadPoolExecutor() as pool:
        received, sizes = b"", []
        with writer, contextlib.redirect_stdout(writer), spool.spooled_output():
            for number, page in enumerate(pages):
                print(page, end="", flush=True)
                sizes.append(path.stat().st_size)
                if number >= behind:
                    received += os.read(reader.fileno(), PIPE_BYTES)
            rest = pool.submit(reader.read)
        assert received + rest.result() == "".join(pages).encode()
    assert max(sizes) <= 2 * (behind + 1) * PIPE_BYTES


def test_a_full_temporary_directory_is_named(tmp_path, monkeypatch):
    monkeypatch.setattr(spool, "MEMORY_BYTES_MAX", 1_000)
    with small_disk(tmp_path / "disk", mib=1) as disk, small_pipe() as (_, writer):
        monkeypatch.setattr(tempfile, "tempdir", str(disk.path))
        with (
            contextlib.redirect_stdout(writer),
            pytest.raises(StorageError, match=r"(?s)No space left.*TMPDIR"),
            spool.spooled_output(),
        ):
            sys.stdout.writelines(["row\n" * 100] * 5_000)
