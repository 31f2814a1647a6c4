"""Recognizes a leader whose log does not continue the log that a gateway has read.

`events.py` calls it with every status. An emptied majority begins a second history under the same
cluster ID (docs/reference/empty-nodes.md, Two histories). Only a status that Raft rules out within
one history counts, however late it arrives. This module does no I/O.
"""

from oms.messages.link import Status


class HistoryWatch:
    """Compares each leader's status with earlier statuses."""

    def __init__(self) -> None:
        self._leader: Status | None = None  # The latest status of the highest term's leader.
        self._led: dict[str, Status] = {}  # Each node's status in its highest term with a leader.

    def contradiction(self, status: Status) -> str:
        """Record a status. Return why it belongs to another history, or an empty string."""
        name, term = status.node_id, status.term
        led = self._led.get(name, status)
        if status.leader_id is not None and term >= led.term:
            self._led[name] = status
        if status.role != "leader" or not status.accepting:
            return ""
        if term < led.term and not _was_overtaken(status, by=led):
            return f"{name} leads in term {term}, but had already reached term {led.term}"
        known = self._leader or status
        if status.founders != known.founders:  # A leader of an older release reports none.
            for founder, disk in status.founders:
                if dict(known.founders).get(founder, disk) != disk:
                    return f"{founder} has founded the history of the leader {name} on another disk"
        # A deposed leader may not have noticed its successor yet.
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
    """A node's statuses can arrive out of order when its connection is replaced."""
    is_earlier = status.term <= by.term and status.timestamp_ns <= by.timestamp_ns
    return status is not by and status.node_id == by.node_id and is_earlier


def _committed(status: Status) -> int:
    return max(status.commit_index, status.applied_index)
