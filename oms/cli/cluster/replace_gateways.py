"""The part of `oms cluster replace` that sets up the gateways of a lost host again.

Gateways have no state of their own, so they keep their names, and the log does not change.
"""

from typing import Final

from oms.cli.cluster import delivery, script
from oms.cli.texts import say
from oms.datadir.cluster_file import ClusterFile, read_cluster
from oms.datadir.folder import DataFolder
from oms.errors import CommandRejected
from oms.local import gateway_hosts
from oms.local.site import check_places, parse

_NOTHING: Final = "no gateway was replaced"


def gateways_meant(cluster: ClusterFile, old: str) -> list[str]:
    """Return all gateways of a host, given the host or one of them. A node's name means none."""
    if any(node.node_id == old for node in cluster.nodes):
        return []
    host = cluster.hosts.get(old, old)
    return [one.name for one in cluster.gateways if one.host == host]


def replace_gateways(folder: DataFolder, names: list[str], at: str | None) -> None:
    cluster = read_cluster(folder.path)
    responding = delivery.responding_processes(cluster)
    if running := [name for name in names if name in responding]:
        raise _rejected(
            f"{cluster.hosts[names[0]]} is not lost, because it still runs {', '.join(running)}",
            "stop the host's gateways first, or use `oms gateway add` and `oms gateway remove`",
        )
    host = cluster.hosts[names[0]]
    for node in cluster.nodes:
        if node.host == host and node.node_id not in responding:
            say(
                f"warning: node {node.node_id} on {host} does not respond either, and this script"
                f" does not restore it; if its disk is lost, run `oms cluster replace"
                f" {node.node_id} NEW_NAME`"
            )
    if at is not None:
        placed = parse(f"{names[0]}={at}", what=_NOTHING)
        if placed.port and len(names) > 1:
            raise _rejected(
                f"{', '.join(names)} cannot share port {placed.port}",
                "specify the host without a port, so that each gateway keeps its port",
            )
        cluster = gateway_hosts.moved(cluster, names, placed.host, placed.port)
        check_places(cluster.nodes, cluster.gateways, what=_NOTHING, new=names)
    made = gateway_hosts.issue(folder, cluster, names, responding)
    script.comment(f"{', '.join(names)} will run on {made.host}")
    delivery.print_new_folder(folder.path, made, responding)
    if not made.has_new_gateway_key:
        delivery.warn_of_shared_key(names)


def _rejected(why: str, do: str) -> CommandRejected:
    read = "docs/lost-hosts.md, Replace a gateway host"
    return CommandRejected(what=_NOTHING, why=why, do=do, read=read)
