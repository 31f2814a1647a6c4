"""Reads the events of a dividend or delisting, and computes its amounts.

A command that takes effect writes CORPORATE_ACTION, then the events of the orders that it changes,
then one PAYMENT for each holder. Neither kind belongs to a session or a topic, so no client gets
them. An amount per share is for a whole share, in 10^-6 of the instrument's currency.

If a dividend lowers the price of a market order in an auction, the order's event has the order type
MARKET and shows no quantity. The ORDER_RESTATED of a dividend has the order's time in force, from
which a reader can tell whether the order is public.
"""

from fractions import Fraction
from typing import Final, NamedTuple

from oms.bounds import PER_SHARE_SCALE
from oms.messages.event_records import pick

_MONEY_SCALE: Final = 4


class CorporateAction(NamedTuple):
    """A CORPORATE_ACTION event. Its prices are in the instrument's price units."""

    command: int  # This is PAY_DIVIDEND or DELIST.
    timestamp_ns: int
    instrument_id: int
    per_share: int
    price_before: int  # This is the last price, or else the reference price, or else 0.
    payment_key: int
    price_fall: int  # The dividend in price units, rounded up, or 0 for a delisting.


class Payment(NamedTuple):
    """A PAYMENT event. For a short position, `position` and `payment` are negative."""

    command: int
    timestamp_ns: int
    account_id: int
    instrument_id: int
    per_share: int
    payment: int
    payment_key: int
    position: int  # The quantity held before the action. A delisting closes the position.


_ACTION: Final = pick("reason", *CorporateAction._fields[1:])
_PAYMENT: Final = pick("reason", *Payment._fields[1:])


def action_at(data: bytes | memoryview, offset: int) -> CorporateAction:
    return CorporateAction._make(_ACTION.unpack_from(data, offset))


def payment_at(data: bytes | memoryview, offset: int) -> Payment:
    return Payment._make(_PAYMENT.unpack_from(data, offset))


def price_unit(price_scale: int) -> int:
    """Return one price unit of the instrument as an amount per share, in 10^-6 of its currency."""
    return int(10 ** (PER_SHARE_SCALE - price_scale))


def price_fall(per_share: int, price_scale: int) -> int:
    """Return a dividend in price units, rounded up."""
    return -(-per_share // price_unit(price_scale))


def payment_for(position: int | Fraction, per_share: int, quantity_scale: int) -> int:
    """Return the cash that a position receives at `per_share`, rounded toward zero."""
    divisor = int(10 ** (quantity_scale + PER_SHARE_SCALE - _MONEY_SCALE))
    size = max(position, -position) * per_share // divisor
    return size if position >= 0 else -size
