"""Nodes with and without admission found, join, fail over and are upgraded together."""

import shutil
from contextlib import closing
from pathlib import Path

import pytest

from oms.client import Client
from tests.hosts.loopback_site import PATIENCE_S, Site
from tests.support import released

pytestmark = [pytest.mark.integration, pytest.mark.slow, pytest.mark.timeout(1_800)]


class MixedSite(Site):
    def __init__(self, root):
        super().__init__(root, ["g1", "g2"])
        self._old = released.tree_of("0.36.0")
        self._accepted = 0
        self.create(released.ROOT / "config/dev.toml", run=self._run_old)

    def _run_old(self, *words):
        if words[:2] == ("node", "format"):
            shutil.copytree(words[-1], f"{words[-1]}.issued")
        released.oms(self._old, self.root, *map(str, words))

    def format_again(self, name):
        """Empty a stopped node's disk, and format it with this build."""
        shutil.rmtree(self.directory(name))
        shutil.copytree(Path(f"{self.directory(name)}.issued"), self.directory(name))
        self.on_host(name, "node", "format")

    def launch(self, name, *, is_old):
        if name in self.nodes:
            self.configure(name, election_timeout_ms=2_000)
        self.install(self._old if is_old else released.ROOT)
        self.start(name)

    def trade(self):
        for gateway in self.gateways:
            with Client.connect([self.address(gateway)], "NORA", "NORTHWIND") as client:
                client.enter("ALDER", "BUY", 1, "24.00").outcome(timeout=PATIENCE_S)
                client.settle()
                self._accepted += 1
                assert len(client.open_orders()) == self._accepted


@pytest.mark.parametrize("old_nodes", [("n1", "n2"), ("n1",), ("n3",)], ids="-".join)
def test_a_mixed_cluster_keeps_one_history(old_nodes, tmp_path):
    with closing(MixedSite(tmp_path)) as site:
        for name in set(site.nodes) - set(old_nodes):
            site.format_again(name)
        for name in "n1", "n2", "g1", "g2":
            site.launch(name, is_old=name in (*old_nodes, "g1"))
        site.operate("cluster", "health", "--majority", "--exit-when-healthy")
        site.launch("n3", is_old="n3" in old_nodes)
        site.wait_until_healthy()

        for name in site.nodes:  # Each leader is killed, and returns with the other release.
            site.operate("cluster", "transfer", name)
            site.trade()
            site.stop(name, is_killed=True)
            site.trade()
            site.launch(name, is_old=name not in old_nodes)
            site.wait_until_healthy()

        site.stop(*site.nodes)
        site.format_again("n2")
        for name in site.nodes:
            site.launch(name, is_old=False)
        site.wait_until_healthy()
        site.trade()
