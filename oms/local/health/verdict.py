"""Judges a cluster's health by its nodes' status; no sockets. Digests are of one log index."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from datetime import UTC, tzinfo
from enum import IntEnum
from typing import Final

import msgspec

from oms.admin.trading_day import second_text
from oms.datadir.last_words import Ending
from oms.datadir.processes import COMPANIONS, HISTORY, TIMETABLE
from oms.local.health.admission import TWO_HISTORIES, admission_findings, history_findings
from oms.local.health.clocks import clock_findings, log_findings
from oms.local.health.cpu import cpu_findings
from oms.local.health.disks import damage_findings
from oms.local.health.finding import Finding
from oms.local.health.orders import NO_GATEWAY, leader_obstacles
from oms.local.health.redundancy import loss_findings
from oms.messages.link import Status
from oms.runtime.release import installed_version

FENCED: Final = "fenced"
ROOM_LOW: Final = "low"
ROOM_RESERVE: Final = "reserve"
LAG_MAX: Final = 1_000  # entries behind the leader; more is a complaint
ENDED: Final = "is not running"
SILENT: Final = "does not accept connections"
MARKET: Final = "the market"
_KEEP_EVIDENCE: Final = "keep every node's directory as evidence of this bug, then replace the node"
NOBODY: Final[Mapping[str, str]] = {}
NOBODY_SAYS: Final[Mapping[str, Ending]] = {}


class Verdict(IntEnum):
    """A cluster's worst trouble; the values are exit codes (docs/monitoring.md)."""

    HEALTHY = 0
    DIFFERENT = 1  # two nodes have different states: keep every folder
    NOT_ACCEPTING = 3  # no order can be accepted now
    DEGRADED = 4  # orders are accepted, and something is missing


class NodeHealth(msgspec.Struct, frozen=True):
    """One node as a line of `oms cluster status`; `status` is None when it does not answer."""

    node_id: str
    status: Status | None
    lag: int | None  # entries behind the leader's commit index, None when that is not known
    digest: str  # equal, different, unknown
    complaint: str = ""


class Health(msgspec.Struct, frozen=True):
    """The judgement, as an operator gets it."""

    verdict: Verdict
    reasons: list[str]
    leader_id: str | None
    compared_at: int  # log index of the compared digests; 0: none were
    nodes: list[NodeHealth]
    ended: list[str] = []  # gateways and other processes that do not run
    remarks: list[str] = []  # worth knowing, although orders are accepted
    market: str = ""  # the trading day, phases, the next change
    bad_certificates: list[str] = []  # gateways whose TLS certificate is invalid or unreadable
    remedies: list[str] = []  # For the findings that have one, the most urgent first.
    to_replace: list[str] = []  # The nodes that have lost acknowledged entries.


class ServedCertificate(msgspec.Struct, frozen=True):
    """The TLS certificate that a gateway presents to new clients; times are seconds since 1970."""

    valid_from_s: float
    valid_until_s: float
    has_reload_failed: bool  # the gateway cannot load its files, and serves what it loaded before


def certificate_complaint(served: ServedCertificate, *, now_s: float, zone: tzinfo = UTC) -> str:
    """What is wrong with a gateway's certificate; empty if nothing is."""
    complaints = []
    if now_s > served.valid_until_s:
        end = second_text(served.valid_until_s, zone)
        complaints.append(f"its TLS certificate expired at {end}")
    elif now_s < served.valid_from_s:
        start = second_text(served.valid_from_s, zone)
        complaints.append(f"its TLS certificate is not valid before {start}")
    if served.has_reload_failed:
        complaints.append("it cannot load its TLS certificate files, and would not start again")
    return "; ".join(complaints)


def comparable(statuses: Mapping[str, Status | None]) -> dict[str, Status]:
    """The nodes that can be asked for a digest."""
    return {
        name: one
        for name, one in statuses.items()
        if one and not (one.has_lost_entries or one.needs_admission)
    }


def index_to_compare(statuses: Mapping[str, Status | None]) -> int:
    """The highest log index that every answering node has applied; 0 when fewer than two answer."""
    indexes = [status.applied_index for status in comparable(statuses).values()]
    return min(indexes) if len(indexes) > 1 else 0


def judge(
    statuses: Mapping[str, Status | None],
    digests: Mapping[str, str],
    *,
    compared_at: int,
    lag_max: int = LAG_MAX,
    is_majority_enough: bool = False,
    ended: Mapping[str, str] = NOBODY,
    endings: Mapping[str, Ending] = NOBODY_SAYS,
    certificates: Mapping[str, str] = NOBODY,
    probed: Sequence[Finding] = (),
    slow_disks: Sequence[Finding] = (),
    order_gateways: Collection[str] = (),
    unreached: Sequence[Finding] = (),
    log_ahead_ns: int = 0,
    is_for_restart: bool = False,
    zone: tzinfo = UTC,
) -> Health:
    """`digests`: at log index `compared_at`, of the nodes that had them. `ended`: gateways and
    other processes that do not run, with what this machine sees of each. `endings`: why.
    `certificates`: complaints about TLS certificates, by gateway. `probed`: the findings that a
    single status cannot show. With `is_for_restart`, clocks, disks and CPU are only remarks.
    `order_gateways`: all of the venue's. `unreached`: the finding that none reaches the leader.
    """
    if is_for_restart:
        statuses = {name: item and _without_old_fetch(item) for name, item in statuses.items()}
    answering = {node_id: item for node_id, item in statuses.items() if item is not None}
    leader = leader_of(answering.values())
    right = _right_digest(digests, None if leader is None else leader.node_id)
    responses = list(answering.values())
    losses = [one for one in loss_findings(responses) if one.subject in statuses]
    tolerable = [
        *clock_findings(responses, len(statuses), zone),
        *log_findings(log_ahead_ns),
        *slow_disks,
        *damage_findings(responses),
        *cpu_findings(leader),
    ]
    emptied = [*history_findings(responses), *admission_findings(responses, len(statuses))]
    findings = [*emptied, *losses, *probed, *([] if is_for_restart else tolerable)]
    # A refused step comes first, because the remedy for a loss can stop all nodes.
    stepped = {status.node_id for status in responses if status.refused_step_ns}
    urgent = [one for one in findings if one in tolerable and one.subject in stepped]
    nodes = [
        _with_findings(
            _judge_node(node_id, statuses[node_id], leader, digests.get(node_id), right, lag_max),
            findings,
        )
        for node_id in statuses
    ]
    complaints = [f"{node.node_id}: {node.complaint}" for node in nodes if node.complaint]
    complaints += [f"{name}: {seen}" for name, seen in ended.items()]
    for at, complaint in enumerate(complaints):
        ending = endings.get(complaint.partition(":")[0])
        if ending is not None:
            complaints[at] = f"{complaint}: {ending.why}"
    complaints += [f"{name}: {complaint}" for name, complaint in certificates.items()]
    complaints += [str(finding) for finding in findings if finding.subject not in statuses]
    well = sum(1 for node in nodes if not node.complaint)
    is_tolerated = is_majority_enough and well >= len(nodes) // 2 + 1
    obstacles = [] if leader is None else [*leader_obstacles(leader, statuses.values()), *unreached]
    are_gateways_down = bool(order_gateways) and all(name in ended for name in order_gateways)
    # A script may wait for a majority of the nodes before it starts the gateways.
    if leader is not None and are_gateways_down and not is_tolerated:
        obstacles.append(NO_GATEWAY)
    if any(map(_has_other_state, nodes)):
        verdict = Verdict.DIFFERENT
    elif leader is None or obstacles:
        verdict = Verdict.NOT_ACCEPTING
    elif complaints and not is_tolerated:
        verdict = Verdict.DEGRADED
    else:
        verdict = Verdict.HEALTHY
    causes = ["no leader accepts orders"] if leader is None else [str(one) for one in obstacles]
    leader_id = None if leader is None else leader.node_id
    return Health(
        verdict,
        [*causes, *complaints],
        leader_id,
        compared_at,
        nodes,
        list(ended),
        remarks=[str(finding) for finding in tolerable] if is_for_restart else [],
        bad_certificates=list(certificates),
        remedies=list(
            dict.fromkeys(finding.remedy for finding in [*obstacles, *urgent, *findings])
        ),
        to_replace=[finding.subject for finding in losses],
    )


def unexamined(statuses: Mapping[str, Status | None], findings: Sequence[Finding]) -> Health:
    """Return the health of a cluster whose findings prevent every further check."""
    leader = leader_of(statuses.values())
    silent = [name for name, status in statuses.items() if status is None]
    return Health(
        Verdict.NOT_ACCEPTING if leader is None else Verdict.DEGRADED,
        [*map(str, findings), *(f"{name}: does not respond" for name in silent)],
        None if leader is None else leader.node_id,
        0,
        [NodeHealth(node_id, status, None, "unknown") for node_id, status in statuses.items()],
        remedies=list(dict.fromkeys(finding.remedy for finding in findings)),
    )


def advice(
    found: Health,
    *,
    running: Collection[str],
    lost: Collection[str],
    endings: Mapping[str, Ending] = NOBODY_SAYS,
) -> str:
    """What to do first; empty for a healthy cluster. `running`: nodes with a process. `lost`: nodes
    whose folder is gone. `endings`: why others do not run, by their logs.
    """
    silent = [node.node_id for node in found.nodes if node.status is None]
    answering = [node.status for node in found.nodes if node.status is not None]
    full = [status.node_id for status in answering if status.room in {ROOM_LOW, ROOM_RESERVE}]
    if found.verdict is Verdict.HEALTHY:
        return ""
    if found.verdict is Verdict.DIFFERENT:
        return TWO_HISTORIES if TWO_HISTORIES in found.remedies else _KEEP_EVIDENCE
    silent = [name for name in silent if name not in found.to_replace]
    hanging = [name for name in silent if name in running]
    for name in [*silent, *found.ended]:
        if name in endings and endings[name].do:
            return f"{name}: {endings[name].do}"
    if found.ended or set(silent) - set(hanging) - set(lost):
        return "start the stopped processes with `oms up`"
    if hanging:
        return f"if this persists, run `oms down --now {hanging[0]}`, then `oms up`"
    if silent:
        return (
            f"the directory of {silent[0]} is missing; run `oms down`, then `oms cluster replace`"
        )
    if full:
        return f"free space on the disk of {full[0]}, for example by moving archived days"
    if found.remedies:
        return found.remedies[0]
    if found.bad_certificates:
        return (
            f"install a valid certificate and key that {found.bad_certificates[0]} can read; it"
            " loads them without a restart, or logs `certificate_kept` with the reason;"
            " `oms cluster certificates` renews an issued certificate"
        )
    if found.reasons[-1].startswith(MARKET):
        return (
            "read the cause in `logs/timetable.log`, and apply the change with `oms admin phase`"
            " or `oms admin day`"
        )
    return "wait with `oms cluster health --exit-when-healthy`"


def advice_from_afar(found: Health, causes: Sequence[Finding] = ()) -> str:
    """The same on another machine, where a silent node may have ended or be out of reach.

    `causes` explain the silence of some processes.
    """
    if TWO_HISTORIES in found.remedies:
        return TWO_HISTORIES
    if found.leader_id is None:  # A gateway does not open its port without a leader.
        found = msgspec.structs.replace(found, ended=[])
    silent = [name for name in silent_processes(found) if name not in found.to_replace]
    if silent and found.verdict is not Verdict.HEALTHY:
        unit = f"quorate-{'gateway' if silent[0] in found.ended else 'node'}@{silent[0]}"
        remedies = {cause.subject: cause.remedy for cause in causes}
        return remedies.get(silent[0]) or (
            f"check that the host of {silent[0]} is up and reachable, and that `{unit}` is running"
            " there"
        )
    if TIMETABLE in found.ended:
        return "run `oms admin timetable resume` on the host where the trading schedule was set"
    if found.ended and found.verdict is Verdict.DEGRADED:
        name = found.ended[0]
        removal = f"to do without `{name}`, delete {name}.toml from the operator's directory"
        start = "start `quorate-history` on this host with `oms install-systemd --now`"
        return f"{start}; {removal}" if name == HISTORY else removal
    return advice(msgspec.structs.replace(found, ended=[]), running=(), lost=())


def silent_processes(found: Health) -> list[str]:
    """Return the nodes that do not respond, and then the gateways."""
    nodes = [node.node_id for node in found.nodes if node.status is None]
    return nodes + [name for name in found.ended if name not in COMPANIONS]


def with_causes(found: Health, causes: Sequence[Finding]) -> Health:
    """Append the cause of each silence to the reason that reports it."""
    suffixes = {cause.subject: f": {cause.text}" for cause in causes}
    reasons = [reason + suffixes.get(reason.partition(":")[0], "") for reason in found.reasons]
    return msgspec.structs.replace(found, reasons=reasons)


def with_warnings(found: Health, warnings: Iterable[Finding]) -> Health:
    """Add findings that are printed with their remedies, and never change the verdict."""
    lines = [f"warning: {one}; {one.remedy}" for one in warnings]
    return msgspec.structs.replace(found, remarks=found.remarks + lines)


def leader_of(statuses: Iterable[Status | None]) -> Status | None:
    """The node that accepts commands; of several the one with the highest term."""
    accepting = [status for status in statuses if status is not None and status.accepting]
    return max(accepting, key=lambda status: status.term, default=None)


def is_any_node_accepting(statuses: Collection[Status | None]) -> bool:
    """Whether a leader can commit orders. `statuses` has an item for every node."""
    leader = leader_of(statuses)
    return leader is not None and not any(leader_obstacles(leader, statuses))


def _without_old_fetch(status: Status) -> Status:
    """Hide a fetch of archived days by a node that does not run the installed release.

    The node may be unable to start the installed fetching program, so that a restart would wait for
    it forever. The fetch resumes after the node's restart.
    """
    if status.is_fetching_archive and status.release not in {"", installed_version()}:
        return msgspec.structs.replace(status, is_fetching_archive=False)
    return status


def _has_other_state(node: NodeHealth) -> bool:
    status = node.status
    if status is None:
        return False
    is_fenced = status.role == FENCED and not status.has_lost_entries
    return node.digest == "different" or is_fenced or bool(status.of_other_history)


def _right_digest(digests: Mapping[str, str], leader_id: str | None) -> str | None:
    """The digest of most nodes; of a draw the leader's."""
    said = list(digests.values())
    if len(said) <= 1:
        return None
    return max(
        sorted(set(said)),
        key=lambda digest: (said.count(digest), digests.get(leader_id or "") == digest),
    )


def _judge_node(
    node_id: str,
    status: Status | None,
    leader: Status | None,
    digest: str | None,
    right: str | None,
    lag_max: int,
) -> NodeHealth:
    if status is None:
        return NodeHealth(node_id, None, None, "unknown", "does not respond")
    if digest is None or right is None:
        agreement = "unknown"
    else:
        agreement = "equal" if digest == right else "different"
    lag = None if leader is None else max(0, leader.commit_index - status.applied_index)
    if status.has_lost_entries:
        return NodeHealth(node_id, status, lag, agreement)  # It has a finding of its own.
    complaints = list(_own_complaints(status))
    if status.role == FENCED:
        complaints.insert(0, "fenced itself, because its state differs from the majority's")
    elif agreement == "different":
        complaints.insert(0, f"has digest {digest}, but the other nodes have {right}")
    elif leader is not None and status.leader_id not in {leader.node_id, node_id}:
        complaints.insert(0, f"follows {status.leader_id or 'no node'} instead of the leader")
    elif lag is not None and lag > lag_max:
        complaints.insert(0, f"{lag:,} entries behind")
    return NodeHealth(node_id, status, lag, agreement, "; ".join(complaints))


def _with_findings(node: NodeHealth, findings: Iterable[Finding]) -> NodeHealth:
    texts = [finding.text for finding in findings if finding.subject == node.node_id]
    return msgspec.structs.replace(
        node, complaint="; ".join(filter(None, [node.complaint, *texts]))
    )


def _own_complaints(status: Status) -> Iterator[str]:
    if status.is_joining and not status.needs_admission:
        yield "is joining, and cannot vote until it has caught up"
    if status.room == ROOM_LOW:
        yield "its disk is full, so it has left the quorum"
    elif status.room == ROOM_RESERVE:
        yield "no majority has free disk space, so new orders are rejected and cancels are accepted"
    if status.outputs_missing:
        yield f"is still fetching {status.outputs_missing:,} events from the other nodes"
    if status.is_fetching_archive:
        yield "is still fetching archived days from the other nodes"
