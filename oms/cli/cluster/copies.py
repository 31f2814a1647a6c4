"""The commands with which an operator copies a new node, gateway or keys to the machines."""

import shlex
from collections.abc import Collection, Sequence
from pathlib import Path

from oms.cli.cluster.script import FOLDER, oms, oms_on, ssh
from oms.config.tls import issued_file
from oms.datadir.cluster_file import ClusterFile, HostedNode
from oms.datadir.restored_files import RESTORED
from oms.local.gateway_files import API_PROTOCOLS, SCHEDULE_FILES
from oms.local.gateway_hosts import NewFolder
from oms.local.new_venue import GENESIS
from oms.local.resize.files import NEW_NODES, RESIZES_FILE, report_file
from oms.local.site import gateways_by_folder
from oms.wire.transport import keys
from oms.wire.transport.administering_keys import key_name
from oms.wire.transport.published_keys import CLUSTER_FILE


def copies(made: NewFolder) -> list[str]:
    """The commands that deliver a new directory, whether or not its target exists."""
    new, secrets = shlex.quote(str(made.path)), made.elsewhere.items()
    return [
        *(f"scp {_there(host, f'/keys/{name}')} {new}/keys/{name}" for name, host in secrets),
        ssh(made.host, f"install -d -m 700 {FOLDER}"),
        f"scp -r {new}/* {_there(made.host, '/')}",
    ]


def updates_by_host(operators: Path, cluster: ClusterFile) -> dict[str, list[str]]:
    return {host: update_of_host(operators, cluster, host) for host in cluster.hosts.values()}


def update_of_host(operators: Path, cluster: ClusterFile, host: str) -> list[str]:
    """The commands that give a host the operator's `cluster.toml`."""
    return [
        copy_of_cluster_file(operators, host),
        *settings_updates(cluster, host, cluster.names_on(host)),
    ]


def copy_of_cluster_file(operators: Path, host: str) -> str:
    return f"scp {shlex.quote(str(operators / CLUSTER_FILE))} {_there(host, f'/{CLUSTER_FILE}')}"


def settings_updates(cluster: ClusterFile, host: str, names: Sequence[str]) -> list[str]:
    """Settings must not list a retired node, because `cluster.toml` no longer has its key."""
    commands = format_commands(cluster, names) if cluster.retired else []
    return [oms_on(host, command) for command in commands]


def format_commands(cluster: ClusterFile, names: Sequence[str]) -> list[str]:
    commands = [f"node format {one.node_id}" for one in cluster.nodes if one.node_id in names]
    if gateways := [one.name for one in cluster.gateways if one.name in names]:
        commands.append(f"gateway format {' '.join(gateways)}")
    return commands


def copies_of_keys(operators: Path, cluster: ClusterFile, staged: Path | None) -> list[str]:
    """The commands; nodes learn new keys first. `staged`: the secrets; None: drop former keys."""
    known, former = (
        f"{FOLDER}/keys/{name}" for name in (keys.CLUSTER_KEY, keys.FORMER_CLUSTER_KEY)
    )
    does = f"rm -f {former}" if staged is None else f"cp -pn {known} {former}"
    lines = [line for update in updates_by_host(operators, cluster).values() for line in update]
    lines += [ssh(node.host, does) for node in cluster.nodes]
    if staged is not None:
        new = shlex.quote(str(staged))
        lines += [f"scp {new}/{name}/* {_there(host, '/keys/')}" for name, host in _hosts(cluster)]
        lines.append(f"rm -r {new}")
    return lines


def copies_of_api_secret(
    operators: Path, cluster: ClusterFile, new: str, former: Sequence[str]
) -> list[str]:
    """The commands that replace the secret of API keys on the hosts of the HTTP gateways."""
    file, there = shlex.quote(str(operators / "keys" / new)), f"{FOLDER}/keys"
    lines: list[str] = []
    for host in dict.fromkeys(one.host for one in cluster.gateways if one.protocol == "http"):
        lines.append(f"scp {file} {_there(host, '/keys/')}")
        lines.append(ssh(host, f"chown --reference={there} {there}/{new}"))
        lines += [ssh(host, f"rm -f {there}/{name}") for name in former]
    return lines


def copies_of_certificates(
    staged: Path, cluster: ClusterFile, gateways: Collection[str]
) -> list[str]:
    """The commands that deliver certificates. A running gateway never reads a part of one."""
    lines: list[str] = []
    for gateway in gateways:
        host, name, there = cluster.hosts[gateway], issued_file(gateway), f"{FOLDER}/keys"
        lines += [
            f"scp {shlex.quote(str(staged / name))} {_there(host, f'/keys/{name}.new')}",
            ssh(host, f"chown --reference={there} {there}/{name}.new"),
            ssh(host, f"mv {there}/{name}.new {there}/{name}"),
        ]
    return [*lines, f"rm -r {shlex.quote(str(staged))}"]


def copies_of_schedule(operators: Path, cluster: ClusterFile, *, is_suspended: bool) -> list[str]:
    """The commands that give the trading schedule to the gateways that publish it."""
    schedule, suspension = SCHEDULE_FILES
    hosts = (one.host for one in cluster.gateways if one.protocol in API_PROTOCOLS)
    lines: list[str] = []
    for host in dict.fromkeys(hosts):
        lines += [
            f"scp {shlex.quote(str(operators / schedule))} {_there(host, f'/{schedule}')}",
            ssh(host, f"chown --reference={FOLDER} {FOLDER}/{schedule}"),
            ssh(host, f"{'touch' if is_suspended else 'rm -f'} {FOLDER}/{suspension}"),
        ]
    return lines


def copies_for_administration(
    operators: Path, cluster: ClusterFile, gateway: str, *, is_on: bool
) -> list[str]:
    """The commands that deliver or remove a gateway's own key.

    The nodes must know a key before the gateway uses it, and the gateway must stop using it first.
    """
    (host,) = (one.host for one in cluster.gateways if one.name == gateway)
    name, there = keys.secret_file(key_name(gateway)), f"{FOLDER}/keys"
    secret = shlex.quote(str(operators / "keys" / name))
    others = dict.fromkeys(other for _, other in _hosts(cluster) if other != host)
    hosts = [*others, host] if is_on else [host, *others]
    lines = [line for one in hosts for line in update_of_host(operators, cluster, one)]
    if not is_on:
        return [*lines, ssh(host, f"rm -f {there}/{name}")]
    return [
        f"scp {secret} {_there(host, '/keys/')}",
        ssh(host, f"chown --reference={there} {there}/{name}"),
        *lines,
        f"rm {secret}",
    ]


def copies_for_reports(operators: Path, cluster: ClusterFile, nodes: Sequence[str]) -> list[str]:
    """The commands that seal these nodes for a resize, and fetch their reports."""
    hosted = [node for node in cluster.nodes if node.node_id in nodes]
    lines = copies_of_resize(operators, [node.host for node in hosted])
    for node in hosted:
        name = report_file(node.node_id)
        lines.append(f"scp {_there(node.host, f'/{name}')} {shlex.quote(str(operators / name))}")
    return [*lines, oms(f"cluster resize --cluster {shlex.quote(str(operators))}")]


def copies_of_resize(operators: Path, hosts: Sequence[str]) -> list[str]:
    """The commands with which each of these hosts performs its next part of a resize."""
    file = shlex.quote(str(operators / RESIZES_FILE))
    lines: list[str] = []
    for host in dict.fromkeys(hosts):
        lines.append(f"scp {file} {_there(host, f'/{RESIZES_FILE}')}")
        lines.append(oms_on(host, "cluster resize"))
    return lines


def copies_for_new_node(operators: Path, node: HostedNode, source: str) -> list[str]:
    """The commands that set up a node that a resize adds. The host `source` has its log."""
    secret, key = keys.secret_file(keys.node_name(node.node_id)), f"/keys/{keys.CLUSTER_KEY}"
    files = " ".join(shlex.quote(str(operators / name)) for name in (CLUSTER_FILE, GENESIS))
    log = _there(source, f"/{NEW_NODES}/{node.node_id}/{RESTORED}")
    return [
        ssh(node.host, f"install -d -m 700 {FOLDER} {FOLDER}/keys"),
        f"scp {files} {_there(node.host, '/')}",
        f"scp {shlex.quote(str(operators / NEW_NODES / secret))} {_there(node.host, '/keys/')}",
        f"scp -3 {_there(source, key)} {_there(node.host, key)}",
        f"scp -3 -r {log} {_there(node.host, '/')}",
        oms_on(node.host, f"node format {node.node_id}"),
    ]


def removals_after_resize(operators: Path, source: str) -> list[str]:
    """The commands that delete the new nodes' secret keys and logs from the other hosts."""
    return [
        ssh(source, f"rm -rf {FOLDER}/{NEW_NODES}"),
        f"rm -rf {shlex.quote(str(operators / NEW_NODES))}",
    ]


def _hosts(cluster: ClusterFile) -> list[tuple[str, str]]:
    """The name of each machine's folder, and its host."""
    doors = gateways_by_folder(cluster)
    return [
        *((node.node_id, node.host) for node in cluster.nodes),
        *((gateway.name, gateway.host) for gateway in cluster.gateways if gateway.name in doors),
    ]


def _there(host: str, path: str = "") -> str:
    """Something in the folder of a machine, as scp takes it."""
    return shlex.quote(f"root@{f'[{host}]' if ':' in host else host}:{FOLDER}{path}")
