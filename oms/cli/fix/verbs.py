"""`oms fix`: messages of the venue's FIX sessions. Which file has which verb."""

import typer

from oms.cli.later import add_later

app = typer.Typer(help="Inspect the messages of FIX sessions.", no_args_is_help=True)
add_later(
    app,
    "oms.cli.fix",
    (("log", "log", "Print a FIX session's messages with tag and value names."),),
)
