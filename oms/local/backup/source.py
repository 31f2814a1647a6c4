"""Chooses the node that a backup is made from, and waits until that node is current."""

import sys
import time
from collections.abc import Mapping, Sequence
from typing import Final

from oms.admin.requests import NodeRequests
from oms.config import SettingsError
from oms.datadir.folder import is_of_several, venue_of_several
from oms.errors import VenueUnavailable
from oms.local.backup.kept import READ
from oms.local.backup.missing import missing_in
from oms.local.venue import LocalVenue
from oms.local.venue_state import STATUS_TIMEOUT_S
from oms.messages.link import GetStatus, Status
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal_reader import JournalReader
from oms.wire.transport import keys

PATIENCE_S: Final = 10.0  # For an election, or for a node that is catching up.
PREFERENCE_S: Final = 2.0  # A node with a worse rank is accepted after this time.
_POLL_S: Final = 0.05

Rank = tuple[int, ...]  # The lowest is the best.


def rank_of(node: NodeFolder, usual: str | None = None) -> Rank:
    """Prefer the most complete history, and then the node whose files the backup can reuse."""
    try:
        counts = missing_in(node.path).counts
    except OSError:  # If the node is copied nevertheless, the backup reports the cause.
        counts = sys.maxsize, sys.maxsize
    return *counts, node.node_id != usual


def current_status(venue: LocalVenue, candidates: Mapping[str, Rank]) -> Status:
    """The status of a candidate that has applied all that a leader had committed before.

    A node that has restarted and found no leader has applied its log only up to a snapshot, and
    cannot know that. A follower is preferred, to spare the leader's disk. Raises: SettingsError.
    """
    running = [name for name in candidates if name in venue.asked()]
    if not running:
        names = ", ".join(candidates)
        raise _no_source(f"no node is running ({names})" if names else "this host has no node")
    # On one host of several, only that node's own key is present.
    asks_as = keys.Role.ADMIN if venue.folder.may_ask else keys.node_name(running[0])
    path = venue.folder.path
    nodes = venue_of_several(path).nodes if is_of_several(path) else venue.nodes
    deadline = time.monotonic() + PATIENCE_S
    best, patient_until = min(candidates[name] for name in running), time.monotonic() + PREFERENCE_S
    committed: int | None = None
    with NodeRequests(nodes, venue.keys, asks_as) as requests:
        while time.monotonic() < deadline:
            found = [one for one in _statuses(requests, running) if one.leader_id is not None]
            if committed is None and found:
                committed = _committed(requests, max(found, key=lambda one: one.term))
            current = [one for one in found if committed and one.applied_index >= committed]
            chosen = min(
                (one for one in current if not one.outputs_missing),
                key=lambda one: (
                    candidates[one.node_id],
                    one.accepting,
                    one.is_joining,
                    one.node_id,
                ),
                default=None,
            )
            if chosen and (candidates[chosen.node_id] == best or time.monotonic() > patient_until):
                return chosen
            time.sleep(_POLL_S)
    if committed is None:
        raise _no_source(f"no leader confirms that {', '.join(running)} is up to date")
    raise _no_source(f"{', '.join(running)} has not caught up with log index {committed:,}")


def _statuses(requests: NodeRequests, names: list[str]) -> list[Status]:
    answers = requests.ask_all(GetStatus(), Status, STATUS_TIMEOUT_S, names)
    return [one for one in answers.values() if one is not None]


def _committed(requests: NodeRequests, status: Status) -> int | None:
    """The commit index of that node's leader, or None if the leader does not confirm it."""
    if status.leader_id not in requests.node_ids:
        # The leader has replaced a node, and this host's files do not list it. The follower has
        # its commit index from that leader.
        return status.commit_index
    leaders = _statuses(requests, [status.leader_id])
    return next((one.commit_index for one in leaders if one.accepting), None)


def most_advanced(nodes: Sequence[NodeFolder]) -> tuple[NodeFolder, int]:
    """The stopped node whose log Raft would prefer, and that log's last term.

    A node with a damaged journal is chosen only if there is no other. Raises: SettingsError.
    """
    if not nodes:
        raise _no_source("this host has no node")
    ranked = []
    for node in nodes:
        try:
            with JournalReader(
                node.journal, cluster_id=node.cluster_id, node_id=node.node_id
            ) as log:
                ranked.append(((log.damage is None, log.last_term, log.last_index), node))
        except SettingsError:
            if node is nodes[-1] and not ranked:
                raise
    ranked.sort(key=lambda one: rank_of(one[1]))  # Of equal logs, the first is chosen.
    (_, term, _), best = max(ranked, key=lambda one: one[0])
    return best, term


def _no_source(why: str) -> SettingsError:
    return VenueUnavailable(
        what="no backup was made",
        why=why,
        do="start the venue with `oms up` and check `oms cluster health`, or select another node"
        " with --node; if the other nodes' disks are lost, stop this node and use --offline"
        " --partial",
        read=READ,
    )
