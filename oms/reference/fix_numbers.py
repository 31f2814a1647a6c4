"""Decides when a FIX session's sequence numbers restart, from rule version 13 on.

An engine resets by its own clock without saying so, and uses a number for each attempt to log on.
docs/reference/fix-resets.md has the rules of version 14. Version 13 guesses a reset from the sizes
of the numbers instead (`_infer_reset`).
"""

from dataclasses import dataclass
from typing import Final, NamedTuple

from oms.bounds import FIX_LONG_STREAM
from oms.messages.enums import LoginOption, LogoutOption, Opening

_DAY_NS: Final = 86_400_000_000_000


@dataclass(slots=True)
class FixNumbers:
    """The digest has the fields in this order."""

    day_ns: int = 0  # The trading day began at this time. It is 0 on the session's first day.
    began_ns: int = 0  # This is the time of the stream's first Logon.
    old_msg_seq: int = 0  # This is the client's last number in the stream before this one.
    # This is the number of the last Logon, if it was too low. From rule version 14 on, it outlasts
    # a restart if the client's retries continue from it (`_follow_retries`).
    low_msg_seq: int = 0
    opening: int = 0  # These are the `Opening` flags of the last login.
    is_begun: bool = False  # The client uses this stream, even if no message has been counted.
    continues: bool = False  # The next day's start does not restart the numbers.
    # The numbers have continued into this day. From rule version 14 on, the day's first accepted
    # Logon clears the flag.
    has_continued: bool = False
    # The client has reset. From rule version 14 on, it has stated so by sending the number 1.
    has_reset: bool = False

    def start_day(self, heard: int, *, may_guess: bool) -> bool:
        """Return whether the stream continues. `heard` is the client's last number."""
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
        """Take what the gateway has learned from the client's first messages."""
        self.has_reset |= bool(options & LogoutOption.HAS_RESET)
        self.is_begun |= bool(options & LogoutOption.HAS_BEGUN)
        if options & LogoutOption.OLD_NUMBERS and self.low_msg_seq and not may_guess:
            self.is_begun = True  # The client may only have counted Logouts, so let it catch up.
        elif options & LogoutOption.OLD_NUMBERS and self.is_begun:
            self.is_begun, self.old_msg_seq = False, 0

    def judge(self, logon: "Logon", clock: "Clock") -> int:
        """Return the `Opening` of a Logon that is rejected without a login, or 0 for any other.

        A rejected Logon changes nothing, except that a low number is noted. Numbers that are not in
        use have nothing to protect, so their Logons always log in.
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

    def needs_warning(self, logon: "Logon", clock: "Clock") -> bool:
        """Whether an accepted Logon gets REPORTS_MISSING, whatever the venue has delivered.

        After a reset within a day, the application may have lost its books with the store. An
        engine whose low Logons were rejected may have counted their Logouts, as QuickFIX C++ does,
        and then skips as many messages. The venue cannot tell that engine from any other.
        """
        if logon.options & LoginOption.BEGINS_ANEW:
            return False
        if logon.is_low:
            return not self._is_reset_expected(clock)
        return (self.is_begun or logon.heard > 0) and (self.has_reset or self.low_msg_seq > 0)

    def _is_reset_expected(self, clock: "Clock") -> bool:
        return self.has_continued or not clock.is_day_open

    def log_in(self, logon: "Logon", clock: "Clock", *, may_guess: bool) -> bool:
        """Set `opening`, and return whether the numbers restart.

        Unless the venue `may_guess`, `judge` has accepted the Logon.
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
            self.continues |= was_tentative and self.is_begun  # It resets after the day's start.
            if not may_guess:
                self._follow_retries(logon)
                self.has_continued = logon.is_rejected_as_first  # A reset is still expected.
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

    def _accept(self, logon: "Logon", clock: "Clock") -> None:
        """An engine may have reset for the next day unnoticed, and then counted up to the expected
        number. That is possible after any low Logon, and between two days. Its numbers continue.
        """
        self.continues |= logon.is_low or self.low_msg_seq > 0 or not clock.is_day_open
        if logon.is_low:
            self._end_stream(logon.heard)
            self.is_begun = True
            self._follow_retries(logon)
        elif logon.heard:
            self.low_msg_seq = 0
        self.has_continued = self.has_reset = False

    def _follow_retries(self, logon: "Logon") -> None:
        """Forget the low Logons of the old stream, unless this Logon can be their next retry.

        A client that has counted only the Logout for number 1 skips nothing.
        """
        if not 1 < self.low_msg_seq < logon.number <= self.old_msg_seq:
            self.low_msg_seq = 0

    def _infer_reset(self, logon: "Logon", *, is_stale: bool) -> bool:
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
        if number == expected:  # An engine may have used a second number to answer a Logout.
            is_doubtful = is_stale or 0 < low >= number - 2
        else:
            is_doubtful = number > expected and (is_stale or low > 0)
        if is_doubtful and logon.heard and (low or not is_exact):
            self.opening |= Opening.MAY_HAVE_RESET | (Opening.WAS_LOW if low else 0)
        self.low_msg_seq = number if is_low else 0
        return False

    def _begin(self, logon: "Logon") -> None:
        """A client that has kept its numbers cannot be much below its last one."""
        is_small = logon.number <= 1 or 2 * logon.number <= self.old_msg_seq + 1
        self.is_begun = is_small or logon.next_expected == 1
        if not self.is_begun:
            self.opening |= Opening.TENTATIVE


class Logon(NamedTuple):
    """A LOGIN's `msg_seq` and options, and the state of the stream that it finds."""

    number: int
    options: int
    heard: int  # This is the client's last number.
    sent: int  # This is the venue's last number.
    follows_login: bool

    @property
    def is_low(self) -> bool:
        return 0 < self.number <= self.heard

    @property
    def is_rejected_as_first(self) -> bool:
        """Whether the gateway will reject this Logon, if it is the first one of a stream."""
        return bool(self.options & LoginOption.INVALID) or self.next_expected > self.sent + 1

    @property
    def next_expected(self) -> int:
        return self.options >> 32


class Clock(NamedTuple):
    """Shape: the log's time, any midnight of the venue, and whether a trading day is open."""

    now_ns: int
    midnight_ns: int
    is_day_open: bool

    def is_long_after(self, since_ns: int) -> bool:
        """Whether half a day or a midnight has passed."""
        offset_ns = _DAY_NS - self.midnight_ns % (1 << 64) % _DAY_NS
        is_same_date = (self.now_ns + offset_ns) // _DAY_NS == (since_ns + offset_ns) // _DAY_NS
        return not is_same_date or self.now_ns - since_ns >= _DAY_NS // 2
