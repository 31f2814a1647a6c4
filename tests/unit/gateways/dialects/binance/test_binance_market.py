"""Binance's general and market data endpoints return the documented fields with true values."""

from datetime import UTC, datetime, timedelta, timezone
from decimal import Decimal
from itertools import pairwise
from pathlib import Path
from urllib.parse import urlencode

import pytest

from oms.gateways.dialects.binance import trades
from oms.gateways.dialects.binance.exchange_info import common_tick
from oms.gateways.dialects.binance.klines import INTERVALS
from oms.gateways.dialects.binance.public import MARKET
from oms.messages import admin_commands as ac
from oms.messages.enums import KillScope, Phase, Side
from oms.messages.views import TickTableView
from tests.support.documented import check, check_parameters
from tests.unit.gateways.dialects.binance import binance_market_table as documented
from tests.unit.gateways.served_api import ServedApi, order, play
from tests.unit.gateways.traded_market import TradedMarket

MINUTE_MS = 60_000
BOTH = '["OAK","ELM"]'


async def get(served: ServedApi, path: str, **parameters: object) -> dict | list:
    """A successful response, which is checked against the documented fields."""
    answer = await served.call("GET", f"/binance/api/v3/{path}?{urlencode(parameters)}")
    assert answer.status == 200, answer
    shape = documented.ENDPOINTS[f"GET /api/v3/{path}"].response
    check(answer.body, [documented.MINI_STATISTICS] if parameters.get("type") == "MINI" else shape)
    return documented.shortened(answer.body)


async def error_code(served: ServedApi, path: str, **parameters: object) -> int:
    answer = await served.call("GET", f"/binance/api/v3/{path}?{urlencode(parameters)}")
    assert answer.status == 400, answer
    return answer.body["code"]


def start_of_minute(market: TradedMarket) -> int:
    """Move the clock to the start of the next minute, and return that time in milliseconds."""
    market.served.pass_time(-market.now_ns % (60 * 10**9))
    return market.now_ns // 10**6


async def filters_of(served: ServedApi, symbol: str) -> dict[str, dict]:
    (found,) = (await get(served, "exchangeInfo", symbol=symbol))["symbols"]
    return {one["filterType"]: one for one in found["filters"]}


def test_every_endpoint_is_documented_and_returns_the_documented_fields() -> None:
    check_parameters(MARKET, documented.ENDPOINTS)

    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        market.trade("OAK", "100", 1)
        market.enter("OAK", (Side.BUY, 1, "99"), (Side.SELL, 1, "101"))
        for symbol in ("OAK", "ELM"):  # ELM has neither trades nor orders.
            for name, endpoint in documented.ENDPOINTS.items():
                values = {"symbol": symbol, "interval": "1m"}
                query = urlencode({key: values[key] for key in values if key in endpoint.honored})
                answer = await served.call("GET", f"/binance{name.split()[1]}?{query}")
                check(answer.body, endpoint.response)
                assert answer.body or symbol == "ELM" or not endpoint.honored, name
        for path in documented.UNSUPPORTED_ENDPOINTS:
            assert await error_code(served, path, symbol="OAK") == -1104

    play(scenario)


def test_symbols_are_selected_by_name_status_and_permission() -> None:
    async def scenario(served: ServedApi) -> None:
        async def listed(**parameters: str) -> list[str]:
            found = await get(served, "exchangeInfo", **parameters)
            return [one["symbol"] for one in found["symbols"]]

        market = TradedMarket(served)
        for phase, status in ((Phase.CLOSED, "BREAK"), (Phase.HALTED, "HALT")):
            market.set_phase("ELM", Phase.CONTINUOUS)
            market.set_phase("ELM", phase)
            assert await listed(symbolStatus=status) == ["ELM"]
        assert await listed(symbolStatus="TRADING") == await listed(symbols='["OAK"]') == ["OAK"]
        assert await listed(permissions='["MARGIN","SPOT"]') == ["OAK", "ELM"]
        assert await listed(permissions="MARGIN") == []
        hidden = await get(served, "exchangeInfo", showPermissionSets="false")
        assert [one["permissionSets"] for one in hidden["symbols"]] == [[], []]
        for name in ("permissions", "symbolStatus", "symbols"):
            assert await error_code(served, "exchangeInfo", symbol="OAK", **{name: "x"}) == -1128
        assert await error_code(served, "exchangeInfo", symbolStatus="OPEN") == -1122
        assert await error_code(served, "exchangeInfo", symbols='["ASH"]') == -1121
        assert await error_code(served, "depth", symbol="ELM", symbolStatus="TRADING") == -1220
        for path in ("/24hr", "/tradingDay", "/price", "/bookTicker", ""):
            found = await get(served, f"ticker{path}", symbols=BOTH, symbolStatus="HALT")
            assert [one["symbol"] for one in found] == ["ELM"]
            code = await error_code(served, f"ticker{path}", symbol="OAK", symbolStatus="HALT")
            assert code == -1220
        for scope, scope_id in ((KillScope.INSTRUMENT, 1), (KillScope.VENUE, 0)):
            for is_killed, trading in ((1, []), (0, ["OAK"])):
                market.administer(ac.SetKill, scope, scope_id, is_killed)
                assert await listed(symbolStatus="TRADING") == trading

    play(scenario)


def test_the_published_tick_and_collar_are_those_that_orders_must_meet() -> None:
    async def scenario(served: ServedApi) -> None:
        async def status(side: str, price: Decimal) -> int:
            entry = order(f"{side}{price}", side=side, price=str(price), time_in_force="IOC")
            return (await served.call("POST", "/v1/orders", entry)).status

        market = TradedMarket(served)
        market.administer(ac.SetInstrument, 1, 1, 100, 1_000_000, 2_000, 500)
        rows = (ac.TickRow(0, 1), ac.TickRow(100_000, 500))
        market.administer(ac.SetTicks, 1, 0, 0, b"WIDE", 0, rows)
        market.administer(ac.SetTicks, 1, 1)
        await served.log_in()
        filters = await filters_of(served, "OAK")
        tick, collar = (
            Decimal(filters["PRICE_FILTER"]["tickSize"]),
            filters["PERCENT_PRICE_BY_SIDE"],
        )
        highest, lowest = (
            100 * Decimal(collar[one]) for one in ("bidMultiplierUp", "askMultiplierDown")
        )
        assert (tick, highest, lowest) == (Decimal("0.05"), 120, 80)
        assert filters["NOTIONAL"]["minNotional"] == "0.05"
        assert [await status("BUY", one) for one in (tick, 99 + tick, highest)] == [201] * 3
        assert [await status("SELL", one) for one in (lowest, Decimal(5_000))] == [201] * 2
        assert await status("BUY", highest + tick) == await status("SELL", lowest - tick) == 422

    play(scenario)


@pytest.mark.parametrize(
    ("price", "tick", "highest"),
    [(10, 1, 99), (60, 2, 999), (600, 10, 9_999), (0, 100, 2_000_000_000)],
)
def test_one_tick_is_valid_up_to_the_published_maximum(price: int, tick: int, highest: int) -> None:
    table = TickTableView(1, "T", [0, 100, 1_000, 10_000], [1, 2, 5, 100])
    assert common_tick(table, price) == (tick, highest)
    assert all(one % table.tick_at(one) == 0 for one in range(tick, min(highest, 20_000), tick))


def test_depth_has_as_many_levels_as_are_asked_for() -> None:
    async def scenario(served: ServedApi) -> None:
        prices = [str(price) for price in range(101, 251)]
        TradedMarket(served).enter("OAK", *((Side.SELL, 2, price) for price in prices))
        for parameters, count in (({}, 100), ({"limit": 3}, 3), ({"limit": 9_000}, 150)):
            book = await get(served, "depth", symbol="OAK", **parameters)
            assert book["asks"] == [[price, "2"] for price in prices[:count]]
            assert 0 < book["lastUpdateId"] < 2**53
        await served.restart()
        assert await get(served, "depth", symbol="OAK", limit=5_000) == book

    play(scenario)


def test_depth_is_served_without_a_leader_but_not_without_any_node() -> None:
    async def scenario(served: ServedApi) -> None:
        TradedMarket(served).enter("OAK", (Side.SELL, 2, "101"))
        book = await get(served, "depth", symbol="OAK")
        served.venue.leader = None
        served.pass_time(10 * 10**9)
        served.venue.link.tick()
        assert await get(served, "depth", symbol="OAK") == book
        served.venue.refusing = {"n1", "n2", "n3"}
        assert (await served.call("GET", "/binance/api/v3/depth?symbol=OAK")).status == 503

    play(scenario)


def test_trades_reach_back_beyond_the_last_thousand() -> None:
    async def scenario(served: ServedApi) -> None:
        async def ids(path: str, **parameters: object) -> list[int]:
            return [one["id"] for one in await get(served, path, symbol="OAK", **parameters)]

        market = TradedMarket(served)
        for _ in range(11):
            market.trade("OAK", "100", *[1] * 100)
        assert await ids("trades") == list(range(601, 1_101))
        assert (
            await ids("trades", limit=2) == await ids("historicalTrades", limit=2) == [1099, 1100]
        )
        assert await ids("historicalTrades", fromId=0, limit=2) == [1, 2]
        assert await ids("historicalTrades", fromId=50, limit=5_000) == list(range(50, 1_050))
        found = await get(served, "aggTrades", symbol="OAK", startTime=0)
        assert [(one["f"], one["q"]) for one in found] == [(f, "100") for f in range(1, 1_100, 100)]

    play(scenario)


def test_aggregates_join_one_takers_trades_and_can_be_paged(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(trades, "_PAGE", 2)  # Aggregates extend over the history's pages.

    async def scenario(served: ServedApi) -> None:
        async def aggregates(**parameters: object) -> list[dict]:
            return await get(served, "aggTrades", symbol="OAK", **parameters)

        market = TradedMarket(served)
        market.trade("OAK", "100", 1, 2, 3)
        market.pass_time(1)
        market.trade("OAK", "100", 4, taker=Side.SELL)
        market.pass_time(1)
        market.enter("OAK", *((Side.SELL, 5, price) for price in ("100", "101", "101")))
        market.enter("OAK", (Side.BUY, 15, "101"))
        rows = await aggregates()
        assert [(one["f"], one["l"], one["p"], one["q"], one["m"]) for one in rows] == [
            (1, 3, "100", "6", False),
            (4, 4, "100", "4", True),
            (5, 5, "100", "5", False),
            (6, 7, "101", "10", False),
        ]
        from_id = 0
        for row in rows:
            assert await aggregates(fromId=from_id, limit=1) == [row]
            assert await aggregates(fromId=row["a"], limit=1) == [row]
            from_id = row["a"] + 1
        assert await aggregates(fromId=from_id) == []
        assert await aggregates(limit=3) == rows[1:]
        assert await aggregates(startTime=rows[1]["T"], endTime=rows[1]["T"]) == [rows[1]]
        assert await aggregates(endTime=rows[1]["T"], limit=1) == [rows[1]]

    play(scenario)


@pytest.mark.parametrize("path", ["klines", "uiKlines"])
def test_klines_have_true_volumes_and_honor_their_bounds(path: str) -> None:
    async def scenario(served: ServedApi) -> None:
        async def klines(**parameters: object) -> list[list]:
            return await get(served, path, symbol="OAK", interval="1m", **parameters)

        market = TradedMarket(served)
        first_ms = start_of_minute(market)
        market.trade("OAK", "100", 1, 2)
        market.trade("OAK", "102", 4, taker=Side.SELL)
        market.pass_time(125)
        market.trade("OAK", "99", 5)
        rows = await klines()
        assert [row[1:6] + row[7:11] for row in rows] == [
            ["100", "102", "100", "102", "7", "708", 3, "3", "300"],
            ["102", "102", "102", "102", "0", "0", 0, "0", "0"],
            ["99", "99", "99", "99", "5", "495", 1, "5", "495"],
        ]
        assert (rows[0][0], rows[0][6]) == (first_ms, first_ms + MINUTE_MS - 1)
        assert await klines(startTime=0, limit=2) == await klines(endTime=rows[1][0]) == rows[:2]
        assert await klines(startTime=first_ms + 1) == await klines(limit=2) == rows[1:]
        assert await klines(endTime=first_ms - 1) == await klines(startTime=10**17) == []
        assert await klines(endTime=0) == []
        in_microseconds = rows[1][0] * 1_000
        assert await klines(startTime=in_microseconds, endTime=in_microseconds) == [rows[1]]

    play(scenario)


def test_every_interval_covers_the_same_trades_in_every_time_zone() -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        market.trade("OAK", "100", 1)
        market.pass_time(200)
        market.trade("OAK", "102", 4, taker=Side.SELL)
        for text, minutes in (("0", 0), ("8", 480), ("-1:30", -90), ("+05:45", 345)):
            starts, zone = {}, timezone(timedelta(minutes=minutes))
            for interval in INTERVALS:
                rows = await get(served, "klines", symbol="OAK", interval=interval, timeZone=text)
                totals = [sum(Decimal(row[place]) for row in rows) for place in (5, 7, 8, 9)]
                assert totals == [5, 508, 2, 1], interval
                assert all(row[6] + 1 == later[0] for row, later in pairwise(rows))
                starts[interval] = datetime.fromtimestamp(rows[0][0] / 1_000, zone)
            assert {f"{starts[one]:%H:%M}" for one in ("1d", "3d", "1w", "1M")} == {"00:00"}
            assert (starts["1w"].weekday(), starts["1M"].day) == (0, 1)
        assert await get(served, "klines", symbol="OAK", interval="1M", startTime=0, limit=1_000)
        assert await error_code(served, "klines", symbol="OAK", interval="2m") == -1120
        for text in ("14:01", "-13", "UTC"):
            code = await error_code(served, "klines", symbol="OAK", interval="1m", timeZone=text)
            assert code == -1130

    play(scenario)


def test_tickers_cover_their_periods() -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        market.trade("OAK", "90", 9)
        market.pass_time(25 * 3_600)
        market.trade("OAK", "100", 1)
        market.pass_time(600)
        market.trade("OAK", "103", 1)
        market.trade("OAK", "102", 2)
        market.enter("OAK", (Side.BUY, 7, "99"), (Side.SELL, 8, "104"))
        day = await get(served, "ticker/24hr", symbol="OAK")
        assert 0 <= day.pop("closeTime") - day.pop("openTime") - 1_440 * MINUTE_MS < MINUTE_MS
        assert day == {
            "symbol": "OAK",
            "priceChange": "2",
            "priceChangePercent": "2.000",
            "weightedAvgPrice": "101.75",
            "prevClosePrice": "90",
            "lastPrice": "102",
            "lastQty": "2",
            "bidPrice": "99",
            "bidQty": "7",
            "askPrice": "104",
            "askQty": "8",
            "openPrice": "100",
            "highPrice": "103",
            "lowPrice": "100",
            "volume": "4",
            "quoteVolume": "407",
            "firstId": 2,
            "lastId": 4,
            "count": 3,
        }
        for window, volume in (("5m", "3"), ("1h", "4"), ("2d", "13")):
            found = await get(served, "ticker", symbol="OAK", windowSize=window)
            assert found["volume"] == volume
        for window in ("60m", "8d", "1d2h"):
            assert await error_code(served, "ticker", symbol="OAK", windowSize=window) == -1130
        assert await error_code(served, "ticker") == -1102
        average = await get(served, "avgPrice", symbol="OAK")
        last_ms = market.published("OAK")[-1].time_ns // 10**6
        assert average == {"mins": 5, "price": "102.33333333", "closeTime": last_ms}
        for path in ("/24hr", "/tradingDay", ""):
            mini = await get(served, f"ticker{path}", symbols=BOTH, type="MINI")
            assert (mini[1]["count"], mini[1]["firstId"]) == (0, -1)

    play(scenario)


def test_the_trading_day_starts_at_midnight_in_its_time_zone() -> None:
    async def scenario(served: ServedApi) -> None:
        market = TradedMarket(served)
        served.pass_time((-market.now_ns - 600 * 10**9) % (86_400 * 10**9))
        market.trade("OAK", "100", 1)
        market.pass_time(1_200)
        market.trade("OAK", "100", 2)
        for zone, volume, opens in (("0", "2", "00:00"), ("-1:00", "3", "01:00")):
            found = await get(served, "ticker/tradingDay", symbol="OAK", timeZone=zone)
            opened = datetime.fromtimestamp(found["openTime"] / 1_000, UTC)
            assert (found["volume"], f"{opened:%H:%M}") == (volume, opens)
            assert found["closeTime"] - found["openTime"] == 1_440 * MINUTE_MS - 1

    play(scenario)


def test_history_spans_auctions_busts_days_and_a_restart(tmp_path: Path) -> None:
    async def scenario(served: ServedApi) -> None:
        async def assert_volume(volume: str) -> None:
            rows = await get(served, "klines", symbol="OAK", interval="1M", startTime=0)
            listed = await get(served, "historicalTrades", symbol="OAK", fromId=0)
            assert [row[5] for row in rows] == [volume]
            assert sum(int(one["qty"]) for one in listed) == int(volume)
            assert (await get(served, "ticker/24hr", symbol="OAK"))["volume"] == volume

        market = TradedMarket(served)
        market.auction("OAK", "100", 1, 2)
        market.trade("OAK", "150", 50)
        market.bust(market.last_match_id())
        for _ in range(3):
            market.pass_time(120)
            market.new_day()
            market.pass_time(120)
            market.trade("OAK", "101", 10)
        await market.use_database(tmp_path)
        await assert_volume("33")
        served.venue.tables = type(served.venue).tables
        await served.restart()
        await assert_volume("20")  # Without a database, only the last two days are available.

    play(scenario)
