"""The node's periodic work on snapshots: completing one, and starting or rejecting the next."""

from oms.messages.link import CreateSnapshot
from oms.venue.node.parts import NodeParts
from oms.venue.replication.port import ROOM_AMPLE, LogStatus


def take_snapshots(parts: NodeParts, status: LogStatus, *, has_genesis: bool) -> None:
    made = parts.snapshots.finish()
    if made is not None:
        parts.requests.answer_snapshot(made)
    parts.days.archive_log(parts.log)
    if status.room != ROOM_AMPLE:
        parts.requests.refuse_snapshots(
            "the disk is full, and the remaining space is reserved for the log"
        )
        return
    if parts.snapshots.is_day_end_waiting and not parts.snapshots.is_writing:
        parts.snapshots.start()
    if parts.requests.is_snapshot_wanted and parts.event_log.missing:
        parts.requests.refuse_snapshots("the node is still fetching its event log; try again later")
    if parts.requests.is_snapshot_wanted and not has_genesis:
        parts.requests.refuse_snapshots(
            "the node has not applied the genesis entries yet; try again later"
        )
    is_wanted = parts.requests.is_snapshot_wanted and not parts.snapshots.is_writing
    is_leading, base_index = status.role == "leader", status.base_index
    if is_wanted or parts.snapshots.is_due(is_leading=is_leading, base_index=base_index):
        began_ns = parts.clock.monotonic_ns()
        parts.requests.snapshot_started()
        parts.snapshots.start()
        if is_wanted:
            parts.requests.slow.finished(CreateSnapshot.__name__, began_ns)
