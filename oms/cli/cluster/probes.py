"""The parts of the health check that watch the nodes for a moment: progress, links and disks."""

import time
from collections.abc import Collection, Mapping
from typing import Final

from oms.admin.requests import NodeRequests
from oms.local.health_disks import DiskReport, Round, judge_disks
from oms.local.health_finding import Finding
from oms.local.health_redundancy import gateway_findings, link_findings, stall_findings
from oms.messages import link

ANSWER_S: Final = 1.0
PATIENCE_S: Final = 2.5  # A process that has just started connects within this time.
POLL_S: Final = 0.05
SYNC_ROUNDS_MAX: Final = 3


def probe_redundancy(
    requests: NodeRequests,
    statuses: Mapping[str, link.Status],
    leader: link.Status,
    gateways: Collection[str],
) -> list[Finding]:
    """Return the stalls and broken links of these nodes that last for PATIENCE_S."""
    deadline, latest = time.monotonic() + PATIENCE_S, dict(statuses)
    while True:
        findings = [
            *stall_findings(leader, statuses.values(), latest),
            *link_findings(latest, leader.node_id),
        ]
        if gateways:
            lists = requests.ask_all(link.GetGateways(), link.Gateways, ANSWER_S, list(statuses))
            known = {name: found for name, found in lists.items() if found is not None}
            findings += gateway_findings(gateways, known, leader.node_id)
        if not findings or time.monotonic() >= deadline:
            return findings
        time.sleep(POLL_S)
        answers = requests.ask_all(link.GetStatus(), link.Status, ANSWER_S, list(statuses))
        latest |= {name: status for name, status in answers.items() if status is not None}


def probe_disks(
    requests: NodeRequests, statuses: Mapping[str, link.Status], leader_id: str, node_count: int
) -> DiskReport:
    """Measure a sync on those of these nodes whose release supports it."""
    names = [
        name
        for name, status in statuses.items()
        if status.sync_ns is not None and status.room == "ample"
    ]
    rounds: list[Round] = []
    while True:
        rounds.append(requests.ask_all(link.MeasureSync(), link.SyncTime, ANSWER_S, names))
        report = judge_disks(rounds, leader_id, node_count)
        if not (report.findings or report.remarks) or len(rounds) == SYNC_ROUNDS_MAX:
            return report
        time.sleep(POLL_S)
