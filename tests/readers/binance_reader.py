"""Binance's spot API: the queries of an account, and its user data stream."""

import hmac
from fractions import Fraction
from urllib.parse import urlencode

from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.dialects.binance.stream import BinanceConnection
from oms.messages.enums import EventKind
from oms.messages.reasons import CancelReason, RestatedReason
from oms.messages.words import NS_PER_MS
from tests.readers.bot_gateway import SECRET, BotGateway
from tests.readers.bot_reader import CAROL, TRADERS, BotReader, Fill, Shown
from tests.readers.truth import Disagreement, agree
from tests.scenarios import world

OPEN = {"NEW", "PENDING_NEW", "PARTIALLY_FILLED"}
ENDED = {"FILLED", "CANCELED", "EXPIRED", "EXPIRED_IN_MATCH"}
# The fields of an executionReport, with their names in the response to a query.
LETTERS = {
    "i": "orderId", "s": "symbol", "S": "side", "X": "status", "p": "price", "q": "origQty",
    "z": "executedQty", "Z": "cummulativeQuoteQty", "P": "stopPrice", "F": "icebergQty",
    "g": "orderListId",
}  # fmt: skip


class BinanceReader(BotReader):
    def __init__(self, gateway, truth, name="Binance", **options):
        self._balances = {}  # By account ID and asset, as the stream has reported them.
        super().__init__(BotGateway(name, BINANCE, gateway), truth, gateway.run, **options)

    def _signed(self, parameters):
        parameters = parameters | {"timestamp": self.truth.stage.now_ns // NS_PER_MS}
        parameters = dict(sorted(parameters.items()))
        signature = hmac.new(SECRET.encode(), urlencode(parameters).encode(), "sha256")
        return parameters | {"signature": signature.hexdigest()}

    async def _ask(self, account_id, method, path, parameters):
        query, key = urlencode(self._signed(parameters)), {"x-mbx-apikey": TRADERS[account_id]}
        return await self.api.ask(method, f"api/v3/{path}", query, key)

    async def _get(self, account_id, path, **parameters):
        return await self._ask(account_id, "GET", path, parameters)

    async def send(self, _request, name, order_id):
        """Only cancels use this API, because it gives an order a client order ID of its own."""
        symbol = world.SYMBOLS[self.truth.lives[order_id].first.instrument_id - 1]
        parameters = {"symbol": symbol, "orderId": order_id, "newClientOrderId": name}
        await self._ask(CAROL, "DELETE", "order", parameters)

    def is_silent(self, event):
        is_split = event.kind == EventKind.ORDER_RESTATED and event.reason == RestatedReason.SPLIT
        return not is_split and super().is_silent(event)

    def is_rejection(self, event, life):
        """Binance rejects a single LIMIT_MAKER order that would trade on entry."""
        is_cancel = event.kind == EventKind.ORDER_CANCELED
        is_on_entry = event.timestamp_ns == life.first.timestamp_ns and not life.link.bits
        return is_cancel and event.reason == CancelReason.POST_ONLY and is_on_entry

    async def connect(self, account_id):
        parameters = self._signed({"apiKey": TRADERS[account_id]})
        request = {"id": 1, "method": "userDataStream.subscribe.signature", "params": parameters}
        return await self.api.connect(BinanceConnection, "ws-api/v3", [request])

    def read_stream(self, account_id, message):
        if "error" in message:
            raise Disagreement(self.name, "an error on the stream", str(message))
        event = message.get("event", {})
        if event.get("e") == "outboundAccountPosition":
            for row in event["B"]:
                self._balances[account_id, row["a"]] = Fraction(row["f"]), Fraction(row["l"])
        elif event.get("e") == "executionReport" and event["x"] != "REJECTED":
            shown = self._shown({name: event[letter] for letter, name in LETTERS.items()})
            self.note_order(shown)
            if event["x"] == "TRADE":
                life = self.truth.lives[shown.order_id]
                self.note_fill(event["t"], Fill(life, Fraction(event["L"]), Fraction(event["l"])))

    def _shown(self, order):
        status, filled = order["status"], Fraction(order["executedQty"])
        if status not in OPEN | ENDED:
            raise Disagreement(self.name, "an undocumented status", str(order))
        fields = {
            "symbol": order["symbol"],
            "price": Fraction(order["price"]),
            "order_qty": Fraction(order["origQty"]),
            "cum_qty": filled,
            "stop_price": Fraction(order["stopPrice"]),
            "display_qty": Fraction(order["icebergQty"]),
            "link_id": max(order["orderListId"], 0),
            "ord_status": "NEW" if status == "PENDING_NEW" else status,
        }
        self.drop_other_limits(order["orderId"], fields)
        average = Fraction(order["cummulativeQuoteQty"]) / (filled or 1)
        is_buy = order["side"] == "BUY"
        return Shown(order["orderId"], status in OPEN, is_buy, status, average, fields)

    async def open_orders(self, account_id):
        return [self._shown(one) for one in await self._get(account_id, "openOrders")]

    async def order(self, account_id, life):
        symbol = world.SYMBOLS[life.first.instrument_id - 1]
        found = await self._get(account_id, "order", symbol=symbol, orderId=life.last.order_id)
        return self._shown(found)

    async def check_account(self, account_id):
        rows = (await self._get(account_id, "account"))["balances"]
        balances = {one["asset"]: (Fraction(one["free"]), Fraction(one["locked"])) for one in rows}
        totals = {asset: sum(parts) for asset, parts in balances.items() if sum(parts)}
        expected = self.positions_of(account_id) | {"USD": self.cash_of(account_id)}
        agree(self.name, "the balances", totals, expected)
        for asset, parts in balances.items():
            streamed = self._balances.get((account_id, asset), parts)
            agree(self.name, "a balance on the stream", streamed, parts, asset)

    async def fills(self, account_id):
        return [
            Fill(self.truth.lives[one["orderId"]], Fraction(one["price"]), Fraction(one["qty"]))
            for symbol in world.SYMBOLS
            for one in await self._get(account_id, "myTrades", symbol=symbol, limit=1_000)
        ]
