"""Waits for the client to confirm a Logout that the venue has sent without any error.

The FIX session passes in the client's messages after the injected fault `logout`, or after a daily
Logout that keeps the sequence numbers. The module is pure. A request that arrives after the venue's
Logout is not carried out and its MsgSeqNum is not counted, so the client resends the request after
its next Logon.
"""

from typing import Final

from oms.gateways.fix.conversation import Conversation
from oms.gateways.fix.inbound import read_number
from oms.gateways.tcp.actions import Action
from oms.wire.fix import Field

# Heartbeat, TestRequest, ResendRequest and Logout have no effect on orders, so they still advance
# the expected MsgSeqNum.
_COUNTED: Final = frozenset((b"0", b"1", b"2", b"5"))


class AwaitedLogout:
    """Sends the venue's Logout when it is created, and then waits for the client's Logout.

    The session closes the connection after a timeout.
    """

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
        elif msg_type == b"2":
            # A client sends a ResendRequest for its gaps before it confirms the Logout.
            first, last = (read_number(message.get(tag)) for tag in (b"7", b"16"))
            if conversation.outbound.send_again(first, max(last, 0)):
                conversation.fetch_events(actions)
            else:
                conversation.awaits_logout = False
