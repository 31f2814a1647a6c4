"""A paper venue's simulated traders fill every market order near the quote.

Called by `oms/local/companions/robots.py`. Besides the work of any crowd, these traders keep the
quotes of `large_quotes.py` in each stock, and follow stock splits.
"""

import contextlib
from collections.abc import Callable, Collection, Sequence
from fractions import Fraction
from itertools import cycle
from math import ceil

from oms.client.errors import SessionClosed
from oms.client.orders import Order
from oms.datadir.paper_mark import QUANTITY_SCALE
from oms.messages.enums import Side
from oms.messages.views import AccountView, Directory, InstrumentView
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.large_quotes import LargeQuotes
from oms.testvenue.robots.market import Quoted


class PaperCrowd(Crowd):
    """A crowd whose `begin` must be called after the login, in place of `go_on`."""

    _large: dict[str, LargeQuotes]
    _split_ratios: dict[str, Fraction]

    def begin(
        self,
        directory: Directory,
        moved: Collection[str],
        read_account: Callable[[int], AccountView],
    ) -> None:
        """Continue from the venue's prices, and send the first trades and the large quotes."""
        self.go_on(directory.instruments, moved)
        for robot in self.robots:
            robot.size_factor = 10**QUANTITY_SCALE
            robot.on_resting_fill = self._follow_fill
        owners = self.robots[1:]  # The first maker needs its funds for price paths.
        accounts = [read_account(one.account_id(directory)) for one in owners]
        stocks = self._with_views(directory.instruments)
        stock_count = ceil(len(stocks) / len(owners))
        self._large, self._split_ratios = {}, {}
        for number, (quoted, view) in enumerate(stocks):
            owner, account = owners[number % len(owners)], accounts[number % len(owners)]
            self._large[quoted.symbol] = LargeQuotes(owner, quoted, account, stock_count)
            ratio = self._split_ratios[quoted.symbol] = Fraction(view.new_shares, view.old_shares)
            if ratio != 1:
                quoted.follow_split(view, view.last_price or view.reference_price)
            self._large[quoted.symbol].turn(view)
        self._trade_once(directory.instruments)

    def _trade_once(self, instruments: Sequence[InstrumentView]) -> None:
        """Give each instrument a first trade, because a bot may ask for the latest one at once."""
        untraded = [one for one, view in self._with_views(instruments) if not view.last_price]
        for quoted, taker in zip(untraded, cycle(self.takers)):
            with contextlib.suppress(SessionClosed):  # The day is over.
                taker.enter(quoted.symbol, Side.BUY, taker.size_factor, quoted.at(0), "DAY")
                taker.enter(quoted.symbol, Side.SELL, taker.size_factor, quoted.at(0), "IOC")

    def _observe_instrument(self, quoted: Quoted, view: InstrumentView) -> None:
        ratio = Fraction(view.new_shares, view.old_shares)
        earlier, self._split_ratios[quoted.symbol] = self._split_ratios[quoted.symbol], ratio
        is_restored = ratio == 1 and not quoted.is_lowered  # A reset has already moved the price.
        if ratio != earlier and not is_restored:
            quoted.follow_split(view, int(quoted.fair_price * earlier / ratio))
        super()._observe_instrument(quoted, view)
        self._large[quoted.symbol].turn(view)

    def resume(self, symbol: str, price: int) -> None:
        """Also restore the large quotes, which a path has canceled."""
        super().resume(symbol, price)
        self._large[symbol].renew()

    def withdraw(self) -> None:
        """Cancel all open orders. A last fill must not renew a large quote."""
        for robot in self.robots:
            robot.on_resting_fill = None
        super().withdraw()

    def _follow_fill(self, order: Order) -> None:
        if large := self._large.get(order.symbol.strip()):
            large.follow_fill(order)
