"""Lists the gateways through which sessions are logged in, from the log's events.

Called by `venue.py` and `state_channels.py`. Pure. A gateway without logins is not listed.
"""

from collections.abc import Iterable
from typing import Final

from oms.datadir.gateway_kinds import KINDS
from oms.gateways.api import contract as c
from oms.gateways.api.reader import EventReader
from oms.messages.enums import EventKind, Protocol, SessionOption
from oms.messages.event_records import pick
from oms.messages.views import SessionView

_LOGGED_OUT: Final = int(EventKind.SESSION_LOGGED_OUT)
_LOGIN: Final = pick("kind", "session_id", "conn_epoch", "price")  # the last: the gateway's number


class GatewayLogins:
    """See the module's header."""

    def __init__(self, reader: EventReader) -> None:
        self._sessions: dict[int, SessionView] = {}
        # By session_id, of its last login: its number, whether it has ended, the gateway's number.
        self._logins: dict[int, tuple[int, bool, int]] = {}
        reader.handlers[int(EventKind.SESSION_LOGGED_IN)] = self._note_login
        reader.handlers[_LOGGED_OUT] = self._note_login

    def learn(self, sessions: Iterable[SessionView]) -> None:
        """Take the directory's sessions; it may be older than the last events."""
        for one in sessions:
            self._sessions[one.session_id] = one
            self._set_login(one.session_id, (one.conn_epoch, not one.is_logged_in, one.gateway_id))

    def gateways(self) -> list[c.Gateway]:
        """All with logins; those of HTTP and gRPC have names."""
        found: dict[int, list[SessionView]] = {}
        for session_id, (_, is_over, gateway_id) in self._logins.items():
            session = self._sessions.get(session_id)
            if session is not None and session.protocol != Protocol.ADMIN and not is_over:
                found.setdefault(gateway_id, []).append(session)
        return [_describe_gateway(found[number]) for number in sorted(found)]

    def _note_login(self, data: bytes, offset: int) -> None:
        kind, session_id, conn_epoch, gateway_id = _LOGIN.unpack_from(data, offset)
        self._set_login(session_id, (conn_epoch, kind == _LOGGED_OUT, gateway_id))

    def _set_login(self, session_id: int, login: tuple[int, bool, int]) -> None:
        self._logins[session_id] = max(login, self._logins.get(session_id, login))


def _describe_gateway(sessions: list[SessionView]) -> c.Gateway:
    first = sessions[0]
    if not first.options & SessionOption.ASKS_FOR_OTHERS:
        return c.Gateway(Protocol(first.protocol).name, len(sessions))
    name = first.name.strip(" \0")
    is_grpc = name.startswith(KINDS["grpc"].letter)  # the log has one protocol for HTTP and gRPC
    return c.Gateway("GRPC" if is_grpc else "HTTP", len(sessions), name)
