"""Reads the fee rates of the user's account, which the common API does not return.

Both dialects call this module. A calculation of what an account can pay must include
`FeeRates.reserved`, because the engine reserves that fee for every buy order.
"""

from decimal import Decimal
from typing import Final, NamedTuple

from oms.gateways.api import describe
from oms.gateways.api.schema import contract as c
from oms.gateways.dialects import queries
from oms.gateways.dialects.table import DialectRequest
from oms.messages.link import GetAccount
from oms.messages.views import AccountView

_RATE_DIGITS: Final = 7  # This is the number of decimals in the venue's fee rates.


class FeeRates(NamedTuple):
    """Fractions of a fill's value. A negative rate is a rebate."""

    maker: Decimal = Decimal(0)
    taker: Decimal = Decimal(0)

    @property
    def reserved(self) -> Decimal:
        """The rate that the engine reserves for a buy order, which can fill in either role."""
        return max(self.maker, self.taker, Decimal(0))


async def read_account(request: DialectRequest) -> tuple[AccountView, c.Account]:
    """Return the account in two forms. Only the first has the fee schedule. Raises: Refusal."""
    venue = request.call.venue
    account_id = venue.accounts.id_of(request.call.asker, queries.own_account(request))
    view, seq = await venue.questions.ask(GetAccount(account_id), AccountView, venue.seq)
    return view, describe.account(view, venue.names, seq)


async def read_rates(request: DialectRequest, view: AccountView, seq: str) -> FeeRates:
    """Return the rates of an account that was read at the event `seq`. Raises: Refusal."""
    if not view.fee_schedule:
        return FeeRates()
    recent = request.call.venue.recent_directory
    schedules = {one.schedule_id: one for one in (await recent.read()).fees}
    if view.fee_schedule not in schedules:  # The gateway has not yet seen its creation.
        schedules = {one.schedule_id: one for one in (await recent.read(int(seq))).fees}
    schedule = schedules[view.fee_schedule]
    return FeeRates(
        maker=Decimal(schedule.maker_rate).scaleb(-_RATE_DIGITS),
        taker=Decimal(schedule.taker_rate).scaleb(-_RATE_DIGITS),
    )
