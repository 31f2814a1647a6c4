"""One authenticated link between two nodes, without its socket: bytes in, messages out.

Called by raft_transport.py. Both ends prove that they hold the cluster key and say who they are
before either accepts a message; then each direction has its own key, and every frame its number
and its seal. Promises: nobody between them reads a message; a frame that was changed, repeated,
left out, reordered, or meant for another connection ends the link (LinkError). Nothing is decoded
before its seal was checked.

Frame, little endian: 0 u32 length of all that follows   4 u64 number (from 1)   12 u64 cluster_id
20 u64 sender's term   28 u32 its trading date   32 body, sealed by AES-256-GCM: 16 bytes longer,
and the head cannot be changed either. During the handshake a frame is 0 u32 length   4 u64 number 0
12 body, in clear: the dialer's hello; the acceptor's hello and proof; the dialer's proof. With both
hellos as transcript, a proof is HMAC-SHA256(cluster key, "proof" + role + transcript), the key of a
direction HMAC-SHA256(cluster key, "frames" + its sender's role + transcript).
"""

import hmac
import os
import struct
from collections.abc import Mapping
from hashlib import blake2b
from typing import Final, NamedTuple

from oms import bounds
from oms.venue.plane.log import LinkError, SessionBase
from oms.venue.plane.log_constants import FRAME_HEAD, KEY_BYTES

# Rises with what entries may hold, too: nodes that read one log differently must not link.
PROTOCOL_VERSION: Final = 4
NONCE_BYTES: Final = 16
# A nonce begins with these bytes if its sender understands the messages of raft_gate.py. Any other
# peer is refused, because it would vote after its disk was emptied.
ADMISSION_MARK: Final = b"ADM1"
PROOF_BYTES: Final = 32
HANDSHAKE_BYTES_MAX: Final = 256
_NUMBER_BYTES: Final = 8
# magic, version, cluster_id, from, to, hash of all members' ids, nonce
_HELLO: Final = struct.Struct("<4sIQ16s16s16s16s")
_HELLO_MAGIC: Final = b"QRFT"
_DIALER: Final = b"quorate raft dialer"
_ACCEPTOR: Final = b"quorate raft acceptor"
NOBODY: Final[Mapping[str, bytes]] = {}


class Lists(NamedTuple):
    """Shape: the members; hashes of other lists with which a node may link; nodes that may become
    members, each with the hash of the list that it has; hashes of earlier lists that a node which
    missed a change may still have, the newest first.
    """

    members: frozenset[str]
    alike: frozenset[bytes] = frozenset()
    coming: Mapping[str, bytes] = NOBODY
    former: tuple[bytes, ...] = ()


class RaftSession(SessionBase):
    """Handshake and sealing of one connection."""

    def __init__(
        self,
        *,
        cluster_id: int,
        key: bytes,
        own_id: str,
        members: frozenset[str],
        dials: str | None,
        nonce: bytes,
        alike: frozenset[bytes] = frozenset(),
        coming: Mapping[str, bytes] = NOBODY,
        former: tuple[bytes, ...] = (),
        attempt: int = 0,
    ) -> None:
        """`members` are all nodes, this one included; lower ids dial. `dials` is the node this end
        connects to, None for an accepted connection. `key`: while it is changed, the former one
        is behind it, and the other end may hold either. `alike`, `coming` and `former`: see
        `Lists`. `attempt` counts the dialer's failed handshakes with this peer.

        A node that missed a change accepts only its own list. A dialer therefore presents each
        former list in turn, and an acceptor responds to a former list with that list.
        """
        self._cluster_id = cluster_id
        self._keys = [key[at : at + KEY_BYTES] for at in range(0, len(key), KEY_BYTES)]
        self._key = self._keys[0]
        self._own_id = own_id
        own = members_hash(members)
        self._alike = alike | {own}
        self._former = former
        self._presented = (own, *former)[attempt % (1 + len(former))]
        self._coming = coming
        lower = frozenset(member for member in {*members, *coming} if member < own_id)
        self._allowed = lower if dials is None else frozenset({dials})
        self._dials = dials
        self._nonce = nonce
        self._transcript = b""
        self._hello_sent = b""
        self._sent = 0
        self._received = 0
        self._step = 0
        self.claimed_id: str | None = None  # The name in a dialer's hello, even before its proof.
        self.peer_id: str | None = None  # known once the handshake is through
        self.frame_bytes_max = HANDSHAKE_BYTES_MAX  # the longest that this end accepts now

    @property
    def is_open(self) -> bool:
        """Both ends have proved themselves."""
        return self.peer_id is not None

    @property
    def frame_counts(self) -> tuple[int, int]:
        """The numbers of sealed frames that were sent and received."""
        return self._sent, self._received

    def start(self) -> bytes:
        """What the dialer sends first."""
        if self._dials is None:
            return b""
        self._hello_sent = self._hello(self._dials)
        return _plain_frame(self._hello_sent)

    def handshake(self, body: bytes) -> bytes:
        """Take the other end's next handshake frame; returns what to send. Raises: LinkError."""
        self._step += 1
        if self._dials is not None:
            return self._dialer_step(body)
        return self._acceptor_step(body)

    # --- inside ---

    def _hello(self, to: str) -> bytes:
        return _HELLO.pack(
            _HELLO_MAGIC, PROTOCOL_VERSION, self._cluster_id, self._own_id.encode(), to.encode(),
            self._coming.get(to, self._presented), self._nonce,
        )  # fmt: skip

    def _dialer_step(self, body: bytes) -> bytes:
        """Step 1: the acceptor's hello and proof arrive; the dialer's proof goes out."""
        if self._step != 1 or len(body) != _HELLO.size + PROOF_BYTES:
            raise LinkError("unexpected handshake frame")
        hello, proof = body[: _HELLO.size], body[_HELLO.size :]
        peer = self._check_hello(hello)
        if peer != self._dials:
            raise LinkError(f"connected to {peer} instead of {self._dials}")
        self._transcript = self._hello_sent + hello
        self._check_proof(_ACCEPTOR, proof, self._keys)
        self._proved(peer, seal=_DIALER, opened=_ACCEPTOR)
        return _plain_frame(self._proof(_DIALER))

    def _acceptor_step(self, body: bytes) -> bytes:
        """Step 1: the dialer's hello; answer with ours and a proof. Step 2: its proof."""
        if self._step == 1:
            self.claimed_id = self._check_hello(body)
            # The dialer does not send which one it holds: with its next nonce it meets the other.
            self._key = self._keys[body[-1] % len(self._keys)]
            answer = self._hello(self.claimed_id)
            self._transcript = body + answer
            return _plain_frame(answer + self._proof(_ACCEPTOR))
        if self._step != 2 or self.claimed_id is None:
            raise LinkError("unexpected handshake frame")
        self._check_proof(_DIALER, body, [self._key])
        self._proved(self.claimed_id, seal=_ACCEPTOR, opened=_DIALER)
        return b""

    def _check_hello(self, hello: bytes) -> str:
        if len(hello) != _HELLO.size:
            raise LinkError("unexpected handshake frame")
        magic, version, cluster, source, target, members, nonce = _HELLO.unpack(hello)
        if magic != _HELLO_MAGIC:
            raise LinkError("the peer does not use this protocol")
        peer = source.rstrip(b"\0").decode("ascii", "replace")
        if version != PROTOCOL_VERSION:
            raise LinkError(
                f"the release of {peer} is incompatible: it uses protocol version "
                f"{version}, and this node uses {PROTOCOL_VERSION}. Stop all nodes, then "
                "start them with the same release"
            )
        if not nonce.startswith(ADMISSION_MARK):
            raise LinkError(
                f"the release of {peer} is too old to run beside this node. Stop all processes of "
                "the venue, then start them with the new release"
            )
        if cluster != self._cluster_id:
            raise LinkError(
                f"the peer belongs to cluster {cluster:016x}, not to {self._cluster_id:016x}"
            )
        if target.rstrip(b"\0") != self._own_id.encode():
            raise LinkError(f"the connection is intended for a node other than {self._own_id}")
        if peer not in self._allowed:
            raise LinkError(f"node {peer!r} may not connect here")
        if members not in self._alike:
            raise LinkError(f"node {peer} has a different list of nodes")
        if members in self._former:
            self._presented = members
        return str(peer)

    def _proof(self, role: bytes) -> bytes:
        return hmac.digest(self._key, b"proof" + role + self._transcript, "sha256")

    def _check_proof(self, role: bytes, proof: bytes, keys: list[bytes]) -> None:
        """It is made with one of these keys, which is the link's from here on."""
        for self._key in keys:
            if hmac.compare_digest(self._proof(role), proof):
                return
        raise LinkError("the peer does not have the cluster key")

    def _proved(self, peer: str, *, seal: bytes, opened: bytes) -> None:
        self._use_keys(self._frames_key(seal), self._frames_key(opened))
        self.peer_id = peer
        self.frame_bytes_max = bounds.RAFT_FRAME_BYTES_MAX

    def _frames_key(self, role: bytes) -> bytes:
        return hmac.digest(self._key, b"frames" + role + self._transcript, "sha256")


def new_nonce() -> bytes:
    """Return the nonce for one handshake."""
    return ADMISSION_MARK + os.urandom(NONCE_BYTES)[len(ADMISSION_MARK) :]


def members_hash(members: frozenset[str]) -> bytes:
    """16 bytes that two nodes have in common if they have the same list of nodes."""
    return blake2b("\n".join(sorted(members)).encode(), digest_size=16).digest()


def _plain_frame(body: bytes) -> bytes:
    return FRAME_HEAD.pack(_NUMBER_BYTES + len(body), 0) + body
