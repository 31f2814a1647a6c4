"""The newest bars before a time, across trading days (docs/protocols/http.md)."""

import itertools
import sqlite3
from decimal import Decimal
from urllib.parse import urlencode
from zoneinfo import ZoneInfo

import pytest

from oms.datadir.paper_mark import PaperMark
from oms.gateways.api.handlers import bar_pages
from oms.gateways.api.schema.text import read_time, write_time
from oms.venue.history.queries import stored_trades
from oms.venue.history.queries.minutes import DAY_NS, FOREVER, MINUTE_NS
from tests.unit.gateways.dialects.alpaca.test_alpaca_market import get
from tests.unit.gateways.served_api import play
from tests.unit.gateways.traded_market import with_api_key

TIMEFRAMES = {1: ("1Min", "1m"), 15: ("15Min", "15m"), 60: ("1Hour", "1h"), 1440: ("1Day", "1d")}
FIGURES = ("open", "high", "low", "close", "qty")


async def request(served, symbol="OAK", **query):
    return await served.call("GET", f"/v1/instruments/{symbol}/bars?{urlencode(query)}")


async def page_of(served, symbol="OAK", **query):
    response = await request(served, symbol, **query)
    assert response.status == 200, response.body
    return response.body


def rows_of(bars):
    return [(read_time(bar["time"]), *(Decimal(bar[name]) for name in FIGURES)) for bar in bars]


async def all_rows(served, **query):
    page = await page_of(served, **query)
    bars = page["bars"]
    while "next_before" in page:
        page = await page_of(served, before=page["next_before"], **query)
        assert len(page["bars"]) <= query["limit"]
        bars = page["bars"] + bars
    return rows_of(bars)


async def alpaca_rows(served, minutes, **query):
    query = {"timeframe": TIMEFRAMES[minutes][0], "start": "2001-01-01"} | query
    bars = (await get(served, "/stocks/OAK/bars", **query))["bars"]
    return [(read_time(bar["t"]), *(Decimal(str(bar[name])) for name in "ohlcv")) for bar in bars]


def model_rows(trades, minutes, split_ns=0):
    rows, length_ns = [], minutes * MINUTE_NS
    for number, group in itertools.groupby(trades, lambda one: one.time_ns // length_ns):
        ratios = [(one, 2 if one.time_ns < split_ns else 1) for one in group]
        prices = [one.price / ratio for one, ratio in ratios]
        qty = sum(one.qty * ratio for one, ratio in ratios)
        rows.append((number * length_ns, prices[0], max(prices), min(prices), prices[-1], qty))
    return rows


def test_pages_equal_a_model_and_the_bars_of_both_dialects(tmp_path):
    async def scenario(served):
        market, base, split_ns = with_api_key(served), 100, 0
        for day in range(5):
            market.new_day()
            for number, seconds in enumerate((5, 70, 1_000, 4_000, 80_000)):
                if (day, number) == (2, 1):
                    market.split("OAK", 2, 1)
                    base, split_ns = 50, market.now_ns
                trade = market.auction if number == 3 else market.trade
                trade("OAK", f"{base + (day + number * 3) % 7 / 10:.2f}", number + 1, 2)
                market.trade("ELM", "50", 1)
                market.pass_time(seconds)
        await market.use_database(tmp_path)
        await served.log_in()
        trades = market.published("OAK")
        for minutes, (_, interval) in TIMEFRAMES.items():
            raw = await all_rows(served, minutes=minutes, limit=4)
            assert raw == model_rows(trades, minutes) == await alpaca_rows(served, minutes)
            adjusted = await all_rows(served, minutes=minutes, limit=4, adjusted="true")
            assert adjusted == model_rows(trades, minutes, split_ns)
            assert adjusted == await alpaca_rows(served, minutes, adjustment="split")
            end = trades[-1].time_ns // 10**6
            path = f"/binance/api/v3/klines?symbol=OAK&interval={interval}&endTime={end}"
            klines = (await served.call("GET", path)).body
            rows = [(one[0] * 10**6, *map(Decimal, one[1:6])) for one in klines if one[8]]
            assert rows
            assert rows == raw[-len(rows) :]

    play(scenario)


def test_a_simulated_past_is_marked_and_adjusted(tmp_path, monkeypatch):
    async def scenario(served):
        market = with_api_key(served)
        mark = PaperMark(market.now_ns, ["OAK"], account_id=1)
        market.pass_time(2 * 86_400)
        market.trade("OAK", "100", 1)
        market.split("OAK", 2, 1)
        await market.use_database(tmp_path)
        await served.log_in()
        market.request.call.venue.paper = mark
        for minutes in TIMEFRAMES:
            bars = (await page_of(served, minutes=minutes, limit=30, adjusted="true"))["bars"]
            assert [bar.get("is_simulated") for bar in bars] == [True] * 29 + [None]
            rows = await alpaca_rows(served, minutes, adjustment="split", sort="desc", limit=30)
            assert rows_of(bars) == rows[::-1]
        assert 1_290 < len(await all_rows(served, minutes=1440, limit=1_000)) < 1_310
        assert (await page_of(served, "ELM", limit=5))["bars"] == []

        async def new_york(_):
            return ZoneInfo("America/New_York")

        monkeypatch.setattr(bar_pages, "time_zone", new_york)
        page = await page_of(served, minutes=1440, limit=1)
        assert page["time_zone"] == "America/New_York"
        assert page["bars"][0]["time"][11:16] in {"04:00", "05:00"}

    play(scenario)


def test_a_page_has_no_trade_after_its_seq(tmp_path, monkeypatch):
    async def scenario(served):
        market = with_api_key(served)
        market.trade("OAK", "100", 1)
        market.split("OAK", 2, 1)
        await market.use_database(tmp_path)
        await served.log_in()
        query = {"minutes": 60, "limit": 5, "adjusted": "true"}
        expected, history = await page_of(served, **query), market.request.call.venue.history
        splits = history.splits

        async def trade_meanwhile(symbol):
            market.trade("OAK", "50", 7)
            while (await history.tape(symbol)).seq == int(expected["seq"]):
                await served.call("GET", "/v1/instruments/OAK/book")
            return await splits(symbol)

        monkeypatch.setattr(history, "splits", trade_meanwhile)
        assert await page_of(served, **query) == expected

    play(scenario)


def test_without_a_database_the_page_states_its_start():
    async def scenario(served):
        market = with_api_key(served)
        for _ in range(4):
            market.pass_time(86_400)
            market.new_day()
            market.trade("OAK", "100", 1)
        await served.restart()
        await served.log_in()
        page = await page_of(served, minutes=1440, limit=9)
        since_ns = read_time(page["complete_since"])
        kept = [one for one in market.published("OAK") if one.time_ns >= since_ns]
        assert len(kept) == 2
        assert rows_of(page["bars"]) == model_rows(kept, 1440)
        assert "next_before" not in page

    play(scenario)


def test_the_work_for_a_page_does_not_grow_with_the_age(tmp_path, monkeypatch):
    days_read, read = [], stored_trades.bars

    def counted(db, instrument_id, **period):
        days_read.append(period["since_ns"])
        return read(db, instrument_id, **period)

    async def scenario(served):
        market, work = with_api_key(served), []
        market.trade("ELM", "50", 1)
        for days in (35, 70):
            for _ in range(days):
                market.pass_time(86_400)
                market.trade("OAK", "100", 1)
            for _ in range(2):
                market.new_day()
            await market.use_database(tmp_path)
            await served.log_in()
            for symbol, minutes, limit in (("OAK", 1, 9), ("OAK", 1440, 9), ("ELM", 1, 500)):
                days_read.clear()
                page = await page_of(served, symbol, minutes=minutes, limit=limit)
                work.append(len(days_read))
        assert work[:3] == work[3:]
        assert max(work) <= bar_pages.SEARCHED_DAYS_MIN + 1
        assert page["bars"] == []
        assert len(await all_rows(served, symbol="ELM", limit=500)) == 1

    monkeypatch.setattr(stored_trades, "bars", counted)
    play(scenario)


def test_stored_bars_do_not_read_the_trades_of_other_instruments(tmp_path):
    async def scenario(served):
        market, work = with_api_key(served), []
        market.venue.tables = tmp_path / "tables"
        market.trade("ELM", "50", 1)
        for _ in range(2):
            for _ in range(10):
                market.trade("OAK", "100", *[1] * 50)
            market.write_database()
            db, steps = sqlite3.connect(market.venue.tables), itertools.count()
            db.set_progress_handler(lambda steps=steps: next(steps) < 0, 1)
            assert stored_trades.bars(db, 2, since_ns=0, before_ns=FOREVER, step_ns=DAY_NS)
            work.append(next(steps))
            db.close()
        assert work[1] - work[0] < 500  # That is less than one step for each new trade.

    play(scenario)


@pytest.mark.parametrize(
    ("query", "field"),
    [
        ({"limit": 0}, "limit"),
        ({"limit": 1_001}, "limit"),
        ({"before": write_time(DAY_NS)}, "before"),
        ({"limit": 1, "before": "2026-02-31T00:00:00Z"}, "before"),
        ({"limit": 1, "since": write_time(DAY_NS)}, "since"),
        ({"limit": 1, "trading_date": "20260302"}, "trading_date"),
    ],
)
def test_a_parameter_that_cannot_apply_is_rejected(query, field):
    async def scenario(served):
        await served.log_in()
        response = await request(served, **query)
        assert response.status in {400, 422}
        assert field in response.body["detail"]
        assert (await request(served, "NONE", limit=1)).status == 404
        for before in ("1970-01-01T00:00:00Z", "2200-01-01T00:00:00Z"):
            assert (await page_of(served, minutes=1440, limit=1_000, before=before))["bars"] == []

    play(scenario)
