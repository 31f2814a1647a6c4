"""Long work lets other clients' orders pass, and events during its pauses change no result."""

import asyncio
import itertools
import json

import msgspec
import pytest
import websockets

from oms.bounds import EVENT_BYTES
from oms.gateways.api import steps
from oms.gateways.api.following import channels
from oms.gateways.api.nodes import books, followed_topic
from oms.gateways.api.orders import order_states
from oms.gateways.api.schema import contract
from oms.gateways.api.storage import record_log
from oms.gateways.grpc.messages import to_bytes_in_steps, to_message
from oms.gateways.itch.days import Day
from oms.grpc import quorate_pb2 as pb
from oms.messages.enums import Side
from tests.unit.gateways.api.stored.test_dropped_rows import MARK, trade
from tests.unit.gateways.served_api import order, play
from tests.unit.gateways.traded_market import TradedMarket

LIST = "/v1/orders?account=A1&limit=1000"
BID = (Side.BUY, 1, "99")


@pytest.fixture(autouse=True)
def shortest_steps(monkeypatch):
    monkeypatch.setattr(steps.Steps, "is_over", lambda _: True)


@pytest.fixture
def in_pauses(monkeypatch):
    """Return a list of actions, of which each pause carries out one."""
    actions, pause = [], steps.Steps.pause

    async def act_and_pause(self):
        if actions:
            actions.pop(0)()
        await pause(self)

    monkeypatch.setattr(steps.Steps, "pause", act_and_pause)
    return actions


@pytest.fixture
def stopped_backlog(monkeypatch):
    monkeypatch.setattr(followed_topic.Backlog, "add", lambda *_: None)


def delivered(api, action, *arguments):
    return lambda: (action(*arguments), api.venue.run())


def applied_count(market):
    return market.request.call.venue.reader.accounts[1].next_seq - 1


async def loaded_market(api):
    market = TradedMarket(api)
    await api.log_in()
    await api.call("GET", LIST)
    return market


async def subscribe(stream, channel="orders", **more):
    await stream.send(json.dumps({"op": "subscribe", "channel": channel, "account": "A1"} | more))
    assert (await receive(stream))["type"] == "subscribed"


async def receive(stream):
    async with asyncio.timeout(10):
        while (message := json.loads(await stream.recv()))["type"] == "heartbeat":
            pass
    return message


def test_a_turn_of_the_loop_has_one_step_however_many_wait():
    async def work():
        async for number in steps.in_steps(range(5)):
            turns[-1] += number > 0

    async def scenario():
        working = asyncio.gather(*(work() for _ in range(10)))
        while not working.done():
            await asyncio.sleep(0)
            turns.append(0)

    turns = [0]
    asyncio.run(scenario())
    assert (max(turns), sum(turns)) == (1, 40)


@pytest.mark.usefixtures("stopped_backlog")
@pytest.mark.parametrize("burst", [20, 21])
def test_an_order_waits_only_for_the_events_of_its_account(monkeypatch, in_pauses, burst):
    monkeypatch.setattr(followed_topic, "BACKLOG_MAX", 20)

    async def scenario(api):
        market = await loaded_market(api)
        market.enter("OAK", *[BID] * burst)
        sell = order("a", account="A2", side="SELL", price="101")
        assert (await api.call("POST", "/v1/orders", sell)).status == 201
        assert applied_count(market) == burst - 20
        in_pauses.extend([delivered(api, market.enter, "OAK", *[BID] * 9)] * 3)
        own = await api.call("POST", "/v1/orders", order("b", price="101"))
        assert own.body["ord_status"] == "FILLED"
        market.enter("OAK", BID)
        api.venue.run()
        assert len((await api.call("GET", f"{LIST}&open=true")).body["orders"]) == burst + 28

    play(scenario)


@pytest.mark.usefixtures("stopped_backlog")
def test_deferred_events_precede_an_accounts_state_and_a_new_day():
    async def scenario(api):
        market = await loaded_market(api)
        async with api.stream() as stream:
            await subscribe(stream)
            await subscribe(stream, "account")
            assert (await receive(stream))["type"] == "account"
            market.enter("OAK", *[BID] * 9)
            api.venue.run()
            assert applied_count(market) == 0
            kinds = [(await receive(stream))["type"] for _ in range(10)]
            assert kinds == ["event"] * 9 + ["account"]
        for _ in range(3):
            market.new_day()
            api.venue.run()
        assert (await api.call("GET", LIST)).body["orders"] == []

    play(scenario)


@pytest.mark.usefixtures("stopped_backlog")
def test_a_change_of_day_applies_none_of_the_expiries_at_once(monkeypatch):
    monkeypatch.setattr(followed_topic, "BACKLOG_MAX", 20)

    async def scenario(api):
        market = await loaded_market(api)
        market.enter("OAK", *[BID] * 300)
        assert len((await api.call("GET", f"{LIST}&open=true")).body["orders"]) == 300
        market.new_day()
        sell = order("a", account="A2", side="SELL", price="101")
        assert (await api.call("POST", "/v1/orders", sell)).status == 201
        assert applied_count(market) == 300
        assert (await api.call("GET", f"{LIST}&open=true")).body["orders"] == []
        assert applied_count(market) == 600
        assert market.request.call.venue._channels._backlog.event_count == 0

    play(scenario)


@pytest.mark.parametrize("has_room", [True, False])
@pytest.mark.parametrize("subject", ["orders", "book", "bars"])
def test_a_first_load_includes_the_events_of_its_pauses(monkeypatch, in_pauses, subject, has_room):
    monkeypatch.setattr(books, "_PART_BYTES", 3 * EVENT_BYTES)
    if not has_room:
        monkeypatch.setattr(followed_topic, "HELD_MAX", 3)
        monkeypatch.setattr(books, "HELD_BYTES_MAX", 12 * EVENT_BYTES)

    async def scenario(api):
        def add_one():
            market.enter("OAK", (Side.BUY, 2, "99"), (Side.SELL, 1, "99"))
            api.venue.run()

        market = TradedMarket(api)
        for _ in range(50):
            add_one()
        await api.log_in()
        in_pauses.extend([add_one] * 10)
        if subject == "orders":
            rows = (await api.call("GET", LIST)).body["orders"]
            assert (len(rows), sum(int(one["cum_qty"]) for one in rows)) == (60, 60)
        elif subject == "book":
            book, _ = await market.request.call.venue.books.best_levels(1, 5)
            assert [level.qty for level in book.bids] == [60]
        else:
            bars = (await api.call("GET", "/v1/instruments/OAK/bars")).body["bars"]
            assert sum(int(one["qty"]) for one in bars) == 60

    play(scenario)


def test_a_books_load_divides_a_long_entry(monkeypatch):
    def measured_take(day, events, **options):
        sizes.append(len(events) // EVENT_BYTES)
        take(day, events, **options)

    async def scenario(api):
        market = TradedMarket(api)
        market.enter("OAK", *[BID] * 200)
        api.venue.run()
        book, _ = await market.request.call.venue.books.best_levels(1, 5)
        assert [level.qty for level in book.bids] == [200]

    sizes, take = [], Day.take
    monkeypatch.setattr(Day, "take", measured_take)
    monkeypatch.setattr(books, "_PART_BYTES", 8 * EVENT_BYTES)
    play(scenario)
    assert max(sizes[1:]) < 12  # The entry that starts the day is taken whole.


def test_a_search_finds_orders_that_move_during_its_pauses(monkeypatch, in_pauses):
    monkeypatch.setattr("oms.gateways.api.orders.order_table._SEARCHED_AT_ONCE", 2)

    async def scenario(api):
        def change():
            market.replace(3, 5, "97")
            market.reduce(4, 0)
            api.venue.run()
            followed.apply_held(1_000)

        market = await loaded_market(api)
        market.enter("OAK", *[BID] * 6)
        api.venue.run()
        followed = market.request.call.venue.reader.accounts[1]
        followed.apply_held(1_000)
        table = followed._take.__self__.content.states.table
        before = list(table)
        in_pauses.append(change)
        found = await table.search(lambda _: True)
        assert sorted(one.order_id for one in found) == list(table) != before
        assert [one.is_over for one in found] == [False] * 5 + [True]

    play(scenario)


@pytest.mark.parametrize("kept", [4, 20, 100])
def test_a_replay_has_each_event_once_although_the_kept_messages_move(monkeypatch, in_pauses, kept):
    monkeypatch.setattr(channels, "RECENT_MAX", kept)

    async def scenario(api):
        market = await loaded_market(api)
        async with api.stream() as live, api.stream() as resumed:
            await subscribe(live)
            market.enter("OAK", *[BID] * 20)
            expected = [await receive(live) for _ in range(20)]
            in_pauses.extend([delivered(api, market.enter, "OAK", *[BID] * 10)] * 3)
            await subscribe(resumed, after="0")
            expected += [await receive(live) for _ in range(30)]
            assert [int(one["seq"]) for one in expected] == list(range(1, 51))
            assert [await receive(resumed) for _ in expected] == expected

    play(scenario)


@pytest.mark.parametrize(
    ("newest_first", "pause"), [*itertools.product(("true", "false"), (0, 2, 4))]
)
def test_a_page_shows_the_orders_of_one_moment(in_pauses, newest_first, pause):
    async def scenario(api):
        def change():
            market.replace(1, 5, "97")
            market.reduce(2, 0)
            if pause:
                market.bust(market.last_match_id())
            api.venue.run()

        market = await loaded_market(api)
        market.enter("OAK", BID, BID)
        trade(market, 3)
        api.venue.run()
        path = f"{LIST}&newest_first={newest_first}"
        before = (await api.call("GET", path)).body
        in_pauses.extend([*[list] * pause, change])
        during, after = [(await api.call("GET", path)).body for _ in range(2)]
        assert before != after
        assert during == (after if pause < 3 else before)

    play(scenario)


@pytest.mark.parametrize("kind", ["orders", "executions"])
def test_rows_that_are_dropped_during_a_page_mark_it(monkeypatch, in_pauses, kind):
    monkeypatch.setattr(record_log, "BLOCK_RECORDS", 2)
    for name in ("CLOSED_MAX", "FILLS_MAX"):
        monkeypatch.setattr(order_states, name, 9)

    async def scenario(api):
        market, path = await loaded_market(api), f"/v1/{kind}?account=A1"
        trade(market, 9)
        api.venue.run()
        before = (await api.call("GET", path)).body
        in_pauses.append(delivered(api, trade, market, 6))
        during = (await api.call("GET", path)).body
        assert (MARK in before, MARK in during) == (False, True)
        ids = [int(one["order_id"]) for one in during[kind]]
        assert ids == sorted(set(ids))
        assert all(row in during[kind] for row in before[kind][6:])

    play(scenario)


def test_a_grpc_list_is_the_same_in_steps():
    async def scenario(api):
        market = await loaded_market(api)
        market.enter("OAK", *[BID] * 33)
        api.venue.run()
        rows = msgspec.convert((await api.call("GET", LIST)).body, contract.Orders).orders
        for count in (0, 16, 33):
            page = contract.Orders(rows[:count], "7", may_be_incomplete=True)
            assert pb.Orders.FromString(await to_bytes_in_steps(page)) == to_message(page)

    play(scenario)


def test_a_fault_of_the_channel_ends_a_subscriber_that_is_resuming(monkeypatch, in_pauses):
    async def scenario(api):
        def fail():
            monkeypatch.setattr(channels.AccountContent, "hear", None)
            market.enter("OAK", BID)
            api.venue.run()

        market = await loaded_market(api)
        async with api.stream() as live, api.stream() as resumed:
            await subscribe(live)
            market.enter("OAK", *[BID] * 4)
            for _ in range(4):
                await receive(live)
            in_pauses.append(fail)
            await subscribe(resumed, after="0")
            with pytest.raises(websockets.ConnectionClosed):
                _ = [await receive(resumed) for _ in range(5)]
            assert resumed.close_code == 1011
        api.log.truncate(0)

    play(scenario)
