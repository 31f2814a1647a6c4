"""Describes the cluster as this gateway sees it, for the route and the channel `cluster`.

The description needs no leader, because it is made of the last status of each node. A node counts
as down once the gateway has received no status from it for DOWN_AFTER_MS.
"""

from collections.abc import Iterable
from typing import Final

from oms.gateways.api.schema import contract as c
from oms.gateways.api.schema.text import write_time
from oms.gateways.api.venue import Venue
from oms.messages.link import Status
from oms.messages.words import NS_PER_MS
from oms.runtime.release import installed_version

DOWN_AFTER_MS: Final = 2_000
_VERSION: Final = installed_version()


def cluster(venue: Venue) -> c.Cluster:
    view, silences_ns = venue.leader, venue.watch_nodes()
    directory = venue.names.directory
    names = _current_nodes(silences_ns, view.statuses.values())
    silences_ms = {
        name: silent_ns // NS_PER_MS
        for name in names
        if (silent_ns := silences_ns[name]) is not None
    }
    up = {name for name, silent_ms in silences_ms.items() if silent_ms <= DOWN_AFTER_MS}
    leader_id = view.leader_id if view.leader_id in up else None
    reachable = up - set(view.statuses[leader_id].unreachable) if leader_id else up
    members = [
        _member(view.statuses[name], silent_ms, is_up=name in up, is_reachable=name in reachable)
        for name, silent_ms in silences_ms.items()
    ]
    return c.Cluster(
        venue_id=venue.venue_id,
        leader=leader_id,
        term=view.term,
        nodes={name: str(seq) for name, seq in view.event_seqs.items()},
        trading_date=str(venue.trading_date),
        time=write_time(venue.requests.log_ns()),
        version=_VERSION,
        history=directory.history,
        restored_at=write_time(directory.restored_ns) if directory.history else None,
        members=members,
        unheard=[name for name in names if name not in silences_ms],
        changes=[
            c.LeaderChange(write_time(time_ns), name, term) for time_ns, name, term in view.changes
        ],
        gateways=venue.logged_in.gateways(),
        time_zone=venue.time_zone,
    )


def _current_nodes(known: Iterable[str], statuses: Iterable[Status]) -> list[str]:
    """Return the names of the known nodes that no other node has replaced, in their order."""
    replaced = {one.old for status in statuses for one in status.replaced}
    return sorted(set(known) - replaced)


def _member(status: Status, silent_ms: int, *, is_up: bool, is_reachable: bool) -> c.Member:
    """A reachable node is up, and the leader, if there is one, can replicate to it."""
    is_excluded = status.role == "fenced" or status.is_joining or status.room == "low"
    return c.Member(
        name=status.node_id,
        role=status.role,
        seq=str(status.event_seq),
        log_index=str(status.applied_index),
        digest=status.digest,
        room=status.room,
        silent_ms=silent_ms,
        is_up=is_up,
        is_in_quorum=is_reachable and not is_excluded,
    )
