"""Clients leave a gateway that has lost every node, and return after an outage of the cluster."""

import asyncio
import socket
import time
from contextlib import ExitStack, closing, contextmanager, suppress

import msgspec
import pytest
import zmq

from oms.check.chaos.networks import readdress
from oms.check.chaos.relay import Way
from oms.client import AsyncClient, Client, Disconnected
from oms.wire.transport import keys, sockets
from tests.support.fix_client import FixClient
from tests.support.operated_venue import wait_for
from tests.support.relay import Relays
from tests.support.shared_venue import more_gateways

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("venue_restored")]

WAIT_S = 60


@pytest.fixture
def links(venue):
    """The relays on all links between the gateway g1 and the nodes."""
    path = venue.folder.gateway_settings("g1")
    before = path.read_text()
    with Relays() as relays:
        targets = [one for node in venue.nodes for one in (node.pull, node.pub, node.router)]
        by_target = {target: relays.link(target) for target in targets}
        venue.stop(names=["g1"])
        readdress(path, {target: link.address for target, link in by_target.items()})
        venue.start()
        yield by_target.values()
        venue.stop(names=["g1"])
    path.write_text(before)
    venue.start()


def trade_through(venue, fail, recover=lambda: None):
    """Both Python clients cancel an order and enter another one, just after `fail`."""

    async def run(blocking):
        other = await AsyncClient.connect(venue.gateway_addresses, "PIA", "P")
        clients = blocking, other
        try:
            old = [client.enter("FIG", "BUY", 1, "9.90") for client in clients]
            old[0].outcome(timeout=WAIT_S)
            await old[1].outcome(timeout=WAIT_S)
            await asyncio.to_thread(fail)
            for client, order in zip(clients, old, strict=True):
                client.cancel(order)
            new = [client.enter("FIG", "BUY", 2, "9.90") for client in clients]
            await asyncio.gather(
                asyncio.to_thread(recover),
                asyncio.to_thread(new[0].outcome, timeout=WAIT_S),
                new[1].outcome(timeout=WAIT_S),
            )
            await asyncio.gather(asyncio.to_thread(blocking.settle), other.settle())
            assert [order.state.name for order in old] == ["CANCELED"] * 2
            assert [order for client in clients for order in client.open_orders()] == new
            assert any(isinstance(one, Disconnected) for one in blocking.events(timeout=0))
        finally:
            await other.close()

    with Client.connect(venue.gateway_addresses, "ANNA", "A") as blocking:
        asyncio.run(run(blocking))


@pytest.mark.parametrize("how", ["silent", "closed"])
def test_the_python_clients_continue_at_their_second_address(venue, links, how):
    def cut():
        for link in links:
            if how == "closed":
                link.cut()
            else:
                link.hold(Way.UP)
                link.hold(Way.DOWN)

    trade_through(venue, cut)
    for link in links:
        link.mend()
    with Client.connect(venue.gateway_addresses[0], "ANNA", "A", timeout_s=WAIT_S) as client:
        assert [order.leaves_qty for order in client.open_orders()] == [2]


def soup_login(address):
    line = socket.create_connection(address, WAIT_S)
    line.sendall(f"\0\x2fL{'SVEN':6}{'S':10}{'':10}{0:20}".encode())
    return line


def read_until_closed(line):
    """Each read is followed by a heartbeat, so the gateway has no other reason to close."""
    data, deadline = b"", time.monotonic() + WAIT_S
    with suppress(ConnectionError):
        while more := line.recv(1 << 16):
            assert time.monotonic() < deadline, "the connection is still open"
            data += more
            line.sendall(b"\0\1R")
    return data


@contextmanager
def book_requests(venue, address):
    """Yield a function that requests a book over ZeroMQ, and returns the code and the body."""
    folder = keys.KeyFolder(venue.keys)
    pair, public = folder.pair(keys.Role.FEED), folder.public(keys.Role.GATEWAY)
    target = f"{address[0]}:{address[1] + 1}"
    with (
        zmq.Context() as context,
        sockets.dealer(context, target, pair=pair, server_public=public) as dealer,
    ):

        def request(number):
            assert dealer.poll(WAIT_S * 1_000, zmq.POLLOUT)
            dealer.send_multipart([bytes(8), msgspec.msgpack.encode([14, "best.YEW|", number])])
            assert dealer.poll(WAIT_S * 1_000)
            _, code, body = dealer.recv_multipart()
            return code, msgspec.msgpack.decode(body)

        yield request


def test_every_client_is_disconnected_in_an_outage_and_can_return(venue, venue_fix):
    with ExitStack() as stack:
        [itch] = stack.enter_context(more_gateways(venue, "itch", 1))
        orders, prices = (
            stack.enter_context(
                closing(FixClient(one.address, one.user, one.password, one.begin_string))
            )
            for one in (venue_fix(), venue_fix(market_data=True))
        )
        assert orders.log_on()[b"35"] == prices.log_on()[b"35"] == b"A"
        request = stack.enter_context(book_requests(venue, itch))
        _, (_, number, _) = request(0)
        line = stack.enter_context(soup_login(itch))
        assert line.recv(3)[2:] == b"A"

        def check_and_recover():
            assert request(number + 1) == (b"1", [[], number, True])
            assert b"\0\1Z" not in read_until_closed(line)
            code, [reason] = request(0)
            assert (code, "no leader" in reason) == (b"0", True)
            logout = prices.next()
            assert (logout[b"35"], b"no leader" in logout[b"58"]) == (b"5", True)
            for client in (orders, prices):
                with pytest.raises(ConnectionError):
                    client.next_without_gap_fills()
            for address in (itch, *venue.gateway_addresses):
                with soup_login(address) as late:
                    assert not read_until_closed(late).replace(b"\0\1H", b"")
            venue.start()

        nodes = [node.node_id for node in venue.nodes]
        trade_through(venue, lambda: venue.stop(names=nodes, is_killed=True), check_and_recover)
        wait_for(lambda: request(0)[0] == b"1")
        prices.number = 1
        assert orders.log_on()[b"35"] == prices.log_on()[b"35"] == b"A"
        with soup_login(itch) as line:
            assert line.recv(3)[2:] == b"A"
