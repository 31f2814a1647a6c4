"""The FIX market data gateway of a real venue: its fixture, its sessions, and a slow reader."""

import contextlib
import re
import socket
import time
from decimal import Decimal

import psutil
import pytest

from oms import bounds
from oms.cli.gateway_add import add
from oms.datadir.folder import load_gateway, open_folder
from oms.gateways.revocation import REVOKED
from oms.wire.fix import parse
from tests.support.days import roll
from tests.support.fix_books import FixBooks, book_request, fields_of
from tests.support.fix_client import FixClient
from tests.support.oms_command import oms_here
from tests.support.prometheus import get, values
from tests.support.shared_venue import more_gateways

pytestmark = [
    pytest.mark.integration,
    pytest.mark.timeout(240),
    pytest.mark.usefixtures("venue_restored"),
]


class Subscriber(FixClient):
    """A client that is logged on, and passes each message that it reads to its books."""

    def __init__(self, login):
        super().__init__(login.address, login.user, login.password, login.begin_string)
        self.books = []
        self._taken = 0
        assert self.log_on()[b"35"] == b"A"

    def request(self, msg_type, text):
        fields = [(tag.encode(), value.encode()) for tag, value in fields_of(text)]
        self.send(msg_type.encode(), *fields)

    def subscribe(self, request_id, symbol, **terms):
        self.books.append(FixBooks(request_id, terms.get("depth", 0)))
        self.request("V", book_request(request_id, symbol, **terms))
        return self.books[-1]

    def read_until(self, is_done):
        while not is_done():
            self.next()
            for message in self.heard[self._taken :]:
                fields = [(tag.decode(), value.decode()) for tag, value in parse(message)]
                for books in self.books:
                    books.take(fields)
            self._taken = len(self.heard)

    def round_trip(self):
        """Wait for the response to a request that changes nothing."""
        self.request("e", "324=ping|263=0|55=ALDER")
        count = len(self.heard)
        self.read_until(lambda: any(b"324=ping" in one for one in self.heard[count:]))


@pytest.fixture
def subscriber(venue_fix):
    """Makes subscribers with the settings of `venue_fix`, and closes them."""
    with contextlib.ExitStack() as stack:

        def make(*words):
            login = venue_fix(*words, market_data=True)
            return stack.enter_context(contextlib.closing(Subscriber(login)))

        yield make


def test_the_fixture_keeps_a_gateway_that_a_command_has_added(venue, venue_fix):
    with more_gateways(venue, "itch", 0):
        add(venue.folder.path, "itch", None)
        added = open_folder(venue.folder.path).venue.gateways[-1]
        venue_fix(market_data=True)
        assert added in open_folder(venue.folder.path).venue.gateways


def test_a_test_gets_market_data_beside_its_order_session(venue, venue_fix, subscriber, new_user):
    user = new_user()
    for_orders, login = venue_fix(user.user), venue_fix(user.user, market_data=True)
    assert [login.address] == venue.addresses_of("fix-md")
    assert "SessionQualifier=MD" in login.settings.read_text()
    assert "SessionQualifier" not in for_orders.settings.read_text()
    with pytest.raises(ValueError, match="requires reset_on_logon=True"):
        venue_fix(market_data=True, reset_on_logon=False)
    with contextlib.closing(Subscriber(for_orders)) as orders:
        before = venue.wait_equal()[0].event_seq
        client = subscriber(user.user)
        books = client.subscribe("a", "ALDER")
        client.round_trip()
        subscriber(user.user, "FIX.5.0SP2").round_trip()
        assert venue.wait_equal()[0].event_seq == before
        orders.request("D", "11=a|55=ALDER|54=1|38=10|40=2|44=80|60=20260101-00:00:00")
        assert orders.next()[b"150"] == b"0"
        client.read_until(lambda: books.levels("ALDER") == ([(80, 10, 1)], []))
        orders.request("V", book_request("a", "ALDER"))
        assert b"FIX market data gateway" in orders.next()[b"58"]
    assert [one[262] for one in login.messages("venue", "X")] == ["a"]
    assert for_orders.messages("venue", "X") == []
    venue.reset()
    client.read_until(lambda: books.levels("ALDER") == ([], []))


def test_a_subscription_continues_through_a_halt_a_new_day_and_a_new_instrument(
    venue, subscriber, venue_client
):
    client = subscriber()
    books = client.subscribe("a", "BIRCH")
    client.request("x", "320=list|559=0|55=FIXMD|263=1")
    client.request("e", "324=status|263=1|55=BIRCH")
    client.round_trip()

    def receives(*parts):
        count = len(client.heard)
        client.read_until(
            lambda: any(all(part in one for part in parts) for one in client.heard[count:])
        )

    trader = venue_client()
    trader.enter("BIRCH", "BUY", 10, "1.00").outcome()
    trader.close()
    client.read_until(lambda: books.levels("BIRCH")[0])
    venue.administrator.set_phase("BIRCH", "HALTED")
    receives(b"324=status", b"326=2\x01")
    roll(venue)
    client.round_trip()
    assert b"326=2\x01" in [one for one in client.heard if b"324=status" in one][-1]
    venue.administrator.set_phase("BIRCH", "CONTINUOUS")
    receives(b"324=status", b"326=17")
    client.read_until(lambda: books.levels("BIRCH") == ([], []))
    venue.administrator.add_instrument("FIXMD", reference_price="10.00")
    receives(b"320=list", b"55=FIXMD")


def test_a_subscription_outlasts_a_short_loss_of_all_nodes(venue, venue_client, subscriber):
    reader = subscriber("GUEST")
    reader.subscribe("before", "FIG")
    reader.round_trip()
    for node in venue.nodes:
        venue.kill(node.node_id)
    time.sleep(3)  # The gateway gives up the leader meanwhile.
    count = len(reader.heard)
    reader.subscribe("during", "FIG")
    reader.round_trip()
    assert [dict(parse(one))[b"35"] for one in reader.heard[count:]] == [b"W", b"f"]
    # The gateway's pause does not count as time without a leader, so the nodes may start slowly.
    name = next(one.name for one in venue.folder.venue.gateways if one.protocol == "fix-md")
    gateway = psutil.Process(venue.pids()[name])
    gateway.suspend()
    try:
        venue.start()
    finally:
        gateway.resume()
    venue_client().enter("FIG", "BUY", 10, "10.00").outcome(timeout=60)
    count = len(reader.heard)
    reader.read_until(lambda: sum(b"\x0135=X\x01" in one for one in reader.heard[count:]) == 2)


def test_a_changed_password_ends_only_the_sessions_of_its_user(venue, subscriber, new_user):
    user = new_user().user
    revoked, other = subscriber(user), subscriber()
    venue.administrator.set_password(user)
    logout = revoked.next()
    assert (logout[b"35"], logout[b"58"]) == (b"5", REVOKED.encode())
    with pytest.raises(ConnectionResetError):
        revoked.next()
    other.round_trip()


def test_a_gateway_that_is_added_has_a_status_and_metrics(venue, venue_fix, capsys):
    with more_gateways(venue, "fix-md", 1) as addresses:
        name = venue.folder.venue.gateways[-1].name
        assert f"fix-md gateway {name} (FIX market data)" in capsys.readouterr().out
        login = venue_fix(market_data=True)._replace(address=addresses[-1])
        with contextlib.closing(Subscriber(login)) as client:
            client.round_trip()
            metrics = values(get(load_gateway(venue.folder, name).metrics, "/metrics")[1])
        for metric in ("ready", "sessions", "logins_total"):
            assert metrics[f"quorate_gateway_{metric}"] == 1
        status = oms_here("status", environment={"OMS_DATA": str(venue.folder.path)}).stdout
        assert re.search(rf"(?m)^{name} +gateway +{venue.pids()[name]}\b", status), status


def test_a_client_that_does_not_read_holds_up_nobody_and_costs_limited_memory(
    venue, subscriber, venue_client
):
    """Each change is worth more than 1 MB to the stalled client. The gateway would generate that
    much during the other client's round trips, each of which gives every connection a turn.
    """
    buyer, seller = venue_client("MAKE1"), venue_client("GUEST")
    for cents in range(100):
        buyer.enter("ALDER", "BUY", 1_000, Decimal(10_000 + cents) / 100)
    buyer.settle()
    stalled, other = subscriber(), subscriber()
    stalled._socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 16)
    late, current = stalled.subscribe("a", "ALDER"), other.subscribe("a", "ALDER")
    for client in (stalled, other):
        client.round_trip()
    gateway = psutil.Process(venue.pids()["m1"])
    memory_before = gateway.memory_info().rss
    for number in range(400):
        stalled.request("V", book_request(f"full-{number}", "ALDER", update=0))
    trades = 30
    for count in range(1, trades + 1):
        seller.enter("ALDER", "SELL", 1, "100.99").outcome()
        other.read_until(lambda count=count: len(current.trades) == count)
        for _ in range(32):
            other.round_trip()
    assert gateway.memory_info().rss - memory_before < bounds.SEND_BUFFER_BYTES_MAX
    stalled.read_until(lambda: len(late.trades) == trades)
    assert late.trades == current.trades
    assert late.levels("ALDER") == current.levels("ALDER")
    assert late.refreshes < current.refreshes == trades
