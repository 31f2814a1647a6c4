"""Converts an order's state to its table row and back.

Called by `order_rows.py`, and by readers of past days' orders. Pure. Columns have what differs from
order to order; the column `standing` has the rest, encoded, and most orders that ended alike share
it. Promises: `standing_of` restores exactly what was stored.
"""

from copy import copy
from typing import Final

from oms.messages.enums import TimeInForce
from oms.messages.order import OrderState, StoredOrder, read_standing, write_standing
from oms.messages.words import NS_PER_S

_TIME: Final = "(SELECT time_ns FROM entries WHERE event_seq = {})"
TIMES: Final = f"""
{_TIME.format("o.first_seq - o.place")}, {_TIME.format("o.last_seq - o.last_place")},
{_TIME.format("coalesce(o.entered_seq, o.first_seq - o.place)")}
"""
# The columns that `standing_of` takes, of order_rows AS o and kinds AS k.
COLUMNS: Final = f"""
k.standing, o.client_order_id, o.order_id, o.session_id, o.user_ref_num, o.account_id,
o.instrument_id, o.first_seq, o.last_seq, coalesce(o.price_e4, 0), o.filled_e4, o.canceled_e4,
o.open_e4, o.value_e4, o.fee_e4, {TIMES}
"""
_FACTORS: Final = (10_000, 1_000, 100, 10, 1)  # of an amount with so many digits, in 0.0001

type OrderRow = tuple[bytes, str, *tuple[int, ...]]  # A row of COLUMNS.


def factors_of(scales: tuple[int, int]) -> tuple[int, int]:
    """The factors that convert a price and a quantity to units of 0.0001."""
    return _FACTORS[scales[0]], _FACTORS[scales[1]]


def rest_of(standing: StoredOrder, *numbers: int) -> bytes:
    """Encode what the columns do not have. `numbers`: the numeric columns of COLUMNS, in order."""
    order = copy(standing.order)
    _add(order, standing[:2], numbers, -1)
    order.client_order_id = ""
    return write_standing(standing._replace(order=order))


def standing_of(rest: bytes, name: str, *numbers: int) -> StoredOrder:
    """Restore an order from a row of COLUMNS."""
    standing = read_standing(rest)
    _add(standing.order, standing[:2], numbers, 1)
    standing.order.client_order_id = name
    _repair_lifetime(standing.order)
    return standing


def _repair_lifetime(order: OrderState) -> None:
    """Releases up to 0.34.3 stored a GTT order's time of expiry as its lifetime after a split.

    Only OUCH accepts a lifetime that is longer than the time since 1970, and only in whole seconds.
    """
    stored_ns = order.terms.expire_ns
    is_time = stored_ns > order.entered_ns and stored_ns % NS_PER_S
    if is_time and order.time_in_force == TimeInForce.GTT:
        order.terms = order.terms._replace(expire_ns=stored_ns - order.entered_ns)


def _add(order: OrderState, scales: tuple[int, int], numbers: tuple[int, ...], sign: int) -> None:
    """Add the columns' numbers to the order's (`sign` 1), or subtract them (-1)."""
    (
        order_id, session_id, user_ref_num, account_id, instrument_id, first_seq, last_seq, price,
        filled, canceled, leaves, value, fee, created_ns, updated_ns, entered_ns,
    ) = numbers  # fmt: skip
    price_factor, factor = factors_of(scales)
    order.order_id += sign * order_id
    order.link_id += sign * order_id if order.link_bits else 0
    order.session_id += sign * session_id
    order.user_ref_num += sign * user_ref_num
    order.account_id += sign * account_id
    order.instrument_id += sign * instrument_id
    order.first_seq += sign * first_seq
    order.event_seq += sign * last_seq
    order.price += sign * (price // price_factor)
    order.order_qty += sign * ((filled + canceled + leaves) // factor)
    order.traded += sign * (filled // factor)
    order.leaves += sign * (leaves // factor)
    order.value += sign * value
    order.fee += sign * fee
    order.created_ns += sign * created_ns
    order.updated_ns += sign * updated_ns
    order.entered_ns += sign * entered_ns
