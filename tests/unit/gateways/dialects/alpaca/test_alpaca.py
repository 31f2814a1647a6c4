"""Alpaca's dialect: what its SDK sends, what is refused as a whole."""

import json
from decimal import Decimal

from oms.messages.admin_commands import DepositCash
from oms.messages.enums import Phase
from tests.unit.gateways.dialects.binance.binance_market_table import shortened
from tests.unit.gateways.dialects.binance.test_binance import KEY_ID, USER_ID, with_others
from tests.unit.gateways.http.test_http_instruments import Administrator
from tests.unit.gateways.served_api import HttpAnswer, ServedApi, order, play, secret_of

ORDER = {"symbol": "OAK", "side": "buy", "type": "limit", "time_in_force": "day"}


async def ask(
    served: ServedApi, method: str, path: str, secret: str = "", **said: object
) -> HttpAnswer:
    body = json.dumps(said).encode() if said else None
    key = {"apca-api-key-id": KEY_ID, "apca-api-secret-key": secret or secret_of(USER_ID, KEY_ID)}
    return await served.call(method, f"/alpaca/v2{path}", body, key)


def test_an_order_is_entered_found_and_canceled_and_what_is_held_is_sold() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        # A float that a program has computed, as the SDK sends it.
        entered = {"qty": 3.0, "limit_price": 0.1 + 98.2, "client_order_id": "mine"}
        said = await ask(served, "POST", "/orders", **(ORDER | entered))
        assert (said.status, said.body["limit_price"], said.body["qty"]) == (200, "98.3", "3")
        path = f"/orders/{said.body['id']}"
        for where in (path, "/orders:by_client_order_id?client_order_id=mine"):
            assert (await ask(served, "GET", where)).body == said.body
        assert (await ask(served, "GET", "/orders?symbols=OAK")).body == [said.body]
        assert (await ask(served, "DELETE", path)).status == 204
        assert (await ask(served, "DELETE", path)).body["code"] == 42210000
        assert (await ask(served, "GET", path)).body["status"] == "canceled"
        held = (await ask(served, "GET", "/positions/OAK")).body
        assert (await ask(served, "GET", f"/positions/{held['asset_id']}")).body == held
        market = ORDER | {"type": "market", "side": "sell", "time_in_force": "gtc"}
        await ask(served, "POST", "/orders", **market | {"qty": "2"})
        assert int((await ask(served, "GET", "/positions/OAK")).body["qty"]) == int(held["qty"]) - 2

    play(scenario)


def test_a_busted_auction_leaves_the_market_data_of_both_dialects() -> None:
    async def check(served: ServedApi, *, has_bars: bool) -> None:
        day = shortened((await served.call("GET", "/binance/api/v3/ticker/24hr?symbol=OAK")).body)
        assert (day["volume"], day["lowPrice"], day["lastPrice"]) == ("2", "101", "101")
        if has_bars:
            rows = shortened(
                (await served.call("GET", "/binance/api/v3/klines?symbol=OAK&interval=1d")).body
            )
            assert [row[1:6] for row in rows] == [["101", "101", "101", "101", "2"]]
            bars = (await ask(served, "GET", "/stocks/OAK/bars?timeframe=1Day")).body["bars"]
            assert [(one["l"], one["c"], one["v"]) for one in bars] == [(101, 101, 2)]

    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        await ask(served, "POST", "/orders", **ORDER | {"qty": "2", "limit_price": "101"})
        Administrator(served).set_phase(Phase.OPENING_AUCTION)
        await ask(served, "POST", "/orders", **ORDER | {"qty": "5", "limit_price": "100.5"})
        await served.log_in()
        await served.call(
            "POST", "/v1/orders", order("a", side="SELL", price="100.5", order_qty="5")
        )
        served.token = ""
        Administrator(served).set_phase(Phase.CONTINUOUS)
        await ask(served, "GET", "/orders")
        day = shortened((await served.call("GET", "/binance/api/v3/ticker/24hr?symbol=OAK")).body)
        assert day["volume"] == "7"
        Administrator(served).bust(2)
        await check(served, has_bars=True)
        served.new_day()
        await check(served, has_bars=False)

    play(scenario)


def test_what_is_not_offered_is_refused_whole_and_in_alpacas_form() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        limit = ORDER | {"qty": "1", "limit_price": "99"}
        for wrong, code, name in (
            ({"order_class": "bracket"}, 40010001, "take_profit"),
            ({"legs": [{"symbol": "OAK"}]}, 42210000, "legs"),
            ({"limit_price": None}, 40010001, "limit_price"),
            ({"time_in_force": "gtx"}, 40010001, "time_in_force"),
            ({"qty": "a"}, 40010001, "qty"),
            ({"symbol": "ACK"}, 42210000, "OAK"),
            ({"qty": "9000000"}, 42210000, "limit 1,000,000"),
        ):
            said = await ask(served, "POST", "/orders", **(limit | wrong))
            assert said.body["code"] == code, said
            assert name in said.body["message"]
        assert (await ask(served, "GET", "/orders?status=all")).body == []
        assert (await ask(served, "GET", "/account", secret="x")).body["code"] == 40110000
        for path in ("/watchlists", "/orders/x"):
            said = await ask(served, "GET", path)
            assert said.status in {404, 422}
            assert said.body["message"]

    play(scenario)


def test_money_and_prices_have_the_sdks_fields() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        await ask(served, "POST", "/orders", **ORDER | {"type": "market", "notional": 350})
        bars = (await ask(served, "GET", "/stocks/bars?symbols=OAK,ELM&timeframe=1Min")).body[
            "bars"
        ]
        assert [(one["o"], one["v"]) for one in bars["OAK"]] == [(101.0, 3.0)]
        assert "ELM" not in bars
        today = f"{served.server._service.venue.trading_date}"
        today = f"{today[:4]}-{today[4:6]}-{today[6:]}"  # as a date it has its last minute, too
        path = f"/stocks/OAK/bars?timeframe=1Min&start={today}&end={today}"
        assert (await ask(served, "GET", path)).body["bars"] == bars["OAK"]
        (trade,) = (await ask(served, "GET", "/stocks/OAK/trades?limit=2")).body["trades"]
        assert (trade["p"], trade["s"]) == (101.0, 3.0)
        quote = (await ask(served, "GET", "/stocks/OAK/quotes/latest")).body["quote"]
        assert (quote["bp"], quote["ap"]) == (99.0, 101.0)
        account = (await ask(served, "GET", "/account")).body
        assert float(account["equity"]) > float(account["cash"])
        clock = (await ask(served, "GET", "/clock")).body
        assert clock["is_open"]
        assert clock["next_close"] > clock["timestamp"]
        days = (await ask(served, "GET", "/calendar?start=2026-03-02&end=2026-03-04")).body
        assert [one["date"] for one in days] == ["2026-03-02", "2026-03-03", "2026-03-04"]

    play(scenario)


def test_a_trail_in_percent_gives_a_stop_price_on_a_tick() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)
        await ask(served, "POST", "/orders", **ORDER | {"type": "market", "qty": 1})
        trailing = {"type": "trailing_stop", "side": "sell", "qty": 1, "time_in_force": "gtc"}
        for percent, trail in ((0.25, "0.26"), ("0.0001", "0.01")):
            said = await ask(
                served, "POST", "/orders", **ORDER | trailing | {"trail_percent": percent}
            )
            order = said.body
            assert (order["trail_percent"], order["trail_price"]) == (str(percent), None)
            assert Decimal(order["hwm"]) - Decimal(order["stop_price"]) == Decimal(trail)
            assert order["hwm"] == "101"
        said = await ask(served, "POST", "/orders", **ORDER | trailing | {"trail_percent": "a"})
        assert (said.status, said.body["code"]) == (422, 40010001)

    play(scenario)


def test_who_buys_for_all_that_it_has_gets_what_that_pays() -> None:
    async def scenario(served: ServedApi) -> None:
        await with_others(served)  # who sell at 101
        rest = (1_000_000_000 - 1_020) * 10_000
        served.venue.apply([DepositCash(1, 1, 5, 1 << 62, 2, -rest)])
        buys = ORDER | {"type": "market"}
        assert (await ask(served, "POST", "/orders", **buys, qty=11)).status == 403
        said = (await ask(served, "POST", "/orders", **buys, qty=10)).body
        assert (said["filled_qty"], said["filled_avg_price"]) == ("10", "101")

    play(scenario)
