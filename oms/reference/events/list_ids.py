"""Puts the ListID of a linked order into the rejection of a FIX session's cancel or replace.

named_commands.py calls this module, which changes no state. The FIX gateway begins the echo text of
a list's order with the ListID (66), and ends the echo text of a request with a note about a
rejected field. The rejection has these two fields, so every gateway writes the same
OrderCancelReject.
"""

from oms.messages.enums import Protocol
from oms.messages.rule_versions import RULES_REQUIRED_FIELDS
from oms.messages.signed import ECHO_BYTES_MAX
from oms.reference.state.state import Session, Venue

_LIST_ID = b"66="
_SOH = b"\x01"


def echo_of_rejection(venue: Venue, asker: Session, root: int, echo: bytes) -> bytes:
    """Return the echo text for the rejection of a cancel or replace whose own text is `echo`.

    If a FIX session's order has a ListID (66), the result is that ListID and the last field of
    `echo`. `root` is the slot of the order's first client order ID, or 0.
    """
    if asker.protocol != Protocol.FIX or venue.numbers.rule_version < RULES_REQUIRED_FIELDS:
        return echo
    order, name = venue.client_order_ids.orders.get(root), venue.client_order_ids.names.get(root)
    kept = order.echo if order else name.echo if name and name.repeats_echo else b""
    if not kept.startswith(_LIST_ID):
        return echo
    note = _SOH + echo.rpartition(_SOH)[2] if echo else b""
    return (kept.partition(_SOH)[0] + note)[:ECHO_BYTES_MAX].rstrip(b"\0")
