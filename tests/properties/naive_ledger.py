"""A ledger that books a day from its beginning, as docs/accounts.md and docs/rules describe.

It has no busts. A test leaves out the busted trades, and books everything else without any check.
"""

from collections import Counter, defaultdict
from dataclasses import dataclass
from fractions import Fraction


@dataclass
class Holding:
    qty: int = 0
    cost: int = 0

    def book(self, shares, value):
        """Add shares for a value with the same sign. Returns the profit of those that close."""
        profit = 0
        if shares * self.qty < 0:
            closed = min(abs(shares), abs(self.qty))
            cost = int(Fraction(self.cost * closed, abs(self.qty)))
            paid = int(Fraction(value * closed, abs(shares)))
            profit = -cost - paid
        self.qty += shares
        self.cost += value + profit
        return profit

    def remove(self, shares):
        """Remove shares with their average cost, which is 0 for those that are not there."""
        cost = self.cost * min(shares, self.qty) // self.qty if self.qty > 0 else 0
        self.qty -= shares
        self.cost -= cost
        return cost


class NaiveLedger:
    """Instrument N is traded in currency N. Most keys are an account and such a number."""

    def __init__(self, reference_prices):
        self.reference_prices, self.last_prices = reference_prices, Counter()
        self.holdings, self.from_close = defaultdict(Holding), defaultdict(Holding)
        self.cash, self.profit = Counter(), Counter()
        self.usage = {}  # Only accounts that have a limit are counted.
        self.measured = set()

    def trade(self, instrument, price, fills, fee_account):
        for account, shares, fee in fills:
            key = account, instrument
            self.cash[key] -= shares * price + fee
            self.cash[fee_account, instrument] += fee
            profit = self.holdings[key].book(shares, shares * price)
            self.profit[key] += profit
            if account in self.measured:
                profit = self.from_close[key].book(shares, shares * price)
            if account in self.usage:
                self.usage[account]["loss", instrument] += fee - profit
                self.usage[account]["value", instrument] += abs(shares) * price
                self.usage[account]["fills"] += 1
        self.last_prices[instrument] = price

    def move(self, instrument, sender, recipient, shares, cost):
        if sender:
            cost = self.holdings[sender, instrument].remove(shares)
            self._value_at_market(sender, instrument)
        if recipient:
            self.profit[recipient, instrument] += self.holdings[recipient, instrument].book(
                shares, cost
            )
            self._value_at_market(recipient, instrument)

    def set_last_price(self, instrument, price):
        self.last_prices[instrument] = price

    def set_limit(self, account, has_limit):
        if has_limit:
            self.usage.setdefault(account, Counter())
        else:
            self.usage.pop(account, None)

    def set_from_close(self, account, is_on):
        if not is_on:
            self.measured.discard(account)
        elif account not in self.measured:
            self.measured.add(account)
            for instrument in self.reference_prices:
                self.from_close[account, instrument] = Holding()
                self._value_at_market(account, instrument)

    def _value_at_market(self, account, instrument):
        real, day = self.holdings[account, instrument], self.from_close[account, instrument]
        price = self.last_prices[instrument] or self.reference_prices[instrument]
        day.book(real.qty - day.qty, (real.qty - day.qty) * price)
        if not price:
            day.cost = real.cost
