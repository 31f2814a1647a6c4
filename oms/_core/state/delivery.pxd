"""Keeps a FIX session's undelivered reports when its sequence numbers restart.

Logins, the start of a day and the snapshot use this file from rule version 12 on, and order
handling does not. oms/reference/state/delivery.py explains the rule and the fields.
"""

from oms._core.layout.types cimport *
from oms._core.state.fix_numbers cimport FixNumbers

cdef enum:
    # The first seven fields of a `Delivery` are positions in the session's message stream.
    DELIVERY_POSITIONS = 7
    DELIVERY_WORDS = 10

cdef struct Delivery:
    uint64_t confirmed
    uint64_t sent
    uint64_t gap_after
    uint64_t gap_last
    uint64_t expired
    uint64_t day_start
    uint64_t owed
    uint64_t is_new_day
    uint64_t is_incomplete
    uint64_t is_uncertain

cdef struct LastReports:
    uint64_t before_quiet
    uint64_t quiet_end
    uint64_t before_today
    uint64_t expired

# The state that the venue keeps for a session while its client is disconnected.
cdef struct Absence:
    Delivery delivery
    # Cancel on disconnect is postponed until this time. The value is 0 if no such cancel is
    # pending.
    int64_t grace_until_ns
    LastReports reports  # `reports` and `numbers` are all zeros before rule version 13.
    FixNumbers numbers
    # The nonce of the session's last LOGON_REJECTED, kept from rule version 14 on.
    uint64_t rejected_nonce

cdef struct Carry:
    uint64_t count
    bint restarts
    bint is_incomplete


cdef inline uint64_t earlier_positions(const Delivery* delivery) noexcept nogil:
    return delivery.day_start if delivery.is_new_day else 0


cdef inline void start_delivery_day(Delivery* delivery, uint64_t out_seq) noexcept nogil:
    delivery.expired = delivery.day_start
    delivery.day_start = earlier_positions(delivery) + out_seq
    delivery.is_new_day = 1


cdef inline void take_marks(
    Delivery* delivery, uint64_t confirmed, uint64_t sent, uint64_t gap_after, uint64_t gap_last,
    uint64_t out_seq,
) noexcept nogil:
    """Store a gateway's record of which messages were sent to the client and confirmed by it.

    The values are capped at the end of the login's own trading day, because a login receives
    nothing from a later day.
    """
    delivery.sent = min(sent, delivery.day_start if delivery.is_new_day else out_seq)
    delivery.confirmed = min(confirmed, delivery.sent)
    delivery.gap_last = min(gap_last, delivery.sent)
    delivery.gap_after = min(gap_after, delivery.gap_last)
    delivery.is_uncertain = 0


cdef inline void assume_sent(Delivery* delivery, uint64_t out_seq) noexcept nogil:
    """Treat all of a login's messages as possibly delivered.

    This applies when the login has ended without the gateway's record of what it sent.
    """
    if delivery.gap_after < delivery.gap_last:
        delivery.confirmed = min(delivery.confirmed, delivery.gap_after)
    delivery.sent = delivery.day_start if delivery.is_new_day else out_seq
    delivery.gap_after = 0
    delivery.gap_last = 0
    delivery.is_uncertain = 1


cdef inline uint64_t delivered(const Delivery* delivery, bint repeats) noexcept nogil:
    """Return the stream position up to which the session's messages count as delivered.

    Later messages must be carried over to the next login. With `repeats`, messages that were sent
    but not confirmed count as undelivered.
    """
    if delivery.gap_after < delivery.gap_last:
        return min(delivery.gap_after, delivery.confirmed) if repeats else delivery.gap_after
    return delivery.confirmed if repeats else delivery.sent


cdef inline void renumber(Delivery* delivery, uint64_t position, uint64_t number) noexcept nogil:
    """Shift the stored stream positions so that `position` becomes sequence number `number`.

    This converts them to the numbering of a new login. Earlier positions also become `number`.
    """
    cdef uint64_t* positions = <uint64_t*>delivery
    cdef uint32_t i
    for i in range(<uint32_t>DELIVERY_POSITIONS):
        positions[i] = max(positions[i], position) - position + number
    delivery.is_new_day = 0


cdef inline void decide_carry(
    Carry* carry, Delivery* delivery, uint64_t out_seq, bint repeats
) noexcept nogil:
    """Decide which undelivered messages a login gets under new numbers, in rule version 12.

    On entry, `carry.restarts` is whether the client resets its sequence numbers. The result is
    stored in `carry`.
    """
    cdef bint is_first = delivery.is_new_day != 0
    cdef uint64_t earlier = earlier_positions(delivery)
    cdef uint64_t end = earlier + out_seq
    cdef uint64_t after = delivered(delivery, repeats)
    if not (is_first or carry.restarts or out_seq == 0):
        return
    carry.is_incomplete = delivery.is_incomplete != 0 or delivery.is_uncertain != 0 and not repeats
    delivery.is_incomplete = 0
    delivery.is_uncertain = 0
    if out_seq and not (is_first or repeats or after < delivery.owed):
        after = end
        carry.is_incomplete = False
    if after < delivery.expired:
        after = delivery.expired
        carry.is_incomplete = True
    after = min(after, end)
    if carry.restarts or after < earlier:
        carry.restarts = True
        carry.count = end - after
        renumber(delivery, after, 1)
    else:
        renumber(delivery, earlier, 0)
    if is_first or carry.is_incomplete:
        delivery.owed = (carry.count if carry.restarts else out_seq) + 1 + carry.is_incomplete


cdef inline uint64_t last_report(const LastReports* reports, uint64_t end) noexcept nogil:
    return reports.before_quiet if end == reports.quiet_end else end


cdef inline void renumber_reports(
    LastReports* reports, uint64_t position, uint64_t number, uint64_t end
) noexcept nogil:
    cdef uint64_t* positions = <uint64_t*>reports
    cdef uint32_t i
    reports.before_quiet = last_report(reports, end)
    for i in range(sizeof(LastReports) // sizeof(uint64_t)):
        positions[i] = positions[i] - position + number if positions[i] > position else 0
    reports.quiet_end = end - position + number


cdef inline void carry_over(
    Carry* carry, Absence* absence, uint64_t out_seq, uint32_t settings
) noexcept nogil:
    """Decide which undelivered messages a login gets under new numbers, from rule version 13 on.

    On entry, `carry.restarts` is whether the client resets its sequence numbers. The result is
    stored in `carry`.
    """
    cdef Delivery* marks = &absence.delivery
    cdef LastReports* reports = &absence.reports
    cdef bint repeats = settings & SETTING_COMPLETE_REPORTS != 0
    cdef uint64_t earlier = earlier_positions(marks)
    cdef uint64_t end = earlier + out_seq
    cdef uint64_t position = delivered(marks, repeats)
    cdef uint64_t last = last_report(reports, end)
    if not (marks.is_new_day or carry.restarts or out_seq == 0):
        carry.is_incomplete = delivered(marks, True) < reports.expired
        reports.expired = 0
        return
    carry.is_incomplete = marks.is_incomplete != 0 or position < reports.expired
    if not repeats:
        if marks.is_new_day or marks.is_uncertain or not settings & SETTING_NUMBERS_BEGIN_AT_LOGON:
            carry.is_incomplete |= marks.confirmed < min(marks.sent, last)
        marks.confirmed = marks.sent
    marks.is_incomplete = 0
    marks.is_uncertain = 0
    position = min(max(position, marks.expired), end)
    carry.restarts = carry.restarts or position < earlier
    if not carry.restarts:
        position = earlier
    elif last <= position:
        position = end
    else:
        carry.count = end - position
    renumber(marks, position, carry.restarts)
    renumber_reports(reports, position, carry.restarts, end)
