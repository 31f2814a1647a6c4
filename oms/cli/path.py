"""`oms path`: makes the simulated traders of a test venue follow a price path.

Each command makes one call of `oms.price_paths`, and prints the status of the paths concerned
(docs/price-paths.md).
"""

from pathlib import Path
from typing import Annotated

import typer
lazy import msgspec

from oms.cli.options import Folder, JsonLines
lazy from oms.local.venue import LocalVenue
lazy from oms.price_paths import PathStatus, PricePaths
lazy from oms.testvenue.price_paths.bodies import describe

app = typer.Typer(
    help="Make the simulated traders follow a price path.\n\nA path is a move, a gap, a dried-up"
    " book, a file of candles, or a sequence of them. It requires a test venue. See"
    " docs/price-paths.md.",
    no_args_is_help=True,
)


@app.command()
def start(
    data: Folder,
    symbol: Annotated[str, typer.Argument(metavar="SYMBOL", help="The instrument.")],
    path: Annotated[
        str,
        typer.Argument(
            metavar="PATH",
            help='The steps, separated by commas: "down 15% in 10s", "to 95.50 in 1m", "gap up 2",'
            ' "dry bids for 5s", "hold for 5s" or "candles FILE at 60x".',
        ),
    ],
    *,
    waits: Annotated[
        bool,
        typer.Option("--wait", help="Wait for the end, and exit with code 1 if the path fails."),
    ] = False,
    as_json: JsonLines = False,
) -> None:
    """Start a path at the instrument's last price.

    Example: oms path start BTCUSDT "down 15% in 10s" --wait
    """
    run = _paths(data).start(symbol, path)
    _print(run.wait() if waits else run.status(), as_json=as_json)


@app.command()
def wait(
    data: Folder,
    path_id: Annotated[int, typer.Argument(metavar="ID", help="The number of the path.")],
    *,
    as_json: JsonLines = False,
) -> None:
    """Wait until a path has finished.

    The exit code is 1 if the path fails or is canceled.

    Example: oms path wait 1
    """
    _print(_paths(data).get(path_id).wait(), as_json=as_json)


@app.command()
def cancel(
    data: Folder,
    path_id: Annotated[
        int | None,
        typer.Argument(metavar="ID", help="The number of the path (default: all running paths)."),
    ] = None,
    *,
    as_json: JsonLines = False,
) -> None:
    """Stop a path at its current price.

    Example: oms path cancel 1
    """
    paths = _paths(data)
    statuses = paths.cancel_all() if path_id is None else [paths.get(path_id).cancel()]
    for status in statuses:
        _print(status, as_json=as_json)
    if not statuses and not as_json:
        typer.echo("no path is running")


@app.command("list")
def list_paths(data: Folder, *, as_json: JsonLines = False) -> None:
    """List the running and recent paths with their progress.

    Example: oms path list
    """
    statuses = _paths(data).statuses()
    for status in statuses:
        _print(status, as_json=as_json)
    if not statuses and not as_json:
        typer.echo("no path has been started")


def _paths(data: Path) -> PricePaths:
    return LocalVenue.open(data).paths


def _print(status: PathStatus, *, as_json: bool) -> None:
    if as_json:
        typer.echo(msgspec.json.encode(describe(status)).decode())
        return
    line = f"path {status.path_id} {status.state}: {status.symbol} from {status.start_price}"
    line += f" to {status.end_price}"
    if status.state != "finished":
        line += f", at {status.price} in step {status.step} of {status.step_count}"
        line += f" after {status.elapsed_s:.1f} of {status.duration_s:.1f} s"
    if status.detail:
        line += f"; {status.detail}"
    if status.late_candles:
        line += f"; candles that ended late: {status.late_candles}"
    if status.repaired_candles:
        line += f"; repaired candles: {status.repaired_candles}"
    typer.echo(line)
