"""Binance's spot API: the orders and queries of an account, and its user data stream."""

import hmac
import re
from fractions import Fraction
from urllib.parse import urlencode

from oms.gateways.api.schema.text import write_decimal
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.dialects.binance.stream import BinanceConnection
from oms.messages.commands import MassCancel, NewLink, NewOrder, ReplaceOrder
from oms.messages.enums import EventKind, OrdType, Policy, SelfTrade, Side, TimeInForce, Trigger
from oms.messages.reasons import CancelReason
from oms.messages.trails import ratio_of
from oms.messages.words import NS_PER_MS
from tests.readers.bot_gateway import SECRET, BotGateway
from tests.readers.bot_reader import ADJUSTMENTS, CAROL, MONEY, TRADERS, BotReader, Fill, Shown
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
TYPES = {  # The keys are the venue's type, and whether it is an if-touched order.
    (OrdType.LIMIT, False): "LIMIT",
    (OrdType.MARKET, False): "MARKET",
    (OrdType.STOP, False): "STOP_LOSS",
    (OrdType.STOP_LIMIT, False): "STOP_LOSS_LIMIT",
    (OrdType.TRAILING_STOP, False): "STOP_LOSS",
    (OrdType.STOP, True): "TAKE_PROFIT",
    (OrdType.STOP_LIMIT, True): "TAKE_PROFIT_LIMIT",
}
SELF_TRADE_MODES = {
    0: "NONE",
    SelfTrade.CANCEL_NEWEST: "EXPIRE_TAKER",
    SelfTrade.CANCEL_OLDEST: "EXPIRE_MAKER",
    SelfTrade.CANCEL_BOTH: "EXPIRE_BOTH",
}
UNREADABLE = range(-1199, -1099)  # These codes mean that a request is malformed.


def _in_list(prefix, parameter):
    """The name that a parameter of a single order has in a list."""
    if parameter in {"symbol", "selfTradePreventionMode"}:
        return parameter
    if parameter in {"side", "quantity"}:  # The orders of a pair share these.
        prefix = re.sub("(?i)above|below", "", prefix)
    return prefix + parameter[0].upper() + parameter[1:] if prefix else parameter


class BinanceReader(BotReader):
    def __init__(self, gateway, truth):
        self._balances = {}  # By account ID and asset, as the stream has reported them.
        super().__init__(BotGateway("Binance", BINANCE, gateway), truth, gateway.run)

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

    async def send(self, request, name, order_id):
        if isinstance(request, NewOrder):
            await self._enter(request, name)
        elif isinstance(request, NewLink):
            await self._enter_list(request)
        elif isinstance(request, ReplaceOrder):
            change = self._cancel_replace if request.price else self._reduce
            await change(request, name, order_id)
        elif isinstance(request, MassCancel):
            symbol = world.SYMBOLS[request.instrument_id - 1]
            await self._ask(CAROL, "DELETE", "openOrders", {"symbol": symbol})
        else:
            symbol = world.SYMBOLS[self.truth.lives[order_id].first.instrument_id - 1]
            parameters = {"symbol": symbol, "orderId": order_id, "newClientOrderId": name}
            await self._ask(CAROL, "DELETE", "order", parameters)

    async def _enter(self, request, name):
        """The order must be entered with the line's terms, and the response must list its fills."""
        truth, start = self.truth, len(self.truth.events)
        parameters = self._parameters(request) | {"newClientOrderId": name}
        free_cash = Fraction(truth.accounts[CAROL].cash - truth.accounts[CAROL].hold, MONEY)
        response = await self._ask(
            CAROL, "POST", "order", parameters | {"newOrderRespType": "FULL"}
        )
        accepted = self._accepted_since(start)
        if "code" in response:
            self._check_error(response, accepted)
            return
        [first] = accepted
        agree(
            self.name,
            "the IDs in a response",
            (response["orderId"], response["clientOrderId"]),
            (first.order_id, name),
        )
        entered = first.ord_type, first.time_in_force, first.qty
        asked = request.ord_type, request.time_in_force, request.order_qty
        if (first.side, first.ord_type, response["type"]) == (Side.BUY, OrdType.LIMIT, "MARKET"):
            view = truth.instruments[request.instrument_id]
            value = Fraction(
                first.qty * first.price, 10 ** (view.quantity_scale + view.price_scale)
            )
            what = "whether a market order with a limit needs most of the free cash"
            agree(self.name, what, free_cash / 2 < value <= free_cash, True, name)
            entered = OrdType.MARKET, *entered[1:]
        agree(self.name, "the terms of a new order", entered, asked, name)
        fills = [(Fraction(one["price"]), Fraction(one["qty"])) for one in response["fills"]]
        expected = [*truth.lives[first.order_id].fills.values()]
        agree(self.name, "the fills in a response", fills, expected, name)
        filled = sum(qty for _, qty in fills)
        agree(
            self.name, "executedQty in a response", Fraction(response["executedQty"]), filled, name
        )

    async def _enter_list(self, link):
        """A list enters all of its orders with the line's terms, or none."""
        has_entry, start = bool(link.policy & Policy.LINK_HAS_ENTRY), len(self.truth.events)
        is_pair = len(link.orders) - has_entry == 2
        pair = ["Above", "Below"] if link.orders[-1].side == Side.BUY else ["Below", "Above"]
        if has_entry:
            prefixes = ["working", *(f"pending{one}" for one in (pair if is_pair else [""]))]
        else:
            prefixes = [one.lower() for one in pair]
        names = [one.client_order_id.decode() for one in link.names]
        parameters = {}
        for prefix, order, name in zip(prefixes, link.orders, names, strict=True):
            terms = self._parameters(order) | {"clientOrderId": name}
            parameters |= {_in_list(prefix, term): value for term, value in terms.items()}
        path = "oco" if not has_entry else "otoco" if is_pair else "oto"
        response = await self._ask(CAROL, "POST", f"orderList/{path}", parameters)
        accepted = self._accepted_since(start)
        if "code" in response:
            self._check_error(response, accepted)
            return
        listed = [(one["orderId"], one["clientOrderId"]) for one in response["orders"]]
        expected = [(one.order_id, name) for one, name in zip(accepted, names, strict=True)]
        agree(self.name, "the IDs in a list", listed, expected)
        entered = [(one.ord_type, one.side, one.qty) for one in accepted]
        asked = [(one.ord_type, one.side, one.order_qty) for one in link.orders]
        agree(self.name, "the terms of a list", entered, asked, str(names))

    async def _reduce(self, request, name, order_id):
        life = self.truth.lives[order_id]
        instrument_id, before = life.first.instrument_id, life.last
        parameters = {
            "symbol": world.SYMBOLS[instrument_id - 1],
            "orderId": order_id,
            "newQty": self.amounts(request, instrument_id)[0],
            "newClientOrderId": name,
        }
        response = await self._ask(CAROL, "PUT", "order/amend/keepPriority", parameters)
        if "code" in response:
            agree(self.name, "an error for an amended order", life.last, before, str(response))
            return
        shown = Fraction(response["amendedOrder"]["qty"])
        agree(self.name, "an amended quantity", shown, Fraction(parameters["newQty"]), name)

    async def _cancel_replace(self, request, name, order_id):
        """The response must say which of the two halves took effect."""
        first, start = self.truth.lives[order_id].first, len(self.truth.events)
        qty, price = self.amounts(request, first.instrument_id)
        parameters = {
            "symbol": world.SYMBOLS[first.instrument_id - 1],
            "side": "BUY" if first.side == Side.BUY else "SELL",
            "type": "LIMIT",
            "timeInForce": "GTC",
            "quantity": qty,
            "price": price,
            "newClientOrderId": name,
            "cancelOrderId": order_id,
            "cancelReplaceMode": "STOP_ON_FAILURE",
        }
        response = await self._ask(CAROL, "POST", "order/cancelReplace", parameters)
        results = response.get("data", response)
        self.truth.look()
        shown = [results.get(half) == "SUCCESS" for half in ("cancelResult", "newOrderResult")]
        happened = [order_id not in self.truth.live, bool(self._accepted_since(start))]
        agree(self.name, "the halves of a cancelReplace", shown, happened, str(response))
        error = results.get("newOrderResponse") or {}
        is_filter = (
            error.get("msg", "").startswith("Filter failure") and "POSITION" not in error["msg"]
        )
        agree(self.name, "a filter failure after the cancel", is_filter, False, str(response))

    def _accepted_since(self, start):
        return [one for one in self.truth.events[start:] if one.kind == EventKind.ORDER_ACCEPTED]

    def _check_error(self, response, accepted):
        is_post_only, text = response["quorate"]["code"] == "WOULD_TRADE", str(response)
        agree(self.name, "an error for an accepted order", bool(accepted), is_post_only, text)
        is_misread = response["code"] in UNREADABLE
        agree(self.name, "an order's parameters are rejected", is_misread, False, text)

    def _parameters(self, request):
        view = self.truth.instruments[request.instrument_id]
        qty, price = self.amounts(request, request.instrument_id)
        is_touched = request.trigger == Trigger.IF_TOUCHED
        kind = "LIMIT_MAKER" if request.post_only else TYPES[request.ord_type, is_touched]
        parameters = {
            "symbol": view.symbol,
            "side": "BUY" if request.side == Side.BUY else "SELL",
            "type": kind,
            "quantity": qty,
            "selfTradePreventionMode": SELF_TRADE_MODES[request.self_trade],
        }
        if "LIMIT" in kind:
            parameters["price"] = price
        if kind.endswith("LIMIT"):
            parameters["timeInForce"] = TimeInForce(request.time_in_force).name
        if request.stop_price:
            parameters["stopPrice"] = write_decimal(request.stop_price, view.price_scale)
        if request.trail:
            parameters["trailingDelta"] = ratio_of(request.trail) // 100
        if request.display_qty:
            parameters["icebergQty"] = write_decimal(request.display_qty, view.quantity_scale)
        return parameters

    def is_silent(self, event):
        is_adjusted = event.kind == EventKind.ORDER_RESTATED and event.reason in ADJUSTMENTS
        return not is_adjusted and super().is_silent(event)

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
        view = self.truth.live.get(order["orderId"])
        if view is not None and "trailingDelta" in order and (ratio := ratio_of(view.trail)):
            # At Binance, the `stopPrice` of such an order would be where it begins to trail.
            agree(self.name, "the stopPrice of a ratio", fields.pop("stop_price"), 0, str(order))
            is_rounded = abs(order["trailingDelta"] * 100 - ratio) < 100
            agree(self.name, "whether trailingDelta is the ratio", is_rounded, True, str(order))
        average = Fraction(order["cummulativeQuoteQty"]) / (filled or 1)
        is_buy = order["side"] == "BUY"
        return Shown(order["orderId"], status in OPEN, is_buy, status, average, fields)

    async def open_orders(self, account_id):
        return [self._shown(one) for one in await self._get(account_id, "openOrders")]

    async def order(self, account_id, life):
        symbol = world.SYMBOLS[life.first.instrument_id - 1]
        found = await self._get(account_id, "order", symbol=symbol, orderId=life.last.order_id)
        return self._shown(found)

    async def responses(self):
        found = {}
        for account_id, name in TRADERS.items():
            for path in ("account", "openOrders", "openOrderList", "allOrderList"):
                found[path, name] = await self._get(account_id, path)
            for path in ("allOrders", "myTrades"):
                for symbol in world.SYMBOLS:
                    found[path, name, symbol] = await self._get(account_id, path, symbol=symbol)
        return found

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
