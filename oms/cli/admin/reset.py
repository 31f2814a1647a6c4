"""`oms admin reset`: resets a test venue."""

import contextlib

import typer

from oms.cli.options import Data
from oms.local.venue import LocalVenue

app = typer.Typer()


@app.command()
def reset(data: Data) -> None:
    """Reset a test venue to its initial configuration.

    All orders are canceled. Cash, shares, phases and limits return to their initial values. The
    venue must have been created with `test_venue = true`, or without a configuration file.
    """
    with contextlib.closing(LocalVenue.open(data)) as venue:
        venue.administrator.reset()
    print("the venue was reset to its initial configuration")
