"""The rows of orders and fills as numpy records, and their conversion to and from `OrderRow`.

Amounts are in units of 0.0001, and 0 stands for an empty value. `day` counts the ended days before
an event. This module is pure.
"""

from typing import Final

import numpy as np
import numpy.typing as npt

from oms.messages import words
from oms.messages.order import OrderState
from oms.messages.terms import NO_TERMS
from oms.venue.history.standings import factors_of
from oms.venue.history.writing.order_rows import OrderRow, e4

CODES: Final = range(256)
# An order's `reason` is a position in this list.
REASONS: Final = (
    "",
    *(words.CANCELS[code] for code in CODES),
    *(words.REPORTED_REFUSALS[code] for code in CODES),
)
FIRST_CANCEL_REASON: Final = 1
_REASON_NUMBERS: Final = {reason: number for number, reason in enumerate(REASONS)}
_FACTORS: Final = np.array([factors_of((digits, digits))[0] for digits in range(5)])


def _fields(code: str, *names: str) -> list[tuple[str, str]]:
    return [(name, code) for name in names]


ORDER: Final = np.dtype(
    [
        *_fields(
            "i8", "first_seq", "order_id", "entered_ns", "changed_ns", "price", "filled",
            "canceled", "open", "busted", "value", "kept_value", "fee", "stop_price", "shown",
            "entry_stop_price", "link_id", "last_seq",
        ),
        *_fields("u4", "session_id", "user_ref_num", "account_id", "instrument_id", "day"),
        ("parties", "u4"),  # This is a number of `Texts`, as is `capacity`.
        ("capacity", "u4"),
        ("reason", "u2"),
        *_fields(
            "u1", "side", "ord_type", "time_in_force", "status", "link_bits", "price_scale",
            "quantity_scale", "trigger", "is_named", "is_general",
        ),
        ("client_order_id", "S64"),
    ],
    align=True,
)  # fmt: skip
# These fields of a fill have the values that its order had at that time.
FROM_ORDER: Final = ("order_id", "session_id", "parties", "capacity", "client_order_id")
_OF_FILL: Final = [
    *_fields("i8", "event_seq", "first_seq", "match_id", "time_ns", "price", "qty", "value", "fee"),
    *_fields("u4", "account_id", "instrument_id", "day"),
    *_fields("u1", "side", "liquidity"),
]
FILL: Final = np.dtype([*_OF_FILL, *((one, ORDER[one]) for one in FROM_ORDER)], align=True)


class Texts(dict[str, int]):
    """Numbers the capacities and parties in the order of their first use. The empty text is 0."""

    def __init__(self) -> None:
        super().__init__({"": 0})
        self.by_number = [""]

    def __missing__(self, text: str) -> int:
        self[text] = len(self.by_number)
        self.by_number.append(text)
        return self[text]


def factors(scales: npt.NDArray[np.uint8]) -> npt.NDArray[np.int64]:
    """The factors that convert amounts with so many decimals to units of 0.0001."""
    return _FACTORS[scales]


def identity_of(row: OrderRow, texts: Texts) -> tuple[int | bytes, ...]:
    """The fields of FROM_ORDER for an order of the general code."""
    order = row.order
    name = order.client_order_id.encode("latin-1")
    return order.order_id, order.session_id, texts[row.parties], texts[row.capacity], name


def record_of(row: OrderRow, texts: Texts) -> tuple[int | bytes, ...]:
    """The fields of ORDER for an order of the general code."""
    order, (price, quantity) = row.order, row.factors
    return (
        order.first_seq, order.order_id, order.created_ns, order.updated_ns, e4(order.limit, price),
        row.filled, row.canceled, order.leaves * quantity, row.busted, row.value,
        order.value if row.busted else 0, row.fee, e4(order.terms.stop_price, price),
        e4(order.terms.display_qty, quantity), e4(order.entry_stop_price, price),
        order.link_id if order.link_bits else 0, order.event_seq, order.session_id,
        order.user_ref_num, order.account_id, order.instrument_id, row.day, texts[row.parties],
        texts[row.capacity], _REASON_NUMBERS[order.reason], order.side,
        order.ord_type, order.time_in_force, order.status, order.link_bits, *row.scales,
        order.terms.trigger, order.is_named, True, order.client_order_id.encode("latin-1"),
    )  # fmt: skip


def row_of(record: np.void, texts: Texts) -> OrderRow:
    """Restore an ordinary order, or any order that has ended, as far as the reports need it."""
    (
        first_seq, order_id, entered_ns, changed_ns, limit, filled, canceled, leaves, busted, value,
        kept_value, fee, stop_price, shown, entry_stop_price, link_id, last_seq, session_id,
        user_ref_num, account_id, instrument_id, day, parties, capacity, reason, side, ord_type,
        time_in_force, status, link_bits, price_scale, quantity_scale, trigger, is_named, _, _,
    ) = record.item()  # fmt: skip
    scales, name = (price_scale, quantity_scale), words.text(record["client_order_id"])
    price, quantity = factors_of(scales)
    traded = (filled - busted) // quantity
    order = OrderState(
        order_id, session_id, user_ref_num, account_id, instrument_id, side, ord_type,
        time_in_force, price=limit // price, order_qty=traded + leaves // quantity, traded=traded,
        value=kept_value if busted else value, leaves=leaves // quantity, status=status,
        reason=REASONS[reason], client_order_id=name, is_named=bool(is_named),
        created_ns=entered_ns, updated_ns=changed_ns, first_seq=first_seq, has_terms=True,
        terms=NO_TERMS._replace(
            stop_price=stop_price // price, display_qty=shown // quantity, trigger=trigger
        ),
        entry_stop_price=entry_stop_price // price, link_id=link_id, link_bits=link_bits,
        event_seq=last_seq,
    )  # fmt: skip
    return OrderRow(
        order, scales, (price, quantity), day, filled, canceled, busted, value, fee,
        capacity=texts.by_number[capacity], parties=texts.by_number[parties],
    )  # fmt: skip
