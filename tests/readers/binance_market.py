"""Binance's public market data: the book, the trades and their streams, without an API key."""

from urllib.parse import urlencode

from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.dialects.binance.stream import BinanceConnection
from tests.readers.alpaca_market import ROUNDING
from tests.readers.bot_gateway import BotGateway, lacks_split
from tests.readers.bot_market import MarketReader, exact, figures_of, joined
from tests.readers.public_truth import DEPTH, Trade
from tests.readers.truth import agree
from tests.scenarios import world

STREAMS = ("trade", "bookTicker", "depth@100ms")
ROWS_MAX = 1_000


class LocalBook:
    """The book that a bot keeps by Binance's procedure, from a snapshot and the later updates."""

    def __init__(self, snapshot):
        self.update_id = snapshot["lastUpdateId"]
        self._sides = [dict(_levels(snapshot[side])) for side in ("bids", "asks")]

    def apply(self, update):
        self.update_id = update["u"]
        for side, letter in zip(self._sides, "ba", strict=True):
            side.update(_levels(update[letter]))

    @property
    def levels(self):
        bids, asks = (sorted(one for one in side.items() if one[1]) for side in self._sides)
        return bids[::-1], asks


class BinanceMarket(MarketReader):
    def __init__(self, gateway, truth, public):
        self._books = {}
        super().__init__(
            BotGateway("Binance market data", BINANCE, gateway), truth, public, gateway.run
        )

    async def _get(self, path, symbol, **parameters):
        query = urlencode({"symbol": symbol} | parameters)
        return await self.api.ask("GET", f"api/v3/{path}", query, {})

    async def connect(self):
        names = [f"{symbol.lower()}@{kind}" for symbol in world.SYMBOLS for kind in STREAMS]
        socket = await self.api.connect(BinanceConnection, "/".join(("stream/ws", *names)), [])
        for symbol in world.SYMBOLS:
            self._books[symbol] = LocalBook(await self._get("depth", symbol, limit=DEPTH))
        return socket

    def read_stream(self, message):
        symbol, kind = message["s"], message.get("e", "bookTicker")
        if kind == "trade":
            self.streamed_trades[symbol].append(_trade(*(message[one] for one in "tpqm")))
        elif kind == "bookTicker":
            self.streamed_quotes[symbol] = _quote(*(message[one] for one in "bBaA"))
        else:
            book = self._books[symbol]
            agree(self.name, "the first ID of a depth update", message["U"], book.update_id + 1)
            book.apply(message)

    async def responses(self):
        paths = "depth", "trades", "aggTrades", "avgPrice", "ticker/24hr", "ticker/bookTicker"
        queries = {path: {} for path in paths} | {"klines": {"interval": "1m"}}
        return {
            (path, symbol): await self._get(path, symbol, **parameters)
            for symbol in world.SYMBOLS
            for path, parameters in queries.items()
        }

    async def quote(self, symbol):
        found = await self._get("ticker/bookTicker", symbol)
        return _quote(*(found[one] for one in ("bidPrice", "bidQty", "askPrice", "askQty")))

    async def check_book(self, symbol, levels):
        snapshot = await self._get("depth", symbol, limit=DEPTH)
        shown = _levels(snapshot["bids"]), _levels(snapshot["asks"])
        agree(self.name, "the depth", shown, levels, symbol)
        book = self._books[symbol]
        agree(self.name, "the depth from the stream", book.levels, levels, symbol)
        update_id = 0 if world.instrument_id(symbol) in self.truth.unpublished else book.update_id
        agree(self.name, "the update ID", snapshot["lastUpdateId"], update_id, symbol)

    def as_shown(self, trade):
        """The buyer of an auction counts as the maker."""
        return trade._replace(taker=trade.taker or "SELL")

    async def trades(self, symbol):
        rows = await self._get("trades", symbol, limit=ROWS_MAX)
        return [_trade(one["id"], one["price"], one["qty"], one["isBuyerMaker"]) for one in rows]

    async def check_trading(self, of, symbol, trades):
        await self._check_aggregates(symbol, trades)
        candles = await self._get("klines", symbol, interval="1d")
        shown = joined([one[1:6] for one in candles if exact(one[5])])
        expected = figures_of([(one.price, one.qty) for one in trades])
        agree(self.name, "the candles", shown, expected, symbol)
        last_price = self.truth.price(self.truth.instruments[of].last_price, of)
        shown = exact((await self._get("ticker/price", symbol))["price"])
        agree(self.name, "the last price", shown, last_price, symbol)
        if await lacks_split(self.api.venue, symbol):
            return
        day = await self._get("ticker/24hr", symbol)
        shown = day["count"], exact(day["quoteVolume"])
        value = sum(one.price * one.qty for one in trades)
        expected = len(trades), value
        agree(self.name, "the totals of the ticker", shown, expected, symbol)
        self._check_volume(of, symbol, exact(day["volume"]), trades)

    def _check_volume(self, of, symbol, volume, trades):
        """It is in today's shares if the reporting database has the splits, and is then rounded."""
        expected = sum(qty for _, qty in self.public.adjusted(of)[::-1][: len(trades)])
        unadjusted = sum(one.qty for one in trades)
        if volume == unadjusted and not self.is_database_current:
            return
        if expected == unadjusted or abs(volume - expected) > len(trades) * ROUNDING / 2:
            agree(self.name, "the volume of the ticker", volume, expected, symbol)

    async def _check_aggregates(self, symbol, trades):
        """The aggregates must cover every trade once, each at its own price and side."""
        covered = []
        for row in await self._get("aggTrades", symbol, limit=ROWS_MAX):
            parts = [one for one in trades if row["f"] <= one.trade_id <= row["l"]]
            covered += parts
            qty = sum(one.qty for one in parts)
            expected = {one._replace(trade_id=parts[-1].trade_id, qty=qty) for one in parts}
            agree(self.name, "an aggregate", {_trade(*(row[one] for one in "apqm"))}, expected)
        agree(self.name, "the trades of the aggregates", covered, trades, symbol)


def _levels(rows):
    return [(exact(price), exact(qty)) for price, qty in rows]


def _quote(bid_price, bid_qty, ask_price, ask_qty):
    return tuple(_levels([(bid_price, bid_qty), (ask_price, ask_qty)]))


def _trade(trade_id, price, qty, is_buyer_maker):
    return Trade(trade_id, exact(price), exact(qty), "SELL" if is_buyer_maker else "BUY")
