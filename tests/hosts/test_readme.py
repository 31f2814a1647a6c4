"""The README's commands start a cluster on three hosts, over real ssh and with real systemd."""

import shutil

import pytest

from tests.hosts.machines import DATA, USER
from tests.hosts.test_machines import machines  # noqa: F401  # the fixture
from tests.hosts.test_repairs import orders_after_one_more
from tests.support.page_examples import ROOT, code_blocks

pytestmark = [pytest.mark.integration, pytest.mark.timeout(900)]


def test_the_cluster_trades_on_every_host_and_survives_the_loss_of_one(machines):  # noqa: F811
    venue, _ = machines
    [script] = [code for _, code in code_blocks("../README.md") if "oms cluster init" in code]
    (venue.operator.root / "srv/start.sh").write_text(script)
    shutil.copy(ROOT / "config/dev.toml", venue.operator.root / "srv/venue.toml")
    assert venue.operator.type("id -un") == f"{USER}\n"
    for host in venue.nodes:
        host.type(f"mountpoint {DATA} && test -d {DATA}/lost+found")
        assert host.type(f"getent ahostsv4 {host.name}").startswith("127.0.1.1 ")
    assert venue.operator.type("sh -e start.sh").endswith("healthy\n")
    assert [orders_after_one_more(host) for host in venue.nodes] == [1, 2, 3]
    leader = venue.leader()
    leader.lose_power()
    venue.leader()
    assert [orders_after_one_more(host) for host in venue.nodes if host is not leader] == [4, 5]
