"""Decides when a FIX session's sequence numbers restart, from rule version 13 on.

A client's FIX engine can reset its sequence numbers by its own clock without announcing the reset,
and it uses up a number for each attempt to log on. docs/reference/fix-resets.md has the rules of
version 14. Version 13 guesses a reset from the sizes of the numbers instead (`_infer_reset`).
"""

from dataclasses import dataclass
from typing import Final, NamedTuple

from oms.bounds import FIX_LONG_STREAM
from oms.messages.enums import LoginOption, LogoutOption, Opening

_DAY_NS: Final = 86_400_000_000_000


@dataclass(slots=True)
class FixNumbers:
    """The state from which the venue decides whether a FIX session's sequence numbers restart.

    A *stream* is the run of messages between two restarts. The state digest hashes the fields in
    this order.
    """

    day_ns: int = 0  # The time at which the trading day began, or 0 on the session's first day.
    began_ns: int = 0  # The time of the first Logon since the sequence numbers last restarted.
    old_msg_seq: int = 0  # The client's last sequence number before the numbers last restarted.
    # The sequence number of the last Logon if it was too low, or else 0. From rule version 14 on,
    # the value survives a restart of the numbers if the client's retries count up from it
    # (`_follow_retries`).
    low_msg_seq: int = 0
    opening: int = 0  # These are the `Opening` flags of the last login.
    # Whether the client has adopted the current sequence numbers, even if none of its messages has
    # been counted yet.
    is_begun: bool = False
    # Whether the sequence numbers will continue across the start of the next trading day.
    continues: bool = False
    # Whether the sequence numbers have continued from the previous trading day into this one. From
    # rule version 14 on, the day's first accepted Logon clears the flag.
    has_continued: bool = False
    # Whether the client has reset its own sequence numbers. From rule version 14 on, the client
    # must have shown this by sending sequence number 1.
    has_reset: bool = False

    def start_day(self, heard: int, *, may_guess: bool) -> bool:
        """Start a trading day, and return whether the session's sequence numbers continue into it.

        `heard` is the last sequence number received from the client.
        """
        self.has_continued, self.continues = self.continues, False
        if not self.has_continued:
            self._end_stream(heard)
            self.low_msg_seq = 0 if may_guess else self.low_msg_seq
        return self.has_continued

    def _end_stream(self, heard: int) -> None:
        if heard or self.is_begun:
            self.old_msg_seq = heard
        self.is_begun = self.has_continued = self.has_reset = False

    def log_out(self, options: int, *, may_guess: bool) -> None:
        """Record at logout what the gateway saw of the client's sequence numbers.

        `options` has the `LogoutOption` flags, which the gateway derives from the client's first
        messages.
        """
        self.has_reset |= bool(options & LogoutOption.HAS_RESET)
        self.is_begun |= bool(options & LogoutOption.HAS_BEGUN)
        if options & LogoutOption.OLD_NUMBERS and self.low_msg_seq and not may_guess:
            # The client's numbers may be ahead only because it has counted the Logouts that
            # rejected its Logons. Keep the current numbers, so that the client can catch up.
            self.is_begun = True
        elif options & LogoutOption.OLD_NUMBERS and self.is_begun:
            self.is_begun, self.old_msg_seq = False, 0

    def judge(self, logon: Logon, clock: Clock) -> int:
        """Decide whether a FIX Logon is rejected before the session is logged in.

        Returns the `Opening` flags of the rejection, or 0 if the Logon proceeds to a login.

        A rejected Logon changes nothing, except that a too-low sequence number is recorded. If the
        session's sequence numbers are not in use yet, there is nothing to protect, so the Logon
        always proceeds.
        """
        if not (self.is_begun or logon.heard) or not logon.follows_login:
            return 0
        is_stated = self.has_reset or self._is_reset_expected(clock)
        may_restart = logon.is_low and is_stated and logon.next_expected <= 1
        is_invalid = bool(logon.options & LoginOption.INVALID)
        if may_restart or logon.options & LoginOption.BEGINS_ANEW:
            has_wrong_numbers = logon.next_expected > 1
        else:
            has_wrong_numbers = logon.is_low or logon.next_expected > logon.sent + 1
        if not (is_invalid or has_wrong_numbers):
            return 0
        if logon.is_low and not logon.options & LoginOption.ASKED_TO_BEGIN_ANEW:
            self.low_msg_seq = logon.number
            self.has_reset |= logon.number == 1 and not logon.options & LoginOption.POSS_DUP
        return Opening.DECIDED | Opening.REJECTED | (Opening.WOULD_RESTART if may_restart else 0)

    def needs_warning(self, logon: Logon, clock: Clock) -> bool:
        """Return whether an accepted Logon gets the warning REPORTS_MISSING for its numbers alone.

        The warning is then sent even if the venue has delivered every report.

        After a reset within a day, the client's application may have lost its own records together
        with its FIX message store. A client's FIX engine whose too-low Logons were rejected may
        have counted the venue's Logouts, as QuickFIX C++ does, and then skips as many messages. The
        venue cannot distinguish such an engine from any other.
        """
        if logon.options & LoginOption.BEGINS_ANEW:
            return False
        if logon.is_low:
            return not self._is_reset_expected(clock)
        return (self.is_begun or logon.heard > 0) and (self.has_reset or self.low_msg_seq > 0)

    def _is_reset_expected(self, clock: Clock) -> bool:
        return self.has_continued or not clock.is_day_open

    def log_in(self, logon: Logon, clock: Clock, *, may_guess: bool) -> bool:
        """Process a FIX Logon, and return whether the session's sequence numbers restart.

        The flags that describe the decision are stored in `opening`.

        `may_guess` is true under rule version 13, which infers a reset from the sizes of the
        numbers. Under later versions, `judge` must already have accepted the Logon.
        """
        is_used = self.is_begun or logon.heard > 0
        is_aged = self.has_continued or clock.is_long_after(self.began_ns)
        is_stale = is_aged or not clock.is_day_open
        is_asked = bool(logon.options & LoginOption.ASKED_TO_BEGIN_ANEW)
        restarts = bool(logon.options & LoginOption.BEGINS_ANEW)
        was_tentative = bool(self.opening & Opening.TENTATIVE)
        self.opening = Opening.DECIDED
        if not is_used:
            is_late = self.day_ns > 0 and clock.is_long_after(self.day_ns)
            self.continues |= is_late or not clock.is_day_open
        if restarts:
            self._end_stream(logon.heard)
            self.is_begun, self.low_msg_seq = True, 0
            self.continues = is_asked and (self.continues or (is_used and is_stale))
        elif not is_used:
            restarts = logon.number > 1 or logon.follows_login
            self._begin(logon)
            # The previous login seemed to use old sequence numbers, and this one uses new ones. The
            # client therefore resets later than the day starts, so the next day must not restart
            # them.
            self.continues |= was_tentative and self.is_begun
            if not may_guess:
                self._follow_retries(logon)
                # If the gateway will reject this Logon, the client is still expected to reset its
                # numbers.
                self.has_continued = logon.is_rejected_as_first
        elif not may_guess:
            restarts = logon.is_low
            self._accept(logon, clock)
        elif not is_asked:
            restarts = self._infer_reset(logon, is_stale=is_stale)
        if restarts or not is_used:
            self.began_ns = clock.now_ns
        if self.continues:
            self.opening |= Opening.CONTINUES
        return restarts

    def _accept(self, logon: Logon, clock: Clock) -> None:
        """Update the state for an accepted Logon of a session whose sequence numbers are in use.

        The client's FIX engine may have reset for the next day unnoticed, and then counted up to
        the expected number. That is possible after any too-low Logon, and between two days. In
        those cases, the numbers continue across the start of the next day.
        """
        self.continues |= logon.is_low or self.low_msg_seq > 0 or not clock.is_day_open
        if logon.is_low:
            self._end_stream(logon.heard)
            self.is_begun = True
            self._follow_retries(logon)
        elif logon.heard:
            self.low_msg_seq = 0
        self.has_continued = self.has_reset = False

    def _follow_retries(self, logon: Logon) -> None:
        """Clear `low_msg_seq`, unless this Logon can be the next retry of a too-low Logon.

        A too-low Logon with number 1 is always forgotten, because a client that has counted only
        the Logout for that Logon skips no report.
        """
        if not 1 < self.low_msg_seq < logon.number <= self.old_msg_seq:
            self.low_msg_seq = 0

    def _infer_reset(self, logon: Logon, *, is_stale: bool) -> bool:
        number, expected, low = logon.number, logon.heard + 1, self.low_msg_seq
        is_low = 0 < number < expected
        is_counting_up = is_low and 0 < low < number and 2 * low <= expected
        if self.has_reset or is_counting_up or (is_low and is_stale and 2 * number <= expected):
            self._end_stream(logon.heard)
            self.is_begun = self.continues = True
            self.low_msg_seq = 0
            return True
        if is_low and is_stale and 0 < low < number:
            self.opening |= Opening.WAS_LOW
        is_exact = number == expected > FIX_LONG_STREAM
        # The client's FIX engine may have used a second sequence number to reply to a Logout.
        if number == expected:
            is_doubtful = is_stale or 0 < low >= number - 2
        else:
            is_doubtful = number > expected and (is_stale or low > 0)
        if is_doubtful and logon.heard and (low or not is_exact):
            self.opening |= Opening.MAY_HAVE_RESET | (Opening.WAS_LOW if low else 0)
        self.low_msg_seq = number if is_low else 0
        return False

    def _begin(self, logon: Logon) -> None:
        """Decide from the first Logon after a restart whether the client uses the new numbers.

        A client that has kept its old sequence numbers cannot be far below its last one. If the
        client seems to have kept them, the login is marked TENTATIVE.
        """
        is_small = logon.number <= 1 or 2 * logon.number <= self.old_msg_seq + 1
        self.is_begun = is_small or logon.next_expected == 1
        if not self.is_begun:
            self.opening |= Opening.TENTATIVE


class Logon(NamedTuple):
    """A FIX Logon's sequence number and options, with the session's numbers when it arrives."""

    number: int
    options: int
    heard: int  # The last sequence number that the venue has received from the client.
    sent: int  # The last sequence number that the venue has used for a message to the client.
    follows_login: bool

    @property
    def is_low(self) -> bool:
        return 0 < self.number <= self.heard

    @property
    def is_rejected_as_first(self) -> bool:
        """Whether the gateway will reject this Logon if it is the first since the sequence
        numbers restarted.
        """
        return bool(self.options & LoginOption.INVALID) or self.next_expected > self.sent + 1

    @property
    def next_expected(self) -> int:
        return self.options >> 32


class Clock(NamedTuple):
    """The time of a Logon.

    Shape: the log's time, any midnight in the venue's time zone, and whether a trading day is open.
    """

    now_ns: int
    midnight_ns: int
    is_day_open: bool

    def is_long_after(self, since_ns: int) -> bool:
        """Return whether half a day or one of the venue's midnights has passed since `since_ns`."""
        offset_ns = _DAY_NS - self.midnight_ns % (1 << 64) % _DAY_NS
        is_same_date = (self.now_ns + offset_ns) // _DAY_NS == (since_ns + offset_ns) // _DAY_NS
        return not is_same_date or self.now_ns - since_ns >= _DAY_NS // 2
