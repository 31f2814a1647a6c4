"""`cluster.toml`: a venue's id, the addresses of its nodes and gateways, and all public keys.

Written by `oms cluster init`, the same in every folder of a venue of several machines; read where
one of them is formatted, run or asked. It has no secret. A node has five ports in a row.
"""

from collections.abc import Collection
from pathlib import Path
from typing import Annotated, Final

import msgspec
from msgspec import Meta

from oms.admin.trading_day import zone
from oms.config import NodeAddress
from oms.errors import InvalidArgument, InvalidConfiguration
from oms.wire.transport.published_keys import CLUSTER_FILE, READ, PublicKey, load_cluster

FORMAT_VERSION: Final = 1
PORTS_OF_NODE: Final = 5
NODE_PORT: Final = 7001  # default of a machine's first node

Port = Annotated[int, Meta(ge=1, le=65_535)]


class HostedNode(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The address at which other machines reach a node."""

    node_id: str
    host: str  # a name or a number, IPv6 without brackets
    port: Annotated[int, Meta(ge=1, le=65_536 - PORTS_OF_NODE)] = NODE_PORT  # and the next four

    def listening(self, host: str) -> NodeAddress:
        """The addresses at which the node listens, on the given host."""
        places = [place(host, self.port + at) for at in range(PORTS_OF_NODE)]
        return NodeAddress(self.node_id, *places)

    @property
    def address(self) -> NodeAddress:
        return self.listening(self.host)


class HostedGateway(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The address at which clients reach a gateway."""

    name: str
    protocol: str
    host: str
    port: Port


class ClusterFile(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """See the module's header."""

    format_version: int
    cluster_id: str  # 16 hex digits
    nodes: list[HostedNode]
    keys: list[PublicKey]
    gateways: list[HostedGateway] = []
    time_zone: str = "UTC"
    retired: list[str] = []  # names of replaced nodes, which are never used again
    restored: list[str] | None = None  # These nodes begin with the log of a backup (restored.py).

    @property
    def addresses(self) -> list[NodeAddress]:
        return [node.address for node in self.nodes]

    @property
    def hosts(self) -> dict[str, str]:
        """The host of each node and gateway, by name."""
        of_nodes = {node.node_id: node.host for node in self.nodes}
        return of_nodes | {one.name: one.host for one in self.gateways}

    def hosts_of(self, names: Collection[str]) -> list[str]:
        return list(dict.fromkeys(host for name, host in self.hosts.items() if name in names))

    def names_on(self, host: str) -> list[str]:
        return [name for name, own in self.hosts.items() if own == host]


def read_cluster(folder: Path) -> ClusterFile:
    path = folder / CLUSTER_FILE
    deeper = next(folder.glob(f"[!.]*/{CLUSTER_FILE}"), None)
    if not path.exists() and deeper is not None:
        raise InvalidArgument(
            what=f"{folder} is not the directory that `oms cluster init` created",
            why=f"the copy is in {deeper.parent}, because {folder} already existed",
            do=f"move the content of {deeper.parent} to {folder}",
            read=READ,
        )
    if not path.exists():
        raise InvalidArgument(
            what=f"{folder} is not a directory of a venue on several hosts",
            why=f"it has no {CLUSTER_FILE}",
            do="set --data to a directory that `oms cluster init` created; start a venue on one"
            " host with `oms up`",
            read=READ,
        )
    cluster = load_cluster(path, ClusterFile)
    if cluster.format_version != FORMAT_VERSION:
        raise InvalidConfiguration(
            what=f"cannot use {path}",
            why=f"it has format version {cluster.format_version}, but this release supports"
            f" version {FORMAT_VERSION}",
            do="install the release that created the file on every host",
            read=READ,
        )
    try:
        zone(cluster.time_zone)
    except ValueError as error:
        raise InvalidConfiguration(
            what=f"cannot use {path}",
            why=str(error),
            do="correct the name in the file on every host",
            read=READ,
        ) from error
    return cluster


def place(host: str, port: int) -> str:
    """HOST:PORT as in settings: an IPv6 number is in brackets."""
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"
