"""The administrator moves the leadership, and what a leader answers is not out of date."""

import signal
from types import SimpleNamespace

import pytest

from oms.admin.requests import NotTheLeader, RequestRefused
from oms.admin.session import AdminSession
from oms.messages import link, views
from tests.support.operated_venue import wait_for

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]

ANSWER_S = 20.0


def test_leadership_goes_where_the_administrator_says(venue):
    """To each node in turn; a leader cannot hand over to itself, and no follower can hand over."""

    def transfer(at, to):
        return venue.requests().ask(
            at, link.TransferLeadership(to), link.LeadershipTransferred, ANSWER_S
        )

    wait_for(lambda: all(one is not None and one.may_lead for one in venue.statuses().values()))
    leader = venue.leader()
    others = [node.node_id for node in venue.nodes if node.node_id != leader]
    for to in (*others, leader):
        assert transfer(venue.leader(), to).leader_id == to
        wait_for(lambda: venue.leader() == to)  # noqa: B023
    with pytest.raises(RequestRefused, match="is already the leader"):
        transfer(leader, leader)
    with pytest.raises(NotTheLeader):
        transfer(others[0], None)
    assert transfer(leader, None).leader_id in others


def test_a_follower_serves_fresh_large_reads_while_the_other_is_frozen(venue, monkeypatch):
    monkeypatch.setattr("oms.admin.follower_reads.READY_S", 2.0)  # The host may be overloaded.
    requests, leader, served = venue.requests(), venue.leader(), []
    frozen, running = (node_id for node_id in requests.node_ids if node_id != leader)

    def ask(node_id, request, *rest):
        if isinstance(request, link.GetTotals):
            served.append(node_id)
        return requests.ask(node_id, request, *rest)

    session = AdminSession(SimpleNamespace(ask=ask, node_ids=requests.node_ids))
    venue.wait_equal()
    venue.kill(frozen, signal.SIGSTOP)
    try:
        for linearizable in (False, True) * 5:
            written = session.read(link.GetUsage(linearizable=True), link.Usage).applied_index
            totals = session.read(link.GetTotals(linearizable=linearizable), views.Totals)
            assert totals.applied_index >= written + linearizable
    finally:
        venue.kill(frozen, signal.SIGCONT)
    venue.wait_equal()
    assert running in served


def test_linearizable_reads_over_a_change_of_leader(venue):
    """The leader proves its term by an entry; a follower names the leader; then the next one."""
    leader, ask = venue.leader(), venue.requests().ask
    before = venue.wait_equal()[0].applied_index
    request = link.GetTotals(linearizable=True)
    totals = ask(leader, request, views.Totals, ANSWER_S)
    assert totals.applied_index > before
    for node in venue.nodes:
        if node.node_id != leader:
            with pytest.raises(NotTheLeader) as refused:
                ask(node.node_id, request, views.Totals, ANSWER_S)
            assert refused.value.leader_id == leader
            waited = link.GetTotals(min_index=totals.applied_index)
            answer = ask(node.node_id, waited, views.Totals, ANSWER_S)
            assert answer.applied_index >= totals.applied_index
    venue.kill(leader)
    after = ask(venue.leader(), request, views.Totals, ANSWER_S)
    assert after.applied_index > totals.applied_index
