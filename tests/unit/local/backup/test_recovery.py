"""Offline backups, and the directories that a restore writes for several hosts."""

import contextlib
import io
import os
import random
import shutil

import msgspec
import pytest

from oms.cli.restore import restore_here
from oms.config import SettingsError
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import load_node, open_folder, to_toml
from oms.datadir.ports import free_ports
from oms.local.backup.checking import open_journal, verify
from oms.local.backup.new_history import restore_command
from oms.local.backup.source import most_advanced
from oms.messages.enums import Phase
from oms.messages.link import Replaced
from oms.venue.node import main as node_main
from oms.venue.node.engine import make_engine
from oms.venue.node.recovery import snapshot_shelf
from oms.venue.node.recovery.log_replay import LogReplay
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication import members
from oms.venue.replication.journal_reader import no_progress
from tests.support.backups import archive_a_day, entries_of
from tests.support.journals import flip
from tests.support.oms_command import oms_here
from tests.support.seeds import seed_of_this_run

SECOND_NS = 10**9
NOW_NS = 1_800_000_000 * SECOND_NS


def run(*words, code=0):
    done = oms_here(*map(str, words), environment={})
    assert done.returncode == code, done.stderr
    return done.stderr if code else done.stdout


def init_from(out, site, *more, names=("m1", "m2", "m3"), code=0):
    ports = free_ports(len(names), in_a_row=5)
    nodes = [f"--node={name}=127.0.0.1:{port}" for name, port in zip(names, ports, strict=True)]
    return run("cluster", "init", "--from", out, *nodes, "--out", site, *more, code=code)


def test_two_restores_of_one_backup_share_no_ids_and_no_session_name():
    first, second = (restore_command(NOW_NS + at * SECOND_NS, 0) for at in (0, 5))
    assert second.last_id - first.last_id == 5_000_000
    assert first.history != second.history
    assert restore_command(NOW_NS, first.history).history != first.history


def test_an_offline_backup_has_the_whole_journal_of_the_most_advanced_node(stopped, out, tmp_path):
    archive_a_day(stopped, tmp_path / "other")
    with stopped.node().events.open("ab") as events:  # A power cut has left this.
        events.write(random.Random(seed_of_this_run()).randbytes(1_000))
    shutil.rmtree(stopped.node("n2").path)
    printed = run("backup", out, "--offline", "--partial", "--data", stopped.folder.path)
    assert f"the log of n1 ends in term 1 at index {stopped.last_index:,}" in printed
    assert "may never have been acknowledged" in printed
    assert f"oms up --from {out} --data NEW\n" in printed
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index
    again = run("backup", out, "--offline", "--partial", "--data", stopped.folder.path, code=1)
    assert "must not replace another backup" in again


def test_an_offline_backup_is_made_and_verified_only_as_a_partial_one(stopped, out):
    words = "backup", out, "--offline", "--data", stopped.folder.path
    assert "add --partial" in run(*words, code=1)
    assert not out.exists()
    run(*words, "--partial")
    assert "no leader has confirmed" in run("backup", out, "--verify", code=1)
    assert run("backup", out, "--verify", "--partial").endswith("may be incomplete\n")


def test_a_node_that_is_behind_is_not_chosen(stopped):
    journal = stopped.journal()
    journal.truncate_from(stopped.middle_index)
    journal.sync()
    journal.close()
    assert most_advanced([stopped.node("n1"), stopped.node("n2")]) == (stopped.node("n2"), 1)


def test_an_offline_backup_omits_the_events_of_entries_that_a_leader_lost(stopped, out, tmp_path):
    engine = make_engine(stopped.node().engine)
    with open_journal(stopped.node()) as log, stopped.node().events.open("wb") as events:
        LogReplay(engine, on_events=events.write).run(log)
    journal = stopped.journal()
    journal.truncate_from(stopped.last_index)
    journal.close()
    data = "--data", stopped.folder.path, "--node", "n1"
    checked = oms_here("log", "verify", *map(str, data), environment={})
    assert "a leader that lost power" in checked.stdout
    run("backup", out, "--offline", "--partial", *data)
    assert stopped.assert_restores(out, tmp_path / "new") == stopped.last_index - 1


def test_an_offline_backup_refuses_a_running_node_and_a_damaged_journal(stopped, out):
    words = "backup", out, "--offline", "--partial", "--data", stopped.folder.path, "--node", "n1"
    with snapshot_shelf.stopped(stopped.node()):
        assert "n1 is running" in run(*words, code=1)
    flip(stopped.node().journal / "segment-00000002", 700)
    assert "damaged" in run(*words, code=1)
    with pytest.raises(SettingsError, match="there is no backup"):
        verify(out, no_progress)


def test_each_host_receives_the_log_the_archive_and_its_settings(stopped, out, tmp_path):
    archive_a_day(stopped, out)
    settings = stopped.folder.node_settings("n2")
    settings.write_text(settings.read_text().replace("archive_days = 0", "archive_days = 7"))
    stopped.back_up(out)
    site = tmp_path / "site"
    printed = init_from(out, site, names=("m1", "m2", "m3", "n2"))
    assert "the market is halted" in printed
    assert "no --gateway names g1" in printed
    for name in ("m1", "m3", "n2"):
        run("node", "format", "--data", site / name)
        node = NodeFolder(site / name / name, name, stopped.cluster_id, "core")
        batches = [one.batch for one in entries_of(node)]
        assert batches[:-2] == [one.batch for one in stopped.entries]
        engine = make_engine("core")
        engine.restore(bytes(snapshot_shelf.load_all(node)[1][0].state))
        assert {one.phase for one in engine.directory().instruments} == {Phase.HALTED}
        assert load_node(open_folder(site / name), name).archive_days == (7 if name == "n2" else 0)
        assert ": intact;" in run("log", "verify", "--data", site / name)


def test_a_node_without_settings_in_the_backup_is_named(stopped, out, tmp_path):
    path = stopped.folder.node_settings("n1")
    changed = {"archive_days": 7, "core": 0, "election_timeout_ms": 900, "metrics": ""}
    path.write_text(to_toml(msgspec.structs.replace(load_node(stopped.folder, "n1"), **changed)))
    stopped.back_up(out)
    site = tmp_path / "site"
    printed = init_from(out, site, names=("n1", "m2", "m3"))
    assert "no node settings for m2, m3; those of n1 apply" in printed
    assert "`archive_days = 7` of n1 is not applied to m2, m3" in printed
    assert "`core = 0` of n1 is not applied to m2, m3" in printed
    for name, expected in (("n1", changed), ("m2", changed | {"archive_days": 0, "core": None})):
        run("node", "format", "--data", site / name)
        settings = load_node(open_folder(site / name), name)
        assert {key: getattr(settings, key) for key in changed} == expected
        assert settings.node_id == name


@pytest.mark.parametrize("damage", ["a changed file", "no restored directory"])
def test_an_incomplete_copy_is_not_formatted(stopped, out, tmp_path, damage):
    stopped.back_up(out)
    init_from(out, tmp_path / "site")
    host = tmp_path / "site/m2"
    if damage == "a changed file":
        flip(host / "restored/node/events.log", 700)
    else:
        shutil.rmtree(host / "restored")
    assert "incomplete or damaged" in run("node", "format", "--data", host, code=1)
    assert not (host / "m2").exists()


@pytest.mark.parametrize("source", ["site/m1", "again/m2"])
def test_the_files_of_another_node_or_restore_are_not_formatted(stopped, out, tmp_path, source):
    stopped.back_up(out)
    for site in ("site", "again"):
        init_from(out, tmp_path / site)
    host = tmp_path / "site/m2"
    shutil.rmtree(host / "restored")
    shutil.copytree(tmp_path / source / "restored", host / "restored")
    assert "another node or to another restore" in run("node", "format", "--data", host, code=1)


@pytest.mark.parametrize("new_name", ["m1", "m4"])
def test_an_old_log_is_neither_formatted_nor_run_beside_restored_files(
    stopped, out, tmp_path, new_name, monkeypatch, capsys
):
    stopped.back_up(out)
    old, new = tmp_path / "old", tmp_path / "new"
    init_from(out, old, names=["m1"])
    host = shutil.copytree(old / "m1", tmp_path / "host")
    run("node", "format", "--data", host)
    shutil.copytree(old / "m1", host, dirs_exist_ok=True)  # The same files do no harm.
    assert "its log was kept" in run("node", "format", "--data", host)

    init_from(out, new, names=[new_name])
    shutil.copytree(new / new_name, host, dirs_exist_ok=True)
    refusal = "m1 has a log from before the venue was restored"
    assert refusal in run("node", "format", new_name, "--data", host, code=1)
    monkeypatch.setattr("sys.argv", ["node", "--settings", str(host / "m1/node.toml")])
    assert node_main.main() == os.EX_CONFIG
    assert refusal in capsys.readouterr().err

    aside = host / ".old-1"
    aside.mkdir()
    for path in host.glob("[!.]*"):
        path.rename(aside / path.name)
    shutil.copytree(new / new_name, host, dirs_exist_ok=True)
    (host / "restored/node/snapshots/of-an-earlier-copy").touch()
    assert "is formatted in" in run("node", "format", "--data", host)
    assert not list(host.glob("m*/snapshots/of-an-earlier-copy"))


def test_a_restore_keeps_the_files_that_were_set_aside_in_its_directory(stopped, out, tmp_path):
    stopped.back_up(out)
    kept = tmp_path / "volume/.old-1/venue.toml"
    kept.parent.mkdir(parents=True)
    kept.write_text("old")
    restore_here(out, tmp_path / "volume", None, node_count=None)
    assert (tmp_path / "volume/venue.toml").exists()
    assert kept.read_text() == "old"


def test_settings_that_a_restore_could_not_read_do_not_replace_a_good_backup(stopped, out):
    good = stopped.back_up(out)
    settings = stopped.folder.gateway_settings("g1")
    settings.write_text('tls_certificate = "/x.pem"\n' + settings.read_text())
    with pytest.raises(SettingsError) as error:
        stopped.back_up(out)
    assert str(settings) in error.value.what
    assert "The key appears twice" in error.value.why
    assert verify(out, no_progress).kept == good


def test_a_backup_is_not_written_into_the_generations_of_another(stopped, out):
    stopped.back_up(out)
    with pytest.raises(SettingsError, match="inside another backup"):
        stopped.back_up(out / "generations/7")


def test_names_in_old_membership_changes_are_retired(stopped, out, tmp_path):
    change = Replaced("n2", "n7", *["127.0.0.1:1"] * 5, "key")
    journal = stopped.journal()
    payload = members.CHANGE + bytes(16) + members._encode(change)
    journal.add(payload, stopped.last_index + 1, 1)
    journal.sync()
    journal.close()
    run("backup", out, "--offline", "--partial", "--data", stopped.folder.path)
    init_from(out, tmp_path / "site")
    assert read_cluster(tmp_path / "site/operator").retired == ["n2", "n7"]


@pytest.mark.parametrize(
    ("more", "message"),
    [(["--gateway=h2=127.0.0.1:9"], "has no gateway h2"), (["--at=25:00"], "at the time '25:00'")],
)
def test_a_refused_restore_creates_nothing(stopped, out, tmp_path, more, message):
    stopped.back_up(out)
    assert message in init_from(out, tmp_path / "hosts/site", *more, code=1)
    assert not (tmp_path / "hosts").exists()


@pytest.mark.parametrize(
    ("words", "message"),
    [
        ("backup B --follow", "required with --follow"),
        ("backup B --follow --key K --node n1", "cannot be used with --follow"),
        ("backup B --follow --key K --metrics 9100", "cannot listen on 9100"),
        ("backup B --data D --key K", "requires --follow"),
        ("backup B --follow --key K --partial", "cannot be used with --follow"),
        ("backup B --verify --offline", "cannot be used with --verify"),
        ("up --data D --keep-credentials", "requires --from"),
        ("cluster init V --keep-credentials --node n1=localhost --out S", "requires --from"),
        ("up --data D --from B --past 2", "cannot be used with --from"),
        ("up --data D --from B --robots", "cannot be used with --from"),
        ("up --data B/new --from B", "inside the backup"),
        ("cluster init --from B --node n1=localhost --out B/site", "inside the backup"),
        ("cluster init --node n1=localhost --out S", "unless --from is given"),
        (
            "cluster init V --from B --node n1=localhost --out S",
            "backup contains the configuration",
        ),
        ("cluster init V --at 10:00 --node n1=localhost --out S", "requires --from"),
    ],
)
def test_an_option_that_would_have_no_effect_is_rejected(tmp_path, monkeypatch, words, message):
    monkeypatch.chdir(tmp_path)
    assert message in run(*words.split(), code=2)
    assert not list(tmp_path.iterdir())


def test_the_operator_does_not_inherit_the_reporting_process_of_a_host(stopped, out, tmp_path):
    (stopped.folder.path / "history.toml").touch()
    stopped.back_up(out)
    assert list(out.rglob("history.toml"))
    init_from(out, tmp_path / "site")
    assert not (tmp_path / "site/operator/history.toml").exists()


def test_a_closed_output_is_not_reported_as_a_failed_restore(stopped, out, tmp_path):
    stopped.back_up(out)
    reading, writing = os.pipe()
    os.close(reading)
    with (
        io.TextIOWrapper(io.FileIO(writing, "w"), write_through=True) as closed,
        contextlib.redirect_stdout(closed),
        pytest.raises(BrokenPipeError),
    ):
        restore_here(out, tmp_path / "new", None, node_count=None)
    assert open_folder(tmp_path / "new").venue.nodes
