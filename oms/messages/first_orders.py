"""Defines the record that describes the existing order when a duplicate ClOrdID is rejected.

From rule version 11, an ORDER_NAME with the role FIRST_ORDER precedes the ORDER_REJECTED of a new
order whose client order ID already belongs to an order. The reference engine writes the record, and
the FIX gateway and its checker read it. The rejection and its other leading records still describe
the request, so readers that skip this record see no change of the existing order.
"""

import struct
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.messages.enums import EventKind, NameRole
from oms.messages.event_records import OrderName, lead_of, place_of, unpack_order_name

# An ORDER_NAME record with the role FIRST_ORDER has these fields instead of a client order ID:
# account_id, instrument_id, order_id, side, whether the order is dormant (waiting outside the
# book), its scale mark, and its attributes in the layout of ORDER_TERMS.
DESCRIPTION: Final = struct.Struct("<IIQB?B5x40s")
_DESCRIPTION_AT: Final = place_of("client_order_id")
_ROLE_AT: Final = place_of("role")


class FirstOrder(NamedTuple):
    """An order as it was when a second order with its client order ID was rejected."""

    account_id: int
    instrument_id: int
    order_id: int
    side: int
    is_dormant: bool
    scale_mark: int
    terms: bytes
    state: OrderName  # The order's status and traded sums. The field `client_order_id` is empty.


def first_order_at(data: bytes, offset: int) -> FirstOrder | None:
    """Return the existing order whose client order ID the order rejected at `offset` repeats.

    The result is None if the event is not an ORDER_REJECTED with a FIRST_ORDER record before it.
    """
    if data[offset] != EventKind.ORDER_REJECTED:
        return None
    for at in range(offset - lead_of(data, offset) * EVENT_BYTES, offset, EVENT_BYTES):
        if data[at] == EventKind.ORDER_NAME and data[at + _ROLE_AT] == NameRole.FIRST_ORDER:
            state = unpack_order_name(data, at)._replace(client_order_id=b"")
            return FirstOrder._make((*DESCRIPTION.unpack_from(data, at + _DESCRIPTION_AT), state))
    return None
