"""The hints of `oms cluster health` in an operator's directory."""

import shutil
import socket
from unittest.mock import Mock

from oms.datadir.ports import free_ports
from oms.local.health.verdict import ENDED, SILENT, advice_from_afar
from tests.support.oms_command import oms_here
from tests.unit.local.health.test_health_findings import cluster, look
from tests.unit.local.site.folders import make


def health(site):
    return oms_here("cluster", "health", "--data", str(site / "operator"), environment={}).stderr


def test_without_a_leader_the_nodes_come_before_silent_gateways():
    empty = {"needs_admission": True, "term": 0}
    found = look(cluster(n1={"accepting": False}, n2=empty, n3=empty), ended={"h2": SILENT})
    assert "A majority is empty" in advice_from_afar(found)
    assert "quorate-gateway@h2" in advice_from_afar(look(cluster(), ended={"h2": SILENT}))


def test_the_reporting_process_is_not_taken_for_a_gateway():
    assert "`quorate-history`" in advice_from_afar(look(cluster(), ended={"history": ENDED}))


def test_a_failure_of_dns_is_not_blamed_on_the_hosts(tmp_path, monkeypatch):
    make(tmp_path / "site", ("n1=127.0.0.1",), ("g1=127.0.0.1",))
    file = tmp_path / "site/operator/cluster.toml"
    file.write_text(file.read_text().replace("127.0.0.1", "host.invalid"))
    monkeypatch.setattr(socket, "getaddrinfo", Mock(side_effect=socket.gaierror))
    printed = health(tmp_path / "site")
    assert "n1: does not respond: the name host.invalid cannot be resolved" in printed
    assert f"g1: {SILENT}: the name host.invalid cannot be resolved" in printed
    assert "hint: check DNS on this host" in printed


def test_an_open_port_without_a_response_points_to_the_keys(tmp_path):
    (port,) = free_ports(1, in_a_row=6)
    make(tmp_path / "site", (f"n1=127.0.0.1:{port}",), (f"g1=127.0.0.1:{port + 5}",))
    with socket.create_server(("127.0.0.1", port + 4)):
        printed = health(tmp_path / "site")
    assert "n1: does not respond" in printed
    assert "cluster.toml, and the keys" in printed
    assert "check that the host of n1 is up" in health(tmp_path / "site")


def test_a_directory_without_keys_needs_a_new_owner_key(site):
    shutil.rmtree(site / "operator/keys")
    assert "oms cluster keys --owner" in health(site)
