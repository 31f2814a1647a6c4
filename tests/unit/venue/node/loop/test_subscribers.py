"""The loop sends the subscribers away while its node stays behind the leader's status."""

import msgspec
import pytest

from oms.bounds import STATUS_PERIOD_NS
from oms.messages import link
from oms.messages.commands import Login
from oms.venue.node.serving.feed_watch import IS_BEHIND
from tests.support.node_parts import ADMIN_SESSION, login
from tests.unit.venue.node.serving.test_login_requests import KEY, KeyedReader, set_key


def run(bench, reader, periods, *, lag):
    for _ in range(periods):
        bench.clock.elapsed_ns += STATUS_PERIOD_NS
        index, digest = bench.one.engine.applied_index, bench.one.engine.digest()
        bench.peer_says("n2", index + lag, digest, role="leader", accepting=True)
        bench.turn(2)
    reader.now_ns = bench.clock.elapsed_ns


def ask(bench, reader, request):
    reader.ask(request)
    del bench.one.router.recv_multipart  # The loop reads the socket's own list again.


@pytest.fixture
def reader(follower):
    follower.one.apply(Login(ADMIN_SESSION, 5, 1), login())
    set_key(follower.one, 1, KEY)
    made = KeyedReader(follower.one)
    run(follower, made, 2, lag=0)
    return made


def test_parked_and_new_requests_are_rejected_until_the_node_has_caught_up(follower, reader):
    ask(follower, reader, link.FollowAccount(1, None))
    run(follower, reader, 1, lag=0)
    [(*_, body)] = follower.one.router.take()
    ask(follower, reader, link.FollowAccount(1, msgspec.msgpack.decode(body)["cursor"]))
    ask(follower, reader, link.FollowTopic("exec.1|", 1))
    run(follower, reader, 10, lag=1)
    assert reader.answers() == []
    run(follower, reader, 3, lag=1)
    rejection = link.REFUSAL, link.Refusal(IS_BEHIND)
    assert reader.answers() == [rejection] * 2

    ask(follower, reader, link.ReplayTopic("exec.1|", 1))
    ask(follower, reader, link.FollowTopic("md.OAK|", 1_000))
    run(follower, reader, 1, lag=1)
    assert reader.answers() == [rejection] * 2

    run(follower, reader, 1, lag=0)
    ask(follower, reader, link.ReplayTopic("exec.1|", 1))
    run(follower, reader, 1, lag=0)
    assert reader.numbers() == []


def test_a_missing_permission_is_still_reported(follower, reader):
    run(follower, reader, 13, lag=1)
    ask(follower, reader, link.FollowTopic("exec.9|", 1))
    run(follower, reader, 1, lag=1)
    assert reader.refusal()[0] == link.FORBIDDEN
