"""What a gateway does differently in a drill (docs/reference/drill-venue.md)."""

from datetime import date, datetime
from decimal import Decimal
from itertools import islice, pairwise
from zoneinfo import ZoneInfo

import pytest

from oms.datadir import drill_mark
from oms.gateways.api.prices.candles import Interval
from oms.gateways.api.prices.computed_bars import ComputedPast
from oms.gateways.api.schema.text import read_time, write_time
from oms.venue.history.queries.minutes import DAY_MINUTES, DAY_NS, FOREVER, MINUTE_NS
from tests.unit.gateways.dialects.alpaca.test_alpaca_market import get, pages_of
from tests.unit.gateways.dialects.binance.test_binance_trading_methods import hooks_in
from tests.unit.gateways.served_api import play
from tests.unit.gateways.traded_market import with_api_key

NEW_YORK = ZoneInfo("America/New_York")


@pytest.fixture
def hooks(tmp_path):
    return hooks_in(tmp_path)


@pytest.mark.parametrize(("is_drill", "prices"), [(True, [99, 101]), (False, [99, 95, 101])])
def test_only_a_drill_hides_the_trades_of_earlier_scenarios(hooks, tmp_path, is_drill, prices):
    async def scenario(served):
        market = with_api_key(served)
        market.trade("OAK", "99", 1)  # This trade stands for the history of --past.
        if is_drill:
            drill_mark.write(tmp_path, drill_mark.DrillMark(market.now_ns))
        market.trade("OAK", "95", 1)
        assert (await get(served, "/stocks/OAK/snapshot"))["dailyBar"]["l"] == 95
        served.venue.reset_ns = market.now_ns
        market.trade("OAK", "101", 1)

        snapshot = await get(served, "/stocks/OAK/snapshot")
        assert "prevDailyBar" not in snapshot
        assert [one["p"] for one in (await get(served, "/stocks/OAK/trades"))["trades"]] == prices
        [kline] = (await served.call("GET", "/binance/api/v3/klines?symbol=OAK&interval=1d")).body
        await served.log_in()
        native = (await served.call("GET", "/v1/instruments/OAK/trades")).body["trades"]
        assert sorted(float(one["price"]) for one in native) == sorted(prices)
        assert snapshot["dailyBar"]["l"] == float(kline[3]) == min(prices)

    play(scenario, hooks=hooks)


def test_computed_and_traded_bars_form_one_history(hooks, tmp_path):
    async def scenario(served):
        market = with_api_key(served)
        drill_mark.write(tmp_path, drill_mark.DrillMark(market.now_ns, has_stocks=True))
        market.trade("OAK", "105", 1)
        start = write_time(market.now_ns - 420 * DAY_NS)

        async def days(**query):
            pages = await pages_of(
                served, "bars", symbols="OAK", timeframe="1Day", start=start, **query
            )
            return [row for page in pages for _, row in page]

        bars = await days()
        assert len(bars) in {300, 301}  # These are 60 weeks, and today can be a Sunday.
        assert bars == await days(limit=70) == (await days(limit=70, sort="desc"))[::-1]
        assert all(date.fromisoformat(bar["t"][:10]).weekday() < 5 for bar in bars[:-1])
        assert all(
            0 < bar["l"] <= bar[name] <= bar["h"] for bar in bars for name in ("o", "c", "vw")
        )
        snapshot = await get(served, "/stocks/OAK/snapshot")
        assert [snapshot["prevDailyBar"], snapshot["dailyBar"]] == bars[-2:]
        hours = (await get(served, "/stocks/OAK/bars", timeframe="1Hour"))["bars"]
        assert (bars[-1]["o"], bars[-1]["c"]) == (hours[0]["o"], 105)
        assert bars[-1]["v"] == sum(hour["v"] for hour in hours)
        weeks = (await get(served, "/stocks/OAK/bars", timeframe="1Week", start=start))["bars"]
        for rows, form, expected in ((bars, "%H:%M", "00:00"), (weeks, "%u %H:%M", "1 00:00")):
            starts = (datetime.fromisoformat(row["t"]).astimezone(NEW_YORK) for row in rows)
            assert {one.strftime(form) for one in starts} == {expected}

    play(scenario, hooks=hooks)


@pytest.mark.parametrize("later_minutes", [1, 45, 300])
@pytest.mark.parametrize(("hour", "count"), [("15", 200), ("06", 60)])
def test_a_later_scenario_has_the_same_days_and_the_same_recent_minutes(later_minutes, hour, count):
    began_ns = read_time(f"2026-03-04T{hour}:30:20Z")

    def newest(minutes, reset_ns, symbol="AAPL"):
        past = ComputedPast(symbol, Decimal(100), began_ns=began_ns, reset_ns=reset_ns)
        interval = Interval(minutes, zone=ZoneInfo("America/New_York"))
        bars = past.bars(interval, range(FOREVER), newest_first=True)
        return [bar._replace(start_ns=0) for bar in islice(bars, count)]

    for minutes in (1, DAY_MINUTES):
        bars = newest(minutes, began_ns)
        assert bars == newest(minutes, began_ns + later_minutes * MINUTE_NS)
        assert bars != newest(minutes, began_ns, "MSFT")
        assert bars[0].close == 100
    assert all(later.open == earlier.close for later, earlier in pairwise(newest(1, began_ns)))
