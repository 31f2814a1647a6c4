"""Tracks which messages a FIX connection has sent, and which of them the client has confirmed.

`outbound.py` reports what it sends, and the session puts the result into its logout. The module is
pure. A message never counts as unsent after it was written, because it would be sent again without
PossResend. A client confirms messages by a Logout, or by answering a TestRequest that follows them.
"""

from typing import Final

from oms.messages.delivery import Marks

# This limits the tracked ranges of unsent messages, which can multiply because a ResendRequest for
# part of a range splits it.
GAPS_MAX: Final = 64


class Receipts:
    """Tracks which messages a connection has sent, and which ones the client has confirmed.

    `marks` are the session's delivery marks at login, and `logon_number` is the MsgSeqNum of the
    venue's Logon.
    """

    def __init__(self, marks: Marks, logon_number: int) -> None:
        self.confirmed = marks.confirmed
        self.last_report = marks.sent  # No report above this MsgSeqNum has been sent.
        # This is the MsgSeqNum of the last sent message that was carried over a sequence reset.
        self.last_carried = 0
        self._sent_before = marks.sent
        self._logged = marks.confirmed
        gaps = (marks.gap_after, marks.gap_last), (marks.sent, logon_number - 1)
        self.gaps = [(after, last) for after, last in gaps if after < last]
        self._has_lost_gaps = False
        # This flag shows that a report was sent on this connection. `last_report` cannot always
        # show that, because a report that fills an earlier gap does not raise it.
        self._has_noted_report = False
        # These are the TestReqID of the pending TestRequest, and the MsgSeqNum up to which the
        # client's response confirms receipt.
        self._test: tuple[bytes, int] | None = None

    @property
    def has_unconfirmed_reports(self) -> bool:
        return self.last_report > self.confirmed

    @property
    def has_new_reports(self) -> bool:
        return self.last_report > self._sent_before or self._has_noted_report

    @property
    def is_test_urgent(self) -> bool:
        """Whether a TestRequest is needed to confirm messages carried over a sequence reset.

        If they stayed unconfirmed, they would count as missing on the next day.
        """
        tested = 0 if self._test is None else self._test[1]
        return self.last_carried > max(self.confirmed, tested)

    @property
    def is_logging_urgent(self) -> bool:
        """Whether the client's confirmation of carried-over messages has yet to be logged.

        A failure of this gateway would lose that confirmation.
        """
        return self._logged < self.last_carried <= self.confirmed and not self.gaps

    def take_number_to_log(self) -> int:
        """Return the MsgSeqNum up to which the client has every message, or 0 after a gap.

        The number then counts as logged.
        """
        self._logged = 0 if self.gaps else self.confirmed
        return self._logged

    def note_report(self, number: int) -> None:
        self.last_report = max(self.last_report, number)
        self._has_noted_report = True

    def note_sent(self, first: int, count: int = 1) -> None:
        """Remove `count` sent sequence numbers, from `first` on, from the ranges of unsent ones."""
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
        """Withdraw all confirmations from MsgSeqNum `first` on, which the client has requested.

        The response to a pending TestRequest no longer counts as a confirmation either.
        """
        self.confirmed = min(self.confirmed, first - 1)
        self._test = None

    def begin_test(self, sent_up_to: int) -> bytes:
        """Return a TestReqID whose echo by the client confirms all messages up to `sent_up_to`."""
        self._test = b"CONFIRM-%d" % sent_up_to, sent_up_to
        return self._test[0]

    def take_echo(self, test_req_id: bytes) -> None:
        if self._test is not None and self._test[0] == test_req_id:
            self.confirm(self._test[1])

    def confirm(self, number: int) -> None:
        self.confirmed = max(self.confirmed, number)

    def final(self, sent_up_to: int, *, repeats: bool) -> tuple[Marks, bool]:
        """Return the delivery marks for the logout, and whether they omit any unsent messages.

        The marks have room for one range of unsent messages. If the session `repeats` unconfirmed
        reports, the messages of further ranges count as unconfirmed, so they are not omitted.
        """
        sent, gaps = max(sent_up_to, self._sent_before), list(self.gaps)
        # If no report was sent after the last gap, that gap joins the unsent end of the stream.
        while gaps and self.last_report <= gaps[-1][0]:
            sent = gaps.pop()[0]
        confirmed = min(self.confirmed, sent) if self.has_unconfirmed_reports else sent
        if len(gaps) > 1:
            confirmed = min(confirmed, gaps[1][0])
        marks = Marks(confirmed, sent, *(gaps[0] if gaps else (0, 0)))
        return marks, self._has_lost_gaps or (len(gaps) > 1 and not repeats)
