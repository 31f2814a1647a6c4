"""The compact form of a recorded day: 40 bytes for each entry instead of 160.

Included by engine.pyx, and written by oms/lab/steps.py. A step names a form, which is a complete
entry with one command, and has the few fields in which its own entry differs from the form.
"""

cdef enum:
    FORM_BYTES = BATCH_HEADER_BYTES + COMMAND_BYTES

cdef struct Step:
    int64_t time_ns
    int64_t price
    uint64_t detail  # with STEP_NAMED the order's id; with STEP_MARKED number << 32 | what is left
    uint32_t qty
    uint32_t user_ref_num
    uint32_t client_seq
    uint16_t form
    uint16_t flags

cdef enum:
    STEP_NAMED = 1
    STEP_MARKED = 2
    STEP_PHASE = 16
    STEP_CANCELS = 32
    STEP_EXPIRES = 64

cdef struct StepEntry:
    BatchHeader header
    OrderRecord record


cdef int expand_step(const Step* step, bytes forms, StepEntry* entry) except -1:
    """Write the entry that a step stands for. Raises: ValueError if it has no form."""
    if (<Py_ssize_t>step.form + 1) * FORM_BYTES > PyBytes_GET_SIZE(forms):
        raise ValueError(f"the tape has no form {step.form}")
    memcpy(entry, PyBytes_AS_STRING(forms) + step.form * FORM_BYTES, FORM_BYTES)
    entry.header.timestamp_ns = step.time_ns
    entry.record.client_seq = step.client_seq
    if entry.record.kind == COMMAND_NEW_ORDER or entry.record.kind == COMMAND_CANCEL_ORDER:
        entry.record.price, entry.record.order_qty = step.price, step.qty
        entry.record.user_ref_num = step.user_ref_num
    if step.flags & STEP_NAMED:
        write_last_digits(step.detail, <uint64_t*>entry.record.cl_ord_id)
    return 0


cdef inline void write_last_digits(uint64_t number, uint64_t* text) noexcept nogil:
    """Write the last 14 digits of a number, without leading zeros, into two words of zeros."""
    cdef uint64_t zeros = <uint64_t>0x3030303030303030
    cdef uint64_t low = eight_digits(number % <uint64_t>100_000_000)
    cdef uint64_t high = number // <uint64_t>100_000_000 % 1_000_000
    cdef uint32_t skipped  # The bits of the leading zeros.
    if high == 0:
        skipped = lowest_bit(low | <uint64_t>1 << 56) & 56
        text[0] = (low + zeros) >> skipped
        return
    high = eight_digits(high)
    skipped = lowest_bit(high) & 56
    text[0] = (high + zeros) >> skipped | (low + zeros) << (64 - skipped)
    text[1] |= (low + zeros) >> skipped


cdef inline uint64_t eight_digits(uint64_t number) noexcept nogil:
    """The digits of a number below 10 ** 8, one in each byte, the first in the lowest byte.

    The number is split into halves three times. Each product divides all parts at once.
    """
    cdef uint64_t fours = number // 10_000 | number % 10_000 << 32
    cdef uint64_t hundreds = fours * 10_486 >> 20 & <uint64_t>0x0000007F0000007F
    cdef uint64_t twos = hundreds | (fours - 100 * hundreds) << 16
    cdef uint64_t tens = twos * 103 >> 10 & <uint64_t>0x000F000F000F000F
    return tens | (twos - 10 * tens) << 8
