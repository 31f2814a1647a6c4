"""A reporting database that has stopped gives no outdated result without a mark or a rejection."""

import pytest

from oms.gateways.api.stored import past_days
from oms.messages import admin_commands as ac
from tests.unit.gateways import readers
from tests.unit.gateways.http.reports.test_http_reports import reporting  # noqa: F401 - a fixture
from tests.unit.gateways.reporting import NOBODY
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import TradedMarket


def test_orders_that_have_ended_since_the_database_stopped(reporting):  # noqa: F811
    async def scenario(it):
        async def get(path):
            return (await it.api.call("GET", f"/v1/{path}")).body

        async def enter(name):
            entered = await it.api.call("POST", "/v1/orders", order(name, time_in_force="GTC"))
            return f"orders/{entered.body['order_id']}"

        await it.use("U1")
        date = it.venue.engine.directory().trading_date
        dated, report = (
            f"orders?account=A1&trading_date={date}",
            f"reports/orders?date={date}&partial=true",
        )
        stored = await enter("stored")
        it.api.new_day()
        it.write()
        unstored = await enter("unstored")
        for path in (stored, unstored):
            assert (await it.api.call("DELETE", f"/v1/{path}")).status == 200
        assert not (await get(report))["missing_days"]  # A finished day does not change.
        assert (await get("reports/orders?partial=true"))["missing_days"]
        assert (await get(f"{dated}&open=false"))["may_be_incomplete"]
        assert not (await get(dated)).get("may_be_incomplete")  # The gateway has the new state.

        for _ in range(2):
            it.api.new_day()
        assert [(await get(path))["code"] for path in (stored, unstored)] == ["NOT_YET"] * 2
        it.api.pass_time(120 * 10**9)
        it.venue.forget_past()
        await enter("newest")
        await it.api.restart()
        assert (await get(dated))["may_be_incomplete"]
        for path in (stored, unstored, "links/99"):
            assert (await get(path))["code"] == "NOT_YET", path
        assert (await get("orders/1"))["ord_status"] == "FILLED"
        shortened = await get("instruments/OAK/statistics")

        it.write()
        whole = await get("instruments/OAK/statistics")
        assert not (await get(report))["missing_days"]
        assert not (await get(dated)).get("may_be_incomplete")
        for path in (stored, unstored):
            assert (await get(path))["ord_status"] == "CANCELED"
        for path in ("orders/99", "links/99"):
            assert (await get(path))["code"] == "NOT_FOUND"
        assert (float(shortened["qty"]), float(whole["qty"])) == (0, 10)
        assert shortened["since"] > whole["since"]

    reporting(scenario)


@pytest.mark.parametrize("is_next_day_open", [False, True])
def test_a_bust_after_the_close_marks_what_it_changes(reporting, is_next_day_open):  # noqa: F811
    async def scenario(it):
        async def read_day():
            paths = {name: f"reports/{name}?date={date}&partial=true" for name in reports}
            paths["statement"] += "&account=A1"
            paths["executions"] = f"executions?account=A1&trading_date={date}"
            found = {}
            for name, path in paths.items():
                await it.use("U1" if name == "executions" else "AUDIT")
                body = (await it.api.call("GET", f"/v1/{path}")).body
                is_marked = bool(body.get("missing_days") or body.get("may_be_incomplete"))
                found[name] = body["executions" if name == "executions" else "rows"], is_marked
            return found

        reports = ("fills", "trades", "market", "admin", "statement")
        date = it.venue.engine.directory().trading_date
        (trade,) = await it.rows("AUDIT", "trades")
        readers.as_owner(it.venue, (ac.EndDay,))
        it.venue.apply([])
        it.write()
        it.act("BOSS", ac.BustTrade(*NOBODY, int(trade["match_id"])))
        if is_next_day_open:
            it.api.new_day()
        stale = await read_day()
        it.write()
        current = await read_day()
        assert current["executions"][0][0]["is_busted"]
        for name, (rows, is_marked) in current.items():
            assert not is_marked, name
            assert stale[name][1] or stale[name][0] == rows, name

    reporting(scenario)


def test_statistics_that_lack_the_start_of_their_window_are_marked(tmp_path):
    weekly = "/binance/api/v3/ticker?symbol=OAK&windowSize=7d"

    async def scenario(api):
        market = TradedMarket(api)
        await market.use_database(tmp_path)
        market.trade("OAK", "100", 10)
        for _ in range(3):
            market.pass_time(120)
            market.new_day()
        await api.restart(is_past_kept=False)
        database = api.server._service.venue.past_days
        database.is_turned_off = lambda: True
        shortened = await api.call("GET", weekly)
        assert float(shortened.body["volume"]) == 0
        assert "trades before" in shortened.headers["quorate-incomplete"]

        market.write_database()
        database.is_turned_off = lambda: False
        whole = await api.call("GET", weekly)
        assert whole.status == 200, whole.body
        assert float(whole.body["volume"]) == 10
        assert "quorate-incomplete" not in whole.headers

    play(scenario)


def test_a_split_that_the_database_lacks_is_not_shown_as_a_fall(tmp_path, monkeypatch):
    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)
    daily, statistics = "/binance/api/v3/ticker/24hr?symbol=OAK", "/v1/instruments/OAK/statistics"

    async def scenario(api):
        market = TradedMarket(api)
        market.trade("OAK", "100", 10)
        await market.use_database(tmp_path)
        await api.log_in()
        market.split("OAK", 2, 1)
        assert (await api.call("GET", daily)).body["code"] == -1001
        assert (await api.call("GET", statistics)).body["code"] == "NOT_YET"

        database = api.server._service.venue.past_days
        database.is_turned_off = lambda: True
        assert "splits" in (await api.call("GET", daily)).headers["quorate-incomplete"]
        for path in ("/v1/orders/99", "/v1/links/99"):
            assert "`history` is turned off" in (await api.call("GET", path)).body["detail"]

        market.write_database()
        adjusted = await api.call("GET", daily)
        assert "quorate-incomplete" not in adjusted.headers
        assert [float(adjusted.body[name]) for name in ("priceChange", "volume")] == [0, 20]
        assert (await api.call("GET", statistics)).body["open_price"] == "50"

    play(scenario)
