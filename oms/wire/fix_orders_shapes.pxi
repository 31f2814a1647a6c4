# Separates a FIX message into its shape and its variable values.
#
# Two messages with one shape have the same tags, and the same values in all constant fields. The
# dictionary and the gateway's rules can therefore only tell them apart by a variable value.

cimport cython
from libc.stdint cimport uint8_t, uint32_t
from libc.string cimport memcpy, memset

cdef enum:
    # This is the most fields that a message can have, because the shortest field has four bytes.
    FIELDS_MAX = MESSAGE_BYTES_MAX // 4
    LEADING_FIELDS = 3  # BeginString, BodyLength and MsgType must be first, in this order.
    # Tags below this number are looked up in an array, and higher ones in a dictionary.
    STANDARD_TAGS = 2048
    TAG_MAX = 100_000_000

cdef enum:  # Each slot stores the value of one FIX field that the reader uses.
    NO_SLOT
    BODY_LENGTH
    CHECKSUM
    MSG_SEQ_NUM
    SENDING_TIME
    CL_ORD_ID
    ORIG_CL_ORD_ID
    ORDER_ID
    ACCOUNT
    SIDE
    SYMBOL
    SECURITY_ID
    # This field's value also stays in the shape, because the dictionary lists its valid values.
    SECURITY_ID_SOURCE
    CURRENCY
    SETTL_CURRENCY
    EXPIRE_TIME
    # The slots from here on are amounts. A message's shape records whether an amount is zero,
    # because some rules depend on that.
    ORDER_QTY
    MIN_QTY
    MAX_FLOOR
    DISPLAY_QTY
    PRICE
    STOP_PX
    SLOTS

# A field whose value the reader does not use is described by one of these formats, plus flags.
cdef enum:
    CONSTANT = 0
    ANY_TEXT = 1
    ANY_TIME = 2
    ANY_INT = 3
    ANY_DECIMAL = 4
    FORMAT_BITS = 7
    IS_HEADER = 8
    COUNTS_GROUP = 16
    IS_PARTY = 32

cdef dict FORMATS = {
    "TEXT": ANY_TEXT, "UTCTIMESTAMP": ANY_TIME, "INT": ANY_INT, "DECIMAL": ANY_DECIMAL,
}

cdef struct Piece:  # A Piece is the part of one FIX field that goes into the message's shape.
    const char* at
    # The size covers the tag and "=", and also the value if that is a constant part of the shape.
    Py_ssize_t size
    uint32_t tag
    bint is_zero

cdef struct Parts:
    Value values[SLOTS]
    Py_ssize_t parties_bytes, shape_bytes
    char parties[MESSAGE_BYTES_MAX]  # These are the message's Parties fields, each followed by SOH.
    char shape[MESSAGE_BYTES_MAX + 1]


@cython.final
cdef class FieldKinds:
    cdef uint8_t standard[STANDARD_TAGS]
    cdef dict others
    cdef uint32_t user_tags_from

    def __init__(self, *, known, formats, header, groups, parties, uint32_t user_tags_from):
        kinds = {tag: FORMATS.get(formats.get(tag), CONSTANT) for tag in known}
        for flag, tags in ((IS_HEADER, header), (COUNTS_GROUP, groups), (IS_PARTY, parties)):
            for tag in tags:
                kinds[tag] = kinds.get(tag, CONSTANT) | flag
        self.others, self.user_tags_from = {}, user_tags_from
        for tag, kind in kinds.items():
            if 0 <= tag < STANDARD_TAGS:
                self.standard[tag] = kind
            else:
                self.others[tag] = kind

    cdef inline int kind_of(self, uint32_t tag) except -1:
        if tag < STANDARD_TAGS:
            return self.standard[tag]
        return self.others.get(tag, ANY_TEXT if tag >= self.user_tags_from else CONSTANT)


cdef bint split(
    Parts* parts, const char* at, Py_ssize_t size, FieldKinds kinds, Date* date
) except -1:
    """Split a FIX message of at most MESSAGE_BYTES_MAX bytes into its shape and its values.

    The result is stored in `parts`. Return False if a field is malformed or needs the general path.
    """
    cdef const char* end = at + size
    cdef Piece pieces[FIELDS_MAX]
    cdef Piece* piece
    cdef Value value
    cdef Py_ssize_t count = 0
    cdef int kind
    cdef bint is_body = False, has_significant_order = False
    memset(parts.values, 0, sizeof(parts.values))
    parts.parties_bytes = 0
    while at < end:
        piece = &pieces[count]
        at = read_field(piece, &value, at, end)
        if at is NULL:
            return False
        count += 1
        kind = kinds.kind_of(piece.tag)
        if not take_value(parts, piece, &value, kind, date):
            return False
        if kind & COUNTS_GROUP or (kind & IS_HEADER and is_body):
            has_significant_order = True
        is_body |= not kind & IS_HEADER
        if count == FIELDS_MAX:
            return False
    if not has_significant_order and count > LEADING_FIELDS:
        sort_by_tag(pieces + LEADING_FIELDS, count - LEADING_FIELDS)
    write_shape(parts, pieces, count, has_significant_order)
    return True


cdef inline const char* read_field(
    Piece* piece, Value* value, const char* at, const char* end
) noexcept nogil:
    """Return the beginning of the next field, or NULL if this one is malformed or empty."""
    piece.at, piece.tag, piece.is_zero = at, 0, False
    if at[0] == c'0':
        return NULL
    while at < end and is_digit(at[0]) and piece.tag < TAG_MAX:
        piece.tag = piece.tag * 10 + <uint32_t> (at[0] - c'0')
        at += 1
    if at == end or at[0] != c'=' or not piece.tag:
        return NULL
    at += 1
    value.at = at
    while at < end and at[0] != SOH:
        at += 1
    value.size, piece.size = at - value.at, at - piece.at
    return at + 1 if at < end and value.size else NULL


cdef inline bint take_value(
    Parts* parts, Piece* piece, const Value* value, int kind, Date* date
) except -1:
    """Check a field's variable value, store it in `parts`, and leave it out of the shape.

    Return False if the field is repeated, or if its value needs the general path.
    """
    cdef int slot = slot_of(piece.tag)
    cdef int form = kind & FORMAT_BITS
    if kind & IS_PARTY:
        memcpy(parts.parties + parts.parties_bytes, piece.at, piece.size + 1)
        parts.parties_bytes += piece.size + 1
    if slot != NO_SLOT:
        if parts.values[slot].size:
            return False
        parts.values[slot] = value[0]
        if slot != SECURITY_ID_SOURCE:
            piece.size -= value.size
            piece.is_zero = slot >= ORDER_QTY and is_zero(value)
        return True
    if form == CONSTANT:
        return True
    piece.size -= value.size
    if form == ANY_TIME:
        return time_of(value, date) >= 0
    if form == ANY_INT:
        return value.size <= DIGITS_MAX and has_only_digits(value)
    return form == ANY_TEXT or is_decimal(value)


cdef inline int slot_of(uint32_t tag) noexcept nogil:
    return slots[tag] if tag < STANDARD_TAGS else NO_SLOT


cdef void sort_by_tag(Piece* pieces, Py_ssize_t count) noexcept nogil:
    """Sort the fields by tag, so that a message's shape does not depend on their order.

    Some clients keep their fields in a hash table, and send them in another order each time.
    """
    cdef Py_ssize_t sorted_count, place
    cdef Piece piece
    for sorted_count in range(1, count):
        piece, place = pieces[sorted_count], sorted_count
        while place and pieces[place - 1].tag > piece.tag:
            pieces[place] = pieces[place - 1]
            place -= 1
        pieces[place] = piece


cdef void write_shape(
    Parts* parts, const Piece* pieces, Py_ssize_t count, bint has_significant_order
) noexcept nogil:
    """Join the pieces into `parts.shape`, the message without its variable values.

    No piece is longer than its field, so the shape is at most one byte longer than the message.
    """
    cdef char* out = parts.shape
    cdef Py_ssize_t place
    out[0] = has_significant_order
    out += 1
    for place in range(count):
        memcpy(out, pieces[place].at, pieces[place].size)
        out += pieces[place].size
        if pieces[place].is_zero:
            out[0] = c'0'
            out += 1
        out[0] = SOH
        out += 1
    parts.shape_bytes = out - parts.shape


cdef uint8_t slots[STANDARD_TAGS]
for _tag, _slot in {
    9: BODY_LENGTH, 10: CHECKSUM, 34: MSG_SEQ_NUM, 52: SENDING_TIME, 11: CL_ORD_ID,
    41: ORIG_CL_ORD_ID, 37: ORDER_ID, 1: ACCOUNT, 54: SIDE, 55: SYMBOL, 48: SECURITY_ID,
    22: SECURITY_ID_SOURCE, 15: CURRENCY, 120: SETTL_CURRENCY, 126: EXPIRE_TIME, 38: ORDER_QTY,
    110: MIN_QTY, 111: MAX_FLOOR, 1138: DISPLAY_QTY, 44: PRICE, 99: STOP_PX,
}.items():
    slots[_tag] = _slot
