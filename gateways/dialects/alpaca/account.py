"""Describes the account and its settings in Alpaca's dialect.

The venue lends no money, so every margin requirement is the position's full value. Only a paper
venue and `oms drill --stocks` imitate a margin account. Alpaca has withdrawn its fields about day
trading, so a test venue omits them.
"""

from decimal import Decimal
from typing import Final

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.prices.holdings import money
from oms.gateways.api.schema.text import write_time
from oms.gateways.api.stored.account_facts import Period
from oms.gateways.dialects import incomplete, queries
from oms.gateways.dialects.alpaca import holdings, stock_drill
from oms.gateways.dialects.alpaca.words import WORDS, account_uuid, in_microseconds
from oms.gateways.dialects.table import DialectRequest, Operation
from oms.messages.enums import ShortSale
from oms.messages.views import AccountView

_FIRST_CURRENCY: Final = 1
_WITHDRAWN: Final = frozenset(
    ("daytrade_count", "daytrading_buying_power", "pattern_day_trader", "dtbp_check", "pdt_check")
)


@holdings.between_actions
async def _describe_account(request: DialectRequest) -> object:
    """Alpaca's account has one currency, so the figures leave out the venue's other currencies."""
    account, seq, all_holdings = await holdings.read_holdings(request)
    counted = [one for one in all_holdings if one.instrument.currency_id == _FIRST_CURRENCY]
    long_value = sum((one.value for one in counted if one.qty > 0), Decimal(0))
    short_value = sum((one.value for one in counted if one.qty < 0), Decimal(0))
    venue = request.call.venue
    credit = stock_drill.credit(venue, account.account_id)
    multiplier = stock_drill.multiplier(venue, account.account_id)
    cash, free_cash = money(account.cash) - credit, money(max(account.buying_power, 0))
    opening = [one for one in counted if one.opening_qty]
    profit = sum(one.profit(Decimal(0)) for one in counted if not one.opening_qty)
    last_margin = Decimal(0)
    for one, price in zip(opening, await holdings.previous_closes(request, opening), strict=True):
        profit += one.profit(price)
        last_margin += abs(one.opening_value(price))
    equity, gross_value = cash + long_value + short_value, long_value - short_value
    initial_margin = gross_value + money(account.hold)
    has_collateral = account.limits is not None and account.limits.short_collateral
    excess_equity = max(equity - initial_margin, Decimal(0))
    amounts = {
        "cash": cash,
        "buying_power": free_cash,
        "regt_buying_power": free_cash if has_collateral else excess_equity,
        "effective_buying_power": free_cash,
        "non_marginable_buying_power": free_cash / multiplier,
        "equity": equity,
        "portfolio_value": equity,
        "last_equity": equity - profit,
        "long_market_value": long_value,
        "short_market_value": short_value,
        "position_market_value": gross_value,
        "initial_margin": initial_margin / multiplier,
        "maintenance_margin": gross_value / multiplier,
        "last_maintenance_margin": last_margin / multiplier,
    }
    recorded, is_behind = await _recorded_fields(request, account, seq)
    names = venue.names
    body: JsonObject = {
        "id": account_uuid(account.account_id),
        "account_number": names.accounts[account.account_id],
        "currency": names.currencies.get(_FIRST_CURRENCY) or queries.CURRENCY,
        "trading_blocked": await queries.is_entry_stopped(request, account),
        "account_blocked": account.is_killed,
        "shorting_enabled": _may_sell_short(account),
        **{name: queries.plain(amount) for name, amount in amounts.items()},
        **recorded,
        "multiplier": str(multiplier),
        **WORDS.same["account"],
    }
    if is_behind and request.has_safeguards:
        return incomplete.marked(request, body, "day trades")
    return _offered_fields(request, body)


def _offered_fields(request: DialectRequest, body: JsonObject) -> JsonObject:
    if request.has_safeguards:
        return body
    return {name: value for name, value in body.items() if name not in _WITHDRAWN}


def _may_sell_short(account: AccountView) -> bool:
    is_forbidden = account.limits is not None and account.limits.short_sale == ShortSale.FORBIDDEN
    return account.short_limit > 0 and not is_forbidden


async def _recorded_fields(
    request: DialectRequest, account: AccountView, seq: int
) -> tuple[JsonObject, bool]:
    """Return the fields of the account's past, and whether the database is behind.

    Raises: Refusal.
    """
    venue = request.call.venue
    content = await queries.account_content(request, queries.own_account(request))
    period = Period(venue.reader.day_seq, venue.reset_ns(), content.history.last_bust_seq)
    created_ns, day_trades = await content.facts.read(venue.past_days, account, seq, period)
    fields: JsonObject = {
        "created_at": None if created_ns is None else in_microseconds(write_time(created_ns)),
        "daytrade_count": day_trades,
    }
    return fields, content.facts.lacks_day_trades and venue.past_days.exists


async def _describe_settings(request: DialectRequest) -> object:
    account, _ = await holdings.account_view(request)
    instruments = request.call.venue.names.instruments.values()
    body: JsonObject = {
        "no_shorting": not _may_sell_short(account),
        "fractional_trading": any(one.quantity_scale for one in instruments),
        "max_margin_multiplier": str(
            stock_drill.multiplier(request.call.venue, account.account_id)
        ),
        **WORDS.same["configurations"],
    }
    return _offered_fields(request, body)


ACCOUNT: Final = {
    "GET /v2/account": Operation(_describe_account),
    "GET /v2/account/configurations": Operation(_describe_settings),
}
