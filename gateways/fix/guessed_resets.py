"""Acts on the engine's guess that a FIX client has reset its sequence numbers (rule version 13).

The FIX session and `proposal.py` call it. The module is pure. Only that rule version sets the flags
MAY_HAVE_RESET and WAS_LOW of `Opening`, so nothing here has an effect under any other version.
"""

from collections.abc import Mapping
from typing import Final

from oms.gateways.fix.inbound import read_number
from oms.messages.enums import Opening

# A ResendRequest from MsgSeqNum 1 is a sign of a reset by the client only if it arrives within this
# time after the Logon.
DOUBT_NS: Final = 10_000_000_000
HAS_RESET: Final = (
    "the client has reset its sequence numbers, so its next Logon restarts the venue's"
)


def is_logon_unanswered(opening: int, *, next_expected: int, begins_anew: bool) -> bool:
    """Return whether to close the connection without a response to the client's Logon."""
    if opening & Opening.MAY_HAVE_RESET:
        return next_expected == 1
    # The previous Logon's MsgSeqNum was too low. QuickFIX C++ would count every further Logout as a
    # received message, so none is sent.
    return bool(opening & Opening.WAS_LOW) and not (begins_anew or next_expected)


class ResetGuess:
    """Checks a client's first session message for a sign that it has reset its sequence numbers.

    The check applies only if the engine suspects that the client has reset and lost many Logons.
    """

    def __init__(self, opening: int, now_ns: int) -> None:
        self.is_open = bool(opening & Opening.MAY_HAVE_RESET)
        self._was_low = bool(opening & Opening.WAS_LOW)
        self._since_ns = now_ns

    def shows_reset(self, message: Mapping[bytes, bytes], now_ns: int, confirmed: int) -> bool:
        """Return whether `message` is an early ResendRequest that reveals a reset by the client.

        `confirmed` is the last MsgSeqNum that the client has confirmed.
        """
        if not self.is_open or message[b"35"] not in {b"0", b"1", b"2"}:
            return False
        self.is_open = False
        # QuickFIX C++ has also counted each Logout that rejected one of its Logons, so its
        # ResendRequest can begin above 1.
        highest = max(1, confirmed // 2) if self._was_low else 1
        return 0 < read_number(message.get(b"7")) <= highest and now_ns - self._since_ns < DOUBT_NS
