"""A report shows its progress, survives every signal, and resumes.

The process sends the signal to itself when it reports its progress, so no test depends on timing.
"""

import contextlib
import os
import pty
import signal
import sqlite3
import subprocess
import sys
from types import SimpleNamespace

import pytest
from typer.testing import CliRunner

from oms.cli import progress as progress_module
from oms.cli.main import app
from oms.cli.report import export, tables
from oms.venue.history.store import FILE
from oms.venue.history.writing import following, projector
from oms.venue.history.writing.rebuilding import SUFFIX
from tests.unit.venue.history.days_by_hand import BUY, SELL, DaysByHand

EVENTS_PER_COMMIT = 40
TRADES = 40
KILLED = f"""
import contextlib, signal, sys
from oms.cli import progress
from oms.venue.history.writing import projector

@contextlib.contextmanager
def killing(title, unit, **options):
    def on_progress(done, total):
        if title != "reading the log":
            signal.raise_signal(signal.SIGKILL)
    yield on_progress

progress.progress, projector.EVENTS_MAX = killing, {EVENTS_PER_COMMIT}
from oms.cli.main import main
main()
"""


def write_log(path, price):
    days = DaysByHand("2026-03-02 14:00:00")
    for _ in range(TRADES):
        days.order("NRTH", BUY, 1, price)
        days.order("STH", SELL, 1, price)
    return days.write(path)


@pytest.fixture
def log(tmp_path, monkeypatch):
    monkeypatch.setattr(projector, "EVENTS_MAX", EVENTS_PER_COMMIT)
    return write_log(tmp_path / "day.log", "10.00")


@pytest.fixture
def starts(monkeypatch):
    """The log index at which each run begins to add rows."""
    indexes, follow = [], following.follow

    def noting(running, *others):
        indexes.append(running.next_index)
        follow(running, *others)

    monkeypatch.setattr(following, "follow", noting)
    return indexes


def report(*words):
    return CliRunner().invoke(app, ["report", *map(str, words)], catch_exceptions=False)


def interrupt(number, *words):
    """Run a report that gets the signal in the middle of its work, and return its messages."""
    if number == signal.SIGKILL:
        command = [sys.executable, "-c", KILLED, "report", *map(str, words)]
        assert subprocess.run(command, check=False).returncode == -number
        return None

    def signaling(_title, _unit, **_options):
        return contextlib.nullcontext(lambda _done, _total: signal.raise_signal(number))

    before = signal.signal(number, signal.default_int_handler)  # A background job ignores SIGINT.
    try:
        with pytest.MonkeyPatch.context() as patch:
            for module in (tables, export):
                patch.setattr(module, "progress", signaling)
            done = report(*words)
        assert signal.getsignal(number) is signal.default_int_handler
    finally:
        signal.signal(number, before)
    assert (done.exit_code, done.stdout) == (128 + number, "")
    return done.stderr


def assert_complete(log, store):
    assert report("check", "--store", store).exit_code == 0
    expected = report("fills", "--file", log, "--store", log.with_name("other")).stdout
    assert report("fills", "--store", store).stdout == expected
    assert expected.count("\n") == 1 + 2 * TRADES


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL])
@pytest.mark.parametrize("name", ["fills", "rebuild"])
def test_the_next_run_resumes(log, tmp_path, starts, name, number):
    store = tmp_path / "store"
    words = [name, "--file", log, "--store", store]
    words += ["--out", tmp_path / "fills.csv"] if name == "fills" else []
    message = interrupt(number, *words)
    assert message is None or "resumes where this one stopped" in message
    assert {path.name for path in tmp_path.iterdir()} == {"day.log", "store"}
    starts.clear()
    assert report(*words).exit_code == 0
    assert starts[0] > 1
    assert_complete(log, store)
    assert not list(store.glob(f"*{SUFFIX}*"))


def test_a_report_without_a_log_says_where_an_incomplete_database_ends(log, tmp_path):
    interrupt(signal.SIGINT, "fills", "--file", log, "--store", tmp_path)
    with contextlib.closing(sqlite3.connect(tmp_path / FILE)) as db:
        (log_index,) = db.execute("SELECT log_index FROM progress").fetchone()
    done = report("fills", "--store", tmp_path, "--partial")
    assert done.exit_code == 0
    assert done.stderr.startswith(
        f"warning: the reporting database ends at log index {log_index} on 2026-"
    )
    assert report("fills", "--file", log, "--store", tmp_path).stderr == ""
    assert report("fills", "--store", tmp_path).stderr == ""


def test_a_check_resumes(log, tmp_path, starts):
    words = "check", "--file", log, "--store", tmp_path
    assert "resumes" in interrupt(signal.SIGINT, *words)
    assert report(*words).exit_code == 0
    assert starts[0] == 1 < starts[1]


@pytest.mark.parametrize("meanwhile", ["a report", "another log", "a changed value", "garbage"])
def test_a_rebuild_resumes_only_an_intact_database_of_its_log(log, tmp_path, starts, meanwhile):
    store = tmp_path / "store"
    place, unfinished = ("--file", log, "--store", store), store / f"{FILE}{SUFFIX}"
    for _ in range(3):
        interrupt(signal.SIGINT, "rebuild", *place)
    if meanwhile == "a report":
        assert report("fills", *place).exit_code == 0
    elif meanwhile == "another log":
        write_log(log, "10.01")
    elif meanwhile == "garbage":
        unfinished.write_bytes(b"garbage" * 1_000)
    else:
        with contextlib.closing(sqlite3.connect(unfinished)) as db, db:
            assert db.execute("UPDATE fill_rows SET price_e4 = 1").rowcount
    done = report("rebuild", *place)
    assert ("resuming" in done.stderr) == (starts[-1] > 1) == (meanwhile == "a report")
    assert_complete(log, store)


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGKILL])
def test_an_interrupted_export_leaves_no_file(log, tmp_path, number):
    message = interrupt(number, "orders", "--file", log, "--out", tmp_path / "orders.parquet")
    assert message in {None, "interrupted; no report was written\n"}
    assert list(tmp_path.iterdir()) == [log]


def test_progress_without_a_terminal_is_plain_lines_on_standard_error(log, tmp_path, monkeypatch):
    monkeypatch.setattr(progress_module, "PLAIN_LINE_S", 0.0)
    monkeypatch.setattr(tables, "PROGRESS_BYTES", 1_000)
    for words in (
        ("fills", "--store", tmp_path / "fills"),
        ("check", "--store", tmp_path / "check"),
        ("rebuild", "--store", tmp_path / "rebuild"),
        ("book", "--symbol", "ALDER"),
        ("itch", "--out", tmp_path / "day.itch"),
    ):
        done = report(*words, "--file", log)
        assert " s left\n" in done.stderr, words
        assert " of about " in done.stderr, words
        assert " 0 entries/s" not in done.stderr
        assert "\x1b" not in done.stderr
        assert "entries/s" not in done.stdout


def test_a_terminal_gets_a_bar(log, tmp_path):
    screen, terminal = pty.openpty()
    command = [sys.executable, "-m", "oms.cli.main", "report", "trades", "--file", str(log)]
    with subprocess.Popen(
        [*command, "--store", str(tmp_path)],
        stdout=subprocess.PIPE,
        stderr=terminal,
        env=os.environ | {"TERM": "xterm", "COLUMNS": "120"},
    ) as process:
        os.close(terminal)
        shown = b""
        with contextlib.suppress(OSError):  # Linux reports the end of a terminal as an error.
            while more := os.read(screen, 4_096):
                shown += more
        os.close(screen)
        assert process.stdout.read().count(b"\n") == 1 + TRADES
    assert "━" in shown.decode()
    assert b" entries" in shown
    assert b"-:--:--" not in shown


def test_the_bar_has_the_time_remaining_although_its_total_changes(monkeypatch, capsys):
    clock = SimpleNamespace(monotonic=lambda: now)
    monkeypatch.setattr(progress_module, "time", clock)
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    for name, value in {"TERM": "xterm", "COLUMNS": "120"}.items():
        monkeypatch.setenv(name, value)
    with progress_module.progress("history", "entries", is_estimate=True) as on_progress:
        now = 0
        on_progress(100, 7_000)
        now = 2
        on_progress(300, 7_800)
    assert "300 of about 7,800 entries, 100 entries/s, 0:01:15 left" in capsys.readouterr().err
