"""Acts on the guesses that the engine makes about a client's reset under rule version 13.

The FIX session and `proposal.py` call it. The module is pure. Only that rule version sets the flags
MAY_HAVE_RESET and WAS_LOW of `Opening`, so nothing here has an effect under any other version.
"""

from collections.abc import Mapping
from typing import Final

from oms.gateways.fix.inbound import read_number
from oms.messages.enums import Opening

DOUBT_NS: Final = 10_000_000_000  # A later request for number 1 is not a reaction to the Logon.
HAS_RESET: Final = (
    "the client has reset its sequence numbers, so its next Logon restarts the venue's"
)


def is_logon_unanswered(opening: int, *, next_expected: int, begins_anew: bool) -> bool:
    """Whether the gateway closes the connection without a response to the Logon."""
    if opening & Opening.MAY_HAVE_RESET:
        return next_expected == 1
    # QuickFIX C++ would count every further Logout.
    return bool(opening & Opening.WAS_LOW) and not (begins_anew or next_expected)


class ResetGuess:
    """Watches the first session message of a client that may have reset and lost many Logons."""

    def __init__(self, opening: int, now_ns: int) -> None:
        self.is_open = bool(opening & Opening.MAY_HAVE_RESET)
        self._was_low = bool(opening & Opening.WAS_LOW)
        self._since_ns = now_ns

    def shows_reset(self, message: Mapping[bytes, bytes], now_ns: int, confirmed: int) -> bool:
        """`confirmed` is the last number that the client has confirmed."""
        if not self.is_open or message[b"35"] not in {b"0", b"1", b"2"}:
            return False
        self.is_open = False
        # QuickFIX C++ has also counted each Logout that rejected one of its Logons.
        highest = max(1, confirmed // 2) if self._was_low else 1
        return 0 < read_number(message.get(b"7")) <= highest and now_ns - self._since_ns < DOUBT_NS
