"""Five real nodes trade with two down, stop with three down, and replace a node while they trade.

Each process has the directory that `oms cluster init` creates for its host, and its own ports.
"""

import shutil
import subprocess
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from oms.client.blocking import Client
from oms.client.errors import OrderStatusUnknown
from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.ports import free_ports, is_answered
from oms.local.venue import LocalVenue
from oms.runtime.children import child_environment, module_command
from tests.support.oms_command import oms_here
from tests.support.operated_venue import ANSWER_S, SYMBOL, wait_for

pytestmark = [pytest.mark.integration, pytest.mark.timeout(180)]

NODES = ["n1", "n2", "n3", "n4", "n5"]
CONFIG = f"""
participants = ["NORTH"]
instruments = [{{ symbol = "{SYMBOL}", reference_price = "10.00" }}]
accounts = [{{ firm = "NRTH", participant = "NORTH", cash = "1000" }}]
users = [{{ name = "ALICE", participant = "NORTH", password = "SECRET", accounts = ["NRTH"] }}]
"""


def oms(*words: object) -> str:
    done = oms_here(*map(str, words), environment={}, is_merged=True)
    assert done.returncode == 0, done.stdout
    return done.stdout


class Site:
    """The directories and processes of the venue."""

    def __init__(self, folder: Path) -> None:
        self.path = folder / "site"
        self.operator = self.path / "operator"
        *ports, door = free_ports(len(NODES) + 1, in_a_row=PORTS_OF_NODE)
        self.gateway = ("127.0.0.1", door)
        self._running: dict[str, subprocess.Popen[bytes]] = {}
        config = folder / "venue.toml"
        config.write_text(CONFIG)
        nodes = [f"--node={name}=127.0.0.1:{port}" for name, port in zip(NODES, ports, strict=True)]
        oms("cluster", "init", config, *nodes, f"--gateway=g1=127.0.0.1:{door}", "--out", self.path)

    def start(self, name: str, *, host: str = "") -> None:
        """Start a process as systemd does. `host` names its directory, if that is another's."""
        data = self.path / (host or name)
        command = [*module_command("oms.service.main"), "--data", str(data), name]
        self._running[name] = subprocess.Popen(command, env=child_environment())

    def add_node(self, name: str) -> None:
        oms("node", "format", "--data", self.path / name)
        self.start(name)

    def kill(self, *names: str) -> None:
        for name in names or list(self._running):
            process = self._running.pop(name)
            process.kill()
            process.wait()


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    made = Site(tmp_path)
    try:
        for name in NODES:
            made.add_node(name)
        oms("gateway", "format", "g1", "--data", made.path / "n1")
        made.start("g1", host="n1")
        wait_for(lambda: is_answered(made.gateway))
        yield made
    finally:
        made.kill()


def trade(client: Client) -> None:
    client.enter(SYMBOL, "BUY", 1, "10.00").outcome(timeout=ANSWER_S)


def test_five_nodes_tolerate_two_failures_and_replace_a_node(site: Site) -> None:
    with (
        closing(LocalVenue.open(site.operator)) as venue,
        Client.connect([site.gateway], "ALICE", "SECRET") as client,
    ):
        trade(client)
        venue.wait_equal()
        leader = venue.leader()
        lost, third, *others = (name for name in reversed(NODES) if name != leader)
        site.kill(leader, lost)
        trade(client)

        site.kill(third)
        waiting = client.enter(SYMBOL, "BUY", 1, "10.00")
        wait_for(lambda: venue.leader(timeout_s=0) is None)
        with pytest.raises(OrderStatusUnknown):
            waiting.outcome(timeout=0.5)
        site.start(third)
        # A node may lead only after it has compared its clock, and the replacement requires that.
        wait_for(lambda: (status := venue.statuses()[third]) is not None and status.may_lead)
        trade(client)

        # The former leader misses the replacement, and its settings never name the new node.
        oms("cluster", "replace", lost, "n6", "--data", site.operator)
        shutil.copy(site.path / third / "keys/cluster.key", site.path / "n6/keys")
        site.add_node("n6")
        site.start(leader)
        venue.reopen()
        wait_for(lambda: all(one and not one.is_joining for one in venue.statuses().values()))
        site.kill(*others)
        trade(client)
        assert {name for name, one in venue.statuses(2).items() if one} == {leader, third, "n6"}
