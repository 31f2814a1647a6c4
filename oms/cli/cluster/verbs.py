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
        ("init", "init", "Make the folders of a venue on several machines."),
        ("status", "health", "Show each node: role, indexes, lag, digest, clock, room."),
        ("health", "health", "Print whether the cluster is well: a word, reasons, an exit code."),
        ("transfer", "transfer", "Let another node lead, without a gap."),
        ("replace", "replace", "Put a new, empty node in the place of a lost one."),
        ("restart", "restart", "Restart every process, one at a time, while the venue trades."),
        ("keys", "keys", "Change every key while the venue trades."),
    ),
)
