"""Keeps a FIX session's undelivered reports when its sequence numbers restart.

The logins, the day and the snapshot use it from rule version 12 on, and no order does. The rule and
the fields are explained in oms/reference/delivery.py.
"""

from oms._core.layout.types cimport *
from oms._core.state.fix_numbers cimport FixNumbers

cdef enum:
    DELIVERY_POSITIONS = 7  # The first words of a Delivery.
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

# What the venue keeps for a client that is away.
cdef struct Absence:
    Delivery delivery
    int64_t grace_until_ns  # Cancel on disconnect waits until then. It is 0 if nothing waits.
    LastReports reports  # This and the next field are 0 before rule version 13.
    FixNumbers numbers
    uint64_t rejected_nonce  # The last LOGON_REJECTED had this nonce, from rule version 14 on.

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
    """Store a gateway's marks. A login receives nothing from a later day."""
    delivery.sent = min(sent, delivery.day_start if delivery.is_new_day else out_seq)
    delivery.confirmed = min(confirmed, delivery.sent)
    delivery.gap_last = min(gap_last, delivery.sent)
    delivery.gap_after = min(gap_after, delivery.gap_last)
    delivery.is_uncertain = 0


cdef inline void assume_sent(Delivery* delivery, uint64_t out_seq) noexcept nogil:
    """The login has ended without marks, so each of its messages may have arrived."""
    if delivery.gap_after < delivery.gap_last:
        delivery.confirmed = min(delivery.confirmed, delivery.gap_after)
    delivery.sent = delivery.day_start if delivery.is_new_day else out_seq
    delivery.gap_after = 0
    delivery.gap_last = 0
    delivery.is_uncertain = 1


cdef inline uint64_t delivered(const Delivery* delivery, bint repeats) noexcept nogil:
    """The position after which messages must be carried."""
    if delivery.gap_after < delivery.gap_last:
        return min(delivery.gap_after, delivery.confirmed) if repeats else delivery.gap_after
    return delivery.confirmed if repeats else delivery.sent


cdef inline void renumber(Delivery* delivery, uint64_t position, uint64_t number) noexcept nogil:
    """Give `position` and all earlier positions that number in the stream of a new login."""
    cdef uint64_t* positions = <uint64_t*>delivery
    cdef uint32_t i
    for i in range(<uint32_t>DELIVERY_POSITIONS):
        positions[i] = max(positions[i], position) - position + number
    delivery.is_new_day = 0


cdef inline void decide_carry(
    Carry* carry, Delivery* delivery, uint64_t out_seq, bint repeats
) noexcept nogil:
    """Decide what a login carries over. At first, `carry.restarts` is whether the client resets."""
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
    """This replaces `decide_carry` from rule version 13 on."""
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
