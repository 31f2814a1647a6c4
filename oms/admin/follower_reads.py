"""Sends the administrator's large reads to a follower, so that orders do not wait for them.

`session.py` calls it with a status that the leader has just returned. A follower gets the read only
after it has applied that status's log index, so the result is as fresh as the leader's would be.
If no follower returns a result, the caller reads from the leader.
"""

from collections.abc import Callable
from typing import Final, TypeVar

import msgspec

from oms.admin.requests import Asks, NoAnswer, RequestRefused
from oms.messages import link, views
from oms.messages.directory_parts import SETTINGS
from oms.messages.large_reads import can_serve

READY_S: Final = 0.25  # A follower has this time to return its status, and again to catch up.
READ_S: Final = 4.0
AVOID_NS: Final = 5_000_000_000  # A follower that has missed a time limit is skipped for this time.

_T = TypeVar("_T", bound=msgspec.Struct)


class FollowerReads:
    """The large reads of one session."""

    def __init__(self, asks: Asks, monotonic_ns: Callable[[], int]) -> None:
        self._asks = asks
        self._monotonic_ns = monotonic_ns
        self._avoided_until_ns: dict[str, int] = {}

    def read(self, request: link.Request, answer: type[_T], leader: link.Status) -> _T | None:
        """Return a follower's response, or None. The request must not be linearizable."""
        for node_id in self._candidates(leader):
            try:
                if self._is_ready(node_id, leader):
                    return self._asks.ask(node_id, request, answer, READ_S)
            except NoAnswer:
                self._avoided_until_ns[node_id] = self._monotonic_ns() + AVOID_NS
            except RequestRefused:
                continue  # If the request itself is wrong, the leader rejects it too.
        return None

    def _candidates(self, leader: link.Status) -> list[str]:
        now_ns = self._monotonic_ns()
        return [
            node_id
            for node_id in self._asks.node_ids
            if node_id != leader.node_id
            and node_id not in leader.unreachable
            and now_ns >= self._avoided_until_ns.get(node_id, now_ns)
        ]

    def _is_ready(self, node_id: str, leader: link.Status) -> bool:
        """Small requests have a short time limit, so a frozen or lagging node costs little."""
        status = self._asks.ask(node_id, link.GetStatus(), link.Status, READY_S)
        if not can_serve(status, leader=leader):
            return False
        if status.applied_index < leader.applied_index:
            catch_up = link.GetDirectory(min_index=leader.applied_index, wanted=SETTINGS)
            self._asks.ask(node_id, catch_up, views.Directory, READY_S)
        return True
