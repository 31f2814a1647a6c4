"""Decides when a FIX session's sequence numbers restart, from rule version 13 on.

Logins and the start of a day use this file. oms/reference/state/fix_numbers.py explains the rule
and the fields.
"""

from oms._core.layout.types cimport *

cdef enum:
    FIX_NUMBERS_FLAGS = 4  # The last four fields of `FixNumbers` are flags, which must be 0 or 1.

cdef struct FixNumbers:
    uint64_t day_ns
    uint64_t began_ns
    uint64_t old_msg_seq
    uint64_t low_msg_seq
    uint64_t opening
    uint64_t is_begun
    uint64_t continues
    uint64_t has_continued
    uint64_t has_reset

cdef struct Logon:
    uint64_t number
    uint64_t options
    uint64_t heard
    uint64_t sent
    uint64_t now_ns
    uint64_t midnight_ns
    bint follows_login
    bint is_day_open


cdef inline bint is_long_after(const Logon* logon, uint64_t since_ns) noexcept nogil:
    cdef uint64_t day_ns = <uint64_t>86_400 * 1_000_000_000
    cdef uint64_t offset_ns = day_ns - logon.midnight_ns % day_ns
    return (
        (logon.now_ns + offset_ns) // day_ns != (since_ns + offset_ns) // day_ns
        or logon.now_ns >= since_ns + day_ns // 2
    )


cdef inline void end_fix_stream(FixNumbers* numbers, uint64_t heard) noexcept nogil:
    if heard or numbers.is_begun:
        numbers.old_msg_seq = heard
    numbers.is_begun = 0
    numbers.has_continued = 0
    numbers.has_reset = 0


cdef inline bint start_fix_day(FixNumbers* numbers, uint64_t heard, bint may_guess) noexcept nogil:
    """Start a trading day, and return whether the session's sequence numbers continue into it.

    `heard` is the last sequence number received from the client.
    """
    numbers.has_continued = numbers.continues
    numbers.continues = 0
    if not numbers.has_continued:
        end_fix_stream(numbers, heard)
        if may_guess:
            numbers.low_msg_seq = 0
    return numbers.has_continued != 0


cdef inline void end_fix_login(FixNumbers* numbers, uint8_t options, bint may_guess) noexcept nogil:
    numbers.has_reset |= options & LOGOUT_HAS_RESET != 0
    numbers.is_begun |= options & LOGOUT_HAS_BEGUN != 0
    if options & LOGOUT_OLD_NUMBERS and numbers.low_msg_seq and not may_guess:
        numbers.is_begun = 1
    elif options & LOGOUT_OLD_NUMBERS and numbers.is_begun:
        numbers.is_begun = 0
        numbers.old_msg_seq = 0


cdef inline void begin_fix_stream(FixNumbers* numbers, const Logon* logon) noexcept nogil:
    cdef bint is_small = logon.number <= 1 or 2 * logon.number <= numbers.old_msg_seq + 1
    numbers.is_begun = is_small or logon.options >> 32 == 1
    if not numbers.is_begun:
        numbers.opening |= OPENING_TENTATIVE


cdef inline bint is_low_logon(const Logon* logon) noexcept nogil:
    return 0 < logon.number <= logon.heard


cdef inline bint is_reset_expected(const FixNumbers* numbers, const Logon* logon) noexcept nogil:
    return numbers.has_continued != 0 or not logon.is_day_open


cdef inline bint needs_warning(const FixNumbers* numbers, const Logon* logon) noexcept nogil:
    """Return whether an accepted Logon gets the warning REPORTS_MISSING for its numbers alone.

    The warning is then sent even if the venue has delivered every report.
    """
    if logon.options & LOGIN_BEGINS_ANEW:
        return False
    if is_low_logon(logon):
        return not is_reset_expected(numbers, logon)
    return (
        (numbers.is_begun != 0 or logon.heard > 0)
        and (numbers.has_reset != 0 or numbers.low_msg_seq > 0)
    )


cdef inline uint8_t judge_logon(FixNumbers* numbers, const Logon* logon) noexcept nogil:
    """Decide whether a FIX Logon is rejected before the session is logged in.

    Returns the OPENING_* flags of the rejection, or 0 if the Logon proceeds to a login.
    """
    cdef uint64_t next_expected = logon.options >> 32
    cdef bint is_stated = numbers.has_reset != 0 or is_reset_expected(numbers, logon)
    cdef bint may_restart = is_low_logon(logon) and is_stated and next_expected <= 1
    cdef bint has_wrong_numbers
    if not (numbers.is_begun or logon.heard) or not logon.follows_login:
        return 0
    if may_restart or logon.options & LOGIN_BEGINS_ANEW:
        has_wrong_numbers = next_expected > 1
    else:
        has_wrong_numbers = is_low_logon(logon) or next_expected > logon.sent + 1
    if not (logon.options & LOGIN_INVALID or has_wrong_numbers):
        return 0
    if is_low_logon(logon) and not logon.options & LOGIN_ASKED_TO_BEGIN_ANEW:
        numbers.low_msg_seq = logon.number
        numbers.has_reset |= logon.number == 1 and not logon.options & LOGIN_POSS_DUP
    return OPENING_DECIDED | OPENING_REJECTED | (OPENING_WOULD_RESTART if may_restart else 0)


cdef inline void follow_retries(FixNumbers* numbers, const Logon* logon) noexcept nogil:
    if not 1 < numbers.low_msg_seq < logon.number <= numbers.old_msg_seq:
        numbers.low_msg_seq = 0


cdef inline void accept_logon(FixNumbers* numbers, const Logon* logon) noexcept nogil:
    numbers.continues |= is_low_logon(logon) or numbers.low_msg_seq > 0 or not logon.is_day_open
    if is_low_logon(logon):
        end_fix_stream(numbers, logon.heard)
        numbers.is_begun = 1
        follow_retries(numbers, logon)
    elif logon.heard:
        numbers.low_msg_seq = 0
    numbers.has_continued = 0
    numbers.has_reset = 0


cdef inline bint infer_reset(FixNumbers* numbers, const Logon* logon, bint is_stale) noexcept nogil:
    cdef uint64_t number = logon.number, expected = logon.heard + 1, low = numbers.low_msg_seq
    cdef bint is_exact = number == expected and expected > FIX_LONG_STREAM
    cdef bint is_low = 0 < number < expected
    cdef bint is_counting_up = is_low and 0 < low < number and 2 * low <= expected
    cdef bint is_doubtful
    if numbers.has_reset or is_counting_up or (is_low and is_stale and 2 * number <= expected):
        end_fix_stream(numbers, logon.heard)
        numbers.is_begun = 1
        numbers.continues = 1
        numbers.low_msg_seq = 0
        return True
    if is_low and is_stale and 0 < low < number:
        numbers.opening |= OPENING_WAS_LOW
    if number == expected:
        is_doubtful = is_stale or (low > 0 and low + 2 >= number)
    else:
        is_doubtful = number > expected and (is_stale or low > 0)
    if is_doubtful and logon.heard and (low or not is_exact):
        numbers.opening |= OPENING_MAY_HAVE_RESET | (OPENING_WAS_LOW if low else 0)
    numbers.low_msg_seq = number if is_low else 0
    return False


cdef inline bint decide_opening(
    FixNumbers* numbers, const Logon* logon, bint may_guess
) noexcept nogil:
    """Process a FIX Logon, and return whether the session's sequence numbers restart.

    The flags that describe the decision are stored in `numbers.opening`.
    """
    cdef bint is_used = numbers.is_begun != 0 or logon.heard > 0
    cdef bint is_aged = numbers.has_continued != 0 or is_long_after(logon, numbers.began_ns)
    cdef bint is_stale = is_aged or not logon.is_day_open
    cdef bint is_late = numbers.day_ns > 0 and is_long_after(logon, numbers.day_ns)
    cdef bint is_asked = logon.options & LOGIN_ASKED_TO_BEGIN_ANEW != 0
    cdef bint restarts = logon.options & LOGIN_BEGINS_ANEW != 0
    cdef bint was_tentative = numbers.opening & OPENING_TENTATIVE != 0
    numbers.opening = OPENING_DECIDED
    if not is_used and (is_late or not logon.is_day_open):
        numbers.continues = 1
    if restarts:
        end_fix_stream(numbers, logon.heard)
        numbers.is_begun = 1
        numbers.low_msg_seq = 0
        numbers.continues = is_asked and (numbers.continues != 0 or (is_used and is_stale))
    elif not is_used:
        restarts = logon.number > 1 or logon.follows_login
        begin_fix_stream(numbers, logon)
        numbers.continues |= was_tentative and numbers.is_begun != 0
        if not may_guess:
            follow_retries(numbers, logon)
            numbers.has_continued = (
                logon.options & LOGIN_INVALID != 0 or logon.options >> 32 > logon.sent + 1
            )
    elif not may_guess:
        restarts = is_low_logon(logon)
        accept_logon(numbers, logon)
    elif not is_asked:
        restarts = infer_reset(numbers, logon, is_stale)
    if restarts or not is_used:
        numbers.began_ns = logon.now_ns
    if numbers.continues:
        numbers.opening |= OPENING_CONTINUES
    return restarts
