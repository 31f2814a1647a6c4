"""The manual's repairs and the printed scripts work over real ssh, with real systemd."""

import re
import shutil

import pytest

from oms.client import Client
from tests.hosts.machines import DATA, trusting
from tests.hosts.test_machines import machines  # noqa: F401  # the fixture
from tests.hosts.test_operator_year import healthy
from tests.support.procedures import ROOT

pytestmark = [pytest.mark.integration, pytest.mark.timeout(1800)]
PAGE = "lost-hosts.md"


@pytest.fixture
def venue(machines):  # noqa: F811
    venue, _ = machines
    deploy(venue)
    assert orders_after_one_more(venue.gateways) == 1
    return venue


def deploy(venue):
    shutil.copy(ROOT / "config/dev.toml", venue.operator.root / "srv/venue.toml")
    # The election timeout is long, because five machines share the cores of one.
    change = f"sed -i '1i election_timeout_ms = 2000' {DATA}/n?/node.toml"
    change += " && systemctl restart 'quorate-node@*'"
    venue.operator.typed_after["sh site/deploy.sh"] = " && ".join(
        f'ssh -n root@{node.name} "{change}"' for node in venue.nodes
    )
    venue.follow("Set up three hosts")


def orders_after_one_more(host):
    with Client.connect([(host.address, 9000)], "NORA", "NORTHWIND", tls=trusting(host)) as client:
        client.enter("ALDER", "BUY", 1, "24.00").outcome(timeout=60)
        client.settle()
        return len(client.open_orders())


def lose_disk(host):
    """The new disk is mounted at the data directory."""
    host.type("systemctl disable --now quorate.target && systemctl stop 'quorate-*'")
    host.replace_disk()


def pipe(venue, command):
    """Pipe a command's whole output to a shell, and return that output."""
    venue.operator.type(f"set -o pipefail; oms {command} | tee script.sh | sh")
    return (venue.operator.root / "srv/script.sh").read_text()


def test_every_kind_of_host_is_replaced(venue):
    first = venue.nodes[0]
    shutil.rmtree(venue.operator.root / "srv/site")
    venue.follow("Replace the operator host", PAGE)
    venue.operator.type("oms admin participant add WEST")

    lose_disk(first)
    lose_disk(venue.gateways)  # A node and every copy of the gateways' key are now lost.
    script = pipe(venue, "cluster replace n1 n4")
    for command in re.findall(r"(?m)^#   (.+)", script.partition("then run on host1")[2]):
        first.type(command)
    venue.until(lambda: ":9000" in first.call("ss -ltn"), "the new gateway")
    assert orders_after_one_more(first) == 2
    venue.follow("Replace a gateway host", PAGE)
    assert orders_after_one_more(venue.gateways) == 3

    venue.follow("Remove a gateway", PAGE)
    assert first.call("systemctl is-active quorate-gateway@f2") == "inactive\n"
    assert "f2" not in first.type("systemctl show -p Wants quorate.target")

    for options in ("", "--end"):
        pipe(venue, f"cluster keys {options}")
        pipe(venue, "cluster restart --steps")
    assert "earlier" not in first.type("cat /var/lib/quorate/cluster.toml")
    assert orders_after_one_more(first) == 4


def test_a_resize_survives_the_reboot_of_a_sealed_host(venue):
    first, second, third = venue.nodes
    for host in (venue.gateways, third, second, first):
        host.type("systemctl stop quorate.target system-quorate.slice")
    pipe(venue, "cluster resize 1 --remove n2 --remove n3")
    first.lose_power()
    first.has_power()
    assert first.type("systemctl show --value -p ExecMainStatus quorate-node@n1") == "78\n"
    pipe(venue, "cluster resize")
    for host in (first, venue.gateways):
        host.type("systemctl start quorate.target")
    healthy(venue)
    assert orders_after_one_more(first) == 2

    for host in (venue.gateways, first):
        host.type("systemctl stop quorate.target system-quorate.slice")
    for host in (second, third):
        lose_disk(host)
    pipe(venue, "cluster resize 3 --node n4=host2 --node n5=host3")
    pipe(venue, "cluster resize")
    for host in (*venue.nodes, venue.gateways):
        host.type(f"oms install-systemd --now --data {DATA}")
    healthy(venue)
    assert orders_after_one_more(venue.gateways) == 3
