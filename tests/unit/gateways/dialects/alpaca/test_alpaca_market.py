"""Alpaca's market data, assets and calendar by REST, compared with `alpaca_market_table.py`."""

from decimal import Decimal
from urllib.parse import urlencode

import pytest

from oms.gateways.api.schema.text import read_time, write_time
from oms.gateways.dialects.alpaca.market import MARKET
from oms.gateways.dialects.alpaca.market_rows import size
from oms.messages import admin_commands as ac
from oms.messages.enums import KillScope, Phase, Restriction, Side
from oms.venue.timetable.timetable import Timetable
from tests.support.documented import check, check_parameters
from tests.unit.gateways.dialects.alpaca.alpaca_market_table import ENDPOINTS, NOT_OFFERED
from tests.unit.gateways.dialects.alpaca.test_alpaca import ask
from tests.unit.gateways.served_api import ServedApi, play
from tests.unit.gateways.traded_market import with_api_key

DAY_S = 86_400
LONG_AGO = "2020-01-01"
NEW_YORK = Timetable(
    "America/New_York",
    frozenset(range(5)),
    day=(
        (14_400, Phase.PRE_OPEN),
        (34_200, Phase.CONTINUOUS),
        (57_600, Phase.CLOSED),
        (72_000, None),
    ),
    half_day=(),
    holidays={},
    half_days={},
)


async def get(served: ServedApi, path: str, **query: object):
    answer = await ask(served, "GET", f"{path}?{urlencode(query)}")
    assert answer.status == 200, answer.body
    return answer.body


async def pages_of(served: ServedApi, kind: str, **query: object) -> list[list[tuple]]:
    pages, token = [], {}
    while True:
        page = await get(served, f"/stocks/{kind}", **query, **token)
        pages.append([(symbol, row) for symbol, rows in page[kind].items() for row in rows])
        if page["next_page_token"] is None:
            return pages
        token = {"page_token": page["next_page_token"]}


def test_the_table_has_every_endpoint_and_parameter() -> None:
    check_parameters(MARKET, ENDPOINTS)


def test_every_response_has_the_documented_fields() -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        market.auction("OAK", "100", 2, 3)
        market.pass_time(DAY_S)
        market.trade("OAK", "100.5", 4)
        valid = {"symbols": "OAK,ELM", "timeframe": "1Min", "start": "2026-09-01", "feed": "sip"}
        valid |= {"end": "2026-12-31", "asof": "2026-09-01", "currency": "USD"}
        for name, endpoint in ENDPOINTS.items():
            path = name.removeprefix("GET /v2").format(symbol="OAK", asset="OAK")
            query = {key: valid[key] for key in endpoint.honored.split() if key in valid}
            body = await get(served, path, **query)
            assert "OAK" in str(body) or "stocks" not in path
            check(body, endpoint.response)
            for key in endpoint.rejected.split():
                assert key in (await ask(served, "GET", f"{path}?{key}=1")).body["message"]
        for path in NOT_OFFERED:
            assert "is not supported" in (await ask(served, "GET", path)).body["message"]

    play(scenario)


@pytest.mark.parametrize("kind", ["trades", "bars"])
def test_pages_continue_across_symbols_days_and_a_restart(kind, tmp_path) -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        for day in range(4):
            market.new_day()
            market.trade("OAK", f"10{day}", 1)
            market.trade("ELM", f"5{day}", 1)
            market.pass_time(DAY_S)
        query = {"symbols": "OAK,ELM", "start": LONG_AGO}
        query |= {"timeframe": "1Day"} if kind == "bars" else {}
        rejected = await ask(served, "GET", f"/stocks/{kind}?{urlencode(query)}")
        assert (rejected.status, rejected.body["quorate"]["code"]) == (422, "NOT_OFFERED")
        await market.use_database(tmp_path)
        price = "c" if kind == "bars" else "p"
        for sort, days in (("asc", range(4)), ("desc", range(3, -1, -1))):
            expected = [(s, base + day) for s, base in (("ELM", 50), ("OAK", 100)) for day in days]
            for limit in (1, 3, 4, 8):
                pages = await pages_of(served, kind, **query, sort=sort, limit=limit)
                found = [[(symbol, row[price]) for symbol, row in page] for page in pages]
                assert found == [expected[at : at + limit] for at in range(0, 8, limit)]

        del query["symbols"]
        token = (await get(served, f"/stocks/OAK/{kind}", **query, limit=3))["next_page_token"]
        await served.restart()
        last = await get(served, f"/stocks/OAK/{kind}", **query, page_token=token)
        assert ([row[price] for row in last[kind]], last["next_page_token"]) == ([103], None)
        other = await ask(
            served, "GET", f"/stocks/ELM/{kind}?{urlencode(query)}&page_token={token}"
        )
        assert "page_token" in other.body["message"]

    play(scenario)


def test_a_period_includes_both_bounds_to_the_nanosecond_and_starts_today_by_default() -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        market.trade("OAK", "99", 1)
        market.pass_time(DAY_S)
        for price in ("100", "101", "102"):
            market.trade("OAK", price, 1)

        async def prices(**query: str) -> list[float]:
            return [
                row["p"] for row in (await get(served, "/stocks/OAK/trades", **query))["trades"]
            ]

        first, _, middle, _ = (one.time_ns for one in market.published("OAK"))
        assert await prices() == [100, 101, 102]
        assert await prices(start=write_time(middle), end=write_time(middle)) == [101]
        assert await prices(start=write_time(middle + 1)) == [102]
        assert await prices(start=write_time(middle).replace("Z", "-00:01")) == []
        assert await prices(end=write_time(middle - 1)) == [100]
        assert await prices(start=LONG_AGO, end=write_time(first)[:10]) == [99]
        assert await prices(start="0001-01-01T00:00:00Z", end="9999-12-31") == [99, 100, 101, 102]

    play(scenario)


def test_a_page_without_a_limit_has_the_default_size(monkeypatch) -> None:
    async def scenario(served: ServedApi) -> None:
        with_api_key(served).trade("OAK", "100", 1, 1, 1, 1)
        assert [len(page) for page in await pages_of(served, "trades", symbols="OAK")] == [3, 1]

    monkeypatch.setattr("oms.gateways.dialects.alpaca.market.PAGE_ROWS", 3)
    play(scenario)


def test_bars_of_every_unit_count_their_trades_and_weigh_their_prices() -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        market.trade("OAK", "100", 1, 2)  # on Monday, 2026-09-21, at 14:13 UTC
        market.trade("OAK", "104", 1)
        starts = {
            "1Min": "09-21T14:13",
            "15T": "09-21T14:00",
            "4Hour": "09-21T12:00",
            "1H": "09-21T14:00",
            "1Day": "09-21T00:00",
            "1W": "09-21T00:00",
            "1Month": "09-01T00:00",
            "3M": "07-01T00:00",
            "12Month": "01-01T00:00",
        }
        figures = {"o": 100, "h": 104, "l": 100, "c": 104, "v": 4, "n": 3, "vw": 101}
        for timeframe, start in starts.items():
            found = await get(served, "/stocks/OAK/bars", timeframe=timeframe, start=LONG_AGO)
            assert found["bars"] == [{"t": f"2026-{start}:00Z"} | figures], timeframe
        served.server._service.venue.timetable = lambda: NEW_YORK
        day = {"timeframe": "1Day", "start": "2026-09-21", "end": "2026-09-21"}
        (bar,) = (await get(served, "/stocks/OAK/bars", **day))["bars"]
        assert bar["t"] == "2026-09-21T04:00:00Z"

    play(scenario)


def test_an_adjustment_converts_the_bars_before_a_split(tmp_path) -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        market.trade("OAK", "100", 3)
        market.pass_time(120)
        market.split("OAK", 4, 1)
        market.trade("OAK", "26", 5)
        path = "/stocks/OAK/bars?timeframe=1Min&adjustment="
        assert "reporting database" in (await ask(served, "GET", f"{path}all")).body["message"]
        await market.use_database(tmp_path)
        raw, adjusted = [(100, 100, 3), (26, 26, 5)], [(25, 25, 12), (26, 26, 5)]
        expected = {"raw": raw, "dividend": raw, "split": adjusted, "all": adjusted}
        for word, rows in (expected | {"dividend,split": adjusted}).items():
            bars = (await ask(served, "GET", path + word)).body["bars"]
            assert [(bar["c"], bar["vw"], bar["v"]) for bar in bars] == rows, word
        market.split("OAK", 1, 4)
        market.write_database()
        bars = (await ask(served, "GET", f"{path}split")).body["bars"]
        assert [(bar["c"], bar["vw"], bar["v"]) for bar in bars] == [(100, 100, 3), (104, 104, 1)]
        assert all(type(bar["v"]) is int for bar in bars)

    play(scenario)


def test_latest_values_outlast_a_new_day_and_leave_out_busted_trades() -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        market.trade("OAK", "100", 2)
        market.pass_time(DAY_S)
        market.new_day()
        assert (await get(served, "/stocks/OAK/trades/latest"))["trade"]["p"] == 100
        market.auction("OAK", "101", 3, 4)
        market.trade("OAK", "102", 1)
        market.bust(market.last_match_id())
        market.enter("OAK", (Side.BUY, 5, "99"), (Side.SELL, 6, "103"))
        quoted_ns = market.now_ns
        market.pass_time(90)

        snapshots = await get(served, "/stocks/snapshots", symbols="OAK,ELM")
        trade, quote, *bars = snapshots["OAK"].values()
        assert (trade["p"], trade["s"], trade["c"]) == (101, 7, ["@", "X"])
        assert [quote[name] for name in ("bp", "bs", "ap", "as")] == [99, 5, 103, 6]
        assert read_time(quote["t"]) == quoted_ns
        assert [(bar["c"], bar["v"]) for bar in bars] == [(101, 7), (101, 7), (100, 2)]
        assert list(snapshots["ELM"]) == ["latestQuote"]
        for kind, row in (("trade", trade), ("bar", bars[0])):
            several = await get(served, f"/stocks/{kind}s/latest", symbols="OAK,ELM")
            assert several == {f"{kind}s": {"OAK": row}}
        assert (await ask(served, "GET", "/stocks/ELM/bars/latest")).status == 404

    play(scenario)


def test_a_value_that_cannot_be_honored_is_rejected_by_name() -> None:
    wrong = {
        "limit": ("0", "10001", "x"),
        "sort": ("up",),
        "timeframe": ("60Min", "24Hour", "2Day", "2Week", "13Month", "0Min", "1Sec"),
        "feed": ("otc", "delayed_sip"),
        "adjustment": ("raw,none",),
        "asof": ("yesterday",),
        "currency": ("JPY",),
        "start": ("9:30",),
        "end": ("2019-12-31",),
        "page_token": ("x", "W10=", "é"),
    }

    async def scenario(served: ServedApi) -> None:
        with_api_key(served)
        valid = {"timeframe": "59Min", "start": LONG_AGO, "limit": 10_000, "asof": "-"}
        assert (await get(served, "/stocks/OAK/bars", **valid))["bars"] == []
        for name, values in wrong.items():
            for value in values:
                query = urlencode(valid | {name: value})
                answer = await ask(served, "GET", f"/stocks/OAK/bars?{query}")
                assert (answer.status, answer.body["message"].split()[0]) == (422, name), value

    play(scenario)


def test_a_fraction_of_a_share_is_not_rounded() -> None:
    assert [repr(size(Decimal(text))) for text in ("100.0000", "0.0005")] == ["100", "0.0005"]


def test_assets_are_filtered_found_by_id_and_show_their_restrictions() -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        for query, symbols in (
            (
                {"status": "active", "asset_class": "us_equity", "exchange": "NASDAQ"},
                ["OAK", "ELM"],
            ),
            ({"status": "inactive"}, []),
            ({"asset_class": "crypto"}, []),
            ({"exchange": "NYSE"}, []),
            ({"attributes": "has_options"}, []),
        ):
            assert [one["symbol"] for one in await get(served, "/assets", **query)] == symbols
        assert "status" in (await ask(served, "GET", "/assets?status=new")).body["message"]
        assert (await ask(served, "GET", "/assets/ASH")).status == 404
        asset = await get(served, "/assets/ELM")
        assert (asset["shortable"], asset["fractionable"]) == (True, False)
        assert await get(served, f"/assets/{asset['id']}") == asset
        market.administer(ac.SetRestriction, 2, 0, Restriction.NO_SHORT)
        assets = await get(served, "/assets")
        assert [(one["tradable"], one["shortable"]) for one in assets] == [
            (True, True),
            (True, False),
        ]
        market.administer(ac.SetKill, KillScope.INSTRUMENT, 1, 1)
        killed = await get(served, "/assets/OAK")
        assert (killed["tradable"], killed["borrow_status"]) == (False, "hard_to_borrow")
        market.administer(ac.SetPhase, 2, Phase.HALTED)  # Alpaca reports a halt only as a status.
        assert (await get(served, "/assets/ELM"))["tradable"]

    play(scenario)


def test_the_calendar_covers_any_period_with_the_hours_of_the_schedule() -> None:
    async def scenario(served: ServedApi) -> None:
        with_api_key(served)
        days = await get(served, "/calendar", start="2024-01-01", end="2026-12-31T00:00:00Z")
        assert len(days) == 366 + 365 + 365
        served.server._service.venue.timetable = lambda: NEW_YORK
        hours = {"open": "09:30", "close": "16:00", "session_open": "0400", "session_close": "2000"}
        assert await get(served, "/calendar", end="1970-01-05") == [
            {"date": f"1970-01-0{day}"} | hours for day in (1, 2, 5)
        ]
        assert (await get(served, "/calendar", start="2029-12-01"))[-1]["date"] == "2029-12-31"
        assert (await ask(served, "GET", "/calendar?end=9999-12-31")).status == 422

    play(scenario)


def test_a_trade_of_less_than_the_lot_size_is_an_odd_lot() -> None:
    async def scenario(served: ServedApi) -> None:
        market = with_api_key(served)
        market.trade("OAK", "100", 9, 10)
        market.administer(ac.SetInstrument, 1, 10, 100, 0, 1_000, 1_000)
        served.venue.run()
        trades = (await get(served, "/stocks/OAK/trades", start=LONG_AGO))["trades"]
        assert [one["c"] for one in trades] == [["@", "I"], ["@"]]

    play(scenario)
