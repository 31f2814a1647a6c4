"""Tells a process about to start on which further addresses it must listen.

`main.py` calls this module for every process of a venue on several hosts. It must be quick to
import, so it reads only the hosts from `cluster.toml`. oms/wire/transport/own_addresses.py explains
the addresses.
"""

import errno
import os
from pathlib import Path

import msgspec

from oms.config import load
from oms.datadir.processes import COMPANIONS, Program
from oms.errors import VenueUnavailable
from oms.runtime.addresses import split_address
from oms.runtime.process_log import Log
from oms.wire.transport import own_addresses
from oms.wire.transport.published_keys import CLUSTER_FILE, load_cluster


class _Process(msgspec.Struct):
    host: str
    node_id: str = ""
    name: str = ""


class _Cluster(msgspec.Struct):
    nodes: list[_Process] = []
    gateways: list[_Process] = []


class _Node(msgspec.Struct):
    node_id: str
    raft: str


class _Settings(msgspec.Struct):
    listen: str = ""
    nodes: list[_Node] = []
    metrics: str = ""


def find_own_addresses(data: Path, program: Program, log: Log) -> None:
    """Put this host's addresses into the environment, if its name means a loopback address here.

    A node or gateway must be reachable. Any other process can only serve metrics, and
    starts even if it finds no address.

    Raises: SettingsError.
    """
    if not (data / CLUSTER_FILE).exists():
        return
    cluster = load_cluster(data / CLUSTER_FILE, _Cluster)
    hosts = {one.node_id or one.name: one.host for one in (*cluster.nodes, *cluster.gateways)}
    peers = list(dict.fromkeys(hosts.values()))
    is_required = program.name not in COMPANIONS
    own = _listening_host(data, program, is_required=is_required)
    is_chosen = is_required and own != hosts.get(program.name)  # The operator has used --listen.
    if not own or is_chosen or not own_addresses.is_loopback_alias(own):
        return
    try:
        found = own_addresses.toward(peers)
    except OSError as error:
        if not is_required:
            log.warning("no_own_address", host=own, reason=error.strerror)
            return
        raise VenueUnavailable(
            what=f"cannot find the address at which other hosts reach {own}",
            why=f"that name has a loopback address here, and no other host is reachable: {error}",
            do="check the network and DNS, or give the name its real address in /etc/hosts",
            read="docs/machines.md, Listen addresses and NAT",
        ) from OSError(errno.EADDRNOTAVAIL, error.strerror)
    if found:
        os.environ[own_addresses.VARIABLE] = own_addresses.to_variable(own, found)
        log.info("own_address", host=own, also_listens_on=" ".join(found))
    else:
        log.warning("loopback_only", host=own, reason="every host of the cluster is this host")


def _listening_host(data: Path, program: Program, *, is_required: bool) -> str:
    """Return the host on which a node or gateway listens, or another process serves its metrics."""
    settings = load(program.settings, _Settings) if program.settings.exists() else _Settings()
    if is_required:
        own = (node.raft for node in settings.nodes if node.node_id == program.name)
        address = settings.listen or next(own, "")
    else:
        override = data / f"{program.name}.metrics"  # See oms/venue/metrics/companion.py.
        address = override.read_text("utf-8").strip() if override.exists() else settings.metrics
    return split_address(address)[0]
