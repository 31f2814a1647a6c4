"""Defines the structure of one complete set of the texts that are generated for FIX Text (58).

These texts are not stored in the log. They are generated again for a ResendRequest and for
`oms fix log`, so a set never changes once it has been released. `texts.py` selects the set for an
event.
"""

from collections.abc import Mapping
from typing import NamedTuple

from oms.messages.declared_reason import Meaning
from oms.messages.reasons import CancelReason


class LogonTexts(NamedTuple):
    """The reasons for which a Logon receives a Logout, as format strings."""

    wrong_version: str  # The placeholders are {right} and {wrong}.
    encrypted: str
    wrong_heartbeat: str  # The placeholder {most} is the maximum HeartBtInt.
    reset_with_number: str
    reset_with_next_expected: str
    number_too_low: str  # The placeholders are {expected} and {number}.
    next_expected_too_high: str  # The placeholder is {next_number}.
    number_too_high: str  # The placeholders are {expected} and {number}.


class Wording(NamedTuple):
    """One complete set of the texts that are generated for Text (58).

    `rejects` and `rejected_changes` are keyed by the name of the reject reason.
    """

    meanings: Mapping[int, Meaning]  # The reject texts that all protocols share.
    # These texts are for rejections that carry no figures, such as a limit. The placeholders
    # {price} and {qty} are the largest valid price and quantity.
    rejects: Mapping[str, str]
    # These texts are for a replace or cancel that does not match its order.
    rejected_changes: Mapping[str, str]
    unknown_maximum: str  # This text replaces {price} and {qty} if the instrument is unknown.
    ouch_order: str
    other_cl_ord_id: str  # The placeholder {cl_ord_id} is the order's current ClOrdID.
    # The key is a CancelReason. A cancel by the order's owner has no text.
    canceled: dict[int, bytes]
    disconnected: bytes
    split: bytes
    triggered: bytes
    protected: bytes
    dormant: bytes
    released: bytes
    # The placeholders are the busted trade's ExecID, OrderID, quantity, symbol and price.
    busted: bytes
    logon: LogonTexts
    # This text replaces `other_cl_ord_id` if the request used the order's current ClOrdID.
    still_open: str = ""
    dividend: bytes = b""


def cancel_texts(**by_reason: str) -> dict[int, bytes]:
    """Prefix each text with the name of its reason, and key it by the reason's code."""
    return {int(CancelReason[name]): f"{name}: {text}".encode() for name, text in by_reason.items()}
