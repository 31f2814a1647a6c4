"""The Python client against a real venue: trading, killed gateways and leaders, the feeds."""

import os
import signal
import subprocess
import sys
import time
from pathlib import Path

import msgspec
import pytest

from oms.client import orders as o
from oms.client.blocking import Client
from oms.client.errors import OrderRejected
from oms.client.feed import FeedMessage, FeedReader
from oms.client.orders import OrderState
from oms.client.prices import PriceUnits, price_units
from oms.messages.executions import OrderEvent
from oms.messages.market_data import BookTop, Trade
from oms.wire.transport import topics
from tests.support.admin_verbs import admin
from tests.support.days import roll
from tests.support.feed_child import Settings
from tests.support.told import told

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

ROOT = Path(__file__).resolve().parents[2]
SYMBOL = "ELM"
MAKER, TAKER = "MAKE1", "TAKE1"
LAST_QTY = 77


@pytest.fixture
def price(config):
    """The instrument's reference price."""
    return next(one.reference_price for one in config.instruments if one.symbol == SYMBOL)


def client_of(venue, config, user):
    """A client that knows both gateways."""
    password = next(one.password for one in config.users if one.name == user)
    return Client.connect(venue.gateway_addresses, user, password, from_seq=0)


def test_two_clients_trade_and_both_see_the_same_match(venue, config, price):
    """Enter, fill in parts, reduce, replace, cancel: the whole life of an order."""
    with client_of(venue, config, MAKER) as maker, client_of(venue, config, TAKER) as taker:
        resting = maker.enter(SYMBOL, "SELL", 100, price, cl_ord_id="mine")
        resting.outcome(20)
        hit = taker.enter(SYMBOL, "BUY", 30, price, tif="IOC")
        hit.outcome(20)
        (taken,) = told(taker, o.Executed)
        (given,) = told(maker, o.Executed)
        assert (taken.match_id, taken.last_qty) == (given.match_id, given.last_qty)
        assert (given.liquidity, taken.liquidity) == ("A", "R")
        assert (hit.state, resting.leaves_qty) == (OrderState.FILLED, 70)
        maker.cancel(resting, 50)
        maker.query_account()
        assert (resting.leaves_qty, resting.cum_qty) == (20, 30)
        replacement = maker.replace(resting, 60, price)
        replacement.outcome(20)
        assert (replacement.cum_qty, replacement.leaves_qty) == (30, 30)
        maker.cancel(replacement)
        maker.query_account()
        assert replacement.state is OrderState.CANCELED
        with pytest.raises(OrderRejected, match="UNKNOWN_INSTRUMENT"):
            maker.enter("NOSUCH", "BUY", 1, price).outcome(20)
        fok = taker.enter(SYMBOL, "BUY", 10, price, tif="FOK")
        fok.outcome(20)
        taker.query_account()
        assert fok.state is OrderState.CANCELED


def test_a_peg_follows_the_market_and_trades_between_two_ticks(venue, config):
    """By the wire alone: it is nowhere to be seen, moves with a better bid, and fills there."""
    other = next(one for one in config.instruments if one.symbol != SYMBOL)
    middle, tick = price_units(other.reference_price), price_units(other.tick_size)
    with client_of(venue, config, MAKER) as maker, client_of(venue, config, TAKER) as taker:
        sell = maker.enter(other.symbol, "SELL", 10, middle + 10 * tick)
        bids = [maker.enter(other.symbol, "BUY", 10, middle - away * tick) for away in (10, 5)]
        terms = o.Terms(peg="midpoint", peg_offset=0)
        peg = maker.enter(other.symbol, "BUY", 20, middle + 50 * tick, terms=terms)
        peg.outcome(20)
        bids.append(maker.enter(other.symbol, "BUY", 10, middle - 3 * tick))
        bids[-1].outcome(20)
        taker.enter(other.symbol, "SELL", 5, middle, tif="IOC").outcome(20)
        (taken,) = told(taker, o.Executed)
        (given,) = told(maker, o.Executed)
        assert (taken.last_price, taken.last_qty) == (middle + 7 * tick // 2, 5)
        assert (given.order, given.liquidity, given.match_id) == (peg, "J", taken.match_id)
        further = maker.replace(
            peg, 20, middle + 50 * tick, terms=o.Terms(peg="midpoint", peg_offset=PriceUnits(-tick))
        )
        further.outcome(20)
        assert further.leaves_qty == 15
        shown = maker.enter(other.symbol, "BUY", 1, middle, terms=o.Terms(peg="market", min_qty=1))
        with pytest.raises(OrderRejected, match="BAD_PEG"):
            shown.outcome(20)
        for left in (sell, *bids, further):
            maker.cancel(left)
        maker.query_account()


def test_a_displayed_peg_says_where_it_stands(venue, config):
    """By the wire alone: its first place, then the next one, under another public number."""
    other = next(one for one in config.instruments if one.symbol != SYMBOL)
    middle, tick = price_units(other.reference_price), price_units(other.tick_size)
    with client_of(venue, config, MAKER) as maker:
        bids = [maker.enter(other.symbol, "BUY", 10, middle - 10 * tick)]
        terms = o.Terms(peg="primary", is_peg_shown=True)
        peg = maker.enter(other.symbol, "BUY", 20, middle, terms=terms)
        peg.outcome(20)
        bids.append(maker.enter(other.symbol, "BUY", 10, middle - 5 * tick))
        bids[-1].outcome(20)
        places = told(maker, o.Restated)
        assert [(one.order, one.display_qty, one.display_price) for one in places] == [
            (peg, 20, middle - 10 * tick), (peg, 20, middle - 5 * tick),
        ]  # fmt: skip
        assert places[0].public_id < places[1].public_id
        for left in (*bids, peg):
            maker.cancel(left)
        maker.query_account()


def test_a_new_process_finds_its_open_orders(new_user, venue_client, price):
    """The stream from 1 is all it needs."""
    user = new_user().user
    with venue_client(user) as first:
        first.enter(SYMBOL, "BUY", 10, price).outcome(20)
        gone = first.enter(SYMBOL, "BUY", 20, price)
        gone.outcome(20)
        first.cancel(gone)
        first.query_account()
    with venue_client(user, from_seq=1) as second:
        (found,) = second.session.orders.open_orders()
        assert (found.symbol, found.order_qty, found.urn) == (SYMBOL, 10, 1)
        second.cancel(found)
        second.query_account()
        assert found.state is OrderState.CANCELED


def test_a_killed_gateway_loses_nothing(venue, config, price):
    """The other gateway goes on where the stream stood, and gets what was not answered."""
    with client_of(venue, config, "MAKE3") as client:
        orders = [client.enter(SYMBOL, "BUY", 1 + number, price) for number in range(200)]
        venue.kill("g1")
        orders += [client.enter(SYMBOL, "BUY", 300 + number, price) for number in range(50)]
        for order in orders:
            order.outcome(20)
        client.settle()
        numbers = [event.seq for event in client.events(0) if event.seq]
        assert numbers == sorted(set(numbers))
        for order in orders:
            client.cancel(order)
        client.query_account()
        assert all(order.state is OrderState.CANCELED for order in orders)


def test_links_are_entered_whole_and_once_when_their_gateway_is_killed(venue, config, price):
    def brackets(quantities):
        stop_loss = PriceUnits(price_units(price) - 10_000)
        return [
            client.bracket(SYMBOL, "BUY", qty, price, stop_loss=stop_loss) for qty in quantities
        ]

    with client_of(venue, config, "MAKE3") as client:
        links = brackets(range(1, 60))
        venue.kill("g1")
        links += brackets(range(60, 80))
        for link in links:
            link.outcome(20)
            assert [order.order_id - link.link_id for order in link.orders] == [0, 1]
        for link in links:
            client.cancel(link.legs[0])
        client.settle()
        assert client.open_orders() == []


def test_a_killed_leader_is_only_a_pause(venue, config, price):
    """No order is lost or entered twice, and the connection stays."""
    leader = venue.leader()
    with client_of(venue, config, "MAKE4") as client:
        next_urn = client.query_account()
        orders = [client.enter(SYMBOL, "BUY", 1, price) for _ in range(100)]
        venue.kill(leader)
        orders += [client.enter(SYMBOL, "BUY", 2, price) for _ in range(100)]
        for order in orders:
            order.outcome(20)
        accepted = [one.order.urn for one in told(client, o.Accepted)]
        assert accepted == list(range(next_urn, next_urn + 200))
        for order in orders:
            client.cancel(order)
        client.query_account()


def test_the_account_and_an_amended_order_survive_failovers(venue, new_user, price):
    user, password, _ = new_user()
    with Client.connect(venue.gateway_addresses, user, password) as client:
        order = client.enter(SYMBOL, "BUY", 1, price, terms=o.Terms(is_hidden=True))
        victims = {10: venue.leader(), 20: "g1"}
        for qty in range(2, 30):
            order = client.amend(order, qty=qty)
            if qty in victims:
                venue.kill(victims[qty])
            account = client.account(timeout=60)
            assert account.available_cash == 100_000_000 - qty * order.price_decimal
        assert (account.positions[SYMBOL], order.terms.is_hidden) == (1_000_000, True)


def test_a_stopped_subscriber_ends_with_the_same_stream(venue, config, price, tmp_path):
    """Stopped for longer than its connections live, while a leader dies: nothing is missing."""
    account = next(i for i, one in enumerate(config.accounts, start=1) if one.firm == "M1")
    names = [topics.executions(account).decode(), topics.market_data(SYMBOL).decode()]
    settings = tmp_path / "settings.json"
    wanted = Settings(venue.nodes, str(venue.keys), names, LAST_QTY)
    settings.write_bytes(msgspec.json.encode(wanted))
    outputs = [tmp_path / "steady", tmp_path / "stopped"]
    leader = venue.leader()
    children = [
        subprocess.Popen(
            [sys.executable, "-m", "tests.support.feed_child", str(settings), str(output)],
            env=dict(os.environ, PYTHONPATH=str(ROOT)),
            cwd=ROOT,
        )
        for output in outputs
    ]
    try:
        with client_of(venue, config, MAKER) as maker, client_of(venue, config, TAKER) as taker:
            trade(maker, taker, price, 100)
            os.kill(children[1].pid, signal.SIGSTOP)
            venue.kill(leader)
            stopped_until = time.monotonic() + 7.0
            trade(maker, taker, price, 400)
            while time.monotonic() < stopped_until:
                trade(maker, taker, price, 20)
            os.kill(children[1].pid, signal.SIGCONT)
            trade(maker, taker, price, 100)
            maker.enter(SYMBOL, "SELL", LAST_QTY, price).outcome(10)
            taker.enter(SYMBOL, "BUY", LAST_QTY, price, tif="IOC").outcome(10)
            for child in children:
                assert child.wait(40) == 0
    finally:
        for child in children:
            if child.poll() is None:
                os.kill(child.pid, signal.SIGCONT)
                child.kill()
                child.wait()
    steady, stopped = (sorted(output.read_text().splitlines()) for output in outputs)
    assert steady == stopped
    assert len(set(steady)) == len(steady) > 1_800


def trade(maker, taker, price, count):
    """`count` trades of one share, all outcomes awaited."""
    resting = maker.enter(SYMBOL, "SELL", count, price)
    resting.outcome(20)
    for order in [taker.enter(SYMBOL, "BUY", 1, price, tif="IOC") for _ in range(count)]:
        order.outcome(20)
    maker.query_account()
    assert resting.state is OrderState.FILLED


def test_the_feeds_say_what_happened_in_words(venue, config, price):
    """Maps with names, numbered without a gap."""
    account = next(i for i, one in enumerate(config.accounts, start=1) if one.firm == "T2")
    symbol = "OAK"
    near = next(one.reference_price for one in config.instruments if one.symbol == symbol)
    names = [topics.executions(account), topics.market_data(symbol)]
    with (
        FeedReader(venue.nodes, venue.keys, names) as feed,
        client_of(venue, config, "TAKE2") as client,
    ):
        client.enter(symbol, "BUY", 5, near, cl_ord_id="hello").outcome(20)
        client.enter(symbol, "SELL", 5, near).outcome(20)
        found: list[FeedMessage] = []
        while not {Trade, OrderEvent, BookTop} <= set(map(type, found)):  # each in its own time
            message = feed.next(timeout=10)
            assert message is not None
            found.append(message)
    mine = [one for one in found if isinstance(one, OrderEvent)]
    first = mine[0].topic_seq
    assert [one.topic_seq for one in mine] == list(range(first, first + len(mine)))
    assert (mine[0].event, mine[0].side, mine[0].cl_ord_id) == ("ORDER_ACCEPTED", "BUY", "hello")
    (printed,) = [one for one in found if isinstance(one, Trade)]
    assert (printed.qty, printed.side) == (5, "SELL")
    assert price


def test_who_was_quiet_for_days_is_heard_again(venue, config):
    """No node keeps events of before, and the numbers go on all the same."""
    account = next(i for i, one in enumerate(config.accounts, start=1) if one.firm == "T2")
    topic, symbol = topics.executions(account), "OAK"
    near = next(one.reference_price for one in config.instruments if one.symbol == symbol)

    def heard(feed):
        with client_of(venue, config, "TAKE2") as client:
            client.enter(symbol, "BUY", 5, near, tif="IOC").outcome(20)
        return feed.next(timeout=20).topic_seq

    with FeedReader(venue.nodes, venue.keys, topic) as feed:
        before = heard(feed)
    for _ in range(4):
        roll(venue)
    with (
        FeedReader(venue.nodes, venue.keys, topic) as new,
        FeedReader(venue.nodes, venue.keys, topic, from_seq=1) as whole,
    ):
        following = new.next_seq(topic)
        assert following > before
        assert heard(new) == whole.next(timeout=20).topic_seq == following


def test_stop_orders_survive_the_leader_that_they_were_sent_to(venue, config):
    """What waits is state like any other: the next leader moves it and lets it in."""
    instrument = config.instruments[-1]
    symbol = instrument.symbol
    middle, tick = price_units(instrument.reference_price), price_units(instrument.tick_size)
    leader = venue.leader()
    with (
        client_of(venue, config, MAKER) as owner,
        client_of(venue, config, "MAKE2") as maker,
        client_of(venue, config, TAKER) as taker,
    ):
        trails = owner.enter(symbol, "SELL", 10, None, terms=o.Terms(trail=PriceUnits(5 * tick)))
        waits = owner.enter(symbol, "SELL", 7, None, terms=o.Terms(stop_price=middle - 8 * tick))
        assert trails.outcome(20).order.terms.trail == 5 * tick
        assert waits.outcome(20).order.terms.stop_price == middle - 8 * tick
        shown = admin(venue, "show", "orders", MAKER)
        assert shown.count("trade") == 2  # the last one: what each is held against
        venue.kill(leader)
        maker.enter(symbol, "SELL", 1, middle + 10 * tick).outcome(20)
        taker.enter(symbol, "BUY", 1, middle + 10 * tick, tif="IOC").outcome(20)
        bid = maker.enter(symbol, "BUY", 50, middle + 5 * tick)
        bid.outcome(20)
        taker.enter(symbol, "SELL", 1, middle + 5 * tick, tif="IOC").outcome(20)
        owner.query_account()
        said = list(owner.events(0))
        elected = [one.order for one in said if isinstance(one, o.Elected)]
        filled = [one for one in said if isinstance(one, o.Executed)]
        assert elected == [trails]
        assert [(one.order, one.last_qty, one.last_price) for one in filled] == [
            (trails, 10, middle + 5 * tick)
        ]
        assert (waits.is_open, waits.leaves_qty) == (True, 7)
        owner.cancel(waits)
        maker.cancel(bid)
        owner.query_account()
        assert waits.state is OrderState.CANCELED
