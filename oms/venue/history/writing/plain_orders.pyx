"""The projector's fast path, for limit, market and stop orders. `plain_orders.pyi` is the contract.

`order_rows.py`, `fill_rows.py` and `projector.py` define what a row means, and a test compares
this module with them. A plain order stands in for its `OrderRow` and its `OrderState` in the
general path's own dictionaries. Before the general path gets an event of such an order, the order
is converted. The order returns here afterward, unless a plain order cannot hold its new state.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_DecodeLatin1
from libc.stdint cimport int64_t, uint8_t, uint32_t, uint64_t
from libc.string cimport memcmp, memcpy, memset

from oms._core.layout.event_records cimport EventRecord, OrderNameEvent, OrderTerms, TermsRecord
from oms._core.layout.types cimport (
    BATCH_HEADER_BYTES, COMMAND_BYTES, COMMAND_GENESIS, EVENT_BYTES, EVENT_DIRECTORY_CHANGED,
)

from oms.venue.history.writing.order_rows import (
    ENTRY, EVENT, FILL, FORMER_IDS, FORMER_PARTIES, NOT_STORED, OrderRow,
)
from oms.venue.history.parties import capacity_name, parties_in
from oms.messages import kept_terms, words
from oms.messages.enums import EventFlag, EventKind, NameRole, OrdStatus, OrdType, Side
from oms.messages.event_records import unpack_terms
from oms.messages.order import EXPIRED, OVER, OrderState, write_standing
from oms.messages.reasons import CancelReason, RestatedReason
from oms.messages.terms import NO_TERMS as EMPTY_TERMS
from oms.messages.terms import TERMS_BY_NAME

cdef extern from "Python.h":
    void PyObject_GC_UnTrack(void* tracked)

cdef uint8_t ACCEPTED = EventKind.ORDER_ACCEPTED, REPLACED = EventKind.ORDER_REPLACED
cdef uint8_t EXECUTED = EventKind.ORDER_EXECUTED, CANCELED = EventKind.ORDER_CANCELED
cdef uint8_t RESTATED = EventKind.ORDER_RESTATED
cdef uint8_t REFRESHED = RestatedReason.DISPLAY, ELECTED = RestatedReason.ELECTED
cdef uint8_t PROTECTED = RestatedReason.PROTECTED
cdef uint8_t NEW = OrdStatus.NEW, PARTIALLY_FILLED = OrdStatus.PARTIALLY_FILLED
cdef uint8_t FILLED = OrdStatus.FILLED, CANCELED_STATUS = OrdStatus.CANCELED
cdef uint8_t EXPIRED_STATUS = OrdStatus.EXPIRED
cdef uint8_t LIMIT = OrdType.LIMIT, MARKET = OrdType.MARKET
cdef uint8_t STOP = OrdType.STOP, STOP_LIMIT = OrdType.STOP_LIMIT
cdef uint8_t BUY = Side.BUY, BY_USER = CancelReason.USER, HIDDEN = ord("N")
cdef uint8_t ORDER_NAME = EventKind.ORDER_NAME, OWN = NameRole.OWN, MEANT = NameRole.MEANT
cdef uint8_t ECHO = NameRole.ECHO, ECHO_MORE = NameRole.ECHO_MORE
cdef uint8_t LIVE = EventFlag.LIVE, HAS_NAME = EventFlag.HAS_NAME
cdef uint8_t HAS_TERMS = EventFlag.HAS_TERMS, DORMANT = EventFlag.DORMANT
# Larger amounts are left to the general path, whose integers cannot overflow.
cdef int64_t PRICE_MAX = 1LL << 48, MONEY_MAX = 1LL << 61
cdef object CANCELS = words.CANCELS, RESTATEMENTS = words.RESTATEMENTS

include "plain_orders_lead.pxi"
include "plain_orders_terms.pxi"
include "plain_orders_row.pxi"


@cython.final
cdef class PlainOrders:
    cdef dict by_id, by_ref, live, changed, fills, halves, instruments, payees
    cdef object rows, kinds, holdings, names, fee_accounts, day
    cdef Explanations explanations
    cdef uint64_t entry_seq
    cdef Lead lead  # It belongs to the current event.
    cdef bint is_wanted[256]
    cdef readonly uint64_t taken, accepted

    def __init__(
        self, orders, changed, fills, halves, rows, kinds, holdings, wanted,
        Explanations explanations not None,
    ):
        self.explanations = explanations
        self.by_id, self.by_ref, self.live = orders.dictionaries()
        self.changed, self.fills, self.halves = changed, fills, halves
        self.rows, self.kinds, self.holdings = rows, kinds, holdings
        self.instruments, self.payees = {}, {}
        for kind in range(256):
            self.is_wanted[kind] = kind in wanted

    def use(self, names, fee_accounts, day):
        if names is not self.names:
            self.instruments.clear()
        self.names, self.fee_accounts, self.day = names, fee_accounts, day
        self.payees.clear()

    def take_entry(self, bytes batch not None, bytes data not None, tuple entry_row not None):
        cdef uint64_t taken_before = self.taken
        cdef Py_ssize_t place, offset
        for place in range((len(batch) - BATCH_HEADER_BYTES) // COMMAND_BYTES):
            if batch[BATCH_HEADER_BYTES + place * COMMAND_BYTES] >= COMMAND_GENESIS:
                return 0
        for place in range(len(data) // EVENT_BYTES):
            if data[place * EVENT_BYTES] == EVENT_DIRECTORY_CHANGED:
                return 0
        offset = self.take_events(data, 0, entry_row[0])
        if offset < 0 and self.taken > taken_before:
            self.rows[ENTRY].append(untracked(entry_row))
        return offset

    def take(self, bytes data not None, Py_ssize_t offset, uint64_t entry_seq):
        return self.take_events(data, offset, entry_seq)

    cdef Py_ssize_t take_events(self, bytes data, Py_ssize_t offset, uint64_t entry_seq) except -2:
        cdef const char* records = PyBytes_AS_STRING(data)
        cdef const EventRecord* event
        self.entry_seq = entry_seq
        while 0 <= offset <= PyBytes_GET_SIZE(data) - EVENT_BYTES:
            event = <const EventRecord*> (records + offset)
            if self.is_wanted[event.kind]:
                if not self.apply(event, offset // EVENT_BYTES):
                    self.convert(self.by_id.get(event.order_id))
                    if event.kind == REPLACED:
                        self.convert(self.by_ref.get((event.session_id, event.orig_user_ref_num)))
                    return offset
                self.taken += 1
            offset += EVENT_BYTES
        return -1

    def release(self, first_seq):
        self.convert(self.changed.get(first_seq) or self.live.get(first_seq))

    def orders_in(self, instrument_id):
        return [
            first_seq for first_seq, order in self.live.items()
            if place_of(order)[1] == instrument_id
        ]

    def changed_places(self):
        return {place_of(order) for order in self.changed.values()}

    def adopt(self, row):
        state = row.order
        if self.live.get(state.first_seq) is not row or not can_be_plain(row):
            return
        cdef PlainOrder order = PlainOrder.__new__(PlainOrder)
        order.instrument = self.instrument_of(state.instrument_id)
        if order.instrument is None:
            return
        order.take_row(row)
        if order.as_row() != row:
            return
        if self.by_ref.get(order.ref) is state:
            del self.by_ref[order.ref]  # The dictionary would keep its own tuple as the key.
            self.by_ref[order.ref] = order
        replace_in(self.by_id, order.order_id, state, order)
        replace_in(self.live, order.first_seq, row, order)
        replace_in(self.changed, order.first_seq, row, order)

    cdef int convert(self, found) except -1:
        """Put the general path's objects in every place that a plain order has."""
        if type(found) is not PlainOrder:
            return 0
        cdef PlainOrder order = <PlainOrder> found
        row = order.as_row()
        replace_in(self.by_id, order.order_id, order, row.order)
        replace_in(self.by_ref, order.ref, order, row.order)
        replace_in(self.live, order.first_seq, order, row)
        replace_in(self.changed, order.first_seq, order, row)
        return 0

    cdef bint apply(self, const EventRecord* event, Py_ssize_t place) except -1:
        """This and the next six methods return False, without any effect, to decline an event."""
        if event.flags & DORMANT or not event.order_id or not 0 <= event.price <= PRICE_MAX:
            return False
        read_lead(&self.lead, event, place)
        if self.lead.is_general:
            return False
        order_id = <object> event.order_id
        found = self.by_id.get(order_id)
        if event.kind == ACCEPTED:
            return found is None and self.is_plain_entry(event) and self.accept(event, order_id)
        if event.kind == REPLACED and found is None:
            found = self.by_ref.get((event.session_id, event.orig_user_ref_num))
        if type(found) is not PlainOrder:
            return False
        cdef PlainOrder order = <PlainOrder> found
        former_id, former_name = order.order_id, order.client_order_id
        former_session_id, former_parties = order.ref[0], order.parties
        if not self.change(event, order, order_id):
            return False
        if order.order_id != former_id or order.client_order_id != former_name:
            row = order.first_seq, event.event_seq, former_id, former_name
            self.rows[FORMER_IDS].append(untracked(row))
        if order.ref[0] != former_session_id or order.parties != former_parties:
            row = order.first_seq, event.event_seq, former_session_id, former_parties
            self.rows[FORMER_PARTIES].append(row)
        return True

    cdef bint change(self, const EventRecord* event, PlainOrder order, order_id) except -1:
        if event.kind == REPLACED:
            return self.is_plain_entry(event) and self.replace(event, order, order_id)
        if adds_terms(&self.lead, &order.terms):
            return False
        if event.kind == EXECUTED:
            return self.execute(event, order)
        if event.kind == CANCELED:
            return self.cancel(event, order)
        return event.kind == RESTATED and self.restate(event, order)

    cdef bint accept(self, const EventRecord* event, order_id) except -1:
        cdef Instrument instrument = self.instrument_of(event.instrument_id)
        if instrument is None or not agrees(self.lead.name, 0, 0, False):
            return False
        cdef PlainOrder order = PlainOrder.__new__(PlainOrder)
        order.instrument, order.day, order.status = instrument, self.day, NEW
        order.first_seq, order.created_ns = event.event_seq, event.timestamp_ns
        order.account_id, order.instrument_id = event.account_id, event.instrument_id
        order.side, order.client_order_id, order.note = event.side, "", ""
        order.capacity, order.stored_sum = event.capacity, NOT_STORED
        self.enter(event, order, order_id)
        order.entry, order.has_entry, order.place = order.line_of(event), True, order.last_place
        order.entry_explanation = self.explanations.of(order.terms, instrument.scales)
        self.live[order.first_seq] = order
        self.accepted += 1
        return True

    cdef bint replace(self, const EventRecord* event, PlainOrder order, order_id) except -1:
        if not agrees(self.lead.name, order.traded, order.value, False):
            return False
        if order.terms.stop_price and not is_stop_type(event.ord_type):
            return False  # A triggered stop order keeps terms that its replace does not have.
        if order_id != order.order_id:
            self.by_id.pop(order.order_id, None)
        self.forget_ref(order)
        self.enter(event, order, order_id)
        order.entered_seq = self.entry_seq
        explanation = self.explanations.of(order.terms, order.instrument.scales)
        self.rows[EVENT].append(order.last_row("REPLACED", "", order.line_of(event), explanation))
        return True

    cdef bint cancel(self, const EventRecord* event, PlainOrder order) except -1:
        if not order.is_named:  # A name belongs to the cancel request of another protocol.
            self.lead.name = NULL
        if event.reject_reason:
            return False
        if not agrees(self.lead.name, order.traded, order.value, not event.leaves_qty):
            return False
        order.canceled += event.qty
        order.leaves = event.leaves_qty
        self.mark_changed(event, order)
        if event.leaves_qty:
            order.order_qty = order.traded + event.leaves_qty
            line = order.last_row("CANCELED", CANCELS[event.reason], order.line_of(event))
            self.rows[EVENT].append(line)
        else:
            order.is_canceled, order.reason = True, event.reason
            order.status = EXPIRED_STATUS if event.reason in EXPIRED else CANCELED_STATUS
            order.end, order.has_end = order.line_of(event), True
            self.forget(order)
        order.take_lead(&self.lead)
        return True

    cdef bint restate(self, const EventRecord* event, PlainOrder order) except -1:
        """An iceberg order shows its next part, or a stop order is triggered or comes to rest."""
        if event.reason not in (REFRESHED, ELECTED, PROTECTED) or not event.leaves_qty:
            return False
        if not agrees(self.lead.name, order.traded, order.value, False):
            return False
        order.leaves = event.leaves_qty
        order.order_qty = max(order.order_qty, order.traded + order.leaves)
        if event.reason != REFRESHED or not order.price:
            order.price = event.price
        if event.reason == PROTECTED:
            order.ord_type = LIMIT
        order.take_lead(&self.lead)
        if event.reason == ELECTED:
            order.elected_type = STOP_LIMIT if order.has_limit() else STOP
            order.ord_type = LIMIT if order.has_limit() else MARKET
            order.elected_ns = event.timestamp_ns
        order.queued_as = event.cl_ord_id[2] or event.order_id
        self.mark_changed(event, order)
        line = order.last_row("RESTATED", RESTATEMENTS[event.reason], order.line_of(event))
        self.rows[EVENT].append(line)
        return True

    cdef bint execute(self, const EventRecord* event, PlainOrder order) except -1:
        cdef int64_t fee = <int64_t> event.cl_ord_id[1]
        if (
            not event.qty or event.price > (MONEY_MAX - order.value) // event.qty
            or not -MONEY_MAX < fee < MONEY_MAX or not -MONEY_MAX < order.fee < MONEY_MAX
            or (not event.leaves_qty and order.traded + event.qty < order.order_qty)
        ):
            return False
        cdef int64_t traded = order.traded + event.qty
        cdef int64_t value = order.value + event.qty * event.price
        if not agrees(self.lead.name, traded, value, not event.leaves_qty):
            return False
        order.traded, order.value = traded, value
        order.fee += fee
        order.leaves = event.leaves_qty
        order.status = PARTIALLY_FILLED if event.leaves_qty else FILLED
        order.take_lead(&self.lead)
        self.mark_changed(event, order)
        if not event.leaves_qty:
            self.forget(order)
        self.write_fill(event, order, fee)
        return True

    cdef int write_fill(self, const EventRecord* event, PlainOrder order, int64_t fee) except -1:
        cdef Line line = order.line_of(event)
        cdef int64_t value = event.qty * event.price, sign = 1 if event.side == BUY else -1
        cdef object seq = event.event_seq, match_id = event.cl_ord_id[0], paid = 0
        cdef object account_id = event.account_id, payee = order.fee_account_id
        holdings, currency_id = self.holdings, self.names.currency_of[event.instrument_id]
        movement = holdings.line + 1
        cash = holdings.pay(account_id, currency_id, -sign * value)
        shares = holdings.give(account_id, event.instrument_id, sign * line.quantity)
        if fee and payee:
            holdings.pay(account_id, currency_id, -fee)
            paid = holdings.pay(payee, currency_id, fee)
        first = self.halves.pop(match_id, 0)
        if not first:
            self.halves[match_id] = seq
        self.fills[match_id, account_id, event.side == BUY] = seq, order.first_seq, payee
        kind = self.kinds.of_fill(event.side, event.reason, is_asked_for=line.is_asked_for)
        self.rows[FILL].append(untracked((
            seq, order.last_place, match_id, seq - first if first else 0, order.first_seq, self.day,
            account_id, event.instrument_id, currency_id, kind, line.price, line.quantity, value,
            line.leaves, fee, payee, movement, cash, shares, paid, None,
        )))
        return 0

    cdef int enter(self, const EventRecord* event, PlainOrder order, order_id) except -1:
        """Give an order the terms and numbers of its acceptance or of a replace."""
        order.order_id, order.ref = order_id, untracked((event.session_id, event.user_ref_num))
        order.ord_type, order.time_in_force = event.ord_type, event.time_in_force
        order.price, order.leaves = event.price, event.qty
        order.order_qty = order.traded + event.qty
        order.is_hidden, order.entered_ns = event.display == HIDDEN, event.timestamp_ns
        if self.lead.name == NULL:
            order.client_order_id = text_of(<const char*> event.cl_ord_id, sizeof(event.cl_ord_id))
        order.take_lead(&self.lead)
        order.parties = ""
        if self.lead.text_size and not self.lead.has_kept_terms:
            order.parties = parties_in(self.lead.text[: self.lead.text_size])
        order.terms = self.entered_terms()[0]
        order.public_id = 0 if self.lead.record == NULL else self.lead.record.public_id
        if order.queued_as != (order.public_id or event.order_id):
            order.queued_as = order.public_id or event.order_id
            order.fee_account_id = self.payee_of(event.account_id)
        self.by_id[order_id] = order
        self.by_ref[order.ref] = order
        return self.mark_changed(event, order)

    cdef bint is_plain_entry(self, const EventRecord* event) noexcept:
        if adds_terms(&self.lead, self.entered_terms()):
            return False
        return event.flags & LIVE != 0 and is_plain_type(event.ord_type)

    cdef const OrderTerms* entered_terms(self) noexcept:
        """The terms of the current event, which must be an acceptance or a replace."""
        if self.lead.record == NULL:
            return &NO_TERMS
        return &self.lead.record.terms

    cdef int mark_changed(self, const EventRecord* event, PlainOrder order) except -1:
        order.event_seq, order.updated_ns = event.event_seq, event.timestamp_ns
        order.last_place = event.event_seq - self.entry_seq
        self.changed[order.first_seq] = order
        return 0

    cdef int forget(self, PlainOrder order) except -1:
        del self.live[order.first_seq]
        del self.by_id[order.order_id]
        return self.forget_ref(order)

    cdef int forget_ref(self, PlainOrder order) except -1:
        """An order of a later day may have taken over the session's number."""
        if self.by_ref.get(order.ref) is order:
            del self.by_ref[order.ref]
        return 0

    cdef object payee_of(self, account_id):
        payee = self.payees.get(account_id)
        if payee is None:
            payee = self.payees[account_id] = self.fee_accounts.of(account_id)
        return payee

    cdef object instrument_of(self, instrument_id):
        cdef Instrument instrument = self.instruments.get(instrument_id)
        if instrument is None and instrument_id in self.names.scales:
            instrument = self.instruments[instrument_id] = Instrument()
            instrument.scales = self.names.scales[instrument_id]
            instrument.factors = self.names.factors[instrument_id]
            instrument.price_factor, instrument.quantity_factor = instrument.factors
        return instrument


cdef tuple place_of(found):
    if type(found) is PlainOrder:
        return (<PlainOrder> found).account_id, (<PlainOrder> found).instrument_id
    return found.order.account_id, found.order.instrument_id


cdef bint can_be_plain(row) except -1:
    """Whether the order has a type and amounts that `apply` would have accepted."""
    order = row.order
    return (
        is_plain_type(order.ord_type) and not order.link_bits and not order.terms.trail
        and 0 <= order.price <= PRICE_MAX and 0 <= order.value <= MONEY_MAX
        and -MONEY_MAX < order.fee < MONEY_MAX and row.filled + row.canceled <= MONEY_MAX
    )


cdef inline bint is_plain_type(uint8_t ord_type) noexcept:
    return ord_type == LIMIT or ord_type == MARKET or is_stop_type(ord_type)


cdef inline bint is_stop_type(uint8_t ord_type) noexcept:
    return ord_type == STOP or ord_type == STOP_LIMIT


cdef bint agrees(const OrderNameEvent* name, int64_t traded, int64_t value, bint is_over) except -1:
    """Whether a name, if there is one, describes a plain order with these sums."""
    if name == NULL:
        return True
    return (
        name.traded == traded and name.value == <uint64_t> value and is_plain_type(name.ord_type)
        and (name.ord_status in OVER) == is_over
        and (name.ord_status != FILLED or name.traded >= name.order_qty)
    )


cdef int replace_in(dict places, key, old, new) except -1:
    if places.get(key) is old:
        places[key] = new
    return 0
