"""A feed reader's DEALER sockets, one for each node or market data gateway.

feed_requests.py calls it. It replaces broken connections, keeps the nodes' statuses up to date,
and detects a rejected key. The caller must read all waiting responses before `run`, because a
program that has paused would otherwise take its own delay for a server's silence.
"""

import logging
import math
import os
import random
import time
from collections.abc import Iterator, Sequence
from functools import partial
from typing import Final, cast

import msgspec
import zmq

from oms.client.node_choice import PREFERRED, USABLE, NodeChoice
from oms.config import NodeAddress
from oms.messages.link import ANSWER, GetStatus, Status
from oms.wire.transport import dialing, requests, sockets
from oms.wire.transport.key_probe import KeyProbe
from oms.wire.transport.sockets import Context, KeyPair, Socket
from oms.wire.transport.watchdog import Watchdog

LOOK_S: Final = 0.2  # The interval at which the connections are checked.
LET_IN_S: Final = 3.0  # A socket that has no connection by then is replaced.
ABSENT_S: Final = 2.0  # After this time without a connection, a server is considered down.
REJECTED_S: Final = 7.0  # A key that is rejected for this long is invalid.
REJECTED_AGAIN_S: Final = 60.0  # The same for a key that has worked, where a restart is likelier.
PAUSE_S: Final = 1.0  # A longer time between two checks is a pause of the program.
UNREACHED_S: Final = 15.0  # After this time without any connection, the reader logs a warning.
WARN_AGAIN_S: Final = 60.0
_ARRIVING_S: Final = 0.9  # A large response may pause for this long.
_IDENTITY_BYTES: Final = 16  # They are random, because responses are addressed to the identity.
_STATUS_ID: Final = b"status.."  # Numbered requests never reach this request ID.
_GET_STATUS: Final = _STATUS_ID, msgspec.msgpack.encode(GetStatus())
_log = logging.getLogger("oms.client.feed")
_decode_status = msgspec.msgpack.Decoder(Status).decode


class Link:
    """The connection to one server. A request is lost when `dealer` is replaced."""

    def __init__(self, context: Context, address: str, *, pair: KeyPair, public: bytes) -> None:
        self._connect = partial(sockets.dealer, context, address, pair=pair, server_public=public)
        self.probe = KeyProbe(self._connect)
        self.watchdog = Watchdog()
        self.down_since = math.inf  # The first of the checks in a row without a connection.
        self.down_s = 0.0  # The part of that time in which the program was watching.
        self.read_at = 0.0
        self.dial()

    def dial(self) -> None:
        self.dealer = self._connect(identity=os.urandom(_IDENTITY_BYTES), is_measured=True)
        self.is_connected = False
        self._dialed_at = time.monotonic()
        self._connections: set[int] = set()  # The serial numbers of the TCP connections.

    def check(self, now: float, *, is_thorough: bool) -> bool:
        """Update `is_connected`, and return whether the socket can be kept."""
        was_connected = self.is_connected
        events = cast("int", self.dealer.getsockopt(zmq.EVENTS))
        self.is_connected = bool(events & sockets.WRITABLE)
        self.down_since = math.inf if self.is_connected else min(self.down_since, now)
        if not self.is_connected and (was_connected or now - self._dialed_at > LET_IN_S):
            return False  # libzmq does not try again after a starting node has rejected the key.
        if not is_thorough and self.is_connected == was_connected:
            return True
        traffic = dialing.DIALS[self.dealer].traffic
        assert traffic is not None, "the socket is measured"
        former, self._connections = self._connections, set(traffic.readings())
        if not self.is_connected:
            return not dialing.has_moved(self.dealer)
        if was_connected and former and former.isdisjoint(self._connections):
            return False  # libzmq has reconnected while the program was not reading.
        return self.may_be_arriving(now) or not self.watchdog.expire(time.monotonic_ns())

    def may_be_arriving(self, now: float) -> bool:
        """Whether bytes are arriving that have not yet completed any response."""
        if now - self.read_at < 2 * _ARRIVING_S:
            return False
        return dialing.is_receiving(self.dealer, round(_ARRIVING_S * 1e9))


class FeedLinks:
    """The links to all servers, which the methods identify by their index."""

    def __init__(
        self,
        context: Context,
        poller: zmq.Poller,
        servers: Sequence[tuple[NodeAddress, bytes]],
        *,
        pair: KeyPair,
        choice: NodeChoice | None,
    ) -> None:
        """`servers` come with their public keys. Gateways have no status, and so no `choice`."""
        if choice is not None:  # The order spreads the readers over the followers.
            servers = random.SystemRandom().sample(servers, len(servers))
        self.all = [Link(context, one.router, pair=pair, public=key) for one, key in servers]
        self.has_nodes = choice is not None
        self._poller = poller
        self._choice = choice
        self._addresses = sorted(one.router for one, _ in servers)
        self._warn_at = 0.0
        self.resumed_at = -math.inf  # The time of the first check after the program's last pause.
        self._checked_at = time.monotonic()
        self._look_at = self._checked_at + LOOK_S
        for link in self.all:
            poller.register(link.dealer, zmq.POLLIN)

    def close(self) -> None:
        for link in self.all:
            self._poller.unregister(link.dealer)
            dialing.close(link.dealer)
            link.probe.reset()

    def run(self, now: float) -> None:
        """Replace broken sockets, and send the status requests that are due."""
        if now - self._checked_at > PAUSE_S:
            self.resumed_at = now
        watched_s, self._checked_at = min(now - self._checked_at, 2 * LOOK_S), now
        is_thorough = now >= self._look_at
        for number, link in enumerate(self.all):
            if not link.check(now, is_thorough=is_thorough):
                self.redial(number)
            link.down_s = 0.0 if link.is_connected else link.down_s + watched_s
        if is_thorough:
            self._look_at = now + LOOK_S
            has_connection = any(link.is_connected for link in self.all)
            for link in self.all:
                if has_connection:
                    link.probe.reset()
                else:
                    link.probe.run(now)
            self._warn_if_unreached(now)
        if self._choice is not None:
            self._request_statuses(self._choice, now)

    def _warn_if_unreached(self, now: float) -> None:
        """A server with another key closes the connection without a reason, as a dead one does."""
        unreached_s = now - max((link.down_since for link in self.all), default=now)
        if unreached_s >= UNREACHED_S and now >= self._warn_at:
            self._warn_at = now + WARN_AGAIN_S
            _log.warning(
                "the feed has had no connection to %s for %.0f seconds; if the venue is running, "
                "request a new key directory, because a restore or a rotation changes its keys",
                ", ".join(self._addresses),
                unreached_s,
            )

    def _request_statuses(self, choice: NodeChoice, now: float) -> None:
        due = choice.due(now)
        for number, link in enumerate(self.all):
            if number in due and link.is_connected and requests.send(link.dealer, _GET_STATUS):
                choice.asked(number, now)
                link.watchdog.expect(time.monotonic_ns())
            elif choice.is_silent(number, now) and (
                now - link.read_at < 2 * _ARRIVING_S or link.may_be_arriving(now)
            ):
                choice.extend_wait(number, now)

    def redial(self, number: int) -> None:
        """Replace a socket. A server may ignore a second connection with the same identity."""
        link = self.all[number]
        self._poller.unregister(link.dealer)
        dialing.close(link.dealer)
        link.dial()
        self._poller.register(link.dealer, zmq.POLLIN)
        if self._choice is not None:
            self._choice.forget(number)

    def read(self, dealer: Socket, now: float, unread_s: float = 0.0) -> Iterator[requests.Reply]:
        """Yield the responses of the last `unread_s`, except for statuses. Raises: ValueError."""
        number = [link.dealer for link in self.all].index(dealer)
        self.all[number].watchdog.received()
        self.all[number].read_at = now
        while True:
            try:
                reply = requests.parse(dealer.recv_multipart(sockets.NOW))
            except zmq.Again:
                return
            if reply is not None and reply.request_id != _STATUS_ID:
                if self._choice is not None:
                    self._choice.note_data(number, len(reply.body))
                yield reply
            elif reply is not None and self._choice is not None:
                status = _decode_status(reply.body) if reply.code == ANSWER else None
                self._choice.take(number, status, now, unread_s)

    def ranks(self, now: float, *, is_replay: bool) -> dict[int, int]:
        """Return the rank of each server that can take a request. A lower rank is better."""
        connected = [number for number, link in enumerate(self.all) if link.is_connected]
        if self._choice is None:
            return dict.fromkeys(connected, PREFERRED)
        if not self._choice.is_decided(now):
            return {}
        return {one: self._choice.rank(one, now, is_replay=is_replay) for one in connected}

    def is_sound(self, number: int, now: float) -> bool:
        """Whether the server is connected, and is not known to be cut off from the leader."""
        rank = self._choice.rank(number, now, is_replay=True) if self._choice else PREFERRED
        return self.all[number].is_connected and rank <= USABLE

    def is_absent(self, number: int) -> bool:
        """Whether the server was down at the last check. A pause since then proves nothing."""
        is_silent = self._choice is not None and self._choice.is_silent(number, self._checked_at)
        return is_silent or self.all[number].down_s > ABSENT_S

    def has_old_status(self, number: int, now: float) -> bool:
        return self._choice is not None and self._choice.has_old_status(number, now)

    @property
    def is_key_rejected(self) -> bool:
        """A minority of the nodes is not enough, because it may lack the log entry of the key."""
        limit_s = REJECTED_AGAIN_S if any(link.read_at for link in self.all) else REJECTED_S
        count = sum(link.probe.rejected_s >= limit_s for link in self.all)
        return count > (len(self.all) // 2 if self.has_nodes else 0)
