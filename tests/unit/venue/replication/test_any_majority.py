"""Any majority commits an entry, but a leader counts itself only for what its disk has synced."""

import pytest

from oms.venue.plane.log_constants import PERIOD_S
from tests.simulation.turned_logs import TurnedLogs
from tests.simulation.world import MS, SECOND
from tests.support.raft_cluster import Fatal


@pytest.fixture(params=[(3, False), (3, True), (5, False), (5, True)], ids=str)
def logs(request, tmp_path):
    """A cluster whose leader has had a slow sync. Each further one takes 250 ms."""
    count, steady = request.param
    with TurnedLogs(tmp_path, count, steady=steady, has_sync_threads=True) as cluster:
        name = cluster.begun().leader_name()
        cluster.disk.slow[name] = 20 * MS
        cluster.put(b"slow")
        run_for(cluster, 0.2)
        cluster.disk.slow[name] = 250 * MS
        yield cluster


def run_for(logs, seconds):
    end_s = logs.clock() + seconds
    logs.until(lambda: logs.clock() >= end_s)


def leave_a_bare_majority(logs):
    for name in logs.follower_names()[: len(logs.names) // 2]:
        logs.kill(name)


def holders(logs, entry):
    committed = logs.committed[logs.leader_name()]
    position = next((index, term) for index, term, one in committed if one == entry)
    return logs.disk.entries.holders[position]


def test_followers_commit_without_the_leaders_disk(logs):
    logs.put(b"a", b"b", b"c")
    assert len(holders(logs, b"c")) > len(logs.names) / 2
    assert logs.leader_name() not in holders(logs, b"a")
    logs.until(lambda: logs.leader_name() in holders(logs, b"c"))


def test_a_leader_counts_itself_only_for_entries_that_preceded_a_finished_sync(logs):
    """Heartbeats fall due meanwhile, so PySyncObj's own count has its chances too."""
    leave_a_bare_majority(logs)
    name = logs.leader_name()
    for entry in (b"before the sync", b"during the sync"):
        assert logs.leader().propose(entry)
        run_for(logs, 2 * PERIOD_S)
    assert logs.entries(name)[-1] == b"slow"
    run_for(logs, 0.25)
    assert logs.entries(name)[-1] == b"before the sync"
    run_for(logs, 0.1)
    assert logs.entries(name)[-1] == b"during the sync"


def test_a_leader_that_lost_committed_entries_gets_them_back(logs):
    name, entries = logs.leader_name(), [bytes([number]) * 600 for number in range(20)]
    logs.put(*entries)
    committed = logs.leader().status().commit_index
    for one in logs.names:
        logs.kill(one)
        logs.disk.lose_power(one)
    logs.disk.slow.clear()
    assert logs.start(name).status().last_index < committed
    logs.start_all()
    logs.settle()
    for one in logs.names:
        assert logs.entries(one)[2:] == entries
    assert not logs.leader().status().lost_entries


def test_a_former_leader_syncs_before_it_acknowledges(logs):
    name = logs.leader_name()
    leave_a_bare_majority(logs)
    logs.disk.slow[name] = 100 * MS
    assert logs.leader().propose(b"a")
    assert logs.leader().transfer(None) == ""
    logs.until(lambda: logs.leader_name() != name)
    assert name in holders(logs, b"a")


def test_a_leader_whose_sync_hangs_hands_over(logs):
    name = logs.leader_name()
    logs.disk.slow[name] = 60 * SECOND
    logs.put(b"a")
    logs.until(lambda: logs.logs[name].status().is_transferring, limit_s=1)
    assert (name, "slow_disk") in [report[:2] for report in logs.reports]


def test_applied_entries_can_be_synced_on_demand(logs):
    logs.put(b"a", b"b")
    logs.leader().sync_applied()
    assert logs.leader_name() in holders(logs, b"b")


@pytest.mark.parametrize("is_awaited", [False, True])
def test_a_failed_sync_of_the_thread_ends_the_process(logs, is_awaited):
    name = logs.leader_name()
    logs.put(b"a")
    logs.disk.broken[name] = None
    proceed = logs.leader().sync_applied if is_awaited else lambda: run_for(logs, 2)
    with pytest.raises(Fatal, match="journal_io_error"):
        proceed()
    logs.kill(name)


def test_a_measurement_reports_a_running_sync_without_waiting_for_it(logs):
    logs.put(b"a")
    run_for(logs, 0.2)
    assert logs.leader().measure_sync() >= 200 * MS
    assert logs.leader_name() not in holders(logs, b"a")
