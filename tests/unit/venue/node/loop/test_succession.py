"""A leader that no order gateway reaches hands over, and leadership then comes to rest."""

import pytest

from oms.bounds import STATUS_PERIOD_NS
from oms.messages import link
from tests.support.node_parts import GATEWAY


@pytest.fixture
def handovers(leading, monkeypatch):
    """The targets of the node's handovers. The node remains the leader, as if it were reelected."""
    targets = []
    monkeypatch.setattr(leading.log, "transfer", lambda to: targets.append(to) or "")
    return targets


def gateway(**fields):
    return link.AnnounceGateway(GATEWAY, "g1", "", 0, **fields)


def run(bench, seconds, *, pushes=False, announces=None, sync_ns=0, **follower):
    follower = {"leader_id": "n1", "order_gateways": 1, "sync_ns": 1_000} | follower
    for _ in range(round(seconds * 10)):
        bench.clock.elapsed_ns += STATUS_PERIOD_NS
        if pushes:
            bench.push()
        if announces:
            bench.one.requests.gateways.add(announces, bench.clock.elapsed_ns)
        if sync_ns:
            bench.one.syncs.note(sync_ns)
        bench.peer_says("n2", 0, 0, **follower)
        bench.turn(2)


@pytest.mark.parametrize(
    "trouble",
    [
        pytest.param({}, id="cut"),
        pytest.param({"announces": gateway()}, id="pushes lost"),
        pytest.param({"pushes": True, "announces": gateway(is_connected=False)}, id="events lost"),
        pytest.param({"pushes": True, "announces": gateway(takes_orders=False)}, id="market data"),
    ],
)
def test_an_unreached_leader_hands_over_once_in_a_pause(leading, handovers, trouble):
    run(leading, 6, **trouble)
    assert handovers == ["n2"]
    run(leading, 25, **trouble)
    assert handovers == ["n2"]


@pytest.mark.parametrize(
    "state",
    [
        {"pushes": True, "announces": gateway(), "order_gateways": 5},
        {"pushes": True},
        {"order_gateways": 0},
        {"may_lead": False},
        {"room": "low"},
        {"leader_id": None},
    ],
)
def test_a_leader_stays_unless_a_handover_would_restore_trading(leading, handovers, state):
    run(leading, 10, **state)
    assert handovers == []


def test_the_restart_of_the_only_gateway_moves_nothing(leading, handovers):
    run(leading, 4)  # The follower still counts the old process,
    run(leading, 5, order_gateways=0)
    run(leading, 1.5)  # and the new process reaches the follower first.
    run(leading, 5, pushes=True, announces=gateway())
    assert handovers == []


@pytest.mark.usefixtures("handovers")
def test_a_node_that_received_no_pushes_does_not_invite_leadership_back(leading):
    run(leading, 6, announces=gateway())
    leading.log.role = "follower"
    run(leading, 40, announces=gateway())
    assert leading.statuses()[-1].order_gateways == 0
    run(leading, 1, announces=gateway(is_connected=False))
    run(leading, 1, announces=gateway())
    assert leading.statuses()[-1].order_gateways == 1


@pytest.mark.parametrize(("count", "expected"), [(0, []), (1, ["n2"])])
def test_a_faster_disk_is_no_reason_to_leave_the_gateways(leading, handovers, count, expected):
    run(leading, 5, pushes=True, announces=gateway(), sync_ns=10**8, order_gateways=count)
    assert handovers == expected


def test_a_gateway_counts_again_once_its_pushes_arrive(leading, handovers):
    run(leading, 6, announces=gateway())
    run(leading, 5, pushes=True, announces=gateway(), sync_ns=10**8, order_gateways=0)
    assert handovers == ["n2"]  # The slow disk has not caused a second one.
    leading.log.role = "follower"
    run(leading, 1, announces=gateway())
    assert leading.statuses()[-1].order_gateways == 1
