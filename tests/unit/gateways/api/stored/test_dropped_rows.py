"""A list from a gateway that has dropped rows equals the full list, or is marked as incomplete."""

import itertools
import random
from contextlib import closing

import pytest

from oms.gateways.api.following.live_orders import LiveOrders
from oms.gateways.api.orders import order_states
from oms.gateways.api.schema import contract
from oms.gateways.api.stored import past_days
from oms.gateways.grpc.messages import to_message
from oms.messages.enums import Side
from oms.venue.history.queries import day_queries
from oms.venue.history.store import FILE, Store
from tests.properties.test_history_gaps import log_without, update
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.api.handlers.test_incomplete_lists import HEADER, get
from tests.unit.gateways.dialects.alpaca.alpaca_trader import AlpacaTrader
from tests.unit.gateways.dialects.binance import binance_client
from tests.unit.gateways.dialects.binance.test_binance_feeds import connect
from tests.unit.gateways.dialects.binance.test_binance_trading_methods import Client
from tests.unit.gateways.served_api import play
from tests.unit.gateways.traded_market import TradedMarket

KEPT = 5
KINDS = ("orders", "executions")
MARK = "may_be_incomplete"


def keep_few(monkeypatch):
    for name in ("CLOSED_MAX", "FILLS_MAX"):
        monkeypatch.setattr(order_states, name, KEPT)
    for name in ("TODAY_WITHIN_S", "FRESH_WITHIN_S"):
        monkeypatch.setattr(past_days, name, 0)


async def read_all(api, kind, query, between_pages=lambda: None):
    """Return the rows, and whether any page was marked."""
    rows, cursor, is_marked = [], "0", False
    while cursor:
        api.venue.run()
        page = (await api.call("GET", f"/v1/{kind}?account=A1&cursor={cursor}&{query}")).body
        rows += page[kind]
        cursor, is_marked = page["next"], is_marked or MARK in page
        between_pages()
    return rows, is_marked


def today(api):
    api.venue.run()
    return f"trading_date={api.venue.link.events.trading_date}"


def trade(market, count):
    for _ in range(count):
        market.pass_time(1)
        market.trade("OAK", "100", 1)


def test_todays_lists_equal_those_of_a_gateway_that_keeps_everything(tmp_path, monkeypatch):
    print("seed", seed_of_this_run())
    dice = random.Random(seed_of_this_run())

    async def scenario(api):
        market = TradedMarket(api)
        trade(market, 1)
        market.new_day()
        market.enter("OAK", (Side.BUY, 9, "99"), (Side.BUY, 9, "98"), (Side.SELL, 2, "99"))
        trade(market, 2)
        busted = market.last_match_id()
        market.replace(3, 12, "97")  # The day's first order gets another ID after its fill.
        market.reduce(10, 0)
        for _ in range(12):
            action = dice.choice((market.trade, market.trade, market.auction))
            action(dice.choice(("OAK", "ELM")), "100", *[1] * dice.randint(1, 2))
            if dice.random() < 0.3:
                market.enter("OAK", (Side.BUY, 1, "96"))
        market.bust(busted)
        await api.log_in()
        since = (await read_all(api, "executions", today(api)))[0][4]["time"]
        filters = [*itertools.product(KINDS, ("", "&symbol=OAK", f"&since={since}"))]
        filters += [("orders", "&open=true"), ("orders", "&open=false")]
        queries = [
            (kind, f"{today(api)}&limit={dice.randint(2, 7)}&newest_first={newest_first}{more}")
            for (kind, more), newest_first in itertools.product(filters, ("true", "false"))
        ]
        expected = [(await read_all(api, *query))[0] for query in queries]
        keep_few(monkeypatch)
        await market.use_database(tmp_path)
        for query, rows in zip(queries, expected, strict=True):
            assert await read_all(api, *query) == (rows, False), query
        market.new_day()
        await market.use_database(tmp_path)
        await api.log_in()
        for query, rows in zip(queries, expected, strict=True):
            if query[0] == "executions":
                assert await read_all(api, *query) == (rows, False), query

    play(scenario)


@pytest.mark.parametrize("status", ["open", "all"])
def test_a_page_that_ends_among_orders_of_one_time_is_marked(monkeypatch, status):
    keep_few(monkeypatch)

    async def scenario(api):
        market = AlpacaTrader(api).market
        trade(market, KEPT + 1)
        market.pass_time(1)
        market.enter("OAK", *[(Side.SELL, 1, "104")] * 3)
        before = KEPT if status == "all" else 0
        for count in (2, 3):
            page = await get(api, f"/orders?status={status}&direction=asc&limit={before + count}")
            notice = page.headers.get(HEADER, "")
            assert len(page.body) == before + count
            assert ("overlap" in notice, "missing" in notice) == (count == 2, status == "all")

    play(scenario)


@pytest.mark.parametrize("kind", KINDS)
def test_a_list_is_marked_unless_the_database_has_the_dropped_rows(tmp_path, monkeypatch, kind):
    keep_few(monkeypatch)

    async def scenario(api):
        async def count(query, **more):
            rows, is_marked = await read_all(api, kind, query, **more)
            return len(rows), is_marked

        market = TradedMarket(api)
        await api.log_in()
        trade(market, KEPT)
        assert await count("limit=2") == await count(today(api)) == (KEPT, False)
        trade(market, 1)
        assert await count("limit=2") == await count(today(api)) == (KEPT, True)
        await market.use_database(tmp_path)
        trade(market, 2)  # Only the gateway has these rows.
        assert await count(today(api)) == (8, False)
        assert await count("limit=2") == (KEPT, True)
        trade(market, 6)
        assert await count(today(api)) == (6 + KEPT, True)
        bursts = iter((0, 8))

        def overtake_the_cursor():
            trade(market, next(bursts, 0))
            market.write_database()

        market.write_database()
        query = f"{today(api)}&limit=6"
        assert await count(query, between_pages=overtake_the_cursor) == (22, False)
        market.new_day()
        trade(market, 1)
        assert await count(today(api)) == (1, False)

    play(scenario)


def test_grpc_has_the_mark():
    for kind in (contract.Orders, contract.Executions):
        assert to_message(kind([], None, may_be_incomplete=True)).may_be_incomplete
        assert not to_message(kind([], None)).may_be_incomplete


@pytest.mark.parametrize("cause", ["count", "age", "restart"])
def test_a_dialects_list_is_marked_if_it_reaches_dropped_rows(monkeypatch, cause):
    keep_few(monkeypatch)

    async def scenario(api):
        async def binance(path, **parameters):
            response = await binance_client.send(api, "GET", path, symbol="OAK", **parameters)
            assert response.status == 200, response
            return response

        market = AlpacaTrader(api).market
        trade(market, 3)
        assert HEADER not in (await binance("myTrades")).headers
        assert HEADER not in (await get(api, "/orders?status=all")).headers
        for _ in range(0 if cause == "count" else 2):
            market.new_day()
            api.venue.run()
        trade(market, 4)
        if cause == "restart":
            await api.restart()
        for path, name, key in (("myTrades", "fromId", "id"), ("allOrders", "orderId", "orderId")):
            for reaching in ({}, {name: 1, "limit": 1}, {"startTime": 1, "limit": 1}):
                assert "may be missing" in (await binance(path, **reaching)).headers[HEADER]
            row = (await binance(path)).body[-2]
            for recent in ({"limit": 2}, {name: row[key]}, {"startTime": row["time"]}):
                response = await binance(path, **recent)
                assert (len(response.body), response.headers.get(HEADER)) == (2, None)
        assert HEADER not in (await binance("myTrades", orderId=row["orderId"])).headers
        assert HEADER in (await binance_client.send(api, "GET", "allOrderList")).headers
        for query in ("status=all", "status=closed&direction=asc&limit=1"):
            assert HEADER in (await get(api, f"/orders?{query}")).headers
        for query in ("status=open", "status=all&limit=2"):
            assert HEADER not in (await get(api, f"/orders?{query}")).headers
        period = "since=2001-01-01T00:00:00Z&until=2001-01-02T00:00:00Z"
        events = await get(api, f"/events/trades?{period}")
        assert (HEADER in events.headers) == (cause != "count")
        async with connect(api, "/ws-api/v3") as socket:
            response = await Client(api, socket).ask("myTrades", symbol="OAK")
            assert "may be missing" in response["quorateIncomplete"]

    play(scenario)


def test_activities_are_marked_while_the_database_lacks_dropped_fills(tmp_path, monkeypatch):
    keep_few(monkeypatch)

    async def scenario(api):
        market = AlpacaTrader(api).market
        await market.use_database(tmp_path)
        trade(market, KEPT + 1)
        assert "is behind" in (await get(api, "/account/activities/FILL")).headers[HEADER]
        market.write_database()
        response = await get(api, "/account/activities/FILL")
        assert (len(response.body), response.headers.get(HEADER)) == (KEPT + 1, None)

    play(scenario)


def test_a_page_of_activities_is_marked_if_it_spans_a_gap(tmp_path, monkeypatch):
    keep_few(monkeypatch)

    async def scenario(api):
        market, entries = AlpacaTrader(api).market, api.venue.entries
        trade(market, 3)
        first_missing = len(entries) + 1
        trade(market, 2)
        log = log_without(entries, first_missing, len(entries))
        trade(market, KEPT + 2)
        api.venue.tables = tmp_path / FILE
        with closing(Store(api.venue.tables)) as store:
            update(store, log)
        await api.restart()
        for query, count, is_marked in (
            ("", KEPT + 5, True),
            (f"page_size={KEPT + 2}", KEPT + 2, False),
            (f"page_size={KEPT + 3}", KEPT + 3, True),
            ("direction=asc&page_size=2", 2, False),
            ("direction=asc&page_size=4", 4, True),
        ):
            response = await get(api, f"/account/activities/FILL?{query}")
            assert (len(response.body), HEADER in response.headers) == (count, is_marked), query
        deposits = await get(api, "/account/activities/CSD")
        assert "missing or incomplete" in deposits.headers[HEADER]

    play(scenario)


@pytest.mark.parametrize("newest_first", ["true", "false"])
def test_every_cursor_of_today_continues_on_the_next_day(tmp_path, monkeypatch, newest_first):
    async def scenario(api):
        async def order_ids(query):
            page = (await api.call("GET", f"{path}&{query}")).body
            return [one["order_id"] for one in page["orders"]]

        market = TradedMarket(api)
        market.enter("OAK", *[(Side.BUY, 9, "99")] * 4)
        market.replace(2, 12, "97")
        trade(market, 2)
        await market.use_database(tmp_path)
        await api.log_in()
        path = f"/v1/orders?account=A1&{today(api)}&newest_first={newest_first}"
        expected = await order_ids("limit=9")
        assert (len(expected), "2" in expected) == (6, False)
        market.new_day()
        api.venue.run()
        market.write_database()
        for reach, (place, cursor) in itertools.product((1, 64), enumerate(["0", *expected])):
            monkeypatch.setattr(day_queries, "_NEARBY_IDS", reach)
            assert await order_ids(f"limit=2&cursor={cursor}") == expected[place : place + 2]

    play(scenario)


def test_replaces_during_a_request_do_not_move_its_cursor_past_other_orders(monkeypatch):
    async def scenario(api):
        async def replace_meanwhile(*_):
            for user_ref_num in to_replace:
                market.replace(user_ref_num, 12, "97")
            api.venue.run()

        market, to_replace = TradedMarket(api), iter((1, 2))
        market.enter("OAK", *[(Side.BUY, 9, "99")] * 4)
        await api.log_in()
        monkeypatch.setattr(LiveOrders, "follow", replace_meanwhile)
        rows, _ = await read_all(api, "orders", "limit=1")
        assert {one["order_id"] for one in rows} == {"3", "4", "5", "6"}

    play(scenario)


def test_movements_are_marked_while_the_database_is_behind(tmp_path, monkeypatch):
    keep_few(monkeypatch)

    async def scenario(api):
        market = AlpacaTrader(api).market
        await market.use_database(tmp_path)
        trade(market, 1)
        assert "which is behind" in (await get(api, "/account/activities/CSD")).headers[HEADER]

    play(scenario)


@pytest.mark.parametrize("kind", KINDS)
def test_a_list_is_not_empty_because_a_node_has_begun_the_next_day(kind, monkeypatch):
    def know_later_day(reader, _day_seq):
        reader.day_seq = reader.event_seq + 1_000

    async def scenario(api):
        trade(TradedMarket(api), 1)
        await api.log_in()
        monkeypatch.setattr("oms.gateways.api.nodes.reader.EventReader.know_day", know_later_day)
        assert (await api.call("GET", f"/v1/{kind}?account=A1&{today(api)}")).status == 503

    play(scenario)
