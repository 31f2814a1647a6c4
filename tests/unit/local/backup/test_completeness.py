"""A backup has all history that is available, names the rest, and contains nothing else."""

import shutil
import socket

import msgspec
import pytest
from typer.testing import CliRunner

from oms.bounds import EVENT_BYTES
from oms.cli.backup import app
from oms.cli.restore import restore_here
from oms.config import SettingsError
from oms.datadir.folder import load_gateway, open_folder, to_toml
from oms.datadir.listening import split
from oms.local.backup.checking import verify
from oms.local.backup.missing import missing_in
from oms.local.backup.source import rank_of
from oms.venue.replication.journal_reader import no_progress
from tests.support.backups import archive_a_day, entries_of
from tests.unit.local.backup.test_recovery import run


def verdict(out):
    result = CliRunner().invoke(app, ["--verify", str(out), "--partial"], catch_exceptions=False)
    return result.stdout


def test_missing_entries_are_named_until_another_node_supplies_them(stopped, out, tmp_path):
    shutil.rmtree(archive_a_day(stopped, tmp_path / "other"))
    stopped.back_up(out)
    last_missing = entries_of(stopped.node())[0].log_index - 1
    assert f"lacks log entries 1 to {last_missing:,}\n" in verdict(out)
    assert "reports lack the trading days of the missing log entries" in verdict(out)
    assert "intact" not in verdict(out)
    assert rank_of(stopped.node("n2"), "n1") < rank_of(stopped.node("n1"), "n1")
    stopped.back_up(out, name="n2")
    assert verdict(out).endswith("the backup is intact\n")


def test_missing_days_fail_a_backup_and_its_check_unless_they_are_accepted(
    stopped, out, tmp_path, monkeypatch
):
    shutil.rmtree(archive_a_day(stopped, tmp_path / "other"))
    monkeypatch.setattr("oms.cli.backup._copy_running", lambda *_: stopped.back_up(out))
    for options in (["--data", stopped.folder.path], ["--verify"]):
        assert "it lacks log entries 1 to" in run("backup", out, *options, code=1)
        assert "warning: the backup lacks" in run("backup", out, *options, "--partial")


def test_a_backup_continues_from_a_node_that_lacks_the_old_days(stopped, out, tmp_path):
    stopped.back_up(out, stopped.last_index - 1, name="n2")
    shutil.rmtree(archive_a_day(stopped, tmp_path / "other"))
    for name in ("n1", "n1", "n2", "n1"):
        assert stopped.back_up(out, name=name).first_log_index == 1
        assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index


def test_a_backup_is_not_continued_without_events_that_it_has(stopped, out):
    earlier = stopped.back_up(out, stopped.middle_index)
    stopped.node().events.write_bytes(earlier.node(out).events.read_bytes()[60 * EVENT_BYTES :])
    with pytest.raises(SettingsError, match="has events 1 to 60, which n1 lacks"):
        stopped.back_up(out)
    assert verify(out, no_progress).kept == earlier
    assert verdict(out).endswith("the backup is intact\n")


def test_a_backup_that_never_had_some_events_continues_and_names_them(stopped, out, tmp_path):
    other = tmp_path / "other"
    events = stopped.back_up(other, stopped.middle_index).node(other).events.read_bytes()
    stopped.node().events.write_bytes(events[60 * EVENT_BYTES :])
    stopped.back_up(out, stopped.middle_index)
    stopped.back_up(out)
    assert "(events 1 to 60)\nreports are not affected" in verdict(out)


def test_missing_days_are_named_by_their_neighbors(stopped, out):
    node = stopped.back_up(out).node(out)
    events = node.events.read_bytes()
    for day, first, last in (("20260105", 11, 20), ("20260108", 31, 40), ("20260109", 41, 50)):
        path = node.path / "archive" / day / "events.log"
        path.parent.mkdir(parents=True)
        path.write_bytes(events[(first - 1) * EVENT_BYTES : last * EVENT_BYTES])
    node.events.write_bytes(events[60 * EVENT_BYTES :])
    assert missing_in(node.path).texts() == [
        "the event log of the trading days before 20260105 (events 1 to 10)",
        "the event log of the trading days after 20260105 and before 20260108 (events 21 to 30)",
        (
            "the event log of the trading days after 20260109 and before the current day"
            " (events 51 to 60)"
        ),
    ]


@pytest.mark.parametrize("name", ["archive", "archive/20260102", "journal", "snapshots"])
def test_a_linked_directory_is_copied(stopped, out, tmp_path, name):
    archive_a_day(stopped, tmp_path / "other")
    path = stopped.node().path / name
    path.symlink_to(path.rename(tmp_path / "cold"))
    stopped.back_up(out)
    shutil.rmtree(tmp_path / "cold")
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index


def test_only_the_files_that_a_restore_needs_are_copied(stopped, out):
    for name in ("first-logins.txt", "robots.toml", "mine.toml", "n1/core", "n1/journal/notes"):
        (stopped.folder.path / name).write_text("a clear password")
    stopped.back_up(out)
    files = [path for path in out.rglob("*") if path.is_file()]
    assert [path for path in files if b"a clear password" in path.read_bytes()] == []


@pytest.mark.parametrize("has_robots", [False, True])
def test_omitted_simulated_traders_are_named(stopped, out, tmp_path, capsys, has_robots):
    if has_robots:
        (stopped.folder.path / "robots.toml").touch()
    stopped.back_up(out)
    restore_here(out, tmp_path / "new", None, node_count=None)
    for text in (capsys.readouterr().out, verdict(out)):
        assert ("no simulated traders until you copy" in text) == has_robots


def test_stray_files_are_named_and_not_restored_onto_a_new_disk(stopped, out, tmp_path):
    content, new = stopped.back_up(out).content(out), tmp_path / "new"
    named = ["node/Thumbs.db", "venue/@eaDir/genesis.bin", "node/archive/.DAV/events.log"]
    for name in (*named, "node/snapshots/._1.snapshot", "settings/._n1.toml"):
        (content / name).parent.mkdir(parents=True, exist_ok=True)
        (content / name).write_text("stray")
    text = verdict(out)
    assert all(name in text for name in (*named, "the backup is intact"))
    (new / "lost+found").mkdir(parents=True)
    restore_here(out, new, None, node_count=None)
    assert not any(one.read_bytes() == b"stray" for one in new.rglob("*") if one.is_file())
    (content / "node/skips.jsonl").touch()
    with pytest.raises(SettingsError, match=r"skips\.jsonl is not part of the backup"):
        verify(out, no_progress)


def test_a_gateway_that_must_move_keeps_its_security_settings(stopped, out, tmp_path, capsys):
    folder, new, key = stopped.folder, tmp_path / "new", str(tmp_path / "lost.key")
    (folder.path / "own.pem").write_text("certificate")
    old = msgspec.structs.replace(
        load_gateway(folder, "g1"),
        tls_certificate=str(folder.path / "own.pem"),
        tls_key=key,
        metrics="",
    )
    folder.gateway_settings("g1").write_text(to_toml(old))
    stopped.back_up(out)
    with socket.create_server(split(old.listen)):
        restore_here(out, new, None, node_count=None)
    now, text = load_gateway(open_folder(new), "g1"), capsys.readouterr().out
    assert (now.tls_certificate, now.tls_key, now.metrics) == (str(new / "own.pem"), key, "")
    assert (new / "own.pem").read_text() == "certificate"
    assert f"g1 listens on {now.listen} instead of {old.listen}" in text
    assert f"{key} is missing" in text
