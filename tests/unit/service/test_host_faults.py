"""Services outlast SIGHUP, stalled disks and simple file systems, and log why a start failed."""

import errno
import fcntl
import json
import os
import re
import signal
import sys

import pytest

from oms.runtime import hangup
from oms.runtime.process_log import report_failed_start
from oms.service import units
from oms.venue.history.writing.process_logs import journal_rows
from oms.venue.node.recovery.apply_note import ApplyNote
from oms.venue.node.recovery.storage_hint import storage_hint

PLACE = units.Place("/opt/python", "/srv/venue")


@pytest.mark.parametrize(
    "files",
    [
        units.files(PLACE, [units.unit_of("timetable")]),
        units.operators_files(PLACE, "olga"),
        units.export_files(PLACE, None, ["--to=x"]),
    ],
)
def test_every_kind_of_unit_is_prepared(files):
    assert units.is_generated(files[units.RETRY_UNIT])
    for text in (text for text in files.values() if "/opt/python" in text):
        assert "OnFailure=quorate-retry@%n.service\n" in text
        assert "SyslogLevel=err\n" in text
        assert (f"Slice={units.SLICE}\n" in text) == (f"PartOf={units.TARGET}\n" in text)
        assert all(int(limit) > 60 for limit in re.findall(r"(?:Watchdog|Stop)Sec=(.*)", text))


@pytest.mark.parametrize("has_terminal", [False, True])
def test_sighup_is_ignored_without_a_terminal(tmp_path, monkeypatch, has_terminal):
    monkeypatch.setattr(os, "ctermid", lambda: os.devnull if has_terminal else tmp_path / "none")
    before = signal.signal(signal.SIGHUP, signal.SIG_DFL)
    try:
        hangup.ignore_unless_in_terminal()
    finally:
        after = signal.signal(signal.SIGHUP, before)
    assert after == (signal.SIG_DFL if has_terminal else signal.SIG_IGN)


def test_the_apply_note_needs_no_fallocate(tmp_path, monkeypatch):
    def emulate(fd, offset, size):
        """Behave as glibc does on a file system without fallocate(2)."""
        if fcntl.fcntl(fd, fcntl.F_GETFL) & os.O_APPEND:
            raise OSError(errno.EBADF, "Bad file descriptor")
        os.ftruncate(fd, offset + size)

    monkeypatch.setattr(os, "posix_fallocate", emulate, raising=False)
    ApplyNote(tmp_path / "applying").close()


@pytest.mark.parametrize("name", ["EACCES", "EPERM", "EBADF", "ENOSPC", "EROFS", "EIO"])
def test_only_a_lack_of_permission_gets_that_hint(name):
    hint = storage_hint(OSError(getattr(errno, name), name))
    assert ("permission" in hint) == (name in {"EACCES", "EPERM"})


def test_a_failed_start_is_one_error_in_the_journal(tmp_path, monkeypatch):
    with (tmp_path / "journal").open("w") as stream, monkeypatch.context() as patch:
        found = os.fstat(stream.fileno())
        patch.setenv("JOURNAL_STREAM", f"{found.st_dev}:{found.st_ino}")
        patch.setattr(sys, "stderr", stream)
        report_failed_start("g1", ValueError("two\nlines"))
    line = (tmp_path / "journal").read_text()
    assert line.startswith("<3>")
    assert json.loads(line[3:])["reason"] == "two\nlines"


def test_the_journal_is_copied_once():
    node, retry = "quorate-node@n1.service", "quorate-retry@quorate-node@n1.service.service"
    entries = [
        json.dumps({"__REALTIME_TIMESTAMP": "7", "PRIORITY": "3"} | entry).encode()
        for entry in (
            {"_SYSTEMD_UNIT": node, "MESSAGE": '{"level": "warning", "event": "slow_sync"}'},
            {"_SYSTEMD_UNIT": "quorate-history.service", "MESSAGE": [255]},
            {"_SYSTEMD_UNIT": retry, "MESSAGE": "A dependency job failed."},
            {"UNIT": node, "MESSAGE": "Started", "PRIORITY": "6"},
            {"UNIT": node, "MESSAGE": "Watchdog timeout"},
        )
    ]
    rows = list(journal_rows(entries, 0))
    assert [(row[0], *row[4:6]) for row in rows] == [
        ("n1", "warning", "slow_sync"),
        ("history", "error", "text"),
        ("n1", "error", "text"),
    ]
    assert list(journal_rows(entries, rows[0][2])) == rows[1:]
