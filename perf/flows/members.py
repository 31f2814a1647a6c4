"""A venue with the production configuration, whose members trade with each other.

A production account has fees, self-trade prevention, short collateral, and limits on its order
rate, exposure, open orders and daily loss. Its instruments have price bands. No order of a plan
reaches a limit.
"""

import random
from typing import Final, NamedTuple, Self

from oms.config import VenueConfig
from oms.local import LocalVenue, venue_config
from perf.flows.catalog import TRADING_PERCENT, Kind
from perf.flows.plan import DEPTH_TICKS, REPLACED_SHARE, TICK, Action, Order, Request

MEMBERS: Final = [f"M{number}" for number in range(16)]
SYMBOLS: Final = [f"S{number}" for number in range(50)]
MEMBER_WINDOW: Final = 100  # The number of unanswered requests of a member at saturation.
OPEN_ORDERS: Final = 80_000  # The production benchmark keeps this many orders open.
FEW_OPEN_ORDERS: Final = 800
_MIDDLE_PRICE: Final = 100_0000

type Plans = list[list[Request]]  # Each member has one.


class Book(NamedTuple):
    """Plans for the same sessions, to be sent in this order without any other request."""

    opening: Plans  # These enter the open orders.
    rounds: list[Plans]  # These keep the number of open orders, and cancel orders of any age.
    closing: Plans  # These cancel the open orders.

    def joined(self) -> Plans:
        """Return each member's requests of all parts, for counting their responses."""
        parts = zip(self.opening, *self.rounds, self.closing, strict=True)
        return [[request for plan in plans for request in plan] for plans in parts]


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


def plans_of(orders: int, *, seed: int = 0) -> Plans:
    """Return plans with about this many new orders, which begin and end with empty books."""
    planners = _planners(FEW_OPEN_ORDERS, seed=seed)
    for planner in planners:
        planner.trade(orders)
        planner.cancel_all()
    return [planner.take() for planner in planners]


def book_of(*orders: int, open_orders: int = OPEN_ORDERS, seed: int = 0) -> Book:
    """Return a book with a round for each number of new orders."""
    planners = _planners(open_orders, seed=seed)
    opening = [planner.fill().take() for planner in planners]
    rounds = [[planner.trade(count).take() for planner in planners] for count in orders]
    return Book(opening, rounds, [planner.cancel_all().take() for planner in planners])


def _planners(open_orders: int, *, seed: int) -> list[_Planner]:
    return [_Planner(member, open_orders // len(MEMBERS), seed) for member in range(len(MEMBERS))]


class _Planner:
    """Draws a member's requests. An order of an earlier plan has a negative index.

    Two neighbors draw the same trades. A member always takes the same side of an instrument at the
    middle price, so that self-trade prevention cancels nothing.
    """

    def __init__(self, member: int, resting_max: int, seed: int) -> None:
        self._member, self._resting_max = member, resting_max
        self._draw = random.Random(f"{seed} member {member}")
        self._shared = random.Random(f"{seed} pair {member // 2}")
        self._requests: list[Request] = []
        self._resting: list[tuple[int, Order]] = []  # Each has the index of its last request.

    def fill(self) -> Self:
        for _ in range(self._resting_max):
            self._enter_resting()
        return self

    def trade(self, orders: int) -> Self:
        """Draw this member's share of so many new orders."""
        for _ in range(max(1, orders // len(MEMBERS))):
            if self._shared.randrange(100) < TRADING_PERCENT:
                self._enter_trading()
                continue
            self._enter_resting()
            if self._draw.random() < REPLACED_SHARE:
                earlier, old = self._pick_resting()
                self._rest(Action.REPLACE, old.symbol, is_buy=old.is_buy, earlier=earlier)
            if len(self._resting) > self._resting_max:
                earlier, old = self._pick_resting()
                self._requests.append(Request(Action.CANCEL, old, earlier))
        return self

    def cancel_all(self) -> Self:
        self._requests += [Request(Action.CANCEL, old, earlier) for earlier, old in self._resting]
        self._resting = []
        return self

    def take(self) -> list[Request]:
        """Return the requests since the previous call."""
        requests, self._requests = self._requests, []
        self._resting = [(earlier - len(requests), old) for earlier, old in self._resting]
        return requests

    def _enter_trading(self) -> None:
        number = self._shared.randrange(len(SYMBOLS))
        is_buy = (number + self._member) % 2 == 0
        order = Order(Kind.TRADING, SYMBOLS[number].encode(), is_buy, 100, _MIDDLE_PRICE)
        self._requests.append(Request(Action.NEW, order))

    def _enter_resting(self) -> None:
        symbol = self._draw.choice(SYMBOLS).encode()
        self._rest(Action.NEW, symbol, is_buy=self._draw.random() < 0.5)

    def _rest(self, action: Action, symbol: bytes, *, is_buy: bool, earlier: int = 0) -> None:
        price = _MIDDLE_PRICE + self._draw.randint(1, DEPTH_TICKS) * (-TICK if is_buy else TICK)
        order = Order(Kind.PLAIN, symbol, is_buy, self._draw.randint(2, 20) * 100, price)
        self._resting.append((len(self._requests), order))
        self._requests.append(Request(action, order, earlier))

    def _pick_resting(self) -> tuple[int, Order]:
        return self._resting.pop(self._draw.randrange(len(self._resting)))


def report_count(requests: list[Request]) -> int:
    """Return the number of order events of a member's plan."""
    return len(requests) + sum(one.order.kind is Kind.TRADING for one in requests)
