"""The binary gateway in front of a real venue: three nodes, two gateways, processes and sockets."""

import socket
import time

import pytest

from oms.bounds import GATEWAY_LEASE_NS
from oms.wire import ouch, soupbin
from oms.wire import ouch_messages as m
from oms.wire.appendage import Option, Tag, build_appendage

pytestmark = pytest.mark.integration

PATIENCE_S = 20.0


class Client:
    """A bare, blocking SoupBinTCP client; `raw` is every sequenced message as it came."""

    def __init__(self, address, login, *, sequence=1):
        self.socket = socket.create_connection(address, timeout=PATIENCE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.splitter = soupbin.FrameSplitter()
        self.raw: list[bytes] = []
        self.others: list[bytes] = []
        self.is_ended = False
        name, password = login.user.lower().encode(), login.password.lower().encode()
        self.write(soupbin.login_request(soupbin.LoginRequest(name, password, b"", sequence)))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def write(self, data):
        self.socket.sendall(data)

    def order(self, number, *, side="B", qty=10, firm=b""):
        appendage = b"\x05\x02" + firm.ljust(4) if firm else b""
        message = m.EnterOrder(number, ord(side), qty, b"FIG", 99_000, appendage=appendage)
        self.write(soupbin.unsequenced(ouch.encode(message)))

    def read_until(self, is_enough):
        end = time.monotonic() + PATIENCE_S
        while not is_enough() and not self.is_ended:
            assert time.monotonic() < end, (len(self.raw), self.others)
            try:
                data = self.socket.recv(1 << 16)
            except ConnectionResetError:
                data = b""
            self.is_ended = not data
            for frame in self.splitter.feed(data):
                kept = self.raw if frame[0] == soupbin.SEQUENCED else self.others
                kept.append(frame[1:] if frame[0] == soupbin.SEQUENCED else frame)

    def messages(self):
        return [ouch.decode_outbound(raw) for raw in self.raw]

    def accepted(self):
        return [x.user_ref_num for x in self.messages() if isinstance(x, m.Accepted)]


def test_stream_continues_at_the_other_gateway_byte_for_byte(venue, new_user):
    """Any gateway can serve any session at any time, with the same bytes and timestamps."""
    login = new_user()
    first, second = venue.gateway_addresses
    with Client(first, login) as client:
        for number in range(1, 201):
            client.order(
                number, side="BS"[number % 2], firm=(b"", login.account.encode())[number % 2]
            )
        client.read_until(lambda: len(client.raw) >= 400)
        with Client(second, login, sequence=100) as again:
            again.order(201, qty=7)
            again.read_until(lambda: 201 in again.accepted())
            assert again.raw[:301] == client.raw[99:]
            client.read_until(lambda: client.is_ended)
        with Client(first, login) as whole:
            whole.read_until(lambda: 201 in whole.accepted())
            assert whole.raw[:400] == client.raw
            assert whole.raw[99:] == again.raw


def test_rejects_are_logged_outcomes_with_their_code(venue, new_user):
    """Same stream, same numbers, same replay as any other outcome."""
    login = new_user()
    with Client(venue.gateway_addresses[0], login) as client:
        client.write(
            soupbin.unsequenced(ouch.encode(m.EnterOrder(1, ord("B"), 10, b"NONE", 990_000)))
        )
        client.order(2, firm=b"ZZZZ")
        client.order(3, qty=0)
        unsupported = build_appendage([Option(Tag.RANDOM_RESERVES, 5)])
        order = m.EnterOrder(4, ord("B"), 10, b"OAK", 990_000, appendage=unsupported)
        client.write(soupbin.unsequenced(ouch.encode(order)))
        client.write(soupbin.unsequenced(ouch.encode(m.AccountQueryRequest())))
        client.read_until(lambda: len(client.raw) >= 5)
        *rejects, query = client.messages()
        assert [x.reason for x in rejects if isinstance(x, m.Rejected)] == [
            0x17, 0x0C, 0x13, 0x0F
        ]  # fmt: skip
        assert isinstance(query, m.AccountQueryResponse)
        assert query.next_user_ref_num == 5


def test_login_ahead_of_the_stream_is_refused(venue, new_user):
    """The client has seen what the venue does not have: never clamp."""
    login = new_user()
    with Client(venue.gateway_addresses[0], login, sequence=1_000) as client:
        client.read_until(lambda: client.is_ended)
        assert client.others == [b"JS"]
    with Client(venue.gateway_addresses[0], login) as client:
        client.read_until(lambda: bool(client.others))
        assert client.others[0][:1] == b"A"


def test_malformed_input_closes_with_a_logged_reason(venue, new_user):
    """The client gets no reason; the operator reads it in the log."""
    login, reason = new_user(), "malformed input: unknown message type"
    before = venue.log_file("g2").read_text().count(reason)
    with Client(venue.gateway_addresses[1], login) as client:
        client.read_until(lambda: bool(client.others))
        client.write(soupbin.unsequenced(b"?"))
        client.read_until(lambda: client.is_ended)
    deadline = time.monotonic() + PATIENCE_S
    while venue.log_file("g2").read_text().count(reason) == before:
        assert time.monotonic() < deadline
        time.sleep(0.01)


def test_orders_in_flight_survive_the_leaders_death(venue, new_user):
    """Accepted means committed: with the leader killed under load, every order has one outcome."""
    login = new_user()
    count = 3_000
    leader = venue.leader()
    with Client(venue.gateway_addresses[0], login) as client:
        for number in range(1, count + 1):
            client.order(number, side="BS"[number % 2])
            if number == count // 2:
                venue.kill(leader)
                client.read_until(lambda: len(client.raw) > 10)
        client.read_until(lambda: len(client.accepted()) >= count)
        venue.start_node(leader)
        assert client.accepted() == list(range(1, count + 1))
        with Client(venue.gateway_addresses[1], login) as again:
            again.read_until(lambda: len(again.raw) >= len(client.raw))
            assert again.raw[: len(client.raw)] == client.raw
    venue.wait_equal()


def test_gateways_death_leaves_the_session_to_the_other_one(venue, new_user):
    """The end of a dead gateway's lease must not end a session that has gone to another gateway."""
    login = new_user()
    with Client(venue.gateway_addresses[0], login) as client:
        client.order(1)
        client.read_until(lambda: bool(client.accepted()))
        venue.kill("g1")
        client.read_until(lambda: client.is_ended)
        with Client(venue.gateway_addresses[1], login, sequence=len(client.raw) + 1) as again:
            again.order(2)
            again.read_until(lambda: 2 in again.accepted())
            time.sleep(GATEWAY_LEASE_NS / 1e9 + 0.5)
            again.order(3)
            again.read_until(lambda: 3 in again.accepted())
            assert not again.is_ended
