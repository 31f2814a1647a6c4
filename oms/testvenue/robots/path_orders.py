"""The orders with which one simulated trader quotes and trades the prices of a path.

Called by `follower.py`. All orders go through one session, so the venue applies them in the order
in which they are sent. The methods that wait are generators, which yield until responses arrive.
"""

from collections.abc import Generator, Iterable
from typing import Final

from oms.client.orders import Order, OrderState
from oms.client.prices import PriceUnits
from oms.client.reject_codes import RejectCode, reject_names
from oms.client.terms import NO_TERMS, Terms
from oms.messages.enums import Side
from oms.messages.views import AccountView
from oms.testvenue.price_paths.prices import PriceRules
from oms.testvenue.price_paths.results import PathCause, PathRejected, rejected
from oms.testvenue.robots.robot import Robot

QUOTE_QTYS: Final = (1_000, 3_000, 9_000)  # There is one for each of `plan.QUOTE_LEVELS`.
TRADE_QTY: Final = 100
_GROWTH: Final = 8  # Each further attempt to reach a price is this many times larger.
_ATTEMPTS_MAX: Final = 100
_FUNDS_PARTS: Final = 16  # One order may use this part of the trader's cash or shares.
_HIDDEN: Final = Terms(is_hidden=True)
_CAUSES: Final[dict[int, PathCause]] = {
    RejectCode.MARKET_CLOSED: PathCause.MARKET_CLOSED,
    RejectCode.HALTED: PathCause.HALTED,
    RejectCode.ENTRY_OFF: PathCause.HALTED,
    RejectCode.RESTRICTED: PathCause.HALTED,
    RejectCode.BAD_ORDER_TYPE: PathCause.AUCTION,
    RejectCode.PRICE_COLLAR: PathCause.PRICE_COLLAR,
    RejectCode.BAD_PRICE: PathCause.PRICE_RANGE,
}

# A generator of this type yields the time at which it wants to continue, or RESPONSE.
Waits = Generator[int]
RESPONSE: Final = 0


class PathOrders:
    """The quotes and trades of one path."""

    def __init__(self, trader: Robot, rules: PriceRules, qty_max: int) -> None:
        self._trader = trader
        self._rules = rules
        self._qty_max = qty_max
        self._quotes: dict[Side, list[tuple[int, Order]]] = {Side.BUY: [], Side.SELL: []}
        self._unsettled: list[Order] = []  # These orders are open, or have not been checked yet.
        self._last_attempt: Order | None = None
        self._has_traded = False

    @property
    def traded_price(self) -> int:
        """The price of the latest attempt to trade if that has succeeded, and otherwise 0."""
        order = self._last_attempt
        return int(order.price) if order and order.price in order._fill_prices.values() else 0

    @property
    def is_repriced(self) -> bool:
        """Whether the venue has changed the price of a quote, as a split or a dividend does."""
        quotes = (quote for side in self._quotes.values() for quote in side)
        return any(order.price != price for price, order in quotes)

    def owns(self, order: Order) -> bool:
        return order in self._unsettled

    def trade_at(self, price: int, *, is_rising: bool) -> Waits:
        """Trade at exactly this price, and move the quotes around it. Raises: PathRejected.

        Both sides are quoted around the price first, because the trade triggers stop orders on one
        side and if-touched orders on the other. An order then rests at the price, and a
        fill-or-kill order takes it. Unlike an immediate-or-cancel order, that order starts no
        auction if a price band stops it.
        """
        resting_side, taking_side = (Side.SELL, Side.BUY) if is_rising else (Side.BUY, Side.SELL)
        self.quote(resting_side, price)
        qty = TRADE_QTY * self._trader.size_factor
        for _ in range(_ATTEMPTS_MAX):
            self._advance(taking_side, price)
            resting = self._last_attempt = self._enter(resting_side, qty, price, "DAY")
            taking = self._enter(taking_side, qty, price, "FOK")
            while taking.is_open:
                yield RESPONSE
            self.check_responses()
            if resting.is_open and not resting.cum_qty and not taking.cum_qty:
                raise self._untradable(price)
            self._trader.client.cancel(resting)
            if self.traded_price:
                self._has_traded = True
                self.quote(taking_side, price)
                return
            qty = min(qty * _GROWTH, self._qty_max)
        raise rejected(
            PathCause.TRADER_LIMIT,
            f"other users' orders before the price {self._rules.to_decimal(price)} are larger than"
            f" {_ATTEMPTS_MAX} orders of {self._trader.name}",
        )

    def _advance(self, side: Side, price: int) -> None:
        """Move the quotes that are behind a new price up to it, past the orders of other users.

        One large hidden order trades with those orders, which could use up the quotes. Its
        remainder rests until the quotes are in place, and fills whatever these trades trigger.
        """
        best = self._rules.next_price(price, -1 if side is Side.BUY else 1)
        clearing = self._enter(side, self._qty_max, best, "DAY", _HIDDEN)
        self.quote(side, price)
        self._cancel([clearing])

    def quote(self, side: Side, price: int) -> None:
        """Quote one side next to a price. The best price changes once, and the side stays full."""
        prices = []
        for _ in QUOTE_QTYS:
            price = self._rules.next_price(price, -1 if side is Side.BUY else 1)
            prices.append(price)
        earlier = self._quotes[side]
        if [at for at, order in earlier if order.is_open and not order.cum_qty] != prices:
            self._quotes[side] = [
                (at, self._enter(side, qty * self._trader.size_factor, at, "DAY"))
                for at, qty in zip(prices, QUOTE_QTYS, strict=True)
            ]
            self._cancel(order for _, order in reversed(earlier))

    def withdraw(self, side: Side) -> None:
        self._cancel(order for _, order in reversed(self._quotes[side]))
        self._quotes[side] = []

    def withdraw_all(self) -> None:
        self._cancel(self._unsettled)

    def settle(self) -> Waits:
        """Wait until the current quotes are the only open orders. Raises: PathRejected."""
        quotes = [order for side in self._quotes.values() for _, order in side]
        while any(
            order.state is OrderState.PENDING or (order.is_open and order not in quotes)
            for order in self._unsettled
        ):
            yield RESPONSE
        self.check_responses()

    def check_responses(self) -> None:
        """Raises: PathRejected if the venue has rejected an order."""
        for order in self._unsettled:
            if order.state is OrderState.REJECTED:
                raise rejected(
                    _CAUSES.get(order.reject_reason, PathCause.TRADER_LIMIT),
                    f"the venue rejected an order of {self._trader.name} to"
                    f" {order.side.name.lower()} at {self._rules.to_decimal(order.price)}:"
                    f" {reject_names(order.reject_reason)}",
                )
        self._unsettled = [order for order in self._unsettled if order.is_open]

    def _untradable(self, price: int) -> PathRejected:
        """The venue gives no reason for a killed order. Self-trade prevention shows at once."""
        at, symbol = self._rules.to_decimal(price), self._rules.symbol
        if self._has_traded:
            return rejected(PathCause.PRICE_BAND, f"{at} is outside a price band of {symbol}")
        return rejected(
            PathCause.TRADER_LIMIT,
            f"{self._trader.name} cannot trade with itself at {at}: its account has self-trade"
            f" prevention, or the last price of {symbol} is outside a price band",
        )

    def _enter(self, side: Side, qty: int, price: int, tif: str, terms: Terms = NO_TERMS) -> Order:
        qty = min(qty + -qty % self._rules.view.lot_size, self._qty_max)
        order = self._trader.enter(
            self._rules.symbol, side, qty, PriceUnits(price), tif, terms=terms
        )
        self._unsettled.append(order)
        return order

    def _cancel(self, orders: Iterable[Order]) -> None:
        for order in orders:
            self._trader.client.cancel(order)


def largest_order_qty(account: AccountView, rules: PriceRules, highest_price: int) -> int:
    """Return the largest quantity that the trader can use at each price. Raises: PathRejected."""
    view = rules.view
    price = highest_price + len(QUOTE_QTYS) * rules.tick_at(highest_price)
    cash = sum(
        balance.buying_power
        for balance in account.balances
        if balance.currency_id == view.currency_id
    )
    shares = sum(
        position.qty
        for position in account.positions
        if position.instrument_id == view.instrument_id
    )
    limits = {
        "maximum order quantity": view.in_shares(account.max_order_qty),
        "maximum order value": account.max_order_value // price,
        "cash": cash // price // _FUNDS_PARTS,
        "position": (shares + view.in_shares(account.short_limit)) // _FUNDS_PARTS,
        "position limit": (view.in_shares(account.long_limit) - shares) // _FUNDS_PARTS,
    }
    name, qty = min(limits.items(), key=lambda limit: limit[1])
    if qty < view.lot_size:
        raise rejected(
            PathCause.TRADER_LIMIT,
            f"the simulated trader's {name} is too small to quote {rules.symbol} at"
            f" {rules.to_decimal(highest_price)}",
        )
    return qty - qty % view.lot_size
