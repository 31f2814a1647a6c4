"""Lists the ports that belong to a venue's processes.

The port of a stopped process appears to be free, so a search for free ports must exclude these.
"""

import errno
import os
from collections.abc import Iterable, Mapping

from oms.datadir.cluster_file import PORTS_OF_NODE, ClusterFile
from oms.datadir.folder import GatewayAddress, VenueFile
from oms.datadir.gateway_kinds import KINDS
from oms.datadir.ports import is_free
from oms.runtime.addresses import split_address


def port_of(address: str) -> int:
    """Return the port of an address in the form `HOST:PORT`."""
    return int(split_address(address)[1])


def gateway_ports(gateways: Iterable[GatewayAddress]) -> set[int]:
    """Return the ports on which these gateways accept clients."""
    return {
        port_of(gateway.listen) + offset
        for gateway in gateways
        for offset in range(KINDS[gateway.protocol].ports)
    }


def venue_ports(venue: VenueFile) -> set[int]:
    """Return the ports of all nodes and gateways, except those for metrics."""
    addresses = [
        address
        for node in venue.nodes
        for address in (node.raft, node.pull, node.pub, node.feed, node.router)
    ]
    return {port_of(address) for address in addresses if address} | gateway_ports(venue.gateways)


def cluster_ports(cluster: ClusterFile) -> set[int]:
    """Return the ports on all hosts, because several of the directories may share one host."""
    of_nodes = {node.port + offset for node in cluster.nodes for offset in range(PORTS_OF_NODE)}
    return of_nodes | {
        gateway.port + offset
        for gateway in cluster.gateways
        for offset in range(KINDS[gateway.protocol].ports if gateway.protocol in KINDS else 1)
    }


def has_lost_port(venue: VenueFile, fixed: Mapping[str, str], failure: str) -> bool:
    """Whether a start failed because another program took a port that was chosen for the venue.

    The venue must be stopped. `fixed` has the addresses that the user specified, by protocol, and
    `failure` has the last log lines of the failed processes.
    """
    specified = gateway_ports(GatewayAddress("", place, kind) for kind, place in fixed.items())
    if not all(map(is_free, specified)):
        return False
    was_in_use = os.strerror(errno.EADDRINUSE).lower() in failure.lower()
    return was_in_use or not all(map(is_free, venue_ports(venue)))
