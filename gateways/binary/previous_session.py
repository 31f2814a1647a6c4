"""Sends the rest of the previous trading day's messages to an OUCH client that requests them.

The client does so by naming that day's SoupBinTCP session in its login. The OUCH session passes in
the batches of records that a node returns. This module is pure. Such a login is not in the log, so
it takes over no connection, and its disconnect cancels no order. End of Session is sent only after
the stream's last message.
"""

from collections.abc import Callable
from typing import Final

from oms.gateways.tcp.actions import Action, ReplayPreviousDay
from oms.messages.history import DATE_DIGITS
from oms.messages.link import Records
from oms.wire import soupbin
from oms.wire.event_runs import numbered
from oms.wire.outbound import Symbols

Encode = Callable[[bytes, int, Symbols, int], bytes]
# A replay request that starts at this sequence number returns only the stream's length.
AFTER_THE_END: Final = 1 << 62


class PreviousSession:
    """The position of one connection in the previous trading day's message stream."""

    def __init__(self, session_id: int, request: soupbin.LoginRequest) -> None:
        self.is_over = False
        self._session_id = session_id
        self._name = request.session
        self._next_out_seq = request.sequence or AFTER_THE_END

    def request_piece(self) -> ReplayPreviousDay:
        from_out_seq = min(self._next_out_seq, AFTER_THE_END)
        return ReplayPreviousDay(self._session_id, from_out_seq, int(self._name[:DATE_DIGITS]))

    def accept(self, piece: Records) -> list[Action]:
        """Return Login Accepted, and a debug packet that marks the entire stream as past."""
        following = piece.last_out_seq + 1
        self._next_out_seq = min(self._next_out_seq, following)
        accepted = soupbin.login_accepted(self._name, self._next_out_seq)
        return [accepted, soupbin.live_from(following)]

    def send(self, piece: Records, encode: Encode, symbols: Symbols) -> list[Action]:
        """Return the packets for `piece`, and then the request for more or End of Session."""
        data, packets = piece.data, []
        for offset, out_seq in numbered(data, 0, len(data), self._session_id):
            assert out_seq == self._next_out_seq, "a node returns consecutive messages"
            packets.append(encode(data, offset, symbols, piece.midnight_ns))
            self._next_out_seq += 1
        self.is_over = self._next_out_seq > piece.last_out_seq
        if self.is_over:
            return [b"".join((*packets, soupbin.END_OF_SESSION_PACKET))]
        return [b"".join(packets), self.request_piece()]
