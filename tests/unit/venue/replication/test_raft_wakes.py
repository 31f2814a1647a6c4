"""What wakes a replica: an entry never waits for a timer."""

from pysyncobj import syncobj

from tests.simulation.turned_logs import TurnedLogs

MOMENTS = 1_000  # what is under way has arrived by then


def turn_whom_something_wakes(cluster: TurnedLogs) -> None:
    """A moment passes, and each node that has something to do goes round once."""
    cluster.wait()
    for name, log in cluster.logs.items():
        with cluster.world.acting(cluster._machines[name]):
            ready = list(cluster._seams.tcp.ready(log))
            if ready or not log.next_deadline_s():
                for fd, is_readable, is_writable in ready:
                    log.on_ready(fd, readable=is_readable, writable=is_writable)
                log.tick()


def test_entries_are_committed_while_the_nodes_clocks_stand(
    cluster: TurnedLogs, monkeypatch
) -> None:
    """No heartbeat and no notice falls due: only messages that arrive can wake a node."""
    cluster.begun()
    leader, name, now = cluster.leader(), cluster.leader_name(), cluster.clock()
    monkeypatch.setattr(syncobj, "monotonicTime", lambda: now)
    for log in cluster.logs.values():
        for part in (log, log._core, log._transport):
            monkeypatch.setattr(part, "_clock", lambda: now)
    for number in range(30):
        with cluster.world.acting(cluster._machines[name]):
            assert leader.propose(b"%d" % number)
            leader.tick()
        for _ in range(MOMENTS):
            if leader.pending():
                turn_whom_something_wakes(cluster)
        assert not leader.pending()
