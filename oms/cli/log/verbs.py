"""`oms log`: reads a node's log without the node. The table has the file of each verb."""

import typer

from oms.cli.later import add_later

app = typer.Typer(
    help="Inspect, verify and export a node's log. Only `skip` changes anything; the other"
    " commands also work while the node is running.",
    short_help="Inspect, verify and export a node's log.",
    no_args_is_help=True,
)
add_later(
    app,
    "oms.cli.log",
    (
        ("inspect", "entries", "Print log entries with their index, term, time and commands."),
        ("events", "events", "Print a day's orders, fills, rejections and phase changes."),
        ("verify", "entries", "Verify the log's checksums, and compare a replay with the node."),
        ("export", "entries", "Export log entries as JSON lines or as raw batches."),
        ("skip", "skip", "Make a stopped venue skip a log entry that crashes its nodes."),
    ),
)
