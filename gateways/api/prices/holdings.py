"""Values an account's positions, now and at the previous close.

`day_routes.py` and Alpaca's dialect call this module. The state at the previous close is the
present one without today's fills. A deposit or withdrawal therefore counts for both, and the
difference between the two is the day's profit.
"""

from collections.abc import Awaitable, Callable
from decimal import Decimal
from fractions import Fraction
from typing import Final, NamedTuple

from oms.gateways.api.following.account_history import AccountHistory, Turnover
from oms.gateways.api.prices.turnovers import adjusted_turnovers
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.api.venue import Venue
from oms.messages.views import AccountView, InstrumentView, PositionView
from oms.messages.words import MONEY_DIGITS

_ATTEMPTS_MAX: Final = 5


def money(units: int | Fraction) -> Decimal:
    return (Decimal(units.numerator) / units.denominator).scaleb(-MONEY_DIGITS)


class Holding(NamedTuple):
    """An account's position in one instrument, with today's fills in it."""

    instrument: InstrumentView
    position: PositionView
    today: Turnover

    def shares(self, units: int) -> Decimal:
        return Decimal(units).scaleb(-self.instrument.quantity_scale)

    @property
    def qty(self) -> Decimal:
        return self.shares(self.position.qty)

    @property
    def opening_qty(self) -> Decimal:
        return self.qty - money(self.today.qty_change)

    @property
    def available_qty(self) -> Decimal:
        """The part of the position that no open order would close."""
        position = self.position
        if position.qty > 0:
            return self.shares(max(position.qty - position.held_qty, 0))
        return self.shares(min(position.qty + position.open_buy_qty, 0))

    @property
    def value(self) -> Decimal:
        return money(self.position.cost + self.position.unrealised)

    @property
    def price(self) -> Decimal:
        """The price at which the node has valued the position, which must not be zero."""
        return self.value / self.qty

    def opening_value(self, previous_close: Decimal) -> Decimal:
        return round(self.opening_qty * previous_close, MONEY_DIGITS)

    def profit(self, previous_close: Decimal) -> Decimal:
        """The day's profit, after fees."""
        return self.value - self.opening_value(previous_close) + money(self.today.cash_change)

    def intraday_cost(self, previous_close: Decimal) -> Decimal:
        """The cost of the position, if the shares of earlier days cost the previous close."""
        opening_qty, today = self.opening_qty, self.today
        if opening_qty * self.qty <= 0:
            return money(self.position.cost)
        if self.qty > 0:
            added_qty, added_value = today.bought_qty, today.bought_value
        else:
            added_qty, added_value = today.sold_qty, today.sold_value
        total_cost = abs(opening_qty) * previous_close + money(added_value)
        return round(self.qty * total_cost / (abs(opening_qty) + money(added_qty)), MONEY_DIGITS)


async def holdings_of(
    venue: Venue, history: AccountHistory, account: AccountView, seq: int
) -> list[Holding]:
    """Return what an account holds or has traded today, as of the event `seq`. Raises: Refusal."""
    turnovers = await adjusted_turnovers(venue, history, account_id=account.account_id, seq=seq)
    positions = {one.instrument_id: one for one in account.positions if one.qty}
    return [
        Holding(
            venue.names.instruments[instrument_id],
            positions.get(instrument_id) or PositionView(instrument_id, 0, 0, 0, 0),
            turnovers.get(instrument_id, Turnover()),
        )
        for instrument_id in sorted(positions.keys() | turnovers.keys())
    ]


async def read_between_actions[T](venue: Venue, query: Callable[[], Awaitable[T]]) -> T:
    """Repeat a query if a corporate action takes effect while it runs. Raises: Refusal.

    The query could otherwise value the shares from before a split at the price after it.
    """
    for _ in range(_ATTEMPTS_MAX):
        action_count = venue.recovery.action_count
        response = await query()
        if venue.recovery.action_count == action_count:
            return response
    raise Refusal("UNAVAILABLE", "corporate actions are being applied", retry_after_s=1)
