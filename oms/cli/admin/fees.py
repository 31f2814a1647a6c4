"""`oms admin fees`: sets fee schedules and gives them to accounts."""

from typing import Annotated

import typer

from oms.admin.decimals import to_rate
from oms.cli.admin.administrator import UNSIGNED, administrator, applied, names_of, usable
from oms.cli.admin.arguments import Account
from oms.cli.options import Data
from oms.messages import admin_commands as ac

app = typer.Typer(help="Define fee schedules and assign them to accounts.", no_args_is_help=True)


@app.command("set")
def fees_set(
    schedule: Annotated[
        int,
        typer.Argument(
            min=1, help="The schedule's number. A new schedule must take the next number."
        ),
    ],
    data: Data,
    to: Annotated[
        str, typer.Option(help="The account that receives the fees and pays the rebates.")
    ],
    maker: Annotated[
        str,
        typer.Option(
            help="The fee for the resting order, in basis points of the fill's value. A"
            " negative fee"
            " is a rebate."
        ),
    ] = "0",
    taker: Annotated[
        str,
        typer.Option(help="The fee for the incoming order, in basis points of the fill's value."),
    ] = "0",
) -> None:
    """Add a fee schedule, or change its rates.

    The rates apply to new orders. Open orders keep their rates.

    Example: oms admin fees set 1 --to GST --maker -0.2 --taker 0.5
    """
    maker_rate, taker_rate = _rate_units(maker, "maker"), _rate_units(taker, "taker")
    with administrator(data) as session:
        account_id = names_of(session).account(to).account_id
        event = session.execute(
            ac.SetFees(*UNSIGNED, schedule, 0, maker_rate, taker_rate, account_id)
        )
    applied(event, f"fee schedule {schedule}: {maker} bps for makers, {taker} bps for takers")


@app.command("give")
def fees_give(
    account: Account,
    schedule: Annotated[int, typer.Argument(min=0, help="The fee schedule's number (0: no fees).")],
    data: Data,
) -> None:
    """Assign a fee schedule to an account's new orders.

    Example: oms admin fees give GST 1
    """
    with administrator(data) as session:
        account_id = names_of(session).account(account).account_id
        event = session.execute(ac.SetFees(*UNSIGNED, schedule, account_id))
    applied(event, f"account {account} has fee schedule {schedule}")


def _rate_units(text: str, what: str) -> int:
    with usable(f"invalid {what} fee"):
        return to_rate(text, what)
