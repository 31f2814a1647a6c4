"""The test venue tolerates a busy host, and never lets a requested failure pass unnoticed."""

import os
import signal
import socket
import threading
import time

import pytest

from oms.client import Client
from oms.datadir.ports import free_ports
from oms.datadir.venue_ports import port_of
from oms.local import LocalVenue, VenueError
from tests.support.operated_venue import wait_for
from tests.support.process_logs import logged
from tests.support.shared_venue import PASSWORD

pytestmark = pytest.mark.integration

NODES = ("n1", "n2", "n3")


def stall(venue, name, seconds):
    """Suspend a process as an overloaded host does, without notice to the venue."""
    pid = venue.pids()[name]
    os.kill(pid, signal.SIGSTOP)
    time.sleep(seconds)
    os.kill(pid, signal.SIGCONT)


def test_a_short_stall_of_the_leader_causes_no_election(venue, venue_client):
    term = venue.wait_equal()[0].term
    stall(venue, venue.leader(), 0.8)
    venue_client().enter("FIG", "BUY", 1, "10.00").outcome(timeout=30)
    assert {status.term for status in venue.wait_equal()} == {term}


def test_a_gateway_keeps_its_sessions_through_a_stall_beyond_the_default_lease(venue, venue_client):
    client = venue_client("CORA")  # Her orders are canceled when she is disconnected.
    order = client.enter("FIG", "BUY", 1, "10.00")
    order.outcome(timeout=30)
    stall(venue, "g1", 3.6)
    client.settle()
    assert order.is_open


def test_leader_waits_for_a_stalled_majority_unless_its_timeout_expires(venue):
    for name in NODES:
        venue.kill(name, signal.SIGSTOP)
    assert venue.leader(timeout_s=0) is None
    assert venue.leader(timeout_s=0.6) is None
    resume = threading.Timer(1, lambda: [venue.kill(name, signal.SIGCONT) for name in NODES])
    resume.start()
    assert venue.leader() in NODES
    resume.join()


def test_kill_finds_each_leader_and_records_when_there_is_none(venue):
    for _ in range(2):
        leader = venue.leader()
        assert venue.kill("leader")
        assert venue.pids()[leader] is None
    assert venue.leader(timeout_s=3_600) is None
    assert [venue.kill(name) for name in (leader, None, "leader", "n9")] == [False] * 4
    assert venue.take_missed_kills() == [
        "venue.kill(None) had no effect, because there was no leader",
        "venue.kill('leader') had no effect, because there was no leader",
        "venue.kill('n9') had no effect, because no process has this name",
    ]


def test_requested_failures_do_not_wait_for_the_configured_timeouts(config):
    """The lease is 150 s, and an ordinary election takes 30 s or more."""
    with LocalVenue.temporary(config, election_timeout_ms=30_000) as venue:
        old = venue.leader()
        assert venue.kill("leader", signal.SIGSTOP)
        new = venue.leader(timeout_s=25)
        assert new not in {old, None}
        assert venue.kill("leader", signal.SIGCONT)
        assert {status.leader_id for status in venue.wait_equal()} == {new}
        with Client.connect(venue.gateway_addresses, "GUEST", PASSWORD):
            pass  # The new leader has now given the gateway a lease.
        venue.kill("g1")
        wait_for(lambda: logged(venue, new, "gateway_lost"))


@pytest.mark.parametrize(
    "address_of",
    [lambda made: made.nodes[0].feed, lambda made: made.folder.venue.gateways[0].listen],
    ids=["node", "gateway"],
)
def test_a_temporary_venue_chooses_again_if_a_port_is_taken(config, monkeypatch, address_of):
    start, chosen = LocalVenue.start, []

    def start_too_late(made, **options):
        chosen.append(port_of(address_of(made)))
        if len(chosen) == 1:
            other.bind(("127.0.0.1", chosen[0]))
            other.listen()
        start(made, **options)

    with socket.socket() as other, monkeypatch.context() as patch:
        other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        patch.setattr(LocalVenue, "start", start_too_late)
        with LocalVenue.temporary(config, node_count=1) as made:
            assert made.leader() == "n1"
    assert len(set(chosen)) == 2


def test_a_port_that_the_user_has_specified_is_not_replaced(config):
    [port] = free_ports(1)
    with (
        socket.create_server(("127.0.0.1", port)),
        pytest.raises(VenueError, match=str(port)),
        LocalVenue.temporary(config, node_count=1, listen={"binary": f"127.0.0.1:{port}"}),
    ):
        pass
