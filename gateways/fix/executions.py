"""Writes ExecutionReports: an event of an order, with the whole order as it is afterwards.

Called by `reports.py`. Pure. `oms/wire/fix_reports.pyx` writes most reports, this twin all.
"""

from types import MappingProxyType
from typing import Final

from oms.gateways.fix import reasons
from oms.gateways.fix.listing import SecurityIds, reported_id
from oms.gateways.fix.order_sums import sums_at
from oms.gateways.fix.order_terms import TermsWriter, terms_at, terms_of
from oms.gateways.fix.parties import as_sent, list_id_in, read_security_id, reported_parties
from oms.gateways.fix.required_fields import has_required_fields
from oms.gateways.fix.subjects import (
    EXPIRED,
    Subject,
    subject_of,
    with_sums,
    without_sums,
    without_trade,
)
from oms.gateways.fix.texts import CURRENT, wording_at
from oms.gateways.fix.wording import Wording
from oms.messages.enums import EventFlag, EventKind, FixVersion, Liquidity, OrdStatus
from oms.messages.event_records import OrderName, echo_of, pick
from oms.messages.first_orders import FirstOrder
from oms.messages.history import report_number
from oms.messages.links import membership_at
from oms.messages.reasons import CancelReason, NameReject, RestatedReason
from oms.messages.scale_marks import marked_scales, marked_scales_at
from oms.messages.words import MONEY_DIGITS
from oms.venue.link.directory import DirectoryIndex
from oms.wire.fix import Field
from oms.wire.fix_values import write_decimal, write_time

NO_SECURITY_IDS: Final[SecurityIds] = MappingProxyType({})
NOTHING_KNOWN: Final = b"NONE"  # FIX 37 where no order was found
_K = EventKind
_AVERAGE_DIGITS: Final = 6  # more than a price has
_HEAD: Final = pick("side", "reason", "event_seq", "timestamp_ns")
ORDER: Final = pick(  # of an event
    "account_id", "instrument_id", "order_id", "price", "qty", "leaves_qty", "match_id"
)
_CANCELED: Final = pick("reason", "flags", "leaves_qty", "reject_reason")
_FEE: Final = pick("fee", "is_complete")
_ABSOLUTE: Final = b"3"  # This is a value of CommType (13).
_FLAGS: Final = pick("flags")
_DORMANT: Final = int(EventFlag.DORMANT)
_DISCONNECTED: Final = int(EventFlag.DISCONNECTED)  # arithmetic on flag enums is slow
_UNDISCLOSED: Final = b"7"  # FIX 54 if the side is unknown, or the version does not have it
_STATUS_ID: Final = b"0"  # FIX 17 of reports that are no execution
_NEW, _REJECTED = int(OrdStatus.NEW), int(OrdStatus.REJECTED)
_MAY_BE_REFUSED: Final = frozenset((int(_K.ORDER_REJECTED), int(_K.ORDER_STATUS)))
_REPLACED_42: Final = b"5"  # FIX 39 of a replaced order without executions; 4.4 does not have it
OVER: Final = frozenset(
    (OrdStatus.FILLED, OrdStatus.CANCELED, OrdStatus.REJECTED, OrdStatus.EXPIRED)
)
EXEC_TYPES: Final[dict[int, bytes]] = {  # FIX 150, where it depends on the kind of event only
    _K.ORDER_ACCEPTED: b"0", _K.ORDER_REPLACED: b"5", _K.ORDER_REJECTED: b"8",
}  # fmt: skip
# FIX 150 in 4.4; for these events 4.2 has the value of 39 there, and the kind in FIX 20.
_IN_44: Final[dict[int, bytes]] = {
    _K.ORDER_EXECUTED: b"F", _K.ORDER_STATUS: b"I", _K.TRADE_BUSTED: b"H",
}  # fmt: skip
_TRANSACTIONS_42: Final[dict[int, bytes]] = {_K.ORDER_STATUS: b"3", _K.TRADE_BUSTED: b"1"}
LIQUIDITY: Final[dict[int, bytes]] = {  # FIX 851; 4.4 has none for a call
    Liquidity.ADDED: b"1", Liquidity.HIDDEN: b"1", Liquidity.REMOVED: b"2",
}  # fmt: skip
# FIX 378 of a partial cancel: by the owner, in another protocol, or by the venue.
_VERBAL_CHANGE: Final = b"2"
_PARTIAL_DECLINE: Final = b"5"
_REPORTED: Final = frozenset((
    RestatedReason.ELECTED, RestatedReason.RELEASED, RestatedReason.SPLIT, RestatedReason.PROTECTED,
    RestatedReason.DIVIDEND,
))  # fmt: skip
_CORPORATE_ACTION: Final = b"0"
_REPRICING: Final = b"3"
_ENTERS_BOOK: Final = {True: b"4", False: b"8"}  # FIX 378 of a trigger or release, by is_42


class ExecutionWriter:
    """Writes reports in one version of FIX, with so many decimal digits in times."""

    def __init__(
        self,
        names: DirectoryIndex,
        *,
        version: FixVersion,
        time_digits: int,
        security_ids: SecurityIds,
    ) -> None:
        self.names = names
        self._version = version
        self._is_42 = version is FixVersion.FIX42
        self._security_ids = security_ids
        self._time_digits = time_digits
        self._terms = TermsWriter(version=version, time=self.time)

    def time(self, time_ns: int) -> bytes:
        """A time with the session's number of digits."""
        return write_time(time_ns, self._time_digits)

    def write(self, data: bytes, offset: int) -> list[Field] | None:
        """The body for the event at `offset`; None: it has no report."""
        subject = subject_of(data, offset, self.names.views)
        if subject is None:
            return None
        side, reason, event_seq, timestamp_ns = _HEAD.unpack_from(data, offset)
        account_id, instrument_id, order_id, price, qty, leaves, match_id = ORDER.unpack_from(
            data, offset
        )
        wording = wording_at(timestamp_ns, self.names.views)
        if sums := sums_at(data, offset):
            subject, order_id = with_sums(subject, sums), sums.order_id
        elif data[offset] == _K.ORDER_CANCELED and wording is CURRENT:  # Older reports are frozen.
            subject = without_sums(subject)
        kind, own = subject.kind, subject.order
        exec_type = self._exec_type(kind, reason, own, leaves)
        if exec_type is None:
            return None
        scales = marked_scales_at(data, offset) or self.names.scales_at(instrument_id, timestamp_ns)
        price_scale, quantity_scale = scales or (4, 0)
        is_bust = kind == _K.TRADE_BUSTED
        is_trade = is_bust or kind == _K.ORDER_EXECUTED
        is_refused = kind in _MAY_BE_REFUSED and own.ord_status == _REJECTED and reason > 0
        if is_bust or kind == _K.ORDER_STATUS:
            leaves = max(own.order_qty - own.traded, 0)
        number = report_number(event_seq, timestamp_ns, self.names.views)
        fields = _order_ids(order_id, subject) + _list_id(data, offset)
        fields += _exec_ids(kind, number, fill_id(match_id, side))
        if self._is_42:
            fields.append((b"20", _TRANSACTIONS_42.get(kind, b"0")))
        fields += [(b"150", exec_type), (b"39", self._status(kind, own))]
        if is_refused:
            fields.append((b"103", b"%d" % reasons.ord_rej_reason(reason, is_42=self._is_42)))
        if not self._is_42:
            fields += [*subject.more, *reported_parties(echo_of(data, offset), self._version)]
        fields += self._whose(account_id, instrument_id, side, echo_of(data, offset))
        fields.append((b"38", write_decimal(own.order_qty, quantity_scale)))
        fields += self._terms.fields(
            own, side, terms_at(data, offset), price_scale=price_scale,
            quantity_scale=quantity_scale, has_ratios=wording is CURRENT,
            has_triggers=0 < self.names.views.rules_10_since_ns < timestamp_ns,
            has_offsets=self._is_42 and has_required_fields(timestamp_ns, self.names.views),
        )  # fmt: skip
        if is_trade:
            fields.append((b"32", write_decimal(qty, quantity_scale)))
            fields.append((b"31", write_decimal(price, price_scale)))
            fields += _commission(data, offset)
        fields += _sums(own, leaves, (price_scale, quantity_scale))
        if kind == _K.ORDER_EXECUTED and not self._is_42 and reason in LIQUIDITY:
            fields.append((b"851", LIQUIDITY[reason]))
        fields.append((b"60", self.time(timestamp_ns)))
        if is_refused:
            text = reasons.text_of_rejection(wording, data, offset, reason, scales)
            return [*as_sent(fields, data, offset), (b"58", text)]
        if subject.text:
            return [*fields, (b"58", subject.text)]
        return fields + self._explanation(wording, data, offset, own, scales)

    def write_duplicate(self, data: bytes, offset: int, first: FirstOrder) -> list[Field] | None:
        """The body that rejects a duplicate ClOrdID, with the state of the order that has the ID.

        The order state change matrices F.1.a and F.1.b specify this report (D22 in FIX 4.2). Only
        ClOrdID, ListID and Parties come from the request.
        """
        subject = subject_of(data, offset, self.names.views)
        if subject is None:
            return None
        _, _, event_seq, timestamp_ns = _HEAD.unpack_from(data, offset)
        order, echo, views = without_trade(first.state), echo_of(data, offset), self.names.views
        price_scale, quantity_scale = (
            marked_scales(first.scale_mark)
            or self.names.scales_at(first.instrument_id, timestamp_ns)
            or (4, 0)
        )
        reason = NameReject.CLIENT_ORDER_ID_USED  # The other orders of a list have LINK_REFUSED.
        fields = [(b"37", b"%d" % first.order_id), (b"11", subject.order.client_order_id)]
        fields += _list_id(data, offset)
        fields.append((b"17", b"%d" % report_number(event_seq, timestamp_ns, views)))
        if self._is_42:
            fields.append((b"20", b"0"))
        fields += [(b"150", EXEC_TYPES[_K.ORDER_REJECTED]), (b"39", bytes((order.ord_status,)))]
        fields.append((b"103", b"%d" % reasons.ord_rej_reason(reason, is_42=self._is_42)))
        if not self._is_42:
            fields += reported_parties(echo, self._version)
        is_same_instrument = ORDER.unpack_from(data, offset)[1] == first.instrument_id
        fields += self._whose(
            first.account_id, first.instrument_id, first.side, echo if is_same_instrument else b""
        )
        fields.append((b"38", write_decimal(order.order_qty, quantity_scale)))
        fields += self._terms.fields(
            order, first.side, terms_of(first), price_scale=price_scale,
            quantity_scale=quantity_scale, has_ratios=True, has_triggers=True,
        )  # fmt: skip
        fields += _sums(order, order.order_qty - order.traded, (price_scale, quantity_scale))
        fields.append((b"60", self.time(timestamp_ns)))
        if first.is_dormant and not self._is_42:
            fields.append((b"636", b"N"))
        return [*fields, (b"58", reasons.text_of(wording_at(timestamp_ns, views), reason))]

    def _explanation(
        self, wording: Wording, data: bytes, offset: int, own: OrderName,
        scales: tuple[int, int] | None,
    ) -> list[Field]:  # fmt: skip
        """Whether the order is dormant, and why it was restated or canceled."""
        is_dormant = _FLAGS.unpack_from(data, offset)[0] & _DORMANT and own.ord_status not in OVER
        fields = [(b"636", b"N")] if is_dormant and not self._is_42 else []
        if data[offset] == _K.ORDER_RESTATED:
            return fields + self._why_restated(wording, _HEAD.unpack_from(data, offset)[1], own)
        if data[offset] == _K.ORDER_CANCELED:
            return fields + _why_canceled(wording, data, offset, scales)
        return [*fields, (b"58", wording.dormant)] if is_dormant else fields

    def _why_restated(self, wording: Wording, reason: int, own: OrderName) -> list[Field]:
        if reason == RestatedReason.SPLIT:
            return [(b"378", _CORPORATE_ACTION), (b"58", wording.split)]
        if reason == RestatedReason.DIVIDEND:
            return [(b"378", _CORPORATE_ACTION), (b"58", wording.dividend)]
        if reason == RestatedReason.PROTECTED:
            return [(b"378", _REPRICING), (b"58", wording.protected)]
        works = [] if self._is_42 or own.ord_status != _NEW else [(b"636", b"Y")]
        text = wording.released if reason == RestatedReason.RELEASED else wording.triggered
        return [(b"378", _ENTERS_BOOK[self._is_42]), *works, (b"58", text)]

    def _exec_type(self, kind: int, reason: int, own: OrderName, leaves: int) -> bytes | None:
        if kind == _K.ORDER_CANCELED:
            if leaves:
                return b"D"
            return b"C" if reason in EXPIRED else b"4"
        if kind == _K.ORDER_RESTATED:  # an iceberg's next part and a peg's move have no report
            return b"D" if reason in _REPORTED else None
        if kind in _IN_44:
            return bytes((own.ord_status,)) if self._is_42 else _IN_44[kind]
        return EXEC_TYPES[kind]

    def _status(self, kind: int, own: OrderName) -> bytes:
        if self._is_42 and kind == _K.ORDER_REPLACED and own.ord_status == _NEW:
            return _REPLACED_42
        return bytes((own.ord_status,))

    def _whose(self, account_id: int, instrument_id: int, side: int, echo: bytes) -> list[Field]:
        """Account, instrument and side, as far as they are known: a refused order may lack them."""
        account = self.names.account_names.get(account_id)
        symbol = self.names.symbols.get(instrument_id)
        fields = [] if account is None else [(b"1", account)]
        fields.append((b"55", b"[N/A]" if symbol is None else symbol.rstrip(b" ")))
        if sent := read_security_id(echo, self._version):
            fields += sent
        elif symbol and (
            listed := reported_id(symbol.rstrip(b" "), self.names.isins, self._security_ids)
        ):
            value, source = listed
            fields += [(b"48", value), (b"22", source)]
        code = b"%d" % side if side else _UNDISCLOSED
        if side >= ord("A"):  # the order was refused because of it
            code = _UNDISCLOSED if self._is_42 else bytes((side,))
        return [*fields, (b"54", code)]


def _commission(data: bytes, offset: int) -> list[Field]:
    """The fee of a fill. A bust repeats it, as it repeats the fill's quantity and price."""
    fee, is_complete = _FEE.unpack_from(data, offset)
    if not is_complete:
        return []
    paid = -fee if data[offset] == _K.TRADE_BUSTED else fee
    return [(b"12", write_decimal(paid, MONEY_DIGITS)), (b"13", _ABSOLUTE)]


def _why_canceled(
    wording: Wording, data: bytes, offset: int, scales: tuple[int, int] | None
) -> list[Field]:
    reason, flags, leaves, why = _CANCELED.unpack_from(data, offset)
    part = _VERBAL_CHANGE if reason == CancelReason.USER else _PARTIAL_DECLINE
    text = reasons.measured_text(wording, data, offset, scales) if why else b""
    is_disconnected = bool(flags & _DISCONNECTED)
    text = text or reasons.text_of_cancel(wording, reason, why, is_disconnected=is_disconnected)
    return [*([(b"378", part)] if leaves else []), *([(b"58", text)] if text else [])]


def _order_ids(order_id: int, subject: Subject) -> list[Field]:
    names = {
        b"37": b"%d" % order_id if order_id else NOTHING_KNOWN,
        b"11": subject.order.client_order_id,
        b"41": subject.before,
    }
    return [(tag, name) for tag, name in names.items() if name]


def _list_id(data: bytes, offset: int) -> list[Field]:
    """ListID (66) of a linked order. A link from another protocol has its link ID there."""
    link = membership_at(data, offset)
    if not link.bits:
        return []
    list_id = list_id_in(echo_of(data, offset)) or (b"%d" % link.link_id if link.link_id else b"")
    return [(b"66", list_id)] if list_id else []


def _exec_ids(kind: int, number: int, fill: bytes) -> list[Field]:
    if kind == _K.ORDER_EXECUTED:
        return [(b"17", fill)]
    own = (b"17", _STATUS_ID if kind == _K.ORDER_STATUS else b"%d" % number)
    return [own, (b"19", fill)] if kind == _K.TRADE_BUSTED else [own]


def fill_id(match_id: int, side: int) -> bytes:
    """FIX 17 of an execution: the match and the side."""
    return b"%d-%d" % (match_id, side)


def _sums(own: OrderName, leaves: int, scales: tuple[int, int]) -> list[Field]:
    """LeavesQty (151), CumQty (14) and AvgPx (6)."""
    price_scale, quantity_scale = scales
    open_qty = 0 if own.ord_status in OVER else leaves
    return [
        (b"151", write_decimal(open_qty, quantity_scale)),
        (b"14", write_decimal(own.traded, quantity_scale)),
        (b"6", _average(own, price_scale)),
    ]


def _average(own: OrderName, price_scale: int) -> bytes:
    """FIX 6, to more digits than a price has, rounded half up."""
    if not own.traded:
        return b"0"
    scale = 10**_AVERAGE_DIGITS
    return write_decimal(
        (own.value * scale * 2 + own.traded) // (2 * own.traded), price_scale + _AVERAGE_DIGITS
    )
