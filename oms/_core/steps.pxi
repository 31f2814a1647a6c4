"""The compact form of a recorded day: 40 bytes for each entry instead of 160.

Included by engine.pyx, and written by oms/lab/steps.py. A step names a form, which is a complete
entry with one command, and has the few fields in which its own entry differs from the form.
"""

cdef enum:
    FORM_BYTES = BATCH_HEADER_BYTES + COMMAND_BYTES
    STEP_NAME_DIGITS = 14  # of a client order id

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
        write_last_digits(step.detail, <uint8_t*>entry.record.cl_ord_id)
    return 0


cdef inline void write_last_digits(uint64_t number, uint8_t* text) noexcept nogil:
    """Write the last STEP_NAME_DIGITS digits of a number, without leading zeros."""
    cdef uint8_t digits[STEP_NAME_DIGITS]
    cdef int first = STEP_NAME_DIGITS
    number %= <uint64_t>100_000_000_000_000
    while number or first == STEP_NAME_DIGITS:
        first -= 1
        digits[first] = <uint8_t>(c"0" + number % 10)
        number //= 10
    memcpy(text, &digits[first], STEP_NAME_DIGITS - first)
