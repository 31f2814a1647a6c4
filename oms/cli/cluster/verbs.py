"""`oms cluster`: the nodes and their leader. Which file has which verb."""

import typer

from oms.cli.later import add_later

app = typer.Typer(
    help="Inspect or restart the cluster; change leader, nodes or keys.", no_args_is_help=True
)
add_later(
    app,
    "oms.cli.cluster",
    (
        ("init", "init", "Create the directories for a venue on several hosts."),
        ("status", "health", "Show each node's role, lag, digest, clock and disk space."),
        ("health", "health", "Check the health of the cluster, and suggest a remedy."),
        ("transfer", "transfer", "Transfer leadership to another node (planned failover)."),
        ("accept-time", "accept_time", "Adopt a forward clock step that the nodes have refused."),
        ("replace", "replace", "Replace a lost node, or the gateways of a lost host."),
        ("resize", "resize", "Change a stopped venue to one, three or five nodes."),
        ("restart", "restart", "Restart every process, one at a time, while the venue trades."),
        ("keys", "keys", "Rotate all keys while the venue trades."),
        ("certificates", "gateway_tls", "Issue or renew the gateways' TLS certificates."),
    ),
)
