"""A thousand subscribers keep exact books, orders and accounts while the leader is killed.

A real browser trades among them before and after the kill. Each subscriber's state comes only from
its own stream, and is compared with the sent orders, the other streams and the REST API.
"""

import asyncio
import json
import resource
from collections import Counter
from contextlib import closing
from decimal import Decimal
from functools import cache
from types import SimpleNamespace

import pytest
import uvloop

from perf.crowd.audiences import subscriptions
from perf.crowd.clients import WebSocket
from perf.crowd.orders import Rest, trade
from perf.crowd.venue import CASH, SHARES, crowd_venue
from tests.support.browser import DRIVER, browser
from tests.support.console import Console
from tests.support.seeds import seed_of_this_run

pytestmark = [
    pytest.mark.integration,
    pytest.mark.slow,
    pytest.mark.timeout(400),
    pytest.mark.skipif(DRIVER is None, reason="chromedriver is not there (chromium-driver)"),
]

SUBSCRIBERS = 1_000


class Subscriber:
    def __init__(self, trader, socket):
        self.trader, self.socket = trader, socket
        self.seqs, self.orders, self.market = {}, {}, []
        self.book = self.shown = None
        self.cash, self.shares = Decimal(CASH), SHARES  # They follow from the fills.
        self._positions = {SHARES}  # Each position that the fills so far have led to.
        socket.send(subscriptions(trader, ("market", "orders", "depth", "account")))

    def apply(self, message):
        match message["type"]:
            case "subscribed":
                self.seqs[message["channel"]] = int(message["seq"])
            case "heartbeat":
                assert all(self.seqs[name] == int(seq) for name, seq in message["seqs"].items())
            case "depth":
                self.book = [dict(message[side]) for side in ("bids", "asks")]
            case "account":
                account = message["account"]
                cash, shares = account["balances"][0]["cash"], account["positions"][0]["qty"]
                self.shown = Decimal(cash), int(shares)
                assert int(shares) in self._positions
            case _:
                self._apply_event(message)

    def _apply_event(self, event):
        assert event["type"] == "event", event
        self.seqs[event["channel"]] += 1
        assert self.seqs[event["channel"]] == int(event["seq"])
        if "order" not in event:
            self.market.append(event)
            return
        order = self.orders[event["order"]["order_id"]] = event["order"]
        if event["event"] == "EXECUTED":
            bought = int(event["last_qty"]) * (1 if order["side"] == "BUY" else -1)
            self.shares += bought
            self.cash -= bought * Decimal(event["last_price"])
            self._positions.add(self.shares)


class Crowd:
    def __init__(self, venue):
        self.venue, self.rest = venue, Rest(venue.address("http"))
        self.subscribers, self.sent = [], []

    async def read_forever(self):
        decode = cache(json.loads)
        while True:
            for one in self.subscribers:
                for _, text in one.socket.take():
                    one.apply(decode(text))
                await asyncio.sleep(0)
            await asyncio.sleep(0.5)

    async def join(self):
        for trader in self.venue.traders:
            socket = await WebSocket.open(self.venue.address("http"), "/v1/stream", trader.token)
            self.subscribers.append(Subscriber(trader, socket))
        await until(lambda: all(one.book and one.shown for one in self.subscribers))

    async def enter(self, trader, order):
        self.sent.append(order["client_order_id"])
        while True:
            status, body = await self.rest.request(trader, "POST /v1/orders", json.dumps(order))
            if status in {200, 201}:
                return
            assert status in {503, 504}, body
            await asyncio.sleep(0.5)

    async def get(self, trader, target):
        status, body = await self.rest.request(trader, f"GET {target}")
        assert status == 200, body
        return json.loads(body)

    async def check(self):
        """Return the book that the subscribers' own orders form."""
        subscribers, sides = self.subscribers, {"BUY": Counter(), "SELL": Counter()}
        for one in subscribers:
            listed = await self.get(one.trader, f"/v1/orders?account={one.trader.name}")
            orders = {order["order_id"]: order for order in listed["orders"]}
            await until(lambda one=one, orders=orders: one.orders == orders)
            for order in orders.values():
                sides[order["side"]][order["price"]] += int(order["leaves_qty"])
        orders = [order for one in subscribers[1:] for order in one.orders.values()]
        assert sorted(order["client_order_id"] for order in orders) == sorted(self.sent)
        book = [{price: str(qty) for price, qty in side.items() if qty} for side in sides.values()]
        await until(lambda: all(one.book == book for one in subscribers))
        await until(lambda: all(one.shown == (one.cash, one.shares) for one in subscribers))
        await until(lambda: all(one.market == subscribers[0].market for one in subscribers))
        volume = sum(int(one["qty"]) for one in subscribers[0].market if one["event"] == "TRADE")
        assert 2 * volume == sum(int(order["cum_qty"]) for order in orders) > 0
        return book

    def close(self):
        self.rest.close()
        for one in self.subscribers:
            one.socket.close()


async def until(holds):
    async with asyncio.timeout(60):
        while not holds():  # noqa: ASYNC110 - The condition has no event.
            await asyncio.sleep(0.1)


def bid_in_browser(console, price):
    """The price is below all of the crowd's, so the order stays in the book."""
    console.fill(price=price, order_qty="7")
    console.press("#send")
    console.expect_outcome("Buy order is in the book")
    console.page.wait(lambda: ["7", price, ""] in console.ladder())


async def trade_through_a_kill(crowd, console, seed):
    venue = crowd.venue

    async def while_trading(*call):
        task = asyncio.ensure_future(asyncio.to_thread(*call))
        while not task.done():
            await trade(crowd.enter, venue.traders[1:], 3, seed + len(crowd.sent))
        task.result()

    def replace_leader():
        leader = venue.local.leader()
        assert venue.local.kill(leader)
        leads = "return document.querySelector('#nodes .leads')?.innerText"
        console.page.wait(lambda: leader not in (console.page.run(leads) or leader))

    await crowd.join()
    await asyncio.to_thread(console.open)
    await while_trading(bid_in_browser, console, "99.95")
    await while_trading(replace_leader)
    await while_trading(bid_in_browser, console, "99.94")
    bids, asks = await crowd.check()
    prices = sorted(bids | asks, key=Decimal, reverse=True)
    ladder = [
        [bids.get(price, ""), f"{Decimal(price):.2f}", asks.get(price, "")] for price in prices
    ]

    def shown():
        return [[cell.replace(",", "") for cell in row] for row in console.ladder()]

    await asyncio.to_thread(console.expect, shown, ladder)
    print(f"{len(crowd.sent)} orders, {len(crowd.subscribers[0].market)} market events")


@pytest.fixture
def _many_files():
    before = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(before[0], 4_096), before[1]))
    yield
    resource.setrlimit(resource.RLIMIT_NOFILE, before)


@pytest.mark.usefixtures("_many_files")
def test_a_thousand_subscribers_and_a_browser_survive_a_leader_kill(tmp_path):
    seed = int(seed_of_this_run())
    print(f"seed {seed}")

    async def run(venue, page):
        api = SimpleNamespace(server=SimpleNamespace(port=venue.address("http")[1]))
        world = SimpleNamespace(api=api, token=lambda _: venue.traders[0].token)
        with closing(Crowd(venue)) as crowd:
            async with asyncio.TaskGroup() as group:
                reading = group.create_task(crowd.read_forever())
                await trade_through_a_kill(crowd, Console(page, world, None), seed)
                reading.cancel()

    with crowd_venue(SUBSCRIBERS, node_count=3) as venue, browser(tmp_path) as page:
        uvloop.run(run(venue, page))
