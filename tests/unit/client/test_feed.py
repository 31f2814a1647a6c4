"""The feed reader against nodes that lose frames, die, and answer replays."""

import random
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Self

import msgspec
import pytest
import zmq

from oms.client import feed_links, feed_requests
from oms.client.errors import FeedForbidden, FeedLost
from oms.client.feed import FeedReader, decode
from oms.config import NodeAddress
from oms.messages.book_topics import Best, Depth, Statistics, Trades
from oms.messages.link import FollowTopic, GetStatus, Refusal, ReplayTopic, Request
from oms.messages.market_data import Trade
from oms.wire import frames
from oms.wire.errors import ProtocolError
from oms.wire.frames import FrameKind
from oms.wire.transport import feed_file, keys, sockets, topics
from tests.support.key_files import make_keys
from tests.support.seeds import seed_of_this_run

TOPIC = topics.market_data("ELM")
NODES = ("n1", "n2")
WAIT_S = 30


def trade(number: int) -> Trade:
    return Trade("ELM", number, number, 0, number, 1, 100, "BUY")


def frame(number: int) -> bytes:
    return frames.pack(FrameKind.TRADE, 0, number, 0, msgspec.msgpack.encode(trade(number)))


class FakeNode:
    """The two sockets of a node that a feed reader knows."""

    def __init__(self, node_id: str, folder: Path, has: tuple[int, int]) -> None:
        self.context: zmq.Context[zmq.Socket[bytes]] = zmq.Context()
        self.zap = keys.ZapHandler(self.context, folder)
        pair = keys.load(folder, keys.node_name(node_id))
        self.feed = sockets.feed(self.context, "127.0.0.1:*", pair)
        self.router = sockets.router(self.context, "127.0.0.1:*", pair)
        self.address = NodeAddress(
            node_id, "", "", "", self._port(self.feed), self._port(self.router)
        )
        self.has = has  # first and last number it can replay
        self.reports_leading = False
        self.has_leader = True
        self.history = "a" * 16
        self.is_busy = False
        self.is_silent = False
        self.status_delay_s = 0.0
        self.sent = []  # The numbers of the frames in its responses.
        self._parked = {}
        self.asked = 0
        self.forbids = False
        self.leads = False
        self.follower = b""
        self.subscribed = threading.Event()
        self._outbox: list[bytes] = []
        self._lock = threading.Lock()
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._run)

    @staticmethod
    def _port(socket: "zmq.Socket[bytes]") -> str:
        endpoint = socket.getsockopt(zmq.LAST_ENDPOINT)
        assert isinstance(endpoint, bytes)
        return endpoint.rstrip(b"\0").decode().removeprefix("tcp://")

    def publish(self, *published: bytes) -> None:
        with self._lock:
            self._outbox += published

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(self, *_error: object) -> None:
        self.close()

    def close(self) -> None:
        """It dies, once."""
        if self._stop.is_set():
            return
        self._stop.set()
        self._thread.join()
        for socket in (self.feed, self.router, self.zap.socket):
            socket.close(0)
        self.context.term()

    def _run(self) -> None:
        poller = zmq.Poller()
        for socket in (self.feed, self.router, self.zap.socket):
            poller.register(socket, zmq.POLLIN)
        while not self._stop.is_set():
            for socket, _ in poller.poll(5):
                if socket is self.zap.socket:
                    self.zap.on_readable()
                elif socket is self.feed:
                    self.subscribed.set()
                    socket.recv()
                    if self.leads:  # a new subscriber gets the topic's position
                        beat = frames.pack(FrameKind.HEARTBEAT, 0, self.has[1], 0, b"")
                        self.feed.send_multipart([TOPIC, beat])
                else:
                    self._answer()
            for place, (request_id, request) in list(self._parked.items()):
                if request.from_topic_seq <= self.has[1] and not self.is_silent:
                    del self._parked[place]
                    self._send_frames(place[0], request_id, request)
            with self._lock:
                outbox, self._outbox = self._outbox, []
            for published in outbox:
                self.feed.send_multipart([TOPIC, published])

    def _reply(self, parts: list[bytes]) -> None:
        """Like a real node, drop a response whose reader has disconnected in the meantime."""
        try:
            self.router.send_multipart(parts)
        except zmq.ZMQError as error:
            if error.errno != zmq.EHOSTUNREACH:
                raise

    def _answer(self) -> None:
        identity, request_id, body = self.router.recv_multipart()
        request = msgspec.msgpack.decode(body, type=Request)
        if self.is_silent:
            return
        if isinstance(request, GetStatus):
            self._stop.wait(self.status_delay_s)
            role = "leader" if self.reports_leading else "follower"
            leader_id = "other" if self.has_leader else None
            status = ["n", role, 1, leader_id, True, 0, 0, 0, "", 0, 0, "disk", 0, 0, 0]
            self._reply([identity, request_id, b"1", msgspec.msgpack.encode(status)])
            return
        assert isinstance(request, FollowTopic | ReplayTopic)
        self.asked += 1
        if self.forbids:
            refusal = msgspec.msgpack.encode(Refusal("no right"))
            self._reply([identity, request_id, b"F", refusal])
            return
        if self.is_busy:
            self._reply([identity, request_id, b"0", msgspec.msgpack.encode(Refusal("indexing"))])
        elif isinstance(request, FollowTopic) and request.from_topic_seq > self.has[1]:
            self.follower = identity  # it waits for news
            self._parked[identity, request.topic] = request_id, request
        else:
            self._send_frames(identity, request_id, request)

    def _send_frames(self, identity, request_id, request):
        first, last = self.has
        if request.from_topic_seq == 0:
            first = last + 1
        number = max(request.from_topic_seq, first)
        piece = [frame(one) for one in range(number, min(number + 10, last + 1))]
        self.sent += range(number, number + len(piece))
        answer = [piece, last, number + 10 > last]
        if request.with_history:
            answer += [first if first > request.from_topic_seq > 0 else 0, self.history]
        self._reply([identity, request_id, b"1", msgspec.msgpack.encode(answer)])


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    make_keys(tmp_path / "keys", NODES)
    return tmp_path / "keys"


@pytest.fixture
def nodes(folder: Path) -> Iterator[list[FakeNode]]:
    """Two nodes; the second has everything, the first nothing."""
    with FakeNode("n1", folder, (1, 0)) as first, FakeNode("n2", folder, (1, 60)) as second:
        yield [first, second]


def reader(nodes: list[FakeNode], folder: Path, from_seq: int | None) -> FeedReader:
    history = nodes[0].history if from_seq == 2 else None
    addresses = [node.address for node in nodes]
    feed = FeedReader(addresses, folder, [TOPIC], from_seq=from_seq, history=history)
    for node in nodes:
        assert node.subscribed.wait(WAIT_S)
    for link in feed._links.all:  # one that is not connected yet is not asked
        assert link.dealer.poll(1_000 * WAIT_S, zmq.POLLOUT)
    return feed


def take(feed: FeedReader, count: int) -> list[int]:
    found = [feed.next(timeout=WAIT_S) for _ in range(count)]
    assert all(isinstance(message, Trade) for message in found)
    return [message.topic_seq for message in found if message is not None]


def test_gaps_are_filled_from_a_node_that_has_the_frames(
    nodes: list[FakeNode], folder: Path
) -> None:
    """The first one asked has nothing: the next one is."""
    nodes[1].has, nodes[1].reports_leading = (1, 31), True
    with reader(nodes, folder, 1) as feed:
        nodes[0].publish(*(frame(number) for number in (1, 2, 30, 31)))
        assert take(feed, 31) == list(range(1, 32))
        assert feed.next(timeout=0.05) is None
        assert nodes[0].asked >= 1
        assert nodes[1].asked >= 3


def test_a_new_leader_goes_on_and_its_repeats_are_dropped(
    nodes: list[FakeNode], folder: Path
) -> None:
    """Frames may come again after a change of leader."""
    nodes[0].leads = True
    nodes[0].has = nodes[1].has = (1, 4)
    with reader(nodes, folder, None) as feed:
        nodes[0].publish(*(frame(number) for number in (5, 6, 7)))
        assert take(feed, 3) == [5, 6, 7]
        nodes[1].publish(*(frame(number) for number in (6, 7, 8)))
        assert take(feed, 1) == [8]


def test_a_lost_tail_is_fetched_after_a_heartbeat(nodes: list[FakeNode], folder: Path) -> None:
    """No more frames are published: the heartbeat's number shows what is missing."""
    nodes[1].has = (1, 0)
    with reader(nodes, folder, 1) as feed:
        nodes[1].has = (1, 25)
        nodes[1].publish(frames.pack(FrameKind.HEARTBEAT, 3, 25, 0, b""))
        assert take(feed, 25) == list(range(1, 26))


def test_frames_of_an_earlier_day_are_reported_lost_and_the_rest_is_read(folder: Path) -> None:
    """Never silently: the numbers are named."""
    with FakeNode("n1", folder, (11, 20)) as node, reader([node], folder, 2) as feed:
        node.publish(frame(20))
        with pytest.raises(FeedLost, match="2 to 10"):
            feed.next(timeout=WAIT_S)
        assert take(feed, 10) == list(range(11, 21))


def test_who_asks_for_all_gets_what_is_kept(folder: Path) -> None:
    """Messages that were gone before the reader came are not reported as lost, later ones are."""
    with FakeNode("n1", folder, (11, 20)) as node, reader([node], folder, 1) as feed:
        node.publish(frame(20))
        assert take(feed, 10) == list(range(11, 21))
        node.has = (31, 40)
        node.publish(frame(40))
        with pytest.raises(FeedLost, match="21 to 30"):
            feed.next(timeout=WAIT_S)


def test_frames_are_lost_only_when_no_node_has_them(nodes: list[FakeNode], folder: Path) -> None:
    """Nodes keep days for different times: what one of them has is read."""
    nodes[0].has, nodes[1].has = (5, 8), (11, 20)
    with reader(nodes, folder, 2) as feed:
        nodes[0].publish(frame(20))
        with pytest.raises(FeedLost, match="2 to 4"):
            feed.next(timeout=WAIT_S)
        assert take(feed, 4) == [5, 6, 7, 8]


@pytest.fixture
def login(nodes: list[FakeNode], folder: Path, tmp_path: Path) -> Path:
    """The folder of a login's key, which the nodes know."""
    public = keys.generate_login(tmp_path / "login", folder, NODES)
    for node in nodes:
        node.zap.login_of = {public: "login-2"}.get
    return tmp_path / "login"


@pytest.mark.parametrize("key", ["folder", "login"])
def test_a_reader_hears_what_happens_before_it_is_asked(
    nodes: list[FakeNode], request: pytest.FixtureRequest, key: str
) -> None:
    """It gets what is published after its construction, with either key, and nothing older."""
    nodes[0].leads = True
    nodes[0].has = nodes[1].has = (1, 20)
    addresses = [node.address for node in nodes]
    with FeedReader(addresses, request.getfixturevalue(key), TOPIC) as feed:
        assert feed.next_seq(TOPIC) == 21
        nodes[0].has = nodes[1].has = (1, 23)
        nodes[0].publish(*(frame(number) for number in (21, 22, 23)))
        assert take(feed, 3) == [21, 22, 23]


def test_a_reader_of_a_venue_that_is_down_begins_all_the_same(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It begins with the first message that it gets."""
    monkeypatch.setattr("oms.client.feed.FIND_S", 0.1)
    with FakeNode("n1", folder, (1, 20)) as node, FeedReader([node.address], folder, TOPIC) as one:
        assert one.next_seq(TOPIC) == 0
        assert node.subscribed.wait(WAIT_S)
        node.publish(frame(21))
        assert take(one, 1) == [21]


def test_a_logins_reader_goes_on_at_another_node(nodes: list[FakeNode], login: Path) -> None:
    """The one that has the question dies: nothing is missing, nothing comes twice."""
    nodes[0].has = nodes[1].has = (1, 15)
    with FeedReader([node.address for node in nodes], login, [TOPIC], from_seq=1) as feed:
        assert take(feed, 15) == list(range(1, 16))
        while not any(node.follower for node in nodes):  # then one of them has the question
            assert feed.next(timeout=0.01) is None
        asked, other = sorted(nodes, key=lambda node: not node.follower)
        assert not other.follower
        other.has = (1, 30)
        asked.close()
        assert take(feed, 15) == list(range(16, 31))


def test_a_logins_reader_is_let_in_once_the_nodes_have_read_its_key(
    nodes: list[FakeNode], login: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A node that has just begun refuses it, and libzmq asks no second time."""
    monkeypatch.setattr(feed_links, "LET_IN_S", 0.5)
    known = nodes[0].zap.login_of
    for node in nodes:
        node.has = (1, 5)
        node.zap.login_of = lambda _key: None
    with FeedReader([node.address for node in nodes], login, [TOPIC], from_seq=1) as feed:
        while not all(node.zap.refused_count for node in nodes):
            assert feed.next(timeout=0.01) is None
        for node in nodes:
            node.zap.login_of = known
        assert take(feed, 5) == [1, 2, 3, 4, 5]


def test_a_logins_reader_is_told_when_every_node_forbids(
    nodes: list[FakeNode], login: Path
) -> None:
    """One of them may be behind, and know less of what the login may."""
    addresses = [node.address for node in nodes]
    nodes[0].forbids = True
    nodes[1].has = (1, 5)
    with FeedReader(addresses, login, [TOPIC], from_seq=1) as feed:
        assert take(feed, 5) == [1, 2, 3, 4, 5]
    nodes[1].forbids = True
    with (
        FeedReader(addresses, login, [TOPIC], from_seq=1) as feed,
        pytest.raises(FeedForbidden, match="no right"),
    ):
        feed.next(timeout=WAIT_S)


def test_a_reader_that_prefers_the_leader_moves_to_each_new_leader(
    nodes: list[FakeNode], login: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The other node holds the request without a response, and the request never times out."""
    monkeypatch.setattr(feed_requests, "FOLLOWED_ANSWER_S", 1e6)
    nodes[0].has = nodes[1].has = (1, 1)
    feed_file.write(login, [node.address for node in nodes], {})
    with FeedReader(None, login, [TOPIC], from_seq=1, prefer_leader=True) as feed:
        assert take(feed, 1) == [1]
        for last, leader in enumerate((nodes[1], nodes[0], nodes[1]), 2):
            leader.has = (1, last)
            for node in nodes:
                node.reports_leading = node is leader
            assert take(feed, 1) == [last]


def test_a_directory_without_addresses_requires_the_nodes(login: Path) -> None:
    with pytest.raises(ValueError, match=r"cannot read the addresses in .*feed\.json"):
        FeedReader(None, login, [TOPIC])


def test_a_logins_reader_has_a_bounded_number_of_topics(login: Path) -> None:
    """Refused at once: the nodes would refuse the topics one by one."""
    many = [f"exec.{number}|" for number in range(1, topics.FOLLOWED_TOPICS_MAX + 2)]
    with pytest.raises(ValueError, match="at most 64 topics, not 65"):
        FeedReader([], login, many)


def test_what_is_no_topic_is_refused_at_once(folder: Path) -> None:
    """With the operator's key a wrong topic can be subscribed to, and nothing would ever come."""
    for wanted in ("md.ELM", "ELM", "status|", "md.É|", ["md.ELM|", "exec.GST|"], b"x"):
        with pytest.raises(ValueError, match=r"is not a valid topic; .* such as md\.SYMBOL\|"):
            FeedReader([], folder, wanted)


def test_one_topic_and_a_folder_by_name_will_do(nodes: list[FakeNode], folder: Path) -> None:
    """A topic may be a string, which is not taken for a list of letters."""
    addresses = [node.address for node in nodes]
    nodes[0].leads, nodes[0].has = True, (1, 6)
    with FeedReader(addresses, str(folder), TOPIC.decode()) as feed:
        nodes[0].publish(frame(7))
        assert take(feed, 1) == [7]


def test_a_reader_without_a_key_on_the_list_hears_nothing(
    nodes: list[FakeNode], folder: Path, tmp_path: Path
) -> None:
    """The feed is not public."""
    make_keys(tmp_path / "stranger", NODES)
    for node_id in NODES:
        name = f"{keys.node_name(node_id)}.public"
        (tmp_path / "stranger" / name).write_bytes((folder / name).read_bytes())
    addresses = [node.address for node in nodes]
    with FeedReader(addresses, tmp_path / "stranger", [TOPIC], from_seq=1) as feed:
        nodes[0].publish(frame(1))
        assert feed.next(timeout=0.2) is None
        assert not nodes[0].subscribed.is_set()


def test_what_is_no_message_is_a_protocol_error_and_nothing_else() -> None:
    """Every kind, cut anywhere, and with bytes that others have turned."""
    seed = seed_of_this_run()
    dice, refused = random.Random(seed), 0
    said = [
        (FrameKind.TRADE, trade(4)),
        (FrameKind.BEST, Best("ELM", 4, 99, 10, 101, 20)),
        (FrameKind.DEPTH, Depth("ELM", 4, True, [(99, 10, 1)], [(101, 20, 2), (102, 5, 1)])),
        (FrameKind.TRADES, Trades("ELM", 4, [(4, 5, 6, 99, 10, "BUY"), (5, 5, 7, 99, 1, "")])),
        (FrameKind.STATISTICS, Statistics("ELM", 4, "CONT", 9, 8, 9, 20, 180, 0, 0, 0, "")),
    ]
    for kind, message in said:
        whole = frames.pack(kind, 0, 4, 0, msgspec.msgpack.encode(message))
        assert decode(whole) == message
        for size in range(len(whole)):
            with pytest.raises(ProtocolError):
                decode(whole[:size])
        for _ in range(1_000):
            broken = bytearray(whole)
            for _ in range(dice.randint(1, 4)):
                broken[dice.randrange(len(broken))] = dice.randrange(256)
            try:
                decode(bytes(broken))
            except ProtocolError:
                refused += 1
    assert refused > 1_000, f"seed {seed}"
    with pytest.raises(ProtocolError, match="unknown kind"):
        decode(frames.pack(FrameKind.STATUS, 0, 1, 0, b""))
