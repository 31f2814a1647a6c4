"""The nodes' clock decisions, with random delays, start orders and wrong clocks.

The real `VenueClock` and `ClockWatch` exchange statuses. In place of Raft, the worst election
takes place in every period: each node that may stamp does so, as long as a majority runs.
"""

from collections import defaultdict, deque
from itertools import permutations
from random import Random

import pytest
from msgspec.structs import replace

from oms.bounds import STATUS_PERIOD_NS
from oms.local.health.clocks import clock_findings
from oms.messages.link import Status
from oms.venue.node.clocks.clock_watch import ClockWatch
from oms.venue.node.clocks.venue_clock import VenueClock
from tests.support.node_parts import NOW_NS, silent_log
from tests.support.seeds import seed_of_this_run

MS = 1_000_000
SECOND = 1_000 * MS
LIMIT = 60 * SECOND
HOURS = 8 * 3_600 * SECOND
BLANK = Status("", "follower", 1, None, False, 0, 0, 0, "", 0, 0, "disk", 0, 0, 0)


class Node:
    """A node on a host that has just booted. It is also the `Clock` of that host."""

    def __init__(self, cluster, name):
        self.cluster, self.name = cluster, name
        self.booted_ns = cluster.elapsed_ns - cluster.draw.randrange(20 * SECOND, HOURS)
        count = len(cluster.names)
        self.clock = VenueClock(self, cluster.limit_ns, silent_log(), node_count=count)
        self.watch = ClockWatch(count)

    def now_ns(self):
        return self.cluster.true_ns + self.cluster.errors[self.name]

    def monotonic_ns(self):
        return self.cluster.elapsed_ns - self.booted_ns

    boottime_ns = monotonic_ns

    def hear(self, status):
        if self.clock.hear(status):
            self.watch.heard(
                status.node_id,
                status.timestamp_ns,
                self.monotonic_ns(),
                sent_ns=status.monotonic_ns,
                echo_ns=dict(status.clock_echoes).get(self.name),
            )

    def look(self):
        clock = self.clock
        self.watch.look(clock.now_ns(), self.monotonic_ns(), is_compared=clock.is_compared)

    def status(self):
        return replace(
            BLANK,
            node_id=self.name,
            timestamp_ns=self.clock.now_ns(),
            refused_step_ns=self.clock.refused_ns,
            log_ahead_ns=self.clock.log_ahead_ns,
            has_venue_time=self.clock.has_venue_time and self.watch.may_stamp,
            may_lead=self.watch.may_lead,
            clock_skew_ns=self.watch.skew_ns,
            monotonic_ns=self.monotonic_ns(),
            clock_echoes=self.watch.echoes(self.monotonic_ns()),
            clock_check=self.clock.check,
        )


class Cluster:
    def __init__(self, draw, count, *, limit_ns=LIMIT, round_trips_ms=(1, 60, 300)):
        self.draw, self.limit_ns = draw, limit_ns
        self.names = [f"n{number}" for number in range(1, count + 1)]
        self.errors = dict.fromkeys(self.names, 0)
        self.nodes, self.delays, self.links = {}, {}, defaultdict(deque)
        self.cut = set()
        self.elapsed_ns = 0
        self.log_ns = draw.choice((0, NOW_NS - SECOND, NOW_NS - 3 * HOURS))
        self.stamping = []
        for one, other in permutations(self.names, 2):
            round_trip_ns = draw.choice(round_trips_ms) * MS
            self.delays[one, other] = int(round_trip_ns * draw.choice((0, 0.5, draw.random())))
            self.delays[other, one] = round_trip_ns - self.delays[one, other]

    @property
    def true_ns(self):
        return NOW_NS + self.elapsed_ns

    def start(self, *names):
        for name in names:
            self.nodes[name] = Node(self, name)

    def start_in_any_order(self, names):
        for name in self.draw.sample(names, len(names)):
            self.start(name)
            self.run(self.draw.choice((0, 0.2, 1.5)))

    def run(self, seconds):
        for _ in range(round(seconds * SECOND / STATUS_PERIOD_NS)):
            self._deliver(self.elapsed_ns + STATUS_PERIOD_NS)
            self.stamping = []
            for node in self.nodes.values():
                self._turn(node)
            assert self.limit_ns is None or self.log_ns <= self.true_ns + self.limit_ns

    def findings(self):
        statuses = [node.status() for node in self.nodes.values()]
        return [finding.subject for finding in clock_findings(statuses, len(self.names))]

    def errors_in_use(self):
        assert self.stamping
        return [self.nodes[name].clock.now_ns() - self.true_ns for name in self.stamping]

    def _deliver(self, until_ns):
        due = []
        for (_, to), link in self.links.items():
            while link and link[0][0] <= until_ns:
                due.append((*link.popleft(), to))
        for at_ns, status, to in sorted(due, key=lambda item: item[0]):
            self.elapsed_ns = at_ns
            if to in self.nodes:
                self.nodes[to].hear(status)
        self.elapsed_ns = until_ns

    def _turn(self, node):
        node.look()
        is_leading = node.watch.may_stamp and 2 * len(self.nodes) > len(self.names)
        node.clock.tick(self.log_ns, is_leading=is_leading)
        node.look()
        if is_leading and node.watch.may_stamp:
            self.stamping.append(node.name)
            self.log_ns = max(self.log_ns, node.clock.log_ns())
        status = node.status()
        for to in self.nodes:
            if to != node.name and (node.name, to) not in self.cut:
                delay_ns = int(self.delays[node.name, to] * self.draw.uniform(1, 1.2))
                self.links[node.name, to].append((self.elapsed_ns + delay_ns, status))


@pytest.fixture(params=range(8))
def draw(request):
    print(f"QUORATE_SEED={seed_of_this_run()}")
    return Random(f"{seed_of_this_run()} {request.param}")


@pytest.mark.parametrize("count", [1, 3, 5])
def test_delay_is_never_taken_for_a_wrong_clock(draw, count):
    cluster = Cluster(draw, count)
    cluster.start_in_any_order(cluster.names)
    cluster.run(1.5)
    for _ in range(3):
        rebooted = draw.choice(cluster.names)
        cluster.start(rebooted)
        for _ in range(15):
            cluster.run(0.1)
            assert {*cluster.stamping, rebooted} == set(cluster.names)
            assert set(cluster.findings()) <= {rebooted}
        assert (len(cluster.stamping), cluster.findings()) == (count, [])


@pytest.mark.parametrize("error_ns", [HOURS, -HOURS, LIMIT + SECOND, 500 * MS, -500 * MS])
@pytest.mark.parametrize("count", [3, 5])
def test_a_majority_of_correct_clocks_prevails_in_any_start_order(draw, count, error_ns):
    cluster = Cluster(draw, count)
    wrong = draw.sample(cluster.names, count // 2)
    cluster.errors |= dict.fromkeys(wrong, error_ns)
    cluster.start_in_any_order(cluster.names)
    cluster.run(2)
    assert all(-400 * MS < in_use_ns <= 0 for in_use_ns in cluster.errors_in_use())
    assert set(cluster.findings()) == set(wrong)
    cluster.errors = dict.fromkeys(cluster.names, 0)
    cluster.run(1.5)
    assert (cluster.errors_in_use(), cluster.findings()) == ([0] * count, [])


@pytest.mark.parametrize("error_ns", [HOURS, -HOURS])
def test_two_nodes_use_the_earlier_time_until_the_clock_is_corrected(draw, error_ns):
    cluster = Cluster(draw, 3)
    cluster.errors["n1"] = error_ns
    cluster.start_in_any_order(["n1", "n2"])
    cluster.run(2)
    assert cluster.errors_in_use() == pytest.approx([min(0, error_ns)] * 2, abs=400 * MS)
    assert cluster.findings()
    cluster.errors["n1"] = 0
    cluster.run(1.5)
    assert (cluster.errors_in_use(), cluster.findings()) == ([0, 0], [])


@pytest.mark.parametrize("count", [3, 5])
def test_nothing_that_one_clock_does_advances_the_log_beyond_the_limit(draw, count):
    cluster = Cluster(draw, count)
    for _ in range(60):
        match draw.choice(("start", "start", "start", "stop", "step", "step", "cut", "power")):
            case "start":
                cluster.start(*draw.sample(cluster.names, count // 2))
            case "stop":
                cluster.nodes.pop(draw.choice(cluster.names), None)
            case "step":
                creeping_ns = cluster.errors["n1"] + LIMIT - SECOND
                cluster.errors["n1"] = draw.choice((0, HOURS, -HOURS, creeping_ns, creeping_ns))
            case "cut":
                cluster.cut = {pair for pair in cluster.delays if draw.random() < 0.3}
            case "power":
                cluster.nodes.clear()
        cluster.run(draw.choice((0.1, 0.5, 1.5)))
    cluster.errors["n1"], cluster.cut = 0, set()
    cluster.start(*(name for name in cluster.names if name not in cluster.nodes))
    cluster.run(3)
    assert (cluster.errors_in_use(), cluster.findings()) == ([0] * count, [])


def test_small_steps_of_one_clock_do_not_add_up(draw):
    cluster = Cluster(draw, 3)
    cluster.start("n1", "n2")
    for _ in range(4):
        cluster.run(2)
        cluster.errors["n1"] += LIMIT - SECOND
    assert max(cluster.errors_in_use()) <= LIMIT


def test_a_refused_step_of_all_hosts_survives_a_rolling_restart(draw):
    cluster = Cluster(draw, 3)
    cluster.start(*cluster.names)
    cluster.run(2)
    cluster.errors = dict.fromkeys(cluster.names, HOURS)
    for name in cluster.names:
        cluster.start(name)
        cluster.run(2)
    assert max(cluster.errors_in_use()) <= 0
    cluster.limit_ns = None
    for node in cluster.nodes.values():
        node.clock.accept()
    cluster.run(2)
    assert (cluster.errors_in_use(), cluster.findings()) == ([HOURS] * 3, [])


@pytest.mark.parametrize(("limit_ns", "stamping"), [(LIMIT, 0), (None, 3)])
def test_only_a_test_venue_stamps_without_a_comparison(limit_ns, stamping):
    cluster = Cluster(Random(0), 3, limit_ns=limit_ns)
    cluster.cut = set(cluster.delays)
    cluster.start(*cluster.names)
    cluster.run(15)
    assert (len(cluster.stamping), len(cluster.findings())) == (stamping, 3 - stamping)
