"""The loop's poller on real sockets: nothing that can be read is overlooked."""

import os
import socket
from collections.abc import Iterator

import pytest
import zmq

from oms.venue.plane.node import Poller
from oms.wire.transport.sockets import NOW, READABLE, READABLE_OR_BROKEN, WRITABLE

SOON_MS = 10_000  # reached only when something is overlooked


class Sockets:
    """Makes sockets, and closes them."""

    def __init__(self) -> None:
        self._context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self._made: list[zmq.Socket[bytes]] = []

    def pair(self, here: int, there: int) -> "tuple[zmq.Socket[bytes], zmq.Socket[bytes]]":
        """Two that have each other, the polled one first."""
        polled, other = self._context.socket(here), self._context.socket(there)
        self._made += [polled, other]
        port = polled.bind_to_random_port("tcp://127.0.0.1")
        other.connect(f"tcp://127.0.0.1:{port}")
        return polled, other

    def close(self) -> None:
        """Close all sockets."""
        for made in self._made:
            made.close(0)
        self._context.term()


@pytest.fixture
def sockets() -> Iterator[Sockets]:
    made = Sockets()
    yield made
    made.close()


def wait_for(poller: Poller, source: object) -> None:
    """Looks may end with nothing; the source is found at last."""
    for _ in range(100):
        if source in [found for found, _ in poller.poll(SOON_MS)]:
            return
    pytest.fail("what can be read is overlooked")


def test_a_reader_that_leaves_a_part_is_called_again(sockets: Sockets) -> None:
    pull, push = sockets.pair(zmq.PULL, zmq.PUSH)
    poller = Poller()
    poller.register(pull, READABLE)
    for number in range(5):
        push.send(b"%d" % number)
    for number in range(5):
        wait_for(poller, pull)
        assert pull.recv(NOW) == b"%d" % number
    assert poller.poll(0) == []


def test_sending_does_not_hide_what_has_come(sockets: Sockets) -> None:
    """A call on the socket takes the word from its descriptor."""
    router, dealer = sockets.pair(zmq.ROUTER, zmq.DEALER)
    poller = Poller()
    poller.register(router, READABLE)
    dealer.send(b"first")
    wait_for(poller, router)
    who, _ = router.recv_multipart(NOW)
    poller.poll(0)
    for _ in range(200):
        dealer.send(b"more")
        router.send_multipart([who, b"answer"], NOW)
        poller.sent()
        assert dealer.recv() == b"answer"  # by now the question may have come before a send
        wait_for(poller, router)
        assert router.recv_multipart(NOW) == [who, b"more"]


def test_descriptors_say_what_they_can_do_until_they_are_let_go() -> None:
    near, far = socket.socketpair()
    read_fd, write_fd = os.pipe()
    poller = Poller()
    poller.register(near.fileno(), READABLE | WRITABLE)
    poller.register(read_fd, READABLE)
    assert poller.poll(0) == [(near.fileno(), WRITABLE)]
    far.send(b"x")
    poller.register(near.fileno(), READABLE)
    assert poller.poll(SOON_MS) == [(near.fileno(), READABLE)]
    poller.unregister(near.fileno())
    assert near.fileno() not in poller
    os.close(write_fd)
    [(found, flags)] = poller.poll(SOON_MS)
    assert found == read_fd
    assert flags & READABLE_OR_BROKEN, "a hang-up is told by the read that follows"
    os.close(read_fd)
    near.close()
    far.close()
