"""An order on the fast path, and the rows that it has in the tables.

Included by plain_orders.pyx, which applies the events. `order_rows.py` defines what a row means.
An order can be converted to the general path's `OrderRow` after any event, and back.
"""

cdef dict CAPACITY_CODES = {capacity_name(code): code for code in reversed(range(256))}


cdef struct Line:  # The figures of an event, as `event_rows` has them.
    uint64_t order_id
    int64_t price
    int64_t quantity
    int64_t leaves
    bint is_asked_for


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
    cdef str client_order_id, note, entry_explanation, parties
    cdef uint64_t event_seq, entered_seq, queued_as
    cdef OrderTerms terms
    cdef uint64_t public_id  # The general path counts it among the terms.
    cdef int64_t price, order_qty, traded, canceled, leaves, value, fee
    cdef int64_t created_ns, entered_ns, updated_ns, elected_ns, place, last_place
    cdef uint32_t account_id, instrument_id
    cdef uint8_t side, ord_type, time_in_force, status, reason, elected_type, capacity
    cdef bint is_hidden, is_named, has_others_text, is_canceled, has_entry, has_end
    cdef Line entry, end
    cdef public int64_t stored_sum, stored_terms

    def columns(self, kinds, list events not None):
        cdef int64_t factor = self.instrument.quantity_factor
        cdef int64_t price = self.price * self.instrument.price_factor
        cdef int64_t ordered = self.traded + self.canceled + self.leaves
        if not self.has_limit():
            price = 0
        if self.has_entry and not (
            self.entry.order_id == <uint64_t> self.order_id and self.entry.price == price
            and self.entry.quantity == self.entry.leaves == ordered * factor
            and self.entry.is_asked_for and not self.entry_explanation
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

    cdef bint has_limit(self) noexcept:
        return self.ord_type != MARKET and self.ord_type != STOP

    cdef object kind(self, kinds, int64_t ordered):
        """The key determines `shared_state` and the remainders that `standings.rest_of` keeps."""
        cdef int64_t order_qty = self.order_qty - ordered
        cdef int64_t price = 0 if self.has_limit() else self.price
        cdef uint64_t codes = (
            self.side | self.ord_type << 8 | self.time_in_force << 16 | self.is_hidden << 24
            | self.is_canceled << 25 | self.has_entry << 26 | self.has_end << 27
            | self.is_named << 28 | self.has_others_text << 29
            | <uint64_t> self.status << 32 | <uint64_t> self.reason << 40
            | <uint64_t> self.elected_type << 48 | <uint64_t> self.capacity << 56
        )
        cdef dict known = kinds.of_plain_orders
        key = (
            codes, order_qty, price, self.instrument.price_factor, self.instrument.quantity_factor,
            self.public_id, terms_key(&self.terms), self.elected_ns, self.note, self.parties,
        )
        kind = known.get(key)
        if kind is None:
            order = self.shared_state()
            order.price, order.order_qty = price, order_qty
            rest = write_standing((*self.instrument.scales, order))
            kind = kinds.of_order(
                order, rest, (capacity_name(self.capacity), self.parties),
                has_entry=self.has_entry, has_end=self.has_end,
            )
            known[key] = kind
        return kind

    cdef object shared_state(self):
        """An `OrderState` with only the fields that have no column in the order's row."""
        order = OrderState(0, 0, 0, 0, 0, self.side, self.ord_type, self.time_in_force)
        order.status, order.reason = self.status, CANCELS[self.reason] if self.is_canceled else ""
        order.is_named, order.is_hidden = self.is_named, self.is_hidden
        order.has_terms, order.has_others_text = True, self.has_others_text
        order.terms, order.note = unpacked(&self.terms, self.public_id), self.note
        order.elected_type, order.elected_ns = self.elected_type, self.elected_ns
        return order

    cdef object as_row(self):
        cdef int64_t factor = self.instrument.quantity_factor
        order = self.shared_state()
        order.order_id, order.client_order_id = self.order_id, self.client_order_id
        order.session_id, order.user_ref_num = self.ref
        order.account_id, order.instrument_id = self.account_id, self.instrument_id
        order.price, order.order_qty, order.leaves = self.price, self.order_qty, self.leaves
        order.traded, order.value, order.fee = self.traded, self.value, self.fee
        order.created_ns, order.entered_ns = self.created_ns, self.entered_ns
        order.updated_ns = self.updated_ns
        order.first_seq, order.event_seq = self.first_seq, self.event_seq
        return OrderRow(
            order, self.instrument.scales, self.instrument.factors, self.day, self.traded * factor,
            self.canceled * factor, 0, self.value, self.fee, self.fee_account_id, self.queued_as,
            <object> self.entered_seq if self.entered_seq else None, self.place, self.last_place,
            self.entry_row() if self.has_entry else None, self.end_row() if self.has_end else None,
            capacity_name(self.capacity), self.parties, 0, "", 0, "", self.stored_sum,
            self.stored_terms,
        )

    cdef int take_row(self, row) except -1:
        """Copy an open order. The copy is complete only if `as_row` returns an equal row."""
        order = row.order
        self.first_seq, self.event_seq, self.day = order.first_seq, order.event_seq, row.day
        self.order_id, self.client_order_id = order.order_id, order.client_order_id
        self.ref = untracked((order.session_id, order.user_ref_num))
        self.account_id, self.instrument_id = order.account_id, order.instrument_id
        self.side, self.ord_type = order.side, order.ord_type
        self.time_in_force, self.status = order.time_in_force, order.status
        self.price, self.order_qty, self.leaves = order.price, order.order_qty, order.leaves
        self.traded, self.value, self.fee = order.traded, order.value, order.fee
        self.canceled = row.canceled // self.instrument.quantity_factor
        self.created_ns, self.entered_ns = order.created_ns, order.entered_ns
        self.updated_ns, self.elected_ns = order.updated_ns, order.elected_ns
        self.elected_type, self.note = order.elected_type, order.note
        self.is_hidden, self.is_named = order.is_hidden, order.is_named
        self.has_others_text = order.has_others_text
        self.terms, self.public_id = packed(order.terms), order.terms.public_id
        self.fee_account_id, self.queued_as = row.fee_account_id, row.queued_as
        self.entered_seq = row.entered_seq or 0
        self.place, self.last_place = row.place, row.last_place
        self.capacity, self.parties = CAPACITY_CODES[row.capacity], row.parties
        self.stored_sum, self.stored_terms = row.stored_sum, row.stored_terms
        self.has_entry = row.entry is not None
        if self.has_entry:
            (
                _, _, _, self.entry.order_id, _, _, self.entry.price, self.entry.quantity,
                self.entry.leaves, self.entry.is_asked_for, self.entry_explanation,
            ) = row.entry
        return 0

    cdef tuple entry_row(self):
        return self.event_row(
            self.first_seq, self.place, "ACCEPTED", "", self.entry, self.entry_explanation
        )

    cdef tuple end_row(self):
        return self.last_row("CANCELED", CANCELS[self.reason], self.end)

    cdef tuple last_row(self, str what, reason, Line line, str explanation=""):
        return self.event_row(self.event_seq, self.last_place, what, reason, line, explanation)

    cdef tuple event_row(
        self, event_seq, int64_t place, str what, reason, Line line, str explanation
    ):
        return untracked((
            self.first_seq, event_seq, place, line.order_id, what, reason, line.price,
            line.quantity, line.leaves, <int> line.is_asked_for, explanation,
        ))

    cdef int take_lead(self, const Lead* lead) except -1:
        """The engine's own record of the order takes precedence, as in `order.change`."""
        cdef const OrderNameEvent* name = lead.name
        if name != NULL:
            self.take_name(name)
        if lead.record == NULL and (name == NULL or not lead.has_more):
            return 0
        self.has_others_text = lead.text_size > 0 and not lead.has_kept_terms
        if lead.has_kept_terms and (lead.has_note or self.note):
            kept = kept_terms.read(lead.text[: lead.text_size], self.client_order_id)
            if kept is not None:
                self.note = kept.note
        return 0

    cdef int take_name(self, const OrderNameEvent* name) except -1:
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


cdef inline tuple untracked(tuple values):
    """Hide a tuple of numbers and texts from the cycle collector, which would scan it in vain."""
    PyObject_GC_UnTrack(<void*> values)
    return values
