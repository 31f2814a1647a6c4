"""Reads the sessions' streams from the nodes and compares them with the robots' records.

Called by the demo: `glance` each second, always from the same worker thread, and `judge` at the
end. Promises: for the final result each node is read separately, and the venue's own counters are
not used.
"""

import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Final, TypeVar

import msgspec

from oms.admin.requests import NoAnswer, NodeRequests, NotTheLeader, RequestRefused
from oms.bounds import EVENT_BYTES
from oms.messages import link, views
from oms.messages.enums import Protocol
from oms.messages.event_records import unpack_stream
from oms.testvenue.robots import audit
from oms.testvenue.robots.robot import Robot

ASK_S: Final = 2.0
RETRY_S: Final = 0.2
RETRIES: Final = 10

_T = TypeVar("_T", bound=msgspec.Struct)


class AuditError(Exception):
    """The audit could not be done, so it proves nothing."""


@dataclass(slots=True)
class Judgement:
    """The result of the final audit."""

    finding: audit.Finding = field(default_factory=audit.Finding)
    streams_differ: int = 0  # sessions with different streams at different nodes
    is_conserved: bool = False
    nodes_read: int = 0

    @property
    def is_clean(self) -> bool:
        """Whether nothing is lost or duplicated, all nodes agree, and money and shares add up."""
        return self.finding.is_clean and not self.streams_differ and self.is_conserved


class Auditor:
    """The audit of one demo; used by one thread."""

    def __init__(self, requests: NodeRequests, robots: Sequence[Robot]) -> None:
        self._requests = requests
        self._robots = list(robots)
        self._running = {robot.name: audit.RunningAudit(robot.seen) for robot in self._robots}
        self._session_ids: dict[str, int] = {}
        self._committed_before: int | None = None  # at the last glance
        self.midnight_ns = 0
        self.judged = 0  # facts compared so far; read by another thread
        self.is_hurried = False  # set by another thread to end without a result

    @property
    def lost(self) -> int:
        """Facts so far that differ in the log, or are missing a second later."""
        return sum(audit.mismatches + audit.overdue for audit in self._running.values())

    @property
    def duplicated(self) -> int:
        """Duplicates in the log so far."""
        return sum(audit.duplicated for audit in self._running.values())

    def learn(self, node_id: str) -> views.Directory:
        """Read the robots' session IDs, and return the directory. Raises: AuditError."""
        directory = self._ask(node_id, link.GetDirectory(), views.Directory)
        self.midnight_ns = directory.midnight_ns
        users = {user.user_id: user.name.strip("\0 ") for user in directory.users}
        self._session_ids = {
            users[session.user_id]: session.session_id
            for session in directory.sessions
            if session.protocol == Protocol.OUCH
        }
        return directory

    def glance(self, node_id: str) -> None:
        """Compare the new events of one node by position. Raises: NoAnswer, RequestRefused."""
        for robot in self._robots:
            audit = self._running[robot.name]
            session_id = self._session_ids[robot.name]
            applied_index = 0
            is_end = False
            while not is_end:
                request = link.ReplaySession(session_id, audit.out_seq + 1)
                records = self._requests.ask(node_id, request, link.Records, ASK_S)
                audit.extend(unpack_stream(records.data))
                applied_index = records.applied_index
                is_end = records.is_end
            floor = self._committed_before
            audit.check(is_complete=floor is not None and applied_index >= floor)
        self._committed_before = self._committed()

    def _committed(self) -> int | None:
        """An index up to which everything is committed by now; None without a leader."""
        statuses = self._requests.ask_all(link.GetStatus(), link.Status, ASK_S / 4)
        leading = [item for item in statuses.values() if item is not None and item.accepting]
        return max((item.applied_index for item in leading), default=None)

    def judge(self) -> Judgement:
        """Compare everything, when nothing is under way any more. Raises: AuditError."""
        judgement = Judgement(nodes_read=len(self._requests.node_ids))
        first, *others = self._requests.node_ids
        for robot in self._robots:
            session_id = self._session_ids[robot.name]
            data = self._stream(first, session_id)
            if any(self._stream(node_id, session_id) != data for node_id in others):
                judgement.streams_differ += 1
                judgement.finding.note(f"{robot.name}: the nodes returned different event streams")
            stream = self._facts(robot.name, data)
            judgement.finding.add(audit.compare(robot.name, list(robot.seen), stream))
            judgement.finding.add(audit.compare_sent(robot.name, robot.entered, stream))
            orders = self._ask(first, link.GetOpenOrders(session_id), link.Orders).orders
            live = {order.user_ref_num: order.leaves_qty for order in orders}
            judgement.finding.add(audit.compare_live(robot.name, robot.believed_live(), live))
            self.judged += len(robot.seen)
        totals = [
            self._ask(node_id, link.GetTotals(), views.Totals)
            for node_id in self._requests.node_ids
        ]
        judgement.is_conserved = all(is_conserved(item) for item in totals)
        return judgement

    def _stream(self, node_id: str, session_id: int) -> bytes:
        """A session's stream from one node. Raises: AuditError."""
        parts: list[bytes] = []
        next_out_seq = 1
        while True:
            if self.is_hurried:
                raise AuditError("the final audit was interrupted")
            request = link.ReplaySession(session_id, next_out_seq)
            records = self._ask(node_id, request, link.Records)
            parts.append(records.data)
            if records.is_end:
                return b"".join(parts)
            [last] = unpack_stream(records.data[-EVENT_BYTES:])
            next_out_seq = last.out_seq + 1

    @staticmethod
    def _facts(name: str, data: bytes) -> list[audit.Fact]:
        """The facts of a stream. Raises: AuditError when a number is missing."""
        events = unpack_stream(data)
        for number, event in enumerate(events, 1):
            if event.out_seq != number:
                raise AuditError(
                    f"{name}: the nodes returned event {event.out_seq} instead of {number}"
                )
        return audit.facts_of_events(events)

    def _ask(self, node_id: str, request: link.Request, answer: type[_T]) -> _T:
        reason = ""
        for _ in range(RETRIES):
            try:
                return self._requests.ask(node_id, request, answer, ASK_S)
            except (NoAnswer, RequestRefused, NotTheLeader) as error:
                reason = str(error)
                time.sleep(RETRY_S)
        raise AuditError(f"{type(request).__name__} failed on node {node_id}: {reason}")


def is_conserved(totals: views.Totals) -> bool:
    """Whether totals equal the issued amounts, and holds those of open orders."""
    are_all_there = bool(totals.currencies) and totals.shares_issued == totals.shares_total
    return are_all_there and all(
        (x.cash_issued, x.hold_total) == (x.cash_total, x.hold_of_orders) for x in totals.currencies
    )
