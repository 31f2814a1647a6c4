"""Announces a gateway to every node, for `oms status`, `oms admin rules` and the health check.

Called by the gateway's process at each tick. `connection_watch.py` reads the responses.
"""

from collections.abc import Callable, Iterable
from typing import Final

import msgspec

from oms.messages.link import AnnounceGateway
from oms.venue.link.asker import Wires

# With the wait for the next tick, announcements are about one second apart.
PERIOD_NS: Final = 950_000_000
# Announcements use request ID 0, because ordinary requests are numbered from 1.
REQUEST_ID: Final = bytes(8)


class Announcer:
    """Announces the gateway to each node every PERIOD_NS, and when their connection changes."""

    def __init__(
        self,
        wires: Wires,
        announcement: AnnounceGateway,
        is_connected: Callable[[str], bool],
        is_history_failing: Callable[[], bool] = lambda: False,
    ) -> None:
        self._wires = wires
        self._is_connected = is_connected
        self._is_history_failing = is_history_failing
        self._announcement = announcement
        # These are the encoded announcements, one for each value of `is_connected`.
        self._bodies: dict[bool, bytes] = {}
        self._encode_at_ns = 0
        self._due_ns: dict[str, int] = {}  # This is when each node's next announcement is due.
        # This is the value of `is_connected` in the last announcement to each node.
        self._was_connected: dict[str, bool] = {}

    def tick(self, node_ids: Iterable[str], now_ns: int) -> None:
        if now_ns >= self._encode_at_ns:
            self._encode_at_ns = now_ns + PERIOD_NS
            self._encode()
        for node_id in node_ids:
            is_connected = self._is_connected(node_id)
            has_changed = is_connected != self._was_connected.get(node_id)
            is_due = has_changed or now_ns >= self._due_ns[node_id]
            if is_due and self._wires.ask(node_id, REQUEST_ID, self._bodies[is_connected]):
                self._due_ns[node_id] = now_ns + PERIOD_NS
                self._was_connected[node_id] = is_connected

    def _encode(self) -> None:
        is_failing = self._is_history_failing()
        for is_connected in (False, True):
            announcement = msgspec.structs.replace(
                self._announcement, is_connected=is_connected, is_history_failing=is_failing
            )
            self._bodies[is_connected] = msgspec.msgpack.encode(announcement)
