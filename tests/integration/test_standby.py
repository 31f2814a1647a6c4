"""Clients of a gateway on standby see what an OUCH client has just been told."""

import contextlib
import itertools
import json
import signal
import time

import grpc
import pytest
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect

from oms.client import Client
from oms.grpc import quorate_pb2 as pb
from oms.grpc.quorate_pb2_grpc import QuorateStub
from tests.integration.test_itch_gateway import Reader
from tests.support import prometheus
from tests.support.days import roll
from tests.support.http_client import fetch, url_of
from tests.support.itch_book import messages
from tests.support.process_logs import logged
from tests.support.shared_venue import more_gateways

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("venue_restored")]

ANSWER_S = 30


class Busy:
    """Two OUCH clients who trade FIG, and a user who reads by the other protocols."""

    def __init__(self, venue, venue_client, login):
        self.venue, self.login, self.token = venue, login, ""
        self.buyer, self.seller = venue_client("ANNA"), venue_client("SVEN")
        self._cents = itertools.count(1)
        body = json.dumps({"user": login.user, "password": login.password})
        self.token = self.ask("/v1/tokens", body)[1]["token"]

    def ask(self, path, body=None):
        address = self.venue.addresses_of("http")[0]
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        reply = fetch(url_of(address, path), body, headers)
        return reply.status, reply.json()

    def is_on_standby(self, name):
        address = logged(self.venue, name, "metrics")[-1]["address"]
        return prometheus.values(prometheus.get(address, "/metrics")[1])["quorate_gateway_standby"]

    def until_standby(self, *names):
        deadline = time.monotonic() + ANSWER_S
        while not all(map(self.is_on_standby, names)):
            assert time.monotonic() < deadline, f"{names} are not on standby"
            orders = [self.buyer.enter("FIG", "BUY", 1, "9.90", tif="IOC") for _ in range(40)]
            orders[-1].wait(ANSWER_S)
            time.sleep(0.1)

    def trade(self):
        """Return the price, which no earlier trade had."""
        price = f"10.{next(self._cents):02}"
        self.seller.enter("FIG", "SELL", 1, price).outcome(ANSWER_S)
        self.buyer.enter("FIG", "BUY", 1, price).wait(ANSWER_S)
        return float(price)

    def by_rest(self):
        return float(self.ask("/v1/instruments/FIG")[1]["last_price"])

    def by_binance(self):
        return float(self.ask("/binance/api/v3/ticker/price?symbol=FIG")[1]["price"])

    def by_grpc(self):
        with grpc.insecure_channel("{}:{}".format(*self.venue.addresses_of("grpc")[0])) as channel:
            metadata = [("authorization", f"Bearer {self.token}")]
            request = pb.InstrumentWanted(symbol="FIG")
            return float(QuorateStub(channel).GetInstrument(request, ANSWER_S, metadata).last_price)

    def stream(self):
        url = "ws://{}:{}/v1/stream".format(*self.venue.addresses_of("http")[0])
        return connect(url, subprotocols=["quorate", self.token], proxy=None)


@pytest.fixture
def busy(venue, venue_client, new_user):
    return Busy(venue, venue_client, new_user())


def next_message(stream, kind):
    while (message := json.loads(stream.recv(ANSWER_S)))["type"] != kind:
        pass
    return message


def test_the_first_response_has_the_last_trade(busy):
    for name, read in (("h1", busy.by_rest), ("r1", busy.by_grpc), ("h1", busy.by_binance)):
        busy.until_standby(name)
        assert busy.trade() == read()


@pytest.mark.parametrize("fault", ["dead leader", "suspended leader", "suspended follower"])
def test_it_has_the_last_trade_before_a_node_failed(busy, venue, fault):
    leader = venue.leader()
    follower = next(node.node_id for node in venue.nodes if node.node_id != leader)
    name = follower if "follower" in fault else leader
    busy.until_standby("h1", "r1")
    price = busy.trade()
    venue.kill(name, signal.SIGKILL if "dead" in fault else signal.SIGSTOP)
    try:
        assert (busy.by_rest(), busy.by_grpc()) == (price, price)
    finally:
        venue.restart(name)


def test_a_trading_gateway_on_standby_survives_a_failover(busy, venue):
    """The first orders may be committed before the leader stops, and the others are in flight."""
    leader = venue.leader()
    busy.until_standby("g1")  # The orders of this method arrive through that gateway.
    sells = [busy.seller.enter("FIG", "SELL", 1, "10.00") for _ in range(50)]
    venue.kill(leader, signal.SIGSTOP)
    try:
        buys = [busy.buyer.enter("FIG", "BUY", 1, "10.00") for _ in range(50)]
        venue.kill(leader)
        for order in (*sells, *buys):
            order.wait(ANSWER_S)
    finally:
        venue.restart(leader)
    assert [order.cum_qty for order in (*sells, *buys)] == [1] * 100
    book = busy.ask("/v1/instruments/FIG/book")[1]
    assert (book["bids"], book["asks"]) == ([], [])
    busy.until_standby("g1")


def test_it_has_the_new_day(busy, venue):
    today = busy.ask("/v1/cluster")[1]["trading_date"]
    busy.until_standby("h1")
    roll(venue)
    assert busy.ask("/v1/cluster")[1]["trading_date"] > today


def test_an_idle_stream_gets_its_events_and_ends_with_its_password(busy, venue, venue_admin):
    account = {"account": busy.login.account}
    channels = {"orders": account, "account": account, "depth": {"symbol": "YEW"}, "cluster": {}}
    with busy.stream() as stream:
        for channel, fields in channels.items():
            stream.send(json.dumps({"op": "subscribe", "channel": channel, **fields}))
            next_message(stream, "subscribed")
        client = Client.connect(venue.gateway_addresses, busy.login.user, busy.login.password)
        busy.until_standby("h1")
        client.enter("YEW", "BUY", 7, "9.99")
        assert next_message(stream, "event")["order"]["order_qty"] == "7"
        assert [qty for _, qty in next_message(stream, "depth")["bids"]] == ["7"]
        client.close()
        next_message(stream, "heartbeat")
        busy.until_standby("h1")
        venue_admin("user", "password", busy.login.user)
        assert busy.ask("/v1/accounts")[0] == 401
        with pytest.raises(ConnectionClosed, match="4001"):
            next_message(stream, "nothing")


def test_a_market_data_gateway_is_current_for_its_first_client(busy, venue):
    with more_gateways(venue, "itch", 1) as [address]:
        busy.until_standby("i1")
        busy.seller.enter("FIG", "SELL", 1, "10.10").outcome(ANSWER_S)
        with contextlib.closing(Reader(address, 0)) as reader:  # It starts at the end.
            assert not busy.is_on_standby("i1")
            later = busy.seller.enter("FIG", "SELL", 1, "10.11")
            later.outcome(ANSWER_S)
            assert len(list(messages(reader.until("A", later.order_id)))) == 1
