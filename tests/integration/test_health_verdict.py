"""`healthy` means that the venue would survive the loss of any node, in random troubled states.

Each state follows from its seed. `QUORATE_SEED` selects other states, and the release list has 200.
"""

import signal
import time
from random import Random

import pytest

from oms.local.health.verdict import Verdict
from oms.messages.link import log_time_ns
from tests.support.seeds import seed_of_this_run
from tests.support.troubled_venue import DAY_NS, GATEWAY, PATIENCE_S, troubled_venue

pytestmark = [pytest.mark.integration, pytest.mark.timeout(240)]

SECOND_NS = 1_000_000_000
NOTICE_S = 0.5  # The nodes notice a trouble of their own within a few status periods.
LINK_NOTICE_S = 3.5  # A link that falls silent counts as working for three seconds.
CI_STATES = 4
_DRAW = Random(seed_of_this_run())
STATES = [
    pytest.param(
        _DRAW.randrange(10**9),
        5 if number % 4 == 3 else 3,
        marks=[] if number < CI_STATES else [pytest.mark.slow],
    )
    for number in range(200)
]


class State:
    """Each trouble is a method, and returns whether health must report it."""

    def __init__(self, troubled, draw):
        self.troubled = troubled
        self.draw = draw
        self.notice_s = NOTICE_S
        self.may_accept_time = False
        self.sync_delays_ms = {}
        self.story = []

    def enter(self):
        kinds = self._draw_kinds()
        names = self.draw.sample(self.troubled.node_ids, len(kinds))
        for kind, name in zip(kinds, names, strict=True):
            if kind == "reverted":
                self.troubled.copy_disk(name)
        must_report = False
        for kind, name in zip(kinds, names, strict=True):
            self.story += [kind, name]
            if kind == "clocks" and kinds[0].startswith("clock"):
                must_report = False  # This trouble sets every clock anew.
            must_report |= getattr(self, kind)(name)
        time.sleep(self.notice_s)
        return must_report

    def _draw_kinds(self):
        """A replacement comes first, because it restarts the venue."""
        lost_disks = ["joining", "reverted"]
        others = ["stopped", "suspended", "slow", "cut", "gateway_cut", "full", "clock", "clocks"]
        kinds = [*lost_disks, "reverted", *others, "slow", "slow", "unnoticed_cut"]
        count = self.draw.choice((1, 2))
        while True:
            drawn = sorted(self.draw.choices(kinds, k=count), key=kinds.index)
            # Two lost disks of three are the loss of a majority, for which only a backup helps.
            has_majority = 2 * sum(kind in lost_disks for kind in drawn) < len(
                self.troubled.node_ids
            )
            if has_majority and drawn.count("joining") < 2:
                return drawn

    def joining(self, name):
        troubled = self.troubled
        new = troubled.replace(name)
        is_cut_off = self.draw.random() < 0.5
        for (one, other, port), link in troubled.links.items():
            if is_cut_off and port == "raft" and new in {one, other}:
                link.cut()
        for process in troubled.venue.names:
            troubled.venue.start_node(process)
        troubled.leader()
        return is_cut_off

    def reverted(self, name):
        self.troubled.revert_disk(name)
        self.notice_s = max(self.notice_s, self.draw.choice((0, 3)))
        return False  # A change of leader hides the loss, and the node then catches up.

    def stopped(self, name):
        return self.troubled.venue.kill(name)

    def suspended(self, name):
        return self.troubled.venue.kill(name, signal.SIGSTOP)

    def slow(self, name):
        names = self.troubled.node_ids if self.draw.random() < 0.2 else [name]
        delay_ms = self.draw.choice((30, 60, 100, 140, 200, 500))
        self.story += [len(names), delay_ms]
        for one in names:
            # A second trouble must not repair the disk that the first one has slowed.
            self.sync_delays_ms[one] = max(delay_ms, self.sync_delays_ms.get(one, 0))
            self.troubled.set_sync_delay(one, self.sync_delays_ms[one])
        return delay_ms >= 150

    def cut(self, name):
        self._draw_link(name, of_gateway=False).cut()
        return True

    def unnoticed_cut(self, name):
        """Only the open connection falls silent, as behind a proxy that has lost its state."""
        self._draw_link(name, of_gateway=False).cut_silently()
        self.notice_s = max(self.notice_s, LINK_NOTICE_S)
        return False

    def gateway_cut(self, name):
        self._draw_link(name, of_gateway=True).cut()
        self.notice_s = LINK_NOTICE_S
        return True

    def full(self, name):
        self.troubled.fill_disk(name)
        return True

    def clock(self, name):
        skew_ns = self.draw.choice((-1, 1)) * self.draw.choice((SECOND_NS // 2, 30 * DAY_NS))
        self.story.append(skew_ns / SECOND_NS)
        self.troubled.set_clock(name, skew_ns)
        self.may_accept_time = False
        self.notice_s = max(self.notice_s, 1.0)
        return skew_ns > 0  # A clock that is set back shows only after more statuses.

    def clocks(self, _name):
        skew_ns = self.draw.choice((-DAY_NS, -10 * SECOND_NS, SECOND_NS // 2, DAY_NS, 30 * DAY_NS))
        self.story.append(skew_ns / SECOND_NS)
        self.troubled.set_clocks(skew_ns)
        self.may_accept_time = skew_ns >= DAY_NS
        return skew_ns != SECOND_NS // 2

    def _draw_link(self, name, *, of_gateway):
        links = self.troubled.links
        keys = [key for key in links if name in key and (key[0] == GATEWAY) == of_gateway]
        key = self.draw.choice(keys)
        self.story.append(key)
        return links[key]


def apply_remedies(state):
    """Do what docs/trouble.md says. Return whether the operator accepted a new time."""
    troubled = state.troubled
    accepts_time = state.may_accept_time and state.draw.random() < 0.5
    if not accepts_time:
        troubled.set_clocks(0)
    troubled.repair_hosts()
    troubled.venue.start(PATIENCE_S)
    if accepts_time:
        done = troubled.oms("cluster", "accept-time")
        assert done.returncode == 0, done.stdout
    while True:
        found = troubled.wait_for_health(
            lambda found: found.verdict is Verdict.HEALTHY or found.to_replace
        )
        if not found.to_replace:
            return accepts_time
        for name in found.to_replace:
            assert ["reverted", name] in map(list, zip(state.story, state.story[1:], strict=False))
            troubled.replace(name)
        troubled.venue.start(PATIENCE_S)


@pytest.mark.parametrize(("seed", "node_count"), STATES)
def test_a_healthy_venue_survives_the_loss_of_any_node(seed, node_count, tmp_path):
    print(f"QUORATE_SEED={seed_of_this_run()}, state {seed} of {node_count} nodes")
    draw = Random(seed)
    with troubled_venue(tmp_path, has_relays=True, node_count=node_count) as troubled:
        state = State(troubled, draw)
        must_report = state.enter()
        found = troubled.health()
        print(state.story, found.verdict.name, found.reasons, found.remarks)
        assert found.verdict is not Verdict.DIFFERENT
        if found.verdict is Verdict.HEALTHY:
            assert not must_report
            lose_a_node(troubled, found, draw)
        accepted_time = apply_remedies(state)
        lose_a_node(troubled, troubled.wait_for_health(), draw)
        if not accepted_time:
            statuses = [one for one in troubled.venue.statuses().values() if one is not None]
            assert max(map(log_time_ns, statuses)) < time.time_ns() + 2 * SECOND_NS


def lose_a_node(troubled, found, draw):
    name = found.leader_id if draw.random() < 0.5 else draw.choice(troubled.node_ids)
    print(f"{name} is killed; the leader is {found.leader_id}")
    assert troubled.venue.kill(name)
    troubled.trade()
