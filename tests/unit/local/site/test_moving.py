"""Machines get other addresses: formatting again takes them from `cluster.toml`."""

import errno
from collections.abc import Callable
from pathlib import Path

import pytest

from oms.config import GatewaySettings, NodeSettings, SettingsError, load
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import open_folder
from oms.local import host as host_module
from oms.local.host import Host
from tests.unit.local.site.folders import check_words, format_gateway, format_node


def test_formatting_again_takes_over_addresses_and_keeps_the_log(site: Path) -> None:
    """Formatting takes the new addresses from `cluster.toml`; journal and settings stay."""
    host = Host(site / "n2")
    host.format_node(host.node(None), "0.0.0.0")
    format_gateway(site)
    journal = {path: path.read_bytes() for path in (site / "n2/n2/journal").iterdir()}
    settings = site / "n2/n2/node.toml"
    settings.write_text(settings.read_text().replace('engine = "core"', 'engine = "reference"'))
    for name in ("n2", "g1"):
        file = site / name / "cluster.toml"
        file.write_text(file.read_text().replace("10.0.1.11", "10.0.1.99"))
    assert not format_node(site, "n2")
    format_gateway(site)
    found = load(settings, NodeSettings)
    assert [node.raft for node in found.nodes][:2] == ["10.0.1.99:7001", "0.0.0.0:8001"]
    assert found.engine == "reference"
    assert {path: path.read_bytes() for path in (site / "n2/n2/journal").iterdir()} == journal
    door = load(site / "g1/g1/gateway.toml", GatewaySettings)
    assert door.nodes[0].raft == "10.0.1.99:7001"


@pytest.mark.parametrize(
    ("listen", "old", "new", "wanted"),
    [
        (None, "10.0.1.", "10.0.2.", ("10.0.2.11:7001", "10.0.2.14:9000")),
        (None, "port = 9000", "port = 9100", ("10.0.1.11:7001", "10.0.1.14:9100")),
        ("192.168.7.7", "10.0.1.", "10.0.2.", ("192.168.7.7:7001", "192.168.7.7:9000")),
        ("0.0.0.0", "10.0.1.", "10.0.2.", ("0.0.0.0:7001", "0.0.0.0:9000")),
    ],
)
def test_who_listens_where_it_is_reached_moves_along(
    site: Path, monkeypatch: pytest.MonkeyPatch, listen: str | None, old: str, new: str,
    wanted: tuple[str, str],
) -> None:  # fmt: skip
    """An address that was given with --listen stays: others reach it by a translated one."""
    lost: set[str] = set()
    trouble = OSError(errno.EADDRNOTAVAIL, "")
    monkeypatch.setattr(
        host_module, "bind_error", lambda host, _: trouble if host.startswith(tuple(lost)) else None
    )
    for _ in range(2):
        node, door = Host(site / "n1"), Host(site / "g1")
        node.format_node(node.node(None), listen)
        door.format_gateway(door.gateway("g1"), listen and f"{listen}:9000")
        for name in ("n1", "g1"):
            file = site / name / "cluster.toml"
            file.write_text(file.read_text().replace(old, new))
        lost.add(old)
        listen = None
    settings = load(site / "n1/n1/node.toml", NodeSettings)
    gateway = load(site / "g1/g1/gateway.toml", GatewaySettings)
    assert (settings.nodes[0].raft, gateway.listen) == wanted
    assert open_folder(site / "g1").venue.gateways[0].listen == wanted[1]


@pytest.mark.parametrize(
    ("change", "why"),
    [
        (lambda text: b"\xef\xbb\xbf" + text.replace(b"\n", b"\r\n"), ""),  # Windows' Notepad
        (lambda text: text.replace(b" = ", b"\t=\t").replace(b"[[nodes]]", b"\t[[nodes]]"), ""),
        (lambda text: text.decode().encode("utf-16"), "save it as UTF-8"),
        (lambda text: text.replace(b'"', b"\x94"), "save it as UTF-8"),
        (lambda text: text.replace(b"port = 7001", b'port = "7001"'), "Expected `int`"),
        (lambda text: text.replace(b'"UTC"', b'"UTC."'), "'UTC.' is not a known time zone"),
        (lambda text: text.replace(b'"n1"', b'"n1'), "line 7"),
        (lambda text: text[:-60], "gateway 2"),
        (lambda _text: b"", "missing required key"),
    ],
)
def test_a_cluster_file_that_was_edited_is_read_or_refused(
    site: Path, change: Callable[[bytes], bytes], why: str
) -> None:
    """An address is corrected on whatever machine an operator has at hand."""
    file = site / "n1/cluster.toml"
    wanted = read_cluster(site / "n1")
    file.write_bytes(change(file.read_bytes()))
    before = sorted(site.rglob("*"))
    if not why:
        assert read_cluster(site / "n1") == wanted
        assert format_node(site)
        return
    with pytest.raises(SettingsError) as refusal:
        format_node(site)
    check_words(str(refusal.value))
    assert str(file) in str(refusal.value)
    assert why in str(refusal.value)
    assert sorted(site.rglob("*")) == before


def test_an_address_of_another_machine_is_refused_later_too(
    site: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It was mistyped in `cluster.toml`: the node would not start with it."""
    format_node(site)
    file = site / "n1/cluster.toml"
    file.write_text(file.read_text().replace("10.0.1.11", "10.0.1.12"))
    before = (site / "n1/n1/node.toml").read_bytes()
    trouble = OSError(errno.EADDRNOTAVAIL, "")
    monkeypatch.setattr(host_module, "bind_error", lambda _host, _port: trouble)
    with pytest.raises(SettingsError, match=r"10\.0\.1\.12 is not an address of this host"):
        format_node(site)
    assert (site / "n1/n1/node.toml").read_bytes() == before
