"""ROUTER: answers gateways, feed readers and administrators (oms/venue/protocol.md).

Called by the loop. Promises: a bounded number of answers a turn, each of bounded size; every
request gets one answer, if only a Refusal; a submit is answered by its committed outcome, by
NotLeader, or by words that say the outcome is unknown and that the same command may be sent again.
"""

import itertools
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

import msgspec

from oms.bounds import EVENT_BYTES, REQUEST_WAIT_NS, REQUESTS_PER_TURN, REQUESTS_WAITING_MAX
from oms.messages import link
from oms.messages.admin_commands import AdminCommand
from oms.messages.commands import Login, NewOrder
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, unpack_event
from oms.runtime.process_log import Log
from oms.venue.node.leases import Leases
from oms.venue.node.monitors.slow_requests import INVALID, SlowRequests
from oms.venue.node.sequencer import Sequencer
from oms.venue.node.serving import conditional_orders
from oms.venue.node.serving.gateway_list import GatewayList
from oms.venue.node.serving.host_requests import HostRequest, HostRequests
from oms.venue.node.serving.login_requests import LoginRequests
from oms.venue.node.serving.queries import Queries
from oms.venue.node.serving.reads import Reads
from oms.venue.node.serving.rehearsals import Rehearsals
from oms.venue.node.serving.replies import Asker, Replies
from oms.venue.node.serving.standby_gateways import StandbyGateways
from oms.venue.node.serving.transfers import Transfers
from oms.venue.plane.zmq_socket import ZmqSocket
from oms.wire.transport.connections import Connections
from oms.wire.transport.keys import Role, role_of
from oms.wire.transport.request_queue import Request, RequestQueue
from oms.wire.transport.sockets import Socket

_OUTCOMES: Final = frozenset(
    {
        EventKind.ORDER_ACCEPTED,
        EventKind.ORDER_REJECTED,
        EventKind.COMMAND_IGNORED,
        EventKind.ADMIN_APPLIED,
        EventKind.ADMIN_REJECTED,
        EventKind.ALREADY_APPLIED,
        EventKind.GAP,
        EventKind.COMMAND_EXPIRED,
    }
)

Submittable = Login | AdminCommand | NewOrder
_decode = msgspec.msgpack.Decoder(link.Request).decode


@dataclass(frozen=True, slots=True)
class _Submitted:
    """A submit whose entry is not applied yet."""

    asker: Asker
    command: Submittable
    until_ns: int


class Requests:
    """The `router` socket and the requests that cannot be answered at once."""

    def __init__(
        self,
        socket: Socket,
        *,
        queries: Queries,
        sequencer: Sequencer,
        leases: Leases,
        standby: StandbyGateways,
        host: HostRequests,
        slow: SlowRequests,
        not_leader: Callable[[], link.NotLeader],
        say: Log,
        is_test_venue: bool = False,
        connections: Connections | None = None,
    ) -> None:
        self._queries = queries
        self._is_test_venue = is_test_venue
        self.socket = socket
        self.queue = RequestQueue(ZmqSocket(socket), connections, say)
        self._has_read = False  # This turn has served its share of the queue.
        self._replies = Replies(socket, queries, slow)
        self._host = host
        self.slow = slow
        self.refusal = ""  # While it is set, the node answers no request about its state.
        self._sequencer = sequencer
        self._leases = leases
        self.standby = standby
        self.gateways = GatewayList(leases)
        self._not_leader = not_leader
        self._submitted: dict[int, _Submitted] = {}
        self._tokens = itertools.count(1)
        self._reads = Reads(
            self._replies,
            queries=queries,
            sequencer=sequencer,
            tokens=self._tokens,
            not_leader=not_leader,
        )
        self.usage = queries.usage
        self._rehearsals = Rehearsals(queries.engine, say)
        self.transfers = Transfers(self._replies)
        self.logins = LoginRequests(self._replies, queries)
        self._snapshot_wanted: list[Asker] = []
        self._snapshot_waiting: list[Asker] = []  # for the one that is being written
        self.is_accepting = False

    @property
    def sent_count(self) -> int:
        return self._replies.sent_count

    def on_readable(self, now_ns: int) -> None:
        """Read a bounded number of requests, and answer those that can be answered at once."""
        self._has_read = True
        for message in self.queue.take(REQUESTS_PER_TURN):
            began_ns = self.slow.monotonic_ns()
            self.slow.finished(self._serve(message, now_ns), began_ns)

    def _serve(self, message: Request, now_ns: int) -> str:
        """Return the kind of the request."""
        asker = Asker(message.identity, message.request_id, role_of(message.key_name))
        try:
            request = _decode(message.body)
        except (ValueError, RecursionError) as error:
            self._replies.refuse(asker, f"invalid request: {error}")
            return INVALID
        if self.refusal and not isinstance(request, link.GetStatus | link.AcceptClock):
            self._replies.refuse(asker, self.refusal)
        elif message.feed_key is not None:
            self.logins.take(asker, message.feed_key, request, now_ns)
        elif isinstance(request, link.AnnounceGateway):
            named = msgspec.structs.replace(request, key_name=message.key_name)
            self._dispatch(asker, named, now_ns)
        else:
            self._dispatch(asker, request, now_ns)
        return type(request).__name__

    def _dispatch(self, asker: Asker, request: link.Request, now_ns: int) -> None:
        if isinstance(request, link.Submit):
            self._submit(asker, request.command, now_ns)
        elif isinstance(request, link.SubmitOrder):
            self._submit_order(asker, request, now_ns)
        elif isinstance(request, link.CreateSnapshot):
            if self._is_admin(asker, "create snapshots") and self._has_place(asker):
                self._snapshot_wanted.append(asker)
        elif isinstance(request, link.TransferLeadership | link.ReplaceNode):
            if self._is_admin(asker, "transfer leadership or replace nodes") and self._has_place(
                asker
            ):
                self.transfers.take(asker, request)
        elif isinstance(request, HostRequest):
            if self._is_admin(asker, f"send {type(request).__name__}"):
                self._host.serve(self._replies, asker, request)
        elif isinstance(request, link.RehearseCapacity):
            if self._is_admin(asker, "rehearse a change of capacities"):
                self._replies.answer(asker, self._rehearsals.answer(request))
        elif isinstance(request, link.AnnounceGateway | link.GetGateways):
            self._serve_gateway_list(asker, request, now_ns)
        elif isinstance(request, link.HoldEvents | link.ReleaseEvents):
            self._serve_standby(asker, request, now_ns)
        elif isinstance(request, link.Read) and self._reads.must_wait(request):
            if self._has_place(asker):
                self._reads.take(asker, request, now_ns, is_accepting=self.is_accepting)
        else:
            self._replies.query(asker, request)

    def _serve_gateway_list(
        self, asker: Asker, request: link.AnnounceGateway | link.GetGateways, now_ns: int
    ) -> None:
        if isinstance(request, link.GetGateways):
            if self._is_admin(asker, "list the gateways"):
                found = self.gateways.current(now_ns)
                self._replies.answer(asker, found)
        elif asker.role is Role.GATEWAY:
            self.gateways.add(request, now_ns)
            lacks_pushes = self.is_accepting and self._leases.is_silent(request.gateway_id, now_ns)
            self._replies.answer(asker, link.Announced(lacks_pushes, self._leases.lease_ns))
        else:
            self._replies.refuse(asker, f"role {asker.role} may not announce a gateway")

    def _serve_standby(
        self, asker: Asker, request: link.HoldEvents | link.ReleaseEvents, now_ns: int
    ) -> None:
        if asker.role is not Role.GATEWAY:
            self._replies.refuse(asker, f"role {asker.role} may not send {type(request).__name__}")
        elif not self.is_accepting:
            self._replies.not_leader(asker, self._not_leader())
        elif isinstance(request, link.ReleaseEvents):
            self.standby.release(request.gateway_id, now_ns)
            self._replies.answer(asker, link.LastEvent(self._queries.event_seq))
        elif self.standby.hold(request, now_ns):
            self._replies.answer(asker, link.LastEvent(self._queries.event_seq))
        else:
            self._replies.refuse(asker, "the leader receives no heartbeats from this gateway")

    def _is_admin(self, asker: Asker, wish: str) -> bool:
        """Whether the asker is an administrator; anybody else is refused."""
        if asker.role is not Role.ADMIN:
            self._replies.refuse(asker, f"role {asker.role} may not {wish}")
        return asker.role is Role.ADMIN

    def _has_place(self, asker: Asker) -> bool:
        """Whether one more request may wait; beyond the bound it is refused."""
        waiting = len(self._submitted) + len(self._reads)
        waiting += len(self.transfers) + len(self._snapshot_wanted) + len(self._snapshot_waiting)
        if waiting < REQUESTS_WAITING_MAX:
            return True
        self._replies.refuse(
            asker, f"{REQUESTS_WAITING_MAX} requests are already waiting; try again later"
        )
        return False

    # ---- submit

    def _submit(self, asker: Asker, command: Submittable, now_ns: int) -> None:
        if not self._is_admin(asker, "submit"):
            return
        if not self.is_accepting:
            self._replies.not_leader(asker, self._not_leader())
        elif not self._sequencer.has_room:
            self._replies.refuse(asker, "the sequencer is full; try again later")
        elif self._has_place(asker):
            token = next(self._tokens)
            self._submitted[token] = _Submitted(asker, command, now_ns + REQUEST_WAIT_NS)
            self._sequencer.offer_submit(command, token)

    def _submit_order(self, asker: Asker, request: link.SubmitOrder, now_ns: int) -> None:
        if not self._is_admin(asker, "submit"):
            return
        why_not = "" if self._is_test_venue else link.NO_TEST_VENUE
        if not why_not and self.is_accepting:
            is_idle = self._sequencer.is_idle
            why_not = conditional_orders.why_not(request, self._queries, is_idle=is_idle)
        if why_not:
            self._replies.refuse(asker, why_not)
        else:
            self._submit(asker, request.command, now_ns)

    def on_submits_applied(self, tokens: list[int], events: bytes) -> None:
        """Answer submits whose entry is applied. A token may also be one that reads wait for."""
        for token in tokens:
            self._reads.on_applied(token)
            submitted = self._submitted.pop(token, None)
            if submitted is None:
                continue  # answered by time-out before
            record = find_outcome(submitted.command, events)
            if record:
                self._replies.answer(submitted.asker, link.Outcome(record))
            else:
                self._replies.refuse(
                    submitted.asker,
                    "no effect: the session does not exist, or its conn_epoch is not current",
                )

    def stop_accepting(self) -> None:
        """Send NotLeader for all submits: they may happen or not."""
        self.is_accepting = False
        leader = self._not_leader()
        for submitted in self._submitted.values():
            self._replies.not_leader(submitted.asker, leader)
        self._submitted.clear()
        self._reads.stop_accepting()

    # ---- snapshots

    @property
    def is_snapshot_wanted(self) -> bool:
        """Whether somebody asked for a snapshot that is not begun yet."""
        return bool(self._snapshot_wanted)

    def snapshot_started(self) -> None:
        """Let the snapshot that was just begun answer all that asked for one."""
        self._snapshot_waiting += self._snapshot_wanted
        self._snapshot_wanted.clear()

    def answer_snapshot(self, made: link.SnapshotMade | link.Refusal) -> None:
        """Answer those who wait for a snapshot: it is durable, or it failed."""
        for asker in self._snapshot_waiting:
            if isinstance(made, link.SnapshotMade):
                self._replies.answer(asker, made)
            else:
                self._replies.refuse(asker, made.reason)
        self._snapshot_waiting.clear()

    def refuse_snapshots(self, reason: str) -> None:
        self.snapshot_started()
        self.answer_snapshot(link.Refusal(reason))

    # ---- waiting

    @property
    def has_waiting(self) -> bool:
        """Whether a reader waits for the next entry."""
        return self._reads.has_waiting

    def wait_ns(self, now_ns: int) -> int:
        """Return how long `run` has nothing to do, unless an event or a request arrives."""
        return 0 if self.queue else self.logins.wait_ns(now_ns)

    def run(self, now_ns: int) -> None:
        """Answer in each turn what can be answered by now."""
        if not self._has_read and self.queue:
            self.on_readable(now_ns)
        self._has_read = False
        self.logins.run(now_ns)
        if self._reads.has_waiting:
            self.answer_waiting(now_ns)

    def answer_waiting(self, now_ns: int) -> None:
        self._reads.answer_waiting(now_ns)
        late = [token for token, sub in self._submitted.items() if now_ns > sub.until_ns]
        for token in late:
            self._replies.refuse(
                self._submitted.pop(token).asker,
                "not committed in time: the outcome is unknown; submit the same command again",
            )


def find_outcome(command: Submittable, events: bytes) -> bytes:
    """The record among an entry's events that answers the command; empty: there is none."""
    for offset in range(0, len(events), EVENT_BYTES):
        event = unpack_event(events, offset)
        if _is_outcome(command, event):
            return events[offset : offset + EVENT_BYTES]
    return b""


def _is_outcome(command: Submittable, event: Event) -> bool:
    if event.session_id != command.session_id:
        return False
    if isinstance(command, Login):
        return event.kind == EventKind.SESSION_LOGGED_IN and event.client_seq == command.nonce
    return (
        event.kind in _OUTCOMES
        and event.client_seq == command.client_seq
        and event.conn_epoch == command.conn_epoch
    )
