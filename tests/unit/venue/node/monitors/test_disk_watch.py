"""A leader hands over for a slow disk only to a node whose disk stays much faster."""

import pytest

from oms.messages.link import Status
from oms.venue.node.monitors.disk_watch import DiskWatch
from oms.venue.plane.histogram import Histogram

MS = 1_000_000


def follower(name, sync_ms, **fields):
    sync_ns = None if sync_ms is None else round(sync_ms * MS)
    return Status(
        name, "follower", 1, "n1", False, 0, 0, 0, "", 0, 0, "disk", 0, 1, 1,
        sync_ns=sync_ns, **fields,
    )  # fmt: skip


def handovers(periods):
    """Play periods of 100 ms, each with the leader's sync time or None, and its followers."""
    syncs, found = Histogram(), []
    watch = DiskWatch(syncs)
    for number, (sync_ms, followers) in enumerate(periods):
        now_ns = number * 100 * MS
        if sync_ms is not None:
            syncs.note(sync_ms * MS)
        if watch.sample() and (to := watch.successor(followers, now_ns)):
            watch.note_handover(now_ns)
            found.append((number / 10, to.node_id))
    return found


FAST = [follower("n2", 3), follower("n3", 1)]


def test_a_slow_leader_chooses_the_fastest_follower_after_two_seconds_and_not_again_at_once():
    assert handovers([(150, FAST)] * 400) == [(2.0, "n3"), (32.0, "n3")]


@pytest.mark.parametrize(
    ("sync_ms", "followers"),
    [
        (150, [follower("n2", 140), follower("n3", 60)]),  # All disks are slow.
        (15, [follower("n2", 0.1)]),  # It is much slower, but not by a time that matters.
        (150, [follower("n2", None), follower("n3", 0)]),  # Their times are unknown.
        (150, [follower("n2", 1, may_lead=False), follower("n3", 1, room="low")]),
        (150, []),
    ],
)
def test_leadership_stays_without_a_better_node(sync_ms, followers):
    assert handovers([(sync_ms, followers)] * 100) == []


def test_occasional_stalls_are_no_reason():
    assert handovers([(900, FAST), (900, FAST), (1, FAST), (1, FAST), (1, FAST)] * 40) == []


def test_a_burst_of_slow_syncs_before_an_idle_time_is_no_reason():
    assert handovers([(1, FAST)] * 5 + [(150, FAST)] * 6 + [(None, FAST)] * 100) == []
