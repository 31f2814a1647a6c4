"""Reads the state of a stopped node, on which the decision about a resize depends.

The caller holds the node's lock. No file is changed.
"""

import hashlib
import os

from oms.config import NodeSettings, SettingsError
from oms.local.resize.plan import Report, Resize, rejected
from oms.venue.node.events.archive_fetch import MARKER
from oms.venue.node.recovery import skip_orders
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication import members, vote_file
from oms.venue.replication.errors import JournalDamagedError
from oms.venue.replication.journal_reader import JournalReader
from oms.venue.replication.raft_session import members_hash
from oms.venue.replication.segment_maker import segment_numbers, segment_path
from oms.venue.replication.snapshot_receiver import intended


def report_of(resize: Resize, node: NodeFolder, settings: NodeSettings) -> Report:
    """Raises: CommandRejected if the node's member list is not the one that is being resized."""
    name, skips = node.node_id, node.path / skip_orders.FILE_NAME
    try:
        vote = vote_file.read_vote(node.journal / "vote", node.cluster_id)
        changes = members.read_changes(node.journal / members.FILE)
        log = JournalReader(node.journal, cluster_id=node.cluster_id, node_id=name)
        if log.damage is not None:
            raise log.damage
        _sync_journal(node)
    except (JournalDamagedError, OSError, SettingsError) as error:
        why = error.why if isinstance(error, SettingsError) else error
        return Report(resize.resize_id, name, f"the journal of {name} cannot be used: {why}")
    known = frozenset(one.node_id for one in settings.nodes)
    with log:
        for change in changes:
            entries = log.entries(change.log_index, change.log_index)
            is_held = any(entry.term == change.term for entry in entries)
            if change.before == members_hash(known) and (change.is_done or is_held):
                known = change.follow(known)
    if known != frozenset(resize.old):
        raise rejected(
            f"{name} has the member list {', '.join(sorted(known))}, but the resize begins with"
            f" {', '.join(resize.old)}",
            "cancel the resize, start the venue, and finish the last replacement or resize",
        )
    return Report(
        resize_id=resize.resize_id,
        node_id=name,
        obstacle=_obstacle(
            node, is_fenced=vote.is_fenced, is_joining=vote.is_joining or vote.needs_admission
        ),
        term=vote.term,
        last_term=log.last_term,
        last_index=log.last_index,
        skips_sha256=hashlib.sha256(skips.read_bytes() if skips.exists() else b"").hexdigest(),
    )


def _obstacle(node: NodeFolder, *, is_fenced: bool, is_joining: bool) -> str:
    if is_fenced:
        return f"{node.node_id} has lost entries that it had acknowledged"
    if is_joining or intended(node.journal, node.cluster_id) is not None:
        return f"{node.node_id} has not yet caught up with the other nodes"
    if (node.path / MARKER).exists():
        return f"{node.node_id} has not yet fetched the archived days from the other nodes"
    return ""


def _sync_journal(node: NodeFolder) -> None:
    """A killed node can leave entries in the page cache, and the report must not rely on those."""
    for number in segment_numbers(node.journal):
        with segment_path(node.journal, number).open("rb") as segment:
            os.fsync(segment.fileno())
