"""Learns from a client's first messages whether it uses the same sequence numbers as the venue.

The FIX session passes in the messages after a Logon. The module is pure. The engine has decided
what the Logon's number can show (gateways/README.md, The start of a FIX day).
"""

import re
from collections.abc import Mapping
from typing import Final, NamedTuple

from oms.gateways.fix.inbound import read_number
from oms.gateways.fix.receipts import Receipts
from oms.messages.enums import LogoutOption, Opening

HOLD_NS: Final = 1_000_000_000  # A client with old numbers normally leaves within this time.
DOUBT_NS: Final = 10_000_000_000  # A later request for number 1 is not a reaction to the Logon.
OLD_NUMBERS: Final = (
    "the client has kept its old sequence numbers, but the venue's have restarted; set the engine's"
    " daily reset (StartTime and EndTime) to a time between two trading days, or set ResetOnLogon=Y"
)
_ABOUT_NUMBERS: Final = re.compile(rb"seq.{0,40}(low|expect)", re.IGNORECASE)
_EXPECTED: Final = re.compile(rb"expect[a-z]{0,3}\W{1,3}(\d{1,10})", re.IGNORECASE)


class Ending(NamedTuple):
    """Shape: the reason for closing the connection, and the options of its logout."""

    reason: str
    options: LogoutOption


HAS_RESET: Final = Ending(
    "the client has reset its sequence numbers, so its next Logon restarts the venue's",
    LogoutOption.HAS_RESET,
)


class OpeningWatch:
    """`has_first_gap` is whether the venue lacks the client's messages from number 1 on."""

    def __init__(self, flags: int, *, has_first_gap: bool, now_ns: int) -> None:
        self.flags = Opening(flags)
        self.is_tentative = Opening.TENTATIVE in self.flags
        self._may_refuse = has_first_gap and Opening.DECIDED in self.flags
        self._may_have_reset = Opening.MAY_HAVE_RESET in self.flags
        self._since_ns = now_ns

    @property
    def is_watching(self) -> bool:
        return self.is_tentative or self._may_refuse or self._may_have_reset

    def holds_reports(self, now_ns: int) -> bool:
        """A report that is written to a client who then leaves without a word is uncertain."""
        is_silent = self.is_tentative and self._may_refuse and now_ns - self._since_ns < HOLD_NS
        return is_silent and Opening.HAS_CARRIED in self.flags

    def take(
        self, message: Mapping[bytes, bytes], now_ns: int, receipts: Receipts
    ) -> Ending | None:
        """Return how the connection must end, or None if it continues."""
        msg_type, text = message[b"35"], message.get(b"58", b"")
        may_refuse, self._may_refuse = self._may_refuse, False
        if may_refuse and msg_type == b"5" and _ABOUT_NUMBERS.search(text):
            return self._refusal(text, has_reports=receipts.has_new_reports)
        if self._may_have_reset and msg_type in {b"0", b"1", b"2"}:
            self._may_have_reset = False
            first = read_number(message.get(b"7"))
            # QuickFIX C++ has also counted each Logout that rejected one of its Logons.
            highest = max(1, receipts.confirmed // 2) if Opening.WAS_LOW in self.flags else 1
            if 0 < first <= highest and now_ns - self._since_ns < DOUBT_NS:
                return HAS_RESET
        return None

    def _refusal(self, text: bytes, *, has_reports: bool) -> Ending:
        """A client that has only counted an earlier Logon and ResendRequest would skip nothing."""
        expected = _EXPECTED.search(text)
        harmless = 2 if has_reports or Opening.HAS_CARRIED in self.flags else 3
        if expected is None or int(expected[1]) > harmless:
            return Ending(OLD_NUMBERS, LogoutOption.UNUSED | LogoutOption.OLD_NUMBERS)
        reason = (
            "the client has counted an earlier response, so its next Logon gets a higher number"
        )
        return Ending(reason, LogoutOption.UNUSED | LogoutOption.HAS_BEGUN)


class LostLogons:
    """Follows each session's Logons that count up from 1, until this gateway accepts one.

    The log lacks a Logon with a wrong password, although its number shows that the engine has
    reset. Anyone can send such a Logon, so it is only evidence for the client's own next request.
    """

    def __init__(self) -> None:
        self._last_numbers: dict[int, int] = {}

    def note(self, session_id: int, number: int) -> None:
        if number == self._last_numbers.pop(session_id, 0) + 1 or number == 1:
            self._last_numbers[session_id] = number

    def suggest_reset(self, session_id: int) -> bool:
        """Whether lost Logons have led from number 1 to the session's latest one."""
        return self._last_numbers.get(session_id, 0) > 1

    def forget(self, session_id: int) -> None:
        self._last_numbers.pop(session_id, None)
