"""Decides when a FIX session's sequence numbers restart, from rule version 13 on.

An engine resets by its own clock without saying so, and uses a number for each attempt to log on.
The venue infers the reset from the Logon's number (gateways/README.md, The start of a FIX day).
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
    low_msg_seq: int = 0  # This is the number of the last Logon, if it was too low.
    opening: int = 0  # These are the `Opening` flags of the last login.
    is_begun: bool = False  # The client uses this stream, even if no message has been counted.
    continues: bool = False  # The next day's start does not restart the numbers.
    has_continued: bool = False
    has_reset: bool = False  # The gateway has seen that the client has reset.

    def start_day(self, heard: int) -> bool:
        """Return whether the stream continues. `heard` is the client's last number."""
        self.has_continued, self.continues = self.continues, False
        if not self.has_continued:
            self._end_stream(heard)
        return self.has_continued

    def _end_stream(self, heard: int) -> None:
        if heard or self.is_begun:
            self.old_msg_seq = heard
        self.low_msg_seq = 0
        self.is_begun = self.has_continued = self.has_reset = False

    def log_out(self, options: int) -> None:
        """Take what the gateway has learned from the client's first messages."""
        self.has_reset |= bool(options & LogoutOption.HAS_RESET)
        self.is_begun |= bool(options & LogoutOption.HAS_BEGUN)
        if options & LogoutOption.OLD_NUMBERS and self.is_begun:
            self.is_begun, self.old_msg_seq = False, 0

    def log_in(self, logon: "Logon", clock: "Clock") -> bool:
        """Set `opening`, and return whether the numbers restart."""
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
            self.is_begun = True
            self.continues = is_asked and (self.continues or (is_used and is_stale))
        elif not is_used:
            restarts = logon.number > 1 or logon.follows_login
            self._begin(logon)
            self.continues |= was_tentative and self.is_begun  # It resets after the day's start.
        elif not is_asked:
            restarts = self._infer_reset(logon, is_stale=is_stale)
        if restarts or not is_used:
            self.began_ns = clock.now_ns
        if self.continues:
            self.opening |= Opening.CONTINUES
        return restarts

    def _infer_reset(self, logon: "Logon", *, is_stale: bool) -> bool:
        number, expected, low = logon.number, logon.heard + 1, self.low_msg_seq
        is_low = 0 < number < expected
        is_counting_up = is_low and 0 < low < number and 2 * low <= expected
        if self.has_reset or is_counting_up or (is_low and is_stale and 2 * number <= expected):
            self._end_stream(logon.heard)
            self.is_begun = self.continues = True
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
    heard: int
    follows_login: bool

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
