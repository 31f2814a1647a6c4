"""Starts from an issued directory, and what containers and mounted disks require of formatting."""

import json
import os
import shutil
import sys

import pytest

from oms.cli import host_work
from oms.cli.cluster import delivery
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import RESIZING_FILE, load_gateway, load_node, open_folder, to_toml
from oms.local import issued, new_keys
from oms.local.replacement import replace_in_site
from oms.service import main as service
from oms.wire.transport.published_keys import read_revision
from tests.support.oms_command import oms_here
from tests.unit.local.site.folders import make
from tests.unit.local.site.test_replacing import accepted, standing


@pytest.fixture
def data(tmp_path, monkeypatch):
    monkeypatch.setattr(host_work, "_become_process", lambda *_: None)
    (tmp_path / "data/lost+found").mkdir(parents=True)
    return tmp_path / "data"


def oms(*words, code=0):
    done = oms_here(*map(str, words), environment={}, is_merged=True)
    assert done.returncode == code, done.stdout
    return done.stdout


def start(source, data, *options, code=0):
    return oms("node", "run", "--from", source, "--data", data, *options, code=code)


def files(folder):
    return {path: path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def test_the_first_start_makes_private_copies_and_probes_follow_listen(site, data):
    for path in (before := files(site / "n1")):
        path.chmod(0o444)
    start(site / "n1", data, "--listen=0.0.0.0", "--metrics=9100")
    assert files(site / "n1") == before
    assert {path.stat().st_mode & 0o777 for path in files(data / "keys")} == {0o600}
    assert load_node(open_folder(data), "n1").metrics == "0.0.0.0:9100"
    assert json.loads((data / "metrics.json").read_text())[0]["targets"] == ["10.0.1.11:9100"]


@pytest.mark.parametrize("name", ["genesis.bin", "cluster.key", "cluster.toml", "issued.revision"])
def test_an_interrupted_first_start_is_completed(site, data, name):
    write = issued.write_whole

    def failing(path, content):
        if path.name == name:
            raise OSError("the disk is full")
        write(path, content)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(issued, "write_whole", failing)
        assert "the disk is full" in start(site / "n1", data, code=1)
    start(site / "n1", data)
    assert (data / "n1/node.toml").exists()


def test_an_outdated_directory_does_not_undo_a_replacement(site, data):
    start(site / "n1", data)
    current = shutil.copytree(site / "n1", site / "current")
    statuses = standing(n1=False, n2=False, n3=None)
    replace_in_site(open_folder(site / "operator"), "n3", "n4", None, statuses, accepted)
    shutil.copy(site / "operator/cluster.toml", current)
    start(current, data)
    assert "predates a replacement" in start(site / "n1", data)
    assert [one.node_id for one in load_node(open_folder(data), "n1").nodes] == ["n1", "n2", "n4"]


def test_no_earlier_stage_undoes_a_change_of_keys(site, data, monkeypatch):
    monkeypatch.setattr(new_keys, "_check_nodes", lambda *_: None)
    monkeypatch.setattr(new_keys, "_check_gateways", lambda *_: [])
    source, operator, stages = site / "n1", open_folder(site / "operator"), []

    def issue():
        shutil.copy(operator.path / "cluster.toml", source)
        start(source, data)
        assert read_cluster(data) == read_cluster(source)
        for path, content in files(source / "keys").items():
            assert (data / "keys" / path.name).read_bytes() == content
        before = files(data)
        for stage in stages:
            start(stage, data)
            assert files(data) == before
        stages.append(shutil.copytree(source, site / f"stage{len(stages)}"))

    (source / "keys/api-keys.1").write_bytes(b"1" * 32)
    issue()
    (source / "keys/api-keys.1").rename(source / "keys/api-keys.2")
    issue()
    staged, former = new_keys.change(operator), (source / "keys/cluster.key").read_bytes()
    issue()
    shutil.copytree(staged / "n1", source / "keys", dirs_exist_ok=True)
    issue()
    assert (data / "keys/cluster.key.former").read_bytes() == former
    new_keys.drop_former(operator)
    issue()
    assert {path.name for path in files(data / "keys")} == {
        "api-keys.2",
        "cluster.key",
        "node-n1.secret",
    }
    (data / "cluster.toml").write_text(to_toml(read_cluster(data)))  # An earlier release does this.
    assert "is ignored" in start(stages[0], data)


@pytest.mark.parametrize(
    ("name", "why"),
    [("n2", "different nodes"), ("operator", "owner's key"), ("other/n1", "different venues")],
)
def test_the_wrong_directory_changes_nothing(site, data, name, why):
    make(site / "other")
    start(site / "n1", data)
    before = files(data)
    assert why in start(site / name, data, code=1)
    assert files(data) == before


def test_a_sealed_host_is_not_restarted(site, data, monkeypatch):
    start(site / "n1", data)
    (data / RESIZING_FILE).touch()
    assert "resize" in start(site / "n1", data, code=78)
    monkeypatch.setattr(sys, "argv", ["service", "--data", str(data), "n1"])
    monkeypatch.setattr(os, "execv", lambda *_: None)
    with pytest.raises(SystemExit, match="78"):
        service.main()


def test_a_directory_with_the_nodes_name_is_not_taken_for_the_node(site):
    (site / "n1/n1/keys").mkdir(parents=True)
    assert "without a node.toml" in oms("node", "format", "--data", site / "n1", code=1)
    (site / "n1/n1/keys").rmdir()
    oms("node", "format", "--data", site / "n1")
    assert (site / "n1/n1/node.toml").exists()


def test_only_the_processes_own_group_may_read_a_secret(site, monkeypatch):
    for name in ("n1", "n2"):
        (site / name / "keys/cluster.key").chmod(0o440)
    oms("node", "format", "--data", site / "n1")
    monkeypatch.setattr(os, "getegid", lambda: 54_321)
    monkeypatch.setattr(os, "getgroups", list)
    assert "other users" in oms("node", "format", "--data", site / "n2", code=1)


def test_services_are_not_started_for_another_root(site):
    output = oms("install-systemd", "--now", "--print", "--data", site / "operator", code=2)
    assert "cannot be used with --print" in output


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
@pytest.mark.parametrize("prefix", ["\ufeff", "# Our venue\n\n", "  "])
def test_an_edited_file_keeps_its_revision(site, data, prefix, newline):
    start(site / "n1", data)
    edited = to_toml(read_cluster(data)).replace("10.0.1.12", "10.0.1.99")
    text = f"{prefix}# revision {read_revision(data) + 1}\n{edited}"
    (site / "n1/cluster.toml").write_text(text, encoding="utf-8", newline=newline)
    start(site / "n1", data)
    assert read_cluster(data).hosts["n2"] == "10.0.1.99"


def test_a_removed_gateway_does_not_start_again(site, data, monkeypatch):
    monkeypatch.setattr(delivery, "responding_processes", lambda _: [])
    outdated = shutil.copytree(site / "g1", site / "outdated")
    oms("gateway", "run", "g1", "--from", outdated, "--data", data)
    assert "stays valid" in oms("gateway", "remove", "g1", "--data", site / "operator")
    shutil.copy(site / "operator/cluster.toml", site / "g1")
    for source in (site / "g1", outdated):
        assert "removed" in oms("gateway", "run", "g1", "--from", source, "--data", data, code=1)


def test_issued_settings_apply_at_every_start_unless_the_directory_is_outdated(site, data):
    file = site / "n1/n1.settings.toml"
    for timeout_ms in (1000, 2000):
        file.write_text(f"election_timeout_ms = {timeout_ms}")
        start(site / "n1", data)
        assert load_node(open_folder(data), "n1").election_timeout_ms == timeout_ms
    file.write_text("election_timeout_ms = 500")
    cluster = site / "n1/cluster.toml"
    cluster.write_text(cluster.read_text().replace("10.0.1.12", "10.0.1.22"))
    assert "is ignored" in start(site / "n1", data)
    assert load_node(open_folder(data), "n1").election_timeout_ms == 2000


def test_a_gateway_with_an_empty_volume_has_its_issued_certificate(tmp_path, data):
    make(tmp_path / "site", gateways=("h1=10.0.1.14",))
    source = tmp_path / "site/h1"
    (source / "h1.settings.toml").write_text('tls_certificate = "v.pem"\nhosts = ["venue.test"]')
    (source / "h9.settings.toml").touch()
    assert "h9.settings.toml is ignored" in oms("gateway", "run", "--from", source, "--data", data)
    settings = load_gateway(open_folder(data), "h1")
    assert settings.tls_certificate == str(source / "v.pem")
    assert settings.hosts == ["venue.test", "10.0.1.14"]


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ("election_timeout = 1000", "unknown key `election_timeout`"),
        ("election_timeout_ms = 1", "election_timeout_ms: Expected"),
        ("has_journal = false", "`has_journal` cannot be set here"),
        ('metrics = ""', "--metrics"),
    ],
)
def test_invalid_issued_settings_prevent_the_start(site, data, line, reason):
    (site / "n1/n1.settings.toml").write_text(line)
    assert reason in start(site / "n1", data, code=1)
