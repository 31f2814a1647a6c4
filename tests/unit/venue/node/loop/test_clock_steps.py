"""A clock that jumps: what the loop stamps then, and who leads."""

from pathlib import Path

import pytest

from oms.messages import link
from oms.runtime import system
from oms.venue.node.clocks.clock_watch import DOUBT_NS
from oms.venue.node.clocks.kept_time import TimeKeeper
from oms.venue.node.clocks.venue_clock import VenueClock
from tests.support.node_bench import Bench, FakeClock, encode
from tests.support.node_parts import NOW_NS, login, order, silent_log

SECOND_NS = 1_000_000_000
DAY_NS = 86_400 * SECOND_NS


def test_a_leader_whose_clock_steps_stamps_nothing_more(tmp_path: Path) -> None:
    """One entry from the future would expire orders for good; the next leader has the time."""
    bench = Bench(tmp_path, node_count=3)
    for _ in range(3):
        bench.clock.elapsed_ns += 100_000_000
        bench.peer_says("n2", 0, 0)
        bench.peer_says("n3", 0, 0)
        bench.turn(2)
    assert bench.log.status().may_lead is True
    bench.push(login())
    bench.turn(2)
    before, last_ns = len(bench.log.entries), bench.one.engine.last_timestamp_ns
    bench.clock.wrong_ns = 200_000_000
    bench.push(order(1))
    bench.turn(3)
    assert (len(bench.log.entries), bench.one.sequencer.queued) == (before, 1)
    assert bench.loop._sleep_ms() > 0
    assert bench.log.status().may_lead is True
    bench.clock.elapsed_ns += DOUBT_NS
    bench.turn(3)
    assert bench.log.status().may_lead is False
    assert (len(bench.log.entries), bench.one.sequencer.queued) == (before, 1)
    bench.clock.wrong_ns = 0
    bench.clock.elapsed_ns += 100_000_000
    bench.turn(2)
    assert bench.log.status().may_lead is True
    assert len(bench.log.entries) == before + 1
    assert bench.one.engine.last_timestamp_ns <= max(last_ns + 1, bench.clock.now_ns())
    bench.close()


def test_a_leader_goes_on_when_the_others_made_the_step_too(tmp_path: Path) -> None:
    """The nodes of one machine share its clock. Orders wait for the next status, no longer."""
    bench = Bench(tmp_path, node_count=3)

    def hear() -> None:
        bench.clock.elapsed_ns += 100_000_000
        for peer in ("n2", "n3"):
            bench.peer_says(peer, 0, 0)
        bench.turn(2)

    for _ in range(3):
        hear()
    bench.push(login())
    bench.turn(2)
    before = len(bench.log.entries)
    bench.clock.wrong_ns = bench.peers_wrong_ns = -200_000_000
    bench.push(order(1))
    bench.turn(3)
    assert len(bench.log.entries) == before
    hear()
    assert len(bench.log.entries) == before + 1
    assert bench.log.status().may_lead is True
    bench.close()


def stamp_of_next_entry(bench: Bench, client_seq: int) -> int:
    bench.push(order(client_seq))
    bench.turn(2)
    return bench.one.engine.last_timestamp_ns


def test_a_large_step_reaches_neither_an_entry_nor_a_status(leading: Bench) -> None:
    leading.clock.elapsed_ns += SECOND_NS
    leading.clock.wrong_ns = DAY_NS
    status = leading.one.status.status()  # It is read before the loop has looked at the clock.
    assert (status.timestamp_ns, status.refused_step_ns) == (NOW_NS + SECOND_NS, DAY_NS)
    assert stamp_of_next_entry(leading, 1) == NOW_NS + SECOND_NS

    leading.one.router.user_id = "admin"
    leading.one.router.incoming.append([b"who", b"12345678", encode(link.AcceptClock())])
    leading.turn()
    assert stamp_of_next_entry(leading, 2) == NOW_NS + SECOND_NS + DAY_NS


@pytest.mark.parametrize("is_rebooted", [False, True])
@pytest.mark.parametrize("remedy", ["none", "accepted", "corrected while stopped"])
def test_a_refusal_outlives_the_node(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, remedy: str, *, is_rebooted: bool
) -> None:
    def start(host: FakeClock) -> VenueClock:
        clock = VenueClock(host, 60 * SECOND_NS, silent_log())
        clock.keep_with(TimeKeeper(tmp_path, host, silent_log()))
        clock.tick(NOW_NS, is_leading=True)
        return clock

    host = FakeClock()
    clock = start(host)
    host.wrong_ns = DAY_NS
    clock.tick(NOW_NS, is_leading=True)
    if remedy == "accepted":
        clock.accept()
    if remedy == "corrected while stopped":
        host.wrong_ns = 0
    stopped_ns = 3_600 * SECOND_NS
    if is_rebooted:
        monkeypatch.setattr(system, "boot_id", lambda: "another boot")
        host.wrong_ns += stopped_ns  # The time since the boot is 0 again.
    else:
        host.elapsed_ns += stopped_ns
    expected_ns = NOW_NS + stopped_ns + (DAY_NS if remedy == "accepted" else 0)
    assert [start(host).now_ns() for _ in range(2)] == [expected_ns] * 2
    assert any(tmp_path.iterdir()) == (remedy == "none")


def test_a_reboot_recognizes_a_clock_that_was_corrected_long_after_its_step(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The clock jumps ten minutes. An hour later, the host is down for two minutes."""
    host = FakeClock()
    clock = VenueClock(host, 60 * SECOND_NS, silent_log())
    clock.keep_with(TimeKeeper(tmp_path, host, silent_log()))
    clock.tick(NOW_NS, is_leading=True)
    host.wrong_ns = 600 * SECOND_NS
    clock.tick(NOW_NS, is_leading=True)
    host.elapsed_ns += 3_600 * SECOND_NS
    clock.tick(NOW_NS, is_leading=True)
    monkeypatch.setattr(system, "boot_id", lambda: "another boot")
    host.wrong_ns, host.elapsed_ns = 3_720 * SECOND_NS, 0
    assert TimeKeeper(tmp_path, host, silent_log()).read() is None


def test_only_an_administrator_accepts_a_step(leading: Bench) -> None:
    leading.clock.wrong_ns = DAY_NS
    leading.one.router.incoming.append([b"who", b"12345678", encode(link.AcceptClock())])
    leading.turn()
    assert [reply[2] for reply in leading.one.router.take()] == [link.REFUSAL]
    assert leading.one.status.status().refused_step_ns == DAY_NS


def test_a_suspended_host_continues_at_the_new_time(leading: Bench) -> None:
    leading.clock.suspended_ns = DAY_NS
    assert stamp_of_next_entry(leading, 1) == NOW_NS + DAY_NS


def test_timestamps_advance_while_the_log_is_ahead_of_the_clock(leading: Bench) -> None:
    leading.clock.elapsed_ns += SECOND_NS
    first_ns = stamp_of_next_entry(leading, 1)
    leading.clock.wrong_ns = -DAY_NS
    for client_seq in range(2, 103):
        leading.clock.elapsed_ns += SECOND_NS // 10
        last_ns = stamp_of_next_entry(leading, client_seq)
    assert 8.9 * SECOND_NS < last_ns - first_ns < 9.2 * SECOND_NS
    assert link.log_time_ns(leading.one.status.status()) == pytest.approx(last_ns, abs=2e7, rel=0)


def test_two_nodes_that_start_with_a_stepped_clock_do_not_outvote_the_third(tmp_path: Path) -> None:
    bench = Bench(tmp_path, node_count=3)
    for peers_wrong_ns in (0, 0, 0, DAY_NS, DAY_NS, DAY_NS):
        bench.clock.elapsed_ns += SECOND_NS // 10
        bench.peers_wrong_ns = peers_wrong_ns
        for peer in ("n2", "n3"):
            bench.peer_says(peer, 0, 0)
        bench.turn(2)
    status = bench.one.status.status()
    assert (status.has_venue_time, status.may_lead) == (True, True)
    bench.close()
