"""`oms admin kill`, `unkill`, `restrict`, `self-trade` and `grant`: which orders are refused."""

from pathlib import Path
from typing import Annotated

import typer

from oms.admin.limits_and_fees import SELF_TRADE_MODES
from oms.cli.admin.administrator import UNSIGNED, administrator, applied, names_of, wrong
from oms.cli.admin.arguments import Cancel, Symbol
from oms.cli.options import Data
from oms.messages import admin_commands as ac
from oms.messages.enums import Entitlement, KillScope, LimitOption, Restriction

app = typer.Typer()

Where = Annotated[str, typer.Argument(help="The scope: venue, user, account or instrument.")]
Name = Annotated[
    str, typer.Argument(help="The name of the user, account or instrument. Omit it for the venue.")
]


@app.command()
def kill(where: Where, data: Data, name: Name = "") -> None:
    """Turn on a kill switch, which rejects new orders.

    Replace requests are also rejected. Open orders stay in the book and can be canceled.

    Example: oms admin kill account GST
    """
    _set_kill(data, where, name, is_killed=True)


@app.command()
def unkill(where: Where, data: Data, name: Name = "") -> None:
    """Turn off a kill switch.

    For an account, this also clears a trip by a daily limit. Raise that limit first, or the next
    fill trips the account again.

    Example: oms admin unkill account GST
    """
    _set_kill(data, where, name, is_killed=False)


def _set_kill(data: Path, where: str, name: str, *, is_killed: bool) -> None:
    if where not in {"venue", "user", "account", "instrument"}:
        raise wrong(
            f"{where!r} is not a valid scope", "the scopes are venue, user, account and instrument"
        )
    if (where == "venue") != (not name):
        raise wrong(
            "the name does not match the scope",
            "the scopes user, account and instrument require a name, and venue takes none",
        )
    with administrator(data) as session:
        names = names_of(session)
        scope, ids = KillScope.VENUE, [0]
        if where == "user":
            scope, ids = KillScope.SESSION, [one.session_id for one in names.sessions(name)]
        elif where == "account":
            scope, ids = KillScope.ACCOUNT, [names.account(name).account_id]
        elif where == "instrument":
            scope, ids = KillScope.INSTRUMENT, [names.instrument(name).instrument_id]
        commands = [ac.SetKill(*UNSIGNED, scope, number, int(is_killed)) for number in ids]
        events = [session.execute(command) for command in commands]
    what = "rejected" if is_killed else "accepted again"
    applied(events[-1], f"new orders are {what}: {where} {name}".rstrip())


@app.command()
def restrict(
    symbol: Symbol,
    data: Data,
    *,
    account: Annotated[
        str | None, typer.Option(help="Restrict only this account (default: all accounts).")
    ] = None,
    no_buy: Annotated[bool, typer.Option("--no-buy", help="Reject buy orders.")] = False,
    no_sell: Annotated[
        bool, typer.Option("--no-sell", help="Reject sell orders, including short sales.")
    ] = False,
    no_short: Annotated[bool, typer.Option("--no-short", help="Reject short sales.")] = False,
    close_only: Annotated[
        bool, typer.Option("--close-only", help="Accept only orders that reduce a position.")
    ] = False,
    lift: Annotated[bool, typer.Option("--lift", help="Remove the restriction.")] = False,
    cancel: Cancel = False,
) -> None:
    """Restrict the orders that an instrument accepts.

    The new restriction replaces the existing restriction of the instrument, or of the account
    in that instrument.

    Example: oms admin restrict ALDER --no-short
    """
    named = (
        (no_buy, Restriction.NO_BUY),
        (no_sell, Restriction.NO_SELL),
        (no_short, Restriction.NO_SHORT),
        (close_only, Restriction.CLOSE_ONLY),
    )
    bits = sum(bit for is_named, bit in named if is_named)
    if lift == bool(bits):
        raise wrong(
            "either a restriction or --lift is required, but not both",
            "the restrictions are --no-buy, --no-sell, --no-short and --close-only",
        )
    with administrator(data) as session:
        names = names_of(session)
        event = session.execute(
            ac.SetRestriction(
                *UNSIGNED,
                names.instrument(symbol).instrument_id,
                0 if account is None else names.account(account).account_id,
                bits,
                LimitOption.CANCEL_BREACHES if cancel else 0,
            )
        )
    for_account = "" if account is None else f" for account {account}"
    shown = ", ".join(restriction_names(bits)) or "not restricted"
    applied(event, f"{symbol}{for_account}: {shown}")


def restriction_names(bits: int) -> list[str]:
    return [str(bit.name).lower().replace("_", "-") for bit in Restriction if bits & bit]


@app.command("self-trade")
def self_trade(
    account: Annotated[str, typer.Argument(help="The account's code or name.")],
    mode: Annotated[
        str,
        typer.Argument(
            help="The order to cancel: newest, oldest or both. decrement reduces both"
            " orders, and none"
            " lets them trade."
        ),
    ],
    data: Data,
    *,
    group: Annotated[
        int,
        typer.Option(
            min=0, help="Prevent trades between all accounts with this group number (0: no group)."
        ),
    ] = 0,
) -> None:
    """Set an account's self-trade prevention mode.

    Example: oms admin self-trade GST newest
    """
    if mode not in SELF_TRADE_MODES:
        raise wrong(
            f"{mode!r} is not a valid self-trade prevention mode",
            f"the modes are {', '.join(SELF_TRADE_MODES)}",
        )
    with administrator(data) as session:
        account_id = names_of(session).account(account).account_id
        event = session.execute(
            ac.SetSelfTrade(*UNSIGNED, account_id, group, int(SELF_TRADE_MODES[mode]))
        )
    applied(event, f"account {account}: self-trade prevention {mode}, group {group or 'none'}")


@app.command()
def grant(
    user: Annotated[str, typer.Argument(help="The user's name.")],
    account: Annotated[
        str, typer.Argument(help="The account, or `venue` for permissions on the whole venue.")
    ],
    rights: Annotated[
        str,
        typer.Argument(
            help="A comma-separated list of enter, cancel, drop_copy, read and admin, or `none`."
        ),
    ],
    data: Data,
) -> None:
    """Set a user's permissions on an account.

    The list replaces the user's previous permissions on that account.

    Example: oms admin grant GUEST GST enter,cancel,read
    """
    bits = _rights(rights)
    with administrator(data) as session:
        names = names_of(session)
        account_id = 0 if account == "venue" else names.account(account).account_id
        event = session.execute(ac.Grant(*UNSIGNED, names.user(user).user_id, account_id, bits))
    applied(event, f"user {user} has these permissions on {account}: {rights}")


def _rights(text: str) -> int:
    bits = Entitlement(0)
    for name in text.upper().split(","):
        if name == "NONE":
            continue
        if name not in Entitlement.__members__:
            raise wrong(
                f"{name!r} is not a valid permission",
                f"the permissions are {', '.join(Entitlement.__members__)}",
            )
        bits |= Entitlement[name]
    return int(bits)
