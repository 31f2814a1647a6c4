"""`oms at` and `oms why`: replay a venue's log in this process to answer questions about it."""

from typing import Annotated, Final

import typer

from oms.cli.admin.show import SCALED_COMMANDS, shown_in
from oms.cli.dates import trading_date
from oms.cli.past_account import print_account
from oms.cli.report.places import Data, File, Partial, ReportPaths
from oms.cli.report.tables import log_of
from oms.cli.texts import say
from oms.datadir.folder import open_folder
from oms.errors import InvalidArgument
from oms.lab.past_market import PastMarket
from oms.lab.why.explain import explain
from oms.lab.why.log import SavedLog
from oms.lab.why.timeline import PHASES
from oms.messages.enums import Phase
from oms.venue.history.contract_values import Contracts, cannot_value, check_account
from oms.venue.history.log_header import Description, ScaledUnits
from oms.venue.history.safe_text import plain

SYMBOLS_MAX: Final = 10  # that are named for each phase

app = typer.Typer()


@app.command(context_settings={"ignore_unknown_options": True})
def at(
    time: Annotated[str, typer.Argument(help="A time of day, such as 10:15 or 10:15:03.250.")],
    words: Annotated[
        list[str], typer.Argument(help="An `oms admin` command, such as `show account GST`.")
    ],
    data: Data = None, file: File = None,
    date: Annotated[
        str | None,
        typer.Option(
            help="The trading date or a date without trading, such as 2026-12-22 (default: the last"
            " trading day)."
        ),
    ] = None,
) -> None:  # fmt: skip
    """Show the venue's state at a time of a trading day.

    Replays the log in memory up to that time in the venue's time zone, and runs an `oms admin`
    command on the result. The venue and the log are not changed.

    Example: oms at 10:15 show account GST
    """
    path = file or data
    if path is None:
        raise _usage("no log was specified", "add --data DIR or --file FILE, or set OMS_DATA")
    market = PastMarket(path, time, trading_date(date) if date else 0)
    _describe_moment(market)
    description = market.log_description()
    if description.units is not None:
        _check_scaled_command(words, description.units)
    with shown_in(description.units):
        text = market.admin(*words)  # It also rejects invalid arguments.
    contracts = Contracts(description)
    if contracts.terms and words[:2] == ["show", "account"] and not {"--help", "-h"} & set(words):
        if "--json" in words:
            raise cannot_value("--json can show only the engine's integers, which lack the terms")
        check_account(next(word for word in words[2:] if not word.startswith("-")))
        print_account(market, contracts)
        return
    if contracts.terms and words[:2] not in (["show", "book"], ["show", "orders"]):
        say("any money below is price times quantity, without the terms of the backtest")
    print(text, end="")


def _describe_moment(market: PastMarket) -> None:
    """Name the date and the zone, and the instruments that were not in continuous trading."""
    say(f"the state at {market.moment_text()}")
    instruments = market.instrument_views()
    for phase, text in PHASES.items():
        symbols = [one.symbol.strip("\0 ") for one in instruments if one.phase == phase]
        if symbols and phase != Phase.CONTINUOUS:
            more = f" and {len(symbols) - SYMBOLS_MAX:,} more" if symbols[SYMBOLS_MAX:] else ""
            say(plain(f"{text}: {', '.join(symbols[:SYMBOLS_MAX])}{more}"))


def _check_scaled_command(words: list[str], units: ScaledUnits) -> None:
    if words[0] == "show" and "--json" in words:
        say(f"the integers of this log are {units}")
    elif " ".join(words[:2]) not in SCALED_COMMANDS:
        raise _usage(
            f"the log has {units}, which `{' '.join(words[:2])}` cannot convert",
            f"use one of {', '.join(SCALED_COMMANDS)}, or any show command with --json",
        )


@app.command()
def why(
    order: Annotated[
        list[str],
        typer.Argument(help="An order ID, or a user and a client order ID or UserRefNum."),
    ],
    data: Data = None, file: File = None,
    date: Annotated[
        str | None,
        typer.Option(
            help="The trading date on which the order was entered, such as 2026-12-22 (default:"
            " that of the latest order with this ID)."
        ),
    ] = None,
    *, partial: Partial = False,
) -> None:  # fmt: skip
    """Explain why an order was rejected or not filled.

    Prints the reject reason, or the order's queue position over time, the halts and auctions during
    its life, and the fills that it would have had at other prices. The venue and the log are not
    changed.

    Example: oms why GUEST 17
    """
    if len(order) > 2:
        raise _usage(
            f"expected at most a user and an order, but got {' '.join(order)!r}",
            "put a client order ID that contains spaces in quotes",
        )
    if data is None and file is None:
        raise _usage("no log was specified", "add --data DIR or --file FILE, or set OMS_DATA")
    name, user = order[-1], "".join(order[:-1])
    day = trading_date(date) if date else 0
    if file is not None and file.is_file():
        saved = SavedLog(file)
        told = explain(saved, name, user, saved.description, day)
    else:
        with log_of(ReportPaths(data, None, file, partial)) as log:
            time_zone = "UTC" if data is None else open_folder(data).venue.time_zone
            told = explain(log.entries, name, user, Description(time_zone), day)
    print("\n".join(map(plain, str(told).splitlines())))


def _usage(why: str, do: str) -> InvalidArgument:
    return InvalidArgument(
        what="invalid arguments", why=why, do=do, read="docs/explaining-orders.md"
    )
