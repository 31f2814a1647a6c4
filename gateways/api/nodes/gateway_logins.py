"""Lists the gateways through which sessions are logged in, from the log's events.

Called by `venue.py` and `cluster_status.py`. Pure. A gateway without logins is not listed.
"""

from collections.abc import Iterable
from typing import Final

from oms.datadir.gateway_kinds import KINDS
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.schema import contract as c
from oms.messages.enums import EventKind, Protocol, SessionOption
from oms.messages.event_records import pick
from oms.messages.views import SessionView

_LOGGED_OUT: Final = int(EventKind.SESSION_LOGGED_OUT)
_LOGIN: Final = pick("kind", "session_id", "conn_epoch", "price")  # the last: the gateway's number


class GatewayLogins:
    """See the module's header."""

    def __init__(self, reader: EventReader) -> None:
        self.event_count = 0  # The number of logins and logouts since the gateway started.
        self._sessions: dict[int, SessionView] = {}
        # By session_id, of its last login: its number, whether it has ended, the gateway's number.
        self._logins: dict[int, tuple[int, bool, int]] = {}
        self._logged_in: dict[int, set[int]] = {}  # The IDs of the sessions, by gateway.
        reader.handlers[int(EventKind.SESSION_LOGGED_IN)] = self._note_login
        reader.handlers[_LOGGED_OUT] = self._note_login

    def learn(self, sessions: Iterable[SessionView]) -> None:
        """Take the directory's sessions; it may be older than the last events."""
        for one in sessions:
            self._sessions[one.session_id] = one
            self._set_login(one.session_id, (one.conn_epoch, not one.is_logged_in, one.gateway_id))

    def gateways(self) -> list[c.Gateway]:
        """All with logins; those of HTTP and gRPC have names."""
        return [
            _describe_gateway(self._sessions[min(session_ids)], len(session_ids))
            for _, session_ids in sorted(self._logged_in.items())
        ]

    def _note_login(self, data: bytes, offset: int) -> None:
        self.event_count += 1
        kind, session_id, conn_epoch, gateway_id = _LOGIN.unpack_from(data, offset)
        self._set_login(session_id, (conn_epoch, kind == _LOGGED_OUT, gateway_id))

    def _set_login(self, session_id: int, login: tuple[int, bool, int]) -> None:
        former = self._logins.get(session_id, login)
        _, is_over, gateway_id = self._logins[session_id] = max(login, former)
        if (session_ids := self._logged_in.get(former[2])) is not None:
            session_ids.discard(session_id)
            if not session_ids:
                del self._logged_in[former[2]]
        session = self._sessions.get(session_id)
        if session is not None and session.protocol != Protocol.ADMIN and not is_over:
            self._logged_in.setdefault(gateway_id, set()).add(session_id)


def _describe_gateway(first: SessionView, count: int) -> c.Gateway:
    if not first.options & SessionOption.ASKS_FOR_OTHERS:
        return c.Gateway(Protocol(first.protocol).name, count)
    name = first.name.strip(" \0")
    is_grpc = name.startswith(KINDS["grpc"].letter)  # the log has one protocol for HTTP and gRPC
    return c.Gateway("GRPC" if is_grpc else "HTTP", count, name)
