"""PySyncObj's Transport over our own links: framed TCP, authenticated both ways, never blocking.

Called by raft_rules.py from the node's loop. Of each pair of nodes the one with the lower id dials,
so a pair has one connection; a newer authenticated one replaces the older, which is never read
again. Promises: a closed connection is reported when it is read, which is at once unless the owner
is patient (`fds`); messages not sent by then are gone, and `send` returns False; no buffer grows
past its bound (the link is dropped instead).
"""

import socket
from collections import deque
from collections.abc import Callable
from typing import Final

import msgspec

from oms.errors import InvalidConfiguration
from oms.venue.plane.log import LinkError, RankedBase, TransportBase
from oms.venue.plane.log_constants import KEY_BYTES, TIMEOUT_MIN_S
from oms.venue.replication.errors import SCARCE, Report
from oms.venue.replication.frame_stamps import FrameStamps
from oms.venue.replication.journal_format import NODE_ID_BYTES_MAX
from oms.venue.replication.keepalive import CHECK_S, DEAD_CHECKS_MIN, DOUBTFUL_CHECKS, KEEPALIVE
from oms.venue.replication.library import Node, Transport
from oms.venue.replication.raft_link import Link
from oms.venue.replication.raft_messages import Message, decode, encode, from_library
from oms.venue.replication.raft_session import Lists, RaftSession, new_nonce
from oms.venue.replication.raft_sockets import accept, dial, has_failed, listen
from oms.wire.transport import names

_RETRY_FIRST_S: Final = 0.02
_RETRY_MAX_S: Final = 0.2
_SILENCE_MIN_S: Final = 2.0  # The limit for a handshake, and for unacknowledged data.
_STRANGERS_MAX: Final = 16  # accepted connections that have not proved themselves yet
_LOG_AGAIN_S: Final = 10.0


class RankedNode(RankedBase, Node):  # type: ignore[misc]  # the library has no types
    """A member of the cluster; hashes by rank, so that sets of nodes have one order everywhere."""

    def __init__(self, node_id: str, rank: int) -> None:
        super().__init__(node_id)
        self.node_id = node_id
        self.rank = rank


class RaftTransport(TransportBase, Transport):  # type: ignore[misc]  # the library has no types
    """All links of one node."""

    def __init__(
        self,
        node: RankedNode,
        peers: list[RankedNode],
        addresses: dict[str, str],
        *,
        cluster_id: int,
        key: bytes,
        clock: Callable[[], float],
        report: Report,
        stamps: FrameStamps,
        election_timeout_s: float = TIMEOUT_MIN_S,
    ) -> None:
        """Bind and listen. Raises: SettingsError (ids, key or address cannot be used)."""
        super().__init__(None, node, peers)
        _check_ids(addresses)
        if not key or len(key) % KEY_BYTES:
            raise InvalidConfiguration(
                what="cannot use the cluster key",
                why=f"the key has {len(key)} bytes, but {KEY_BYTES} are required",
                do="generate new keys for all nodes",
                read="docs/trouble.md, Startup errors",
            )
        self._node = node
        self._peers = {peer.node_id: peer for peer in peers}
        self._addresses = {name: names.split(addresses[name]) for name in self._peers}
        self._cluster_id = cluster_id
        self._key = key
        self._clock = clock
        self._report = report
        self._stamps = stamps
        # A closed link starts an election, so a link must outlast the election timeout.
        self._silence_s = max(_SILENCE_MIN_S, 2 * election_timeout_s)
        self._lists = Lists(frozenset(addresses))
        self._links: dict[str, Link] = {}  # open ones, by peer
        self._by_fd: dict[int, Link] = {}  # all of them
        self._retry_at_s = {peer: 0.0 for peer in self._peers if node.node_id < peer}
        self._back_off_s = dict.fromkeys(self._retry_at_s, _RETRY_FIRST_S)
        self._attempts: dict[str, int] = {}  # Handshakes with a peer since the last successful one.
        self._message: Message | None = None  # the last one sent
        self._body = b""
        self._is_closed = False
        self._accept_at_s = 0.0  # not before, 0: at any time
        self._log_again_s = 0.0
        self._check_at_s = 0.0  # When the open links are next checked for silence.
        self.refusals: deque[str] = deque(maxlen=64)  # newest last, for status and tests
        listeners = listen(names.split(addresses[node.node_id]))
        self._listeners = {listener.fileno(): listener for listener in listeners}
        # Worked out after a change of links (`_changed`), not at every turn of the loop.
        self._wanted: dict[bool, list[tuple[int, bool, bool]]] = {}  # by `is_patient`
        self._due_s: float | None = None

    # --- what PySyncObj calls ---

    def send(self, node: RankedNode, message: dict[str, str | int] | Message) -> bool:
        """Queue or send one message; False when there is no link to `node`."""
        link = self._links.get(node.node_id)
        if link is None:
            return False
        if message is not self._message:  # one for all followers is encoded once
            if isinstance(message, dict):
                message = from_library(message)
            self._message, self._body = message, encode(message)
        self._send_body(link, self._body)
        return self._links.get(node.node_id) is link

    def destroy(self) -> None:
        """Close every descriptor, without a last message."""
        self._is_closed = True
        for link in list(self._by_fd.values()):
            link.close()
        self._by_fd.clear()
        self._links.clear()
        for listener in self._listeners.values():
            listener.close()

    # --- what raft_log.py and raft_rules.py call ---

    def unsent_bytes(self, node: RankedNode) -> int:
        """Bytes that wait for `node`'s socket."""
        link = self._links.get(node.node_id)
        return link.unsent_bytes if link is not None else 0

    def steady_link(self, node: RankedNode) -> Link | None:
        """The link to `node`, if it is open and has no unsent bytes."""
        link = self._links.get(node.node_id)
        return None if link is None or link.unsent_bytes else link

    def is_connected(self, node: RankedNode) -> bool:
        """Whether both ends of a link to `node` have proved themselves."""
        return node.node_id in self._links

    def connected_names(self) -> list[str]:
        """Return the peers that may have sent a message which this node has yet to read.

        A dialer can send as soon as its hello has been answered, before the link is open here.
        """
        claimed = (link.session.claimed_id for link in self._by_fd.values())
        return sorted({*self._links, *filter(None, claimed)})

    def is_working(self, node: RankedNode) -> bool:
        """Whether there is a link to `node` that has not fallen silent."""
        link = self._links.get(node.node_id)
        return link is not None and link.keepalive.silent_checks < DOUBTFUL_CHECKS

    def fds(self, *, is_patient: bool = False) -> list[tuple[int, bool, bool]]:
        """Descriptors to poll: (fd, want_read, want_write); the same list until it changes.

        `is_patient`: what the other members say need not wake anybody, it is read by `drain`.
        """
        wanted = self._wanted.get(is_patient)
        if wanted is None:
            is_open = not self._accept_at_s and len(self._by_fd) < self._links_max
            wanted = [(fd, is_open, False) for fd in self._listeners]
            for fd, link in self._by_fd.items():
                is_read = not (link.is_connecting or (is_patient and link.session.is_open))
                wanted.append((fd, is_read, link.is_connecting or bool(link.unsent)))
            self._wanted[is_patient] = wanted
        return wanted

    def on_ready(self, fd: int, *, readable: bool, writable: bool) -> None:
        """Read, write, accept or finish connecting; unknown descriptors are ignored."""
        if self._is_closed:
            return
        if fd in self._listeners:
            self._accept(self._listeners[fd])
            return
        link = self._by_fd.get(fd)
        if link is None:
            return
        if link.is_connecting:
            if readable or writable:
                self._connected(link)
            return
        if writable and link.unsent:
            self._flush(link)
        if readable and self._by_fd.get(fd) is link:
            self._read(link)

    def tick(self) -> None:
        """Dial who should be dialed, give up handshakes that hang and links that are silent."""
        now = self._clock()
        if now >= self._accept_at_s > 0:
            self._accept_at_s = 0.0
            self._changed()
        for peer, retry_at_s in self._retry_at_s.items():
            if now >= retry_at_s and not self._is_dialing(peer):
                self._dial(peer, now)
        for link in list(self._by_fd.values()):
            if not link.session.is_open and now >= link.deadline_s:
                self._refuse(link, "the handshake timed out")
        if now >= self._check_at_s:
            self._check_at_s, self._due_s = now + CHECK_S, None
            for link in list(self._links.values()):
                self._keep_alive(link)

    def _keep_alive(self, link: Link) -> None:
        is_due = link.keepalive.check(*link.session.frame_counts)
        if len(link.buffer) != link.checked_bytes:  # A large frame is arriving on a slow link.
            link.checked_bytes, link.keepalive.silent_checks = len(link.buffer), 0
        if link.keepalive.silent_checks >= max(DEAD_CHECKS_MIN, self._silence_s / CHECK_S + 1):
            self._close(link, "the other end has sent nothing for too long")
        elif is_due:
            self._send_body(link, KEEPALIVE)

    def next_deadline_s(self) -> float:
        """When `tick` has something to do, on the caller's clock."""
        if self._due_s is None:
            deadlines = [at for peer, at in self._retry_at_s.items() if not self._is_dialing(peer)]
            deadlines += [x.deadline_s for x in self._by_fd.values() if not x.session.is_open]
            if self._accept_at_s:
                deadlines.append(self._accept_at_s)
            if self._links:
                deadlines.append(self._check_at_s)
            self._due_s = min(deadlines, default=float("inf"))
        return self._due_s

    def drain(self) -> None:
        """Take in what has already arrived, before anybody judges a silence."""
        for fd, link in list(self._by_fd.items()):
            if not link.is_connecting and self._by_fd.get(fd) is link:
                self._read(link)

    def follow(self, reached: dict[str, str], lists: Lists) -> None:
        """Link with these from now on, and with nobody else."""
        self._lists = lists
        for gone in self._peers.keys() - reached.keys() - {self._node.node_id}:
            for link in list(self._by_fd.values()):
                if gone in {link.session.peer_id, link.dials} or not link.session.is_open:
                    self._close(link, f"{gone} is no longer a member")
            for table in (self._peers, self._addresses, self._retry_at_s, self._back_off_s):
                table.pop(gone, None)
        for name in sorted(reached.keys() - self._peers.keys() - {self._node.node_id}):
            ranks = [self._node.rank, *(peer.rank for peer in self._peers.values())]
            self._peers[name] = RankedNode(name, max(ranks) + 1)
            self._addresses[name] = names.split(reached[name])
            if self._node.node_id < name:
                self._retry_at_s[name], self._back_off_s[name] = 0.0, _RETRY_FIRST_S
        self._changed()

    def peer(self, node_id: str) -> RankedNode:
        """A member with which this node links."""
        return self._peers[node_id]

    # --- connecting ---

    def _changed(self) -> None:
        """Of some link: that it is there, that it stands, or whether something waits for it."""
        self._wanted.clear()
        self._due_s = None

    @property
    def _links_max(self) -> int:
        return 2 * len(self._peers) + _STRANGERS_MAX

    def _is_dialing(self, peer: str) -> bool:
        if peer in self._links:
            return True
        return any(link.dials == peer for link in self._by_fd.values())

    def _session(self, dials: str | None) -> RaftSession:
        return RaftSession(
            cluster_id=self._cluster_id,
            key=self._key,
            own_id=self._node.node_id,
            members=self._lists.members,
            dials=dials,
            nonce=new_nonce(),
            alike=self._lists.alike,
            coming=self._lists.coming,
            former=self._lists.former,
            attempt=self._attempts.get(dials or "", 0),
        )

    def _dial(self, peer: str, now: float) -> None:
        self._changed()
        self._retry_at_s[peer] = now + self._back_off_s[peer]
        self._back_off_s[peer] = min(2 * self._back_off_s[peer], _RETRY_MAX_S)
        host, port = self._addresses[peer]
        address = names.look_up(host)
        sock = None if address is None else dial((address, port), self._silence_s)
        if sock is None:
            return
        link = Link(sock, self._session(peer), peer)
        link.deadline_s = now + self._silence_s
        self._by_fd[sock.fileno()] = link

    def _connected(self, link: Link) -> None:
        if has_failed(link.sock):
            self._forget(link)
            return
        link.is_connecting = False
        if link.dials is not None:
            self._attempts[link.dials] = self._attempts.get(link.dials, 0) + 1
        self._changed()
        self._put(link, link.session.start())

    def _accept(self, listener: socket.socket) -> None:
        while len(self._by_fd) < self._links_max:
            try:
                sock = accept(listener, self._silence_s)
            except OSError as error:
                if error.errno not in SCARCE:
                    raise
                self._rest(error)
                return
            if sock is None:
                return
            link = Link(sock, self._session(None), None)
            link.deadline_s = self._clock() + self._silence_s
            self._by_fd[sock.fileno()] = link
            self._changed()

    def _rest(self, error: OSError) -> None:
        """Whoever dials stays at the door until the system has what it takes to let them in."""
        self._changed()
        now = self._clock()
        self._accept_at_s = now + _RETRY_MAX_S
        if now >= self._log_again_s:
            self._log_again_s = now + _LOG_AGAIN_S
            self._report("raft_links_wait", {"reason": error.strerror or str(error)})

    def _opened(self, link: Link) -> None:
        """The handshake is through: this link replaces an older one to the same peer."""
        peer_id = link.session.peer_id
        if peer_id is None:
            return
        older = self._links.get(peer_id)
        if older is not None:
            self._close(older, "replaced by a newer connection")
        self._links[peer_id] = link
        self._attempts.pop(peer_id, None)
        self._changed()
        if peer_id in self._back_off_s:
            self._back_off_s[peer_id] = _RETRY_FIRST_S
        self._onNodeConnected(self._peers[peer_id])
        if not link.is_closed:
            self._send_body(link, KEEPALIVE)  # Release 0.39.0 counts silence only after this.

    # --- reading: called by oms/venue/plane/log_links.pxi for each frame ---

    def _shake_hands(self, link: Link, body: bytes) -> None:
        answer = link.session.handshake(body)
        if answer:
            self._put(link, answer)
        if link.session.is_open and not link.is_closed:  # its end may be gone by now
            self._opened(link)

    def _on_body(self, node: RankedNode, body: bytes) -> None:
        if body == KEEPALIVE:
            return
        try:
            message = decode(body)
        except msgspec.DecodeError as error:
            raise LinkError(str(error)) from None
        self._onMessageReceived(node, message)

    # --- writing ---

    def _put(self, link: Link, data: bytes) -> None:
        had_unsent = bool(link.unsent)
        try:
            link.put(data)
        except LinkError as error:
            self._close(link, str(error))
        except OSError as error:
            self._close(link, error.strerror or str(error))
        else:
            if link.unsent and not had_unsent:
                self._changed()

    def _flush(self, link: Link) -> None:
        try:
            link.flush()
        except OSError as error:
            self._close(link, error.strerror or str(error))
        else:
            if not link.unsent:
                self._changed()

    # --- ending ---

    def _refuse(self, link: Link, reason: str) -> None:
        """The other end is wrong, not merely gone: say so."""
        name = link.session.peer_id or link.dials or "an unidentified peer"
        text, now = f"{name}: {reason}", self._clock()
        if text not in self.refusals or now >= self._log_again_s:
            self._log_again_s = now + _LOG_AGAIN_S  # a peer with a wrong key tries all the time
            self._report("raft_link_refused", {"peer": name, "reason": reason})
        self.refusals.append(text)
        self._close(link, reason)

    def _close(self, link: Link, reason: str) -> None:
        peer_id = link.session.peer_id
        was_open = peer_id is not None and self._links.get(peer_id) is link
        self._forget(link)
        if was_open and peer_id is not None:
            del self._links[peer_id]
            if peer_id in self._retry_at_s:
                self._retry_at_s[peer_id] = self._clock() + _RETRY_FIRST_S
                self._changed()
            self._report("raft_link_lost", {"peer": peer_id, "reason": reason})
            self._onNodeDisconnected(self._peers[peer_id])

    def _forget(self, link: Link) -> None:
        self._changed()
        self._by_fd.pop(link.sock.fileno(), None)
        link.close()


def _check_ids(addresses: dict[str, str]) -> None:
    wrong = [n for n in addresses if not n.isascii() or not 0 < len(n) <= NODE_ID_BYTES_MAX]
    if wrong:
        raise InvalidConfiguration(
            what="cannot use the list of nodes",
            why=f"{wrong}: a node ID must have 1 to {NODE_ID_BYTES_MAX} ASCII characters",
            do="correct the list in node.toml",
            read="docs/trouble.md, Startup errors",
        )
