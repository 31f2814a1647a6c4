"""The deposits with which accounts begin. Shares cost the reference price: no profit yet. Pure."""

from collections.abc import Mapping

from oms.admin.instruments import UNSIGNED, known
from oms.bounds import MONEY_MAX
from oms.config import AccountConfig, VenueConfig
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.decimals import to_money


def deposits(
    config: VenueConfig,
    account_ids: Mapping[str, int],
    currencies: Mapping[str, int],
    instruments: Mapping[str, ac.AddInstrument],
) -> list[c.Command]:
    made: list[c.Command] = []
    cash_issued = dict.fromkeys((0, *currencies.values()), 0)
    shares_issued = dict.fromkeys(instruments, 0)
    position_count = 0
    for account in config.accounts:
        account_id = account_ids[account.firm]
        for currency_id, amount in _cash_by_currency(account, currencies).items():
            cash_issued[currency_id] += amount
            key = "balances" if currency_id else "cash"
            _check_issued(cash_issued[currency_id], f"account {account.firm}, {key}")
            if amount:
                made.append(ac.DepositCash(*UNSIGNED, account_id, amount, currency_id=currency_id))
        for symbol, quantity in _shares(account, instruments).items():
            instrument = instruments[symbol]
            shares_issued[symbol] += quantity
            _check_issued(shares_issued[symbol], f"account {account.firm}, shares of {symbol}")
            cost = min(quantity * instrument.reference_price, MONEY_MAX)
            made.append(
                ac.DepositShares(
                    *UNSIGNED, account_id, instrument.instrument_id, quantity, cost=cost
                )
            )
            position_count += 1
    if position_count > config.capacity.positions_max:
        msg = f"capacity, positions_max: {config.capacity.positions_max} is too small for the"
        msg += f" {position_count} initial positions of the accounts"
        raise ValueError(msg)
    return made


def _cash_by_currency(account: AccountConfig, currencies: Mapping[str, int]) -> dict[int, int]:
    amounts = {0: to_money(account.cash, f"account {account.firm}, cash")}
    for code, text in account.balances.items():
        currency_id = known(currencies, code, f"account {account.firm}, balances")
        if currency_id == 1:
            msg = (
                f"account {account.firm}: the first currency must be given as cash, not in balances"
            )
            raise ValueError(msg)
        amounts[currency_id] = to_money(text, f"account {account.firm}, balances, {code}")
    return amounts


def _shares(account: AccountConfig, instruments: Mapping[str, ac.AddInstrument]) -> dict[str, int]:
    """In the instrument's own units, without zeros."""
    whole = dict.fromkeys(instruments, account.all_shares)
    for symbol, quantity in account.shares.items():
        known(instruments, symbol, f"account {account.firm}, shares")
        whole[symbol] = quantity
    return {
        symbol: quantity * 10 ** instruments[symbol].quantity_scale
        for symbol, quantity in whole.items()
        if quantity
    }


def _check_issued(total: int, what: str) -> None:
    if total > MONEY_MAX:
        raise ValueError(
            f"{what}: the total of all accounts exceeds the maximum that the venue can store"
        )
