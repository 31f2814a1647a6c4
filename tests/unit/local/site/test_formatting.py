"""One machine's folder becomes its node's and its gateways': once, if it is the right one."""

import errno
import os
import shutil
import socket
from collections.abc import Callable
from pathlib import Path

import pytest

from oms.config import GatewaySettings, NodeSettings, SettingsError, load
from oms.datadir.folder import open_folder
from oms.gateways.http.hosts import Hosts
from oms.local import host as host_module
from oms.local.host import Host
from oms.wire.transport import keys
from tests.unit.local.site.folders import check_words, format_gateway, format_node, host_key, make


def test_a_host_is_formatted_and_its_processes_find_their_keys(site: Path) -> None:
    """What `oms node run` and `oms gateway run` start reads these files."""
    host = Host(site / "n2")
    host.format_node(host.node(None), "0.0.0.0")
    settings = load(site / "n2/n2/node.toml", NodeSettings)
    assert [node.raft for node in settings.nodes] == [
        "10.0.1.11:7001", "0.0.0.0:8001", "[fd00::13]:7001",
    ]  # fmt: skip
    assert [node.node_id for node in open_folder(site / "n2").venue.nodes] == ["n2"]
    allowed = keys.KeyFolder(Path(settings.keys)).allowed()
    assert sorted(allowed.values()) == ["admin", "gateway", "node-n1", "node-n2", "node-n3"]
    for name in ("g1", "f1"):  # two gateways of one machine may share a folder
        host = Host(site / "g1")
        assert host.format_gateway(host.gateway(name), None)
        assert not host.format_gateway(host.gateway(name), None)
        door = load(site / "g1" / name / "gateway.toml", GatewaySettings)
        pair = keys.load(Path(door.keys), keys.Role.GATEWAY)
        assert allowed[host_key(pair.public)] == "gateway"
    assert [one.name for one in open_folder(site / "g1").venue.gateways] == ["g1", "f1"]


@pytest.mark.parametrize("name", ["10.0.1.14", "[fd00::14]"])
def test_an_http_gateway_accepts_the_name_that_clients_are_given(tmp_path, name):
    make(tmp_path / "web", gateways=(f"h1={name}:8443",))
    host = Host(tmp_path / "web/h1")
    host.format_gateway(host.gateway("h1"), "0.0.0.0:8443")
    hosts = Hosts(load(tmp_path / "web/h1/h1/gateway.toml", GatewaySettings).hosts)
    assert hosts.refusal({b"host": f"{name}:8443".encode()}) is None
    assert hosts.refusal({b"host": b"other.example:8443"}) is not None


def _of_another_cluster(site: Path) -> None:
    make(site.with_name("other"))
    shutil.copy(site.with_name("other") / "n1/cluster.toml", site / "n1/cluster.toml")


def _of_another_host(site: Path) -> None:
    shutil.copy(site / "n1/keys/node-n1.secret", site / "n1/keys/node-n9.secret")
    (site / "n1/keys/node-n1.secret").unlink()


def _readable(site: Path) -> None:
    (site / "n1/keys/node-n1.secret").chmod(0o644)


def _readable_cluster_key(site: Path) -> None:
    (site / "n1/keys/cluster.key").chmod(0o644)


def _without_key(site: Path) -> None:
    (site / "n1/keys/cluster.key").unlink()


def _gateways_folder(site: Path) -> None:
    shutil.rmtree(site / "n1")
    shutil.copytree(site / "g1", site / "n1")


def _retired(site: Path) -> None:
    path = site / "n1/cluster.toml"
    path.write_text(f'retired = ["n1"]\n{path.read_text()}')


def _too_deep(site: Path) -> None:
    (site / "n1").rename(site / "copy")
    (site / "n1").mkdir()
    (site / "copy").rename(site / "n1/copy")


def _no_folder(site: Path) -> None:
    (site / "n1/cluster.toml").unlink()


@pytest.mark.parametrize(
    ("harm", "why"),
    [
        (_of_another_cluster, "the secret key does not match"),
        (_of_another_host, "the venue has no node n9"),
        (_readable, "other users of this host can read"),
        (_readable_cluster_key, "other users of this host can read"),
        (_without_key, "each host has only its own secret keys"),
        (_gateways_folder, "it contains no node's secret key"),
        (_retired, "it has been replaced"),
        (_no_folder, "it has no cluster.toml"),
        (_too_deep, "already existed"),
    ],
)
def test_a_wrong_folder_is_refused_and_nothing_is_made(
    site: Path, harm: Callable[[Path], object], why: str
) -> None:
    """Copies go astray: to another machine, beside an older one, readable by everybody."""
    harm(site)
    before = sorted(site.rglob("*"))
    with pytest.raises(SettingsError) as refusal:
        format_node(site)
    check_words(str(refusal.value))
    assert why in str(refusal.value)
    assert sorted(site.rglob("*")) == before


@pytest.mark.parametrize(
    ("number", "why"),
    [
        (errno.EADDRNOTAVAIL, "may belong to another host"),
        (errno.EADDRINUSE, "Address already in use"),
        (socket.EAI_NONAME, "another one with --listen"),
    ],
)
def test_an_address_that_cannot_be_had_is_refused(
    site: Path, monkeypatch: pytest.MonkeyPatch, number: int, why: str
) -> None:
    """Before a journal is made under the name of another machine's node."""
    trouble = OSError(number, os.strerror(number))
    monkeypatch.setattr(host_module, "bind_error", lambda _host, _port: trouble)
    before = sorted(site.rglob("*"))
    for name in ("n1", "g1"):
        with pytest.raises(SettingsError) as refusal:
            (format_node if name == "n1" else format_gateway)(site)
        check_words(str(refusal.value))
        assert why in str(refusal.value)
    assert sorted(site.rglob("*")) == before


def test_a_node_listens_at_a_host_and_the_ports_that_others_know(site: Path) -> None:
    """Brackets are no part of an address."""
    host = Host(site / "n3")
    with pytest.raises(SettingsError, match="on ports 7001 to 7005"):
        host.format_node(host.node(None), "0.0.0.0:7001")
    assert not (site / "n3/n3").exists()
    host.format_node(host.node(None), "[::]")
    assert load(site / "n3/n3/node.toml", NodeSettings).nodes[2].raft == "[::]:7001"


def test_formatting_that_was_interrupted_is_finished(site: Path) -> None:
    """Between the node's folder and the file that names it, the machine may lose its power."""
    format_node(site)
    (site / "n1/venue.toml").unlink()
    format_node(site)
    assert [node.node_id for node in open_folder(site / "n1").venue.nodes] == ["n1"]


def test_a_node_whose_folder_is_gone_is_never_formatted_again(site: Path) -> None:
    """Empty, it would deny entries that it has acknowledged."""
    format_node(site)
    shutil.rmtree(site / "n1/n1")
    with pytest.raises(SettingsError, match="oms cluster replace n1 NEW") as refusal:
        format_node(site)
    check_words(str(refusal.value))
    assert not (site / "n1/n1").exists()
