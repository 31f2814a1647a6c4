"""The queue of the faults that wait at one gateway, or in one in-process market.

Each response and each request takes the oldest fault that waits for it, so no fault replaces
another. A request for a fault is confirmed only if the fault has happened or is in the queue. At
most WAITING_MAX faults wait for each name. A fault with a rate stays in the queue until it is
canceled, and each request, response or event that it waits for is one chance for it to happen.
"""

import abc
import itertools
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field
from typing import Final

import msgspec

from oms.bounds import EVENT_BYTES
from oms.messages.commands import OrderCommand
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, unpack_event
from oms.messages.views import Directory
from oms.testvenue.faults import refusals
from oms.testvenue.faults.http_logins import HttpLogins
from oms.testvenue.faults.kinds import (
    FAULTS,
    REASONS,
    WAITING_MAX,
    FaultRequest,
    InvalidFault,
    Reply,
    describe,
    is_aimed_at,
    read_request,
    waits_for,
)
from oms.testvenue.faults.ledger import Ledger, is_hit
from oms.testvenue.faults.logins import Logins
from oms.testvenue.faults.order_names import OrderNames
from oms.testvenue.faults.rate_limits import RateLimits
from oms.testvenue.faults.responses import Passed, pass_on

# Besides the events of orders, these can end a command or change the names of an order.
_OTHER_EVENTS: Final = frozenset(
    (EventKind.SESSION_LOGGED_IN, EventKind.SESSION_LOGGED_OUT, EventKind.DAY_STARTED)
)


class FaultConnection(abc.ABC):
    """One client's connection, as faults see it."""

    is_stream = False  # The connection carries a WebSocket or server-sent events.

    @property
    @abc.abstractmethod
    def connected_id(self) -> int:
        """The ID of the session that is logged in, or 0 if there is none."""

    @abc.abstractmethod
    def do(self, passed: Passed) -> None:
        """Send, hold and close as `passed` specifies."""

    def log_out(self) -> bool:
        """Send a Logout. Returns False if the protocol or the session's state has none."""
        return False


@dataclass(eq=False, slots=True)
class _Waiting:
    request: FaultRequest
    order: OrderNames | None
    # The log is about to reject these commands for the fault. Only a rate can have several.
    marked: list[refusals.Sent] = field(default_factory=list)


class FaultQueue:
    """The waiting faults of all users. `protocol` is a key of PROTOCOL_NAMES."""

    def __init__(self, protocol: str, ledger: Ledger | None = None) -> None:
        self.reasons: Collection[str] = REASONS  # A request can be rejected for these here.
        self.queue: list[_Waiting] = []  # Connections skip all other work while it is empty.
        self._protocol = protocol
        self._ledger = ledger or Ledger()
        self._rate_limits = RateLimits()
        self._tickets = itertools.count(1)
        self._directory: Directory | None = None
        self._index: Logins | None = None  # It is built when a fault needs it.

    def use_directory(self, directory: Directory) -> None:
        self._directory, self._index = directory, None

    @property
    def is_active(self) -> bool:
        """Whether any fault waits, or a rate limit may be in force."""
        return bool(self.queue or self._rate_limits.active)

    @property
    def _logins(self) -> Logins:
        if self._directory is None:
            text = "the gateway is not connected to the venue yet"
            raise InvalidFault("gateway", text, is_temporary=True)
        if self._index is None:
            kind = HttpLogins if self._protocol == "http" else Logins
            self._index = kind(self._directory, self._protocol)
        return self._index

    # ---- requests for faults

    def accept(self, asked: FaultRequest, connections: Iterable[FaultConnection]) -> Reply:
        """Accept or reject a request. `connections` are all connections."""
        try:
            self._logins.check_name(asked.user.strip().upper())
            request = read_request(asked, self._protocol, self.reasons)
            theirs = [
                connection
                for connection in connections
                if request.user in self._logins.names_of(connection.connected_id)
            ]
            if request.of == "stream" or waits_for(request) == "event":
                theirs = [connection for connection in theirs if connection.is_stream]
            if request.fault != "none":
                self._logins.check(request)
            if not request.is_question:
                self._carry_out(request, theirs)
        except InvalidFault as error:
            return Reply(why_not=str(error), field=error.field, is_temporary=error.is_temporary)
        return Reply(does=describe(request), is_here=bool(theirs))

    def _carry_out(self, request: FaultRequest, connections: list[FaultConnection]) -> None:
        """Raises: InvalidFault."""
        if request.fault == "none":
            self._cancel(lambda other: self._logins.includes(request.user, other.user))
            return
        if waits_for(request) != "now":
            self.add(request)
            return
        if request.fault == "logout":
            connections = [connection for connection in connections if connection.log_out()]
        else:
            for connection in connections:
                connection.do(Passed(wait_ms=request.ms, ends=FAULTS[request.fault].ends))
        if not connections:
            state = "has no open stream" if request.of == "stream" else "is not connected"
            text = f"{self._logins.kind_of(request.user)} {request.user} {state}"
            raise InvalidFault("user", text, is_temporary=True)
        self._ledger.record(request)

    def _cancel(self, is_meant: Callable[[FaultRequest], bool]) -> None:
        self._rate_limits.end(is_meant)
        for one in self.queue[:]:
            if is_meant(one.request):
                self.queue.remove(one)
                self._ledger.cancel(one.request)

    def add(self, request: FaultRequest) -> None:
        """Append a fault that has passed `read_request` to the queue. Raises: InvalidFault."""
        if request.ticket and any(one.request.ticket == request.ticket for one in self.queue):
            return
        # Some may have happened at other gateways, or were dropped because their order ended.
        if request.order is not None or len(self.queue) >= WAITING_MAX:
            self.queue = [one for one in self.queue if self._ledger.has(one.request)]
        if sum(one.request.user == request.user for one in self.queue) >= WAITING_MAX:
            text = f"{WAITING_MAX:,} faults already wait for {request.user}; cancel them with none"
            raise InvalidFault("fault", text, is_temporary=True)
        if request.rate and not request.ticket:
            request = msgspec.structs.replace(request, ticket=str(next(self._tickets)))
        order = (
            None
            if request.order is None
            else OrderNames(self._ledger.order_of(request) or request.order)
        )
        self.queue.append(_Waiting(request, order))

    def drop_cancel_rejections(self, order_ids: Collection[int]) -> None:
        """Remove the faults that wait for the cancel of the order that has had these IDs."""
        for one in self.queue[:]:
            if refusals.rejects_cancel_of(one.request, order_ids):
                self._remove(one)

    def cancel_all(self) -> None:
        self.queue.clear()
        self._rate_limits.active.clear()

    def unused(self) -> list[FaultRequest]:
        """The faults that have not happened, for a ledger that no other queue shares."""
        waiting = [
            one.request
            for one in self.queue
            if not (one.request.rate and self._ledger.has_happened(one.request))
        ]
        return [*self._ledger.ended_unused, *waiting]

    def times_happened(self, name: str, fault: str) -> int:
        return self._ledger.counts()[name.strip().upper(), fault]

    # ---- responses and requests of clients

    def waiting_for(self, session_id: int) -> list[FaultRequest]:
        """The faults that wait for a session, oldest first."""
        return [
            one.request for one in self._of_session(session_id) if self._ledger.has(one.request)
        ]

    def take(
        self, session_id: int, is_meant: Callable[[FaultRequest], bool]
    ) -> FaultRequest | None:
        """Return the session's oldest fault of a kind that happens now. The caller must apply it.

        Each call is a chance for the faults with a rate, so call it once for each request or event.
        """
        for one in self._of_session(session_id):
            if (
                (one.request.rate or not one.marked)
                and is_meant(one.request)
                and self._happens(one)
            ):
                return one.request
        return None

    def pass_on(self, session_id: int, data: bytes, request_kind: str = "") -> Passed:
        """Apply the next fault to whole messages. The caller must pass `Passed.rest` in again.

        `request_kind` is the kind of the request that they answer, if it is known.
        """

        def is_meant(request: FaultRequest) -> bool:
            return waits_for(request) == "response" and is_aimed_at(request, request_kind)

        if not any(is_meant(one.request) for one in self._of_session(session_id)):
            return Passed(data)
        passed = pass_on(lambda: self.take(session_id, is_meant), self._protocol, data)
        return Passed(data) if passed is None else passed

    def rate_limit_s(self, session_id: int, request_kind: str, now_ns: int) -> int:
        """The Retry-After with which the caller must reject a request, or 0 if it is allowed."""

        def is_meant(request: FaultRequest) -> bool:
            return request.fault == "rate-limit" and is_aimed_at(request, request_kind)

        limit = self._rate_limits.find(self._logins.names_of(session_id), request_kind, now_ns)
        if limit is not None:
            self._ledger.record(limit.request)
        elif (request := self.take(session_id, is_meant)) is not None:
            limit = self._rate_limits.start(request, now_ns)
        return 0 if limit is None else limit.retry_after_s(now_ns)

    def submit(self, session_id: int, commands: list[OrderCommand]) -> None:
        """Apply the waiting refusals to a client's commands on their way to the log."""
        for at, command in enumerate(commands):
            request = self.take_for_command(session_id, command)
            if request is not None:
                commands[at] = refusals.refused(command, REASONS[request.reason])

    def take_for_command(self, session_id: int, command: OrderCommand) -> FaultRequest | None:
        """Return the oldest fault that waits for this command. The caller must apply it.

        A fault that the log carries out stays in the queue until `read_events` sees it happen.
        """
        kind = refusals.kind_of(command)
        if kind in {"cancel", "replace"}:
            self.update_order_faults()
        if not kind or not self.queue:
            return None
        of_session = self._of_session(session_id)
        for one in of_session:
            if one.request.of == kind and self._claim(one, command):
                return one.request
        for one in of_session if kind == "replace" else ():
            if one.order is not None and self._is_for_order(one, command):
                one.order.note_replace(command)
        return None

    def _claim(self, one: _Waiting, command: OrderCommand) -> bool:
        """Whether a fault of the command's kind now belongs to that command."""
        request = one.request
        if (one.marked and not request.rate) or not self._is_for_order(one, command):
            return False
        if request.fault != "refuse" or request.reason not in REASONS:
            return self._happens(one)
        if not self._ledger.has(request):
            self.queue.remove(one)
            return False
        if refusals.is_invalid(command) or (request.rate and not self._draw(request)):
            return False
        one.marked.append(refusals.Sent.of(command))
        return True

    def _is_for_order(self, one: _Waiting, command: OrderCommand) -> bool:
        if one.order is None:
            return True
        one.order.learn(self._ledger.order_of(one.request) or one.order.order)
        return one.order.is_meant_by(command)

    def order_id_of(self, request: FaultRequest) -> int:
        """The present ID of the fault's order, which a replace in OUCH can change."""
        order = self._ledger.order_of(request)
        return 0 if order is None else order.order_id

    def update_order_faults(self) -> None:
        """Queue the faults for single orders whose requests this gateway has missed."""

    def read_events(self, data: bytes) -> None:
        """Settle the marked commands and follow the orders, before any client sees these events."""
        watching = [one for one in self.queue if one.marked or one.order]
        for offset in range(0, len(data) if watching else 0, EVENT_BYTES):
            if data[offset] < EventKind.TRADE or data[offset] in _OTHER_EVENTS:
                event = unpack_event(data, offset)
                for one in watching:
                    self._read_event(one, event, data, offset)

    def _read_event(self, one: _Waiting, event: Event, data: bytes, offset: int) -> None:
        if one.order is not None and one.order.follow(event, data, offset):
            self._ledger.note_order(one.request, one.order.order)
        for marked in [sent for sent in one.marked if sent.is_decided_by(event)]:
            one.marked.remove(marked)
            is_rejected = marked.is_rejected_by_fault(
                REASONS[one.request.reason], event, data, offset
            )
            if is_rejected and (one.request.rate or self._remove(one)):
                self._ledger.record(one.request)

    def _happens(self, one: _Waiting) -> bool:
        """Give a fault its chance, and record it if it happens."""
        if one.request.rate and self._ledger.has(one.request):
            happens = self._draw(one.request)
        else:
            happens = self._remove(one)
        if happens:
            self._ledger.record(one.request)
        return happens

    def _draw(self, request: FaultRequest) -> bool:
        return is_hit(request, self._ledger.count_chance(request))

    def _of_session(self, session_id: int) -> list[_Waiting]:
        return [one for one in self.queue if one.request.user in self._logins.names_of(session_id)]

    def _remove(self, one: _Waiting) -> bool:
        self.queue.remove(one)
        return self._ledger.remove(one.request)
