"""The commands after which the reserved account can enter an order. Pure.

The account owns nothing until it needs something, and a reset takes everything away again. The
venue's default limits would apply to it as to any account, so each one that is set is lifted.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from oms.admin.instruments import UNSIGNED
from oms.messages import admin_commands as ac
from oms.messages.enums import DayLimit, RiskField, RiskScope, Side
from oms.messages.limit_views import LimitsView
from oms.messages.limits import table
from oms.messages.limits.row import Limit, mask_of
from oms.messages.views import AccountView, InstrumentView, SessionView
from oms.testvenue.counterparty.checks import Planned

# The counterparty never sells short, so the settings of short sales stay as they are.
_SHORT_SALES: Final = RiskField.SHORT_SALE | RiskField.SHORT_COLLATERAL
_OF_ACCOUNTS: Final = tuple(row for row in table.IN_LIMITS if not row.bit & _SHORT_SALES)


def commands_for(
    order: Planned, instrument: InstrumentView, account: AccountView, session: SessionView
) -> Iterator[ac.AdminCommand]:
    yield from _lift_limits(account, session)
    if order.side == Side.BUY:
        balance = account.balances[instrument.currency_id - 1]
        short = order.qty * order.price - balance.buying_power
        if short > 0:
            currency_id = instrument.currency_id
            yield ac.DepositCash(*UNSIGNED, account.account_id, short, currency_id=currency_id)
        return
    # The account sells shares that it owns, because short sales can be restricted.
    held = (one for one in account.positions if one.instrument_id == instrument.instrument_id)
    short = order.qty - sum(one.qty - one.held_qty for one in held)
    if short > 0:
        cost = short * order.price
        yield ac.DepositShares(
            *UNSIGNED, account.account_id, instrument.instrument_id, short, cost=cost
        )


def _lift_limits(account: AccountView, session: SessionView) -> Iterator[ac.AdminCommand]:
    if fields := _lifted(session.limits, table.OF_SESSIONS):
        yield ac.SetRisk(*UNSIGNED, RiskScope.SESSION, session.session_id, fields)
    if fields := _lifted(account.limits, _OF_ACCOUNTS):
        yield ac.SetRisk(*UNSIGNED, RiskScope.ACCOUNT, account.account_id, fields)
    daily = account.day_limits
    if daily.max_day_loss or daily.max_day_value or daily.max_day_fills:
        yield ac.SetDayLimits(*UNSIGNED, account.account_id, sum(DayLimit))


def _lifted(limits: LimitsView | None, rows: Sequence[Limit]) -> int:
    """Return the bits to clear if any limit is set. An older venue lacks the appended limits."""
    in_force = [row for row in rows if limits and getattr(limits, row.name)]
    fixed = [row for row in rows if row not in table.APPENDED]
    return mask_of([*fixed, *in_force]) if in_force else 0
