"""The settings of nodes and gateways: addresses, paths, keys and cores.

None of them decides the outcome of a command.
"""

import os
from ipaddress import ip_address, ip_network
from pathlib import Path
from typing import Annotated, Final, Literal

import msgspec
from msgspec import Meta

from oms.config.fix import DEFAULT_COMP_ID
from oms.config.timeouts import ElectionTimeout
from oms.config.venue import Natural

Port = Annotated[int, Meta(ge=0, le=65535)]
# "host:port" of /metrics, /livez and /readyz; port 0: any free one; "": they are not served
MetricsAddress = Annotated[str, Meta(pattern=r"^([^:]+:\d{1,5}|\[.+\]:\d{1,5})?$")]
METRICS_ANYWHERE: Final = "127.0.0.1:0"
# How `oms cluster health` learns, from any host, that a gateway cannot load its certificate files.
# The gateway then selects this ALPN protocol, which no other client offers. The gRPC gateway cannot
# choose its ALPN protocols, and reports a health service of this name as SERVING instead.
TLS_RELOAD_FAILED: Final = "quorate-reload-failed"


class NodeAddress(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The network addresses of one node, each as "host:port".

    Attributes:
        node_id: The node's name, such as "n1".
        raft: The address for replication between the nodes.
        pull: The address to which gateways send commands.
        pub: The address at which gateways receive events and the node's status.
        feed: The address of the market data and drop copy feeds.
        router: The address for requests.
    """

    node_id: str
    raft: str
    pull: str  # commands from gateways
    pub: str  # engine stream and status, for gateways
    feed: str  # executions and market data, for subscribers
    router: str  # requests


class NodeSettings(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The settings of one node. The command that creates the node writes this file.

    Attributes:
        node_id: The node's name. Do not change it.
        cluster_id: The cluster's ID, as 16 hexadecimal digits. Do not change it.
        nodes: The addresses of all nodes.
        data: The directory of the node's journal, snapshots and event log.
        keys: The directory of the node's keys.
        genesis: The file that contains the first entries of the log.
        core: The number of the CPU core to which the node's main thread is pinned (Linux only). By
            default it is pinned only if `--pin` has reserved a core for it.
        durability: The only mode is "disk": an entry is synced before it is acknowledged.
        engine: "core" selects the Cython engine, and "reference" the much slower engine in plain
            Python.
        archive_days: The number of past trading days to keep in the archive. 0 keeps all of them.
        has_journal: Whether the node was created with a journal. If so, it does not start without
            one. Do not change it.
        metrics: The HOST:PORT of `/metrics`, `/livez` and `/readyz`. Port 0 selects a free port,
            and an empty string turns them off.
        election_timeout_ms: How long the leader may be silent before this node starts an election,
            in milliseconds. The default is 300. Use the same value on all nodes.
        clock_step_limit_s: The largest forward step of the host's clock that the node adopts by
            itself, in seconds. The default is 60, and a test venue has no limit by default. Use the
            same value on all nodes.
    """

    node_id: str
    cluster_id: str
    nodes: list[NodeAddress]
    data: str
    keys: str
    genesis: str
    core: int | None = None
    durability: Literal["disk"] = "disk"
    engine: str = "core"
    archive_days: Natural = 0
    has_journal: bool = False
    metrics: MetricsAddress = METRICS_ANYWHERE
    election_timeout_ms: ElectionTimeout | None = None
    clock_step_limit_s: Annotated[int, Meta(ge=1, le=1_000_000_000)] | None = None

    def __post_init__(self) -> None:
        _make_plain(self, "data", "keys", "genesis")


class GatewaySettings(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The settings of one gateway. The command that creates the gateway writes this file.

    Attributes:
        name: The gateway's name. Do not change it.
        cluster_id: The cluster's ID, as 16 hexadecimal digits. Do not change it.
        listen: The HOST:PORT at which the gateway accepts clients.
        nodes: The addresses of all nodes.
        keys: The directory of the gateway's keys.
        core: The number of the CPU core to which the gateway's main thread is pinned (Linux only).
            By default it is not pinned.
        comp_id: The CompID of this gateway (FIX only). With the default value, the gateway uses the
            `comp_id` of the venue's `fix.toml`.
        hosts: The host names, besides loopback, under which clients reach the gateway (REST only).
        trusted_proxies: The IP addresses or networks, such as `10.0.0.0/24`, of reverse proxies
            whose `X-Forwarded-For` header gives the client's address (HTTP gateways only).
        orders_per_second: Each user's rate limit for orders (REST and gRPC only). A burst can be
            ten times as large.
        cancels_per_second: Each user's rate limit for cancels (REST and gRPC only).
        reads_per_second: Each user's rate limit for other requests (REST and gRPC only).
        binance_weight_per_minute: The request weight that one client address can use in a minute
            of the Binance-compatible API (HTTP gateways only). Binance allows 6000. By default, the
            weight is limited only on a test venue, where the limit is 6000.
        tls_certificate: The path of the TLS certificate, in PEM format. By default, a gateway that
            listens beyond loopback uses the certificate that the venue has issued to it.
        tls_key: The path of the certificate's private key, in PEM format and without a passphrase.
        metrics: The HOST:PORT of `/metrics`, `/livez` and `/readyz`. Port 0 selects a free port,
            and an empty string turns them off.
    """

    name: str
    cluster_id: str
    listen: str
    nodes: list[NodeAddress]
    keys: str
    core: int | None = None
    comp_id: str = DEFAULT_COMP_ID
    hosts: list[str] = []
    orders_per_second: int = 50
    cancels_per_second: int = 50
    reads_per_second: int = 200
    tls_certificate: str = ""
    tls_key: str = ""
    metrics: MetricsAddress = METRICS_ANYWHERE
    binance_weight_per_minute: Annotated[int, msgspec.Meta(ge=1, le=2_000_000_000)] | None = None
    trusted_proxies: list[str] | None = None

    def __post_init__(self) -> None:
        _make_plain(self, "keys")
        for network in self.trusted_proxies or ():
            try:
                ip_network(network)
            except ValueError as error:
                raise ValueError(f"trusted_proxies: {error}") from None


def plain_path(path: Path) -> Path:
    """Make a path absolute, and resolve links if it has `..`, which would lead through folders that
    may be deleted. Otherwise links stay, so that they can be changed when a venue's folder has
    moved.
    """
    return Path(os.path.realpath(path)) if ".." in path.parts else path.absolute()


def _make_plain(settings: msgspec.Struct, *names: str) -> None:
    """Resolve those of the named paths that have `..`."""
    for name in names:
        value = getattr(settings, name)
        if ".." in value:
            msgspec.structs.force_setattr(settings, name, str(plain_path(Path(value))))


def is_name(host: str) -> bool:
    """Whether a host is a name rather than an address; IPv6 without brackets."""
    try:
        ip_address(host)
    except ValueError:
        return True
    return False
