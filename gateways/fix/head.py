"""Checks the CompIDs and times in the head of a client's message, and the length of its ids.

Called by the FIX session. Pure. Missing and empty fields are refused later, by the dictionary.
"""

from typing import Final

from oms.gateways.fix.dictionary import REQUIRED_MISSING, WRONG_VALUE, Fault, fault_of
from oms.gateways.fix.resends import CLOCKS_APART_NS
from oms.gateways.fix.translate import ASKED_MARK, QUESTION_MARK, TEXT_BYTES_MAX, Fields
from oms.wire.fix import SOH
from oms.wire.fix_values import read_time

# Values of FIX 373 beside the dictionary's. A client that gets one of these is logged out.
COMP_ID: Final = 9
SENDING_TIME: Final = 10
_IDS: Final = {
    b"11": TEXT_BYTES_MAX, b"41": TEXT_BYTES_MAX, b"112": TEXT_BYTES_MAX,
    b"584": TEXT_BYTES_MAX - len(QUESTION_MARK),
    b"790": TEXT_BYTES_MAX - len(ASKED_MARK + SOH),
}  # fmt: skip
_BAD_SENDING_TIME: Final = Fault(SENDING_TIME, b"", "SendingTime accuracy problem")


def is_in_time(message: Fields, log_ns: int) -> bool:
    sent_ns = read_time(message.get(b"52", b""))
    return sent_ns is not None and abs(sent_ns - log_ns) <= CLOCKS_APART_NS


def check_head(message: Fields, logon: Fields, log_ns: int) -> Fault | None:
    """Check that 49 and 56 are still those of the Logon, and that 52 is near the log's time."""
    if any((message.get(tag) or logon[tag]) != logon[tag] for tag in (b"49", b"56")):
        return Fault(COMP_ID, b"", "CompID problem")
    if read_time(message.get(b"52", b"")) is not None and not is_in_time(message, log_ns):
        return _BAD_SENDING_TIME
    return None


def check_repeat(message: Fields) -> Fault | None:
    """Check a message that is sent again (43=Y): it must have the time of its first sending."""
    first_ns, sent_ns = (read_time(message.get(tag, b"")) for tag in (b"122", b"52"))
    if first_ns is None:
        return fault_of(REQUIRED_MISSING, b"122")
    return _BAD_SENDING_TIME if sent_ns is not None and first_ns > sent_ns else None


def check_ids(message: Fields) -> Fault | None:
    """Refuse ids that are too long for the log, instead of cutting them."""
    for tag, bytes_max in _IDS.items():
        if len(message.get(tag, b"")) > bytes_max:
            return Fault(WRONG_VALUE, tag, f"the value must not exceed {bytes_max} characters")
    return None
