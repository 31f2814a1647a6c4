"""A resumed stream repeats what a live stream has shown of an order that the nodes' events lack."""

import asyncio
import json

import pytest

from oms.gateways.api.stored import past_days
from oms.messages import admin_commands as ac
from oms.messages.enums import Side, TimeInForce
from tests.unit.gateways.http.test_http_stream import subscribe, until
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import TradedMarket

USER_REF_NUM = 1
SUBSCRIBE = {"op": "subscribe", "channel": "orders", "account": "A1"}
STEPS = {
    "fill": lambda market: market.enter("OAK", (Side.SELL, 2, "99")),
    "fill_rest": lambda market: market.enter("OAK", (Side.SELL, 100, "99")),
    "fill_halved": lambda market: market.enter("OAK", (Side.SELL, 2, "49.5")),
    "bust": lambda market: market.bust(market.last_match_id()),
    "reduce": lambda market: market.reduce(USER_REF_NUM, 20),
    "cancel": lambda market: market.reduce(USER_REF_NUM, 0),
    "replace": lambda market: market.replace(USER_REF_NUM, 40, "99.5"),
    "split": lambda market: market.split("OAK", 2, 1),
}


async def age_an_order(served, market, protocol, *, has_fill):
    market.administer(ac.SetFees, 1, 0, 10_000, 10_000, 2)
    market.administer(ac.SetFees, 1, 1)
    if protocol == "OUCH":
        market.enter("OAK", (Side.BUY, 30, "99"), time_in_force=TimeInForce.GTC)
    else:
        await served.log_in()
        entry = order("old", price="99", order_qty="30", time_in_force="GTC")
        await served.call("POST", "/v1/orders", entry)
    if has_fill:  # A split cancels an order that has traded.
        market.enter("OAK", (Side.SELL, 3, "99"))
    for _ in range(3):
        market.new_day()
    served.venue.forget_past()


@pytest.mark.parametrize(
    ("protocol", "steps", "refused_count"),
    [
        ("OUCH", "fill fill fill_rest", 0),
        ("OUCH", "fill bust reduce fill cancel", 0),
        ("OUCH", "reduce fill_rest bust", 0),
        ("OUCH", "cancel", 0),
        ("OUCH", "replace fill", 0),
        ("OUCH", "split fill_halved", 0),
        ("OUCH", "fill replace bust fill", 1),
        ("OUCH", "reduce split fill_halved", 1),
        ("REST", "fill bust fill", 0),
        ("REST", "split fill_halved", 0),
    ],
)
def test_each_resumption_is_exact_or_refused(tmp_path, monkeypatch, protocol, steps, refused_count):
    async def scenario(served):
        market, live = TradedMarket(served), []
        await age_an_order(served, market, protocol, has_fill="split" not in steps)
        await market.use_database(tmp_path)
        await served.log_in()
        async with served.stream() as socket:
            await subscribe(socket)
            for step in steps.split():
                STEPS[step](market)
                live += await asyncio.wait_for(until(socket, "event"), 30)
        market.write_database()
        await served.restart()
        await served.log_in()
        for place, first in enumerate(live):
            async with served.stream() as socket:
                await socket.send(json.dumps(SUBSCRIBE | {"after": str(int(first["seq"]) - 1)}))
                if place < refused_count:
                    assert (await until(socket, "error"))[0]["code"] == "NOT_FOUND"
                else:
                    assert await until(socket, "event", len(live) - place) == live[place:]

    monkeypatch.setattr(past_days, "FRESH_WITHIN_S", 0)
    play(scenario)
