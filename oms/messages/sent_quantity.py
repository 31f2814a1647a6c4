"""The quantity of a rejected FIX order that the log could not record as a number.

Called by the readers of events. Pure. If OrderQty (38) does not fit the instrument's units, the
order's quantity in the log is 0, and the FIX gateway keeps the field in the order's echo text.
"""

import re
from decimal import Decimal
from typing import Final

from oms.bounds import ORDER_QTY_MAX
from oms.messages.enums import EventKind
from oms.messages.event_records import echo_of, pick
from oms.messages.words import MONEY_DIGITS

_QTY: Final = pick("qty")
_ORDER_QTY: Final = re.compile(rb"(?:^|\x01)38=(-?(?:\d+\.?\d*|\.\d+))(?:\x01|$)")


def sent_quantity(data: bytes | memoryview, offset: int) -> str:
    """Return the OrderQty (38) of a rejected FIX order whose quantity the log recorded as 0.

    The result is decimal text from the order's echo text. It is "" if the event at `offset` is not
    such a rejection.
    """
    if data[offset] != EventKind.ORDER_REJECTED or _QTY.unpack_from(data, offset)[0]:
        return ""
    found = _ORDER_QTY.search(echo_of(data, offset))
    if found is None or not (quantity := Decimal(found[1].decode())):
        return ""
    text = f"{quantity:f}"
    return text.rstrip("0").removesuffix(".") if "." in text else text


def sent_quantity_e4(data: bytes | memoryview, offset: int) -> int:
    """Return `sent_quantity`, a rejected FIX order's OrderQty (38), in units of 0.0001.

    The result is 0 if there is none, or if it has more decimals, is negative or exceeds
    ORDER_QTY_MAX.
    """
    whole, _, fraction = sent_quantity(data, offset).partition(".")
    if not whole.isdigit() or int(whole) > ORDER_QTY_MAX or len(fraction) > MONEY_DIGITS:
        return 0
    return int(whole + fraction.ljust(MONEY_DIGITS, "0"))
