"""Recognizes a leader whose log does not continue the log that a gateway has read.

`events.py` passes in every node status. A majority of nodes that have lost their data begins a
second history, which is an unrelated log under the same cluster ID (docs/reference/empty-nodes.md,
Two histories). A status counts as evidence only if Raft rules it out within one history, however
late the status arrives. This module does no I/O.
"""

from oms.messages.link import Status


class HistoryWatch:
    """Compares each leader's status with earlier statuses, to detect an unrelated Raft log."""

    def __init__(self) -> None:
        # This is the latest status from the leader of the highest term.
        self._leader: Status | None = None
        # This has each node's latest status from the highest term in which that node knew a leader.
        self._led: dict[str, Status] = {}

    def contradiction(self, status: Status) -> str:
        """Record a node's status, and return why it cannot belong to the log read so far, or ""."""
        name, term = status.node_id, status.term
        led = self._led.get(name, status)
        if status.leader_id is not None and term >= led.term:
            self._led[name] = status
        if status.role != "leader" or not status.accepting:
            return ""
        if term < led.term and not _was_overtaken(status, by=led):
            return f"{name} leads in term {term}, but had already reached term {led.term}"
        known = self._leader or status
        # `founders` has the nodes and disks with which the log began. It is empty if the log has no
        # record of them.
        if status.founders != known.founders:
            for founder, disk in status.founders:
                if dict(known.founders).get(founder, disk) != disk:
                    return f"{founder} has founded the history of the leader {name} on another disk"
        # A status from an earlier term is no contradiction, because a deposed leader may not have
        # noticed its successor yet.
        if term < known.term or _was_overtaken(status, by=known):
            return ""
        if term == known.term and (name, status.pid) != (known.node_id, known.pid):
            return f"{name} leads in term {term}, in which another process was the leader"
        if _committed(status) < _committed(known):
            return (
                f"the leader {name} has committed {_committed(status)} log entries,"
                f" but {_committed(known)} had already been committed"
            )
        self._leader = status
        return ""


def _was_overtaken(status: Status, *, by: Status) -> bool:
    """Return whether `status` is an earlier status of the same node than `by`.

    A node's statuses can arrive out of order when its connection is replaced.
    """
    is_earlier = status.term <= by.term and status.timestamp_ns <= by.timestamp_ns
    return status is not by and status.node_id == by.node_id and is_earlier


def _committed(status: Status) -> int:
    return max(status.commit_index, status.applied_index)
