"""Replays, resends and mass status reach a client in short steps, with nothing changed or lost.

Every part of a job uses up a step here, and each turn of the gateway's loop is run by hand.
"""

import itertools

import pytest

from oms.bounds import READ_BYTES_MAX
from oms.gateways import session_stream
from oms.gateways.fix import pieces
from oms.gateways.fix.outbound import Outbound
from oms.gateways.hooks import NO_HOOKS
from oms.gateways.login_guard import PasswordGuard
from oms.gateways.login_throttle import SESSION_PASSWORDS
from oms.gateways.revocation import ValidPasswords
from oms.gateways.tcp import replayer
from oms.gateways.tcp.connection import Connection
from oms.messages.enums import SessionOption
from oms.messages.link import ReplayEvents, ReplaySession
from oms.runtime.process_log import Log
from oms.venue.link.steps import BUSY_STEP_NS_MAX
from oms.wire import open_orders
from tests.support.link_venue import NODES, SESSION, LinkVenue
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.lines import OUCH

ORDERS = 300
LATER = 100
EVERYTHING = (b"7", b"1"), (b"16", b"0")


class Gateway:
    """Replaces the TCP listener."""

    def __init__(self, protocol):
        self.protocol, self.venue = protocol, LinkVenue()
        self.venue.records_max = 8_192
        self.venue.start()
        self.link, self.clock = self.venue.link, self.venue.clock
        self.link.open(None)
        self.link.steps._monotonic_ns = itertools.count(step=BUSY_STEP_NS_MAX).__next__
        self.log, self.hooks = Log("g1", self.venue.log_text), NO_HOOKS
        self.read_buffer = bytearray(READ_BYTES_MAX)
        self.password_guard = PasswordGuard(SESSION_PASSWORDS, self.clock, self.log)
        self.valid_passwords = ValidPasswords(self.directory.views)

    @property
    def directory(self):
        return self.link.events.directory

    def new_session(self):
        return self.protocol.make_session(self.directory, self.clock.now_ns)

    def admit(self, _connection):
        return True

    def forget(self, _connection):
        pass

    def check_password(self, connection, _check):
        connection.password_checked(is_right=True)

    def turn(self):
        venue = self.venue
        venue.run_once()
        commands, venue.pushed = venue.pushed, []
        if commands:
            venue.apply(commands)

    def run_until(self, is_done):
        for _ in range(5_000):
            if is_done():
                return
            self.turn()
        raise AssertionError(self.venue.log_text.getvalue())

    def settle(self):
        for _ in range(3):
            self.venue.step()
        self.venue.statuses()
        assert "_fault" not in self.venue.log_text.getvalue()

    def replaying_nodes(self):
        kinds = ReplaySession | ReplayEvents
        return [node_id for node_id, one in self.venue.requests if isinstance(one, kinds)]


class Sender:
    def __init__(self, connection):
        self.connection = connection

    def write(self, data):
        self.connection.get_buffer(-1)[: len(data)] = data
        self.connection.buffer_updated(len(data))


class Client:
    """A client that has sent its login. It is also the transport of its connection."""

    def __init__(self, gateway, user="u1", sequence=1):
        self.gateway, self.connection = gateway, Connection(gateway)
        self.line = gateway.protocol.line(None, Sender(self.connection))
        self.received, self.most_at_once = b"", 0
        self.connection.connection_made(self)
        self.line.login(user=user, password=user.replace("u", "p"), sequence=sequence)

    def enter(self, first, count):
        for number in range(first, first + count):
            self.line.enter(number)

    def write(self, data):
        before = len(self.line.heard)
        self.received += data
        self.line.take(data)
        self.most_at_once = max(self.most_at_once, len(self.line.heard) - before)

    def get_extra_info(self, _name):
        return "127.0.0.1", 1

    def set_write_buffer_limits(self, high):
        pass

    def get_write_buffer_size(self):
        return 0

    def close(self):
        pass


def in_mid_step(work):
    """Return a client that has received a part of a large response, and the trading client."""
    gateway = Gateway(OUCH if work == "replay" else FIX)
    if work == "copies":
        agree(gateway.venue, options=int(SessionOption.READS_COPIES))
    client = Client(gateway)
    trader = Client(gateway, "u2") if work == "copies" else client
    gateway.settle()
    trader.enter(1, ORDERS)
    gateway.settle()
    gateway.venue.requests.clear()
    if work == "replay":
        client = trader = Client(gateway)
    elif work == "status":
        client.line.send(b"AF", (b"584", b"all"), (b"585", b"7"))
    else:
        client.line.send(b"2", *EVERYTHING)
    client.line.heard.clear()
    client.most_at_once = 0
    gateway.run_until(lambda: client.line.orders)
    return client, trader


WORK = ["replay", "resend", "copies", "status"]


@pytest.mark.parametrize("work", WORK)
def test_steps_change_no_byte_and_cost_no_round_trip(work, monkeypatch):
    def play():
        client, trader = in_mid_step(work)
        trader.enter(ORDERS + 1, LATER)
        client.gateway.run_until(lambda: len(client.line.orders) >= ORDERS + LATER)
        client.gateway.settle()
        return client

    stepped = play()
    assert sorted(stepped.line.orders) == list(range(1, ORDERS + LATER + 1))
    assert stepped.most_at_once <= replayer.PART_RECORDS_MAX + session_stream.JOINED_AT_ONCE_MAX
    monkeypatch.setattr(replayer, "PART_RECORDS_MIN", 1 << 20)
    monkeypatch.setattr(pieces, "PART_RECORDS", 1 << 20)
    monkeypatch.setattr(session_stream, "JOINED_AT_ONCE_MAX", 1 << 20)
    monkeypatch.setattr(Outbound, "_last_of_run", lambda _self, _data, at, _end: at)
    undivided = play()
    assert undivided.most_at_once >= ORDERS - 1
    assert stepped.received == undivided.received
    assert len(stepped.gateway.replaying_nodes()) <= len(undivided.gateway.replaying_nodes())


@pytest.mark.parametrize("work", WORK)
def test_a_client_that_pauses_through_a_failover_receives_everything(work):
    client, trader = in_mid_step(work)
    gateway, before = client.gateway, client.received
    client.connection.pause_writing()
    trader.enter(ORDERS + 1, LATER)
    gateway.venue.down.add("n1")
    gateway.venue.elect("n3")
    gateway.settle()
    assert client.received == before
    client.connection.resume_writing()
    gateway.settle()
    assert sorted(client.line.orders) == list(range(1, ORDERS + LATER + 1))


@pytest.mark.parametrize("work", WORK)
def test_a_disconnection_ends_the_work(work):
    client, _ = in_mid_step(work)
    gateway, asked = client.gateway, client.gateway.replaying_nodes()
    client.connection.connection_lost(None)
    for _ in range(3):
        gateway.turn()
    assert not gateway.venue.soon
    assert gateway.replaying_nodes() == asked
    if work == "replay":
        resumed = Client(gateway, sequence=client.line.reports[-1].number + 1)
        gateway.settle()
        assert client.line.orders + resumed.line.orders == list(range(1, ORDERS + 1))


def test_a_list_of_open_orders_takes_many_steps_and_is_not_interrupted():
    client, _ = in_mid_step("replay")
    gateway, frames = client.gateway, client.line.frames
    gateway.settle()
    client.line.writer.write(open_orders.packet(open_orders.REQUEST_ALL))
    gateway.turn()
    client.enter(ORDERS + 1, 1)
    gateway.run_until(lambda: frames[-1].startswith(open_orders.END))
    assert client.line.orders[-1] == ORDERS + 1
    rows = [open_orders.parse_row(frame) for frame in frames[-ORDERS - 1 : -1]]
    assert [row.accepted.user_ref_num for row in rows] == list(range(1, ORDERS + 1))


def test_another_client_trades_during_a_resend():
    client, _ = in_mid_step("resend")
    other = Client(client.gateway, "u2")
    other.enter(1, 1)
    client.gateway.run_until(lambda: other.line.orders)
    assert len(client.line.orders) < ORDERS


@pytest.mark.parametrize("work", ["replay", "resend", "copies"])
def test_a_follower_serves_a_long_replay(work):
    client, _ = in_mid_step(work)
    client.gateway.settle()
    assert set(client.gateway.replaying_nodes()) == {"n2"}


@pytest.mark.parametrize(
    ("round_trips_ms", "node_id"),
    [((0, 1, 1), "n2"), ((0, 60, 1), "n3"), ((0, 60, 60), "n1"), ((60, 70, 70), "n2")],
)
def test_a_long_replay_avoids_a_distant_follower(round_trips_ms, node_id):
    gateway = Gateway(OUCH)
    gateway.link.events.asker.round_trip_ns = lambda one: round_trips_ms[NODES.index(one)] * 10**6
    gateway.link.replay_session(SESSION, 1, 0, print, is_long=True)
    assert gateway.replaying_nodes() == [node_id]


def test_the_leader_serves_a_short_replay_and_replaces_the_followers():
    gateway = in_mid_step("replay")[0].gateway
    gateway.venue.requests.clear()
    Client(gateway, sequence=ORDERS)
    gateway.settle()
    assert gateway.replaying_nodes() == ["n1"]
    gateway.venue.refusing |= {"n2", "n3"}
    client = Client(gateway)
    gateway.settle()
    gateway.venue.pass_time(0.2)
    assert client.line.orders == list(range(1, ORDERS + 1))


def test_an_empty_piece_is_requested_again(monkeypatch):
    def nothing_once(_piece):
        monkeypatch.undo()
        return []

    monkeypatch.setattr(pieces.Piece, "whole_in_parts", nothing_once)
    client, _ = in_mid_step("resend")
    client.gateway.settle()
    assert client.line.orders == list(range(1, ORDERS + 1))
