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
            metavar="USER",
            help="The user whose connection is affected, the name of a session, or anonymous for "
            "clients that send no API key.",
        ),
    ],
    fault: Annotated[
        str,
        typer.Argument(
            metavar="FAULT",
            help="The fault: late, lost, half (not for gRPC), cut, stall or refuse. For REST and "
            "gRPC also unknown. For REST and its streams also rate-limit, drop-event or depth-gap. "
            "For FIX also gap, garbled, twice, again, pending or logout. Use none to cancel the "
            "user's pending faults, rates and injected rate limits.",
        ),
    ],
    ms: Annotated[
        int,
        typer.Option(
            help="Duration of a late, stall or rate-limit fault in milliseconds (default: 1000).",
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
            help="What the fault waits for: order, cancel, replace, read or stream, and for "
            "drop-event also balance or market (default: order for refuse, unknown and drop-event, "
            "and otherwise any request)."
        ),
    ] = "",
    rate: Annotated[
        float,
        typer.Option(
            help="The probability of the fault at each request or event, above 0 and at most 1 "
            "(default: the fault occurs once).",
            show_default=False,
        ),
    ] = 0.0,
    seed: Annotated[
        int, typer.Option(help="The seed that selects the requests or events for --rate.")
    ] = 0,
    *,
    count: Annotated[
        bool,
        typer.Option("--count", help="Print how often the fault has occurred, and inject nothing."),
    ] = False,
) -> None:
    """Inject a fault into one user's connection (test venues only).

    The fault occurs once, or at a rate. It delays, drops or damages a response or a stream event,
    or rejects a request, so that you can test how a client recovers. docs/fault-injection.md
    describes each fault. The exit code is 1 if no fault was injected.

    Example: oms provoke GUEST late --ms 800
    """
    from oms.local.venue import LocalVenue
    from oms.testvenue.faults import client as faults
    from oms.testvenue.faults.kinds import FaultRequest

    request = FaultRequest(user, fault, ms, reason, of=of, rate=rate, seed=seed)
    carry_out = faults.count if count else faults.provoke
    typer.echo(carry_out(LocalVenue.open(data).folder, request, at))
