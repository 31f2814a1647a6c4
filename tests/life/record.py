"""The record that a life's clients keep: a naive order book and ledger, after docs/rules.

It imports nothing from the venue, and takes only order IDs from its responses.
"""

from dataclasses import dataclass, field
from decimal import ROUND_DOWN, ROUND_UP, Decimal
from typing import NamedTuple

ACCOUNTS = ("ANNA", "BERT", "CLEO")  # Each has a user of the same name.
PRICES = {"ALDER": Decimal(900), "BIRCH": Decimal(600), "CEDAR": Decimal(300)}
CASH = Decimal(50_000_000)
SHARES = 100_000
TICK = Decimal("0.01")
MONEY_UNIT = Decimal("0.0001")


@dataclass
class Order:
    name: str
    date: str
    account: str
    symbol: str
    side: str
    price: Decimal
    open: int
    time_in_force: str
    order_id: str = ""
    filled: int = 0
    canceled: int = 0
    later_days: list = field(default_factory=list)  # The days at whose start it was open.

    def cancel(self):
        self.canceled += self.open
        self.open = 0


class Trade(NamedTuple):
    date: str
    symbol: str
    price: Decimal
    quantity: int
    buy: Order
    sell: Order


class Payment(NamedTuple):
    date: str
    account: str
    what: str
    symbol: str
    amount: Decimal


@dataclass
class Record:
    days: list
    orders: list = field(default_factory=list)
    book: list = field(default_factory=list)  # Orders of one price are in time priority.
    trades: list = field(default_factory=list)
    payments: list = field(default_factory=list)
    prices: dict = field(default_factory=PRICES.copy)  # A delisted instrument has none.
    cash: dict = field(default_factory=lambda: dict.fromkeys(ACCOUNTS, CASH))
    shares: dict = field(
        default_factory=lambda: {account: dict.fromkeys(PRICES, SHARES) for account in ACCOUNTS}
    )
    closings: dict = field(default_factory=dict)  # The holdings at the end of each past day.
    # The last prices of today's listed instruments, and those at the end of each past day.
    last_prices: dict = field(default_factory=PRICES.copy)
    closes: dict = field(default_factory=dict)
    expired: set = field(default_factory=set)  # The days that nodes were allowed to delete.

    def open_orders(self):
        """Return the open orders. Those of one side and symbol are in order of priority."""
        found = [order for order in self.book if order.open]
        return sorted(found, key=lambda one: -one.price if one.side == "BUY" else one.price)

    def crossed_by(self, order):
        return [
            other
            for other in self.open_orders()
            if other.symbol == order.symbol
            and other.side != order.side
            and (other.price <= order.price if order.side == "BUY" else other.price >= order.price)
        ]

    def enter(self, order):
        for other in self.crossed_by(order):
            if quantity := min(order.open, other.open):
                sides = (order, other) if order.side == "BUY" else (other, order)
                self._settle(Trade(order.date, order.symbol, other.price, quantity, *sides))
        if order.time_in_force == "IOC":
            order.cancel()
        self.orders.append(order)
        self.book.append(order)

    def _settle(self, trade):
        self.trades.append(trade)
        self.last_prices[trade.symbol] = trade.price
        for order, bought in ((trade.buy, trade.quantity), (trade.sell, -trade.quantity)):
            order.open -= trade.quantity
            order.filled += trade.quantity
            self.cash[order.account] -= bought * trade.price
            self.shares[order.account][trade.symbol] += bought

    def holdings(self):
        return {account: (self.cash[account], dict(self.shares[account])) for account in ACCOUNTS}

    def start_day(self, date):
        for order in self.book:
            if order.time_in_force == "DAY":
                order.cancel()
            elif order.open:
                order.later_days.append(date)
        self.closings[self.days[-1]] = self.holdings()
        self.closes[self.days[-1]] = self.last_prices
        self.last_prices = {symbol: self.last_prices[symbol] for symbol in self.prices}
        self.days.append(date)

    def split(self, symbol, ratio):
        self.prices[symbol] = (self.prices[symbol] / ratio).quantize(TICK)
        last_price = self.last_prices[symbol] / ratio
        self.last_prices[symbol] = last_price.quantize(MONEY_UNIT, ROUND_DOWN)
        for shares in self.shares.values():
            shares[symbol] *= ratio
        self.book = self.open_orders()  # If two levels merge, the better one goes first.
        for order in self.book:
            if order.symbol == symbol and order.filled:
                order.cancel()
            elif order.symbol == symbol:
                rounding = ROUND_DOWN if order.side == "BUY" else ROUND_UP
                order.price = (order.price / ratio).quantize(TICK, rounding)
                order.open *= ratio

    def pay_dividend(self, symbol, amount):
        self._pay("DIVIDEND", symbol, amount)
        self.prices[symbol] = (self.prices[symbol] - amount).quantize(TICK)
        self.last_prices[symbol] -= amount.quantize(MONEY_UNIT, ROUND_UP)
        for order in self.open_orders():
            if (order.symbol, order.side) == (symbol, "BUY"):
                order.price = (order.price - amount).quantize(TICK, ROUND_DOWN)

    def delist(self, symbol, price):
        self._pay("DELISTING", symbol, price)
        del self.prices[symbol]
        for shares in self.shares.values():
            del shares[symbol]
        for order in self.open_orders():
            if order.symbol == symbol:
                order.cancel()

    def _pay(self, what, symbol, per_share):
        for account, shares in self.shares.items():
            amount = (shares[symbol] * per_share).quantize(MONEY_UNIT, ROUND_DOWN)
            self.cash[account] += amount
            self.payments.append(Payment(self.days[-1], account, what, symbol, amount))
