"""The result is `not accepting` whenever no order can be accepted, and silence passes no check."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from oms.admin.requests import NoAnswer, RequestRefused
from oms.cli.cluster import health, probes
from oms.local.health.verdict import ENDED, Verdict, is_any_node_accepting, judge
from oms.messages.link import AnnounceGateway, Gateways, GetStatus, LostEntries, Status

FOLLOWER = Status(
    "", "follower", 1, "n1", False, 0, 0, 0, "", 0, 0, "disk", 0, 0, 0, sync_ns=1, order_gateways=1
)


def cluster(**leader):
    statuses = {name: replace(FOLLOWER, node_id=name) for name in ("n1", "n2", "n3")}
    return statuses | {"n1": replace(statuses["n1"], role="leader", accepting=True, **leader)}


def listed(*names):
    return Gateways([AnnounceGateway(1, name, "", 0) for name in names])


def probed(statuses, leaders_list, monkeypatch, **options):
    monkeypatch.setattr(probes, "PATIENCE_S", 0)
    names = ["g1", "g2", "i1"]
    lists = dict.fromkeys(statuses, listed(*names)) | {"n1": leaders_list}
    requests = SimpleNamespace(
        ask_all=lambda request, *_: statuses if request == GetStatus() else lists
    )
    report = probes.probe_links(
        requests, statuses, statuses["n1"], gateways=names, order_gateways=["g1", "g2"]
    )
    return judge(
        statuses, {}, compared_at=0, probed=report.findings, unreached=report.unreached, **options
    )


any_options = pytest.mark.parametrize(
    "options", [{}, {"is_majority_enough": True}, {"is_for_restart": True}]
)


@any_options
@pytest.mark.parametrize(
    "leader",
    [
        {"may_lead": False, "clock_skew_ns": 57_000_000},
        {"room": "reserve"},
        {"room": "low"},
        {"unreachable": ("n2", "n3")},
        {"unreachable": ("n2",), "lost_entries": (LostEntries("n3", 1, 1),)},
    ],
)
def test_a_leader_that_cannot_commit_does_not_accept(leader, options):
    statuses = cluster(**leader)
    found = judge(statuses, {}, compared_at=0, **options)
    assert found.verdict is Verdict.NOT_ACCEPTING
    assert found.reasons[0].startswith("no order can be accepted: ")
    assert not is_any_node_accepting(statuses.values())


@any_options
@pytest.mark.parametrize(("count", "names"), [(0, []), (0, ["g1"]), (0, ["i1"])])
def test_a_leader_without_order_gateways_does_not_accept(monkeypatch, count, names, options):
    found = probed(cluster(order_gateways=count), listed(*names), monkeypatch, **options)
    assert found.verdict is Verdict.NOT_ACCEPTING
    assert "`oms cluster transfer n2`" in found.remedies[0]


def test_one_gateway_of_two_is_enough_to_accept(monkeypatch):
    assert probed(cluster(), listed("g2"), monkeypatch).verdict is Verdict.DEGRADED


def test_a_node_that_does_not_list_its_gateways_is_not_healthy(monkeypatch):
    assert probed(cluster(), listed("g1", "g2", "i1"), monkeypatch).verdict is Verdict.HEALTHY
    assert probed(cluster(), None, monkeypatch).reasons == [
        "n1: did not report its gateways in time"
    ]


@pytest.mark.parametrize(
    ("stopped", "is_majority_enough", "verdict"),
    [
        (["g1"], False, Verdict.DEGRADED),
        (["g1", "f1"], False, Verdict.NOT_ACCEPTING),
        (["g1", "f1"], True, Verdict.HEALTHY),
    ],
)
def test_stopped_gateways(stopped, is_majority_enough, verdict):
    found = judge(
        cluster(),
        {},
        compared_at=0,
        ended=dict.fromkeys(stopped, ENDED),
        order_gateways=["g1", "f1"],
        is_majority_enough=is_majority_enough,
    )
    assert found.verdict is verdict


@pytest.mark.parametrize(
    ("error", "reasons"),
    [(NoAnswer, ["n1: did not report its digest in time"]), (RequestRefused, [])],
)
def test_a_digest_may_be_forgotten_but_must_not_go_unanswered(error, reasons):
    statuses = cluster(applied_index=1)
    requests = Mock(ask_all=Mock(return_value={"n1": None}), ask=Mock(side_effect=error))
    report = probes.probe_digests(requests, statuses, 0)
    assert judge(statuses, report.digests, compared_at=0, probed=report.findings).reasons == reasons


@pytest.mark.parametrize(
    "change", [{"unreachable": ("n2", "n3")}, {"may_lead": False}, {"room": "reserve"}]
)
@pytest.mark.parametrize("is_repaired", [False, True])
def test_the_result_follows_a_change_of_the_leader_during_the_probes(
    monkeypatch, change, is_repaired
):
    states = [cluster() | {"n3": None}, cluster(**change) | {"n3": None}]
    if is_repaired:
        states.reverse()
    looks = [judge(statuses, {}, compared_at=0) for statuses in states]
    monkeypatch.setattr(health, "_look_once", Mock(side_effect=looks))
    requests = Mock(ask_all=Mock(return_value={"n1": states[1]["n1"]}))
    monkeypatch.setattr(health, "gather_warnings", lambda *_: [])
    found = health.look(Mock(), requests, health.Criteria(lag_max=0))
    assert found.verdict is (Verdict.DEGRADED if is_repaired else Verdict.NOT_ACCEPTING)
