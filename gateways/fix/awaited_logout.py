"""Waits for the client to confirm a Logout that the venue has sent without any error.

The FIX session passes in the client's messages after the fault `logout`, or after a daily Logout
that keeps the numbers. It is pure. A request that crosses the Logout is neither carried out nor
counted, so the client resends it after its next Logon.
"""

from typing import Final

from oms.gateways.fix.conversation import Conversation
from oms.gateways.fix.inbound import read_number
from oms.gateways.tcp.actions import Action
from oms.wire.fix import Field

_COUNTED: Final = frozenset((b"0", b"1", b"2", b"5"))  # These have no effect on orders.


class AwaitedLogout:
    """Creating it sends the Logout. The session closes the connection after a timeout."""

    def __init__(self, conversation: Conversation, actions: list[Action], text: str = "") -> None:
        self._conversation = conversation
        conversation.awaits_logout = True
        conversation.leave(actions, text)

    def take(self, fields: list[Field], actions: list[Action]) -> None:
        message, conversation = dict(fields), self._conversation
        msg_type, inbound = message.get(b"35"), conversation.inbound
        if msg_type in _COUNTED and read_number(message.get(b"34")) == inbound.expected:
            inbound.expected += 1
            conversation.note_handled()
        if msg_type == b"5":
            conversation.has_client_left = True
            conversation.awaits_logout = False
        elif msg_type == b"2":  # A client fills its gaps before it confirms.
            first, last = (read_number(message.get(tag)) for tag in (b"7", b"16"))
            if conversation.outbound.send_again(first, max(last, 0)):
                conversation.fetch_events(actions)
            else:
                conversation.awaits_logout = False
