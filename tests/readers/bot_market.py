"""What the readers of Binance's and Alpaca's public market data have in common.

The queries must agree with `PublicTruth`. So must the trades and the best prices that a bot gets
from its stream alone.
"""

import abc
from collections import defaultdict
from fractions import Fraction

from oms.messages.enums import Phase
from tests.readers.truth import agree
from tests.scenarios import world

NO_LEVEL = (0, 0)


class MarketReader(abc.ABC):
    """Compares the instruments that have changed."""

    def __init__(self, api, truth, public, run):
        self.name, self.api, self.truth, self.public, self._run = api.name, api, truth, public, run
        self.streamed_trades = defaultdict(list)  # The keys are symbols, here and below.
        self.streamed_quotes = {}
        self._compared = {}
        self.is_database_current = False
        self.socket = run(self.connect())

    @abc.abstractmethod
    async def connect(self):
        """Subscribe to the data of all instruments, and return the `Socket`."""

    @abc.abstractmethod
    def read_stream(self, message):
        """Update `streamed_trades` and `streamed_quotes`."""

    @abc.abstractmethod
    async def responses(self):
        """The complete responses to the API's queries about the instruments, by query."""

    @abc.abstractmethod
    async def quote(self, symbol):
        """The best bid and the best offer, each as a price and a quantity."""

    @abc.abstractmethod
    async def trades(self, symbol):
        """A list of `Trade`, with the oldest first."""

    @abc.abstractmethod
    def as_shown(self, trade):
        """A `Trade` with only as much of its taker as the API shows."""

    @abc.abstractmethod
    async def check_trading(self, of, symbol, trades):
        """Compare the API's other views of these trades of an instrument."""

    async def check_book(self, symbol, levels):  # noqa: B027 - Only Binance has more than a quote.
        """Compare the API's other views of an instrument's book."""

    def reconnect(self, gateway):
        """Continue at a gateway that has just started."""
        self.api = self.api.at(gateway)
        self.socket = self._run(self.connect())

    def check_history(self):
        """Compare everything again, at a time when the reporting database has the whole log."""
        self._compared.clear()
        self.is_database_current = True
        self.check()
        self.is_database_current = False

    def check(self):
        for message in self.socket.take():
            self.read_stream(message)
        for of, symbol in enumerate(world.SYMBOLS, 1):
            view, levels = self.truth.instruments[of], self.public.levels(of)
            book = levels, self.truth.stage.engine.book(of, 1)  # An undisplayed order can leak.
            if self._has_changed((of, "book"), (book, view.phase, self.truth.is_day_open)):
                self._run(self._check_quote(view, levels))
                self._run(self.check_book(symbol, levels))
            trading = self.public.trades(of), view.new_shares, view.old_shares, view.last_price
            if self._has_changed((of, "trades"), (trading, len(self.truth.volumes))):
                self._run(self._check_trades(of, symbol))

    def _has_changed(self, key, state):
        before, self._compared[key] = self._compared.get(key), state
        return state != before

    async def _check_quote(self, view, levels):
        best = tuple(side[0] if side else NO_LEVEL for side in levels)
        agree(self.name, "the best prices", await self.quote(view.symbol), best, view.symbol)
        if view.phase == Phase.CONTINUOUS:  # An auction has no such events.
            streamed = self.streamed_quotes.get(view.symbol, (NO_LEVEL, NO_LEVEL))
            agree(self.name, "the best prices on the stream", streamed, best, view.symbol)

    async def _check_trades(self, of, symbol):
        published = [self.as_shown(one) for one in self.public.published(of)]
        agree(self.name, "the streamed trades", self.streamed_trades[symbol], published, symbol)
        kept = [self.as_shown(one) for one in self.public.trades(of)]
        shown = await self.trades(symbol)
        if not self.is_database_current:  # Older trades need the reporting database.
            kept = kept[::-1][: max(len(shown), self.public.recent_count(of))][::-1]
        agree(self.name, "the public trades", shown, kept, symbol)
        await self.check_trading(of, symbol, kept)


def exact(number):
    """A decimal text, or a JSON number with the digits that were sent."""
    return Fraction(str(number))


def figures_of(trades):
    """The open, high, low, close and volume of some prices and quantities, or None."""
    prices = [price for price, _ in trades]
    volume = sum(qty for _, qty in trades)
    return (prices[0], max(prices), min(prices), prices[-1], volume) if trades else None


def joined(bars):
    """The `figures_of` several bars, each of which has those five figures."""
    if not bars:
        return None
    opens, highs, lows, closes, volumes = zip(*(map(exact, bar) for bar in bars), strict=True)
    return opens[0], max(highs), min(lows), closes[-1], sum(volumes)
