"""The TCP server of the FIX market data gateway, which lets its connections publish in turn.

Called by `main.py`, and by the link when events have arrived. Promises: nothing is generated for a
client while more than `connection.WRITE_HIGH_BYTES` wait for it; each client gets one limited share
of a turn of the event loop, so a large response or a slow client does not hold up the others.
"""

import asyncio
from typing import Final, cast

from oms.gateways.fix.wire_log import LoggedConnection
from oms.gateways.fix_md.market import Market
from oms.gateways.fix_md.session import Session
from oms.gateways.tcp.connection import Connection
from oms.gateways.tcp.listener import TcpListener
from oms.venue.link.directory import DirectoryIndex

SHARE_NS: Final = 1_000_000  # After this time in one turn, a client begins no further message.


class Subscriber(Connection):
    """The connection of a market data client."""

    session: Session
    _shared: Server
    _is_login_logged = False

    def buffer_updated(self, nbytes: int) -> None:
        super().buffer_updated(nbytes)
        self._shared.wake()

    def password_checked(self, *, is_right: bool) -> None:
        super().password_checked(is_right=is_right)
        self._shared.wake()

    def resume_writing(self) -> None:
        super().resume_writing()
        self._shared.wake()

    def publish(self, now_ns: int) -> bool:
        """Send the next messages, if the client keeps up. Returns whether more can follow now."""
        session = self.session
        if session.session_id and not self._is_login_logged:
            self._is_login_logged = True
            self._shared.log.info(
                "logged_in", peer=self._peer, user=session.user, session_id=session.session_id
            )
        if session.has_work and not self._is_write_paused:
            monotonic_ns = self._clock.monotonic_ns
            until_ns = monotonic_ns() + SHARE_NS
            with self._edge():
                self._carry_out(session.publish(now_ns, lambda: monotonic_ns() >= until_ns))
            self.write(now_ns)
        return session.has_work and not self._is_write_paused


class LoggedSubscriber(Subscriber, LoggedConnection):
    """A `Subscriber` whose messages are written to the wire log."""


class Server(TcpListener):
    """All connections of the gateway. `market` must be set before the server listens."""

    connection_type = Subscriber
    market: Market
    _is_awake = False

    def wake(self) -> None:
        """Publish in the next turn of the event loop."""
        if not self._is_awake:
            self._is_awake = True
            asyncio.get_running_loop().call_soon(self._publish)

    def directory_changed(self, directory: DirectoryIndex) -> None:
        self.market.use_directory(directory)
        super().directory_changed(directory)
        self.wake()

    def _publish(self) -> None:
        self._is_awake = False
        changed, now_ns = self.market.take_changes(), self.clock.monotonic_ns()
        for subscriber in cast("tuple[Subscriber, ...]", self.connections):
            subscriber.session.mark(changed)
            if subscriber.publish(now_ns):
                self.wake()
