"""A gateway loads an account's events only once, and a new order does not wait for them."""

import asyncio
import json

import msgspec
import pytest

from oms.gateways.api.entry import entries
from oms.gateways.api.following import channel_load
from oms.gateways.api.nodes.questions import Questions
from oms.gateways.api.nodes.requests import Requests
from oms.gateways.api.queries import order_queries
from oms.gateways.api.repeats import REPEATED_WITHIN_S
from oms.gateways.api.schema.problems import Refusal
from oms.messages.enums import Side
from tests.unit.gateways.dialects.alpaca import test_alpaca
from tests.unit.gateways.dialects.alpaca.alpaca_trader import AlpacaTrader
from tests.unit.gateways.dialects.binance import test_binance
from tests.unit.gateways.readers import PASSWORD, add_users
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
            assert (await api.call("GET", LIST)).status == 503
        resumed.set()
        await nodes.is_done.wait()
        assert len((await api.call("GET", LIST)).body["orders"]) == ORDER_COUNT
        assert (await api.call("POST", "/v1/orders", order("a"))).status == 201
        assert nodes.pieces == PIECES

    play(scenario)


@pytest.mark.parametrize("is_second_day", [False, True])
def test_new_orders_are_answered_during_a_load(nodes, is_second_day):
    async def scenario(api):
        market, resumed = await busy_market(api), asyncio.Event()
        if is_second_day:
            market.new_day()
            market.pass_time(REPEATED_WITHIN_S + 1)
            await api.restart()
            await api.log_in()
        market.enter("OAK", (Side.SELL, 3, "100"), (Side.SELL, 4, "101"))
        nodes.interruptions = [resumed.wait]
        filled = await api.call("POST", "/v1/orders", order("a", price="101"))
        found = filled.status, filled.body["cum_qty"], filled.body["cum_value"]
        assert found == (201, "7", "704")
        bracket = order("b", take_profit="102")
        entry = await api.call("POST", "/v1/orders", bracket)
        assert (entry.status, entry.body["link_role"]) == (201, "ENTRY")
        assert not nodes.is_done.is_set()
        resumed.set()
        await nodes.is_done.wait()  # The load needs no further request.
        for answer in (filled, entry):
            path = f"/v1/orders/{answer.body['order_id']}"
            assert (await api.call("GET", path)).body == answer.body

    play(scenario)


def test_a_new_order_does_not_wait_for_the_list_of_many_old_orders(monkeypatch):
    async def scenario(api):
        await busy_market(api)
        await api.restart(is_past_kept=False)
        await api.log_in()
        monkeypatch.setattr(entries, "SHORT_LOAD_ORDERS_MAX", ORDER_COUNT - 1)
        monkeypatch.setattr(Requests, "learn_orders", time_out)
        assert (await api.call("POST", "/v1/orders", order("a"))).status == 201

    play(scenario)


def test_an_order_does_not_overtake_a_subscription(nodes):
    async def scenario(api):
        await busy_market(api)
        is_loading, resumed = asyncio.Event(), asyncio.Event()

        async def pause():
            is_loading.set()
            await resumed.wait()

        nodes.interruptions = [pause]
        async with api.stream() as stream:
            await stream.send(json.dumps({"op": "subscribe", "channel": "orders", "account": "A1"}))
            await is_loading.wait()
            entry = asyncio.ensure_future(api.call("POST", "/v1/orders", order("a")))
            await asyncio.wait([entry], timeout=0.1)
            resumed.set()
            assert (await entry).status == 201
            assert json.loads(await stream.recv())["seq"] == str(ORDER_COUNT)
            assert json.loads(await stream.recv())["order"]["client_order_id"] == "a"

    play(scenario)


def test_an_order_does_not_overtake_a_request_for_server_sent_events(nodes):
    async def scenario(api):
        bot, is_loading, resumed = AlpacaTrader(api), asyncio.Event(), asyncio.Event()
        bot.market.enter("OAK", *[(Side.SELL, 1, "105")] * ORDER_COUNT)

        async def pause():
            is_loading.set()
            await resumed.wait()

        async def first_event():
            async with bot.events() as stream:
                return (await stream.take(1))[0]

        nodes.interruptions = [pause]
        event = asyncio.ensure_future(first_event())
        await is_loading.wait()
        entry = asyncio.ensure_future(bot.enter(qty=1, limit_price=98))
        await asyncio.wait([entry], timeout=0.1)
        resumed.set()
        assert (await event)["order"]["id"] == (await entry)["id"]

    play(scenario)


def test_a_role_with_many_accounts_finds_a_new_order_during_a_load(nodes, monkeypatch):
    monkeypatch.setattr(order_queries, "SEARCHED_ACCOUNTS_MAX", 2)

    async def scenario(api):
        add_users(api.venue)
        await busy_market(api)
        resumed = asyncio.Event()
        nodes.interruptions = [resumed.wait]
        entered = (await api.call("POST", "/v1/orders", order("a"))).body
        await api.log_in("AUDIT", PASSWORD)
        found = asyncio.ensure_future(api.call("GET", f"/v1/orders/{entered['order_id']}"))
        await asyncio.wait([found], timeout=0.1)
        resumed.set()
        assert (await found).body == entered

    play(scenario)


def test_the_dialects_answer_new_orders_during_a_load(nodes):
    async def scenario(api):
        market = TradedMarket(api)
        market.enter("OAK", *[(Side.SELL, 1, "105")] * ORDER_COUNT, (Side.BUY, 5, "99"))
        api.venue.run()
        test_binance.give_key(api)
        nodes.interruptions = [asyncio.Event().wait]
        terms = {"side": "SELL", "type": "LIMIT", "timeInForce": "GTC", "price": "99"}
        sale = await test_binance.ask(
            api, "POST", "/api/v3/order", symbol="OAK", quantity="2", **terms
        )
        assert [(float(one["price"]), float(one["qty"])) for one in sale.body["fills"]] == [(99, 2)]
        purchase = test_alpaca.ORDER | {"qty": "1", "limit_price": "98", "client_order_id": "a"}
        for more in ({}, {"order_class": "oto", "take_profit": {"limit_price": "104"}}):
            purchase["client_order_id"] += "a"
            assert (await test_alpaca.ask(api, "POST", "/orders", **purchase | more)).status == 200
        assert not nodes.is_done.is_set()

    play(scenario)


@pytest.mark.parametrize("is_next_day", [False, True])
def test_a_repeat_at_a_restarted_gateway_places_no_second_order(monkeypatch, is_next_day):
    async def scenario(api):
        market = await busy_market(api)
        first = await api.call("POST", "/v1/orders", order("a"))
        if is_next_day:
            market.new_day()
        await api.restart()
        await api.log_in()
        with monkeypatch.context() as patch:
            patch.setattr(Requests, "learn_orders", time_out)
            unanswered = await api.call("POST", "/v1/orders", order("a"))
        assert unanswered.body["code"] == ("UNAVAILABLE" if is_next_day else "OUTCOME_UNKNOWN")
        repeat = await api.call("POST", "/v1/orders", order("a"))
        assert (repeat.status, repeat.body["order_id"]) == (200, first.body["order_id"])
        assert len((await api.call("GET", LIST)).body["orders"]) == ORDER_COUNT + 1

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
