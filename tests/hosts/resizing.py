"""Resizes a venue on loopback hosts by the printed commands (docs/changing-nodes.md)."""

import shutil

from oms.datadir.cluster_file import PORTS_OF_NODE
from oms.datadir.ports import free_ports
from tests.hosts.loopback_site import NODE_HOSTS

CLEANUP = "delete the copies:"


def resize_site(site, count, names):
    """Stop, resize and start the venue. The oldest nodes leave, and `names` yields new names."""
    removed = site.nodes[: max(0, len(site.nodes) - count)]
    site.stop(*site.gateways)
    site.stop(*removed)
    site.stop(*site.processes)
    options = [f"--remove={name}" for name in removed]
    while len(site.nodes) < count:
        options.append(add_host(site, next(names)))
    site.run_printed(site.operate("cluster", "resize", count, *options))
    commands, _, cleanup = site.operate("cluster", "resize").partition(CLEANUP)
    site.run_printed(commands)
    for name in removed:
        shutil.rmtree(site.directory(name))
        del site.hosts[name], site.ports[name]
    site.start(*site.hosts)
    site.wait_until_healthy()
    site.run_printed(cleanup.replace("#", ""))


def add_host(site, name):
    """Choose a host and ports for a new node, and return the option that names them."""
    taken = {port + offset for port in site.ports.values() for offset in range(PORTS_OF_NODE)}
    site.hosts[name] = next(host for host in NODE_HOSTS if host not in site.hosts.values())
    (site.ports[name],) = free_ports(1, besides=taken, in_a_row=PORTS_OF_NODE)
    return f"--node={name}={site.hosts[name]}:{site.ports[name]}"
