"""A leader's loop wakes for its CPU watch, and reports the result in its status."""

from oms.venue.node.monitors.cpu_watch import PERIOD_NS, SAMPLES, CpuWatch

LATE_NS = 30_000_000


def test_a_leader_that_wakes_late_reports_the_delay(leading):
    watch, loop = CpuWatch(lambda: 0), leading.loop
    loop._cpu_watch = watch
    leading.turn()
    assert watch.due_ns == leading.clock.elapsed_ns + PERIOD_NS
    for _ in range(SAMPLES):
        leading.clock.elapsed_ns = watch.due_ns - 1
        leading.turn(2)
        assert loop._sleep_ms() <= 1
        leading.clock.elapsed_ns = watch.due_ns + LATE_NS
        leading.turn()
    assert leading.one.status.status().wake_delay_ns == LATE_NS
