"""Keeps the messages that a client sends after its login, without waiting for the answer.

Called by the sessions of the protocols. Pure. Promises: nothing is lost; with more than
LOGIN_HELD_BYTES_MAX here the socket is not read until the login is decided.
"""

from oms import bounds
from oms.gateways.tcp.actions import Action, PauseReading


class Held:
    """Whole messages, in order."""

    def __init__(self) -> None:
        self._messages: list[bytes] = []
        self._bytes = 0

    def add(self, message: bytes, actions: list[Action]) -> None:
        """Keep a message until the login is decided."""
        had_room = self._bytes <= bounds.LOGIN_HELD_BYTES_MAX
        self._messages.append(message)
        self._bytes += len(message)
        if had_room and self._bytes > bounds.LOGIN_HELD_BYTES_MAX:
            actions.append(PauseReading())

    def take(self) -> list[bytes]:
        """The login is decided: return all messages, and keep none."""
        messages, self._messages, self._bytes = self._messages, [], 0
        return messages
