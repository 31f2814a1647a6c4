"""No timeout or rejection makes a gateway load an account's events a second time."""

import asyncio
import json

import msgspec
import pytest

from oms.gateways.api import channel_load
from oms.gateways.api.problems import Refusal
from oms.gateways.api.questions import Questions
from oms.gateways.api.requests import Requests
from oms.messages.enums import Side
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import TradedMarket

ORDER_COUNT = 200
PIECES = [1, 65, 129, 193]  # The fake nodes return 64 events at a time.
LIST = "/v1/orders?account=A1&limit=1000"


class Nodes:
    """Records the pieces that were returned, and lets a test interrupt the third one."""

    def __init__(self, monkeypatch):
        self.pieces, self.interruptions, self.is_done = [], [], asyncio.Event()
        self.expired_seq, past = 0, Questions.past

        async def interrupted(questions, topic, from_seq):
            if from_seq == PIECES[2] and self.interruptions:
                await self.interruptions.pop()()
            records = await past(questions, topic, from_seq)
            self.pieces.append(from_seq)
            if records.is_end:
                self.is_done.set()
            return msgspec.structs.replace(records, expired_seq=self.expired_seq)

        monkeypatch.setattr(Questions, "past", interrupted)


@pytest.fixture
def nodes(monkeypatch):
    return Nodes(monkeypatch)


async def time_out(*_):
    raise Refusal("UNAVAILABLE", "no node responded in time")


async def busy_market(api):
    market = TradedMarket(api)
    market.enter("OAK", *[(Side.BUY, 1, "99")] * ORDER_COUNT)
    await api.log_in()
    return market


@pytest.mark.parametrize("failure", ["request", "node", "survey"])
def test_a_load_continues_without_its_request(nodes, monkeypatch, failure):
    async def scenario(api):
        await busy_market(api)
        resumed = asyncio.Event()
        with monkeypatch.context() as patch:
            if failure == "request":
                patch.setattr(channel_load, "LOADED_WITHIN_S", 0.05)
                nodes.interruptions = [resumed.wait]
            elif failure == "node":
                nodes.interruptions = [time_out] * 3
            else:
                patch.setattr(Requests, "learn_orders", time_out)
            assert (await api.call("POST", "/v1/orders", order("a"))).status == 503
        resumed.set()
        await nodes.is_done.wait()
        assert len((await api.call("GET", LIST)).body["orders"]) == ORDER_COUNT
        assert (await api.call("POST", "/v1/orders", order("a"))).status == 201
        assert nodes.pieces == PIECES

    play(scenario)


@pytest.mark.parametrize("is_loaded", [True, False])
def test_orders_expire_although_no_request_has_waited_for_the_load(nodes, is_loaded):
    async def scenario(api):
        market, resumed = await busy_market(api), asyncio.Event()
        nodes.interruptions = [resumed.wait, time_out]
        assert (await api.call("GET", LIST)).status == 503
        if is_loaded:
            resumed.set()
            await nodes.is_done.wait()
        for _ in range(3):
            market.new_day()
            api.venue.run()
        nodes.expired_seq = 2 * ORDER_COUNT
        resumed.set()
        expected = {"orders": [], "next": None, "may_be_incomplete": True}
        assert (await api.call("GET", LIST)).body == expected

    play(scenario)


def test_a_resuming_stream_outlasts_a_failover(nodes):
    async def scenario(api):
        await busy_market(api)
        await api.call("GET", LIST)
        nodes.interruptions = [time_out] * 3
        async with api.stream() as stream:
            wish = {"op": "subscribe", "channel": "orders", "account": "A1", "after": "199"}
            await stream.send(json.dumps(wish))
            assert json.loads(await stream.recv())["type"] == "subscribed"
            assert json.loads(await stream.recv())["seq"] == "200"
        assert not nodes.interruptions

    play(scenario)


def test_a_list_is_marked_if_a_node_skips_events_without_reporting_it(monkeypatch):
    past = Questions.past

    async def skip_a_piece(questions, topic, from_seq):
        return await past(questions, topic, PIECES[2] if from_seq == PIECES[1] else from_seq)

    async def scenario(api):
        await busy_market(api)
        assert (await api.call("GET", LIST)).body["may_be_incomplete"]

    monkeypatch.setattr(Questions, "past", skip_a_piece)
    play(scenario)
