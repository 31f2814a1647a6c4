"""What the loop publishes and forgets when its node leads, follows, is fenced or stops."""

from types import SimpleNamespace

import msgspec
import pytest

from oms.messages.enums import EventKind
from tests.support.node_bench import Bench
from tests.support.node_parts import login, order


def test_becoming_leader_is_said_at_once(follower: Bench) -> None:
    """Gateways wait for nothing else while nobody leads."""
    follower.statuses()
    follower.log.role = "leader"
    follower.log.term = 2
    follower.turn()
    [status] = follower.statuses()
    assert (status.role, status.term, status.accepting) == ("leader", 2, True)


def test_a_follower_answers_pushes_by_its_status_at_most_every_10_ms(follower: Bench) -> None:
    follower.clock.elapsed_ns = 20_000_000
    follower.statuses()
    for _ in range(3):
        follower.push(order(1))
        follower.turn(2)
    [hint] = follower.statuses()
    assert (hint.role, hint.leader_id, hint.accepting) == ("follower", "n2", False)
    assert len(follower.log.entries) == follower.log.committed


def test_a_leader_that_falls_forgets_its_queue(leading: Bench) -> None:
    """Its gateways push again to the next leader; proposing them later would be a second way in."""
    leading.log.holds = True
    leading.one.sequencer.offer([order(1)] * 5)
    leading.log.refuses = True
    leading.turn()
    leading.log.role = "follower"
    leading.turn()
    assert leading.one.sequencer.queued == 0
    assert not leading.one.egress.is_leading
    assert not leading.one.requests.is_accepting


def test_a_leader_that_falls_says_so(leading: Bench) -> None:
    """Without this status gateways would go on sending it orders."""
    leading.statuses()
    leading.log.role = "follower"
    leading.turn(2)
    assert [item.accepting for item in leading.statuses()][-1:] == [False]


def test_a_silent_gateway_is_lost(leading: Bench) -> None:
    for _ in range(40):
        leading.clock.elapsed_ns += 100_000_000
        leading.turn(2)
    assert EventKind.SESSION_LOGGED_OUT in leading.published()


def test_a_new_leader_knows_gateways_it_never_heard(bench: Bench) -> None:
    """They may have died together with the old leader."""
    bench.log.role = "follower"
    bench.turn()
    bench.one.apply(login())
    bench.log.role = "leader"
    for _ in range(40):
        bench.clock.elapsed_ns += 100_000_000
        bench.turn(2)
    assert EventKind.SESSION_LOGGED_OUT in bench.published()


def test_a_majority_with_another_digest_fences_this_node(leading: Bench) -> None:
    index = leading.one.engine.applied_index
    leading.peer_says("n2", index, 1)
    leading.turn()
    assert leading.one.egress.is_leading
    leading.peer_says("n3", index, 1)
    leading.turn()
    status = leading.statuses()[-1]
    assert (status.role, status.accepting, status.leader_id) == ("fenced", False, None)
    leading.push(order(1))
    leading.turn(3)
    assert leading.published() == []
    assert leading.one.sequencer.queued == 0


def test_peers_that_may_have_another_history_do_not_fence_a_node(leading, monkeypatch):
    status = msgspec.structs.replace(
        leading.one.log.status(), unreachable=("n2", "n3"), of_other_history=("n3",)
    )
    monkeypatch.setattr(leading.one.log, "status", lambda: status)
    for peer in ("n2", "n3"):
        leading.peer_says(peer, leading.one.engine.applied_index, 1)
        leading.turn()
    assert leading.one.egress.is_leading


def test_equal_digests_change_nothing(leading: Bench) -> None:
    engine = leading.one.engine
    for peer in ("n2", "n3"):
        leading.peer_says(peer, engine.applied_index, engine.digest())
        leading.turn()
    assert leading.one.egress.is_leading


def test_a_stopping_leader_hands_over_before_it_goes(
    leading: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise every stop costs the clients an election."""
    asked: list[str | None] = []

    def transfer(to: str | None) -> str:
        asked.append(to)
        leading.log.is_transferring = True
        return ""

    turns = 0

    def tick() -> None:
        nonlocal turns
        turns += 1
        if turns == 3:
            leading.log.is_transferring, leading.log.role = False, "follower"

    monkeypatch.setattr(leading.log, "transfer", transfer)
    monkeypatch.setattr(leading.log, "tick", tick)
    leading.wakeup.stop()
    leading.loop.run()
    assert (asked, turns) == ([None], 3)


def test_entries_of_the_log_show_whether_their_node_leads(leading: Bench) -> None:
    queries = leading.one.queries
    queries.log = SimpleNamespace(first_index=1, read=lambda *_: [])
    assert queries.replay_log(1).is_from_leader
    leading.log.role = "follower"
    leading.turn()
    assert not queries.replay_log(1).is_from_leader
