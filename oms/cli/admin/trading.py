"""`oms admin phase`, `split`, `bands` and `cancel`: control trading in an instrument."""

import re
from typing import Annotated

import msgspec
import typer

from oms.cli.admin.administrator import (
    UNSIGNED,
    administrator,
    applied,
    names_of,
    needs_rules,
    wrong,
)
from oms.cli.admin.arguments import Symbol
from oms.cli.options import Data
from oms.messages import admin_commands as ac
from oms.messages.enums import Phase, Side

_NS_PER_S = 1_000_000_000
_RATIO = re.compile(r"\s*([0-9]{1,9})\s*:\s*([0-9]{1,9})\s*")

app = typer.Typer()


@app.command()
def phase(
    symbol: Annotated[str, typer.Argument(help="The instrument's symbol, or `all`.")],
    name: Annotated[
        str,
        typer.Argument(
            help="The new phase: PRE_OPEN, OPENING_AUCTION, CONTINUOUS, VOLATILITY_AUCTION,"
            " CLOSING_AUCTION, HALTED, CANCEL_ONLY or CLOSED."
        ),
    ],
    data: Data,
    seconds: Annotated[
        float,
        typer.Option(
            "--for",
            min=0,
            help="End the auction automatically after this many seconds (0: at the next phase"
            " change).",
        ),
    ] = 0.0,
) -> None:
    """Set the trading phase of one instrument or of all.

    Example: oms admin phase ALDER HALTED
    """
    if name.upper() not in Phase.__members__:
        raise wrong(
            f"{name!r} is not a valid phase", f"the phases are {', '.join(Phase.__members__)}"
        )
    with administrator(data) as session:
        one = 0 if symbol == "all" else names_of(session).instrument(symbol).instrument_id
        call_ns = round(seconds * _NS_PER_S)
        event = session.execute(ac.SetPhase(*UNSIGNED, one, Phase[name.upper()], call_ns))
        applied(
            event,
            f"the phase of {'all instruments' if symbol == 'all' else symbol} is {name.upper()}",
        )
        if Phase[name.upper()] is not Phase.CLOSED and not names_of(session).directory.is_day_open:
            print(
                "no trading day is open; the next day will start in this phase instead of PRE_OPEN"
            )


@app.command()
def split(
    symbol: Symbol,
    ratio: Annotated[
        str,
        typer.Argument(
            help="The ratio NEW:OLD. 3:1 turns one share into three, and 1:3 is a reverse split."
        ),
    ],
    data: Data,
) -> None:
    """Apply a stock split or reverse split to an instrument.

    The instrument must be halted or closed. Positions, open orders and prices are adjusted.
    Partly filled orders are canceled. Fractional shares are paid in cash at the last price.

    Example: oms admin split ALDER 3:1
    """
    said = _RATIO.fullmatch(ratio)
    if said is None:
        raise wrong(
            f"{ratio!r} is not a valid split ratio",
            "the ratio must have the form NEW:OLD, such as 3:1 or 1:3",
        )
    new, old = map(int, said.groups())
    with administrator(data) as session:
        names = names_of(session)
        needs_rules(names, ac.RULES_OF_SPLIT)
        one = names.instrument(symbol).instrument_id
        event = session.execute(ac.SplitShares(*UNSIGNED, one, new, old))
    applied(event, f"split {symbol} {new}:{old}")


@app.command()
def bands(
    symbol: Symbol,
    data: Data,
    *,
    static: Annotated[
        int,
        typer.Option(
            min=0,
            help="The band around the last auction price, in basis points (0: no static band).",
        ),
    ] = 0,
    dynamic: Annotated[
        int,
        typer.Option(
            min=0,
            help="The band around the last trade price, in basis points (0: no dynamic band).",
        ),
    ] = 0,
    seconds: Annotated[
        float,
        typer.Option(
            "--for",
            min=0,
            help="The duration of a volatility auction, in seconds (0: until the next phase"
            " change).",
        ),
    ] = 0.0,
) -> None:
    """Set the price bands that trigger a volatility auction.

    Example: oms admin bands ALDER --static 1000 --dynamic 300 --for 120
    """
    with administrator(data) as session:
        one = names_of(session).instrument(symbol).instrument_id
        call_ns = round(seconds * _NS_PER_S)
        event = session.execute(ac.SetBands(*UNSIGNED, one, static, dynamic, call_ns))
    applied(event, f"price bands of {symbol}: static {static}, dynamic {dynamic} basis points")


@app.command()
def cancel(
    data: Data,
    *,
    user: Annotated[str | None, typer.Option(help="Cancel only this user's orders.")] = None,
    account: Annotated[str | None, typer.Option(help="Cancel only this account's orders.")] = None,
    symbol: Annotated[
        str | None, typer.Option(help="Cancel only orders in this instrument.")
    ] = None,
    side: Annotated[
        str | None, typer.Option(help="Cancel only orders on this side: BUY or SELL.")
    ] = None,
    everything: Annotated[
        bool,
        typer.Option("--all", help="Cancel every order in the venue, if no other option is given."),
    ] = False,
) -> None:
    """Cancel all open orders that match the given options.

    Example: oms admin cancel --user GUEST --symbol ALDER
    """
    scope = {"user": user, "account": account, "symbol": symbol, "side": side}
    named = [f"{name} {value}" for name, value in scope.items() if value is not None]
    if not named and not everything:
        raise wrong(
            "this command would cancel every order",
            "either --all or one of --user, --account, --symbol and --side is required",
        )
    if side is not None and side.upper() not in {"BUY", "SELL"}:
        raise wrong(f"{side!r} is not a valid side", "the side must be BUY or SELL")
    with administrator(data) as session:
        names = names_of(session)
        command = ac.AdminMassCancel(
            *UNSIGNED,
            0,
            0 if account is None else names.account(account).account_id,
            0 if symbol is None else names.instrument(symbol).instrument_id,
            0 if side is None else int(Side[side.upper()]),
        )
        of = [0] if user is None else [one.session_id for one in names.sessions(user)]
        replace = msgspec.structs.replace
        events = [session.execute(replace(command, of_session_id=number)) for number in of]
    applied(events[-1], f"canceled open orders: {', '.join(named) or 'all'}")
