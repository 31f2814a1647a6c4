"""Gateways and the owner's key are replaced by the printed scripts, while hosts are lost."""

import shutil
import socket
import subprocess

import pytest

from oms.cli.cluster import certificates, delivery
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import open_folder
from oms.local import site as site_module
from oms.local.new_keys import late_gateways
from oms.local.replacement import replace_in_site
from oms.local.site import allow_administration, parse
from oms.messages.link import AnnounceGateway, Gateways
from oms.wire.transport import keys
from oms.wire.transport.published_keys import read_revision
from tests.hosts.loopback_site import Site, oms
from tests.support.oms_command import oms_here
from tests.unit.local.site.folders import host_key, make
from tests.unit.local.site.test_replacing import accepted, standing


class Hosts(Site):
    """Nothing runs. A process responds, and a name resolves, while the host's directory exists."""

    def __init__(self, root, gateways):
        super().__init__(root, [])
        self.silent = set()
        make(root / "site", ("n1=host1", "n2=host2", "n3=host3"), gateways)
        cluster = read_cluster(self.operator)
        allow_administration(root / "site", cluster, [one for one in cluster.hosts if one == "h1"])
        for name, host in cluster.hosts.items():
            if (root / "site" / name).exists():
                (root / "site" / name).rename(root / host)

    def responding(self, cluster):
        alive = {path.name for path in self.root.iterdir()} - self.silent
        return [name for name, host in cluster.hosts.items() if host in alive]

    def lose(self, *hosts):
        for host in hosts:
            shutil.rmtree(self.root / host)

    def repair(self, command):
        output = self.operate(*command.split())
        assert all(line.startswith(("# ", "  ", "set -e")) for line in output.splitlines())
        self.run_printed(output)

    def key(self, host, name="gateway"):
        return host_key(keys.load(self.root / host / "keys", name).public)

    def admits(self, key):
        return key in keys.KeyFolder(self.root / "host2/keys").allowed()


@pytest.fixture
def deploy(tmp_path, monkeypatch):
    def resolve(host):
        is_set_up = (tmp_path / "host2").exists()
        if is_set_up and host != "host9" and not (tmp_path / host).exists():
            raise OSError("the name is unknown")
        return f"10.0.1.{host[-1]}"

    def deploy(*gateways):
        monkeypatch.setattr(site_module, "resolve", resolve)
        hosts = Hosts(tmp_path, gateways)
        monkeypatch.setattr(delivery, "responding_processes", hosts.responding)
        return hosts

    return deploy


def test_the_only_gateway_host_is_replaced_while_a_node_is_lost_too(deploy):
    hosts = deploy("g1=host4", "h1=host4")
    lost = {name: hosts.key("host4", name) for name in ("gateway", "gateway-admin-h1")}
    hosts.lose("host1", "host4")
    hosts.repair("cluster replace host4 --at host9")
    oms("gateway", "format", "g1", "h1", "--data", hosts.root / "host9")
    for name, key in lost.items():
        assert hosts.admits(hosts.key("host9", name))
        assert not hosts.admits(key)
    assert (hosts.root / "host9/keys/api-keys.1").exists()
    assert [path.name for path in hosts.operator.rglob("*.secret")] == ["admin.secret"]


def test_the_replacement_of_gateways_names_the_lost_node_of_their_host(deploy):
    hosts = deploy("g1=host1", "g2=host3")
    hosts.lose("host1")
    words = "cluster", "replace", "host1", "--at", "host9", "--data", str(hosts.operator)
    done = oms_here(*words, environment={})
    assert done.returncode == 0
    assert "`oms cluster replace n1 NEW_NAME`" in done.stderr


def test_the_key_comes_from_a_host_that_responds(deploy):
    hosts = deploy("g1=host4", "g2=host5", "g3=host6")
    hosts.lose("host4", "host5")
    hosts.repair("cluster replace g1")
    assert hosts.key("host4") == hosts.key("host6")


def test_a_silent_gateway_is_neither_needed_nor_locked_out(deploy):
    hosts = deploy("g1=host4")
    hosts.silent.add("host4")
    hosts.repair("gateway add --protocol binary --at host9")
    shutil.copy(hosts.operator / "cluster.toml", hosts.root / "host4")
    assert hosts.key("host4") != hosts.key("host9")
    assert all(hosts.admits(hosts.key(host)) for host in ("host4", "host9"))


def test_a_gateway_is_added_after_the_last_one_was_removed(deploy):
    hosts = deploy("g1=host4", "h1=host4")
    oms("gateway", "format", "g1", "h1", "--data", hosts.root / "host4")
    removed = [hosts.key("host4"), hosts.key("host4", "gateway-admin-h1")]
    hosts.repair("gateway remove g1 h1")
    assert open_folder(hosts.root / "host4").venue.gateways == []
    assert not list((hosts.root / "host4").rglob("*.secret"))
    hosts.repair("gateway add --protocol binary --at host9")
    assert hosts.admits(hosts.key("host9"))
    assert not any(map(hosts.admits, removed))


def test_gateways_move_with_the_node_of_their_host(deploy):
    hosts = deploy("g1=host1", "h1=host1")
    hosts.lose("host1")
    statuses = standing(n1=None, n2=False, n3=False)
    replace_in_site(open_folder(hosts.operator), "n1", "n4", parse("n4=host9"), statuses, accepted)
    assert read_cluster(hosts.operator).names_on("host9") == ["n4", "g1", "h1"]
    assert hosts.key("site/n4") != hosts.key("site/n4", "gateway-admin-h1")


def test_the_owners_key_is_replaced_without_a_copy(deploy):
    hosts = deploy("g1=host4")
    lost = hosts.key("site/operator", "admin")
    hosts.lose("site", "host3")
    hosts.operator.mkdir(parents=True)
    for name in ("cluster.toml", "genesis.bin"):
        shutil.copy(hosts.root / "host1" / name, hosts.operator)
    hosts.repair("cluster keys --owner")
    assert hosts.admits(hosts.key("site/operator", "admin"))
    assert not hosts.admits(lost)


@pytest.mark.parametrize(
    ("folder", "command", "why"),
    [
        ("site/operator", "cluster replace g1", "still runs g1"),
        ("site/operator", "cluster replace g1 g2", "keep their names"),
        ("site/operator", "cluster replace n1", "it is required"),
        ("site/operator", "gateway remove g1 g7", "no gateway 'g7'"),
        ("host1", "cluster keys --owner", "belongs to a node"),
    ],
)
def test_a_mistake_changes_nothing(deploy, folder, command, why):
    path = deploy("g1=host4").root / folder
    before = read_cluster(path)
    done = oms_here(*command.split(), "--data", str(path), environment={})
    assert done.returncode != 0
    assert why in done.stderr
    assert read_cluster(path) == before


def test_a_hung_gateway_does_not_pass_the_certificate_check(tmp_path, monkeypatch):
    monkeypatch.setattr(certificates, "ANSWER_S", 0.1)
    with socket.create_server(("127.0.0.1", 0)) as hung:
        make(tmp_path / "site", gateways=(f"g1=127.0.0.1:{hung.getsockname()[1]}",))
        found = certificates.certificate_complaints(open_folder(tmp_path / "site/operator"))
    assert "does not respond" in found["g1"]


@pytest.mark.parametrize("command", ["cluster replace host5", "gateway remove g1"])
def test_a_script_that_failed_at_one_host_can_be_repeated(deploy, command):
    hosts = deploy("g1=host1", "g2=host5")
    oms("gateway", "format", "g1", "--data", hosts.root / "host1")
    hosts.lose("host5")
    output = hosts.operate(*command.split())
    away = (hosts.root / "host3").rename(hosts.root / "away")
    with pytest.raises(subprocess.CalledProcessError):
        hosts.run_printed(output)
    away.rename(hosts.root / "host3")
    hosts.run_printed(output)
    assert read_revision(hosts.root / "host3") == read_revision(hosts.operator)


def test_a_script_that_runs_late_delivers_the_current_file(deploy):
    hosts = deploy("g1=host4", "h1=host5")
    hosts.lose("host4", "host5")
    output = hosts.operate("cluster", "replace", "host4")
    hosts.repair("gateway remove h1")
    hosts.run_printed(output)
    assert read_cluster(hosts.root / "host4") == read_cluster(hosts.operator)


def test_the_key_of_the_last_gateway_is_withdrawn(deploy):
    hosts = deploy("g1=host4")
    key = hosts.key("host4")
    hosts.lose("host4")
    hosts.repair("gateway remove g1")
    assert not hosts.admits(key)


@pytest.mark.parametrize("gateways", [("h1=host1",), ("h1=host1", "g1=host2"), ("g1=host2",)])
def test_a_recorded_replacement_can_be_repeated_for_its_script(deploy, gateways):
    hosts = deploy(*gateways)
    hosts.lose("host1")

    def replace(**lost):
        statuses = standing(n2=False, n3=False, **lost)
        made = replace_in_site(open_folder(hosts.operator), "n1", "n4", None, statuses, accepted)
        secrets = {path.name: path.read_bytes() for path in made.path.glob("keys/*")}
        return made, secrets, read_cluster(hosts.operator)

    assert replace(n1=None) == replace(n4=None)


def test_a_rotation_waits_for_silent_gateways_and_for_former_keys(deploy):
    hosts = deploy("g1=host4", "g2=host5", "g3=host6", "g4=host7")

    def announced(**used):
        listed = [AnnounceGateway(1, name, "", 0, key_name=key) for name, key in used.items()]
        return Gateways(listed)

    others = announced(g1="gateway", g2="gateway", g4="gateway")
    answers = [announced(g1="gateway", g2="gateway-former"), others, None]
    assert late_gateways(read_cluster(hosts.operator), answers) == ["g2", "g3"]
