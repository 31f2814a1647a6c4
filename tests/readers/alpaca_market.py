"""Alpaca's market data: the latest quote, the trades and bars, and their stream."""

from collections import defaultdict
from fractions import Fraction
from urllib.parse import urlencode

from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.alpaca.stream import AlpacaConnection
from tests.readers.bot_gateway import SECRET, BotGateway
from tests.readers.bot_market import MarketReader, exact, figures_of, joined
from tests.readers.public_truth import Trade
from tests.readers.stage import KEY_HOLDERS
from tests.readers.truth import ROUNDING, Disagreement, agree
from tests.scenarios import world

KEY = KEY_HOLDERS[0]
UNKNOWN_TAKER = "BUY or SELL"


class AlpacaMarket(MarketReader):
    def __init__(self, gateway, truth, public):
        self._streamed_busts = defaultdict(list)
        super().__init__(
            BotGateway("Alpaca market data", ALPACA, gateway), truth, public, gateway.run
        )

    async def _get(self, symbol, path, **parameters):
        key = {"apca-api-key-id": KEY, "apca-api-secret-key": SECRET}
        return await self.api.ask("GET", f"v2/stocks/{symbol}/{path}", urlencode(parameters), key)

    async def connect(self):
        symbols = list(world.SYMBOLS)
        requests = [
            {"action": "auth", "key": KEY, "secret": SECRET},
            {"action": "subscribe", "trades": symbols, "quotes": symbols},
        ]
        return await self.api.connect(AlpacaConnection, "v2/iex", requests)

    def read_stream(self, message):
        for row in message:
            if row["T"] == "t":
                self.streamed_trades[row["S"]].append(_trade(row))
            elif row["T"] == "q":
                self.streamed_quotes[row["S"]] = _quote(row)
            elif row["T"] == "x":
                self._streamed_busts[row["S"]].append((row["i"], exact(row["p"]), exact(row["s"])))
            elif row["T"] == "error":
                raise Disagreement(self.name, "an error on the stream", str(row))

    async def responses(self):
        queries = {"snapshot": {}, "trades": {}, "bars": {"timeframe": "1Min"}}
        return {
            (path, symbol): await self._get(symbol, path, **parameters)
            for symbol in world.SYMBOLS
            for path, parameters in queries.items()
        }

    async def quote(self, symbol):
        return _quote((await self._get(symbol, "quotes/latest"))["quote"])

    def as_shown(self, trade):
        """A trade's conditions only show whether it was an auction."""
        return trade._replace(taker=trade.taker and UNKNOWN_TAKER)

    async def trades(self, symbol):
        return [_trade(one) for one in (await self._get(symbol, "trades"))["trades"]]

    async def check_trading(self, of, symbol, trades):
        snapshot = await self._get(symbol, "snapshot")
        latest = [_trade(snapshot["latestTrade"])] if "latestTrade" in snapshot else []
        agree(self.name, "the latest trade", latest, trades[-1:], symbol)
        bars = [snapshot[one] for one in ("prevDailyBar", "dailyBar") if one in snapshot]
        expected = figures_of([(one.price, one.qty) for one in trades])
        agree(self.name, "the daily bars", _joined(bars), expected, symbol)
        busts = [(one.match_id, one.price, one.qty) for one in self.public.busts[of]]
        agree(self.name, "the streamed busts", self._streamed_busts[symbol], busts, symbol)
        if trades and self.is_database_current:  # Only the reporting database has the splits.
            await self._check_adjusted_bars(symbol, self.public.adjusted(of), self._unit(of))

    def _unit(self, of):
        return Fraction(1, 10 ** self.truth.instruments[of].quantity_scale)

    async def _check_adjusted_bars(self, symbol, trades, unit):
        """The API rounds each trade's figures to four decimals, and a bar's volume to the unit."""
        found = await self._get(symbol, "bars", timeframe="1Day", adjustment="split")
        *prices, volume = _joined(found["bars"])
        *expected_prices, expected_volume = figures_of(trades)
        errors = [abs(one - other) for one, other in zip(prices, expected_prices, strict=True)]
        volume_error_max = (len(trades) * ROUNDING + len(found["bars"]) * unit) / 2
        is_volume_wrong = volume % unit or abs(volume - expected_volume) > volume_error_max
        if is_volume_wrong or max(errors) > ROUNDING / 2:
            expected = figures_of(trades)
            agree(self.name, "the adjusted bars", (*prices, volume), expected, symbol)


def _joined(bars):
    return joined([[bar[one] for one in "ohlcv"] for bar in bars])


def _quote(row):
    return tuple((exact(row[f"{side}p"]), exact(row[f"{side}s"])) for side in "ba")


def _trade(row):
    return Trade(
        row["i"], exact(row["p"]), exact(row["s"]), "" if "X" in row["c"] else UNKNOWN_TAKER
    )
