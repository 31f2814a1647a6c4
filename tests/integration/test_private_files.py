"""No other user can read a venue's files, however the venue was created or started."""

import contextlib
import os
import stat
import subprocess
from pathlib import Path

import pytest

from oms.datadir.privacy import make_private
from oms.local.venue import LocalVenue
from oms.runtime.children import module_command
from tests.integration.test_up_down import oms
from tests.unit.local.site.folders import format_node, make

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]


@pytest.fixture(autouse=True)
def usual_umask():
    before = os.umask(0o022)
    yield
    os.umask(before)


def modes(folder: Path) -> dict[str, int]:
    found = {}
    for path in (folder, *folder.rglob("*")):
        with contextlib.suppress(FileNotFoundError):  # A running process has removed the file.
            found[str(path.relative_to(folder))] = stat.S_IMODE(path.lstat().st_mode)
    return found


def open_to_others(folder: Path) -> list[str]:
    return [name for name, mode in modes(folder).items() if mode & 0o077]


def open_up(folder: Path) -> None:
    """An earlier release restricted little more than the secrets."""
    for path in (folder, *folder.rglob("*")):
        if path.parent.name != "keys":
            path.chmod(0o755 if path.is_dir() else 0o644)


def test_every_way_of_starting_leaves_only_private_files(tmp_path, monkeypatch):
    data, outputs = tmp_path / "data", tmp_path / "outputs"
    data.mkdir(mode=0o755)
    outputs.mkdir(mode=0o700)
    here = ("--data", str(data))
    try:
        oms("up", *here, "--nodes", "1")
        oms("admin", "day", "end", *here)
        oms("admin", "day", "start", *here)
        oms("report", "admin", *here, "--out", str(outputs / "admin.csv"))
        oms("report", "check", *here, "--store", str(outputs / "store"))
        oms("report", "itch", *here, "--out", str(outputs / "day.itch"))
        oms("log", "export", *here, "--out", str(outputs / "log.jsonl"))
        oms("backup", str(outputs / "backup"), *here)
        assert {"history/history.sqlite-wal", "n1/events.log", "n1/archive"} <= modes(data).keys()
        assert open_to_others(data) + open_to_others(outputs) == []
    finally:
        oms("down", *here)

    open_up(data)
    with contextlib.closing(LocalVenue.open(data)) as venue:
        try:
            venue.start_node("n1")
            assert open_to_others(data) == []
        finally:
            venue.stop()

    open_up(data)
    command = [*module_command("oms.service.main"), *here, "history"]
    with subprocess.Popen(command, stderr=subprocess.PIPE) as service:
        try:
            assert service.stderr is not None
            assert any(b'"started"' in line for line in service.stderr)
            assert open_to_others(data) == []
        finally:
            service.terminate()

    monkeypatch.setattr("oms.local.host.bind_error", lambda _host, _port: None)
    make(tmp_path / "site")
    assert open_to_others(tmp_path / "site") == []
    open_up(tmp_path / "site/n1")
    format_node(tmp_path / "site")
    assert open_to_others(tmp_path / "site/n1") == []


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can assign any group")
def test_a_start_keeps_the_access_of_the_group_that_reads_the_database(tmp_path):
    data, elsewhere = tmp_path / "data", tmp_path / "elsewhere"
    for name in ("keys", "history", "n1"):
        (data / name).mkdir(parents=True)
    for path in (elsewhere, data / "history/history.sqlite", data / "n1/events.log"):
        path.touch()
    (data / "n1/link").symlink_to(elsewhere)
    os.chown(data / "history", -1, os.getegid() + 1)
    (data / "history").chmod(0o2755)
    make_private(data)
    assert modes(data) == {
        ".": 0o710, "history": 0o2750, "history/history.sqlite": 0o640, "keys": 0o700,
        "n1": 0o700, "n1/events.log": 0o600, "n1/link": 0o777,
    }  # fmt: skip
    assert stat.S_IMODE(elsewhere.stat().st_mode) == 0o644


def test_the_files_of_a_bot_keep_their_modes_in_a_closed_directory(tmp_path):
    script = tmp_path / "bots/GUEST/files/run.sh"
    script.parent.mkdir(parents=True)
    script.touch(0o755)
    make_private(tmp_path)
    assert [path.stat().st_mode & 0o777 for path in (tmp_path / "bots", script)] == [0o700, 0o755]


def test_the_neighbors_of_a_linked_database_keep_their_permissions(tmp_path):
    database, neighbor = tmp_path / "q", tmp_path / "quotes.csv"
    for path in database, neighbor:
        path.touch()
        path.chmod(0o644)
    (tmp_path / "venue/history").mkdir(parents=True)
    (tmp_path / "venue/keys").mkdir()
    (tmp_path / "venue/history/history.sqlite").symlink_to(database)
    make_private(tmp_path / "venue")
    assert [path.stat().st_mode & 0o777 for path in (database, neighbor)] == [0o600, 0o644]
