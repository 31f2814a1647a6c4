"""The health check's findings about nodes that respond, but could not replace another. Pure."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from oms.local.health.finding import Finding
from oms.messages.link import Gateways, Status


def loss_findings(statuses: Sequence[Status]) -> Iterator[Finding]:
    """Find the nodes that have lost acknowledged entries, by their own or the leader's report."""
    fenced = {status.node_id for status in statuses if status.has_lost_entries}
    reported = {lost.node_id for status in statuses for lost in status.lost_entries}
    for name in sorted(fenced | reported):
        text = "has lost log entries that it had acknowledged, as after a rollback of its disk"
        yield Finding(
            name,
            f"{text}, and is fenced" if name in fenced else text,
            f"replace {name} with `oms cluster replace {name} NEW`, where NEW is an unused name;"
            " see docs/trouble.md, A node has lost entries",
        )


def stall_findings(
    leader: Status, before: Iterable[Status], after: Mapping[str, Status]
) -> Iterator[Finding]:
    """Find the followers that were behind `leader`, and have applied nothing since then."""
    for status in before:
        name, lag = status.node_id, leader.commit_index - status.applied_index
        if lag > 0 and after[name].applied_index == status.applied_index:
            entries = "1 entry" if lag == 1 else f"{lag:,} entries"
            yield Finding(
                name,
                f"is {entries} behind, and makes no progress",
                f"read the log of {name}, and check its disk and its network to {leader.node_id}",
            )


def link_findings(statuses: Mapping[str, Status], leader_id: str) -> Iterator[Finding]:
    """Find the broken links among these nodes. Each is attributed to one follower."""
    names = sorted(statuses, key=lambda name: (name != leader_id, name))
    for position, name in enumerate(names):
        others = [
            other
            for other in names[:position]
            if other in statuses[name].unreachable or name in statuses[other].unreachable
        ]
        if others:
            yield Finding(
                name,
                f"has no working replication link to {', '.join(others)}",
                f"check the network and the firewalls between {name} and {others[0]}",
            )


def gateway_findings(running: Collection[str], lists: Mapping[str, Gateways]) -> Iterator[Finding]:
    """Find the gateways that are not connected to every node. `lists` has each node's gateways."""
    # The last announcement under a name is that of the gateway's current process.
    connected = {
        node_id: {one.name: one.is_connected for one in found.announced}
        for node_id, found in lists.items()
    }
    for name in running:
        if missing := [node_id for node_id, known in connected.items() if not known.get(name)]:
            yield Finding(
                name,
                f"is not connected to {', '.join(missing)}",
                f"check that {name} does not hang, and that it can reach every port of"
                f" {missing[0]}",
            )
