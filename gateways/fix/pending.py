"""Sends the pending reports (ExecType A, E and 6) of the injected fault `pending`.

The log has no pending states, so an extra command before the client's request reserves a MsgSeqNum.
For a cancel or a replace, that command is a status query, whose event describes the order as it is
before the request. For a new order, the command is a heartbeat, which waits for the OrderID of the
acceptance. A resend replaces either with a gap fill. If the order is rejected or is not open, the
number is sent as a Heartbeat and the fault keeps waiting. The module is pure.
"""

from typing import Final

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.rejects import NO_TAG
from oms.gateways.fix.reports import Message, Reporter
from oms.gateways.fix.translate import ASKED_MARK, LOOKUP_NAME, Fields, Translator
from oms.gateways.hooks import NO_HOOKS
from oms.gateways.tcp.actions import Action
from oms.messages.commands import Meant, Named, OrderStatusQuery, SessionMessage
from oms.messages.enums import EventKind, NameOption, NameRole
from oms.messages.event_records import lead_of, pick, place_of
from oms.wire.fix import Field

Numbered = tuple[Message, int]  # This is a message with its MsgSeqNum.

# This maps a request's MsgType (35) to the ExecType (150) and OrdStatus (39) of its pending report.
_STATES: Final = {b"D": b"A", b"E": b"A", b"G": b"E", b"F": b"6"}
# These values of OrdStatus (39) are New and Partially Filled.
_OPEN: Final = frozenset((b"0", b"1"))
_HEARTBEAT: Final[Message] = (b"0", [])
_COMMAND: Final = pick("session_id", "client_seq", "conn_epoch")
_NUMBERS: Final = pick("event_seq", "out_seq")
_ROLE_AT, _NAME_AT = place_of("role"), place_of("client_order_id")


class PendingReports:
    """Generates Pending New, Pending Replace and Pending Cancel reports for one login.

    They are sent only when a test venue injects the fault `pending`.
    """

    def __init__(self, reporter: Reporter, *, session_id: int, conn_epoch: int) -> None:
        self.hooks = NO_HOOKS
        self.is_active = False  # While this flag is set, every new event must pass through `apply`.
        self._reporter = reporter
        self._session_id, self._conn_epoch = session_id, conn_epoch
        # These requests still need their Pending New, Pending Replace or Pending Cancel report.
        # `reserve` sends a heartbeat or a status query before each request, to reserve the report's
        # MsgSeqNum. The key is the `client_seq` of that command.
        self._requests: dict[int, Fields] = {}
        # These are the `client_seq` and MsgSeqNum of the heartbeat that reserves a number for a
        # Pending New report.
        self._reserved: tuple[int, int] | None = None

    @property
    def is_wanted(self) -> bool:
        """Whether an injected `pending` fault has not yet been assigned to a request."""
        return self.hooks.injects_faults and self.hooks.wants_pending_report(
            self._session_id, len(self._requests)
        )

    def reserve(
        self, request: Fields, translator: Translator, not_after_ns: int, actions: list[Action]
    ) -> None:
        """Add a command that reserves a MsgSeqNum for the request's pending report.

        This happens only if an injected `pending` fault is waiting. The caller must add the
        request's own command next.
        """
        state = _STATES.get(request[b"35"])
        if state is None or not self.is_wanted or request.get(b"43") == b"Y":
            return
        client_seq = translator.count_command()
        signature = self._session_id, self._conn_epoch, client_seq, not_after_ns
        if state == b"A":
            actions.append(SessionMessage(*signature, ord("0"), ref_tag=NO_TAG))
        else:
            meant = Meant(request.get(b"41", b""), int(NameOption.ANY_NAME))
            query = OrderStatusQuery(0, 0, 0, 0)
            actions.append(Named(*signature, query, LOOKUP_NAME, meant=meant))
        self._requests[client_seq] = request
        self.is_active = True

    def apply(self, message: Message, data: bytes, offset: int) -> list[Numbered]:
        """Return the messages to send for the new event at `offset`, with any pending report.

        `message` is the event's ordinary message.
        """
        session_id, client_seq, conn_epoch = _COMMAND.unpack_from(data, offset)
        if (session_id, conn_epoch) != (self._session_id, self._conn_epoch):
            client_seq = 0
        event_seq, number = _NUMBERS.unpack_from(data, offset)
        exec_id = b"P%d" % event_seq
        ready = self._before_acceptance(message, client_seq, exec_id)
        request = self._requests.get(client_seq)
        if request is None:
            ready.append((message, number))
        elif data[offset] == EventKind.SESSION_MESSAGE:
            self._reserved = client_seq, number
        else:
            del self._requests[client_seq]
            ready.append((self._of_change(request, data, offset, exec_id), number))
        self.is_active = bool(self._requests)
        return ready

    def _before_acceptance(
        self, following: Message, client_seq: int, exec_id: bytes
    ) -> list[Numbered]:
        """Return the message for the MsgSeqNum that was reserved for a Pending New, if any.

        It is a Pending New report if `following` accepts the order, and otherwise a Heartbeat.
        """
        if self._reserved is None:
            return []
        (reserved_seq, number), self._reserved = self._reserved, None
        request, report = self._requests.pop(reserved_seq), dict(following[1])
        if client_seq != reserved_seq + 1 or report.get(b"150") != b"0" or not self._take_fault():
            return [(_HEARTBEAT, number)]
        changes = {b"17": exec_id, b"150": b"A", b"39": b"A"}
        # The pending report shows the requested price, because the engine may have repriced the
        # order on acceptance.
        if request[b"35"] == b"D" and b"44" in request:
            changes[b"44"] = request[b"44"]
        return [(_report(following[1], changes), number)]

    def _of_change(self, request: Fields, data: bytes, offset: int, exec_id: bytes) -> Message:
        """Return a Pending Cancel or Pending Replace report, built from a status query's event.

        Return a Heartbeat if the order is not open, or if the fault is no longer waiting.
        """
        status = self._reporter.report(*_as_asked_by_client(data, offset))
        fields = [] if status is None else [one for one in status[1] if one[0] != b"41"]
        order = dict(fields)
        is_open = order.get(b"39") in _OPEN and order.get(b"11") == request.get(b"41")
        if not is_open or not self._take_fault():
            return _HEARTBEAT
        fields.insert(fields.index((b"11", order[b"11"])) + 1, (b"41", order[b"11"]))
        state = _STATES[request[b"35"]]
        changes = {b"11": request[b"11"], b"17": exec_id, b"20": b"0", b"150": state, b"39": state}
        return _report(fields, changes)

    def _take_fault(self) -> bool:
        return self.hooks.take_pending_report(self._session_id)


def _report(fields: list[Field], changes: dict[bytes, bytes]) -> Message:
    return b"8", [(tag, changes.get(tag, value)) for tag, value in fields]


def _as_asked_by_client(data: bytes, offset: int) -> tuple[bytes, int]:
    """Return a copy of the event and its offset, marked as an OrderStatusRequest's response."""
    lead_bytes = lead_of(data, offset) * EVENT_BYTES
    records = bytearray(data[offset - lead_bytes : offset + EVENT_BYTES])
    for at in range(0, lead_bytes, EVENT_BYTES):
        if records[at] == EventKind.ORDER_NAME and records[at + _ROLE_AT] == NameRole.OWN:
            records[at + _NAME_AT : at + _NAME_AT + len(ASKED_MARK)] = ASKED_MARK
    return bytes(records), lead_bytes
