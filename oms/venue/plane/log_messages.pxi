# The two Raft messages of the steady state, in the MessagePack encoding that msgspec gives them.
#
# oms/venue/replication/raft_messages.py defines AppendEntries and AppendReply. The writers here
# produce the same bytes as msgspec. The readers accept a subset of what msgspec accepts and return
# None or False for everything else, which the general decoder then reads.

from cpython.bytes cimport PyBytes_AS_STRING
from libc.stdint cimport int64_t, uint8_t, uint64_t

from oms.venue.plane.log_constants import APPEND_ENTRIES_TAG, APPEND_REPLY_TAG, ROOM

cdef enum:  # Type bytes of the MessagePack specification.
    FIXINT_END = 0x80
    FIXARRAY = 0x90  # The low four bits of this type byte are the array's length.
    FALSE = 0xC2
    TRUE = 0xC3
    BIN_8 = 0xC4  # The next two type bytes are for binary data with lengths of 16 and 32 bits.
    UINT_8 = 0xCC  # The next three type bytes are for unsigned integers of 16, 32 and 64 bits.
    ARRAY_16 = 0xDC

cdef enum:
    MESSAGE_FIELDS = 7  # AppendEntries and AppendReply each have a tag and six fields.
    # An AppendReply, or an AppendEntries without its entry's bytes, is at most this long.
    FIELDS_BYTES_MAX = 64
    # Numbers with more bits than this are left to the general decoder, which checks the limit.
    INDEX_BITS = 62

cdef uint8_t entries_tag = APPEND_ENTRIES_TAG
cdef uint8_t reply_tag = APPEND_REPLY_TAG
cdef uint8_t ample_room = ROOM


cdef struct EntriesFields:
    uint64_t term
    int64_t commit_index
    int64_t prev_index
    uint64_t prev_term


cdef struct ReplyFields:
    uint64_t term
    int64_t index
    int64_t prev_index
    bint may_lead


cdef struct Reader:
    const uint8_t* at
    const uint8_t* end
    bint has_failed  # Once this flag is set, the values that are read have no meaning.


# ---- writing


cdef inline uint8_t* put_byte(uint8_t* at, uint8_t byte) noexcept nogil:
    at[0] = byte
    return at + 1


cdef inline uint8_t* put_big_endian(uint8_t* at, uint64_t value, int size) noexcept nogil:
    cdef int place
    for place in range(size):
        at[size - 1 - place] = <uint8_t> (value >> (8 * place))
    return at + size


cdef inline int size_class(uint64_t value) noexcept nogil:
    """Return n such that 2**n bytes are the fewest that hold the value."""
    return (value >> 8 != 0) + (value >> 16 != 0) + (value >> 32 != 0)


cdef inline uint8_t* put_number(uint8_t* at, uint64_t value) noexcept nogil:
    if value < FIXINT_END:
        return put_byte(at, <uint8_t> value)
    return put_big_endian(put_byte(at, UINT_8 + size_class(value)), value, 1 << size_class(value))


cdef bytes write_entries(const EntriesFields* fields, bytes command):
    """Encode an AppendEntries with one entry of the message's term, or with none."""
    cdef uint8_t start[FIELDS_BYTES_MAX]
    cdef uint8_t* at = put_byte(start, FIXARRAY + MESSAGE_FIELDS)
    cdef uint8_t may_use_reserve = FALSE
    at = put_number(at, entries_tag)
    at = put_number(at, fields.term)
    at = put_number(at, fields.commit_index)
    at = put_number(at, fields.prev_index)
    at = put_number(at, fields.prev_term)
    if command is None:
        at = put_byte(put_byte(at, FIXARRAY), may_use_reserve)
        return (<char*> start)[:at - start]
    at = put_byte(put_byte(at, FIXARRAY + 1), FIXARRAY + 2)
    at = put_number(at, fields.term)
    at = put_byte(at, BIN_8 + size_class(len(command)))
    at = put_big_endian(at, len(command), 1 << size_class(len(command)))
    return b"".join(((<char*> start)[:at - start], command, (<char*> &may_use_reserve)[:1]))


cdef bytes write_reply(const ReplyFields* fields):
    """Encode the AppendReply of a follower whose log matches and whose disk has free space."""
    cdef uint8_t start[FIELDS_BYTES_MAX]
    cdef uint8_t* at = put_byte(start, FIXARRAY + MESSAGE_FIELDS)
    at = put_number(at, reply_tag)
    at = put_number(at, fields.term)
    at = put_byte(at, TRUE)
    at = put_number(at, fields.index)
    at = put_number(at, fields.prev_index)
    at = put_number(at, ample_room)
    at = put_byte(at, TRUE if fields.may_lead else FALSE)
    return (<char*> start)[:at - start]


# ---- reading


cdef inline Reader reader_of(bytes body) except *:
    cdef const uint8_t* start = <const uint8_t*> PyBytes_AS_STRING(body)
    return Reader(start, start + len(body), False)


cdef inline uint64_t get_big_endian(Reader* reader, int size) noexcept nogil:
    cdef uint64_t value = 0
    cdef int place
    if reader.end - reader.at < size:
        reader.has_failed = True
        return 0
    for place in range(size):
        value = value << 8 | reader.at[place]
    reader.at += size
    return value


cdef inline void expect_byte(Reader* reader, uint8_t byte) noexcept nogil:
    if get_big_endian(reader, 1) != byte:
        reader.has_failed = True


cdef inline bint get_bool(Reader* reader) noexcept nogil:
    cdef uint64_t code = get_big_endian(reader, 1)
    if code != TRUE and code != FALSE:
        reader.has_failed = True
    return code == TRUE


cdef inline uint64_t get_number(Reader* reader) noexcept nogil:
    cdef uint64_t value = get_big_endian(reader, 1)
    if UINT_8 <= value < UINT_8 + 4:
        value = get_big_endian(reader, 1 << (value - UINT_8))
    elif value >= FIXINT_END:
        reader.has_failed = True
    if value >> INDEX_BITS:
        reader.has_failed = True
        return 0
    return value


cdef inline uint64_t get_array_length(Reader* reader) noexcept nogil:
    cdef uint64_t code = get_big_endian(reader, 1)
    if code == ARRAY_16:
        return get_big_endian(reader, 2)
    if not FIXARRAY <= code < FIXARRAY + 16:
        reader.has_failed = True
    return code & 15


cdef bytes get_bytes(Reader* reader):
    """Read a MessagePack binary value, and set `has_failed` if it is empty or malformed."""
    cdef uint64_t code = get_big_endian(reader, 1), size = 0
    if BIN_8 <= code < BIN_8 + 3:
        size = get_big_endian(reader, 1 << (code - BIN_8))
    if size == 0 or size > <uint64_t> (reader.end - reader.at):
        reader.has_failed = True
        return b""
    reader.at += size
    return (<const char*> reader.at - size)[:size]


cdef list read_entries(bytes body, EntriesFields* fields):
    """Decode an AppendEntries into `fields`, and return its entries' commands.

    Return None unless all entries are of the message's term, and the message does not allow the use
    of the reserved disk space.
    """
    cdef Reader reader = reader_of(body)
    cdef list commands = []
    expect_byte(&reader, FIXARRAY + MESSAGE_FIELDS)
    expect_byte(&reader, entries_tag)
    fields.term = get_number(&reader)
    fields.commit_index = get_number(&reader)
    fields.prev_index = get_number(&reader)
    fields.prev_term = get_number(&reader)
    for _ in range(get_array_length(&reader)):
        expect_byte(&reader, FIXARRAY + 2)
        if get_number(&reader) != fields.term or reader.has_failed:
            return None
        commands.append(get_bytes(&reader))
    expect_byte(&reader, FALSE)
    return None if reader.has_failed or reader.at != reader.end else commands


cdef bint read_reply(bytes body, ReplyFields* fields) except -1:
    """Decode an AppendReply, and return whether it reports a matching log and free disk space."""
    cdef Reader reader = reader_of(body)
    expect_byte(&reader, FIXARRAY + MESSAGE_FIELDS)
    expect_byte(&reader, reply_tag)
    fields.term = get_number(&reader)
    expect_byte(&reader, TRUE)
    fields.index = get_number(&reader)
    fields.prev_index = get_number(&reader)
    expect_byte(&reader, ample_room)
    fields.may_lead = get_bool(&reader)
    return not reader.has_failed and reader.at == reader.end
