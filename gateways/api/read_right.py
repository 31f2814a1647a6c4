"""Ties a stream's message to the right that its client needs in order to see it.

The outbox checks the right when it passes the message on, however long the message has waited, and
whether it is new or replayed. The directory always arrives before the events that follow a change.
"""

from collections.abc import Callable

import msgspec

from oms.gateways.api import access
from oms.gateways.api.names import Names


class ReadRight:
    """A user's right to read an account. `names` returns the current directory."""

    def __init__(self, names: Callable[[], Names], *, user_id: int, account_id: int) -> None:
        self._names = names
        self._user_id, self._account_id = user_id, account_id
        self._checked_with: Names | None = None
        self._is_lost = False

    def holds(self) -> bool:
        """A right that was lost stays lost, because a channel must not continue after a gap."""
        names = self._names()
        if names is not self._checked_with and not self._is_lost:
            asker, self._checked_with = names.asker_by_id(self._user_id), names
            self._is_lost = not (asker and access.has_right(asker, self._account_id, reads=True))
        return not self._is_lost


class Private(msgspec.Struct, gc=False):
    """A message that requires a right. Without that right, the client gets `otherwise`, if any."""

    text: bytes
    right: ReadRight
    otherwise: bytes = b""

    def __len__(self) -> int:
        return len(self.text)


type Queued = bytes | Private


def permitted(message: Queued) -> bytes:
    """Return what the client may receive now. The result is empty if that is nothing."""
    if isinstance(message, bytes):
        return message
    return message.text if message.right.holds() else message.otherwise
