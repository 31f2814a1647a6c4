"""Keeps a FIX session's undelivered reports when its sequence numbers restart.

The session commands call this module from rule version 12 on. A *position* is a sequence number in
the stream of a session's last login, and keeps counting through the streams of later days. The
start of a day therefore changes no stored position, and a logout after the start of a day still
counts. The next login converts positions into sequence numbers.
"""

from dataclasses import dataclass

from oms.messages.delivery import Marks
from oms.messages.enums import SessionSetting


@dataclass(slots=True)
class Delivery:
    """Records how much of a FIX session's message stream has reached its client.

    The state digest hashes the fields in this order.
    """

    # `confirmed`, `sent`, `gap_after` and `gap_last` are the fields of `Marks`, as stream
    # positions.
    confirmed: int = 0
    sent: int = 0
    gap_after: int = 0
    gap_last: int = 0
    # The stream position of the last message from before the previous trading day.
    expired: int = 0
    day_start: int = 0  # The stream position of the last message from before today.
    # The stream position of the last message that the day's first login found waiting or wrote. A
    # reset within the day skips missed messages only after this position has been delivered.
    owed: int = 0
    is_new_day: bool = False  # Whether a trading day has started since the session last logged in.
    # Whether some messages were never sent and cannot be carried over to the next login.
    is_incomplete: bool = False
    # Whether the last login ended without the gateway's record of which messages it had sent.
    is_uncertain: bool = False

    @property
    def earlier(self) -> int:
        """The stream position that precedes sequence number 1 of the current stream."""
        return self.day_start if self.is_new_day else 0

    @property
    def marks(self) -> Marks:
        numbers = self.confirmed, self.sent, self.gap_after, self.gap_last
        return Marks._make(number & 0xFFFF_FFFF for number in numbers)

    def start_day(self, out_seq: int, *, continues: bool = False) -> None:
        self.expired, self.day_start = self.day_start, self.earlier + out_seq
        self.is_new_day = not continues

    def take_marks(self, marks: Marks, out_seq: int) -> None:
        """Store a gateway's record of which messages were sent to the client and confirmed by it.

        The values are capped at the end of the login's own trading day, because a login receives
        nothing from a later day.
        """
        self.sent = min(marks.sent, self.day_start if self.is_new_day else out_seq)
        self.confirmed = min(marks.confirmed, self.sent)
        self.gap_last = min(marks.gap_last, self.sent)
        self.gap_after = min(marks.gap_after, self.gap_last)
        self.is_uncertain = False

    def assume_sent(self, out_seq: int) -> None:
        """Treat all of a login's messages as possibly delivered.

        This applies when the login has ended without the gateway's record of what it sent.
        """
        if self.gap_after < self.gap_last:
            self.confirmed = min(self.confirmed, self.gap_after)
        self.sent = self.day_start if self.is_new_day else out_seq
        self.gap_after = self.gap_last = 0
        self.is_uncertain = True

    def delivered(self, *, repeats: bool) -> int:
        """Return the stream position up to which the session's messages count as delivered.

        Later messages must be carried over to the next login. With `repeats`, messages that were
        sent but not confirmed count as undelivered.
        """
        if self.gap_after < self.gap_last:
            return min(self.gap_after, self.confirmed) if repeats else self.gap_after
        return self.confirmed if repeats else self.sent

    def renumber(self, *, position: int, number: int) -> None:
        """Shift the stored stream positions so that `position` becomes sequence number `number`.

        This converts them to the numbering of a new login. Earlier positions also become `number`.
        """
        for name in "confirmed", "sent", "gap_after", "gap_last", "expired", "day_start", "owed":
            setattr(self, name, max(getattr(self, name) - position, 0) + number)
        self.is_new_day = False


@dataclass(frozen=True, slots=True)
class Carry:
    """A login's effect on its session's outgoing sequence numbers and undelivered messages."""

    restarts: bool = False
    # The number of undelivered messages that follow the Logon under new sequence numbers.
    count: int = 0
    # Whether the client gets a News message which states that reports are missing.
    is_incomplete: bool = False


def log_in(delivery: Delivery, out_seq: int, *, resets: bool, repeats: bool) -> Carry:
    """Decide which undelivered messages a login gets under new numbers, in rule version 12.

    `resets` is whether the client resets its sequence numbers, and `repeats` is the session setting
    COMPLETE_REPORTS.
    """
    is_first, earlier = delivery.is_new_day, delivery.earlier
    end, after = earlier + out_seq, delivery.delivered(repeats=repeats)
    if not (is_first or resets or out_seq == 0):
        # The sequence numbers continue, so the client can request a resend of all that it has
        # missed.
        return Carry()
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
    """The stream positions of a FIX session's latest reports, from rule version 13 on.

    The state digest hashes the fields in this order.

    Orders do not update these fields. Instead, each message that is not a report records where the
    last report before it was.
    """

    # The messages after position `before_quiet`, up to `quiet_end`, contain no report.
    before_quiet: int = 0
    quiet_end: int = 0
    before_today: int = 0
    expired: int = 0  # The stream position of the last report from before the previous trading day.

    def last(self, end: int) -> int:
        return self.before_quiet if end == self.quiet_end else end

    def note_quiet(self, end: int, count: int = 1) -> None:
        """Record that the last `count` messages up to stream position `end` are not reports."""
        self.before_quiet, self.quiet_end = self.last(end - count), end

    def start_day(self, end: int) -> None:
        self.expired, self.before_today = self.before_today, self.last(end)

    def renumber(self, *, position: int, number: int, end: int) -> None:
        """Shift the stored stream positions so that `position` becomes sequence number `number`.

        Reports at or before `position` are forgotten. `end` is the stream's last position.
        """
        self.before_quiet, self.quiet_end = self.last(end), end - position + number
        for name in "before_quiet", "before_today", "expired":
            old = getattr(self, name)
            setattr(self, name, old - position + number if old > position else 0)


def carry_over(
    delivery: Delivery, reports: LastReports, out_seq: int, *, resets: bool, settings: int
) -> Carry:
    """Decide which undelivered messages a login gets under new numbers, from rule version 13 on."""
    repeats = bool(settings & SessionSetting.COMPLETE_REPORTS)
    is_first, earlier = delivery.is_new_day, delivery.earlier
    end, after = earlier + out_seq, delivery.delivered(repeats=repeats)
    # The sequence numbers continue, so the client can request a resend of what has not expired.
    if not (is_first or resets or out_seq == 0):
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
