"""`oms report lobster`: writes an instrument's trading day as a LOBSTER pair, for notebooks."""

import csv
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Annotated, Final

import typer
from sortedcontainers import SortedDict

from oms.cli.report.command import ReportCommand
from oms.cli.report.itch import write_day
from oms.cli.report.output import output
from oms.cli.report.places import Data, File, Partial, ReportPaths
from oms.cli.report.reports import Day
from oms.replay.formats import itch
from oms.replay.lobster import NS, Kind, Messages

LEVELS_MAX: Final = 1_000
_EMPTY: Final = 9_999_999_999  # in place of a missing price; below zero for bids

app = typer.Typer()


@app.command(cls=ReportCommand)
def lobster(
    symbol: Annotated[str, typer.Option(help="The instrument's symbol.")],
    out: Annotated[
        Path,
        typer.Option(
            help="The prefix of the two file names, which end in _message.csv and _orderbook.csv."
        ),
    ],
    levels: Annotated[
        int, typer.Option(min=1, max=LEVELS_MAX, help="The number of price levels on each side.")
    ] = 10,
    data: Data = None,
    file: File = None,
    date: Day = None,
    *,
    partial: Partial = False,
) -> None:
    """Export an instrument's day as a pair of LOBSTER files.

    One file contains the order messages, and the other the order book after each message.

    Example: oms report lobster --symbol ALDER --out alder
    """
    with tempfile.TemporaryFile() as day:
        write_day(day, ReportPaths(data, None, file, partial), date)
        day.seek(0)
        # The times of a venue's day begin again at 0 after 78 hours, which is not damage.
        (read,) = itch.read(day, str(file or data), [symbol], lambda: None, checks_times=False)
    messages = read.messages[read.messages["kind"] != Kind.HALT]
    # The names have no number of levels, which would tell a replay that orders are missing.
    files = (out.with_name(f"{out.name}_message.csv"), out.with_name(f"{out.name}_orderbook.csv"))
    with output(files[0]) as orders, output(files[1]) as book:
        lines, states = (
            csv.writer(orders, lineterminator="\n"),
            csv.writer(book, lineterminator="\n"),
        )
        for line, state in _lines(messages, levels):
            lines.writerow(line)
            states.writerow(state)


def _lines(messages: Messages, levels: int) -> Iterator[tuple[list[object], list[int]]]:
    """Each message, with the book after it: best ask, its size, best bid, its size, and so on."""
    left: dict[int, int] = {}  # open shares by order
    sides = {1: SortedDict(), -1: SortedDict()}  # shares by price, the best first, bids below zero
    for time_ns, kind, direction, size, order_id, price in messages.tolist():
        shares = left.get(order_id, 0) if kind == Kind.DELETE else size
        if kind <= Kind.EXECUTE:
            change = shares if kind == Kind.NEW else -shares
            left[order_id] = left.get(order_id, 0) + change
            side, key = sides[direction], -price * direction
            side[key] = side.get(key, 0) + change
            if not side[key]:
                del side[key]
            if not left[order_id]:
                del left[order_id]
        time = f"{time_ns // NS}.{time_ns % NS:09d}"
        asks, bids = (
            [*side.items()[:levels], *[(_EMPTY, 0)] * levels][:levels]
            for side in (sides[-1], sides[1])
        )
        yield (
            [time, kind, order_id, shares, price, direction],
            [cell for ask, bid in zip(asks, bids, strict=True) for cell in (*ask, -bid[0], bid[1])],
        )
