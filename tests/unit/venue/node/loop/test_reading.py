"""What the loop reads and when, and that it never spins."""

from pathlib import Path
from typing import Any

import msgspec
import pytest

from oms.bounds import PUSH_COMMANDS_MAX
from oms.messages.enums import EventKind, TimeInForce
from tests.support.node_bench import Bench
from tests.support.node_parts import login, order


def test_a_push_is_committed_and_published_in_one_turn(leading: Bench) -> None:
    """Nothing waits for a timer on the way of an order."""
    leading.push(order(1))
    leading.turn()
    assert leading.published() == [EventKind.ORDER_ACCEPTED, EventKind.BOOK_TOP]


def test_a_commit_is_published_before_the_next_entry_is_made(
    leading: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Proposing is followed by a sync; the client whose order is accepted does not wait for it."""
    leading.log.holds = True
    leading.push(order(1))
    leading.turn()
    leading.push(order(2))
    published: list[list[EventKind]] = []
    propose, dispatch = leading.log.propose, leading.loop._dispatch

    def proposed(entry: bytes) -> bool:
        published.append(leading.published())
        return propose(entry)

    def dispatched(*arguments: Any) -> None:
        dispatch(*arguments)
        leading.log.holds = False
        leading.log.tick()  # as a follower's answer commits

    monkeypatch.setattr(leading.log, "propose", proposed)
    monkeypatch.setattr(leading.loop, "_dispatch", dispatched)
    leading.turn()
    assert published == [[EventKind.ORDER_ACCEPTED, EventKind.BOOK_TOP]]


def test_status_comes_every_period_and_not_every_turn(bench: Bench) -> None:
    bench.turn(5)
    assert len(bench.statuses()) == 1
    bench.clock.elapsed_ns += 100_000_000
    bench.turn(5)
    assert len(bench.statuses()) == 1


def test_nothing_to_do_is_slept_through(leading: Bench) -> None:
    """A loop that spins takes the core from those who have work."""
    leading.turn()
    assert leading.loop._sleep_ms() == 100
    leading.clock.elapsed_ns += 30_000_001
    assert leading.loop._sleep_ms() == 70, "rounded up: waking too early means waking twice"


def test_what_falls_due_within_a_turn_is_not_slept_over(leading: Bench) -> None:
    """An order expires at its time, though no message wakes the loop then."""
    expires = msgspec.structs.replace(
        order(1), time_in_force=int(TimeInForce.GTT), expire_ns=30_000_000
    )
    leading.push(expires)
    leading.turn()
    wait_ms = leading.loop._sleep_ms()
    assert wait_ms in {30, 31}, "log time may be a moment ahead of the clock"
    leading.clock.elapsed_ns += wait_ms * 1_000_000
    assert leading.loop._sleep_ms() == 0
    leading.published()
    leading.turn()
    assert EventKind.ORDER_CANCELED in leading.published()


def test_a_full_pipeline_is_slept_through_and_a_free_one_is_not(leading: Bench) -> None:
    leading.log.holds = True
    for number in range(1, 12):
        leading.push(order(number))
        leading.turn()
    assert leading.one.sequencer.queued > 0
    assert leading.loop._sleep_ms() > 0
    leading.log.holds = False
    leading.log.tick()
    assert leading.loop._sleep_ms() == 0


def test_a_log_that_takes_nothing_is_no_reason_to_spin(leading: Bench) -> None:
    """A full disk: the queue fills, the reading stops, the loop sleeps."""
    leading.log.refuses = True
    leading.push(order(1))
    leading.turn()
    assert leading.one.sequencer.queued == 1
    assert leading.loop._sleep_ms() > 0
    leading.log.refuses = False
    leading.turn()
    assert leading.one.sequencer.queued == 0


def test_pull_is_not_polled_while_the_sequencer_is_full(leading: Bench) -> None:
    """Backpressure reaches the gateway's sockets, and the poll does not return for nothing."""
    leading.log.holds = True
    for _ in range(2):  # the pipeline, then the queue
        while leading.one.sequencer.has_room:
            leading.one.sequencer.offer([order(1)] * PUSH_COMMANDS_MAX)
        leading.turn()
    leading.push(order(1))
    leading.turn(2)
    assert len(leading.pull.incoming) == 1
    assert leading.pull.as_socket not in leading.loop._polling
    leading.log.holds = False
    leading.turn(60)
    assert len(leading.pull.incoming) == 0
    assert leading.pull.as_socket in leading.loop._polling


def test_commands_wait_until_the_genesis_is_applied(tmp_path: Path) -> None:
    bench = Bench(tmp_path, genesis_entries=2)
    bench.turn()
    bench.push(login())
    bench.turn(2)
    assert len(bench.pull.incoming) == 1
    assert not bench.statuses()[-1].accepting
    bench.one.apply()
    bench.turn(2)
    assert len(bench.pull.incoming) == 0
    assert bench.statuses()[-1].accepting
    bench.close()
