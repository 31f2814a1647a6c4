"""A venue with the production configuration, whose members trade with each other.

A production account has fees, self-trade prevention, short collateral, and limits on its order
rate, exposure, open orders and daily loss. Its instruments have price bands. No order of a plan
reaches a limit.
"""

import random
from typing import Final

from oms.config import VenueConfig
from oms.local import LocalVenue, venue_config
from perf.flows.catalog import TRADING_PERCENT, Kind
from perf.flows.plan import DEPTH_TICKS, REPLACED_SHARE, TICK, Action, Order, Request

MEMBERS: Final = [f"M{number}" for number in range(16)]
SYMBOLS: Final = [f"S{number}" for number in range(50)]
MEMBER_WINDOW: Final = 100  # The number of unanswered requests of a member at saturation.
_MIDDLE_PRICE: Final = 100_0000
_RESTING_MAX: Final = 50


def bare_config() -> VenueConfig:
    return _config(account_rules={}, fees=[])


def production_config() -> VenueConfig:
    """Return the configuration, which `set_production_limits` completes in the running venue."""
    rules = {
        "fee_schedule": 1,
        "self_trade": "newest",
        "short_collateral": True,
        "max_day_loss": "1000000000",
    }
    return _config(account_rules=rules, fees=[{"to": "FEES", "maker": "0.1", "taker": "0.3"}])


def _config(*, account_rules: dict[str, object], fees: list[dict[str, str]]) -> VenueConfig:
    instrument = {"reference_price": "100.00", "price_collar_bps": 1_000}
    funds = {"participant": "M", "cash": "10000000000", "all_shares": 10_000_000}
    user = {"participant": "M", "password": "secret123"}
    accounts = [{"firm": name, **funds, **account_rules} for name in MEMBERS]
    return venue_config(
        {
            "participants": ["M"],
            "fees": fees,
            "instruments": [{"symbol": symbol, **instrument} for symbol in SYMBOLS],
            "accounts": [*accounts, {"firm": "FEES", "participant": "VENUE"}],
            "users": [{"name": name, "accounts": [name], **user} for name in MEMBERS],
        }
    )


def set_production_limits(venue: LocalVenue, *, max_open_orders: int = 10_000) -> None:
    for name in MEMBERS:
        venue.administrator.set_risk(
            account=name,
            max_open_orders=max_open_orders,
            max_exposure="5000000000",
            order_rate=1_000_000,
            rate_window_ms=1_000,
        )
    for symbol in SYMBOLS:
        venue.administrator.set_bands(symbol, static=1_000, dynamic=500, seconds=60)


def plans_of(orders: int) -> list[list[Request]]:
    """Return the plans of all members, which together have about this many new orders."""
    return [plan_member(member, max(1, orders // len(MEMBERS))) for member in range(len(MEMBERS))]


def plan_member(member: int, orders: int) -> list[Request]:
    """Return a member's requests. The books are empty after the plans of all members.

    Two neighbors draw the same trades. A member always takes the same side of an instrument at the
    middle price, so that self-trade prevention cancels nothing.
    """
    draw, shared = random.Random(member), random.Random(f"pair {member // 2}")
    requests: list[Request] = []
    resting: list[int] = []

    def rest(action: Action, symbol: bytes, *, is_buy: bool, earlier: int = 0) -> None:
        price = _MIDDLE_PRICE + draw.randint(1, DEPTH_TICKS) * (-TICK if is_buy else TICK)
        order = Order(Kind.PLAIN, symbol, is_buy, draw.randint(2, 20) * 100, price)
        resting.append(len(requests))
        requests.append(Request(action, order, earlier))

    for _ in range(orders):
        if shared.randrange(100) < TRADING_PERCENT:
            number = shared.randrange(len(SYMBOLS))
            is_buy = (number + member) % 2 == 0
            order = Order(Kind.TRADING, SYMBOLS[number].encode(), is_buy, 100, _MIDDLE_PRICE)
            requests.append(Request(Action.NEW, order))
            continue
        rest(Action.NEW, draw.choice(SYMBOLS).encode(), is_buy=draw.random() < 0.5)
        if draw.random() < REPLACED_SHARE:
            earlier = resting.pop(draw.randrange(len(resting)))
            old = requests[earlier].order
            rest(Action.REPLACE, old.symbol, is_buy=old.is_buy, earlier=earlier)
        if len(resting) > _RESTING_MAX:
            earlier = resting.pop(draw.randrange(len(resting)))
            requests.append(Request(Action.CANCEL, requests[earlier].order, earlier))
    return requests + [Request(Action.CANCEL, requests[at].order, at) for at in resting]


def report_count(requests: list[Request]) -> int:
    """Return the number of order events of a member's plan."""
    return len(requests) + sum(one.order.kind is Kind.TRADING for one in requests)
