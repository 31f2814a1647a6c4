"""The shape of one complete set of the texts that are generated for FIX Text (58).

These texts are not stored in the log. They are generated again for a ResendRequest and for
`oms fix log`, so a set never changes once it has been released. `texts.py` selects the set for an
event.
"""

from collections.abc import Mapping
from typing import NamedTuple

from oms.messages.reasons import CancelReason
from oms.messages.refusals import Meaning


class LogonTexts(NamedTuple):
    """The reasons for which a Logon receives a Logout, as format strings."""

    wrong_version: str  # {right}, {wrong}
    encrypted: str
    wrong_heartbeat: str  # {most}
    reset_with_number: str
    reset_with_next_expected: str
    number_too_low: str  # {expected}, {number}
    next_expected_too_high: str  # {next_number}
    number_too_high: str  # {expected}, {number}


class Wording(NamedTuple):
    """All generated texts. The tables of FIX's own wording are keyed by the reason's name."""

    meanings: Mapping[int, Meaning]  # The reject texts that all protocols share.
    rejects: Mapping[str, str]  # For rejections without figures; {price} and {qty} are the maxima.
    rejected_changes: Mapping[str, str]  # For a replace or cancel that does not match its order.
    unknown_maximum: str  # Stands for {price} and {qty} if the instrument is unknown.
    ouch_order: str
    other_cl_ord_id: str  # {cl_ord_id}
    canceled: dict[int, bytes]  # By CancelReason. A cancel by the order's owner has no text.
    disconnected: bytes
    split: bytes
    triggered: bytes
    protected: bytes
    dormant: bytes
    released: bytes
    busted: bytes  # The ExecID, OrderID, quantity, symbol and price.
    logon: LogonTexts
    still_open: str = ""  # Replaces `other_cl_ord_id` if the request used the current ClOrdID.
    dividend: bytes = b""


def cancel_texts(**by_reason: str) -> dict[int, bytes]:
    """Prefix each text with the name of its reason, and key it by the reason's code."""
    return {int(CancelReason[name]): f"{name}: {text}".encode() for name, text in by_reason.items()}
