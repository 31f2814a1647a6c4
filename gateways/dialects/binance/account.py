"""Binance's endpoints for an account's balances, commission rates and trades.

The table in `dialect.py` includes `ACCOUNT`.
"""

from decimal import Decimal
from functools import lru_cache
from typing import Final, NamedTuple

from oms.gateways.api.calls import JsonObject
from oms.gateways.api.names import Names
from oms.gateways.api.schema import contract as c
from oms.gateways.api.steps import in_steps
from oms.gateways.api.stored.balance_changes import Reading
from oms.gateways.dialects import fees, incomplete, queries
from oms.gateways.dialects.binance import paging, reports
from oms.gateways.dialects.binance.amounts import ZERO, write_amount
from oms.gateways.dialects.binance.market import assets, refuse_combination
from oms.gateways.dialects.queries import ms, plain
from oms.gateways.dialects.table import DialectRequest, Operation, number
from oms.messages.enums import Entitlement
from oms.messages.views import AccountView
from oms.messages.words import NS_PER_MS

_BASIS_POINTS: Final = 10_000
_NO_RATES: Final = {"maker": ZERO, "taker": ZERO}
_NO_SIDE_RATES: Final = {"buyer": ZERO, "seller": ZERO}  # Fees do not depend on the side.
_NO_DISCOUNT: Final = {
    "enabledForAccount": False,
    "enabledForSymbol": False,
    "discountAsset": "BNB",
    "discount": ZERO,
}


class Balance(NamedTuple):
    """An account's holding of one asset."""

    free: Decimal = Decimal()
    locked: Decimal = Decimal()


class _Listed(NamedTuple):
    """The assets of all symbols."""

    quotes: frozenset[str]
    zero_balances: dict[str, Balance]  # The keys are the base assets.


def flag(request: DialectRequest, name: str) -> bool:
    """A boolean parameter, which is false by default. Raises: Refusal."""
    lowered = request._replace(parameters={name: request.parameters.get(name, "false").lower()})
    return lowered.word(name, {"true": True, "false": False})


# ---- balances


def balances(names: Names, account: c.Account) -> dict[str, Balance]:
    """The balances by asset, including those that are zero."""
    own = _own_balances(names, account)
    return own | _listed(names).zero_balances | own  # The account's own assets come first.


def _own_balances(names: Names, account: c.Account) -> dict[str, Balance]:
    """The balances of the account's currencies and positions.

    Cash is listed once. It is called USDT if any pair is quoted in that, and otherwise USD. An
    asset that is traded in several pairs has the sum of their positions.
    """
    quotes = _listed(names).quotes
    found: dict[str, Balance] = {}

    def add(asset: str, total: Decimal, locked: Decimal) -> None:
        before = found.get(asset, Balance())
        found[asset] = Balance(before.free + total - locked, before.locked + locked)

    for cash in account.balances:
        code = cash.currency or queries.CURRENCY
        reserved = Decimal(cash.hold) + Decimal(cash.collateral)
        add(f"{code}T" if f"{code}T" in quotes else code, Decimal(cash.cash), reserved)
    for position in account.positions:
        base, _ = assets(names, position.symbol)
        add(base, Decimal(position.qty), Decimal(position.open_sell_qty))
    return found


def _nonzero_balances(names: Names, account: c.Account) -> dict[str, Balance]:
    return {asset: one for asset, one in _own_balances(names, account).items() if any(one)}


@lru_cache(maxsize=1)
def _listed(names: Names) -> _Listed:
    """A `Names` never changes, so the result is valid until the directory changes."""
    pairs = [assets(names, symbol) for symbol in names.symbols]
    zero_balances = dict.fromkeys((base for base, _ in pairs), Balance())
    return _Listed(frozenset(quote for _, quote in pairs), zero_balances)


async def update_time(request: DialectRequest, account: c.Account) -> int:
    """A time after which these balances have not changed. Raises: Refusal."""
    venue, seq = request.call.venue, int(account.seq)
    await venue.wait_for_seq(seq)
    reading = Reading(seq, venue.reader.time_ns or venue.requests.log_ns(), venue.start_seq)
    content = await queries.account_content(request, account.account)
    changes, commands = content.history.balance_changes, venue.recent_directory.commands
    account_id = content.states.account_id
    changed_ns = await changes.changed_ns(venue.past_days, account_id, commands, reading)
    return changed_ns // NS_PER_MS


async def _account(request: DialectRequest) -> object:
    omits_zero, asker = flag(request, "omitZeroBalances"), request.call.asker
    view, account = await fees.read_account(request)
    rates = await _rates(request, view, account.seq)
    is_stopped = await queries.is_entry_stopped(request, view)
    listing = _nonzero_balances if omits_zero else balances
    return {
        "makerCommission": round(Decimal(rates["maker"]) * _BASIS_POINTS),
        "takerCommission": round(Decimal(rates["taker"]) * _BASIS_POINTS),
        "buyerCommission": 0,
        "sellerCommission": 0,
        "commissionRates": rates | _NO_SIDE_RATES,
        "canTrade": not is_stopped and asker.may(view.account_id, Entitlement.ENTER),
        "canWithdraw": False,
        "canDeposit": False,
        "brokered": False,
        "requireSelfTradePrevention": False,
        "preventSor": False,
        "updateTime": await update_time(request, account),
        "accountType": "SPOT",
        "balances": [
            {
                "asset": asset,
                "free": write_amount(balance.free),
                "locked": write_amount(balance.locked),
            }
            for asset, balance in listing(request.call.venue.names, account).items()
        ],
        "permissions": ["SPOT"],
        "uid": asker.user.user_id,
    }


# ---- commission rates


async def _rates(request: DialectRequest, view: AccountView, seq: str) -> dict[str, str]:
    """The account's rates for makers and takers, as fractions of a fill's value."""
    rates = await fees.read_rates(request, view, seq)
    return {"maker": write_amount(rates.maker), "taker": write_amount(rates.taker)}


async def _own_rates(request: DialectRequest) -> dict[str, str]:
    view, account = await fees.read_account(request)
    return await _rates(request, view, account.seq)


async def order_commission(request: DialectRequest) -> JsonObject:
    """The response to a test order with `computeCommissionRates`. Raises: Refusal."""
    return {
        "standardCommissionForOrder": await _own_rates(request),
        "specialCommissionForOrder": _NO_RATES,
        "taxCommissionForOrder": _NO_RATES,
        "discount": _NO_DISCOUNT,
    }


async def _commission(request: DialectRequest) -> object:
    return {
        "symbol": request.parameters["symbol"],
        "standardCommission": await _own_rates(request) | _NO_SIDE_RATES,
        "specialCommission": _NO_RATES | _NO_SIDE_RATES,
        "taxCommission": _NO_RATES | _NO_SIDE_RATES,
        "discount": _NO_DISCOUNT,
    }


async def _trade_fees(request: DialectRequest) -> object:
    rates, wanted = await _own_rates(request), request.parameters.get("symbol")
    rates = {role: plain(Decimal(rate)) for role, rate in rates.items()}  # Binance pads none here.
    return [
        {"symbol": symbol, "makerCommission": rates["maker"], "takerCommission": rates["taker"]}
        for symbol in ([wanted] if wanted else request.call.venue.names.symbols)
    ]


# ---- trades


async def _trades(request: DialectRequest) -> object:
    parameters = request.parameters
    for name in ("orderId", "fromId"):
        refuse_combination(request, name, *paging.PERIOD)
    order_id = str(number(parameters, "orderId")) if "orderId" in parameters else None
    rows = [
        (ms(fill.time), int(fill.match_id), fill)
        async for fill in queries.executions(request)
        if order_id in {None, fill.order_id} and not fill.is_busted
    ]
    states = await queries.own_states(request)
    trades = []
    async for fill in in_steps(paging.select(request, rows, "fromId")):
        order = states.by_id.get(int(fill.order_id))  # A replace over OUCH changes the ID.
        link_id = str(order.link_id) if order is not None and order.link_id else None
        trades.append(reports.trade_json(request, fill, link_id))
    since_ns = paging.start_ns(request, rows, "fromId")
    if order_id and (order := states.by_id.get(int(order_id))) and order.first_seq:
        since_ns = max(since_ns, order.created_ns)
    cutoff = states.fills_cutoff()
    return incomplete.account_list(request, trades, "executions", cutoff, since_ns=since_ns)


ACCOUNT: Final = {
    "GET /api/v3/account": Operation(_account, takes="omitZeroBalances"),
    "GET /api/v3/account/commission": Operation(_commission, "symbol"),
    "GET /sapi/v1/asset/tradeFee": Operation(_trade_fees, takes="symbol"),
    "GET /api/v3/myTrades": Operation(_trades, "symbol", "orderId startTime endTime fromId limit"),
}
