"""The copy commands that `oms cluster replace` prints are those of docs/changing-nodes.md."""

import re
from pathlib import Path
from types import SimpleNamespace
from typing import cast

from oms.cli.cluster.copies import copies, copies_for_gateway, copies_of_api_secret
from oms.datadir.cluster_file import ClusterFile, HostedGateway
from oms.local.replacement import NewFolder
from tests.support.procedures import ROOT


def made(*hosts: str) -> NewFolder:
    """The new node n4 is on the last of these hosts; the others get the changed `cluster.toml`."""
    return NewFolder(Path("site/n4"), hosts[-1], list(hosts[:-1]), {"cluster.key": hosts[0]})


def test_the_lines_are_those_of_the_page() -> None:
    text = (ROOT / "docs/changing-nodes.md").read_text("utf-8")
    page = text.partition("# Replace a lost host\n")[2]
    block = page.partition("oms cluster replace n3 n4\n")[2].partition("\n## ")[0]
    wanted = re.findall(r"^ *operator\$ (.+)$", block, re.MULTILINE)
    said = copies(Path("site/operator"), made("host1", "host3")._replace(told=[]))
    assert [line for line in wanted if not line.startswith("oms")] == said


def test_a_folder_and_an_address_of_any_kind_are_one_word() -> None:
    said = copies(Path("my site/operator"), made("fd00::1", "fd00::2", "fd00::3"))
    assert said[1:3] == [
        "scp -r site/n4 'root@[fd00::3]:/var/lib/quorate'",
        "scp 'my site/operator/cluster.toml' 'root@[fd00::1]:/var/lib/quorate/cluster.toml'",
    ]


def test_the_secret_of_api_keys_is_replaced_on_the_hosts_of_http_gateways() -> None:
    places = (("g1", "binary", "host3"), ("h1", "http", "host4"), ("h2", "http", "host4"))
    gateways = [HostedGateway(*place, 9000) for place in places]
    cluster = cast("ClusterFile", SimpleNamespace(gateways=gateways))
    there = "/var/lib/quorate/keys"
    assert copies_of_api_secret(Path("operator"), cluster, "api-keys.2", ["api-keys.1"]) == [
        f"scp operator/keys/api-keys.2 root@host4:{there}/",
        f"ssh root@host4 chown --reference={there} {there}/api-keys.2",
        f"ssh root@host4 rm -f {there}/api-keys.1",
    ]


def test_a_machine_without_gateways_gets_their_key() -> None:
    operators, gateway = Path("site/operator"), HostedGateway("f1", "fix", "host5", 9001)
    file = "scp site/operator/cluster.toml root@host5:/var/lib/quorate/cluster.toml"
    assert copies_for_gateway(operators, gateway, ["host4", "host5"]) == [file]
    secret = ":/var/lib/quorate/keys/gateway.secret"
    assert copies_for_gateway(operators, gateway, ["host4"]) == [
        "ssh root@host5 mkdir -p -m 700 /var/lib/quorate/keys",
        file,
        f"scp -3 root@host4{secret} root@host5{secret}",
    ]
