"""Finds the order that a report is about, and its state, in the names that lead an event.

Called by `executions.py`. Pure. An order without a client order id is named by its number in its
session, OUCH's UserRefNum. Its reports have the event's quantity, unless ORDER_SUMS has more.
"""

from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.order_sums import Sums
from oms.gateways.fix.totals import read_total
from oms.gateways.fix.translate import (
    ALL_ORDERS,
    ASKED_MARK,
    LIST_NAME,
    LOOKUP_NAME,
    QUESTION_MARK,
    UNNAMED,
)
from oms.messages.enums import EventFlag, EventKind, NameRole, OrdStatus, OrdType, StatusFlag
from oms.messages.event_records import OrderName, names_at, pick
from oms.messages.reasons import CancelReason, RejectReason, RestatedReason
from oms.messages.views import Directory
from oms.wire.fix import SOH, Field

EXPIRED: Final = frozenset((CancelReason.CLOSED, CancelReason.TIMEOUT))
_EVENT: Final = pick(
    "reason", "user_ref_num", "order_id", "price", "qty", "leaves_qty", "orig_user_ref_num",
    "ord_type", "time_in_force",
)  # fmt: skip
_REQUEST: Final = pick("reason", "price", "qty", "ord_type", "time_in_force")
_FLAGS: Final = pick("flags")
_TIME: Final = pick("timestamp_ns")
_REPEATED: Final = int(StatusFlag.REPEATED)
_TOKEN: Final = pick("cl_ord_id")
_WITH_TOKEN: Final = frozenset(
    (EventKind.ORDER_ACCEPTED, EventKind.ORDER_REPLACED, EventKind.ORDER_REJECTED)
)


_HAS_TERMS: Final = int(EventFlag.HAS_TERMS)
_TYPE: Final = pick("asked_type", "asked_time")  # of the record before
_TRADES: Final = frozenset((EventKind.ORDER_EXECUTED, EventKind.TRADE_BUSTED))  # at their own price


class Subject(NamedTuple):
    """Shape: the kind of event to report; the order with its FIX 11; FIX 41; more fields."""

    kind: int
    order: OrderName
    before: bytes = b""
    more: tuple[Field, ...] = ()
    text: bytes = b""  # This is Text (58), unless the report is a rejection.


def subject_of(data: bytes, offset: int, directory: Directory) -> Subject | None:
    """The order of an event; None: the event has no report."""
    own, other = names_at(data, offset)
    kind = data[offset]
    if own is None:
        return _unnamed_subject(data, offset)
    if own.client_order_id.startswith(QUESTION_MARK):
        return _of_many(data, offset, own, other)
    if kind == EventKind.ORDER_STATUS:
        if own.client_order_id == LOOKUP_NAME:
            return None
        if other is not None:
            other = as_answered(other, _TIME.unpack_from(data, offset)[0], directory)
        return _answer(own, other, is_repeat=bool(_FLAGS.unpack_from(data, offset)[0] & _REPEATED))
    if kind == EventKind.ORDER_REJECTED:
        own = _as_asked(data, offset, own)
    elif kind == EventKind.TRADE_BUSTED:
        own = without_trade(own)
    if other is None or other.client_order_id == own.client_order_id:
        return Subject(kind, own)
    return Subject(kind, own, other.client_order_id)


def with_sums(subject: Subject, sums: Sums) -> Subject:
    """Describe an order without a client order ID by all of its fills."""
    order = subject.order._replace(
        ord_status=sums.ord_status, value=sums.value, traded=sums.traded, order_qty=sums.order_qty
    )
    if subject.kind == EventKind.TRADE_BUSTED:
        order = without_trade(order)._replace(client_order_id=_number_as_name(sums.user_ref_num))
    return subject._replace(order=order)


def without_sums(subject: Subject) -> Subject:
    """Describe a canceled order without a client order ID by the quantity that was open.

    If the cancel request has an ID, the log has the order's traded quantity but not its value.
    """
    order = subject.order
    if order.value or not order.traded:
        return subject
    is_open = order.ord_status == OrdStatus.PARTIALLY_FILLED
    status = int(OrdStatus.NEW) if is_open else order.ord_status
    order = order._replace(order_qty=order.order_qty - order.traded, traded=0, ord_status=status)
    return subject._replace(order=order)


def is_unnamed(data: bytes, offset: int) -> bool:
    """Whether the event is about an order without a client order id."""
    own, other = names_at(data, offset)
    if own is None:
        return True
    return other is None and own.client_order_id.startswith(QUESTION_MARK)


def _as_asked(data: bytes, offset: int, own: OrderName) -> OrderName:
    """A refused order as it was requested; one that is not offered has no type and no time."""
    reason, price, qty, ord_type, time_in_force = _REQUEST.unpack_from(data, offset)
    if reason == RejectReason.NOT_OFFERED:
        ord_type = time_in_force = 0
    return own._replace(
        order_qty=qty, price=max(price, 0), ord_type=ord_type, time_in_force=time_in_force
    )


def without_trade(own: OrderName) -> OrderName:
    """A filled order is canceled when a trade of it is busted: it does not trade again."""
    if own.ord_status == OrdStatus.FILLED and own.traded < own.order_qty:
        return own._replace(ord_status=int(OrdStatus.CANCELED))
    return own


def as_answered(order: OrderName, timestamp_ns: int, directory: Directory) -> OrderName:
    """Return the order that a request names, as a response with this time describes it.

    A response from before rule version 12 calls a busted order filled, and so must its resend.
    """
    return without_trade(order) if 0 < directory.rules_12_since_ns < timestamp_ns else order


def _answer(own: OrderName, other: OrderName | None, *, is_repeat: bool) -> Subject:
    """An ORDER_STATUS: of a query, a repeated request, or another session's cancel or replace."""
    status, name = int(EventKind.ORDER_STATUS), own.client_order_id
    own = without_trade(own)
    if name.startswith(ASKED_MARK):
        asked, _, request_id = name.removeprefix(ASKED_MARK).partition(SOH)
        in_force = other.client_order_id if other else asked
        if other is not None and other.ord_status != OrdStatus.REJECTED:
            own = other  # The request may name a rejected replace or cancel.
        order = own._replace(client_order_id=in_force)
        more = ((b"790", request_id),) if request_id else ()
        return Subject(status, order, b"" if asked == in_force else asked, more)
    if other is None or other.client_order_id == name:
        return Subject(status, own)
    if not is_repeat:
        is_canceled = own.ord_status == OrdStatus.CANCELED
        status = int(EventKind.ORDER_CANCELED if is_canceled else EventKind.ORDER_REPLACED)
    return Subject(status, own, other.client_order_id)


def _of_many(data: bytes, offset: int, own: OrderName, other: OrderName | None) -> Subject | None:
    """An answer to a question about all orders of an account: one of them, or that it has none."""
    _, user_ref_num, order_id, _, qty, *_ = _EVENT.unpack_from(data, offset)
    is_by_status_request = own.client_order_id.startswith(LIST_NAME)
    request_id = own.client_order_id.removeprefix(LIST_NAME)
    repeated = ((b"790", request_id),) if request_id else ()
    question = (b"584", own.client_order_id.removeprefix(QUESTION_MARK))
    if order_id:
        total, is_last = read_total(data, offset)
        more = (question, (b"911", b"%d" % total), (b"912", b"Y" if is_last else b"N"))
        # Requests cannot use this name, because an order of the client's own may have that number.
        order = other or own._replace(client_order_id=UNNAMED + _number_as_name(user_ref_num))
        return Subject(data[offset], order, more=repeated if is_by_status_request else more)
    if is_by_status_request:
        end = own._replace(client_order_id=ALL_ORDERS, ord_status=int(OrdStatus.REJECTED))
        return Subject(data[offset], end, more=repeated, text=b"END_OF_LIST: %d" % qty)
    if qty:
        return None  # it ends the answer; the last report was marked as such
    nothing = own._replace(client_order_id=b"", ord_status=int(OrdStatus.REJECTED))
    return Subject(data[offset], nothing, more=(question, (b"911", b"0"), (b"912", b"Y")))


def _number_as_name(user_ref_num: int) -> bytes:
    """Empty if a later request has taken the order's number."""
    return b"%d" % user_ref_num if user_ref_num else b""


def _unnamed_subject(data: bytes, offset: int) -> Subject:
    reason, number, _, price, qty, leaves, before, ord_type, time_in_force = _EVENT.unpack_from(
        data, offset
    )
    kind = data[offset]
    if kind not in _WITH_TOKEN and _FLAGS.unpack_from(data, offset)[0] & _HAS_TERMS:
        ord_type, time_in_force = _TYPE.unpack_from(data, offset - EVENT_BYTES)
    elif kind == EventKind.ORDER_RESTATED and reason == RestatedReason.DIVIDEND:
        ord_type = ord_type or OrdType.LIMIT  # Any other type is in the event or in its terms.
    traded = qty if kind == EventKind.ORDER_EXECUTED else 0
    if kind == EventKind.ORDER_REJECTED:
        status = OrdStatus.REJECTED
    elif leaves:
        status = OrdStatus.PARTIALLY_FILLED if traded else OrdStatus.NEW
    elif kind == EventKind.ORDER_CANCELED:
        status = OrdStatus.EXPIRED if reason in EXPIRED else OrdStatus.CANCELED
    elif kind == EventKind.TRADE_BUSTED:
        status = OrdStatus.CANCELED
    else:
        status = OrdStatus.FILLED
    order = OrderName(
        int(NameRole.OWN), int(status), _number_as_name(number), traded * price, traded,
        traded + leaves or qty, 0 if kind in _TRADES else price, ord_type, time_in_force,
    )  # fmt: skip
    more = _token(data, offset) if kind in _WITH_TOKEN else ()
    return Subject(kind, order, _number_as_name(before), more)


def _token(data: bytes, offset: int) -> tuple[Field, ...]:
    """What the client called the order besides, where that is text."""
    (token,) = _TOKEN.unpack_from(data, offset)
    token = token.rstrip(b" \0")
    return ((b"526", token),) if token and min(token) >= ord(" ") else ()
