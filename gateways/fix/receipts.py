"""Tracks which messages a FIX connection has sent, and which of them the client has confirmed.

`outbound.py` reports what it sends, and the session puts the result into its logout. The module is
pure. A message never counts as unsent after it was written, because it would be sent again without
PossResend. A client confirms messages by a Logout, or by answering a TestRequest that follows them.
"""

from typing import Final

from oms.messages.delivery import Marks

GAPS_MAX: Final = 64  # Partial ResendRequests can split a gap.


class Receipts:
    """`marks` are those of the login, and `logon_number` is the number of the venue's Logon."""

    def __init__(self, marks: Marks, logon_number: int) -> None:
        self.confirmed = marks.confirmed
        self.last_report = marks.sent  # No report above this number has been sent.
        self.last_carried = 0  # This is the number of the last carried message that was sent.
        self._sent_before = marks.sent
        self._logged = marks.confirmed
        gaps = (marks.gap_after, marks.gap_last), (marks.sent, logon_number - 1)
        self.gaps = [(after, last) for after, last in gaps if after < last]
        self._has_lost_gaps = False
        self._has_noted_report = False  # A report from a gap does not raise `last_report`.
        self._test: tuple[bytes, int] | None = None  # A TestReqID, and what its echo confirms.

    @property
    def has_unconfirmed_reports(self) -> bool:
        return self.last_report > self.confirmed

    @property
    def has_new_reports(self) -> bool:
        return self.last_report > self._sent_before or self._has_noted_report

    @property
    def is_test_urgent(self) -> bool:
        """Carried messages that stay unconfirmed would count as missing on the next day."""
        tested = 0 if self._test is None else self._test[1]
        return self.last_carried > max(self.confirmed, tested)

    @property
    def is_logging_urgent(self) -> bool:
        """Whether a failure of this gateway would lose the confirmation of carried messages."""
        return self._logged < self.last_carried <= self.confirmed and not self.gaps

    def take_number_to_log(self) -> int:
        """Return the number up to which the client has every message, or 0 if there is a gap."""
        self._logged = 0 if self.gaps else self.confirmed
        return self._logged

    def note_report(self, number: int) -> None:
        self.last_report = max(self.last_report, number)
        self._has_noted_report = True

    def note_sent(self, first: int, count: int = 1) -> None:
        """Take consecutive numbers that may be in gaps."""
        end, gaps = first + count - 1, []
        for after, last in self.gaps:
            if after < end and first <= last:
                rest = (after, first - 1), (end, last)
                gaps += [gap for gap in rest if gap[0] < gap[1]]
                self.confirmed = min(self.confirmed, max(after, first - 1))
            else:
                gaps.append((after, last))
        self._has_lost_gaps |= len(gaps) > GAPS_MAX
        self.gaps = gaps[:GAPS_MAX]

    def note_resend_request(self, first: int) -> None:
        """The client lacks this message, whatever it has confirmed or is about to confirm."""
        self.confirmed = min(self.confirmed, first - 1)
        self._test = None

    def begin_test(self, sent_up_to: int) -> bytes:
        """Return the TestReqID whose echo confirms everything that has been sent."""
        self._test = b"CONFIRM-%d" % sent_up_to, sent_up_to
        return self._test[0]

    def take_echo(self, test_req_id: bytes) -> None:
        if self._test is not None and self._test[0] == test_req_id:
            self.confirm(self._test[1])

    def confirm(self, number: int) -> None:
        self.confirmed = max(self.confirmed, number)

    def final(self, sent_up_to: int, *, repeats: bool) -> tuple[Marks, bool]:
        """Return the marks for the logout, and whether they omit messages that were never sent.

        The marks have room for one gap. If the session `repeats` unconfirmed reports, those of
        further gaps are among them.
        """
        sent, gaps = max(sent_up_to, self._sent_before), list(self.gaps)
        while gaps and self.last_report <= gaps[-1][0]:  # Only session messages have followed it.
            sent = gaps.pop()[0]
        confirmed = min(self.confirmed, sent) if self.has_unconfirmed_reports else sent
        if len(gaps) > 1:
            confirmed = min(confirmed, gaps[1][0])
        marks = Marks(confirmed, sent, *(gaps[0] if gaps else (0, 0)))
        return marks, self._has_lost_gaps or (len(gaps) > 1 and not repeats)
