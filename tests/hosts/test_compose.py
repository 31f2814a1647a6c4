"""examples/compose.yaml is valid, and its own commands start a cluster (docs/compose.md)."""

import contextlib
import os
import shutil
import signal
import subprocess

import pytest
import yaml

from oms.check.chaos import networks
from oms.client import Client
from tests.hosts.containers import Container
from tests.hosts.loopback_site import until
from tests.support.procedures import ROOT

pytestmark = [pytest.mark.integration, pytest.mark.timeout(900)]
FILE = ROOT / "examples/compose.yaml"
SERVICES = yaml.safe_load(FILE.read_text())["services"]
ADDRESSES = {
    name: service["networks"]["default"]["ipv4_address"]
    for name, service in SERVICES.items()
    if "networks" in service
}


def test_compose_accepts_the_file():
    if shutil.which("docker-compose") is None:
        pytest.skip("docker-compose is not installed")
    subprocess.run(["docker-compose", "-f", FILE, "config", "--quiet"], check=True)


@pytest.fixture
def containers(tmp_path):
    if os.getuid() != 0 or shutil.which("systemd-nspawn") is None or networks.why_not():
        pytest.skip("containers require root, systemd-nspawn and network namespaces")
    with contextlib.ExitStack() as stack:
        router = stack.enter_context(contextlib.closing(networks.Router()))
        made = {}
        for name, service in SERVICES.items():
            network = None
            if service.get("network_mode") != "none":
                number = int(ADDRESSES.get(name, "10.77.9.2").split(".")[2])
                network = router.make(number)[1].partition("=")[2]
            made[name] = Container(tmp_path / name, service, network)
            stack.callback(made[name].close)
        yield made


def up(containers):
    containers["init"].run()
    for name in ADDRESSES:
        containers[name].start()
    wait_until_healthy(containers)


def wait_until_healthy(containers):
    containers["operator"].run(f"{SERVICES['operator']['command']} --timeout 150")


def orders_after_one_more(gateway, tmp_path):
    tls = tmp_path / "volumes/operator/site/operator/ca.pem"
    with Client.connect([(ADDRESSES[gateway], 9000)], "NORA", "NORTHWIND", tls=tls) as client:
        client.enter("ALDER", "BUY", 1, "24.00").outcome(timeout=60)
        client.settle()
        return len(client.open_orders())


def responds(name, path):
    command = ["curl", "-sf", "--noproxy", "*", f"http://{ADDRESSES[name]}:7100{path}"]
    return subprocess.run(command, capture_output=True, check=False).returncode == 0


def test_the_cluster_survives_a_power_cut_with_an_emptied_volume(containers, tmp_path):
    up(containers)
    assert orders_after_one_more("g1", tmp_path) == 1
    for name in ADDRESSES:
        assert responds(name, "/livez")
        containers[name].stop(signal.SIGKILL)
    shutil.rmtree(tmp_path / "volumes/n2")
    up(containers)
    assert orders_after_one_more("g2", tmp_path) == 2
    assert [containers[name].stop() for name in ADDRESSES] == [0] * 5


def test_keys_are_rotated_through_the_issued_directories(containers, tmp_path):
    volumes = tmp_path / "volumes"
    site = volumes / "operator/site"

    def issue(files_of, target=""):
        for name in ADDRESSES:
            for file in files_of(name):
                shutil.copyfile(file, volumes / f"{name}-issued" / target / file.name)
            containers[name].stop()
            containers[name].start()
            until(lambda name=name: responds(name, "/readyz"), name)
        wait_until_healthy(containers)

    up(containers)
    shutil.copytree(volumes / "n1-issued", tmp_path / "outdated")
    containers["operator"].run("cluster keys")
    issue(lambda _: [site / "operator/cluster.toml"])
    issue(lambda name: (site / "new-keys" / name).iterdir(), "keys")
    containers["operator"].run("cluster keys --end")
    issue(lambda _: [site / "operator/cluster.toml"])

    containers["n1"].stop()
    shutil.copytree(tmp_path / "outdated", volumes / "n1-issued", dirs_exist_ok=True)
    containers["n1"].start()
    wait_until_healthy(containers)
    assert "/issued is ignored" in containers["n1"].log.read_text()
    assert orders_after_one_more("g1", tmp_path) == 1
