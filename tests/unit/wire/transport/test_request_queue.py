"""With libzmq itself, a connection with too many requests harms only itself."""

import io
import os
import time
from contextlib import closing

import pytest
import zmq

from oms.runtime.process_log import Log
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.wire.transport import keys, request_queue, sockets
from oms.wire.transport.connections import Connections
from oms.wire.transport.request_queue import RequestQueue
from tests.support.key_files import make_keys


class Server:
    """A ROUTER that admits every key as a user's."""

    def __init__(self, folder):
        make_keys(folder, ["n1"])
        self.context, self.pair = sockets.context(), keys.load(folder, "node-n1")
        self.zap = keys.ZapHandler(self.context, folder)
        self.zap.login_of = lambda key: f"login-{key.hex()}"
        self.router = sockets.router(self.context, "127.0.0.1:*", self.pair)
        monitor = sockets.monitor(self.context, self.router, "router")
        self.connections = self.zap.places["router"] = Connections(monitor, 100, print)
        self.log = io.StringIO()
        self.queue = RequestQueue(ZmqSocket(self.router), self.connections, Log("n1", self.log))
        self.zap.must_wait = self.queue.is_discarding
        self.clients = []

    def connect(self, heartbeat_ms=0):
        client = self.context.socket(zmq.DEALER)
        self.clients.append(client)
        client.curve_publickey, client.curve_secretkey = zmq.curve_keypair()
        client.curve_serverkey, client.routing_id = self.pair.public, os.urandom(8).hex().encode()
        client.sndhwm, client.reconnect_ivl = 0, -1
        client.heartbeat_ivl, client.heartbeat_timeout = heartbeat_ms, 100_000
        client.connect(self.router.last_endpoint.decode())
        self.check(client)
        return client

    def check(self, client):
        send(client, 1, b"check")
        while b"check" not in [one.body for one in self.queue.take(32)]:
            self.zap.on_readable()
            self.router.poll(1)

    def read_until(self, condition):
        """Read the socket without serving any request."""
        while not condition():
            self.router.poll(1)
            self.queue.take(0)
            self.connections.on_readable()

    def waiting(self):
        return sum(len(one.requests) for one in self.queue._backlogs.values())

    def close(self):
        self.context.destroy(0)


def send(client, count, body=b"request"):
    for number in range(count):
        try:
            client.send_multipart([b"%8d" % number, body], zmq.NOBLOCK)
        except zmq.Again:
            return


@pytest.fixture
def server(tmp_path):
    with closing(Server(tmp_path)) as made:
        yield made


def test_connections_are_served_in_turn_and_each_in_order(server):
    busy, quiet = server.connect(), server.connect()
    send(busy, 900)
    server.read_until(lambda: server.waiting() == 900)
    send(quiet, 1, b"quiet")
    server.read_until(lambda: server.waiting() == 901)
    assert [one.body for one in server.queue.take(2)] == [b"request", b"quiet"]
    assert [int(one.request_id) for one in server.queue.take(1_000)] == list(range(1, 900))
    assert not server.queue


@pytest.mark.parametrize(("count", "size"), [(5_000, 5), (50, 60_000)])
def test_only_the_connection_above_the_limit_is_closed(server, count, size):
    busy, quiet = server.connect(), server.connect()
    send(busy, count, bytes(size))
    server.read_until(lambda: len(server.connections._open) == 1)
    assert server.log.getvalue().count("requests_overrun") == 1
    server.check(quiet)


def test_all_users_together_have_a_limit(server, monkeypatch):
    monkeypatch.setattr(request_queue, "ALL_USERS_BYTES_MAX", 400_000)
    first, second, quiet = (server.connect() for _ in range(3))
    send(first, 500)
    send(second, 500)
    server.read_until(lambda: len(server.connections._open) == 2)
    server.check(quiet)


def test_heartbeats_behind_unread_requests_do_not_abort_the_process(server):
    """With a full queue in libzmq, reading on after the reset fails one of its assertions."""
    for _ in range(3):
        client = server.connect(heartbeat_ms=1)
        for _ in range(60):
            send(client, 25)
            time.sleep(0.001)
        for fd in list(server.connections._open):
            server.connections.disconnect(fd, admitted_at=time.monotonic())
        while server.connections._open:  # libzmq sees the end only if it has never stopped reading.
            assert server.connections.monitor.poll(60_000)
            server.connections.on_readable()
    server.check(server.connect())


def test_a_later_connection_with_the_same_descriptor_stays_open(server):
    earlier = time.monotonic()
    client = server.connect()
    (fd,) = server.connections._open
    server.connections.disconnect(fd, admitted_at=earlier)
    server.check(client)
    assert list(server.connections._open) == [fd]


def test_malformed_requests_are_discarded_without_filling_the_log(server):
    client = server.connect()
    for frames in ([b"one"], [b"a", b"b", b"c"], [bytes(256), b"x"], [bytes(255), b"valid"]):
        client.send_multipart(frames)
    server.read_until(lambda: server.waiting() == 4)
    assert [one.body for one in server.queue.take(4)] == [b"valid"]
    assert server.log.getvalue().count("request_malformed") == 1
