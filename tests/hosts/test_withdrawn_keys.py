"""An emptied node does not bring back a key that was withdrawn after its directory was issued."""

import shutil
from contextlib import closing

import pytest

from tests.hosts.loopback_site import PATIENCE_S, Site, oms
from tests.support.procedures import ROOT

pytestmark = pytest.mark.integration


def test_an_emptied_node_needs_the_current_list_of_keys(tmp_path):
    def keep_issued_directory(*words):
        if words[:2] == ("node", "format"):
            shutil.copytree(words[-1], f"{words[-1]}.issued")
        oms(*words)

    with closing(Site(tmp_path, ["g1"])) as site:
        site.create(ROOT / "config/dev.toml", run=keep_issued_directory)
        site.start(*site.hosts)
        site.wait_until_healthy()
        shutil.rmtree(site.operator / "keys")
        site.run_printed(site.operate("cluster", "keys", "--owner"))

        site.stop("n2", is_killed=True)
        shutil.rmtree(host := site.directory("n2"))
        shutil.copytree(f"{host}.issued", host)
        site.on_host("n2", "node", "format")
        site.start("n2")
        assert site.processes["n2"].wait(PATIENCE_S) == 78
        assert "a key that the other nodes have withdrawn" in (tmp_path / "n2.log").read_text()

        shutil.copy(site.operator / "cluster.toml", host)
        site.start("n2")
        site.wait_until_healthy()
