"""The health check's findings about why a process on another host is silent. Pure."""

from oms.local.health.finding import Finding


def unresolved(name: str, host: str) -> Finding:
    return Finding(
        name,
        f"the name {host} cannot be resolved",
        f"check DNS on this host, and that {host} has an address; {name} itself may be running",
    )


def connects_without_response(node_id: str) -> Finding:
    """A node sends nothing to a key that it rejects, so this looks like a hanging process."""
    return Finding(
        node_id,
        "its port accepts connections",
        f"check that {node_id} and this directory have the same cluster.toml, and the keys that it"
        f" lists; if so, read the log of {node_id}, which may hang or still be starting",
    )
