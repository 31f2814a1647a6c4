"""A feed reader's position, state and choice of node describe what the program has received."""

import asyncio
import random
import time
from contextlib import ExitStack
from functools import partial

import pytest

from oms.client import (
    FeedForbidden,
    FeedLost,
    FeedReader,
    FeedRestored,
    feed_links,
    feed_requests,
    feed_subscriptions,
    node_choice,
)
from oms.messages.link import Status
from oms.wire import frames
from oms.wire.errors import ProtocolError
from oms.wire.frames import FrameKind
from oms.wire.transport import key_probe, keys
from tests.support.key_files import make_keys
from tests.support.seeds import seed_of_this_run
from tests.unit.client.test_feed import TOPIC, WAIT_S, FakeNode, frame, take

NODES = ("n1", "n2", "n3")
HISTORY, LOST_HISTORY = "a" * 16, "b" * 16
both_keys = pytest.mark.parametrize("key", ["login", "keys"])


@pytest.fixture
def key():
    return "login"


@pytest.fixture
def nodes(tmp_path, monkeypatch):
    """A leader and two followers with 35 messages."""
    monkeypatch.setattr(node_choice, "ROUND_S", 0.05)
    make_keys(tmp_path / "keys", NODES)
    public = keys.generate_login(tmp_path / "login", tmp_path / "keys", NODES)
    with ExitStack() as stack:
        made = [stack.enter_context(FakeNode(one, tmp_path / "keys", (1, 35))) for one in NODES]
        for node in made:
            node.zap.login_of, node.history = {public: "login-2"}.get, HISTORY
        made[0].leads = made[0].reports_leading = True
        yield made


@pytest.fixture
def connect(nodes, tmp_path, key):
    return partial(FeedReader, [node.address for node in nodes], tmp_path / key)


def set_all(nodes, **values):
    for node in nodes:
        vars(node).update(values)


def idle_until(feed, condition):
    deadline = time.monotonic() + WAIT_S
    while not condition():
        assert feed.next(0.01) is None
        assert time.monotonic() < deadline


@both_keys
def test_a_reader_resumes_exactly_after_any_message(connect):
    print(f"seed {(seed := seed_of_this_run())}")
    dice, received, position = random.Random(seed), [], {"from_seq": 1}
    while len(received) < 35:
        with connect(TOPIC, **position) as feed:
            received += take(feed, min(dice.randrange(12), 35 - len(received)))
            position = {"from_seq": feed.next_seq(TOPIC), "history": feed.history}
    assert received == list(range(1, 36))
    assert position["from_seq"] == 36


def test_each_topic_has_its_own_position(connect):
    starts = {"md.ELM|": 34, "exec.1|": 31}
    with connect(list(starts), from_seq=starts, history=HISTORY) as feed:
        for count in range(7):
            assert sum(map(feed.next_seq, starts)) == 65 + count
            take(feed, 1)
        assert list(map(feed.next_seq, starts)) == [36, 36]


def test_invalid_positions_are_rejected(connect, tmp_path):
    for start in ("5", 1.5, [1], {TOPIC: "5"}):
        with pytest.raises(TypeError, match="from_seq must be an integer"):
            connect(TOPIC, from_seq=start)
    for start in (-1, 1 << 63, {}, {TOPIC: 1, "md.OAK|": 1}):
        with pytest.raises(ValueError, match="from_seq must"):
            connect(TOPIC, from_seq=start)
    for options in ({"history": HISTORY}, {"from_seq": 2}, {"history": 12, "from_seq": 1}):
        with pytest.raises(ValueError, match="history"):
            connect(TOPIC, **options)
    with pytest.raises(ValueError, match="do not apply to market data gateways"):
        FeedReader(["127.0.0.1:1"], tmp_path / "keys", "itch|", prefer_leader=True)


@pytest.mark.parametrize("is_async", [False, True])
def test_one_drain_after_a_pause_returns_everything(nodes, connect, monkeypatch, is_async):
    """The response that waits in the socket is overdue, and has only the first message."""
    monkeypatch.setattr("oms.client.feed.CATCH_UP_S", WAIT_S)
    monkeypatch.setattr(feed_requests, "CATCH_UP_S", WAIT_S)
    with connect(TOPIC) as feed:
        idle_until(feed, lambda: any(node.follower for node in nodes))
        set_all(nodes, has=(1, 36))
        while not any(node.sent for node in nodes):
            time.sleep(0.01)
        assert feed._poller.poll(WAIT_S * 1_000)
        time.sleep(0.1)
        feed._requests._requests[TOPIC].due_at = 0.0
        set_all(nodes, has=(1, 99))
        assert not feed.is_current
        read = (lambda: asyncio.run(feed.wait(0))) if is_async else partial(feed.next, 0)
        assert [one.topic_seq for one in iter(read, None)] == list(range(36, 100))
        idle_until(feed, lambda: feed.is_current)


@both_keys
def test_an_empty_topic_is_current_until_the_leader_is_lost(nodes, connect, monkeypatch):
    set_all(nodes, has=(1, 0))
    with connect(TOPIC, from_seq=1) as feed:
        idle_until(feed, lambda: feed.is_current)
        monkeypatch.setattr(feed_subscriptions, "LIVE_S", 0.2)
        set_all(nodes, has_leader=False, leads=False)
        idle_until(feed, lambda: not feed.is_current)


@pytest.mark.parametrize("key", ["keys"])
def test_a_heartbeat_that_has_waited_is_no_sign_of_life(nodes, connect, monkeypatch):
    with connect(TOPIC) as feed:
        idle_until(feed, lambda: feed.is_current)
        monkeypatch.setattr(feed_subscriptions, "LIVE_S", 0.2)
        nodes[0].publish(frames.pack(FrameKind.HEARTBEAT, 1, 35, 1_000, b""))
        time.sleep(0.3)
        assert not feed.is_current


def test_a_quiet_gateway_is_current_although_it_never_ends_a_poll(nodes, tmp_path, monkeypatch):
    monkeypatch.setattr(feed_requests, "FOLLOWED_ANSWER_S", 0.5)
    gateway, key = nodes[0], tmp_path / "login"
    (key / "node-n1.public").replace(key / "gateway.public")
    host, port = gateway.address.router.split(":")
    with FeedReader([(host, int(port) - 1)], key, "best.ELM|", from_seq=35) as feed:
        take(feed, 1)
        idle_until(feed, lambda: gateway.asked >= 3)
        idle_until(feed, lambda: feed.is_current)
        gateway.is_busy, gateway.asked = True, 0
        idle_until(feed, lambda: gateway.asked >= 2)
        assert not feed.is_current


@both_keys
def test_a_position_beyond_the_end_is_not_current(nodes, connect):
    with connect(TOPIC, from_seq=37, history=HISTORY) as feed:
        idle_until(feed, lambda: feed._inbox.is_checked)
        assert (feed.next(0.1), feed.is_current) == (None, False)
        set_all(nodes, has=(1, 37))
        nodes[0].publish(frame(37))
        assert take(feed, 1) == [37]


@both_keys
@pytest.mark.parametrize("stored", [20, 36, 50])
def test_a_position_from_another_history_is_reported(nodes, connect, stored):
    set_all(nodes, has=(11, 35))
    with connect(TOPIC, from_seq=stored, history=LOST_HISTORY) as feed:
        nodes[0].publish(frame(20))
        assert not feed.is_current
        assert (feed.next_seq(TOPIC), feed.history) == (stored, LOST_HISTORY)
        with pytest.raises(FeedRestored):
            feed.next(WAIT_S)
        assert (take(feed, 25), feed.history) == (list(range(11, 36)), HISTORY)


def test_a_node_that_reports_no_history_is_refused(nodes, connect):
    set_all(nodes, history=None)
    with (
        pytest.raises(ProtocolError, match="release is too old"),
        connect(TOPIC, from_seq=20, history=HISTORY) as feed,
    ):
        feed.next(WAIT_S)


def test_lagging_nodes_are_not_taken_for_a_restore(nodes, connect):
    set_all(nodes[1:], history=LOST_HISTORY)
    with connect(TOPIC, from_seq=20, history=HISTORY) as feed:
        assert (take(feed, 16), feed.history) == (list(range(20, 36)), HISTORY)


def test_the_stored_position_1_is_exact(nodes, connect):
    set_all(nodes, has=(11, 35))
    with connect(TOPIC, from_seq=1, history=HISTORY) as feed:
        with pytest.raises(FeedLost, match="1 to 10"):
            feed.next(WAIT_S)
        assert feed.next_seq(TOPIC) == 11


@both_keys
def test_nothing_is_lost_while_a_node_is_still_indexing(nodes, connect):
    set_all(nodes[:2], has=(30, 35))
    nodes[2].is_busy = True
    with connect(TOPIC, from_seq=2, history=HISTORY) as feed:
        idle_until(feed, lambda: nodes[2].asked >= 3)
        nodes[2].is_busy = False
        assert take(feed, 34) == list(range(2, 36))


@both_keys
@pytest.mark.parametrize("prefer_leader", [False, True])
def test_the_leader_serves_no_replay(nodes, connect, prefer_leader, monkeypatch):
    monkeypatch.setattr(node_choice, "FIRST_CHOICE_S", WAIT_S)
    with connect(TOPIC, from_seq=1, prefer_leader=prefer_leader) as feed:
        assert take(feed, 35) == list(range(1, 36))
    assert nodes[0].sent == []


@pytest.mark.parametrize(
    "change",
    [
        {"reports_leading": True},
        {"has_leader": False},
        {"is_silent": True},
        {"status_delay_s": 0.2},
    ],
    ids=str,
)
def test_a_reader_leaves_a_node_that_no_longer_follows(nodes, connect, monkeypatch, change):
    monkeypatch.setattr(node_choice, "FIRST_CHOICE_S", WAIT_S)
    monkeypatch.setattr(feed_requests, "FOLLOWED_ANSWER_S", 1e6)
    with connect(TOPIC) as feed:
        idle_until(feed, lambda: any(node.follower for node in nodes))
        other, used = sorted(nodes[1:], key=lambda node: node.follower)
        assert nodes[0].asked == 0
        set_all([used], **change)
        other.has = (1, 36)
        assert take(feed, 1) == [36]
        used.close()
        other.close()
        nodes[0].has = (1, 37)
        assert take(feed, 1) == [37]


def test_the_leader_receives_status_requests_only_without_a_sound_follower():
    choice = node_choice.NodeChoice(2, prefers_leader=False)

    def poll(now, *indexes):
        due = choice.due(now)
        for number in due:
            role, index = ("leader", "follower")[number], indexes[number]
            fields = role, role, 1, "leader", True, index, index, 0, "", 0, 0, "disk", 0, 0, 0
            choice.asked(number, now)
            choice.take(number, Status(*fields), now)
        return due, choice.rank(1, now, is_replay=False)

    poll(0, 100, 5)
    assert poll(1, 110, 50) == ([1], node_choice.UNSOUND)
    assert poll(2, 120, 119) == ([0, 1], node_choice.PREFERRED)
    assert poll(3, 130, 129) == ([1], node_choice.PREFERRED)


@pytest.mark.parametrize("reachable", [1, 2])
def test_a_key_is_invalid_if_a_majority_rejects_it(nodes, connect, monkeypatch, reachable):
    monkeypatch.setattr(key_probe, "ATTEMPT_S", 0.15)
    monkeypatch.setattr(feed_links, "REJECTED_S", 0.3)
    for node in nodes:
        node.zap.login_of = {}.get
    with connect(TOPIC, from_seq=1) as feed:
        for node in nodes[reachable:]:
            node.close()
        for link in feed._links.all:
            link.probe.reset()
        if reachable == 1:
            idle_until(feed, lambda: nodes[0].zap.refused_count > 7)
        else:
            with pytest.raises(FeedForbidden, match="rejects this key"):
                feed.next(WAIT_S)


def test_a_pause_does_not_make_the_other_nodes_look_absent(nodes, connect, monkeypatch):
    set_all(nodes, is_busy=True)
    with connect(TOPIC, from_seq=2, history=HISTORY) as feed:
        idle_until(feed, lambda: all(node.asked for node in nodes))
        monkeypatch.setattr(feed_links, "ABSENT_S", 0.05)
        later = time.monotonic() + 10
        assert not feed._requests.decline(TOPIC, feed_requests.Obstacle.EXPIRED, later)


@pytest.mark.parametrize("fault", ["is_busy", "forbids"])
@pytest.mark.parametrize("has_leader", [False, True])
def test_a_node_that_keeps_failing_does_not_stall_a_reader(
    nodes, connect, monkeypatch, fault, has_leader
):
    patience = "SOUND_PATIENCE_S" if has_leader else "UNSOUND_PATIENCE_S"
    monkeypatch.setattr(feed_requests, patience, 0.1)
    set_all(nodes, has=(11, 35))
    set_all(nodes[2:], has_leader=has_leader, **{fault: True})
    with connect(TOPIC, from_seq=2, history=HISTORY) as feed:
        with pytest.raises(FeedLost, match="2 to 10"):
            feed.next(WAIT_S)
        assert take(feed, 25) == list(range(11, 36))


def test_a_long_poll_from_before_a_pause_is_no_sign_of_life(nodes, connect):
    with connect(TOPIC) as feed:
        idle_until(feed, lambda: any(node.follower for node in nodes) and feed.is_current)
        set_all(nodes, is_silent=True)
        time.sleep(node_choice.ROUND_S + node_choice.SILENT_S + 0.1)
        assert not feed.is_current


def test_the_first_poll_after_a_pause_waits_for_new_connections(nodes, connect, monkeypatch):
    monkeypatch.setattr("oms.client.feed.CATCH_UP_S", WAIT_S)
    monkeypatch.setattr(feed_requests, "CATCH_UP_S", WAIT_S)
    with connect(TOPIC) as feed:
        idle_until(feed, lambda: feed.is_current)
        time.sleep(feed_links.PAUSE_S + 0.1)
        for number in range(len(nodes)):
            feed._links.redial(number)
        set_all(nodes, has=(1, 36))
        assert feed.next(0).topic_seq == 36


def test_outdated_server_keys_cause_a_warning(connect, tmp_path, monkeypatch, caplog):
    monkeypatch.setattr(feed_links, "UNREACHED_S", 0.1)
    for path in (tmp_path / "login").glob("node-*.public"):
        path.write_bytes((tmp_path / "login" / "login.public").read_bytes())
    with connect(TOPIC, from_seq=1) as feed:
        idle_until(feed, lambda: "request a new key directory" in caplog.text)
