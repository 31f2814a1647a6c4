"""Watches a gateway's three connections to one node for signs of life.

Called by `sockets.py`, which replaces a socket whose watchdog expires. The checks use only periodic
messages, so they add nothing to an order's path. The time is an argument.
"""

from typing import Final

import msgspec

from oms.messages.link import ANSWER, Announced, Status
from oms.venue.link.announcer import REQUEST_ID
from oms.wire.transport.requests import parse
from oms.wire.transport.watchdog import Watchdog

# A node counts as sending statuses for this long after the last one. Even an idle gateway receives
# two statuses a second.
HEARD_WITHIN_NS: Final = 2_000_000_000

_decode_announced: Final = msgspec.msgpack.Decoder(Announced).decode


class ConnectionWatch:
    """The watchdogs of the SUB, DEALER and PUSH sockets to one node."""

    def __init__(self) -> None:
        self.subscriber = Watchdog()
        self.dealer = Watchdog()
        self.push = Watchdog()
        self._status: Status | None = None
        self._heard_ns = 0
        self.has_statuses = False
        self.lease_ns = 0  # The gateway lease that the node has reported, if any.

    def tick(self, latest: Status | None, now_ns: int) -> None:
        """Record whether the node has sent a new status, and arm the SUB and DEALER watchdogs.

        They expect the node's next status, and its response to the next announcement.
        """
        if latest is not self._status:
            self._status, self._heard_ns = latest, now_ns
            self.subscriber.received()
        self.has_statuses = latest is not None and now_ns - self._heard_ns <= HEARD_WITHIN_NS
        self.subscriber.expect(now_ns)
        self.dealer.expect(now_ns)

    def note_reply(self, frames: list[bytes], now_ns: int) -> None:
        """Record a reply on the DEALER socket, and update the PUSH socket's watchdog from it.

        A PUSH socket receives nothing, so the node reports in its response to an announcement
        whether the gateway's pushed messages arrive.
        """
        self.dealer.received()
        reply = parse(frames)
        if reply is None or reply.request_id != REQUEST_ID or reply.code != ANSWER:
            return
        announced = _decode_announced(reply.body)
        self.lease_ns = announced.lease_ns
        if announced.lacks_pushes:
            self.push.expect(now_ns)
        else:
            self.push.received()
