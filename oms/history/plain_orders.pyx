"""The projector's fast path, for plain limit and market orders. `plain_orders.pyi` is the contract.

`order_rows.py` and `projector.py` define what a row means, and a test compares this module with
them. A plain order stands in for its `OrderRow` and its `OrderState` in the general path's own
dictionaries. Before the general path gets an event of such an order, the order is converted.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_GET_SIZE
from cpython.unicode cimport PyUnicode_DecodeLatin1
from libc.stdint cimport int64_t, uint8_t, uint32_t, uint64_t
from libc.string cimport memcmp

from oms._core.layout.event_records cimport EventRecord, OrderNameEvent, TermsRecord
from oms._core.layout.types cimport (
    BATCH_HEADER_BYTES, COMMAND_BYTES, COMMAND_GENESIS, EVENT_BYTES, EVENT_DIRECTORY_CHANGED,
)

from oms.history.order_rows import ENTRY, EVENT, FILL, FORMER_IDS, KIND_COLUMN, OrderRow
from oms.messages import kept_terms, words
from oms.messages.enums import EventFlag, EventKind, NameRole, OrdStatus, OrdType, Side
from oms.messages.order import EXPIRED, OVER, OrderState
from oms.messages.reasons import CancelReason
from oms.messages.terms import NO_TERMS

cdef extern from "Python.h":
    void PyObject_GC_UnTrack(void* tracked)

cdef uint8_t ACCEPTED = EventKind.ORDER_ACCEPTED, REPLACED = EventKind.ORDER_REPLACED
cdef uint8_t EXECUTED = EventKind.ORDER_EXECUTED, CANCELED = EventKind.ORDER_CANCELED
cdef uint8_t NEW = OrdStatus.NEW, PARTIALLY_FILLED = OrdStatus.PARTIALLY_FILLED
cdef uint8_t FILLED = OrdStatus.FILLED, CANCELED_STATUS = OrdStatus.CANCELED
cdef uint8_t EXPIRED_STATUS = OrdStatus.EXPIRED
cdef uint8_t LIMIT = OrdType.LIMIT, MARKET = OrdType.MARKET
cdef uint8_t BUY = Side.BUY, BY_USER = CancelReason.USER, HIDDEN = ord("N")
cdef uint8_t ORDER_NAME = EventKind.ORDER_NAME, OWN = NameRole.OWN, MEANT = NameRole.MEANT
cdef uint8_t ECHO = NameRole.ECHO, ECHO_MORE = NameRole.ECHO_MORE
cdef uint8_t LIVE = EventFlag.LIVE, HAS_NAME = EventFlag.HAS_NAME
cdef uint8_t HAS_TERMS = EventFlag.HAS_TERMS, DORMANT = EventFlag.DORMANT
# Larger amounts are left to the general path, whose integers cannot overflow.
cdef int64_t PRICE_MAX = 1LL << 48, MONEY_MAX = 1LL << 61
cdef bytes KEPT_TERMS = kept_terms.BEGINS
cdef object CANCELS = words.CANCELS


cdef struct Line:  # The figures of an event, as `event_rows` has them.
    uint64_t order_id
    int64_t price
    int64_t quantity
    int64_t leaves
    bint is_asked_for


cdef struct Lead:  # What the records before an event say about its order.
    const OrderNameEvent* name  # It is NULL if the event has no name.
    uint64_t public_id  # A replace can have a record of terms just for this number.
    bint has_terms_record
    bint has_more  # There are other records than the name.
    bint has_text  # They echo a text of the client.
    bint has_terms  # A record or the text has terms, which only the general path reads.


@cython.final
@cython.no_gc
cdef class Instrument:
    cdef tuple scales, factors
    cdef int64_t price_factor, quantity_factor


@cython.final
@cython.no_gc
cdef class PlainOrder:
    """The fields have the meanings of those of `OrderState` and `OrderRow`."""

    cdef Instrument instrument
    cdef object first_seq, order_id, day, fee_account_id
    cdef tuple ref  # The key in `by_ref`: session_id and user_ref_num.
    cdef str client_order_id
    cdef uint64_t event_seq, entered_seq, queued_as
    cdef uint64_t public_id  # This is the only one of its terms that can differ from 0.
    cdef int64_t price, order_qty, traded, canceled, leaves, value, fee
    cdef int64_t created_ns, entered_ns, updated_ns, place, last_place
    cdef uint32_t account_id, instrument_id
    cdef uint8_t side, ord_type, time_in_force, status, reason
    cdef bint is_hidden, is_named, has_others_text, is_canceled, has_entry, has_end
    cdef Line entry, end

    def columns(self, kinds, list events not None):
        cdef int64_t factor = self.instrument.quantity_factor
        cdef int64_t price = self.price * self.instrument.price_factor
        cdef int64_t ordered = self.traded + self.canceled + self.leaves
        if self.ord_type == MARKET:
            price = 0
        if self.has_entry and not (
            self.entry.order_id == <uint64_t> self.order_id and self.entry.price == price
            and self.entry.quantity == self.entry.leaves == ordered * factor
            and self.entry.is_asked_for
        ):
            events.append(self.entry_row())
            self.has_entry = False
        if self.has_end and not (
            self.end.price == price and self.end.quantity == self.canceled * factor
            and self.end.is_asked_for == (self.reason == BY_USER)
        ):
            events.append(self.end_row())
            self.has_end = False
        return untracked((
            self.first_seq, self.order_id, self.place, self.day, self.account_id,
            self.instrument_id, self.ref[0], self.ref[1], self.client_order_id,
            self.kind(kinds, ordered), <object> price if price else None, self.traded * factor,
            self.canceled * factor, self.leaves * factor, 0, self.value, self.fee,
            <object> self.entered_seq if self.entered_seq else None, self.event_seq,
            self.last_place, self.fee_account_id,
            0 if self.queued_as == <uint64_t> self.order_id else self.queued_as,
        ))

    cdef object kind(self, kinds, int64_t ordered):
        """The general path finds the kind of the first order with each set of shared values."""
        cdef uint64_t codes = (
            self.side | self.ord_type << 8 | self.time_in_force << 16 | self.is_hidden << 24
            | self.is_canceled << 25 | self.has_entry << 26 | self.has_end << 27
            | self.is_named << 28 | self.has_others_text << 29
            | <uint64_t> self.status << 32 | <uint64_t> self.reason << 40
        )
        cdef dict known = kinds.of_plain_orders
        key = (
            codes, self.order_qty - ordered, self.price if self.ord_type == MARKET else 0,
            self.instrument.price_factor, self.instrument.quantity_factor, self.public_id,
        )
        kind = known.get(key)
        if kind is None:
            kind = self.as_row().columns(kinds, [])[KIND_COLUMN]
            known[key] = kind
        return kind

    cdef object as_row(self):
        cdef int64_t factor = self.instrument.quantity_factor
        order = OrderState(
            self.order_id, self.ref[0], self.ref[1], self.account_id, self.instrument_id, self.side,
            self.ord_type, self.time_in_force, self.price, self.order_qty, self.traded, self.value,
            self.leaves, self.fee, self.status, CANCELS[self.reason] if self.is_canceled else "",
            self.client_order_id, self.is_named, self.created_ns, self.entered_ns, self.updated_ns,
            self.first_seq, self.event_seq, self.is_hidden,
        )
        order.has_terms, order.has_others_text = True, self.has_others_text
        if self.public_id:
            order.terms = NO_TERMS._replace(public_id=self.public_id)
        return OrderRow(
            order, self.instrument.scales, self.instrument.factors, self.day, self.traded * factor,
            self.canceled * factor, 0, self.value, self.fee, self.fee_account_id, self.queued_as,
            <object> self.entered_seq if self.entered_seq else None, self.place, self.last_place,
            self.entry_row() if self.has_entry else None, self.end_row() if self.has_end else None,
        )

    cdef tuple entry_row(self):
        return self.event_row(self.first_seq, self.place, "ACCEPTED", "", self.entry)

    cdef tuple end_row(self):
        return self.last_row("CANCELED", CANCELS[self.reason], self.end)

    cdef tuple last_row(self, str what, reason, Line line):
        return self.event_row(self.event_seq, self.last_place, what, reason, line)

    cdef tuple event_row(self, event_seq, int64_t place, str what, reason, Line line):
        return (
            self.first_seq, event_seq, place, line.order_id, what, reason, line.price,
            line.quantity, line.leaves, <int> line.is_asked_for, "",
        )

    cdef int take_name(self, Lead lead) except -1:
        """The engine's own record of the order takes precedence, as in `order.change`."""
        cdef const OrderNameEvent* name = lead.name
        if lead.has_terms_record or (name != NULL and lead.has_more):
            self.has_others_text = lead.has_text
        if name == NULL:
            return 0
        cdef const char* field = <const char*> name.client_order_id
        self.client_order_id = text_of(field, sizeof(name.client_order_id)) or self.client_order_id
        self.is_named = self.is_named or has_text(name)
        self.status, self.order_qty, self.price = name.ord_status, name.order_qty, name.price
        self.ord_type, self.time_in_force = name.ord_type, name.time_in_force
        return 0

    cdef Line line_of(self, const EventRecord* event) noexcept:
        cdef Line line
        line.order_id = event.order_id
        line.price = event.price * self.instrument.price_factor
        line.quantity = event.qty * self.instrument.quantity_factor
        line.leaves = event.leaves_qty * self.instrument.quantity_factor
        line.is_asked_for = event.client_seq > 0
        return line


@cython.final
cdef class PlainOrders:
    cdef dict by_id, by_ref, live, changed, fills, halves, instruments, payees
    cdef object rows, kinds, holdings, names, fee_accounts, day
    cdef uint64_t entry_seq
    cdef Lead lead  # It belongs to the current event.
    cdef bint is_wanted[256]
    cdef readonly uint64_t taken

    def __init__(self, orders, changed, fills, halves, rows, kinds, holdings, wanted):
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

    def release_all(self):
        for order in list(self.live.values()):
            self.convert(order)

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
        """This and the next five methods return False, without any effect, to decline an event."""
        if event.flags & DORMANT or not event.order_id or not 0 <= event.price <= PRICE_MAX:
            return False
        self.lead = lead_of(event, place)
        if self.lead.has_terms:
            return False
        order_id = <object> event.order_id
        found = self.by_id.get(order_id)
        if event.kind == ACCEPTED:
            return found is None and is_plain_entry(event) and self.accept(event, order_id)
        if event.kind == REPLACED and found is None:
            found = self.by_ref.get((event.session_id, event.orig_user_ref_num))
        if type(found) is not PlainOrder:
            return False
        cdef PlainOrder order = <PlainOrder> found
        former_id, former_name = order.order_id, order.client_order_id
        if not self.change(event, order, order_id):
            return False
        if order.traded and (order.order_id != former_id or order.client_order_id != former_name):
            self.rows[FORMER_IDS].append((order.first_seq, event.event_seq, former_id, former_name))
        return True

    cdef bint change(self, const EventRecord* event, PlainOrder order, order_id) except -1:
        if event.kind == EXECUTED:
            return self.execute(event, order)
        if event.kind == CANCELED:
            return self.cancel(event, order)
        if event.kind == REPLACED:
            return is_plain_entry(event) and self.replace(event, order, order_id)
        return False

    cdef bint accept(self, const EventRecord* event, order_id) except -1:
        cdef Instrument instrument = self.instrument_of(event.instrument_id)
        if instrument is None or not agrees(self.lead.name, 0, 0, False):
            return False
        cdef PlainOrder order = PlainOrder.__new__(PlainOrder)
        order.instrument, order.day, order.status = instrument, self.day, NEW
        order.first_seq, order.created_ns = event.event_seq, event.timestamp_ns
        order.account_id, order.instrument_id = event.account_id, event.instrument_id
        order.side, order.client_order_id = event.side, ""
        self.enter(event, order, order_id)
        order.entry, order.has_entry, order.place = order.line_of(event), True, order.last_place
        self.live[order.first_seq] = order
        return True

    cdef bint replace(self, const EventRecord* event, PlainOrder order, order_id) except -1:
        if not agrees(self.lead.name, order.traded, order.value, False):
            return False
        if order_id != order.order_id:
            self.by_id.pop(order.order_id, None)
        self.forget_ref(order)
        self.enter(event, order, order_id)
        order.entered_seq = self.entry_seq
        self.rows[EVENT].append(order.last_row("REPLACED", "", order.line_of(event)))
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
        order.take_name(self.lead)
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
        order.take_name(self.lead)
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
        order.take_name(self.lead)
        order.public_id = self.lead.public_id
        if order.queued_as != (order.public_id or event.order_id):
            order.queued_as = order.public_id or event.order_id
            order.fee_account_id = self.payee_of(event.account_id)
        self.by_id[order_id] = order
        self.by_ref[order.ref] = order
        return self.mark_changed(event, order)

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


cdef inline bint is_plain_entry(const EventRecord* event) noexcept:
    return event.flags & LIVE != 0 and is_plain_type(event.ord_type)


cdef inline bint is_plain_type(uint8_t ord_type) noexcept:
    return ord_type == LIMIT or ord_type == MARKET


cdef Lead lead_of(const EventRecord* event, Py_ssize_t place) noexcept:
    """Read the records that lead an event. `place` is the number of all records before it."""
    cdef Lead lead = Lead(NULL, 0, False, False, False, False)
    cdef const OrderNameEvent* meant = NULL
    cdef const OrderNameEvent* record
    cdef Py_ssize_t before
    if event.flags & HAS_TERMS:
        lead.has_terms_record = True
        if event.kind != REPLACED or not place or has_any_term(<const TermsRecord*> (event - 1)):
            lead.has_terms = True
            return lead
        lead.public_id = (<const TermsRecord*> (event - 1)).public_id
    if not event.flags & HAS_NAME:
        return lead
    lead.has_more = event.lead_count > 1
    for before in range(min(event.lead_count, place), 0, -1):
        record = <const OrderNameEvent*> (event - before)
        if record.kind != ORDER_NAME:
            continue
        if record.role == OWN:
            lead.name = record
        elif record.role == MEANT:
            meant = record
        elif record.role == ECHO or record.role == ECHO_MORE:
            lead.has_text |= has_text(record)
            lead.has_terms |= not memcmp(
                record.client_order_id, PyBytes_AS_STRING(KEPT_TERMS), PyBytes_GET_SIZE(KEPT_TERMS)
            )
    if event.kind == CANCELED and meant != NULL:  # The other name is that of the request.
        lead.name = meant
    return lead


cdef bint has_any_term(const TermsRecord* record) noexcept nogil:
    return (
        record.terms.stop_price != 0 or record.terms.min_qty != 0 or record.terms.display_qty != 0
        or record.terms.trail != 0 or record.terms.self_trade != 0 or record.terms.post_only != 0
        or record.terms.trigger != 0 or record.terms.expire_ns != 0 or record.terms.peg_offset != 0
        or record.terms.link_bits != 0
    )


cdef bint agrees(const OrderNameEvent* name, int64_t traded, int64_t value, bint is_over) except -1:
    """Whether a name, if there is one, describes a plain order with these sums."""
    if name == NULL:
        return True
    return (
        name.traded == traded and name.value == <uint64_t> value and is_plain_type(name.ord_type)
        and (name.ord_status in OVER) == is_over
        and (name.ord_status != FILLED or name.traded >= name.order_qty)
    )


cdef bint has_text(const OrderNameEvent* record) noexcept:
    cdef size_t word
    for word in range(sizeof(record.client_order_id) // sizeof(uint64_t)):
        if record.client_order_id[word]:
            return True
    return False


cdef inline tuple untracked(tuple values):
    """Hide a tuple of numbers and texts from the cycle collector, which would scan it in vain."""
    PyObject_GC_UnTrack(<void*> values)
    return values


cdef str text_of(const char* field, Py_ssize_t size):
    """The text of a field without its padding, like `words.text`."""
    while size and (field[size - 1] == 0 or field[size - 1] == 32):
        size -= 1
    return PyUnicode_DecodeLatin1(field, size, NULL)


cdef int replace_in(dict places, key, old, new) except -1:
    if places.get(key) is old:
        places[key] = new
    return 0
