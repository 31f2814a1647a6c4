"""`oms provoke`: injects a fault into one user's connection to a test venue."""

from typing import Annotated

import typer

from oms.cli.options import Folder

app = typer.Typer()


@app.command("provoke")
def provoke(
    data: Folder,
    user: Annotated[
        str,
        typer.Argument(
            metavar="USER", help="The user whose connection is affected, or the name of a session."
        ),
    ],
    fault: Annotated[
        str,
        typer.Argument(
            metavar="FAULT",
            help="The fault: late, lost, half (not for gRPC), cut, stall or refuse. For REST and "
            "gRPC also unknown. For FIX also gap, garbled, twice, again, pending or logout. Use "
            "none to cancel the user's pending faults.",
        ),
    ],
    ms: Annotated[
        int,
        typer.Option(
            help="Duration of a late or stall fault in milliseconds (default: 1000).",
            show_default=False,
        ),
    ] = 0,
    reason: Annotated[
        str, typer.Option(help="The reject reason, such as HALTED. Required for a refuse fault.")
    ] = "",
    at: Annotated[
        str,
        typer.Option(
            help="The gateway that injects the fault, such as g1 (default: the gateway to which "
            "the user is connected)."
        ),
    ] = "",
    of: Annotated[
        str,
        typer.Option(
            help="The request that a refuse fault rejects: order, cancel or replace (default: "
            "order)."
        ),
    ] = "",
) -> None:
    """Inject a fault into one user's connection (test venues only).

    The fault occurs once. It delays, drops or damages a response, or rejects an order, so that you
    can test how a client recovers. docs/fault-injection.md describes each fault. The exit code is 1
    if no fault was injected.

    Example: oms provoke GUEST late --ms 800
    """
    from oms.local.venue import LocalVenue

    typer.echo(LocalVenue.open(data).provoke(user, fault, ms=ms, reason=reason, at=at, of=of))
