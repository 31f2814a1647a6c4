"""PULL -> commands: reads what gateways push, refuses what is no push.

Called by the loop, once a turn. Promises: a bounded number of frames a turn; a frame that cannot be
decoded has no effect and stops nobody; only what a gateway may send is decoded at all (genesis
and the leader's own commands are in no push). Administrative commands are accepted only inside an
act, and only under the key of an administering gateway, unless an unprivileged user changes a
password. A frame's key is read only after the frame has failed to decode as an ordinary push, so
orders do not pay for that check.
"""

from collections.abc import Callable
from typing import Final

import msgspec
import zmq

from oms.bounds import PULL_FRAMES_PER_TURN
from oms.messages.admin_commands import SetCredential
from oms.messages.commands import Act, Login, Logout, OrderCommand
from oms.messages.signed import U64
from oms.runtime.process_log import Log
from oms.venue.node.leases import Leases
from oms.venue.node.sequencer import Sequencer
from oms.venue.plane.node import IngressBase
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.wire.transport.keys import KEY_PROPERTY
from oms.wire.transport.sockets import NOW, Socket

LOG_EVERY_NS: Final = 1_000_000_000  # refusals are counted always, logged once a second at most


class GatewayPush(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """`link.Push` as the leader reads it: the same bytes, fewer commands."""

    gateway_id: U64
    commands: list[OrderCommand | Login | Logout]


class PushWithActs(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """The push of a gateway that administers."""

    gateway_id: U64
    commands: list[OrderCommand | Login | Logout | Act]


def _needs_own_key(act: Act) -> bool:
    """Whether only an administering gateway may send the act. The engine restricts the others."""
    return bool(act.asker_session_id or act.key) or not all(
        isinstance(one, SetCredential) for one in act.commands
    )


def _voided(act: Act) -> Act:
    """Return an act for no user and without commands, which the engine answers with NOT_ENTITLED.

    Dropping the act would leave a gap in its session's `client_seq`. A gateway whose key has just
    been withdrawn would then resend the act forever, and its orders would wait behind it.
    """
    return msgspec.structs.replace(
        act, commands=(), asker_session_id=0, key=0, fingerprint=0, unprivileged_session_id=0
    )


class Ingress(IngressBase):
    """The `pull` socket. `may_administer` decides for a raw public key."""

    def __init__(
        self,
        socket: Socket,
        sequencer: Sequencer,
        leases: Leases,
        log: Log,
        may_administer: Callable[[bytes], bool] = lambda _: False,
    ) -> None:
        self._may_administer = may_administer
        self._decode_acts = msgspec.msgpack.Decoder(PushWithActs).decode
        self.socket = socket
        self._pull = ZmqSocket(socket)
        self._sequencer = sequencer
        self._leases = leases
        self._log = log
        self._decode = msgspec.msgpack.Decoder(GatewayPush).decode
        self._logged_ns = -LOG_EVERY_NS
        self.refused_count = 0
        self.read_away_count = 0

    def _decode_with_acts(self, frame: bytes, now_ns: int) -> PushWithActs | None:
        """Decode the frame that was received last. Return None if it is not a push."""
        try:
            push = self._decode_acts(frame)
        except (ValueError, RecursionError) as error:
            self._refuse(str(error), len(frame), now_ns)
            return None
        key = self._pull.kept_property(KEY_PROPERTY)
        if key is not None and self._may_administer(bytes.fromhex(key)):
            return push
        commands = [
            _voided(one) if isinstance(one, Act) and _needs_own_key(one) else one
            for one in push.commands
        ]
        if commands != push.commands:
            self._refuse("an act under a key that may not administer", len(frame), now_ns)
        return PushWithActs(push.gateway_id, commands)

    def _refuse(self, reason: str, frame_bytes: int, now_ns: int) -> None:
        self.refused_count += 1
        if now_ns - self._logged_ns >= LOG_EVERY_NS:
            self._logged_ns = now_ns
            self._log.warning(
                "push_refused", reason=reason, bytes=frame_bytes, refused=self.refused_count
            )

    def read_away(self) -> bool:
        """As follower: whoever pushes here has not heard who leads. True if somebody did."""
        for count in range(PULL_FRAMES_PER_TURN):
            try:
                self.socket.recv(NOW)
            except zmq.Again:
                return count > 0
            self.read_away_count += 1
        return True
