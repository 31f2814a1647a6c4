"""Folders for several machines, as an operator makes them and as they are formatted there."""

from pathlib import Path

from msgspec.structs import replace

from oms.admin.samples import demo_config
from oms.local.host import Host
from oms.local.site import make_site, parse
from oms.wire.transport import keys

NODES = ("n1=10.0.1.11", "n2=10.0.1.12:8001", "n3=[fd00::13]")
CONFIG = replace(demo_config(1), users=[])  # hashing passwords takes a while
GATEWAYS = ("g1=10.0.1.14", "f1=10.0.1.14")


def make(out: Path, nodes: tuple[str, ...] = NODES, gateways: tuple[str, ...] = GATEWAYS) -> None:
    """Make the folders, as `oms cluster init` does."""
    make_site(out, CONFIG, [parse(one) for one in nodes], [parse(one) for one in gateways])


def check_words(text: str) -> None:
    """Always four lines, each with something to say."""
    lines = text.splitlines()
    assert [line.split()[0] for line in lines] == ["error:", "detail:", "hint:", "see:"], text
    assert all(line[8:].strip() for line in lines), text


def format_node(site: Path, name: str = "n1") -> bool:
    """Format a node's folder, as on its own machine."""
    host = Host(site / name)
    return host.format_node(host.node(None), None)


def format_gateway(site: Path) -> None:
    """Format the gateway g1, as on its own machine."""
    host = Host(site / "g1")
    host.format_gateway(host.gateway("g1"), None)


def host_key(public: bytes) -> bytes:
    """The key's bytes, as in the allow-list."""
    return keys.z85.decode(public)
