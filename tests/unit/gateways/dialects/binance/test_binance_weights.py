"""Binance's request weights and the gateway's own limits are reported and enforced."""

import pytest
from websockets.exceptions import InvalidStatus

from oms.gateways.api.auth.request_weights import HEAVIEST
from oms.gateways.dialects.binance import weights
from oms.gateways.dialects.binance.dialect import BINANCE
from tests.unit.gateways.dialects.binance import binance_client as binance
from tests.unit.gateways.dialects.binance.test_binance_orders import LIMIT
from tests.unit.gateways.dialects.binance.test_binance_session import call, connect
from tests.unit.gateways.served_api import RATES, play

MINUTE_NS = 60 * 10**9
USED = "x-mbx-used-weight-1m"


def symbols(count):
    return {"symbols": "[" + ",".join(['"OAK"'] * count) + "]"}


def start_a_minute(served):
    served.pass_time(MINUTE_NS - served.venue.clock.wall_ns() % MINUTE_NS + 10**9)


async def limit_the_weight(served, most):
    served.venue.weight_per_minute = most
    await served.restart()


async def public(served, path):
    return await served.call("GET", f"/binance/api/v3/{path}")


@pytest.mark.parametrize(
    ("path", "parameters", "weight"),
    [
        ("depth", {}, 5),
        ("depth", {"limit": "100"}, 5),
        ("depth", {"limit": "101"}, 25),
        ("depth", {"limit": "1000"}, 50),
        ("depth", {"limit": "1001"}, 250),
        ("depth", {"limit": "9" * 5_000}, 250),
        ("depth", {"limit": "many"}, 5),
        ("ticker/24hr", {}, 80),
        ("ticker/24hr", {"symbol": "OAK"}, 2),
        ("ticker/24hr", symbols(20), 2),
        ("ticker/24hr", symbols(21), 40),
        ("ticker/24hr", symbols(101), 80),
        ("ticker/tradingDay", symbols(3), 12),
        ("ticker", symbols(51), 200),
        ("ticker/price", symbols(1), 4),
        ("ticker/bookTicker", {"symbol": "OAK"}, 2),
        ("openOrders", {}, 80),
        ("openOrders", {"symbol": "OAK"}, 6),
        ("myTrades", {"orderId": "1"}, 5),
        ("myTrades", {}, 20),
    ],
)
def test_the_weight_depends_on_the_parameters(path, parameters, weight):
    assert weights.of_request(f"GET /api/v3/{path}", parameters) == weight <= HEAVIEST


def test_only_the_documented_requests_have_the_weight_1():
    names = (*BINANCE.public, *BINANCE.private)
    light = {one.replace(" /api/v3/", " ") for one in names if weights.of_request(one, {}) == 1}
    assert light == {
        *("GET ping", "GET time", "DELETE order", "DELETE openOrders", "DELETE orderList"),
        *("POST order", "POST order/test", "POST order/cancelReplace", "POST order/oco"),
        *("POST orderList/oco", "POST orderList/oto", "POST orderList/otoco"),
    }


def test_public_signed_and_websocket_requests_share_one_sum_for_each_minute():
    async def scenario(served):
        start_a_minute(served)
        assert (await public(served, "depth?symbol=OAK&limit=500")).headers[USED] == "25"
        assert (await binance.send(served, "GET", "account")).headers[USED] == "45"
        entered = await binance.send(served, "POST", "order", **LIMIT)
        assert (entered.headers[USED], entered.headers["x-mbx-order-count-10s"]) == ("46", "1")
        assert (await served.call("GET", "/binance/fapi/v1/exchangeInfo")).headers[USED] == "46"
        async with connect(served, "ws-api/v3") as socket:
            (limit,) = (await call(socket, "session.status"))["rateLimits"]
            assert limit["count"] == 46 + 2 + 2
        start_a_minute(served)
        assert (await public(served, "ping")).headers[USED] == "1"

    play(scenario)


def test_a_request_above_the_weight_limit_has_no_effect_until_the_next_minute():
    async def scenario(served):
        await limit_the_weight(served, 25)
        start_a_minute(served)
        assert (await public(served, "exchangeInfo")).body["rateLimits"][0]["limit"] == 25
        assert (await public(served, "depth?symbol=OAK")).status == 200
        answer = await binance.send(served, "POST", "order", **LIMIT)
        assert (answer.status, answer.body["code"], answer.headers[USED]) == (429, -1003, "25")
        assert answer.body["msg"].startswith("Too much request weight used; current limit is 25 ")
        assert 30 < int(answer.headers["retry-after"]) < 60
        with pytest.raises(InvalidStatus) as refused:
            await connect(served, "ws-api/v3")
        handshake = refused.value.response
        assert (handshake.status_code, "retry-after" in handshake.headers) == (429, True)
        served.pass_time(int(answer.headers["retry-after"]) * 10**9)
        assert await binance.call(served, "GET", "openOrders", symbol="OAK") == []

    play(scenario)


def test_a_reset_gives_the_next_test_the_whole_weight():
    async def scenario(served):
        await limit_the_weight(served, 25)
        start_a_minute(served)
        for _ in range(2):
            assert (await public(served, "exchangeInfo")).headers[USED] == "20"
            assert (await public(served, "exchangeInfo")).status == 429
            served.venue.reset_ns += 1

    play(scenario)


def test_by_default_the_bucket_of_reads_is_empty_before_the_weight_is_used_up():
    async def scenario(served):
        answer = await public(served, "exchangeInfo")
        published = {one["rateLimitType"]: one["limit"] for one in answer.body["rateLimits"]}
        assert (published["RAW_REQUESTS"], published["ORDERS"]) == (10, 20)
        while answer.status == 200:
            answer = await public(served, "depth?symbol=OAK&limit=5000")
        assert (answer.status, answer.body["code"]) == (429, -1003)
        assert answer.headers["retry-after"] == "1"
        assert "10 reads per 10 s" in answer.body["quorate"]["detail"]
        assert int(answer.headers[USED]) < published["REQUEST_WEIGHT"]

    play(scenario, rates=RATES | {"reads": 1, "orders": 2})
