"""The relay of `oms chaos` passes bytes on until it is set to hold them or to reset connections."""

import select
import socket
from collections.abc import Iterator
from contextlib import closing

import pytest

from oms.check.chaos.relay import Relay, Relays, Way

SECONDS = 10.0
NOTHING_S = 0.1


class Ends:
    """A connection through a relay, and both its ends."""

    def __init__(self, relays: Relays) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        host, port = self.listener.getsockname()
        self.relay: Relay = relays.link(f"{host}:{port}")
        self.client, self.server = self.connect()

    def call(self) -> socket.socket:
        """A client's connection to the relay."""
        host, _, port = self.relay.address.rpartition(":")
        return socket.create_connection((host, int(port)), SECONDS)

    def connect(self) -> tuple[socket.socket, socket.socket]:
        """A further connection through the relay: the client's end and the server's."""
        client = self.call()
        server, _ = self.listener.accept()
        server.settimeout(SECONDS)
        return client, server

    def close(self) -> None:
        """Close all sockets."""
        for one in (self.client, self.server, self.listener):
            one.close()


@pytest.fixture
def ends() -> Iterator[Ends]:
    """An open connection through a relay."""
    with closing(Relays()) as relays:
        made = Ends(relays)
        yield made
        made.close()


def test_a_stall_spares_new_connections_and_delivers_after_the_sender_has_left(ends: Ends) -> None:
    ends.relay.stall(Way.UP)
    ends.client.sendall(b"late")
    ends.server.sendall(b"unread")
    assert ends.client.recv(1) == b"u"
    client, server = ends.connect()
    with client, server:
        client.sendall(b"new")
        assert server.recv(100) == b"new"
    ends.client.close()  # With unread data, this resets the connection.
    assert not select.select([ends.server], [], [], NOTHING_S)[0]
    ends.relay.mend()
    assert ends.server.recv(100) == b"late"


def test_it_relays_both_ways_and_passes_the_end_on(ends: Ends) -> None:
    """A side that has ended its own stream still receives."""
    ends.client.sendall(b"there")
    assert ends.server.recv(100) == b"there"
    ends.client.shutdown(socket.SHUT_WR)
    assert ends.server.recv(100) == b""
    ends.server.sendall(b"and back")
    assert ends.client.recv(100) == b"and back"
    ends.server.close()
    assert ends.client.recv(100) == b""


def test_what_is_held_comes_when_it_is_mended(ends: Ends) -> None:
    """All of it and in order, also when its sender is gone by then; the other way is free."""
    ends.relay.hold(Way.UP)
    ends.server.sendall(b"back")
    assert ends.client.recv(100) == b"back"
    ends.client.sendall(b"early ")
    ends.server.settimeout(NOTHING_S)
    with pytest.raises(TimeoutError):
        ends.server.recv(1)
    ends.client.sendall(b"late")
    ends.client.close()
    ends.relay.mend()
    ends.server.settimeout(SECONDS)
    received = b""
    while data := ends.server.recv(100):
        received += data
    assert received == b"early late"


def test_a_dropped_connection_is_reset_at_both_ends_and_loses_what_was_held(ends: Ends) -> None:
    """The next connection works again."""
    ends.relay.hold(Way.UP)
    ends.client.sendall(b"x" * 1000)
    ends.relay.drop()
    for one in (ends.server, ends.client):
        with pytest.raises(ConnectionError):
            one.recv(1)
    ends.relay.mend()
    client, server = ends.connect()
    client.sendall(b"again")
    assert server.recv(100) == b"again"
    client.close()
    server.close()


def test_who_finds_nobody_behind_it_is_reset(ends: Ends) -> None:
    """Nothing listens behind the relay, so it resets the client, as a killed gateway would."""
    ends.listener.close()
    with pytest.raises(ConnectionError), ends.call() as client:
        client.recv(1)
