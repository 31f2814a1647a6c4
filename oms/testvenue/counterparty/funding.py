"""The commands after which the reserved account can enter an order. Pure.

The account owns nothing until it needs something, and a reset takes everything away again. The
venue's default limits would apply to it as to any account, so each one that is set is lifted.
"""

from collections.abc import Iterator
from typing import Final

from oms.admin.instruments import UNSIGNED
from oms.messages import admin_commands as ac
from oms.messages.enums import DayLimit, RiskField, RiskScope, Side
from oms.messages.views import AccountView, InstrumentView, SessionView
from oms.testvenue.counterparty.checks import Planned

_OF_SESSIONS: Final = RiskField.ORDER_RATE | RiskField.OPEN_ORDERS
_OF_ACCOUNTS: Final = _OF_SESSIONS | RiskField.DUPLICATES | RiskField.EXPOSURE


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
    if (limits := session.limits) and (limits.order_rate or limits.max_open_orders):
        yield ac.SetRisk(*UNSIGNED, RiskScope.SESSION, session.session_id, _OF_SESSIONS)
    if (limits := account.limits) and any(
        (limits.order_rate, limits.max_open_orders, limits.duplicate_window_ns, limits.max_exposure)
    ):
        yield ac.SetRisk(*UNSIGNED, RiskScope.ACCOUNT, account.account_id, _OF_ACCOUNTS)
    daily = account.day_limits
    if daily.max_day_loss or daily.max_day_value or daily.max_day_fills:
        yield ac.SetDayLimits(*UNSIGNED, account.account_id, sum(DayLimit))
