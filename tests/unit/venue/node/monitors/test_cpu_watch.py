"""Health names a leader that waits for a CPU, and no leader that is idle or busy."""

import pytest

from oms.local.health.verdict import Verdict
from oms.venue.node.monitors.cpu_watch import SAMPLES, CpuWatch
from tests.unit.local.health.test_health_findings import cluster, hint, look

MS = 1_000_000


def measured(wake_ns, cpu_share, count=SAMPLES):
    """`wake_ns` returns the time at which the loop notices a deadline."""
    now_ns = MS
    watch = CpuWatch(lambda: int(now_ns * cpu_share))
    watch.sample(now_ns, is_leading=True)
    for _ in range(count):
        now_ns = wake_ns(watch.due_ns)
        watch.sample(now_ns, is_leading=True)
    return watch


def under_quota(phase_ms):
    """The process runs for 15 ms in every 100 ms."""

    def wake_ns(due_ns):
        into_ns = (due_ns + phase_ms * MS) % (100 * MS)
        return due_ns if into_ns < 15 * MS else due_ns - into_ns + 100 * MS

    return wake_ns


def verdict(watch):
    return look(cluster(n1={"wake_delay_ns": watch.delay_ns})).verdict


@pytest.mark.parametrize("cpu_share", [0.01, 0.15])
def test_a_quota_is_found_at_every_phase(cpu_share):
    for phase_ms in range(100):
        assert verdict(measured(under_quota(phase_ms), cpu_share)) is Verdict.DEGRADED


@pytest.mark.parametrize(
    ("wake_ns", "cpu_share"),
    [
        pytest.param(lambda due_ns: due_ns + MS, 0.0, id="idle"),
        pytest.param(lambda due_ns: due_ns + 60 * MS, 0.95, id="busy with long turns"),
        pytest.param(lambda due_ns: due_ns + 10 * MS, 0.2, id="on a loaded host"),
        pytest.param(
            lambda due_ns: 9_000 * MS if 1_000 * MS < due_ns < 9_000 * MS else due_ns,
            0.0,
            id="stopped once",
        ),
    ],
)
def test_a_leader_with_enough_cpu_time_is_healthy(wake_ns, cpu_share):
    assert verdict(measured(wake_ns, cpu_share)) is Verdict.HEALTHY


def test_the_lack_must_last_and_ends_with_the_leadership():
    assert measured(under_quota(0), 0.0, SAMPLES - 1).delay_ns == 0
    watch = measured(under_quota(0), 0.0)
    watch.sample(watch.due_ns, is_leading=False)
    assert (watch.delay_ns, watch.due_ns) == (0, 0)


def test_the_finding_names_the_leader_and_never_blocks_a_restart():
    starved = cluster(n1={"wake_delay_ns": 25 * MS, "sync_ns": 5 * MS})
    found = look(starved)
    assert found.reasons == ["n1: lacks CPU time, which delays orders by about 25 ms"]
    assert hint(found).startswith("check the CPU quota of n1")
    assert look(starved, is_for_restart=True).verdict is Verdict.HEALTHY
    assert not look(cluster(n1={"wake_delay_ns": 25 * MS - 1, "sync_ns": 5 * MS})).reasons
