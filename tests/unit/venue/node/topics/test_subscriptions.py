"""The feed against libzmq itself: whatever peers send, what is listened to is known, and no more.

The readers are raw: they say what no well-behaved library would.
"""

import random
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import zmq

from oms.venue.node.topics import subscriptions
from oms.venue.node.topics.feed import Feed
from oms.wire.transport import keys, sockets, topics
from oms.wire.transport.keys import ZapHandler
from oms.wire.transport.sockets import Context, Socket
from tests.support.key_files import make_keys
from tests.support.node_parts import silent_log
from tests.support.node_replica import OneReplica
from tests.support.seeds import seed_of_this_run

FIRST, OAK = topics.executions(1), topics.market_data("OAK")
NAMES = [FIRST, OAK, b"md.", topics.STATUS, topics.market_data("ELM")]
ODD = [b"", b"\7", b"\7" + OAK, b"\2" + FIRST, b"hello"]
ONLY_FIRST_SUBSCRIBE = 108  # of a message's frames; with it libzmq sends what it would hold back
QUIET_S = 0.1


class Wire:
    """A node's feed socket, and readers that come and go."""

    def __init__(self, folder: Path) -> None:
        make_keys(folder / "keys", ["n1"])
        self.server: Context = sockets.context()
        self.client: Context = sockets.context()
        self.zap = ZapHandler(self.server, folder / "keys")
        pair = keys.load(folder / "keys", "node-n1")
        self.socket = sockets.feed(self.server, "127.0.0.1:*", pair)
        endpoint = self.socket.getsockopt(zmq.LAST_ENDPOINT)
        assert isinstance(endpoint, bytes)
        self._address = endpoint.rstrip(b"\0").decode()
        self._server_public = pair.public
        self._pair = keys.load(folder / "keys", "feed")
        self.one = OneReplica(folder)
        self.feed = Feed(self.socket, self.one.index, self.one.symbols, silent_log())
        self.wanted: dict[Socket, set[bytes]] = {}

    def come(self) -> Socket:
        """Connect another reader."""
        socket = self.client.socket(zmq.XSUB)
        socket.setsockopt(zmq.LINGER, 0)
        socket.setsockopt(ONLY_FIRST_SUBSCRIBE, 1)
        socket.setsockopt(zmq.CURVE_SERVERKEY, self._server_public)
        socket.setsockopt(zmq.CURVE_SECRETKEY, self._pair.secret)
        socket.setsockopt(zmq.CURVE_PUBLICKEY, self._pair.public)
        socket.connect(self._address)
        self.wanted[socket] = set()
        self.settle()
        return socket

    def leave(self, reader: Socket) -> None:
        """Close a reader that has not taken back its subscriptions."""
        reader.close(0)
        del self.wanted[reader]

    def subscribe(self, reader: Socket, name: bytes) -> None:
        """Send a subscription, which the reader may have already."""
        reader.send(b"\1" + name)
        self.wanted[reader].add(name)

    def take_back(self, reader: Socket, name: bytes) -> None:
        """End a subscription, which the reader may never have had."""
        reader.send_multipart([b"\7", b"\0" + name])
        self.wanted[reader].discard(name)

    def settle(self) -> None:
        """Let the feed read every subscription that was sent."""
        quiet_s = time.monotonic() + QUIET_S
        while time.monotonic() < quiet_s:
            if self.zap.socket.poll(1):
                self.zap.on_readable()
                quiet_s = time.monotonic() + QUIET_S
            if self.socket.poll(0):
                self.feed.on_readable()
                quiet_s = time.monotonic() + QUIET_S

    def listened(self) -> set[bytes]:
        """The names to which a reader is subscribed, wholly or by their beginning."""
        said = tuple(name for names in self.wanted.values() for name in names)
        return {name for name in NAMES if said and name.startswith(said)}

    def known(self) -> set[bytes]:
        """The names that the feed takes for subscribed."""
        return {name for name in NAMES if self.feed._subscriptions.has(name)}

    def close(self) -> None:
        """Close files and sockets."""
        for socket in (*self.wanted, self.socket):
            socket.close(0)
        self.zap.close()
        self.client.term()
        self.server.term()
        self.one.close()


@pytest.fixture
def wire(tmp_path: Path) -> Iterator[Wire]:
    made = Wire(tmp_path)
    yield made
    made.close()


def test_whatever_readers_say_what_is_listened_to_is_known(wire: Wire) -> None:
    """They subscribe twice, take back what they never had, talk nonsense, and vanish."""
    seed = seed_of_this_run()
    print(f"QUORATE_SEED={seed}")
    draw = random.Random(seed)
    for _ in range(12):
        for _ in range(20):
            if len(wire.wanted) < 2 or (len(wire.wanted) < 5 and draw.random() < 0.1):
                wire.come()
            reader, name = draw.choice(list(wire.wanted)), draw.choice(NAMES)
            match draw.randrange(8):
                case 0:
                    wire.leave(reader)
                case 1 | 2 | 3:
                    wire.subscribe(reader, name)
                case 4 | 5 | 6:
                    wire.take_back(reader, name)
                case _:
                    reader.send(draw.choice(ODD))
        wire.settle()
        assert wire.known() == wire.listened()


@pytest.mark.parametrize("odd", [b"\7" + OAK, b"\2" + OAK, OAK, b""])
def test_a_message_that_is_no_subscription_silences_nobody(wire: Wire, odd: bytes) -> None:
    wire.subscribe(wire.come(), OAK)
    other = wire.come()
    other.send(odd)
    wire.settle()
    assert wire.known() == {OAK}
    wire.leave(other)
    wire.settle()
    assert wire.known() == {OAK}


def test_taking_back_what_one_never_had_silences_nobody(wire: Wire) -> None:
    wire.subscribe(wire.come(), OAK)
    other = wire.come()
    told: list[bytes] = []
    take = wire.feed._take
    wire.feed._take = lambda message, connection: (told.append(message), take(message, connection))
    for _ in range(2):
        wire.take_back(other, OAK)
    wire.settle()
    assert told.count(b"\0" + OAK) == 2, "libzmq does not tell: this test proves nothing"
    assert wire.known() == {OAK}


def test_beyond_the_bound_everything_is_published(
    wire: Wire, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A reader that asks for too much must not cost the next one its topic."""
    monkeypatch.setattr(subscriptions, "FEED_SUBSCRIPTIONS_MAX", 2)
    greedy, modest = wire.come(), wire.come()
    for name in (b"a|", b"b|", b"c|"):
        wire.subscribe(greedy, name)
    wire.subscribe(modest, FIRST)
    wire.settle()
    assert FIRST in wire.known()
    wire.leave(greedy)
    wire.settle()
    assert FIRST in wire.known()
