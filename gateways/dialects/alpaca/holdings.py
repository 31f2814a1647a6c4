"""Values an account's cash and positions, now and at the previous close.

The state at the previous close is the present one without today's fills. A deposit or withdrawal
therefore counts for both, and the difference between the two is the day's profit.
"""

from collections.abc import Awaitable, Callable, Sequence
from decimal import Decimal
from fractions import Fraction
from functools import wraps
from typing import Final, NamedTuple

from oms.gateways.api.account_history import Turnover
from oms.gateways.api.problems import Refusal
from oms.gateways.dialects import incomplete, queries
from oms.gateways.dialects.alpaca import stock_drill
from oms.gateways.dialects.alpaca.turnovers import adjusted_turnovers
from oms.gateways.dialects.table import DialectRequest
from oms.messages.views import AccountView, InstrumentView, PositionView
from oms.messages.words import MONEY_DIGITS

_ATTEMPTS_MAX: Final = 5
_Query = Callable[[DialectRequest], Awaitable[object]]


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


def between_actions(query: _Query) -> _Query:
    """Repeat a query if a corporate action takes effect while it runs.

    The query could otherwise value the shares from before a split at the price after it. The
    response is marked if the gateway cannot know all earlier actions.
    """

    @wraps(query)
    async def repeated(request: DialectRequest) -> object:
        recovery = request.call.venue.recovery
        for _ in range(_ATTEMPTS_MAX):
            action_count = recovery.action_count
            response = await query(request)
            if recovery.action_count != action_count:
                continue
            if await recovery.may_lack_actions():
                return incomplete.marked(request, response, "adjustments for corporate actions")
            return response
        raise Refusal("UNAVAILABLE", "corporate actions are being applied", retry_after_s=1)

    return repeated


async def account_view(request: DialectRequest) -> tuple[AccountView, int]:
    """The login's account, and the last event that it includes. Raises: Refusal."""
    venue = request.call.venue
    account_id = venue.account_id(request.call.asker, queries.own_account(request))
    return await venue.questions.account(account_id)


async def read_holdings(request: DialectRequest) -> tuple[AccountView, int, list[Holding]]:
    """The login's account, the last event that it includes, and what it holds or has traded today.

    Raises: Refusal.
    """
    venue = request.call.venue
    content = await queries.account_content(request, queries.own_account(request))
    account, seq = await account_view(request)
    turnovers = await adjusted_turnovers(
        request, content.history, account_id=account.account_id, seq=seq
    )
    positions = {one.instrument_id: one for one in account.positions if one.qty}
    return (
        account,
        seq,
        [
            Holding(
                venue.names.instruments[instrument_id],
                positions.get(instrument_id) or PositionView(instrument_id, 0, 0, 0, 0),
                turnovers.get(instrument_id, Turnover()),
            )
            for instrument_id in sorted(positions.keys() | turnovers.keys())
        ],
    )


async def previous_closes(request: DialectRequest, holdings: Sequence[Holding]) -> list[Decimal]:
    """For each holding, the last price before today, or else the reference price. Raises: Refusal.

    A request waits only once for a reporting database that is still being built.
    """
    prices: list[Decimal] = []
    is_history_ready = True
    for instrument, _, _ in holdings:
        price = None
        if is_history_ready:
            try:
                price = await stock_drill.previous_close(request, instrument.symbol)
            except Refusal as refusal:
                if refusal.code != "NOT_YET":
                    raise
                is_history_ready = False
        prices.append(price or Decimal(instrument.reference_price).scaleb(-instrument.price_scale))
    return prices
