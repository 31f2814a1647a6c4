"""`oms admin account`: accounts of participants."""

from pathlib import Path
from typing import Annotated

import typer

from oms.admin.decimals import to_text
from oms.admin.genesis import add_account
from oms.admin.suggestions import there_are
from oms.cli.admin.administrator import (
    UNSIGNED,
    administrator,
    applied,
    names_of,
    participants_of,
    units,
    usable,
    wrong,
)
from oms.cli.admin.arguments import LONG_HELP, ORDER_QTY_HELP, ORDER_VALUE_HELP, SHORT_HELP
from oms.cli.admin.limits import say_units
from oms.cli.options import Data
from oms.config import AccountConfig
from oms.messages import admin_commands as ac

app = typer.Typer(help="Add accounts.", no_args_is_help=True)


@app.command("add")
def account_add(
    account: Annotated[
        str,
        typer.Argument(help="The account's name, up to 4 characters. OUCH sends it as the firm."),
    ],
    data: Data,
    participant: Annotated[
        str, typer.Option(help="The name or number of the participant that owns the account.")
    ],
    cash: Annotated[
        str, typer.Option(help="The initial cash, in the venue's first currency.")
    ] = "0",
    max_order_qty: Annotated[int, typer.Option(min=1, help=ORDER_QTY_HELP)] = 1_000_000,
    max_order_value: Annotated[str, typer.Option(help=ORDER_VALUE_HELP)] = "1000000000",
    long_limit: Annotated[int, typer.Option(min=0, help=LONG_HELP)] = 1 << 40,
    short_limit: Annotated[int, typer.Option(min=0, help=SHORT_HELP)] = 0,
    name: Annotated[
        str,
        typer.Option(
            help="A name of up to 32 characters, for FIX and `oms admin` (default: none)."
        ),
    ] = "",
) -> None:
    """Add an account for a participant.

    Example: oms admin account add NEW1 --participant NORTH --cash 100000
    """
    config = AccountConfig(
        firm=account,
        participant=participant,
        cash=cash,
        max_order_qty=max_order_qty,
        max_order_value=max_order_value,
        long_limit=long_limit,
        short_limit=short_limit,
        name=name,
    )
    deposit = units(cash, "cash")
    participant_id = _participant_id(data, participant)
    with administrator(data) as session:
        names = names_of(session)
        known = names.directory.accounts
        number = len(known) + 1
        taken = {text.strip("\0 ") for view in known for text in (view.firm, view.name)} - {""}
        for text in taken & {account, name}:
            raise wrong("cannot add the account", f"account {text} already exists")
        with usable("cannot add the account"):
            command = add_account(config, number, participant_id)
        event = session.execute(command)
        applied(event, f"added account {number} {account}")
        if deposit:
            event = session.execute(ac.DepositCash(*UNSIGNED, number, deposit))
            applied(event, f"deposited {to_text(deposit)} into account {account}")
    say_units([max_order_qty], names)


def _participant_id(data: Path, text: str) -> int:
    if text.isdigit():
        return int(text)
    known = participants_of(data)
    found = [number for number, name in known.items() if name == text]
    if len(found) > 1:
        raise wrong(
            f"{len(found)} participants are named {text}",
            f"specify the participant by its number, one of {found}",
        )
    if not found:
        raise wrong(f"there is no participant {text!r}", there_are(known.values(), text))
    return found[0]
