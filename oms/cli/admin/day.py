"""`oms admin day`: ends the trading day, and starts the next one."""

from typing import Annotated

import typer

from oms.admin.trading_day import next_trading_day
from oms.cli.admin.administrator import UNSIGNED, administrator, applied, names_of, time_zone_of
from oms.cli.dates import trading_date
from oms.cli.options import Data
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase

app = typer.Typer(help="Start or end the trading day.", no_args_is_help=True)


@app.command("start")
def day_start(
    data: Data,
    date: Annotated[
        str | None,
        typer.Option(
            help="The trading date, such as 2026-12-22 (default: today, or the day after the last"
            " trading day if that is later)."
        ),
    ] = None,
) -> None:
    """Start a trading day.

    Every session's outgoing sequence numbers restart at 1. Orders are collected but not matched
    until you open the market with `oms admin phase all CONTINUOUS`.
    """
    wanted = None if date is None else trading_date(date)
    time_zone = time_zone_of(data)
    with administrator(data) as session:
        last = names_of(session).directory.trading_date
        now_ns = session.log_time_ns()
        day, midnight_ns = next_trading_day(now_ns, time_zone, last=last, wanted=wanted)
        event = session.execute(ac.StartDay(*UNSIGNED, day, midnight_ns))
        found = names_of(session).directory.instruments
    applied(event, f"started the trading day {day}")
    trading = sum(one.phase == Phase.CONTINUOUS for one in found)
    if trading:
        print(
            f"{trading} of {len(found)} instruments are trading, because they were set to"
            " CONTINUOUS before the day started"
        )
    else:
        print("no instrument is trading yet; open the market with `oms admin phase all CONTINUOUS`")


@app.command("end")
def day_end(data: Data) -> None:
    """End the trading day, which expires all DAY orders."""
    with administrator(data) as session:
        event = session.execute(ac.EndDay(*UNSIGNED))
    applied(event, "ended the trading day; DAY orders expire")
