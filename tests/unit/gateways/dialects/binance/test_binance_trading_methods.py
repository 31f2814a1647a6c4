"""Orders and queries in Binance's WebSocket API, also with injected faults."""

import asyncio
import contextlib
import hmac
import io
import itertools
import json

import pytest
from websockets.exceptions import ConnectionClosed

from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.dialects.binance.trading_methods import TRADING_METHODS, endpoint_of
from oms.gateways.testvenue.http_hooks import HttpFaultHooks
from oms.runtime.process_log import Log
from oms.testvenue.faults.kinds import FaultRequest
from tests.support.documented import check
from tests.unit.gateways.dialects.binance.binance_client import WAIT_S, call, column
from tests.unit.gateways.dialects.binance.binance_market_table import shortened
from tests.unit.gateways.dialects.binance.binance_trading_table import ENDPOINTS
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID, give_key
from tests.unit.gateways.dialects.binance.test_binance_feeds import connect
from tests.unit.gateways.dialects.binance.test_binance_lists import OCO
from tests.unit.gateways.dialects.binance.test_binance_orders import LIMIT
from tests.unit.gateways.dialects.binance.test_binance_requests import now_ms
from tests.unit.gateways.served_api import play, secret_of

OAK = {"symbol": "OAK"}


class Client:
    """A connection whose requests have a signature until it has logged on."""

    def __init__(self, served, socket):
        self.served, self.socket, self.is_logged_on = served, socket, False
        self._ids = itertools.count()

    def request(self, method, **params):
        params = {"timestamp": now_ms(self.served)} | params
        if not self.is_logged_on:
            params["apiKey"] = KEY_ID
            text = "&".join(f"{name}={value}" for name, value in sorted(params.items()))
            signature = hmac.new(secret_of(USER_ID, KEY_ID).encode(), text.encode(), "sha256")
            params.setdefault("signature", signature.hexdigest())
        return {"id": next(self._ids), "method": method, "params": params}

    async def send(self, request):
        await self.socket.send(json.dumps(request))
        async with asyncio.timeout(WAIT_S):
            response = json.loads(await self.socket.recv())
        assert response["id"] == request["id"]
        return response

    async def ask(self, method, **params):
        return await self.send(self.request(method, **params))

    async def result(self, method, endpoint, **params):
        """The result, which must have the documented fields of that REST endpoint."""
        response = await self.ask(method, **params)
        assert response["status"] == 200, response
        check(response["result"], ENDPOINTS[endpoint.replace(" ", " /api/v3/")].response)
        return shortened(response["result"])

    async def error(self, method, **params):
        response = await self.ask(method, **params)
        return response["status"], response["error"]["code"]

    async def log_on(self):
        assert (await self.ask("session.logon"))["status"] == 200
        self.is_logged_on = True


@contextlib.asynccontextmanager
async def client_of(served):
    give_key(served)
    async with connect(served, "ws-api/v3") as socket:
        yield Client(served, socket)


def hooks_in(folder):
    (folder / "run").mkdir()
    return HttpFaultHooks("http", Log("h1", io.StringIO()), folder, "h1")


def inject(served, hooks, fault, **terms):
    hooks.use_directory(served.venue.engine.directory())
    assert not hooks._injector.accept(FaultRequest("U2", fault, **terms), []).why_not


def test_every_trading_method_has_an_endpoint():
    assert {endpoint_of(one) for one in TRADING_METHODS} <= BINANCE.private.keys()


@pytest.mark.parametrize("logs_on", [False, True])
def test_an_order_is_placed_changed_queried_and_canceled(logs_on):
    async def scenario(served):
        async with client_of(served) as client:
            if logs_on:
                await client.log_on()
            assert await client.result("order.test", "POST order/test", **LIMIT) == {}
            first = await client.result("order.place", "POST order", **LIMIT, newClientOrderId="a")
            named = OAK | {"origClientOrderId": "a"}
            reduction = "order.amend.keepPriority", "PUT order/amend/keepPriority"
            await client.result(*reduction, **named, newQty=4, newClientOrderId="a")
            found = await client.result("v3/order.status", "GET order", **named)
            assert (found["orderId"], found["origQty"]) == (first["orderId"], "4")
            replace = LIMIT | {
                "cancelReplaceMode": "ALLOW_FAILURE",
                "cancelOrderId": first["orderId"],
            }
            both = await client.result("order.cancelReplace", "POST order/cancelReplace", **replace)
            assert await client.error("order.cancelReplace", **replace) == (409, -2021)
            assert await client.error("order.cancel", **named) == (400, -2011)
            second = OAK | {"orderId": both["newOrderResponse"]["orderId"]}
            await client.result("order.cancel", "DELETE order", **second)
            assert len(await client.result("openOrders.status", "GET openOrders")) == 1
            await client.result("openOrders.cancelAll", "DELETE openOrders", **OAK)
            orders = await client.result("allOrders", "GET allOrders", **OAK)
            assert column(orders, "status") == ["CANCELED"] * 3
            assert orders == await call(served, "GET", "allOrders", **OAK)

    play(scenario)


def test_an_order_list_is_placed_queried_and_canceled():
    async def scenario(served):
        async with client_of(served) as client:
            entered = await client.result("orderList.place.oco", "POST orderList/oco", **OCO)
            by_id = {"orderListId": entered["orderListId"]}
            found = await client.result("orderList.status", "GET orderList", **by_id)
            assert await client.result("openOrderLists.status", "GET openOrderList") == [found]
            await client.result("orderList.cancel", "DELETE orderList", **OAK, **by_id)
            (ended,) = await client.result("allOrderLists", "GET allOrderList")
            assert ended["listOrderStatus"] == "ALL_DONE"

    play(scenario)


def test_a_request_without_a_valid_key_or_time_has_no_effect():
    async def scenario(served):
        async with client_of(served) as client:
            assert await client.error("order.place", **LIMIT, signature="0") == (400, -1022)
            assert await client.error("order.place", **LIMIT, color="red") == (400, -1104)
            await client.log_on()
            assert await client.error("order.place", **LIMIT, timestamp=1) == (400, -1021)
            wrong = {"apiKey": KEY_ID, "signature": "0"}
            assert await client.error("order.place", **LIMIT, **wrong) == (400, -1022)
            await client.send({"id": "out", "method": "session.logout"})
            assert await client.error("order.place", **LIMIT) == (400, -1102)
        assert await call(served, "GET", "allOrders", **OAK) == []

    play(scenario)


def test_a_method_has_the_weight_of_its_endpoint_and_an_order_is_counted():
    async def scenario(served):
        served.pass_time((60_000 - now_ms(served) % 60_000) * 1_000_000)  # A minute begins.
        async with client_of(served) as client:
            orders, before = (await client.ask("order.place", **LIMIT))["rateLimits"]
            (after,) = (await client.ask("account.status"))["rateLimits"]
        assert (orders["rateLimitType"], orders["count"]) == ("ORDERS", 1)
        assert after["count"] - before["count"] == 20

    play(scenario)


@pytest.mark.parametrize(
    ("fault", "terms", "error", "order_count"),
    [
        ("unknown", {}, (504, -1007), 1),
        ("refuse", {"reason": "HALTED"}, (400, -2010), 0),
        ("rate-limit", {"of": "order", "ms": 9_000}, (429, -1003), 0),
    ],
)
def test_an_injected_error_reaches_the_client(tmp_path, fault, terms, error, order_count):
    async def scenario(served):
        async with client_of(served) as client:
            inject(served, hooks, fault, **terms)
            assert await client.error("order.place", **LIMIT) == error
            assert len((await client.ask("openOrders.status"))["result"]) == order_count

    hooks = hooks_in(tmp_path)
    play(scenario, hooks=hooks)


@pytest.mark.parametrize("fault", ["lost", "half", "cut"])
def test_a_fault_waits_for_the_response_to_its_kind_of_request(tmp_path, fault):
    async def scenario(served):
        async with client_of(served) as client:
            inject(served, hooks, fault, of="cancel")
            entered = (await client.ask("order.place", **LIMIT))["result"]
            by_id = OAK | {"orderId": entered["orderId"]}
            assert (await client.ask("order.status", **by_id))["status"] == 200
            with pytest.raises(ConnectionClosed):
                await client.ask("order.cancel", **by_id)
        assert (await call(served, "GET", "order", **by_id))["status"] == "CANCELED"

    hooks = hooks_in(tmp_path)
    play(scenario, hooks=hooks)


def test_an_unreadable_request_does_not_keep_a_fault_from_later_responses(tmp_path):
    async def scenario(served):
        async with client_of(served) as client:
            await client.socket.send(b'{"id": "x", "method": "order.place", "params": ["\xff"]}')
            assert json.loads(await client.socket.recv())["id"] is None
            inject(served, hooks, "lost", of="order")
            with pytest.raises(ConnectionClosed):
                await client.ask("order.place", **LIMIT)

    hooks = hooks_in(tmp_path)
    play(scenario, hooks=hooks)


def test_a_late_response_is_overtaken_by_a_query(tmp_path):
    async def scenario(served):
        async with client_of(served) as client, client_of(served) as other:
            inject(served, hooks, "late", of="order", ms=600_000)
            await client.socket.send(json.dumps(client.request("order.place", **LIMIT)))
            while hooks._injector.queue:
                await other.ask("openOrders.status")
            assert len((await other.ask("openOrders.status"))["result"]) == 1
            client.socket.transport.abort()
            with pytest.raises(ConnectionClosed):
                await client.socket.recv()

    hooks = hooks_in(tmp_path)
    play(scenario, hooks=hooks)
