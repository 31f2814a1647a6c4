"""Rejects a control that a missing price would defeat. Pure.

A collar needs a last or reference price, and profits and loss limits need the cost of the shares.
Called by the operations that set these, and by the commands that create a venue.
"""

from collections.abc import Sequence
from typing import Final

from oms.admin.invalid import wrong
from oms.admin.names import BLANKS
from oms.admin.operation import Facts
from oms.bounds import MONEY_MAX
from oms.config import VenueConfig, refused_config
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.decimals import to_units
from oms.messages.enums import DayLimit

_NAMES_MAX: Final = 5
_HIDES_LOSSES: Final = "their sale would count as a profit, and hide losses from the daily limit"


def check_collar(symbol: str, field: str, *, collar: int, price: int) -> None:
    """`collar` is in basis points or ticks. `price` is the last price, or the reference price."""
    if collar and not price:
        why = "the collar could reject no order before the first trade; set --reference-price"
        raise wrong(f"the price collar of {symbol} requires a price", why, field)


def current_cost(quantity: int, instrument: views.InstrumentView, field: str) -> int:
    """Return the cost of shares at the last price, or else at the reference price."""
    price = instrument.last_price or instrument.reference_price
    if not price:
        raise wrong(
            f"the shares of {instrument.symbol.strip(BLANKS)} require a cost",
            "the instrument has no last or reference price; set one, or deposit the shares with"
            " `oms admin shares` and --cost",
            field,
        )
    return min(quantity * price, MONEY_MAX)


def check_cost(account: str, cost: int, max_day_loss: int) -> None:
    if max_day_loss and not cost:
        raise wrong(f"the shares for {account} require a cost above 0", _HIDES_LOSSES, "cost")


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


def check_configured_prices(config: VenueConfig) -> None:
    """Check an otherwise valid configuration. Raises: SettingsError."""
    unpriced = [one for one in config.instruments if not to_units(one.reference_price, "price")]
    symbols = [one.symbol for one in unpriced if one.price_collar_bps or one.price_collar_ticks]
    accounts = [
        account.firm
        for account in config.accounts
        if to_units(account.max_day_loss or config.risk.accounts.max_day_loss, "max_day_loss")
        if any(account.all_shares or account.shares.get(one.symbol) for one in unpriced)
    ]
    if symbols:
        raise refused_config(f"{_listed(symbols)}: a price collar requires a reference_price")
    if accounts:
        raise refused_config(
            f"{_listed(accounts)}: initial shares require a reference_price as their cost, or"
            f" {_HIDES_LOSSES}"
        )


def _cost_warning(accounts: Sequence[str]) -> str:
    return (
        f"warning: shares of {_listed(accounts)} have no cost, so their sale can count as a profit"
        " and hide losses from the daily loss limit; withdraw them, and deposit them with their"
        " cost, using `oms admin shares`"
    )


def _listed(names: Sequence[str]) -> str:
    more = f" and {len(names) - _NAMES_MAX} more" if len(names) > _NAMES_MAX else ""
    return ", ".join(names[:_NAMES_MAX]) + more
