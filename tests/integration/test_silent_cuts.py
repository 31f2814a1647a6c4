"""A connection that a proxy no longer forwards, but keeps open, is replaced.

TCP cannot detect this failure, because the proxy still acknowledges all data.
"""

import asyncio
import time

import msgspec
import pytest

from oms import bounds
from oms.admin.requests import NodeRequests
from oms.check.chaos.relay import Way
from oms.client import FeedReader
from oms.messages.link import GetStatus, Status
from oms.messages.market_data import Trade
from tests.support.hops import NODES, hop_venue
from tests.support.operated_venue import wait_for
from tests.support.relay import Relays

pytestmark = pytest.mark.integration


@pytest.fixture(scope="module")
def hops(venue):
    with hop_venue(venue) as made:
        yield made


@pytest.mark.parametrize(
    ("kind", "replaced"), [("push", {"push"}), ("pub", {"pub"}), ("router", {"router", "push"})]
)
def test_a_gateway_replaces_only_the_connections_in_doubt(hops, kind, replaced):
    async def story(trader):
        await trader.settled(trader.enter(5))
        leader = await hops.leader()
        links = {name: getattr(hops, name)["g1", leader] for name in ("push", "pub", "router")}
        expected = {name: link.connections + (name in replaced) for name, link in links.items()}
        links[kind].cut_silently()
        trader.enter(5)
        await hops.until(
            lambda: all(links[name].connections == expected[name] for name in replaced),
            "the new connections",
        )
        await trader.settled()
        await asyncio.sleep(0.5)
        assert {name: link.connections for name, link in links.items()} == expected

    hops.play(story)


def test_a_node_subscribes_again_to_the_status_of_its_peers(hops):
    links = [hops.status["n1", peer] for peer in NODES[1:]]
    wait_for(lambda: all(link.open_count for link in links))
    for link in links:
        link.cut_silently()
    before = {link: link.passed(Way.DOWN) for link in links}
    wait_for(lambda: all(link.passed(Way.DOWN) > before[link] + 3_000 for link in links))


@pytest.fixture
def relayed(venue):
    """The nodes' addresses for readers, and the relays that serve them."""
    with Relays() as relays:
        nodes, links = [], []
        for node in venue.nodes:
            feed, router = relays.link(node.feed), relays.link(node.router)
            nodes.append(msgspec.structs.replace(node, feed=feed.address, router=router.address))
            links += [feed, router]
        yield nodes, links


def trade(venue_client, quantities):
    buyer, seller = venue_client("ANNA"), venue_client("SVEN")
    for qty in quantities:
        seller.enter("FIG", "SELL", qty, "10.00").outcome(timeout=30)
        buyer.enter("FIG", "BUY", qty, "10.00").wait(timeout=30)


def read_trades(feed, count):
    quantities = []
    while len(quantities) < count:
        message = feed.next(timeout=60)
        assert message is not None, f"only these trades arrived: {quantities}"
        if isinstance(message, Trade):
            quantities.append(message.qty)
    return quantities


def test_a_feed_reader_gets_what_was_published_during_the_cut(venue, venue_client, relayed):
    nodes, links = relayed
    with FeedReader(nodes, venue.keys, "md.FIG|") as feed:
        wait_for(lambda: all(link.open_count for link in links))
        for link in links:
            link.cut_silently()
        trade(venue_client, [3, 1, 2])
        assert read_trades(feed, 3) == [3, 1, 2]


def test_a_feed_reader_with_a_full_queue_survives_a_failover(venue, venue_client, monkeypatch):
    monkeypatch.setattr(bounds, "PUB_HWM", 16)
    quantities = list(range(1, 41))
    with FeedReader(venue.nodes, venue.keys, "md.FIG|") as feed:
        trade(venue_client, quantities)
        time.sleep(7)  # Every timer of the connection expires.
        venue.restart(venue.leader())
        assert read_trades(feed, len(quantities)) == quantities
        wait_for(lambda: feed.next(timeout=0.05) is None and feed.is_current)


def test_an_administrator_reaches_the_nodes_again(venue, relayed):
    nodes, links = relayed
    with NodeRequests(nodes, venue.keys) as requests:

        def responses():
            return requests.ask_all(GetStatus(), Status, 1.0).values()

        wait_for(lambda: all(responses()))
        for link in links:
            link.cut_silently()
        assert not any(responses())
        wait_for(lambda: all(responses()))
