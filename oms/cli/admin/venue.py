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
        int, typer.Option(min=1, help="How many the venue remembers; half of them for one login.")
    ],
) -> None:
    """Make room for more client order ids while the venue trades.

    There is no way back: the memory stays taken.

    Example: oms admin capacity --client-order-ids 4000000
    """
    with administrator(data) as session:
        event = session.execute(ac.SetCapacity(*UNSIGNED, client_order_ids))
    applied(event, f"there is room for {client_order_ids:,} client order ids")


@app.command()
def reset(data: Data) -> None:
    """Bring a test venue back to its configuration.

    No orders are left; cash, shares, phases and limits are as at first. Only for venues that were
    made with `test_venue = true`, or without a configuration.
    """
    with contextlib.closing(LocalVenue.open(data)) as venue:
        check_majority(venue)
        venue.reset()
    print("the venue is as its configuration made it")
