"""`oms book`: an instrument's book and its last trades, from the venue's publishers."""

import contextlib
import json
import shlex
import sys
import time
from datetime import tzinfo
from pathlib import Path
from typing import Annotated, Final

import typer

from oms.admin.names import Names
from oms.admin.trading_day import zone
from oms.admin.wanted import rows_named_by
from oms.cli.admin.administrator import administrator
from oms.cli.options import Data, JsonLines
from oms.client.errors import ClientError
from oms.client.market_data import Book, MarketData
from oms.client.price_tables import Records
from oms.config import SettingsError
from oms.errors import VenueUnavailable
from oms.local.venue import LocalVenue
from oms.messages.decimals import SCALE, fixed_text, price_text, quantity_text
from oms.venue.history.safe_text import local_text

TRADES_SHOWN: Final = 8
PICTURE_S: Final = 0.1  # between two updates in a terminal
LOOK_S: Final = 1.0  # between two checks that a publisher still answers
_CLEAR: Final = "\x1b[H\x1b[J"
_READ: Final = "docs/protocols/market_data.md, View a book in the terminal"

app = typer.Typer()


@app.command()
def book(
    symbol: Annotated[str, typer.Argument(help="The symbol of the instrument.")],
    data: Data,
    levels: Annotated[
        int, typer.Option(min=1, max=1_000, help="Number of price levels to show on each side.")
    ] = 10,
    *,
    once: Annotated[
        bool, typer.Option("--once", help="Print the current book once and exit.")
    ] = False,
    as_json: JsonLines = False,
) -> None:
    """Show an instrument's live order book and latest trades.

    Example: oms book ALDER
    """
    scale, midnight_ns = _scale_and_midnight(data, symbol)
    venue = LocalVenue.open(data)
    there, trade_count = zone(venue.folder.venue.time_zone), 0
    publishers = venue.addresses_of("itch")
    if not publishers:
        why = "the venue has no ITCH gateway"
        raise _no_books(
            why, f"add one with `oms gateway add --protocol itch --data {shlex.quote(str(data))}`"
        )
    is_screen = sys.stdout.isatty() and not (once or as_json)
    try:
        with (
            contextlib.suppress(KeyboardInterrupt),
            MarketData.connect(publishers, venue.keys, [symbol]) as market,
        ):
            while True:
                shown = market[symbol]
                if len(shown.trades) < trade_count:  # A new trading day has begun.
                    scale, midnight_ns = _scale_and_midnight(data, symbol)
                trade_count = len(shown.trades)
                if as_json:
                    text = _as_json(shown, levels, scale)
                else:
                    text = _ladder(shown, levels, scale, midnight_ns, there)
                state = (
                    ""
                    if market.is_current
                    else "\nno market data is arriving, so this book may be stale"
                )
                print(f"{_CLEAR}{text}{state}" if is_screen else text, flush=True)
                if once:
                    return
                while market.next(LOOK_S) is None and market.is_current:
                    pass
                if is_screen:
                    time.sleep(PICTURE_S)
                    while market.next(0):
                        pass
    except ClientError as error:
        raise _no_books(
            str(error), "check with `oms status` that an ITCH gateway is running"
        ) from error


def _scale_and_midnight(data: Path, symbol: str) -> tuple[int, int]:
    """The decimals of the instrument's quantities, and the instant from which ITCH counts times."""
    with administrator(data) as session:
        return session.with_directory(
            rows_named_by(None, symbols=[symbol]),
            lambda found: (Names(found).instrument(symbol).quantity_scale, found.midnight_ns),
        )


def _no_books(why: str, do: str) -> SettingsError:
    return VenueUnavailable(
        what="cannot receive the venue's market data", why=why, do=do, read=_READ
    )


def _ladder(book: Book, levels: int, scale: int, midnight_ns: int, there: tzinfo) -> str:
    """A text with the asks above the bids, and the last trades below."""
    last, low, high = (price_text(price, scale) if price else "-" for price in book.prices)
    volume = quantity_text(book.volume, scale)
    lines = [f"{book.symbol}  {book.phase}  last {last}  low {low}  high {high}  volume {volume}"]
    lines.append(f"{'orders':>7}{'bid':>12}{'price':>14}{'ask':>12}{'orders':>8}")
    for side, blank in ((book.asks[:levels][::-1], True), (book.bids[:levels], False)):
        for price, qty, orders in side.tolist():
            shown, row = quantity_text(qty, scale), f"{price_text(price, scale):>14}"
            lines.append(
                f"{'':19}{row}{shown:>12}{orders:>8}" if blank else f"{orders:>7}{shown:>12}{row}"
            )
    for _, time_ns, _, price, qty, side in book.trades[: -TRADES_SHOWN - 1 : -1].tolist():
        at = local_text(midnight_ns + time_ns, there)
        what = f"{quantity_text(qty, scale)} at {price_text(price, scale)}"
        kind = "BUST" if qty < 0 else side.decode() or "AUCTION"
        lines.append(f"{at}  {kind:<4}  {what}")
    return "\n".join(lines)


def _as_json(book: Book, levels: int, scale: int) -> str:
    """The book in JSON; prices and quantities are text, so that they stay exact."""

    def decimal(units: int, decimals: int) -> str:
        return fixed_text(units, decimals)

    def rows(records: Records) -> list[list[str | int]]:
        return [[decimal(price, SCALE - scale), decimal(qty, scale), orders]
                for price, qty, orders in records[:levels].tolist()]  # fmt: skip

    last, low, high = (decimal(price, SCALE - scale) if price else None for price in book.prices)
    return json.dumps(
        {
            "symbol": book.symbol, "number": book.number, "phase": book.phase,
            "bids": rows(book.bids), "asks": rows(book.asks), "last": last, "low": low,
            "high": high, "volume": decimal(book.volume, scale),
        }
    )  # fmt: skip
