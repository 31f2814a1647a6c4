"""`oms admin ticks`: sets the price steps of instruments."""

from typing import Annotated

import typer

from oms.admin import instruments
from oms.admin.suggestions import there_are
from oms.cli.admin.administrator import (
    UNSIGNED,
    administrator,
    applied,
    names_of,
    price_of,
    usable,
    wrong,
)
from oms.cli.options import Data
from oms.messages import admin_commands as ac
from oms.messages.views import TickTableView

app = typer.Typer(help="Set tick sizes and tick tables.", no_args_is_help=True)

Name = Annotated[str, typer.Argument(help="The tick table's name, up to 8 characters.")]
Symbol = Annotated[str, typer.Argument(help="The instrument's symbol.")]


@app.command("table")
def set_table(
    name: Name,
    rows: Annotated[
        list[str],
        typer.Argument(
            help="Rows of the form PRICE:TICK, in ascending order. The first price must be 0."
        ),
    ],
    data: Data,
) -> None:
    """Add or replace a tick table.

    The rows 0:0.01 1:0.05 mean a tick size of 0.01 below a price of 1.00, and of 0.05 from
    1.00. The table applies immediately to every instrument that uses it. Open orders are not
    affected.

    Example: oms admin ticks table SMALL 0:0.01 1:0.05
    """
    with administrator(data) as session:
        tables = names_of(session).directory.tick_tables
        known = {table.name.strip("\0 "): table.table_id for table in tables}
        number = known.get(name, len(tables) + 1)
        with usable("invalid tick table"):
            commands = instruments.set_table(number, name, rows)
        for command in commands:
            so_far = rows[: command.first_row + len(command.rows)]
            applied(session.execute(command), f"tick table {number} {name}: {', '.join(so_far)}")


@app.command()
def follow(symbol: Symbol, name: Name, data: Data) -> None:
    """Assign a tick table to an instrument.

    Example: oms admin ticks follow ALDER SMALL
    """
    with administrator(data) as session:
        names = names_of(session)
        number = _table_named(names.directory.tick_tables, name).table_id
        one = names.instrument(symbol).instrument_id
        event = session.execute(ac.SetTicks(*UNSIGNED, number, one))
    applied(event, f"{symbol} uses tick table {name}")


@app.command()
def single(
    symbol: Symbol,
    tick: Annotated[str, typer.Argument(help="The tick size, in currency units.")],
    data: Data,
) -> None:
    """Set one tick size for all prices of an instrument.

    Example: oms admin ticks single ALDER 0.05
    """
    with administrator(data) as session:
        one = names_of(session).instrument(symbol)
        size = price_of(tick, one)
        event = session.execute(ac.SetTicks(*UNSIGNED, 0, one.instrument_id, size))
    applied(event, f"{symbol} has a tick size of {tick}")


def _table_named(tables: list[TickTableView], name: str) -> TickTableView:
    found = {table.name.strip("\0 "): table for table in tables}
    if name not in found:
        raise wrong(f"there is no tick table {name!r}", there_are(found, name))
    return found[name]
