"""What a node reports to an init system: that it is ready, lives, and leads or follows."""

import msgspec
import pytest

from oms.venue.node.loop import LEADER_HEARD_NS
from tests.support.node_bench import Bench


def test_an_init_system_hears_ready_when_the_log_is_replayed(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A node is ready when it has applied every entry that it knows to be committed. After that it
    only has to report that its loop turns.
    """
    status, missing = bench.log.status, 1
    monkeypatch.setattr(
        bench.log,
        "status",
        lambda: msgspec.structs.replace(status(), applied_index=status().commit_index - missing),
    )
    bench.log.role = "follower"
    bench.turn()
    assert "READY=1" not in bench.supervisor.take()
    bench.clock.elapsed_ns += LEADER_HEARD_NS
    bench.turn()
    said = bench.supervisor.take()
    assert "READY=1" not in said
    assert {"WATCHDOG=1"} < set(said)
    missing = 0
    bench.clock.elapsed_ns += 100_000_000
    bench.turn()
    assert "READY=1" in bench.supervisor.take()
    bench.clock.elapsed_ns += 100_000_000
    bench.turn()
    assert bench.supervisor.take() == ["WATCHDOG=1"]


def test_a_node_that_hears_no_leader_is_ready_all_the_same(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Otherwise the first machine of a venue would wait for the second one."""
    status = bench.log.status
    monkeypatch.setattr(
        bench.log, "status", lambda: msgspec.structs.replace(status(), leader_id=None)
    )
    bench.log.role = "follower"
    bench.turn()
    assert "READY=1" not in bench.supervisor.take()
    bench.clock.elapsed_ns += LEADER_HEARD_NS
    bench.turn()
    said = bench.supervisor.take()
    assert {"READY=1", "WATCHDOG=1"} <= set(said)


def test_the_status_line_names_role_and_leader(leading: Bench) -> None:
    leading.supervisor.take()
    leading.log.role = "follower"
    leading.turn()
    assert "STATUS=follower of n2 in term 1" in leading.supervisor.take()
