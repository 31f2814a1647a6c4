"""Opens a venue's log for reading, either in a node's files or through the running nodes.

Called by the reporting process, and by the commands that read the log.
"""

from oms.admin.requests import NodeRequests
from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import is_of_several
from oms.local.venue import LocalVenue
from oms.venue.node.events.event_file import ARCHIVE
from oms.venue.node.recovery.snapshot_shelf import NodeFolder
from oms.venue.replication.journal_reader import JournalReader, OnProgress, no_progress
from oms.wire.transport import keys


def open_log(
    folder: NodeFolder, *, has_archive: bool = True, on_progress: OnProgress = no_progress
) -> JournalReader:
    """Open a node's log. Without the archive, it is only the part that a start reads."""
    return JournalReader(
        folder.journal,
        cluster_id=folder.cluster_id,
        node_id=folder.node_id,
        archive=folder.path / ARCHIVE if has_archive else None,
        on_progress=on_progress,
    )


def log_requests(venue: LocalVenue) -> NodeRequests:
    """Return connections to all nodes, with a key of this directory that can read the log."""
    folder = venue.folder
    if not is_of_several(folder.path):
        return NodeRequests(venue.nodes, venue.keys)
    key: str = keys.Role.ADMIN
    if not folder.may_ask:
        own = folder.venue
        key = keys.Role.GATEWAY if own.gateways else keys.node_name(own.nodes[0].node_id)
    return NodeRequests(read_cluster(folder.path).addresses, venue.keys, key)
