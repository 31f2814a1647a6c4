"""`oms admin deposit`, `shares`, `transfer` and `bust`: move cash and shares."""

from typing import Annotated

import typer

from oms.admin.decimals import quantity_text
from oms.admin.session import AdminSession
from oms.cli.admin.administrator import (
    UNSIGNED,
    administrator,
    applied,
    money_text,
    names_of,
    quantity_of,
    units,
    wrong,
)
from oms.cli.admin.arguments import Account, Currency, Symbol, WithAmount
from oms.cli.options import Data
from oms.messages import admin_commands as ac
from oms.messages import link, views

app = typer.Typer()

Posting = ac.DepositCash | ac.DepositShares | ac.Transfer

Key = Annotated[
    int,
    typer.Option(
        min=0,
        max=(1 << 64) - 1,
        help="An idempotency key. Repeating the command with the same key has no effect (0: no"
        " key).",
    ),
]


@app.command(cls=WithAmount)
def deposit(
    account: Account,
    amount: Annotated[
        str,
        typer.Argument(help="The amount, in currency units. A negative amount is a withdrawal."),
    ],
    data: Data,
    key: Key = 0,
    currency: Currency = None,
) -> None:
    """Deposit cash into an account, or withdraw cash.

    Example: oms admin deposit GST 5000.00
    """
    cash = units(amount, "amount")
    with administrator(data) as session:
        names = names_of(session)
        account_id, money = names.account(account).account_id, names.currency(currency)
        command = ac.DepositCash(*UNSIGNED, account_id, cash, key, money.currency_id)
        _execute_posting(
            session, command, _deposit_text(cash, money_text(abs(cash), money), account)
        )


@app.command(cls=WithAmount)
def shares(
    account: Account,
    symbol: Symbol,
    quantity: Annotated[
        str, typer.Argument(help="The number of shares. A negative number is a withdrawal.")
    ],
    data: Data,
    key: Key = 0,
    cost: Annotated[
        str, typer.Option(help="The total cost basis of the deposited shares, in currency units.")
    ] = "0",
) -> None:
    """Deposit shares into an account, or withdraw shares.

    Example: oms admin shares GST ALDER 100 --cost 2500
    """
    paid = units(cost, "cost")
    with administrator(data) as session:
        names = names_of(session)
        account_id = names.account(account).account_id
        one = names.instrument(symbol)
        number = quantity_of(quantity, one)
        command = ac.DepositShares(*UNSIGNED, account_id, one.instrument_id, number, key, paid)
        what = f"{quantity_text(abs(number), one.quantity_scale)} {symbol}"
        _execute_posting(session, command, _deposit_text(number, what, account))


@app.command(cls=WithAmount)
def transfer(
    source: Annotated[str, typer.Argument(help="The account to debit.")],
    target: Annotated[str, typer.Argument(help="The account to credit.")],
    amount: Annotated[
        str,
        typer.Argument(help="The amount in currency units, or the number of shares with --symbol."),
    ],
    data: Data,
    symbol: Annotated[
        str | None, typer.Option(help="Transfer shares of this instrument instead of cash.")
    ] = None,
    currency: Currency = None,
    key: Key = 0,
) -> None:
    """Transfer cash or shares from one account to another.

    Example: oms admin transfer M1 GST 5000.00
    """
    if symbol is not None and currency is not None:
        raise wrong(
            "--symbol and --currency cannot be used together",
            "a transfer moves either shares or cash",
        )
    with administrator(data) as session:
        names = names_of(session)
        from_id, to_id = names.account(source).account_id, names.account(target).account_id
        if symbol is None:
            money = names.currency(currency)
            cash = units(amount, "amount")
            command = ac.Transfer(*UNSIGNED, from_id, to_id, 0, cash, key, money.currency_id)
            what = money_text(cash, money)
        else:
            one = names.instrument(symbol)
            quantity = quantity_of(amount, one)
            command = ac.Transfer(*UNSIGNED, from_id, to_id, one.instrument_id, quantity, key)
            what = f"{quantity_text(quantity, one.quantity_scale)} {symbol}"
        _execute_posting(session, command, f"transferred {what} from account {source} to {target}")


def _deposit_text(amount: int, what: str, account: str) -> str:
    if amount < 0:
        return f"withdrew {what} from account {account}"
    return f"deposited {what} into account {account}"


def _execute_posting(session: AdminSession, command: Posting, text: str) -> None:
    """Print whether it had an effect: with a key that was used for the same before it has none."""
    before = _amount_changed(session, command) if command.key else None
    event = session.execute(command)
    if command.key and _amount_changed(session, command) == before:
        print(f"already applied with key {command.key}, and not repeated: {text}")
    else:
        applied(event, text)


def _amount_changed(session: AdminSession, command: Posting) -> int:
    """What the command changes: all that was deposited, or what the account has that receives."""
    if isinstance(command, ac.Transfer):
        found = session.read(link.GetAccount(command.to_account_id), views.AccountView)
        if command.instrument_id == 0:
            return found.balances[command.currency_id - 1].cash
        return sum(one.qty for one in found.positions if one.instrument_id == command.instrument_id)
    totals = session.read(link.GetTotals(), views.Totals)
    if isinstance(command, ac.DepositShares):
        return totals.shares_issued.get(command.instrument_id, 0)
    return totals.currencies[command.currency_id - 1].cash_issued


@app.command()
def bust(
    match_id: Annotated[
        int,
        typer.Argument(min=1, help="The trade's match ID, as printed by `oms log events --fills`."),
    ],
    data: Data,
) -> None:
    """Bust a trade of the current trading day.

    The trade's cash, shares and fees are returned. Its orders are not reopened.

    Example: oms admin bust 17
    """
    with administrator(data) as session:
        event = session.execute(ac.BustTrade(*UNSIGNED, match_id))
    applied(event, f"busted match {match_id}")
