"""Bars with `adjusted=true` count the shares that exist at the end of their trading day."""

import pytest

from tests.unit.gateways.served_api import ServedApi, play
from tests.unit.gateways.traded_market import TradedMarket


async def bars(api: ServedApi, query: str) -> list[list[str]]:
    await api.log_in()
    response = await api.call("GET", f"/v1/instruments/OAK/bars?{query}")
    assert response.status == 200, response.body
    return [list(bar.values())[1:] for bar in response.body["bars"]]


@pytest.mark.parametrize("pause_s", [0, 120])
def test_a_split_during_the_day(tmp_path, pause_s):
    """Without pauses, the days and the splits are all in one minute."""

    async def scenario(api: ServedApi) -> None:
        market = TradedMarket(api)
        market.pass_time(60.5 - market.now_ns / 10**9 % 60)
        market.trade("OAK", "98", 1)
        market.new_day()
        day = api.venue.engine.directory().trading_date
        market.trade("OAK", "100", 10)
        market.trade("OAK", "102", 10)
        market.pass_time(pause_s)
        market.split("OAK", 2, 1)
        market.pass_time(pause_s)
        market.auction("OAK", "50.50", 5)
        await market.use_database(tmp_path)
        adjusted = [["50", "51", "50", "50.5", "45"]]
        assert await bars(api, "minutes=1440") == [["100", "102", "50.5", "50.5", "25"]]
        assert await bars(api, "minutes=1440&adjusted=true") == adjusted

        market.new_day()
        market.pass_time(pause_s)
        market.trade("OAK", "50", 1)
        market.split("OAK", 5, 1)
        await market.use_database(tmp_path)
        assert await bars(api, "adjusted=true") == [["10", "10", "10", "10", "5"]]
        assert await bars(api, f"minutes=1440&adjusted=true&trading_date={day}") == adjusted

    play(scenario)


def test_only_a_split_requires_the_reporting_database():
    async def scenario(api: ServedApi) -> None:
        market = TradedMarket(api)
        market.trade("OAK", "100", 10)
        await api.restart()
        assert await bars(api, "adjusted=true") == [["100", "100", "100", "100", "10"]]
        market.split("OAK", 2, 1)
        await api.restart()
        await api.log_in()
        response = await api.call("GET", "/v1/instruments/OAK/bars?adjusted=true")
        assert (response.status, response.body["code"]) == (422, "NOT_OFFERED")

    play(scenario)
