"""Keeps a FIX session's undelivered reports when its sequence numbers restart.

The sessions call it from rule version 12 on. A *position* is a number in the stream of a session's
last login, and continues through the streams of later days. The start of a day therefore moves no
mark, and a logout that follows it still counts. The next login converts positions into numbers.
"""

from dataclasses import dataclass

from oms.messages.delivery import Marks
from oms.messages.enums import SessionSetting


@dataclass(slots=True)
class Delivery:
    """The digest has the fields in this order."""

    confirmed: int = 0  # This and the next three are the positions of `Marks`.
    sent: int = 0
    gap_after: int = 0
    gap_last: int = 0
    expired: int = 0  # The last position before the previous trading day.
    day_start: int = 0  # The last position before today.
    owed: int = 0  # The last position that the day's first login has found or used.
    is_new_day: bool = False  # The session has not logged in since a day started.
    is_incomplete: bool = False  # Messages that were never sent cannot be carried.
    is_uncertain: bool = False  # The last login has ended without marks.

    @property
    def earlier(self) -> int:
        """The position before number 1 of the current stream."""
        return self.day_start if self.is_new_day else 0

    @property
    def marks(self) -> Marks:
        numbers = self.confirmed, self.sent, self.gap_after, self.gap_last
        return Marks._make(number & 0xFFFF_FFFF for number in numbers)

    def start_day(self, out_seq: int, *, continues: bool = False) -> None:
        self.expired, self.day_start = self.day_start, self.earlier + out_seq
        self.is_new_day = not continues

    def take_marks(self, marks: Marks, out_seq: int) -> None:
        """Store a gateway's marks. A login receives nothing from a later day."""
        self.sent = min(marks.sent, self.day_start if self.is_new_day else out_seq)
        self.confirmed = min(marks.confirmed, self.sent)
        self.gap_last = min(marks.gap_last, self.sent)
        self.gap_after = min(marks.gap_after, self.gap_last)
        self.is_uncertain = False

    def assume_sent(self, out_seq: int) -> None:
        """The login has ended without marks, so each of its messages may have arrived."""
        if self.gap_after < self.gap_last:
            self.confirmed = min(self.confirmed, self.gap_after)
        self.sent = self.day_start if self.is_new_day else out_seq
        self.gap_after = self.gap_last = 0
        self.is_uncertain = True

    def delivered(self, *, repeats: bool) -> int:
        """The position after which messages must be carried."""
        if self.gap_after < self.gap_last:
            return min(self.gap_after, self.confirmed) if repeats else self.gap_after
        return self.confirmed if repeats else self.sent

    def renumber(self, *, position: int, number: int) -> None:
        """Give `position` and all earlier positions that number in the stream of a new login."""
        for name in "confirmed", "sent", "gap_after", "gap_last", "expired", "day_start", "owed":
            setattr(self, name, max(getattr(self, name) - position, 0) + number)
        self.is_new_day = False


@dataclass(frozen=True, slots=True)
class Carry:
    """What a login does to its session's stream."""

    restarts: bool = False
    count: int = 0  # So many messages follow the Logon under new numbers.
    is_incomplete: bool = False  # A News states that reports are missing.


def log_in(delivery: Delivery, out_seq: int, *, resets: bool, repeats: bool) -> Carry:
    """Decide what a login carries over under rule version 12. `repeats` is COMPLETE_REPORTS."""
    is_first, earlier = delivery.is_new_day, delivery.earlier
    end, after = earlier + out_seq, delivery.delivered(repeats=repeats)
    if not (is_first or resets or out_seq == 0):
        return Carry()  # The client can request everything that it has missed.
    is_incomplete = delivery.is_incomplete or (delivery.is_uncertain and not repeats)
    delivery.is_incomplete = delivery.is_uncertain = False
    if out_seq and not (is_first or repeats or after < delivery.owed):
        after, is_incomplete = end, False  # A reset within the day skips the missed messages.
    is_incomplete |= after < delivery.expired
    after = min(max(after, delivery.expired), end)
    restarts = resets or after < earlier
    if restarts:
        delivery.renumber(position=after, number=1)
    else:
        delivery.renumber(position=earlier, number=0)
    count = end - after if restarts else 0
    if is_first or is_incomplete:
        delivery.owed = (count if restarts else out_seq) + 1 + is_incomplete
    return Carry(restarts, count, is_incomplete)


@dataclass(slots=True)
class LastReports:
    """The positions of the last reports, from rule version 13 on. The digest has this order.

    Orders do not update them. Each message that is not a report notes whether one has preceded it.
    """

    before_quiet: int = 0  # No report lies between this position and the next one.
    quiet_end: int = 0
    before_today: int = 0
    expired: int = 0  # This report is from before the previous trading day.

    def last(self, end: int) -> int:
        return self.before_quiet if end == self.quiet_end else end

    def note_quiet(self, end: int, count: int = 1) -> None:
        """The last `count` positions up to `end` have no report."""
        self.before_quiet, self.quiet_end = self.last(end - count), end

    def start_day(self, end: int) -> None:
        self.expired, self.before_today = self.before_today, self.last(end)

    def renumber(self, *, position: int, number: int, end: int) -> None:
        """Like `Delivery.renumber`, but reports up to `position` are forgotten."""
        self.before_quiet, self.quiet_end = self.last(end), end - position + number
        for name in "before_quiet", "before_today", "expired":
            old = getattr(self, name)
            setattr(self, name, old - position + number if old > position else 0)


def carry_over(
    delivery: Delivery, reports: LastReports, out_seq: int, *, resets: bool, settings: int
) -> Carry:
    """Decide what a login carries over, from rule version 13 on."""
    repeats = bool(settings & SessionSetting.COMPLETE_REPORTS)
    is_first, earlier = delivery.is_new_day, delivery.earlier
    end, after = earlier + out_seq, delivery.delivered(repeats=repeats)
    if not (is_first or resets or out_seq == 0):  # The client can request what has not expired.
        is_incomplete = delivery.delivered(repeats=True) < reports.expired
        reports.expired = 0
        return Carry(is_incomplete=is_incomplete)
    last = reports.last(end)
    is_incomplete = delivery.is_incomplete or after < reports.expired
    if not repeats:
        is_scripted = settings & SessionSetting.NUMBERS_BEGIN_AT_LOGON
        if is_first or delivery.is_uncertain or not is_scripted:
            is_incomplete |= delivery.confirmed < min(delivery.sent, last)
        delivery.confirmed = delivery.sent
    delivery.is_incomplete = delivery.is_uncertain = False
    after = min(max(after, delivery.expired), end)
    restarts = resets or after < earlier
    if restarts and last <= after:
        after = end
    position, number = (after, 1) if restarts else (earlier, 0)
    delivery.renumber(position=position, number=number)
    reports.renumber(position=position, number=number, end=end)
    return Carry(restarts, end - after if restarts else 0, is_incomplete)
