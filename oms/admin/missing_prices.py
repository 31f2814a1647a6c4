"""Warns of the controls that a missing price defeats. Pure.

A collar needs a last or reference price, and a daily loss limit needs the cost of the shares.
Called by the operations that set these, and by the commands that create a venue.
"""

from collections.abc import Iterable, Sequence
from typing import Final

from oms.admin.names import BLANKS
from oms.admin.operation import Facts
from oms.config import VenueConfig
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.decimals import to_units
from oms.messages.enums import DayLimit

_NAMES_MAX: Final = 5


def collar_warnings(symbol: str, *, collar: int, price: int) -> tuple[str, ...]:
    """`collar` is in basis points or ticks. `price` is the last price, or the reference price."""
    return (_collar_warning([symbol]),) if collar and not price else ()


def deposit_warnings(
    account: str, commands: Iterable[ac.AdminCommand], max_day_loss: int
) -> tuple[str, ...]:
    deposits = (one for one in commands if isinstance(one, ac.DepositShares))
    if max_day_loss and any(one.amount > 0 and not one.cost for one in deposits):
        return (_cost_warning([account]),)
    return ()


def holding_warnings(facts: Facts, command: ac.SetDayLimits) -> tuple[str, ...]:
    """Warn if a new loss limit reaches accounts that already have shares without a cost."""
    ids = {
        account.account_id
        for account in facts.views(views.AccountView)
        if command.account_id or not account.day_limits.own & DayLimit.LOSS
        if not (command.day_loss_from_close or account.day_limits.day_loss_from_close)
        if any(one.qty > 0 and not one.cost for one in account.positions)
    }
    names = [one.firm.strip(BLANKS) for one in facts.directory.accounts if one.account_id in ids]
    return (_cost_warning(names),) if names and command.max_day_loss else ()


def configured_warnings(config: VenueConfig) -> list[str]:
    """Return both kinds of warning for a valid configuration."""
    unpriced = [one for one in config.instruments if not to_units(one.reference_price, "price")]
    symbols = [one.symbol for one in unpriced if one.price_collar_bps or one.price_collar_ticks]
    accounts = [
        account.firm
        for account in config.accounts
        if to_units(account.max_day_loss or config.risk.accounts.max_day_loss, "max_day_loss")
        if any(account.all_shares or account.shares.get(one.symbol) for one in unpriced)
    ]
    warnings = [_collar_warning(symbols)] if symbols else []
    return [*warnings, _cost_warning(accounts)] if accounts else warnings


def _cost_warning(accounts: Sequence[str]) -> str:
    return (
        f"warning: shares of {_listed(accounts)} have no cost, so their sale can count as a profit"
        " and hide losses from the daily loss limit; withdraw them, and deposit them with their"
        " cost, using `oms admin shares`"
    )


def _collar_warning(symbols: Sequence[str]) -> str:
    return (
        f"warning: the price collar of {_listed(symbols)} has no effect until the first trade;"
        " set a reference price with `oms admin instrument set`"
    )


def _listed(names: Sequence[str]) -> str:
    more = f" and {len(names) - _NAMES_MAX} more" if len(names) > _NAMES_MAX else ""
    return ", ".join(names[:_NAMES_MAX]) + more
