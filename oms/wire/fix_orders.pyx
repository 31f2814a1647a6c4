"""Reads plain FIX orders, replaces and cancels: limit or market, for the day or immediate.

Called by the FIX gateway for received bytes, while no message is missing. Promises: the commands
are those of the Python code (`oms/wire/fix.py`, `gateways/fix/conversation.py`), which handles all
that is unusual or wrong. `fix_orders.pyi` is the contract. Pure; a client's bytes are only read
within their length.
"""

cimport cython
from cpython.bytes cimport PyBytes_AS_STRING, PyBytes_FromStringAndSize, PyBytes_GET_SIZE
from libc.stdint cimport int64_t, uint8_t, uint32_t, uint64_t
from libc.string cimport memcmp, memcpy, memset

from oms._core.layout.types cimport (
    ORDER_QTY_MAX, SIDE_BUY, SIDE_SELL, SIDE_SELL_SHORT, SIDE_SELL_SHORT_EXEMPT,
)

from oms.messages.commands import CancelOrder, Meant, Named, NewOrder, ReplaceOrder
from oms.wire.fix_values import read_time

cdef enum:
    SOH = 1
    MESSAGE_BYTES_MAX = 1024  # the Python code takes longer ones
    LENGTH_DIGITS_MAX = 4
    TRAILER_BYTES = 7  # 10=ddd and its end
    TAGS = 64  # no field of a plain order has a higher tag
    ID_BYTES_MAX = 64
    DIGITS_MAX = 18  # of a number that fits 64 bits
    DATE_BYTES = 8
    TIME_BYTES = 17  # YYYYMMDD-HH:MM:SS
    FRACTION_DIGITS_MAX = 9
    NS = 1_000_000_000
    NO_NUMBER = -1

cdef struct Value:
    const char* at
    Py_ssize_t size  # 0: the message has no such field


@cython.final
cdef class OrderReader:
    """Makes commands of one login's plain orders."""

    cdef object session_id, conn_epoch, default_account_id, policy
    cdef bytes begin_string, comp_id, client_id
    cdef bint needs_handling
    cdef int64_t apart_ns
    cdef dict types, times, accounts, instruments, scales
    cdef char date[DATE_BYTES]  # the last date that was read, and its start
    cdef int64_t date_ns

    def __init__(
        self, *, session_id, conn_epoch, default_account_id, policy, tuple head not None,
        int64_t apart_ns, dict types not None, dict times not None,
    ):
        self.session_id, self.conn_epoch = session_id, conn_epoch
        self.default_account_id, self.policy = default_account_id, policy
        self.begin_string, self.comp_id, self.client_id = head
        self.needs_handling = self.begin_string == b"FIX.4.2"
        self.apart_ns = apart_ns
        self.types, self.times = types, times
        self.date_ns = NO_NUMBER
        self.use_names({}, {}, {})

    def use_names(self, dict accounts not None, dict instruments not None, dict scales not None):
        self.accounts, self.instruments, self.scales = accounts, instruments, scales

    def read_run(
        self, bytes data not None, Py_ssize_t at, int64_t expected, int64_t log_ns,
        uint64_t client_seq, not_after_ns, list commands not None,
    ):
        cdef const char* text = PyBytes_AS_STRING(data)
        cdef Py_ssize_t size
        if at < 0:
            return at
        while True:
            size = message_size(text + at, PyBytes_GET_SIZE(data) - at)
            if not size:
                return at
            command = self.read(text + at, size, expected, log_ns, client_seq, not_after_ns)
            if command is None:
                return at
            commands.append(command)
            at += size
            expected += 1
            client_seq += 1

    cdef object read(
        self, const char* message, Py_ssize_t size, int64_t expected, int64_t log_ns,
        uint64_t client_seq, object not_after_ns,
    ):
        """The command of a message; None: it is not a plain order, or not the next message."""
        cdef Value fields[TAGS]
        cdef int64_t sent_ns
        cdef object account_id = 0, instrument_id, request, meant = None
        if not split(fields, message, size) or not self.is_next(fields, expected):
            return None
        sent_ns = self.time_of(&fields[52])
        if sent_ns < 0 or abs(sent_ns - log_ns) > self.apart_ns or self.time_of(&fields[60]) < 0:
            return None
        instrument_id = self.instruments.get(text_of(&fields[55]))
        if fields[1].size:
            account_id = self.accounts.get(text_of(&fields[1]))
        if instrument_id is None or account_id is None:
            return None
        if fields[35].at[0] == c'F':
            request = self.cancel(fields)
        else:
            request = self.order(fields, account_id or self.default_account_id, instrument_id)
        if request is None:
            return None
        if fields[41].size:
            meant = Meant(
                text_of(&fields[41]), 0, 0, 0, 0, account_id, instrument_id,
                fields[54].at[0] - c'0',
            )
        return Named(
            self.session_id, self.conn_epoch, client_seq, not_after_ns, request,
            text_of(&fields[11]), 0, expected, 0, 0, meant,
        )

    cdef bint is_next(self, const Value* fields, int64_t expected) noexcept:
        """Whether it is an order, replace or cancel with the expected number, CompIDs and side."""
        cdef char kind = fields[35].at[0] if fields[35].size == 1 else 0
        cdef int side = fields[54].at[0] - c'0' if fields[54].size == 1 else 0
        return (
            (kind == c'D' or kind == c'F' or kind == c'G')
            and (fields[41].size > 0) == (kind != c'D') and fields[41].size <= ID_BYTES_MAX
            and 0 < fields[11].size <= ID_BYTES_MAX and units_of(&fields[34], 0) == expected
            and is_text(&fields[8], self.begin_string) and is_text(&fields[49], self.client_id)
            and is_text(&fields[56], self.comp_id)
            and (side == SIDE_BUY or side == SIDE_SELL or side == SIDE_SELL_SHORT
                 or side == SIDE_SELL_SHORT_EXEMPT)
        )

    cdef object cancel(self, const Value* fields):
        """A cancel. Its quantity, if any, has no effect."""
        if fields[21].size or fields[40].size or fields[44].size or fields[59].size or (
            fields[38].size and units_of(&fields[38], 0) < 0
        ):
            return None
        return CancelOrder(0, 0, 0, 0, self.policy, 0, 0)

    cdef object order(self, const Value* fields, object account_id, object instrument_id):
        """A new order, or a replace."""
        cdef int price_scale, quantity_scale
        cdef int64_t qty, price = 0
        cdef object ord_type = self.types.get(text_of(&fields[40]))
        cdef object time_in_force = self.times.get(text_of(&fields[59]))
        if ord_type is None or time_in_force is None or not self.is_handled(&fields[21]):
            return None
        price_scale, quantity_scale = self.scales[instrument_id]
        qty = units_of(&fields[38], quantity_scale)
        if fields[44].size:
            price = units_of(&fields[44], price_scale)
        if qty < 0 or qty > ORDER_QTY_MAX or price < 0:
            return None
        if price and fields[40].at[0] == c'1':  # A market order with a price is rejected.
            return None
        if fields[35].at[0] == c'G':
            return ReplaceOrder(
                0, 0, 0, 0, self.policy, 0, 0, time_in_force, qty, price, b"", c'Y', c'N',
                0, 0, 0, 0, 0, 0, 0, 0, 0, 0, ord_type,
            )
        return NewOrder(
            0, 0, 0, 0, self.policy, 0, account_id, instrument_id, fields[54].at[0] - c'0',
            ord_type, time_in_force, qty, price, b"", b"", c'Y', c'O', c'N', c'N',
        )

    cdef bint is_handled(self, const Value* handling) noexcept:
        """Whether HandlInst is valid. FIX 4.2 requires it."""
        if not handling.size:
            return not self.needs_handling
        return handling.size == 1 and c'1' <= handling.at[0] <= c'3'

    cdef int64_t time_of(self, const Value* value) except? NO_NUMBER:
        """The time in nanoseconds. NO_NUMBER: it is invalid, or has an unusual form."""
        cdef const char* at = value.at
        cdef int64_t seconds, fraction = 0
        cdef Py_ssize_t place
        cdef int hour, minute, second
        if value.size < TIME_BYTES or value.size > TIME_BYTES + 1 + FRACTION_DIGITS_MAX:
            return NO_NUMBER
        if self.date_ns < 0 or memcmp(at, self.date, DATE_BYTES):
            begin_ns = read_time(PyBytes_FromStringAndSize(at, DATE_BYTES) + b"-00:00:00")
            if begin_ns is None:
                return NO_NUMBER
            memcpy(self.date, at, DATE_BYTES)
            self.date_ns = begin_ns
        hour, minute, second = two_digits(at + 9), two_digits(at + 12), two_digits(at + 15)
        if (
            at[8] != c'-' or at[11] != c':' or at[14] != c':' or hour < 0 or hour > 23
            or minute < 0 or minute > 59 or second < 0 or second > 59
        ):
            return NO_NUMBER
        if value.size > TIME_BYTES:
            if at[TIME_BYTES] != c'.' or value.size == TIME_BYTES + 1:
                return NO_NUMBER
            for place in range(FRACTION_DIGITS_MAX):
                fraction *= 10
                if TIME_BYTES + 1 + place < value.size:
                    if not is_digit(at[TIME_BYTES + 1 + place]):
                        return NO_NUMBER
                    fraction += at[TIME_BYTES + 1 + place] - c'0'
        seconds = hour * 3600 + minute * 60 + second
        return self.date_ns + seconds * NS + fraction


cdef Py_ssize_t message_size(const char* at, Py_ssize_t left) noexcept nogil:
    """The size of the message that begins here; 0: it is not complete and valid."""
    cdef Py_ssize_t place = 2, body_bytes = 0, digits = 0
    cdef uint32_t total = 0
    while place < left and place < MESSAGE_BYTES_MAX and at[place] != SOH:
        place += 1
    if left - place < 3 or memcmp(at, b"8=", 2) or memcmp(at + place, b"\x019=", 3):
        return 0
    place += 3
    while place < left and is_digit(at[place]) and digits < LENGTH_DIGITS_MAX:
        body_bytes = body_bytes * 10 + at[place] - c'0'
        place += 1
        digits += 1
    if not digits or place == left or at[place] != SOH:
        return 0
    body_bytes += place + 1  # includes what precedes the body
    if body_bytes + TRAILER_BYTES > min(left, MESSAGE_BYTES_MAX):
        return 0
    for place in range(body_bytes):
        total += <uint8_t> at[place]
    at += body_bytes
    if memcmp(at - 1, b"\x0110=", 4) or at[6] != SOH or not (
        is_digit(at[3]) and two_digits(at + 4) == <int> (total & 0xFF) % 100
        and at[3] - c'0' == <int> (total & 0xFF) // 100
    ):
        return 0
    return body_bytes + TRAILER_BYTES


cdef bint split(Value* fields, const char* at, Py_ssize_t size) noexcept nogil:
    """Sort a message's fields by tag. False: a field is empty, repeated, misplaced, or not of a
    plain order.
    """
    cdef const char* end = at + size
    cdef Value* field
    cdef uint32_t tag, count = 0
    cdef bint is_body = False
    memset(fields, 0, TAGS * sizeof(Value))
    while at < end:
        tag = 0
        while at < end and is_digit(at[0]) and tag < TAGS:
            if not tag and at[0] == c'0':
                return False
            tag = tag * 10 + <uint32_t> (at[0] - c'0')
            at += 1
        if at == end or at[0] != c'=' or not is_plain_tag(tag):
            return False
        at += 1
        field = &fields[tag]
        if field.at is not NULL or fields[10].at is not NULL or is_head(tag) and is_body:
            return False
        count += 1
        if (count == 3) != (tag == 35):
            return False
        is_body = not is_head(tag)
        field.at = at
        while at < end and at[0] != SOH:
            at += 1
        field.size = at - field.at
        if at == end or not field.size:
            return False
        at += 1
    return fields[10].at is not NULL


cdef inline bint is_head(uint32_t tag) noexcept nogil:
    return (
        tag == 8 or tag == 9 or tag == 35 or tag == 34 or tag == 49 or tag == 52 or tag == 56
    )


cdef inline bint is_plain_tag(uint32_t tag) noexcept nogil:
    return is_head(tag) or (
        tag == 1 or tag == 10 or tag == 11 or tag == 21 or tag == 38 or tag == 40 or tag == 41
        or tag == 44 or tag == 54 or tag == 55 or tag == 59 or tag == 60
    )


cdef inline bint is_digit(char one) noexcept nogil:
    return c'0' <= one <= c'9'


cdef inline int two_digits(const char* at) noexcept nogil:
    if not is_digit(at[0]) or not is_digit(at[1]):
        return NO_NUMBER
    return (at[0] - c'0') * 10 + at[1] - c'0'


cdef inline bint is_text(const Value* value, bytes text) noexcept:
    cdef Py_ssize_t size = PyBytes_GET_SIZE(text)
    return value.size == size and not memcmp(value.at, PyBytes_AS_STRING(text), size)


cdef inline bytes text_of(const Value* value):
    """The field's text; empty without the field."""
    return PyBytes_FromStringAndSize(value.at, value.size)


cdef int64_t units_of(const Value* value, int scale) noexcept nogil:
    """A decimal in units of 10^-scale. NO_NUMBER: it is invalid, finer, or has an unusual form."""
    cdef int64_t units = 0
    cdef Py_ssize_t place
    cdef int digits = 0, behind = NO_NUMBER
    for place in range(value.size):
        if is_digit(value.at[place]) and digits < DIGITS_MAX:
            if behind >= scale:
                if value.at[place] != c'0':
                    return NO_NUMBER
                continue
            units = units * 10 + value.at[place] - c'0'
            digits += 1
            if behind >= 0:
                behind += 1
        elif value.at[place] == c'.' and behind < 0 and digits:
            behind = 0
        else:
            return NO_NUMBER
    if not digits:
        return NO_NUMBER
    behind = max(behind, 0)
    if digits + scale - behind > DIGITS_MAX:
        return NO_NUMBER
    while behind < scale:
        units *= 10
        behind += 1
    return units
