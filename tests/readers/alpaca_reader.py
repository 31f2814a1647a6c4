"""Alpaca's trading API: the queries of an account, and its stream of trade updates."""

from fractions import Fraction
from urllib.parse import urlencode
from uuid import UUID

from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.alpaca.stream import AlpacaConnection
from oms.gateways.dialects.alpaca.words import uuid_of
from oms.messages.commands import CancelOrder, MassCancel, NewOrder
from oms.messages.enums import EventKind, OrdType, Side, TimeInForce
from oms.messages.reasons import RestatedReason
from tests.readers.bot_gateway import SECRET, BotGateway
from tests.readers.bot_reader import CAROL, TRADERS, BotReader, Fill, Shown
from tests.readers.stage import CAROL as CAROL_SESSION
from tests.readers.truth import Disagreement, agree
from tests.scenarios import world

OPEN = {"new", "accepted", "held", "partially_filled"}
ENDED = {"filled", "canceled", "expired", "replaced"}
PAGE_SIZE = 100


class AlpacaReader(BotReader):
    def __init__(self, gateway, truth):
        self._own_replaces = set()  # The numbers of the events of replaces that give a new ID.
        self._latest_ids = {}  # By `Life`, the ID of the last replacement that was queried.
        self._positions = {}  # By account ID and symbol, after this step's last fill on the stream.
        super().__init__(BotGateway("Alpaca", ALPACA, gateway), truth, gateway.run)

    async def _ask(self, account_id, method, path, query="", body=None):
        key = {"apca-api-key-id": TRADERS[account_id], "apca-api-secret-key": SECRET}
        return await self.api.ask(method, f"v2/{path}", query, key, body)

    async def _get(self, account_id, path, **parameters):
        return await self._ask(account_id, "GET", path, urlencode(parameters))

    async def send(self, request, name, order_id):
        if isinstance(request, NewOrder):
            qty, price = self.amounts(request, request.instrument_id)
            order = {
                "symbol": world.SYMBOLS[request.instrument_id - 1],
                "side": "buy" if request.side == Side.BUY else "sell",
                "type": "limit",
                "time_in_force": TimeInForce(request.time_in_force).name.lower(),
                "qty": qty,
                "limit_price": price,
                "client_order_id": name,
            }
            await self._ask(CAROL, "POST", "orders", body=order)
            return
        if isinstance(request, MassCancel):
            await self._ask(CAROL, "DELETE", "orders")
            return
        life = self.truth.lives[order_id]
        path = f"orders/{(await self._latest(CAROL, life))['id']}"
        if isinstance(request, CancelOrder):
            await self._ask(CAROL, "DELETE", path)
            return
        qty, price = self.amounts(request, life.first.instrument_id)
        change = {"qty": qty, "limit_price": price, "client_order_id": name}
        before = life.last
        await self._ask(CAROL, "PATCH", path, body=change)
        if life.last is not before and life.first.session_id == CAROL_SESSION:
            self._own_replaces.add(life.last.event_seq)
            await self._latest(CAROL, life)  # The replaced ID is found only for two days.

    def is_silent(self, event):
        """Alpaca has no event for new terms under the same ID."""
        if event.kind == EventKind.ORDER_REPLACED:
            return event.event_seq not in self._own_replaces
        if event.kind == EventKind.ORDER_RESTATED and event.reason == RestatedReason.ELECTED:
            entry = self.truth.lives[event.order_id].last  # The collar can move a stop's limit.
            return entry.ord_type == OrdType.STOP_LIMIT and event.price != entry.price
        is_reduction = event.kind == EventKind.ORDER_CANCELED and event.leaves_qty > 0
        return is_reduction or super().is_silent(event)

    async def connect(self, account_id):
        requests = [
            {"action": "auth", "key": TRADERS[account_id], "secret": SECRET},
            {"action": "listen", "data": {"streams": ["trade_updates"]}},
        ]
        return await self.api.connect(AlpacaConnection, "stream", requests)

    def read_stream(self, account_id, message):
        update = message["data"]
        if message["stream"] != "trade_updates":
            agree(self.name, "the login", update.get("status", "authorized"), "authorized")
            return
        if update["event"] == "rejected":
            return
        shown = self._shown(update["order"])
        life = self.truth.lives[shown.order_id]
        self.note_order(shown)
        if update["event"] in {"fill", "partial_fill"}:
            is_last = update["event"] == "fill"
            agree(self.name, "the event of a fill", is_last, shown.status == "filled", str(update))
            fill = Fill(life, Fraction(update["price"]), Fraction(update["qty"]))
            self.note_fill(self.next_match_id(life), fill)
            self._positions[account_id, shown.fields["symbol"]] = Fraction(update["position_qty"])

    def _shown(self, order):
        status, order_id = order["status"], _number_in(order["id"])
        if status not in OPEN | ENDED:
            raise Disagreement(self.name, "an undocumented status", str(order))
        fields = {
            "symbol": order["symbol"],
            "price": Fraction(order["limit_price"] or 0),
            "order_qty": Fraction(order["qty"]),
            "cum_qty": Fraction(order["filled_qty"]),
            "stop_price": Fraction(order["stop_price"] or 0),
            "trail": Fraction(order["trail_price"] or 0),
            "trail_percent": Fraction(order["trail_percent"] or 0),
            "ord_status": "NEW" if status in {"accepted", "held"} else status.upper(),
        }
        self.drop_other_limits(order_id, fields)
        average = Fraction(order["filled_avg_price"] or 0)
        return Shown(order_id, status in OPEN, order["side"] == "buy", status, average, fields)

    async def open_orders(self, account_id):
        rows = await self._get(account_id, "orders", status="open", limit=500)
        return [self._shown(one) for one in rows]

    async def order(self, account_id, life):
        return self._shown(await self._latest(account_id, life))

    async def _latest(self, account_id, life):
        """A replace by this API gives an order a new ID."""
        order = {"replaced_by": self._latest_ids.get(life) or uuid_of(1, life.last.order_id)}
        while order["replaced_by"]:
            order = await self._get(account_id, f"orders/{order['replaced_by']}")
        if order["replaces"]:
            self._latest_ids[life] = order["id"]
        return order

    async def responses(self):
        queries = {
            "orders": {"status": "all", "limit": 500, "nested": "true"},
            "account": {},
            "account/activities": {},
            "positions": {},
        }
        return {
            (path, name): await self._get(account_id, path, **parameters)
            for account_id, name in TRADERS.items()
            for path, parameters in queries.items()
        }

    async def check_account(self, account_id):
        account = await self._get(account_id, "account")
        rows = await self._get(account_id, "positions")
        positions = {one["symbol"]: Fraction(one["qty"]) for one in rows}
        agree(self.name, "cash", Fraction(account["cash"]), self.cash_of(account_id))
        agree(self.name, "the positions", positions, self.positions_of(account_id))
        value = sum(Fraction(one["market_value"]) for one in rows)
        agree(self.name, "equity", Fraction(account["equity"]), self.cash_of(account_id) + value)
        for owner_id, symbol in [one for one in self._positions if one[0] == account_id]:
            streamed = self._positions.pop((owner_id, symbol))
            agree(self.name, "position_qty", streamed, positions.get(symbol, 0), symbol)

    async def fills(self, account_id):
        rows, paging = [], {}
        while True:
            page = await self._get(
                account_id, "account/activities/FILL", page_size=PAGE_SIZE, **paging
            )
            rows += page
            if len(page) < PAGE_SIZE:
                break
            paging = {"page_token": page[-1]["id"]}
        lives = self.truth.lives
        return [
            Fill(lives[_number_in(one["order_id"])], Fraction(one["price"]), Fraction(one["qty"]))
            for one in rows
        ]


def _number_in(order_id):
    """The venue's order ID is in the last digits of Alpaca's."""
    return UUID(order_id).int & (1 << 48) - 1
