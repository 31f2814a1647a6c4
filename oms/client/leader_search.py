"""Finds the leader for a reader with a feed key, because the leader has each event first.

topic_requests.py calls it. Only a node's own status makes it the leader here, so a reader never
prefers a node that it cannot reach. The choice affects the latency, and never the messages.
"""

from collections.abc import Sequence
from typing import Final

import msgspec

from oms.messages.link import ANSWER, GetStatus, Status
from oms.transport import requests
from oms.transport.sockets import Socket

STATUS_ID: Final = b"status.."  # Numbered requests never reach this request ID.
SEARCH_S: Final = 0.2  # The interval between status requests while no leader is known.
CONFIRM_S: Final = 1.0  # The interval between status requests to the known leader.
_GET_STATUS: Final = STATUS_ID, msgspec.msgpack.encode(GetStatus())
_decode_status = msgspec.msgpack.Decoder(Status).decode


class LeaderSearch:
    """`leader` is the index of the node that leads, or None."""

    def __init__(self) -> None:
        self.leader: int | None = None
        self._due_at = 0.0
        self._awaited: set[int] = set()

    def run(self, dealers: Sequence[Socket], now: float) -> None:
        if now < self._due_at:
            return
        if self.leader in self._awaited:
            self.leader = None
        for number in range(len(dealers)) if self.leader is None else [self.leader]:
            self._awaited.add(number)
            requests.send(dealers[number], _GET_STATUS)
        self._due_at = now + (SEARCH_S if self.leader is None else CONFIRM_S)

    def take(self, number: int, reply: requests.Reply) -> bool:
        """Note a node's status, and return whether it is a new leader. Raises: ValueError."""
        self._awaited.discard(number)
        was_leader = self.leader == number
        if reply.code == ANSWER and _decode_status(reply.body).role == "leader":
            self.leader = number
            return not was_leader
        if was_leader:
            self.leader, self._due_at = None, 0.0
        return False
