"""The printed commands survive the shells that parse them."""

import shlex
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import cast

from oms.cli.cluster import script
from oms.cli.cluster.copies import copies, copies_of_api_secret
from oms.datadir.cluster_file import ClusterFile, HostedGateway
from oms.local.gateway_hosts import NewFolder


def test_a_folder_and_an_address_of_any_kind_are_one_word() -> None:
    said = copies(NewFolder(Path("my site/n4"), "fd00::3", ["n4"], {}))
    assert said[1] == "scp -r 'my site/n4'/* 'root@[fd00::3]:/var/lib/quorate/'"


def test_the_secret_of_api_keys_is_replaced_on_the_hosts_of_http_gateways() -> None:
    places = (("g1", "binary", "host3"), ("h1", "http", "host4"), ("h2", "http", "host4"))
    gateways = [HostedGateway(*place, 9000) for place in places]
    cluster = cast("ClusterFile", SimpleNamespace(gateways=gateways))
    there = "/var/lib/quorate/keys"
    assert copies_of_api_secret(Path("operator"), cluster, "api-keys.2", ["api-keys.1"]) == [
        f"scp operator/keys/api-keys.2 root@host4:{there}/",
        f"ssh -n root@host4 chown --reference={there} {there}/api-keys.2",
        f"ssh -n root@host4 rm -f {there}/api-keys.1",
    ]


def test_a_program_path_with_a_space_survives_both_shells(monkeypatch) -> None:
    monkeypatch.setattr(sys, "executable", "/opt/my venue/bin/python")
    words = shlex.split(script.oms_on("host1", "cluster resize"))
    assert words[:3] == ["ssh", "-n", "root@host1"]
    assert shlex.split(" ".join(words[3:]))[:2] == ["/opt/my venue/bin/oms", "cluster"]
