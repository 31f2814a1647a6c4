"""Answers an administrator's requests that concern the node's host: its clock, disk and memory."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from oms.messages import link
from oms.venue.node.monitors.resources import measure_resources
from oms.venue.node.serving.replies import Asker, Replies
from oms.venue.node.status import StatusReader
from oms.venue.replication.port import ROOM_AMPLE

HostRequest = link.AcceptClock | link.MeasureSync | link.GetResources


@dataclass(frozen=True, slots=True)
class HostRequests:
    """Serves an administrator's requests about the host's clock, disk and memory.

    `measure_sync` writes to the journal's disk, and returns the nanoseconds that the sync took.
    """

    status: StatusReader
    measure_sync: Callable[[], int]
    election_timeout_ms: int
    data: Path

    def serve(self, replies: Replies, asker: Asker, request: HostRequest) -> None:
        state = self.status.loop_state
        if isinstance(request, link.AcceptClock):
            self.status.clock.accept()
            replies.answer(asker, self.status.status())
        elif isinstance(request, link.GetResources):
            try:
                replies.answer(asker, measure_resources(self.data))
            except OSError as error:
                replies.refuse(asker, str(error))
        elif state.is_fenced:
            replies.refuse(asker, "this node is fenced")
        elif state.log.room != ROOM_AMPLE:
            replies.refuse(asker, "the disk of this node is full")
        else:
            replies.answer(asker, link.SyncTime(self.measure_sync(), self.election_timeout_ms))
