"""Resets the setting `short_collateral` of a test venue's accounts. Pure.

Called by `reset.py`. Collateral can block the withdrawals of a reset, so the setting is turned off
before them, and restored after them. A venue that has never used the setting gets no command.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from oms.admin.instruments import UNSIGNED
from oms.admin.limits_and_fees import set_collateral
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.enums import RiskField, RiskScope

COLLATERAL: Final = int(RiskField.SHORT_COLLATERAL)


def release_collateral(accounts: Sequence[views.AccountView]) -> list[ac.AdminCommand]:
    return [
        set_collateral(account.account_id, is_on=False)
        for account in accounts
        if account.limits and account.limits.short_collateral
        if any(one.collateral or one.buying_power < 0 for one in account.balances)
    ]


def restore_collateral(
    commands: Sequence[ac.AdminCommand],
    directory: views.Directory,
    accounts: Sequence[views.AccountView],
) -> Iterator[ac.AdminCommand]:
    configured = {
        one.scope_id: bool(one.short_collateral)
        for one in commands
        if isinstance(one, ac.SetRisk) and one.fields == COLLATERAL
    }
    defaults, is_default_on = directory.account_defaults, configured.get(0, False)
    if defaults and defaults.short_collateral != is_default_on:
        yield set_collateral(0, is_on=is_default_on)
    for account in accounts:
        number, now = account.account_id, account.limits
        if now is None:
            continue
        if number not in configured:
            if (now.own | now.by_officer) & COLLATERAL:
                yield ac.SetRisk(*UNSIGNED, RiskScope.ACCOUNT, number, 0, defaults=COLLATERAL)
        elif not now.own & COLLATERAL or now.short_collateral != configured[number]:
            yield set_collateral(number, is_on=configured[number])
