"""Announces a gateway's release to every node, for `oms status` and `oms admin rules`.

Called by the gateway's process at each tick. `connection_watch.py` reads the responses. A node of
an older release rejects the request, which has no other effect.
"""

from collections.abc import Iterable
from typing import Final

import msgspec

from oms.link.asker import Wires
from oms.messages.link import AnnounceGateway

PERIOD_NS: Final = 950_000_000  # With the wait for the next tick, this is a second.
REQUEST_ID: Final = bytes(8)  # Requests that expect a response are numbered from 1.


class Announcer:
    """Repeats one announcement every PERIOD_NS, and sends it to a node as soon as it connects."""

    def __init__(self, wires: Wires, announcement: AnnounceGateway) -> None:
        self._wires = wires
        self._body = msgspec.msgpack.encode(announcement)
        self._due_ns: dict[str, int] = {}  # by node

    def tick(self, node_ids: Iterable[str], now_ns: int) -> None:
        for node_id in node_ids:
            is_due = now_ns >= self._due_ns.get(node_id, now_ns)
            if is_due and self._wires.ask(node_id, REQUEST_ID, self._body):
                self._due_ns[node_id] = now_ns + PERIOD_NS
