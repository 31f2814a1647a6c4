"""Keys of logins for the feeds, as their owners use them: real nodes, real clients."""

import itertools
import time

import pytest
import zmq

from oms.client.blocking import Client
from oms.client.errors import FeedForbidden
from oms.client.feed import FeedReader
from oms.messages.executions import OrderEvent
from oms.messages.market_data import Trade
from oms.wire.transport import keys, sockets, topics
from tests.support.admin_verbs import admin, refused
from tests.support.told import next_of_today

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

SYMBOL = "ELM"
MARKET = topics.market_data(SYMBOL)
LOGINS = {"MAKE1": "M1", "TAKE1": "T1"}
LAST_QTYS = itertools.count(2)
ANSWER_S = 20.0
QUIET_S = 0.5  # so long nothing comes that must not come


@pytest.fixture(scope="module")
def folders(venue, tmp_path_factory):
    """A key for each login."""
    made = {name: tmp_path_factory.mktemp("keys") / name for name in LOGINS}
    for name, folder in made.items():
        assert f"feed key for user {name}" in admin(venue, "feed-key", name, "--out", str(folder))
    return made


class Trading:
    """The two logins' clients."""

    def __init__(self, venue, config):
        passwords = {one.name: one.password for one in config.users}
        self.price = next(i.reference_price for i in config.instruments if i.symbol == SYMBOL)
        self.clients = [
            Client.connect(venue.gateway_addresses, name, passwords[name]) for name in LOGINS
        ]

    def trade(self, count=1):
        """So many matches between the two. Returns the last one's quantity, which no other has."""
        maker, taker = self.clients
        last_qty = next(LAST_QTYS)
        for qty in [1] * (count - 1) + [last_qty]:
            maker.enter(SYMBOL, "SELL", qty, self.price).outcome(ANSWER_S)
            taker.enter(SYMBOL, "BUY", qty, self.price, tif="IOC").outcome(ANSWER_S)
        return last_qty


@pytest.fixture
def trading(venue, config):
    """Logged in for one test."""
    made = Trading(venue, config)
    yield made
    for client in made.clients:
        client.close()


def account_of(config, login):
    """Number of the login's own account."""
    firms = [one.firm for one in config.accounts]
    return firms.index(LOGINS[login]) + 1


def own(config, login):
    """Topic of its executions."""
    return topics.executions(account_of(config, login))


def is_match(message, qty):
    """Whether it is about a match of so many shares."""
    if isinstance(message, OrderEvent):
        return message.event == "ORDER_EXECUTED" and message.last_qty == qty
    return isinstance(message, Trade) and message.qty == qty


def read_to(feed, qty, topic_count=1):
    """Everything until each topic has had the match of so many shares, and what still comes."""
    found = []
    while topic_count:
        message = next_of_today(feed, ANSWER_S)
        assert message is not None, f"no match of {qty}: {found}"
        found.append(message)
        topic_count -= is_match(message, qty)
    while (message := next_of_today(feed, QUIET_S)) is not None:
        found.append(message)
    return found


def wait_heard(feed, *names):
    """Until the reader knows where its topics are: it gets all that happens from now on."""
    deadline = time.monotonic() + ANSWER_S
    while not all(map(feed.next_seq, names)):
        assert time.monotonic() < deadline
        assert next_of_today(feed, 0.01) is None


def test_each_login_hears_its_account_and_the_market_and_nothing_else(
    venue, config, folders, trading
):
    """The other one's executions: neither as they happen, nor those that have happened."""
    trading.trade()
    for login, other in zip(LOGINS, reversed(LOGINS), strict=True):
        wanted = [own(config, login), MARKET]
        venue.wait_equal()  # any node may be asked where a topic is
        with FeedReader(venue.nodes, folders[login], wanted) as feed:
            wait_heard(feed, *wanted)
            found = read_to(feed, trading.trade(3), topic_count=2)
        executions = [one for one in found if isinstance(one, OrderEvent)]
        assert {one.account_id for one in executions} == {account_of(config, login)}
        assert sum(one.event == "ORDER_EXECUTED" for one in executions) == 3
        assert sum(isinstance(one, Trade) for one in found) == 3
        for from_seq in (None, 1):
            with (
                FeedReader(
                    venue.nodes, folders[login], [own(config, other)], from_seq=from_seq
                ) as feed,
                pytest.raises(FeedForbidden, match=f"{login} does not have permission to read"),
            ):
                next_of_today(feed, ANSWER_S)


def test_a_right_that_is_taken_away_ends_at_once(venue, config, folders, trading):
    """Another login's account may be read until it may not be."""
    topic = own(config, "TAKE1")
    admin(venue, "grant", "MAKE1", "T1", "read")
    venue.wait_equal()
    with FeedReader(venue.nodes, folders["MAKE1"], [topic]) as feed:
        wait_heard(feed, topic)
        assert len(read_to(feed, trading.trade())) == 2
        admin(venue, "grant", "MAKE1", "T1", "none")
        trading.trade()
        with pytest.raises(FeedForbidden, match="MAKE1 does not have permission to read"):
            next_of_today(feed, ANSWER_S)


def test_a_new_key_takes_the_place_of_the_old_one(venue, config, tmp_path, trading):
    """A reader with the old key gets an error, whether it is connected or starts later."""
    topic = own(config, "TAKE1")
    old, new = tmp_path / "old", tmp_path / "new"
    admin(venue, "feed-key", "TAKE1", "--out", str(old))
    with FeedReader(venue.nodes, old, [topic], from_seq=1) as feed:
        read_to(feed, trading.trade())
        admin(venue, "feed-key", "TAKE1", "--out", str(new))
        with pytest.raises(FeedForbidden, match="no longer belongs to a user"):
            next_of_today(feed, ANSWER_S)
    with (
        FeedReader(venue.nodes, old, [topic], from_seq=1) as feed,
        pytest.raises(FeedForbidden, match="rejects this key"),
    ):
        feed.next(3 * ANSWER_S)
    with FeedReader(venue.nodes, new, [topic], from_seq=1) as feed:
        assert next_of_today(feed, ANSWER_S) is not None


def test_two_keys_hold_until_one_is_removed(venue, config, tmp_path, trading):
    """A reader can go from one to the other and miss nothing."""
    topic, folders = own(config, "TAKE1"), [tmp_path / "former", tmp_path / "next"]
    admin(venue, "feed-key", "TAKE1", "--out", str(folders[0]))
    admin(venue, "feed-key", "TAKE1", "--out", str(folders[1]), "--beside")
    for folder in folders:
        with FeedReader(venue.nodes, folder, [topic], from_seq=1) as feed:
            read_to(feed, trading.trade())
    listed = admin(venue, "user", "keys", "TAKE1")
    former = keys.load(folders[0], keys.Role.LOGIN).public.decode()
    place = next(line.split()[0] for line in listed.splitlines() if former[:8] in line)
    admin(venue, "user", "keys", "TAKE1", "--remove", place)
    venue.wait_equal()
    with FeedReader(venue.nodes, folders[0], [topic], from_seq=1) as feed:
        assert next_of_today(feed, 1) is None
    with FeedReader(venue.nodes, folders[1], [topic], from_seq=1) as feed:
        assert next_of_today(feed, ANSWER_S) is not None


def test_a_login_gets_nothing_at_the_other_sockets(venue, folders):
    """Neither where everything is published, nor where gateways listen."""
    pair = keys.load(folders["MAKE1"], keys.Role.LOGIN)
    context = sockets.context()
    try:
        for node in venue.nodes:
            public = keys.KeyFolder(folders["MAKE1"]).public(keys.node_name(node.node_id))
            for address in (node.feed, node.pub):
                subscriber = sockets.subscriber(
                    context, address, pair=pair, server_public=public, subscriptions=(b"",)
                )
                assert not subscriber.poll(int(QUIET_S * 1_000), zmq.POLLIN)
                subscriber.close(0)
    finally:
        context.term()


def test_nothing_is_missing_and_nothing_comes_twice_while_nodes_die(
    venue, config, folders, trading
):
    """Each in its turn, the leader among them."""
    wanted = [own(config, "MAKE1"), MARKET]
    with FeedReader(venue.nodes, folders["MAKE1"], wanted, from_seq=1) as feed:
        found = []
        for node in venue.nodes:
            trading.trade(10)
            venue.kill(node.node_id)
            found += read_to(feed, trading.trade(10), topic_count=2)
            venue.restart(node.node_id)
    with FeedReader(venue.nodes, venue.keys, wanted, from_seq=1) as feed:
        expected = read_to(feed, trading.trade(), topic_count=2)
    for kind in (True, False):
        heard = [one for one in found if isinstance(one, OrderEvent) is kind]
        said = [one for one in expected if isinstance(one, OrderEvent) is kind]
        first = heard[0].topic_seq
        assert [one.topic_seq for one in heard] == list(range(first, first + len(heard)))
        assert heard == said[: len(heard)]
        assert len(heard) >= 60


def test_what_cannot_be_is_refused_and_changes_nothing(venue, folders, tmp_path):
    """A folder that is there, a login that is not."""
    assert "already exists" in refused(venue, "feed-key", "MAKE1", "--out", str(tmp_path))
    assert "NOBODY" in refused(venue, "feed-key", "NOBODY", "--out", str(tmp_path / "new"))
    assert not list(tmp_path.iterdir())
    with FeedReader(venue.nodes, folders["MAKE1"], [MARKET], from_seq=1) as feed:
        assert next_of_today(feed, ANSWER_S) is not None
