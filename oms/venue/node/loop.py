"""The single thread: poll, read, propose, tick the log, publish; it blocks and never spins.

Called by the composition root. The order within a turn is fixed: what came in, which may
commit an entry; its events go out; then the next entry, and what may wait; then the clock's chores.
Everything on the path of an order runs here and nowhere else, so nothing in the node needs a lock.
While nothing happens except orders, the compiled `SteadyLoop` takes the turns.
"""

import math
from functools import partial
from typing import Final

import msgspec

from oms.bounds import HAND_OVER_NS, STATUS_PERIOD_NS, TOPIC_HEARTBEAT_NS
from oms.messages import link
from oms.messages.commands import GatewayLost
from oms.messages.reasons import RejectReason
from oms.venue.node.events.event_index import CHUNK_RECORDS
from oms.venue.node.events.outputs_fetch import OutputsFetch
from oms.venue.node.monitors.cpu_watch import CpuWatch
from oms.venue.node.parts import NodeParts
from oms.venue.node.peer import Peer, recent_statuses
from oms.venue.node.peer_pace import PeerPace
from oms.venue.node.polling import LogFds, Polling
from oms.venue.node.rule_floor import RuleFloor
from oms.venue.node.serving.transfers import transfer_to_any
from oms.venue.node.snapshot_turn import take_snapshots
from oms.venue.node.status import FENCED, status_line
from oms.venue.node.succession import Succession
from oms.venue.plane.node import SteadyLoop
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.venue.replication.port import ROOM_AMPLE, ROOM_RESERVE, LogStatus
from oms.wire import frames
from oms.wire.transport import topics
from oms.wire.transport.connections import Connections
from oms.wire.transport.sockets import READABLE_OR_BROKEN, WRITABLE, Socket

HINT_EVERY_NS: Final = 10_000_000  # status frames that answer pushes to a follower
REPUBLISHED_ENTRIES_MAX: Final = 1_024  # a new leader further behind than this first catches up
LEADER_HEARD_NS: Final = 1_500_000_000  # by then a leader's frames have the commit index
HAND_OVER_ROUND_TRIPS: Final = 4  # A stopping leader waits for these in addition to HAND_OVER_NS.
LOST_ENTRIES: Final = "this node is fenced, because it has lost entries that it had acknowledged"
_NS_PER_MS: Final = 1_000_000

_NO_FDS: Final[LogFds] = []

_decode_status = msgspec.msgpack.Decoder(link.Status).decode


class Loop:
    """Runs one node until it is asked to stop."""

    def __init__(self, parts: NodeParts, cpu_watch: CpuWatch | None = None) -> None:
        """A loop that runs in virtual time has no `cpu_watch`."""
        self._p = parts
        self._cpu_watch = cpu_watch
        self._polling = Polling()
        self._steady = SteadyLoop(parts.log, parts.ingress, parts.replica, self._polling.poller)
        self._is_reading_pull = False
        self._has_pushes = False  # PULL may have something for the leader
        self._status: LogStatus = parts.status.loop_state.log  # its indexes are of the last period
        self._changes = -1  # of the log, when its status was read
        self._earlier_last_index = parts.log.status().last_index  # Of the previous status period.
        self._sent_count = 0
        self._is_fenced = False
        self._is_open = False  # commands may come: it leads, and has the genesis
        self._heard_from_ns = parts.clock.monotonic_ns() + LEADER_HEARD_NS
        self._status_due_ns = 0
        self._heartbeat_due_ns = 0
        self._hinted_ns = 0
        self._signaled: frozenset[str] = frozenset()
        self._polling.watch(parts.wakeup.read_fd, lambda _now: parts.wakeup.clear())
        self._polling.watch(parts.zap.socket, lambda _now: parts.zap.on_readable())
        for places in parts.zap.places.values():
            self._polling.watch(places.monitor, partial(_count, places))
        self._polling.watch(parts.requests.socket, parts.requests.on_readable)
        self._polling.watch(parts.feed.socket, lambda _now: parts.feed.on_readable())
        parts.zap.knows_users = False
        self._peers = list(parts.peers)
        self._peer_pace = PeerPace()
        self._succession = Succession(parts, self._peers)
        self._rule_floor = RuleFloor(parts, self._peers)
        for peer in self._peers:
            self._watch_peer(peer)
        self.successor = ""  # the node that has this one's place
        self._fetch = parts.fetch
        if parts.fetch is not None:
            for other in parts.fetch.peers:
                self._polling.watch(other.socket, partial(parts.fetch.on_readable, other))
        parts.snapshots.wake_by(parts.wakeup.write_fd)
        parts.log.set_may_lead(parts.clock_watch.may_lead)
        if parts.log.status().has_lost_entries:
            self._fence_for_loss()

    def run(self) -> None:
        """Turn until a stop is wanted; a leader then hands over first, so that nobody waits."""
        while not self._p.wakeup.is_end_wanted:
            self._turn()
        if self._status.role == "leader" and not self._is_fenced:
            self._hand_over()

    def _hand_over(self) -> None:
        parts, now_ns = self._p, self._p.clock.monotonic_ns()
        refusal = transfer_to_any(parts.log, self._succession.preferred(now_ns))
        if refusal:
            parts.say.info("not_handed_over", reason=refusal)
            return
        until_ns = now_ns + HAND_OVER_NS + HAND_OVER_ROUND_TRIPS * parts.clock_watch.round_trip_ns
        while self._status.role == "leader" and parts.clock.monotonic_ns() < until_ns:
            self._turn()
            if self._is_fenced or not parts.log.status().is_transferring:
                return

    # ---- one turn

    def _turn(self) -> None:
        self._prepare_wait()
        if self._steady.is_active:
            self._general_turn(self._steady.run())
        else:
            self._general_turn(self._polling.wait(self._sleep_ms()))

    def _prepare_wait(self) -> None:
        """Choose what to poll, and begin the steady loop if only orders are expected."""
        parts = self._p
        self._poll_pull()
        now_ns = parts.clock.monotonic_ns()
        wanted_ns = self._steady_ns(now_ns)
        granted_s = parts.log.begin_steady(wanted_ns / 1e9) if wanted_ns > 0 else 0.0
        self._polling.watch_log(_NO_FDS if self._is_fenced else parts.log.fds())
        if granted_s:
            self._steady.begin(
                is_leading=self._status.role == "leader",
                until_ns=now_ns + math.ceil(granted_s * 1e9),
                clock_offset_ns=parts.clock_watch.offset_ns + parts.clock.log_ahead_ns,
                event_seq_max=parts.event_log.event_seq + CHUNK_RECORDS - parts.index.lag,
                has_waiting_readers=parts.requests.has_waiting,
            )

    def _steady_ns(self, now_ns: int) -> int:
        """The time until this node needs a general turn, apart from what its log needs."""
        parts = self._p
        if self._is_fenced or self._fetch is not None or parts.log.changes != self._changes:
            return 0
        if parts.feed.is_behind or parts.feed.has_heartbeats or parts.requests.transfers:
            return 0
        left_ns = min(self._chores_due_ns - now_ns, parts.requests.wait_ns(now_ns))
        if self._status.role != "leader":
            return left_ns
        takes_orders = self._is_open and self._is_reading_pull and parts.egress.is_leading
        if not (takes_orders and parts.sequencer.is_plain and parts.clock_watch.may_stamp):
            return 0
        expiry_ns = parts.sequencer.next_due_ns
        return min(left_ns, expiry_ns - parts.clock.log_ns()) if expiry_ns else left_ns

    def _general_turn(self, ready: list[tuple[Socket | int, int]]) -> None:
        parts, egress = self._p, self._p.egress
        now_ns = parts.clock.monotonic_ns()
        self._dispatch(ready, now_ns)
        if egress.has_events:
            egress.publish_events(parts.clock.log_ns())
        if not self._is_fenced:
            if self._has_pushes:
                self._read_pull(now_ns)
            self._propose()
            parts.log.tick()
            self._note_role(now_ns)
            if parts.requests.transfers:
                self._run_transfers(now_ns)
        if egress.has_events or parts.feed.is_behind:
            egress.flush(parts.clock.log_ns())
        parts.requests.run(now_ns)
        if parts.index.lag >= CHUNK_RECORDS:
            parts.index.catch_up()
        self._chores(now_ns)
        sent_count = parts.requests.sent_count + parts.feed.sent_count
        if sent_count != self._sent_count or self._fetch is not None:
            self._sent_count = sent_count
            self._polling.sent()

    def _run_transfers(self, now_ns: int) -> None:
        transfers, peers = self._p.requests.transfers, recent_statuses(self._peers, now_ns)
        transfers.voters = [peer.node_id for peer in peers if not peer.is_joining]
        transfers.preferred = self._succession.preferred(now_ns)
        transfers.run(self._p.log, self._status, now_ns)

    def _sleep_ms(self) -> int:
        """How long nothing needs doing; whole milliseconds, rounded up, so as not to spin."""
        parts, time_ns = self._p, self._p.clock.log_ns()
        if parts.feed.is_behind or parts.feed.has_heartbeats:
            return 0
        now_ns = parts.clock.monotonic_ns()
        due_ns = min(self._chores_due_ns - now_ns, parts.requests.wait_ns(now_ns))
        if not self._is_fenced:
            due_ns = min(due_ns, int(parts.log.next_deadline_s() * 1e9))
        expiry_ns = parts.sequencer.next_due_ns
        if expiry_ns > time_ns and self._status.is_accepting:
            due_ns = min(due_ns, expiry_ns - time_ns)
        if (proposal_ns := self._proposal_wait_ns(time_ns)) is not None:
            due_ns = min(due_ns, proposal_ns)
        return max(0, math.ceil(due_ns / _NS_PER_MS))

    def _proposal_wait_ns(self, time_ns: int) -> int | None:
        """Also what fell due since this turn proposed: nothing else would wake the loop for it."""
        parts = self._p
        if not self._status.is_accepting or self._is_fenced or not parts.clock_watch.may_stamp:
            return None
        return parts.sequencer.wait_ns(parts.log, time_ns)

    def _propose(self) -> None:
        """Stamp and propose, but never by a clock that is known to be wrong."""
        parts = self._p
        if not self._status.is_accepting:
            return
        now_ns = parts.clock.now_ns()
        log_ns = now_ns + parts.clock.log_ahead_ns
        if not parts.sequencer.has_work(parts.log, log_ns):
            return
        if parts.clock_watch.has_stepped(now_ns, parts.clock.monotonic_ns()):
            self._look_at_clock()
            self._status_due_ns = 0  # This ends the sparse statuses, in both directions.
        if parts.clock_watch.may_stamp:
            parts.sequencer.run(parts.log, log_ns)

    def _look_at_clock(self) -> None:
        parts, watch = self._p, self._p.clock_watch
        before, clock = watch.may_lead, parts.clock
        may_lead = watch.look(clock.now_ns(), clock.monotonic_ns(), is_compared=clock.is_compared)
        if may_lead != before and not self._is_fenced:
            parts.log.set_may_lead(may_lead)
            self._status_due_ns = 0
            parts.say.info("clock", may_lead=may_lead, skew_ms=watch.skew_ns // _NS_PER_MS)

    def _dispatch(self, ready: list[tuple[Socket | int, int]], now_ns: int) -> None:
        """Errors and hang-ups count as readable: the read will say what it is."""
        handlers = self._polling.handlers
        for source, events in ready:
            handler = handlers.get(source)
            if handler is not None:
                handler(now_ns)
            elif isinstance(source, int) and not self._is_fenced:
                is_readable = events & READABLE_OR_BROKEN != 0
                self._p.log.on_ready(source, readable=is_readable, writable=events & WRITABLE != 0)

    def _poll_pull(self) -> None:
        """Poll PULL only while it will be read, or the poll would return for nothing, for ever."""
        if self._status.role == "leader" and not self._is_fenced:
            wanted = self._is_open and self._p.sequencer.has_room
        else:
            wanted = True
        if wanted == self._is_reading_pull:
            return
        self._is_reading_pull = wanted
        if wanted:
            self._polling.watch(self._p.ingress.socket, self._on_pushes)
        else:
            self._polling.unwatch(self._p.ingress.socket)

    # ---- in

    @property
    def _has_genesis(self) -> bool:
        """A snapshot from within the genesis would lose the rest of it."""
        return self._p.replica.entries_applied >= self._p.genesis_entries

    def _read_pull(self, now_ns: int) -> None:
        self._has_pushes = False
        if self._is_open:
            ingress = self._p.ingress
            if ingress.drain(now_ns):
                self._polling.drained(ingress.socket)

    def _on_pushes(self, now_ns: int) -> None:
        if self._status.role == "leader" and not self._is_fenced:
            self._has_pushes = True  # `_read_pull` takes them in this turn
            return
        if self._p.ingress.read_away() and now_ns - self._hinted_ns >= HINT_EVERY_NS:
            self._hinted_ns = now_ns
            self._status_due_ns = 0

    def _watch_peer(self, peer: Peer) -> None:
        """A peer's status needs no general turn, because any consequence ends the steady state."""
        read = partial(self._read_peer, peer, ZmqSocket(peer.socket))
        self._polling.watch(peer.socket, read)
        self._steady.handle_aside(peer.socket, read)

    def _read_peer(self, peer: Peer, reader: ZmqSocket, _now_ns: int) -> None:
        while (message := reader.receive_message()) is not None:
            peer.watchdog.received()
            topic, frame = message
            is_sparse = topic == topics.SPARSE_STATUS
            monotonic_ns = self._p.clock.monotonic_ns()
            if is_sparse:
                peer.sparse_heard_ns = monotonic_ns
            if is_sparse == peer.is_sparse:
                status = _decode_status(frames.unpack(frame)[1])
                peer.status, peer.heard_ns = status, monotonic_ns
                self._take_status(status, monotonic_ns)
        self._polling.drained(peer.socket)

    def _take_status(self, peer: link.Status, monotonic_ns: int) -> None:
        parts, watch = self._p, self._p.clock_watch
        for by in peer.replaced:
            if by.old == parts.status.node_id:
                self.successor = by.node_id
                parts.wakeup.is_stop_wanted = True
                parts.log.end_steady()
        is_credible = parts.clock.hear(peer)
        if self._is_fenced:
            return
        if self._status.needs_admission:
            parts.log.note_peer_term(peer.term)
        if is_credible:
            watch.heard(
                peer.node_id,
                peer.timestamp_ns,
                monotonic_ns,
                sent_ns=peer.monotonic_ns,
                echo_ns=dict(peer.clock_echoes).get(parts.status.node_id),
            )
            if watch.is_falling_behind(peer.node_id):
                self._peer_pace.wake(monotonic_ns)
        if not watch.may_stamp:
            parts.log.end_steady()
            self._look_at_clock()
        for lost in peer.lost_entries:
            if lost.node_id == parts.status.node_id and parts.log.confirm_loss(lost, peer.term):
                self._fence_for_loss()
                return
        self._compare(peer)

    # ---- roles

    def _note_role(self, now_ns: int) -> None:
        """Most turns change nothing: then the log's status is not asked for."""
        parts = self._p
        is_waiting = self._status.role == "leader" and not parts.egress.is_leading
        if parts.log.changes != self._changes or is_waiting or parts.requests.transfers:
            self._read_status(now_ns)
        is_open = self._is_open = self._status.is_accepting and self._has_genesis
        loop_state = parts.status.loop_state
        # Both are compared: a change of role closes the requests before the status has it.
        if parts.requests.is_accepting != is_open or loop_state.is_accepting != is_open:
            parts.requests.is_accepting = loop_state.is_accepting = is_open
            self._status_due_ns = 0

    def _read_status(self, now_ns: int) -> None:
        """Where the log stands, and what follows from it."""
        parts = self._p
        self._changes = parts.log.changes
        before, status = self._status, parts.log.status()
        self._status = parts.status.loop_state.log = status
        self._is_open &= status.is_accepting
        is_changed = (
            status.role != before.role
            or status.term != before.term
            or status.leader_id != before.leader_id
            or status.is_accepting != before.is_accepting
        )
        if is_changed:
            self._change_role(before, status, now_ns)
        for lost in status.lost_entries:
            if lost not in before.lost_entries:
                parts.say.warning("entries_lost", peer=lost.node_id, log_index=lost.log_index)
        if status.has_withdrawn_keys:
            parts.wakeup.is_stop_wanted = True
        if status.room != before.room:
            self._change_room(status.room)
        for by in status.replaced[len(before.replaced) :]:
            parts.digests.forget(by.old)
            peer = parts.join(by)
            if peer is not None:
                self._peers.append(peer)
                self._watch_peer(peer)
        if status.role == "leader" and not parts.egress.is_leading:
            self._publish_when_caught_up(status)

    def _change_role(self, before: LogStatus, status: LogStatus, now_ns: int) -> None:
        parts = self._p
        self._status_due_ns = 0
        if before.is_accepting:
            parts.sequencer.clear()
            parts.requests.stop_accepting()
        if parts.egress.is_leading and (status.role != "leader" or status.term != before.term):
            parts.egress.follow()
        if status.is_accepting:
            parts.sequencer.start_leading(parts.replica.entries_applied)
            parts.index.catch_up()
            parts.leases.restart(parts.replica.gateways(), now_ns)
        parts.say.info(
            "role",
            role=status.role,
            term=status.term,
            leader=status.leader_id,
            accepting=status.is_accepting,
            commit_index=status.commit_index,
        )

    def _change_room(self, room: str) -> None:
        parts = self._p
        parts.sequencer.is_squeezed = room == ROOM_RESERVE
        self._status_due_ns = 0
        say = parts.say.info if room == ROOM_AMPLE else parts.say.error
        say("room", room=room, journal_bytes=self._status.journal_bytes)

    def _publish_when_caught_up(self, status: LogStatus) -> None:
        """A leader publishes from the start, unless it has a restart's replay before it."""
        behind = status.last_index - status.applied_index
        if status.is_accepting or behind <= REPUBLISHED_ENTRIES_MAX:
            self._p.egress.lead(status.term)

    def _compare(self, peer: link.Status) -> None:
        digests, say = self._p.digests, self._p.say
        if peer.node_id in self._status.of_other_history or not digests.compare(peer):
            return
        log = self._p.log.status()
        if peer.role != FENCED and peer.node_id in {*log.unreachable, *log.of_other_history}:
            digests.forget(peer.node_id)  # Only a link shows that the peer has the same history.
            return
        part, log_index = digests.difference(peer.node_id)
        say.error("digest_differs", peer=peer.node_id, part=part, log_index=log_index)
        if digests.must_fence:
            say.error(
                "fenced", reason="this node's state differs from that of a majority of the cluster"
            )
            self._fence()

    def _fence_for_loss(self) -> None:
        parts = self._p
        self._status = parts.status.loop_state.log = parts.log.status()
        parts.say.error("fenced", reason=f"{LOST_ENTRIES}; replace it under a new name")
        parts.requests.refusal = LOST_ENTRIES
        self._fence()

    def _fence(self) -> None:
        """Leave the group: no vote, no lead, no events; status goes on, for whoever looks."""
        parts = self._p
        self._is_fenced = True
        self._is_open = False
        parts.egress.follow()
        parts.requests.stop_accepting()
        parts.requests.transfers.refuse_all("this node is fenced")
        parts.sequencer.clear()
        parts.status.loop_state.is_fenced = True
        parts.status.loop_state.is_accepting = False
        parts.log.close()
        self._status_due_ns = 0

    # ---- chores

    @property
    def _chores_due_ns(self) -> int:
        watch, due_ns = self._cpu_watch, self._status_due_ns
        return min(due_ns, watch.due_ns) if watch is not None and watch.due_ns else due_ns

    def _chores(self, now_ns: int) -> None:
        parts, watch = self._p, self._cpu_watch
        if watch is not None and (now_ns >= watch.due_ns if watch.due_ns else self._is_open):
            watch.sample(now_ns, is_leading=self._is_open)
            parts.status.loop_state.wake_delay_ns = watch.delay_ns
        if parts.feed.has_heartbeats:
            parts.egress.send_heartbeats(parts.clock.log_ns())
        if self._fetch is not None and self._fetch.is_over:
            self._end_fetch(self._fetch)
        if now_ns < self._status_due_ns:
            return
        elapsed_ns = (now_ns - parts.status_phase_ns) % STATUS_PERIOD_NS
        self._status_due_ns = now_ns - elapsed_ns + STATUS_PERIOD_NS
        parts.clock.tick(parts.replica.engine.last_timestamp_ns, is_leading=self._is_open)
        self._look_at_clock()
        parts.slow_syncs.check(now_ns)
        self._replace_silent_sockets(now_ns)
        if self._fetch is not None:
            self._fetch.run(now_ns)
        if not self._is_fenced:
            self._succession.run(now_ns, is_leading=self._is_open)
            self._read_status(now_ns)
        self._rule_floor.run(now_ns, is_leading=self._is_open)
        status = parts.status.status()
        self._publish_status(status, now_ns)
        has_replayed = self._has_replayed(now_ns)
        parts.supervisor.turned(now_ns, status_line(status), is_ready=has_replayed)
        parts.zap.knows_users |= self._has_applied_log
        peers, knows_log = recent_statuses(self._peers, now_ns), parts.zap.knows_users
        parts.requests.logins.check_fitness(status, peers, now_ns, has_applied_log=knows_log)
        self._earlier_last_index = self._status.last_index
        if has_replayed:
            parts.index.previous.prepare()
            parts.index.previous.recheck(now_ns)
            parts.days.old_days.recheck()
        parts.event_log.flush()
        parts.index.catch_up()  # The first read takes the checksums, so it must precede any damage.
        parts.event_log.write_back()
        parts.event_log.allocate()
        parts.log.set_storage_ok(parts.event_log.has_room)
        parts.log.note_trading_date(parts.days.trading_date)
        parts.requests.answer_waiting(now_ns)
        rejects = parts.replica.tally.rejects
        full, limited = rejects[RejectReason.CAPACITY], rejects[RejectReason.RATE_LIMIT]
        parts.requests.usage.run(now_ns, reject_count=full, rate_limit_count=limited)
        if now_ns >= self._heartbeat_due_ns:
            self._heartbeat_due_ns = now_ns + TOPIC_HEARTBEAT_NS
            parts.feed.start_heartbeats()
            parts.zap.disconnect_withdrawn()
        self._detect_failures(now_ns)
        if self._is_fenced:
            parts.requests.refuse_snapshots("this node is fenced, so its state must not be saved")
        else:
            take_snapshots(parts, self._status, has_genesis=self._has_genesis)

    def _publish_status(self, status: link.Status, now_ns: int) -> None:
        """Publish this node's status, and choose which of the peers' statuses it receives."""
        pace, clock_offset_ns = self._peer_pace, self._p.clock_watch.offset_ns
        pace.observe(status, clock_offset_ns, now_ns)
        self._p.egress.publish_status(status, is_idle=pace.is_idle(now_ns))
        for peer in self._peers:
            if pace.is_sparse_enough(peer, now_ns) != peer.is_sparse:
                peer.is_sparse = not peer.is_sparse
                change = peer.socket.unsubscribe if peer.is_sparse else peer.socket.subscribe
                change(topics.STATUS)
                # The change may have consumed the socket's notice of a waiting message.
                self._read_peer(peer, ZmqSocket(peer.socket), now_ns)

    def _detect_failures(self, now_ns: int) -> None:
        parts = self._p
        before, self._signaled = self._signaled, parts.signaled()
        if self._signaled != before and not self._is_fenced:
            parts.log.set_signaled(self._signaled)
        if not self._is_open:
            return
        parts.requests.standby.expire(now_ns)
        failed = parts.requests.gateways.failed(self._signaled)
        lost = parts.leases.expired(now_ns, is_reading=self._is_reading_pull, failed=failed)
        for gateway_id in lost:
            parts.say.warning("gateway_lost", gateway_id=gateway_id)
            parts.sequencer.offer_own(GatewayLost(gateway_id))

    def _replace_silent_sockets(self, now_ns: int) -> None:
        for peer in self._peers:
            peer.watchdog.expect(now_ns)
            if peer.must_reconnect(now_ns):
                self._steady.remove_side_handler(peer.socket)
                self._reconnect(peer)
                self._watch_peer(peer)
        if self._fetch is not None:
            for peer in self._fetch.peers:
                if peer.must_reconnect(now_ns):
                    self._reconnect(peer)
                    self._polling.watch(peer.socket, partial(self._fetch.on_readable, peer))

    def _reconnect(self, peer: Peer) -> None:
        self._polling.unwatch(peer.socket)
        peer.socket, peer.is_sparse = self._p.reconnect(peer.socket), False

    @property
    def _has_applied_log(self) -> bool:
        """Whether a leader has confirmed the whole log, apart from entries that are in flight."""
        log = self._status
        needed_index = min(log.last_index - 1, self._earlier_last_index)
        is_confirmed = log.leader_id is not None and log.commit_index >= needed_index
        return is_confirmed and self._has_genesis and log.applied_index >= log.commit_index

    def _has_replayed(self, now_ns: int) -> bool:
        """Everything that is known to be committed is applied. Only a leader knows what is; a node
        that hears none has done what it can.
        """
        log = self._status
        return self._is_fenced or (
            now_ns >= self._heard_from_ns and log.applied_index >= log.commit_index
        )

    def _end_fetch(self, fetch: OutputsFetch) -> None:
        """The outputs are all there: from now on they are replayed to whoever asks."""
        for peer in fetch.peers:
            self._polling.unwatch(peer.socket)
        fetch.close()
        self._fetch = None
        self._p.index.restart()


def _count(places: Connections, _now_ns: int) -> None:
    places.on_readable()
