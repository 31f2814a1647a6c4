"""Prints the script that delivers a repair to the hosts, without depending on a lost host.

The commands for a host that does not respond are printed as comments, with a warning. The script
therefore completes while other hosts are still down.
"""

import shlex
from collections.abc import Collection, Sequence
from pathlib import Path

from oms.cli.cluster import copies, gateway_tls, script
from oms.cli.texts import say
from oms.datadir import listening
from oms.datadir.cluster_file import ClusterFile, read_cluster
from oms.datadir.ports import answered
from oms.local.gateway_hosts import NewFolder
from oms.wire.transport import keys


def responding_processes(cluster: ClusterFile) -> list[str]:
    """Return the nodes and gateways that accept connections. This requires no key."""
    places = {node.node_id: listening.split(node.router) for node in cluster.addresses}
    places |= {one.name: (one.host, one.port) for one in cluster.gateways}
    return answered(places, len(places))


def print_by_host(
    commands: dict[str, list[str]],
    reachable: Collection[str],
    first: Sequence[str] = (),
    last: Sequence[str] = (),
) -> None:
    """Print the commands of `first`, those of each host, and those of `last`."""
    now = [line for host, lines in commands.items() if host in reachable for line in lines]
    script.print_commands([*first, *now, *last])
    for host, lines in commands.items():
        if host not in reachable:
            say(f"warning: no process on {host} responds, so the script does not update that host")
            script.print_for_later(f"unless {host} is lost, run these commands for it:", lines)


def print_new_folder(operators: Path, made: NewFolder, responding: Collection[str]) -> None:
    """Print how to set up the host of a new directory, and how to update all other hosts."""
    cluster = read_cluster(operators)
    others = copies.updates_by_host(operators, cluster)
    del others[made.host]
    existing = [name for name in cluster.names_on(made.host) if name not in made.processes]
    running = [name for name in existing if name in responding]
    own = [
        *copies.copies(made),
        copies.copy_of_cluster_file(operators, made.host),  # Another repair may have changed it.
        *copies.settings_updates(cluster, made.host, running),
    ]
    # The directory is deleted last, so that a script that has failed can be repeated.
    removal = f"rm -r {shlex.quote(str(made.path))}"
    print_by_host(others, cluster.hosts_of(responding), own, [removal])
    steps = [*copies.format_commands(cluster, made.processes), "install-systemd --now"]
    script.print_for_later(
        f"then run on {made.host}, as root:",
        [script.oms(f"{step} --data {script.FOLDER}") for step in steps],
    )
    if any(one.name in made.processes for one in cluster.gateways):
        script.comment(gateway_tls.advice_for_clients(operators))
    if made.has_new_gateway_key:
        say("no responding host has the gateways' key, so a new key was created")
        if any(one.name.startswith(keys.EARLIER_GATEWAY) for one in cluster.keys):
            say("the earlier key stays valid; run `oms cluster keys` when the venue is healthy")


def warn_of_shared_key(gateways: Sequence[str]) -> None:
    say(
        f"warning: the key of {', '.join(gateways)} stays valid, because other gateways share it;"
        " to revoke the old host's copy, run `oms cluster keys` when the venue is healthy"
    )
