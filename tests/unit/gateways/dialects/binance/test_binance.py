"""Binance's dialect: requests as bots have sent them, and tables that leave nothing out."""

import hmac
import json
import re
from itertools import pairwise
from pathlib import Path
from typing import get_args
from urllib.parse import urlencode

import pytest

from oms.gateways.api.names import Names
from oms.gateways.api.schema import fields
from oms.gateways.api.schema.problems import CODES
from oms.gateways.dialects.alpaca.dialect import ALPACA
from oms.gateways.dialects.binance.dialect import BINANCE
from oms.gateways.dialects.table import Dialect
from tests.unit.gateways.dialects.binance.binance_market_table import shortened
from tests.unit.gateways.served_api import HttpAnswer, ServedApi, order, play, secret_of

# What ccxt 4.5.98 has sent, with a clock that stood still, and what it was answered: method, path
# with query, body, status, answer. Times are written as 0.
RECORDED = Path(__file__).parents[4] / "golden" / "binance.json"
USER_ID, KEY_ID = 3, "K2"  # of U2
BINANCES_STATUSES = "NEW PARTIALLY_FILLED FILLED CANCELED PENDING_CANCEL REJECTED EXPIRED"
ALPACAS_STATUSES = "new partially_filled filled canceled rejected expired replaced accepted"


def give_key(served: ServedApi) -> None:
    """As the log does by version 8 of the rules."""
    names: Names = served.server._service.venue.names
    names.api_keys[KEY_ID] = names.asker("U2"), b"1"


async def ask(
    served: ServedApi,
    method: str,
    path: str,
    secret: str = secret_of(USER_ID, KEY_ID),
    **said: object,
) -> HttpAnswer:
    """A request that is signed."""
    names = {"timestamp": served.server._service.venue.requests.log_ns() // 1_000_000} | said
    text = urlencode(names)
    text += "&signature=" + hmac.new(secret.encode(), text.encode(), "sha256").hexdigest()
    body = text.encode() if method == "POST" else None
    target = path if body else f"{path}?{text}"
    return await served.call(method, f"/binance{target}", body, {"x-mbx-apikey": KEY_ID})


async def with_others(served: ServedApi) -> None:
    """Somebody to trade with."""
    give_key(served)
    await served.log_in()
    await served.call("POST", "/v1/orders", order("b", order_qty="500"))
    await served.call("POST", "/v1/orders", order("s", side="SELL", price="101", order_qty="500"))
    served.token = ""


def without_times(text: str) -> str:
    """Those of the venue's clock: the client's own did not go on."""
    return re.sub(r"\b17(89|90)\d{9}\b", "0", text)


def test_recorded_requests_are_answered_byte_for_byte() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        for method, target, sent, status, answer in json.loads(RECORDED.read_text()):
            said = await served.call(
                method, target, sent.encode() or None, {"x-mbx-apikey": KEY_ID}
            )
            text = json.dumps(said.body, separators=(",", ":"))
            assert (said.status, without_times(text)) == (status, answer), target

    play(scenario)


@pytest.mark.parametrize("dialect", [ALPACA, BINANCE], ids=lambda one: one.prefix)
def test_every_word_of_ours_has_one_of_theirs(dialect: Dialect) -> None:
    words = dialect.words
    assert set(words.types_shown) == set(get_args(fields.OrdType))
    assert set(words.types_shown.values()) <= set(words.types)
    assert {ord_type for ord_type, *_ in words.types.values()} <= set(words.types_shown)
    assert set(words.times_shown) == set(get_args(fields.TimeInForce))
    assert set(words.times_shown.values()) <= set(words.times)
    told = [code for error in words.errors for code in error.codes]
    assert len(told) == len(set(told))
    assert {*CODES, "MISSING"} <= set(told)


def test_theirs_are_our_statuses() -> None:
    assert set(get_args(fields.OrdStatus)) <= set(BINANCES_STATUSES.split())
    assert {one.lower() for one in get_args(fields.OrdStatus)} <= set(ALPACAS_STATUSES.split())


def test_an_order_with_a_term_that_is_not_offered_is_refused_whole() -> None:
    async def scenario(served: ServedApi) -> None:
        give_key(served)
        limit = {"symbol": "OAK", "side": "BUY", "type": "LIMIT", "quantity": "1", "price": "99"}
        for wrong, code, name in (
            ({"timeInForce": "GTC", "trailingDelta": 100}, -1106, "trailingDelta"),
            ({}, -1102, "timeInForce"),
            ({"timeInForce": "DAY"}, -1115, "timeInForce"),
            ({"timeInForce": "GTC", "quantity": "1e-3"}, -1100, "quantity"),
            ({"timeInForce": "GTC", "type": "TAKE_LOSS"}, -1116, "type"),
            ({"timeInForce": "GTC", "quoteOrderQty": "5"}, -1106, "quoteOrderQty"),
            ({"timeInForce": "GTC", "symbol": "ACK"}, -1121, "OAK"),
        ):
            said = await ask(served, "POST", "/api/v3/order", **(limit | wrong))
            assert (said.status, said.body["code"]) == (400, code), said
            assert name in said.body["quorate"]["detail"]
        assert (await ask(served, "GET", "/api/v3/allOrders", symbol="OAK")).body == []

    play(scenario)


def test_who_does_not_sign_or_comes_late_is_refused() -> None:
    async def scenario(served: ServedApi) -> None:
        assert (await ask(served, "GET", "/api/v3/account")).body["code"] == -2015
        give_key(served)
        assert (await ask(served, "GET", "/api/v3/account")).status == 200
        said = await ask(served, "GET", "/api/v3/account", secret="another")
        assert said.body["msg"] == "Signature for this request is not valid."
        assert (await ask(served, "GET", "/api/v3/account", timestamp=1)).body["code"] == -1021
        said = await served.call("GET", "/binance/api/v3/account")
        assert (said.status, said.body["code"]) == (401, -2014)

    play(scenario)


def test_candles_have_no_holes_and_begin_with_the_first_trade() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        market = {"symbol": "OAK", "side": "BUY", "type": "MARKET"}
        await ask(served, "POST", "/api/v3/order", quantity="2", **market)
        served.pass_time(180_000_000_000)
        await ask(served, "POST", "/api/v3/order", quoteOrderQty="350", **market)
        path = "/binance/api/v3/klines?symbol=OAK&interval=1m"
        for query, quantities in (
            ("", ["2", "0", "0", "3"]),
            ("&startTime=0&limit=1", ["2"]),
            ("&limit=2", ["0", "3"]),
        ):
            rows = shortened((await served.call("GET", path + query)).body)
            assert [row[5] for row in rows] == quantities
            assert {tuple(row[1:5]) for row in rows} == {("101",) * 4}
            assert all(later[0] - row[6] == 1 for row, later in pairwise(rows))
        day = shortened((await served.call("GET", "/binance/api/v3/ticker/24hr?symbol=OAK")).body)
        assert (day["volume"], day["quoteVolume"], day["lastPrice"]) == ("5", "505", "101")

    play(scenario)


def test_a_parameter_in_the_query_takes_precedence_over_the_body():
    async def send(served, query, body):
        signature = hmac.new(secret_of(USER_ID, KEY_ID).encode(), (query + body).encode(), "sha256")
        target = f"/binance/api/v3/order?{query}&signature={signature.hexdigest()}"
        return (await served.call("POST", target, body.encode(), {"x-mbx-apikey": KEY_ID})).body

    async def scenario(served):
        give_key(served)
        query = "symbol=OAK&side=BUY&type=LIMIT&timeInForce=GTC&price=98"
        body = f"quantity=3&price=97&timestamp={served.venue.clock.wall_ns() // 1_000_000}"
        entered = await send(served, query, body)
        assert (entered["price"], entered["origQty"]) == ("98.00000000", "3.00000000")
        refused = await send(served, f"{query}&price=96", body)
        assert refused["code"] == -1100
        assert "'price' appears twice" in str(refused)

    play(scenario)
