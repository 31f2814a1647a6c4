"""Announces a gateway to every node, for `oms status`, `oms admin rules` and the health check.

Called by the gateway's process at each tick. `connection_watch.py` reads the responses. A node of
an older release rejects the request, which has no other effect.
"""

from collections.abc import Callable, Iterable
from typing import Final

import msgspec

from oms.link.asker import Wires
from oms.messages.link import AnnounceGateway

PERIOD_NS: Final = 950_000_000  # With the wait for the next tick, this is a second.
REQUEST_ID: Final = bytes(8)  # Requests that expect a response are numbered from 1.


class Announcer:
    """Repeats one announcement every PERIOD_NS, and sends it to a node as soon as it connects."""

    def __init__(
        self, wires: Wires, announcement: AnnounceGateway, is_connected: Callable[[str], bool]
    ) -> None:
        self._wires = wires
        self._is_connected = is_connected
        self._bodies = {
            value: msgspec.msgpack.encode(msgspec.structs.replace(announcement, is_connected=value))
            for value in (False, True)
        }
        self._due_ns: dict[str, int] = {}  # by node
        self._unconnected: set[str] = set()  # These nodes get an announcement once connected.

    def tick(self, node_ids: Iterable[str], now_ns: int) -> None:
        for node_id in node_ids:
            is_due = now_ns >= self._due_ns.get(node_id, now_ns)
            if is_due or (node_id in self._unconnected and self._is_connected(node_id)):
                self._announce(node_id, now_ns)

    def _announce(self, node_id: str, now_ns: int) -> None:
        is_connected = self._is_connected(node_id)
        if not self._wires.ask(node_id, REQUEST_ID, self._bodies[is_connected]):
            return
        self._due_ns[node_id] = now_ns + PERIOD_NS
        if is_connected:
            self._unconnected.discard(node_id)
        else:
            self._unconnected.add(node_id)
