"""`oms admin capacity` and `reset`: change the whole venue."""

import contextlib
from typing import Annotated

import typer

from oms.cli.admin.administrator import UNSIGNED, administrator, applied
from oms.cli.one_machine import check_majority
from oms.cli.options import Data
from oms.local.venue import LocalVenue
from oms.messages import admin_commands as ac

app = typer.Typer()


@app.command()
def capacity(
    data: Data,
    client_order_ids: Annotated[
        int,
        typer.Option(
            min=1,
            help="The number of client order IDs that the venue stores. One user can use half of"
            " them.",
        ),
    ],
) -> None:
    """Increase the capacity for client order IDs.

    Trading continues. The capacity cannot be reduced again, and its memory stays allocated.

    Example: oms admin capacity --client-order-ids 4000000
    """
    with administrator(data) as session:
        event = session.execute(ac.SetCapacity(*UNSIGNED, client_order_ids))
    applied(event, f"the capacity is {client_order_ids:,} client order IDs")


@app.command()
def reset(data: Data) -> None:
    """Reset a test venue to its initial configuration.

    All orders are canceled. Cash, shares, phases and limits return to their initial values. The
    venue must have been created with `test_venue = true`, or without a configuration file.
    """
    with contextlib.closing(LocalVenue.open(data)) as venue:
        check_majority(venue)
        venue.reset()
    print("the venue was reset to its initial configuration")
