"""The console's feed and the polled routes do work only for what has changed."""

import asyncio
import json
from unittest import mock

from oms.gateways.api import describe
from oms.gateways.http.console import feed
from tests.unit.gateways.administered_api import play_administered
from tests.unit.gateways.http.console.test_http_console import trade
from tests.unit.gateways.http.test_http_stream import until

CATALOG = "/v1/console/catalog"


async def request(socket, **fields):
    await socket.send(json.dumps({"op": "console"} | fields, separators=(",", ":")))


def test_a_console_receives_the_quotes_that_it_shows(monkeypatch):
    monkeypatch.setattr(feed, "PERIOD_S", 0.01)
    monkeypatch.setattr(feed, "CONSOLES_AT_ONCE", 1)

    async def quotes(socket):
        return (await until(socket, "quotes"))[0]["quotes"]

    async def scenario(world):
        world.own("add-instrument", symbol="YEW", reference_price="50", phase="HALTED")
        await world.api.log_in()
        async with world.api.stream() as first, world.api.stream() as second:
            for socket in (first, second):
                await request(socket, show=["OAK"])
                assert list(await quotes(socket)) == ["OAK"]
            await request(second, show=["YEW"], hide=["OAK"])
            assert await quotes(second) == {"YEW": ["HALTED", None, "50", False, "1:1 0"]}
            assert await quotes(second) == {"YEW": ["HALTED", None, "50", True, "1:1 0"]}
            await trade(world.api, "100.25")
            quote = (await quotes(first))["OAK"]
            if quote[1] is None:  # The feed has run between the trade's two orders.
                quote = (await quotes(first))["OAK"]
            assert quote[:2] == ["CONTINUOUS", "100.25"]
            world.own("set-phase", symbol="YEW", phase="CLOSED")
            assert await quotes(second) == {"YEW": ["CLOSED", None, "50", False, "1:1 0"]}
            for show, code in ((["NONE"], "NOT_FOUND"), (["OAK"] * 1_001, "MALFORMED")):
                await request(first, show=show)
                assert (await until(first, "error"))[0]["code"] == code

    play_administered(scenario)


def test_an_internal_error_in_a_request_is_logged_and_closes_the_stream(monkeypatch):
    monkeypatch.setattr(feed.Catalog, "update", mock.Mock(side_effect=KeyError))

    async def scenario(world):
        api = world.api
        await api.log_in()
        async with api.stream() as socket, asyncio.timeout(20):
            await request(socket)
            await socket.wait_closed()
        assert socket.close_code == 1011
        assert api.log.getvalue().count("request_fault") == 1
        api.log.truncate(0)

    play_administered(scenario)


def test_the_catalog_keeps_its_version_through_trades_a_new_day_and_a_restart():
    async def scenario(world):
        api = world.api
        api.token = ""
        assert (await api.call("GET", CATALOG)).status == 401
        await api.log_in()
        before = (await api.call("GET", CATALOG)).body
        await trade(api, "100.25")
        api.new_day()
        await api.restart()
        await api.log_in()
        assert (await api.call("GET", CATALOG)).body == before

    play_administered(scenario)


def test_a_changed_tick_table_reaches_both_lists():
    async def scenario(world):
        world.own("set-tick-table", name="T", rows=["0:0.05"])
        world.own("assign-tick-table", symbol="OAK", name="T")
        for tick in ("0.05", "0.01"):
            world.own("set-tick-table", name="T", rows=[f"0:{tick}"])
            await world.caught_up()
            for path in (CATALOG, "/v1/instruments"):
                oak, *_ = (await world.call("U1", "GET", path)).body["instruments"]
                assert oak["ticks"] == [{"price": "0", "tick": tick}]

    play_administered(scenario)


def test_a_poll_describes_only_changed_instruments_and_reads_no_keys():
    async def scenario(world):
        api = world.api
        await api.log_in()
        await api.call("GET", "/v1/instruments")
        await trade(api, "100.25")
        with mock.patch.object(describe, "instrument", wraps=describe.instrument) as described:
            oak, *others = (await api.call("GET", "/v1/instruments")).body["instruments"]
        assert others
        assert (oak["last_price"], described.call_count) == ("100.25", 1)
        with mock.patch.object(api.server._service.shared.logins.identity, "seal_keys") as read:
            assert (await api.call("GET", "/v1/me")).body["administration"] is None
        read.assert_not_called()

    play_administered(scenario)
