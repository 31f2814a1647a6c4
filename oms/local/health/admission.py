"""The health check's findings about nodes that have started with an empty disk. Pure."""

from collections.abc import Iterator, Sequence
from typing import Final

from oms.local.health.finding import Finding
from oms.messages.link import Status

_PAGE: Final = "docs/reference/empty-nodes.md"
TWO_HISTORIES: Final = (
    "stop the gateways, keep every node's directory, and choose one history as described in"
    f" {_PAGE}, Two histories"
)


def history_findings(statuses: Sequence[Status]) -> Iterator[Finding]:
    """Find the nodes that have met a log which began separately from their own."""
    for status in statuses:
        if status.of_other_history:
            yield Finding(
                status.node_id,
                f"has another history than {', '.join(status.of_other_history)}, because a majority"
                " of the nodes started with empty disks",
                TWO_HISTORIES,
            )


def admission_findings(statuses: Sequence[Status], node_count: int) -> Iterator[Finding]:
    """Find the nodes that wait for their admission, and name the nodes for which they wait."""
    waiting = [status for status in statuses if status.needs_admission]
    has_log = any(status.term > one.term for status in statuses for one in waiting)
    is_majority_lost = has_log and 2 * len(waiting) >= node_count
    for status in waiting:
        name, awaited = status.node_id, ", ".join(status.awaited) or "the other nodes"
        remedy = f"start {awaited}, and check that {name} can connect; see {_PAGE}"
        if is_majority_lost:
            remedy = f"no majority of the nodes has the log; see {_PAGE}, A majority is empty"
        yield Finding(
            name, f"has a new disk, and waits for {awaited} before it votes or counts", remedy
        )
