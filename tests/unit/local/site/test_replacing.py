"""Another node comes to a lost one's place: it joins, and the others know it."""

import shutil
from pathlib import Path

import pytest
from msgspec.structs import replace

from oms.config import SettingsError
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import open_folder
from oms.local.host import Host
from oms.local.replacement import replace_in_site
from oms.local.site import parse
from oms.messages.link import Replaced, Status
from oms.venue.replication import vote_file
from oms.wire.transport import keys
from tests.unit.cli.test_tables import status
from tests.unit.local.site.folders import NODES, check_words, format_node, host_key, make


def standing(**joining: bool | None) -> dict[str, Status | None]:
    """The nodes' statuses; None: the node does not answer."""
    made = status("n1", "follower")
    return {
        name: None if is_joining is None else replace(made, node_id=name, is_joining=is_joining)
        for name, is_joining in joining.items()
    }


def accepted(_: Replaced) -> None:
    """The venue's log has accepted the replacement."""


def test_one_that_was_interrupted_is_finished_by_the_same_command(site: Path) -> None:
    """The nodes may know the new node's key already, so the second call must enter the same one."""
    operators, said = open_folder(site / "operator"), standing(n1=False, n2=False, n3=None)
    entered: list[Replaced] = []

    def killed(by: Replaced) -> None:
        entered.append(by)
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        replace_in_site(operators, "n3", "n4", None, said, killed)
    replace_in_site(operators, "n3", "n4", None, said, entered.append)
    assert entered[0] == entered[1]
    assert read_cluster(site / "operator").retired == ["n3"]


def test_a_repeated_replacement_deletes_nothing(site: Path) -> None:
    """The operator may have added files to the new directory, or formatted the node there."""
    operators, said = open_folder(site / "operator"), standing(n1=False, n2=False, n3=None)
    (site / "n4.making").mkdir()
    kept = [site / "n4.making/notes.txt", site / "n4/notes.txt"]
    kept[0].write_text("the operator's")

    def killed(_: Replaced) -> None:
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        replace_in_site(operators, "n3", "n4", None, said, killed)
    kept[1].write_text("the operator's")
    replace_in_site(operators, "n3", "n4", parse("n4=10.0.1.33"), said, accepted)
    assert [path.read_text() for path in kept] == ["the operator's"] * 2
    assert read_cluster(site / "n4") == read_cluster(site / "operator")


def test_the_directory_of_another_clusters_new_node_is_not_changed(
    site: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    other, said = tmp_path_factory.mktemp("other") / "site", standing(n1=False, n2=False, n3=None)
    make(other, NODES, ())
    replace_in_site(open_folder(other / "operator"), "n3", "n4", None, said, accepted)
    (other / "n4").rename(site / "n4")
    with pytest.raises(SettingsError, match="n4 already"):
        replace_in_site(open_folder(site / "operator"), "n3", "n4", None, said, accepted)
    assert read_cluster(site / "n4") == read_cluster(other / "operator")


def test_with_two_of_five_hosts_lost_secrets_come_from_a_host_that_responds(tmp_path: Path) -> None:
    site = tmp_path / "site"
    nodes = tuple(f"n{at}=10.0.1.1{at}" for at in range(1, 6))
    make(site, nodes, ("g1=10.0.1.11", "g2=10.0.1.12", "g3=10.0.1.14"))
    said = standing(n1=None, n2=None, n3=False, n4=False, n5=False)
    made = replace_in_site(open_folder(site / "operator"), "n1", "n6", None, said, accepted)
    assert made.elsewhere == {"cluster.key": "10.0.1.13", "gateway.secret": "10.0.1.14"}


def test_another_node_takes_a_lost_ones_place(site: Path) -> None:
    """It joins, the old one's key opens nothing any more, and its name never comes back."""
    operators = open_folder(site / "operator")
    said = standing(n1=False, n2=False, n3=None)
    entered: list[Replaced] = []
    out, host, processes, elsewhere, _ = replace_in_site(
        operators, "n3", "n4", parse("n4=10.0.1.33"), said, entered.append
    )
    assert (host, processes, elsewhere) == ("10.0.1.33", ["n4"], {"cluster.key": "10.0.1.11"})
    cluster = read_cluster(out)
    assert cluster == read_cluster(site / "operator")
    assert [(by.old, by.node_id, by.raft) for by in entered] == [("n3", "n4", "10.0.1.33:7001")]
    assert entered[0].key.encode() == keys.KeyFolder(out / "keys").public("node-n4")
    assert [node.node_id for node in cluster.nodes] == ["n1", "n2", "n4"]
    assert cluster.nodes[2].host == "10.0.1.33"
    assert cluster.retired == ["n3"]
    assert keys.node_name("n3") not in [one.name for one in cluster.keys]
    for_subscribers = (site / "operator/keys/node-n4.public").read_bytes()
    assert for_subscribers == keys.KeyFolder(out / "keys").public("node-n4")
    with pytest.raises(SettingsError, match="from another node's host"):
        format_node(site, "n4")
    shutil.copy(site / "n1/keys/cluster.key", out / "keys")
    assert format_node(site, "n4")
    assert vote_file.is_joining(out / "n4/journal/vote", int(cluster.cluster_id, 16))
    for name in ("n1", "n3"):
        shutil.copy(out / "cluster.toml", site / name)
    assert format_node(site, "n1")
    with pytest.raises(SettingsError, match="n3 cannot rejoin"):
        format_node(site, "n3")


@pytest.mark.parametrize("has_others", [True, False])
def test_a_lost_machines_gateways_come_back_with_its_node(
    tmp_path: Path, *, has_others: bool
) -> None:
    """Their key is on another gateways' machine, or lost with the only disk that had it."""
    site = tmp_path / "site"
    make(site, NODES, ("g1=10.0.1.11", *(["g2=10.0.1.12"] if has_others else [])))
    former = keys.load(site / "n1/keys", "gateway")
    said = standing(n1=None, n2=False, n3=False)
    made = replace_in_site(open_folder(site / "operator"), "n1", "n4", None, said, accepted)
    assert made.has_new_gateway_key != has_others
    assert made.elsewhere.get("gateway.secret") == ("10.0.1.12" if has_others else None)
    for name in made.elsewhere:
        shutil.copy(site / "n2/keys" / name, made.path / "keys")
    host = Host(made.path)
    assert host.format_gateway(host.gateway("g1"), None)
    known = keys.KeyFolder(made.path / "keys").allowed()
    assert (host_key(former.public) in known) == has_others
    assert known[host_key(keys.load(made.path / "keys", "gateway").public)] == "gateway"


@pytest.mark.parametrize(
    ("old", "new", "said", "why"),
    [
        ("n9", "n4", standing(n1=False, n2=False, n3=None), "has no node 'n9'"),
        ("n3", "n2", standing(n1=False, n2=False, n3=None), "is or was a node"),
        ("n3", "N4", standing(n1=False, n2=False, n3=None), "is not a valid node name"),
        ("n3", "g1", standing(n1=False, n2=False, n3=None), "g1 already"),
        ("n3", "n4", standing(n1=False, n2=None, n3=None), "the voters are: n1\n"),
        ("n3", "n4", standing(n1=False, n2=True, n3=False), "the voters are: n1\n"),
    ],
)
def test_a_replacement_that_cannot_be_changes_nothing(
    site: Path, old: str, new: str, said: dict[str, Status | None], why: str
) -> None:
    """Two nodes without their votes could elect a leader that lacks the end of the log."""
    before = {path: path.read_bytes() for path in site.rglob("*") if path.is_file()}
    with pytest.raises(SettingsError) as refusal:
        replace_in_site(open_folder(site / "operator"), old, new, None, said, accepted)
    check_words(str(refusal.value))
    assert why in str(refusal.value)
    assert {path: path.read_bytes() for path in site.rglob("*") if path.is_file()} == before


@pytest.mark.parametrize(
    ("at", "why"),
    [
        ("10.0.1.11", "n1 and n4 would both listen on"),
        ("0.0.0.0", "is a wildcard address"),
        ("127.0.0.1", "some nodes have a loopback address"),
        ("no.such.machine.invalid", "cannot resolve no.such"),
    ],
)
def test_a_replacement_is_not_put_where_no_node_can_be(site: Path, at: str, why: str) -> None:
    """A wrong address would have to be corrected on every machine, so it is refused at once."""
    before = {path: path.read_bytes() for path in site.rglob("*") if path.is_file()}
    said = standing(n1=False, n2=False, n3=None)
    with pytest.raises(SettingsError, match=why) as refusal:
        replace_in_site(
            open_folder(site / "operator"), "n3", "n4", parse(f"n4={at}"), said, accepted
        )
    assert "no node was replaced" in str(refusal.value)
    assert {path: path.read_bytes() for path in site.rglob("*") if path.is_file()} == before


def test_the_new_host_gets_the_settings_of_the_fix_gateways(site: Path) -> None:
    (site / "operator/fix.toml").write_text('comp_id = "XNAS"\n')
    said = standing(n1=False, n2=False, n3=None)
    replace_in_site(open_folder(site / "operator"), "n3", "n4", None, said, accepted)
    assert (site / "n4/fix.toml").read_text() == 'comp_id = "XNAS"\n'
