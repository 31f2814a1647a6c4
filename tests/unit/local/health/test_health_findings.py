"""The health check's findings about clocks, lost entries, stalls, links and disks."""

from zoneinfo import ZoneInfo

import pytest
from msgspec.structs import replace

from oms.local.health.clocks import nodes_to_accept, own_clock_remarks
from oms.local.health.disks import judge_disks
from oms.local.health.redundancy import gateway_findings, link_findings, stall_findings
from oms.local.health.verdict import Verdict, advice, advice_from_afar, index_to_compare, judge
from oms.messages.link import AnnounceGateway, Gateways, LostEntries, Status, SyncTime
from oms.runtime.release import installed_version

SECOND_NS = 1_000_000_000
DAY_NS = 86_400 * SECOND_NS
NAMES = ("n1", "n2", "n3")


def cluster(**changes):
    """Three nodes that n1 leads. Each keyword has a node's other fields, or None if it is down."""
    statuses = {}
    for name in NAMES:
        role = "leader" if name == "n1" else "follower"
        status = Status(name, role, 3, "n1", name == "n1", 100, 100, 1, "a", 0, 0, "disk", 0, 1, 1)
        fields = changes.get(name, {})
        statuses[name] = None if fields is None else replace(status, **fields)
    return statuses


def look(statuses, **options):
    return judge(statuses, {}, compared_at=0, **options)


def hint(found):
    return advice(found, running=NAMES, lost=())


STEPPED = {"refused_step_ns": DAY_NS}
CLOCK_TROUBLES = [
    (cluster(n1=STEPPED, n2=STEPPED, n3=STEPPED), 0, "if it is really 1970-01-02 00:00:00 UTC"),
    (cluster(n2=STEPPED), 0, "correct the clock on the host of n2"),
    (cluster(n3={"clock_skew_ns": -DAY_NS, "may_lead": False}), 0, "correct the clock"),
    (cluster(), DAY_NS, "if the hosts' clocks are behind, correct them"),
]


def test_a_hosts_time_is_in_the_venues_zone():
    found = look(cluster(n1=STEPPED, n2=STEPPED, n3=STEPPED), zone=ZoneInfo("Asia/Tokyo"))
    assert "if it is really 1970-01-02 09:00:00 Asia/Tokyo" in hint(found)


@pytest.mark.parametrize(("statuses", "log_ahead_ns", "remedy"), CLOCK_TROUBLES)
def test_a_clock_degrades_the_venue_but_never_blocks_a_restart(statuses, log_ahead_ns, remedy):
    found = look(statuses, log_ahead_ns=log_ahead_ns)
    assert found.verdict is Verdict.DEGRADED
    assert hint(found).startswith(remedy)
    ignored = look(statuses, log_ahead_ns=log_ahead_ns, is_for_restart=True)
    assert (ignored.verdict, ignored.remarks) == (Verdict.HEALTHY, found.reasons)


@pytest.mark.parametrize(
    ("changes", "accepting"),
    [
        ({"n1": STEPPED, "n2": STEPPED}, ["n1", "n2"]),
        ({"n1": STEPPED}, []),
        ({"n1": STEPPED, "n2": {"refused_step_ns": 2 * DAY_NS}}, []),
        ({"n1": STEPPED, "n2": {"timestamp_ns": DAY_NS}}, ["n1"]),  # n2 has accepted it already.
    ],
)
def test_only_the_time_of_a_majority_can_be_accepted(changes, accepting):
    statuses = list(cluster(**changes).values())
    assert [status.node_id for status in nodes_to_accept(statuses, 3)] == accepting


@pytest.mark.parametrize(
    ("leader_s", "remarks"),
    [
        (100.5, []),
        (99.5, []),  # The response took from 100 to 101.
        (104, ["this host's clock is 3.0 s behind the venue's"]),
        (40, ["this host's clock is 60.0 s ahead of the venue's"]),
    ],
)
def test_the_operators_own_clock_is_a_remark(leader_s, remarks):
    assert own_clock_remarks(round(leader_s * 1e9), 100 * SECOND_NS, 101 * SECOND_NS) == remarks


REPORTING = {"lost_entries": (LostEntries("n2", 100, 3),)}
FENCED = {"role": "fenced", "has_lost_entries": True, "is_joining": True, "applied_index": 7}


@pytest.mark.parametrize(
    "changes",
    [{"n1": REPORTING}, {"n2": FENCED}, {"n1": REPORTING, "n2": None}],
    ids=["reported by the leader", "after a change of leader", "stopped"],
)
def test_a_node_that_has_lost_entries_is_to_be_replaced(changes):
    found = look(cluster(**changes))
    assert (found.verdict, found.to_replace) == (Verdict.DEGRADED, ["n2"])
    assert "oms cluster replace n2 NEW" in hint(found)
    assert advice_from_afar(found) == hint(found)
    assert index_to_compare(cluster(**changes)) == 100


@pytest.mark.parametrize(("later_index", "stalled"), [(98, ["n2"]), (99, [])])
def test_a_follower_must_make_progress_however_small_its_lag(later_index, stalled):
    before, after = cluster(n2={"applied_index": 98}), cluster(n2={"applied_index": later_index})
    findings = list(stall_findings(before["n1"], before.values(), after))
    assert [finding.subject for finding in findings] == stalled
    assert (look(before, probed=findings).verdict is Verdict.DEGRADED) == bool(stalled)


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"n1": {"unreachable": ("n2",)}}, "n2: has no working replication link to n1"),
        ({"n2": {"unreachable": ("n3",)}}, "n3: has no working replication link to n2"),
    ],
)
def test_a_broken_link_is_held_against_one_follower(changes, reason):
    assert list(map(str, link_findings(cluster(**changes), "n1"))) == [reason]


def test_a_gateway_must_be_connected_to_every_node():
    whole = AnnounceGateway(1, "g1", "", 10)
    partial = replace(whole, gateway_id=2, is_connected=False)
    lists = {"n1": Gateways([whole]), "n2": Gateways([whole, partial]), "n3": Gateways([])}
    assert list(map(str, gateway_findings(["g1", "g2"], lists))) == [
        "g1: is not connected to n2, n3",
        "g2: is not connected to n1, n2, n3",
    ]


def rounds(*times_ms):
    return [
        {
            name: None if time_ms is None else SyncTime(time_ms * 1_000_000, 300)
            for name, time_ms in zip(NAMES, one, strict=False)
        }
        for one in times_ms
    ]


@pytest.mark.parametrize(
    ("times_ms", "degrading", "remarked"),
    [
        ([(1, 1, 2)], [], []),
        ([(40, 1, 1)] * 3, ["n1"], []),
        ([(1, 40, 1)] * 3, [], ["n2"]),
        ([(1, 150, 1)] * 3, ["n2"], []),
        ([(1, None, 1)] * 3, ["n2"], []),
        ([(60, 60, 60)] * 3, [], ["n1", "n2", "n3"]),
        ([(900, 1, 1), (None, 1, 1), (2, 1, 1)], [], []),
        ([(400,)] * 3, [], ["n1"]),  # A single node holds no elections.
    ],
)
def test_a_disk_is_named_if_it_is_slow_in_every_round(times_ms, degrading, remarked):
    report = judge_disks(rounds(*times_ms), "n1", len(times_ms[0]))
    assert [finding.subject for finding in report.findings] == degrading
    assert [remark.partition(":")[0] for remark in report.remarks] == remarked


def test_a_refused_step_is_resolved_before_a_replacement_stops_all_nodes():
    found = look(cluster(n1=STEPPED, n2=FENCED | STEPPED, n3=STEPPED))
    assert "oms cluster accept-time" in hint(found)


def test_a_slow_disk_does_not_block_the_restart_that_raises_the_election_timeout():
    findings = judge_disks(rounds((200, 200, 200)), "n1", 3).findings
    assert look(cluster(), slow_disks=findings).verdict is Verdict.DEGRADED
    assert look(cluster(), slow_disks=findings, is_for_restart=True).verdict is Verdict.HEALTHY


def test_damaged_events_degrade_the_venue_but_allow_the_restart_that_repairs_them():
    damaged = cluster(n2={"damaged_event_seq": 1_281})
    found = look(damaged)
    assert found.verdict is Verdict.DEGRADED
    assert found.reasons == ["n2: its event log is damaged at event 1,281"]
    assert hint(found).startswith("check the disk of n2")
    assert look(damaged, is_for_restart=True).verdict is Verdict.HEALTHY


@pytest.mark.parametrize(
    ("release", "expected"), [("0.39.0", Verdict.HEALTHY), (installed_version(), Verdict.DEGRADED)]
)
def test_a_restart_does_not_wait_for_the_archive_of_another_releases_node(release, expected):
    statuses = cluster(n2={"is_fetching_archive": True, "release": release})
    assert look(statuses, is_for_restart=True).verdict is expected
    assert look(statuses).verdict is Verdict.DEGRADED
