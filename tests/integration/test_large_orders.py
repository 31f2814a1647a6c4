"""One order that trades with thousands of others: the venue goes on for everybody else.

Without a bound of matches in an entry, and of frames that the feed sends a turn, such an order
would hold up the leader until another is elected, which it would hold up in turn.
"""

import asyncio
import threading
from collections import Counter

import pytest

from oms.bounds import MATCHES_MAX
from oms.client import orders as o
from oms.client.aio import AsyncClient
from oms.client.feed import FeedReader
from oms.messages.enums import EventKind, Side
from oms.messages.event_records import unpack_events
from oms.messages.market_data import Trade
from tests.support.node_rig import replay_events

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]
COUNT = MATCHES_MAX + 2_000  # orders of one share: no entry may have so many matches
AHEAD = 3_000


async def trade(clients, symbol, price):
    """One sells to all, another buys it all with one order; how many events of each kind came."""
    told: Counter[tuple[int, str]] = Counter()
    news = asyncio.Event()

    async def read(number, client):
        async for event in client.events():
            told[number, type(event).__name__] += 1
            news.set()

    async def until(number, kind, count):
        while told[number, kind.__name__] < count:
            news.clear()
            await news.wait()

    readers = [asyncio.create_task(read(*one)) for one in enumerate(clients)]
    for number in range(COUNT):
        clients[0].enter(symbol, Side.SELL, 1, price)
        await until(0, o.Accepted, number - AHEAD)
    await until(0, o.Accepted, COUNT)
    clients[1].enter(symbol, Side.BUY, COUNT, price)
    await until(0, o.Executed, COUNT)
    await until(1, o.Executed, COUNT)
    for reader in readers:
        reader.cancel()
    return told


def matches_of_entries(venue, start):
    """How many matches each entry made, behind the first bytes: its events have one time."""
    events = unpack_events(replay_events(venue, venue.leader())[start:])
    return Counter(event.timestamp_ns for event in events if event.kind == EventKind.TRADE).values()


def test_an_order_for_everybody_holds_nobody_up(venue, config):
    """Everybody gets all fills, also the reader of the market's trades; no entry has so many
    matches that its leader would be missed. Elections are not counted: a machine that is busy
    elsewhere may have one.
    """
    trades: list[Trade] = []

    def watch(feed):
        while len(trades) < COUNT:
            message = feed.next(1.0)
            if isinstance(message, Trade):
                trades.append(message)

    async def run():
        clients = [
            await AsyncClient.connect(venue.gateway_addresses, user.name, user.password, from_seq=0)
            for user in config.users[3:5]  # a maker's and a taker's
        ]
        try:
            return await trade(clients, sold.symbol, sold.reference_price)
        finally:
            for client in clients:
                await client.close()

    sold = config.instruments[0]
    start = len(replay_events(venue, venue.leader()))
    with FeedReader(venue.nodes, venue.keys, [f"md.{sold.symbol}|"]) as feed:
        watcher = threading.Thread(target=watch, args=(feed,), daemon=True)
        watcher.start()
        told = asyncio.run(run())
        watcher.join(60)
        assert (told[0, "Executed"], told[1, "Executed"]) == (COUNT, COUNT)
        assert sum(said.qty for said in trades) == len(trades) == COUNT
        matches = matches_of_entries(venue, start)
        assert sum(matches) == COUNT
        assert max(matches) <= MATCHES_MAX
