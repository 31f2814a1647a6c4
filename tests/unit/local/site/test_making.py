"""Folders for several machines: all that each needs, nothing that is another's, or none at all."""

from pathlib import Path

import pytest

from oms.config import SettingsError
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import open_folder
from oms.local.host import Host
from tests.unit.local.site.folders import NODES, check_words, format_node, make


def test_each_has_its_own_secrets_alone(site: Path) -> None:
    """A gateway's machine has no secret with which it could pose as a node."""
    secrets = {
        folder.name: {path.name for path in (folder / "keys").iterdir()}
        for folder in site.iterdir()
    }
    assert secrets == {
        "n1": {"node-n1.secret", "cluster.key"},
        "n2": {"node-n2.secret", "cluster.key"},
        "n3": {"node-n3.secret", "cluster.key"},
        "g1": {"gateway.secret", "tls-g1.pem", "tls-f1.pem"},  # f1 is on the same machine
        "operator": {"admin.secret", "tls-authority.pem"},
    }
    shared = {(folder / "cluster.toml").read_bytes() for folder in site.iterdir()}
    assert len(shared) == 1
    for path in site.rglob("*.secret"):
        assert path.read_bytes() not in next(iter(shared))
    assert not [path for path in site.rglob("*") if path.stat().st_mode & 0o077]


def test_a_machine_has_one_folder_for_its_node_and_its_gateways(tmp_path: Path) -> None:
    """On three machines alone, the gateways run beside the nodes."""
    make(tmp_path / "site", NODES, ("g1=10.0.1.11", "g2=10.0.1.14", "f1=10.0.1.11"))
    folders = {path.name for path in (tmp_path / "site").iterdir()}
    assert folders == {"n1", "n2", "n3", "g2", "operator"}
    format_node(tmp_path / "site")
    host = Host(tmp_path / "site/n1")
    for name in ("g1", "f1"):
        assert host.format_gateway(host.gateway(name), None)
    venue = open_folder(tmp_path / "site/n1").venue
    assert [one.name for one in venue.gateways] == ["g1", "f1"]
    assert [node.node_id for node in venue.nodes] == ["n1"]


def test_addresses_are_as_they_were_said(site: Path) -> None:
    """With a port of their own, or the usual one; IPv6 in brackets."""
    n1, n2, n3 = read_cluster(site / "n1").addresses
    assert (n1.raft, n1.router) == ("10.0.1.11:7001", "10.0.1.11:7005")
    assert (n2.raft, n2.pull) == ("10.0.1.12:8001", "10.0.1.12:8002")
    assert (n3.raft, n3.router) == ("[fd00::13]:7001", "[fd00::13]:7005")
    listens = [one.listen for one in open_folder(site / "operator").venue.gateways]
    assert listens == ["10.0.1.14:9000", "10.0.1.14:9001"]


@pytest.mark.parametrize(
    ("nodes", "gateways", "why"),
    [
        ((), (), "no node was specified"),
        (("n1",), (), "is not of the form NAME=HOST"),
        (("n1=",), (), "is not of the form NAME=HOST"),
        (("n1=a:b:c",), (), "is not of the form NAME=HOST"),
        (("n1=10.0.0.1:70000",), (), "no port between"),
        (("n1=10.0.0.1:65533",), (), "the highest port is"),
        (("N1=10.0.0.1",), (), "is not a valid node name"),
        (("operator=10.0.0.1",), (), "is not a valid node name"),
        (("n1=10.0.0.1", "n1=10.0.0.2"), (), "n1 is used twice"),
        (("n1=10.0.0.1", "n2=10.0.0.1"), (), "n1 and n2 would both listen on"),
        (("n1=10.0.0.1", "n2=10.0.0.1:7005"), (), "n1 and n2 would both listen on"),
        (("n1=10.0.0.1",), ("g1=10.0.0.1:7003",), "n1 and g1 would both listen on"),
        (("n1=10.0.0.1",), ("i1=10.0.0.2:8000", "g1=10.0.0.2:8001"), "i1 and g1 would both listen"),
        (("n1=10.0.0.1",), ("i1=10.0.0.2:65535",), "i1 needs 2 ports"),
        (("n1=10.0.0.1", "n2=127.0.0.1"), (), "some nodes have a loopback address"),
        (("n1=0.0.0.0",), (), "is a wildcard address"),
        (("n1=no.such.machine.invalid",), (), "cannot resolve no.such"),
        (("n1=10.0.0.1",), ("x1=10.0.0.2",), "is not a valid gateway name"),
    ],
    ids=str,
)
def test_what_cannot_be_is_refused_and_nothing_is_made(
    tmp_path: Path, nodes: tuple[str, ...], gateways: tuple[str, ...], why: str
) -> None:
    """A wrong address that is found on the third machine costs an evening."""
    with pytest.raises(SettingsError) as refusal:
        make(tmp_path / "site", nodes, gateways)
    check_words(str(refusal.value))
    assert why in str(refusal.value)
    assert not list(tmp_path.iterdir())


def test_folders_that_are_there_stay(site: Path) -> None:
    """They may have the only copies of their secrets."""
    before = (site / "n1/cluster.toml").read_bytes()
    with pytest.raises(SettingsError, match="already exists"):
        make(site)
    assert (site / "n1/cluster.toml").read_bytes() == before
