"""Places for readers: a reader keeps its place; one too many is let in when another one goes."""

import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import zmq

from oms.wire.transport import keys, sockets
from oms.wire.transport.connections import Connections
from oms.wire.transport.keys import ZapHandler
from oms.wire.transport.sockets import Context, Socket
from tests.support.key_files import make_keys

READERS_MAX = 2
WAIT_S = 60.0  # a refused reader comes again after five


class Door:
    """A router that has two places for readers, with its ZAP handler."""

    def __init__(self, folder: Path) -> None:
        make_keys(folder, ["n1"])
        self.folder = folder
        self.server: Context = sockets.context()
        self.client: Context = sockets.context()
        self.zap = ZapHandler(self.server, folder)
        self.router = sockets.router(self.server, "127.0.0.1:*", keys.load(folder, "node-n1"))
        endpoint = self.router.getsockopt(zmq.LAST_ENDPOINT)
        assert isinstance(endpoint, bytes)
        self.address = endpoint.rstrip(b"\0").decode().removeprefix("tcp://")
        self.monitor = sockets.monitor(self.server, self.router, sockets.DOMAIN_ROUTER)
        self.said: list[int] = []
        places = Connections(self.monitor, READERS_MAX, self.said.append)
        self.zap.places[sockets.DOMAIN_ROUTER] = places
        self.asking: list[Socket] = []

    def come(self, name: str) -> Socket:
        """Connect a client, which sends as soon as it may."""
        socket = sockets.dealer(
            self.client,
            self.address,
            pair=keys.load(self.folder, name),
            server_public=keys.KeyFolder(self.folder).public("node-n1"),
        )
        self.asking.append(socket)
        return socket

    def answer(self) -> None:
        """Let the ZAP handler answer a connection that asks to be let in, if one does."""
        if self.zap.socket.poll(1):
            self.zap.on_readable()

    def is_served(self, socket: Socket, until_refused: int = 0) -> bool:
        """Whether it gets through; with `until_refused`, before so many refusals were counted."""
        deadline = time.monotonic() + WAIT_S
        while time.monotonic() < deadline:
            self.answer()
            if socket.poll(0, zmq.POLLOUT):
                return True
            if until_refused and len(self.said) >= until_refused:
                return False
        return False

    def close(self) -> None:
        """Everything."""
        for socket in (*self.asking, self.monitor, self.router):
            socket.close(0)
        self.zap.close()
        self.client.term()
        self.server.term()


@pytest.fixture
def door(tmp_path: Path) -> Iterator[Door]:
    made = Door(tmp_path / "keys")
    yield made
    made.close()


def test_a_reader_beyond_the_bound_waits_until_another_one_leaves(door: Door) -> None:
    """The refusal is not final: the reader's own library tries again."""
    first, second = door.come("feed"), door.come("feed")
    assert door.is_served(first)
    assert door.is_served(second)
    third = door.come("feed")
    assert not door.is_served(third, until_refused=1)
    assert door.said == [READERS_MAX + 1]
    first.close(0)
    assert door.is_served(third)


@pytest.mark.parametrize("name", ["gateway", "admin", "node-n1"])
def test_readers_never_take_the_place_of_others(door: Door, name: str) -> None:
    for _ in range(READERS_MAX):
        assert door.is_served(door.come("feed"))
    assert door.is_served(door.come(name))
    assert door.said == []


def test_a_place_that_is_free_is_taken_however_many_were_refused(door: Door) -> None:
    """libzmq keeps a refused connection for seconds: it takes no reader's place."""
    inside = [door.come("feed") for _ in range(READERS_MAX)]
    assert all(door.is_served(reader) for reader in inside)
    crowd = [door.come("feed") for _ in range(2 * READERS_MAX + 1)]
    assert not door.is_served(crowd[0], until_refused=1)
    for reader in inside:
        reader.close(0)
    deadline = time.monotonic() + WAIT_S
    while time.monotonic() < deadline:
        door.answer()
        if (served := sum(bool(reader.poll(0, zmq.POLLOUT)) for reader in crowd)) >= READERS_MAX:
            break
    assert served == READERS_MAX
