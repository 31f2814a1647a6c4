"""Makes the open orders of the reporting database equal to those of a snapshot.

Called by `bridging.py`. Each order that is open on either side of the gap gets an event `GAP`, and
a row in `gap_orders` that states which of its figures are unknown. An order that was entered during
the gap takes the number of one of the missing events as its key.
"""

import sqlite3
from typing import Final

from oms._core.engine import Engine
from oms.messages.enums import OrdStatus, TimeInForce
from oms.messages.order import OrderState
from oms.messages.terms import NO_TERMS
from oms.messages.views import OrderDetails, OrderView
from oms.venue.history.gaps import GAP
from oms.venue.history.store import Rows
from oms.venue.history.writing.names import Names
from oms.venue.history.writing.order_rows import ENTRY, EVENT, OrderRow, e4, open_orders

_LACKS: Final = """
INSERT INTO gap_orders VALUES (?, ?, ?, ?) ON CONFLICT DO UPDATE SET
  lacks_fills = max(lacks_fills, excluded.lacks_fills),
  lacks_value = max(lacks_value, excluded.lacks_value)
"""
_TERMS_OF_VIEW: Final = ("stop_price", "display_qty", "trail", "trigger", "peg_offset")
_IS_OPEN: Final = "the order was open after a missing part of the log"
_HAS_ENDED: Final = "the order ended or was replaced in a missing part of the log"


def carry_orders(
    db: sqlite3.Connection, engine: Engine, names: Names, rows: Rows, *, stored_seq: int, day: int
) -> dict[int, OrderRow]:
    """Return the changed orders by first_seq, and append the rows of the other tables to `rows`.

    `stored_seq` is the last event before the gap.
    """
    entry_seq, time_ns = stored_seq + 1, engine.last_timestamp_ns
    rows[ENTRY].append((entry_seq, engine.applied_index, time_ns))
    stored = {row.order.order_id: row for row in open_orders(db)}
    changed: dict[int, OrderRow] = {}

    def write(row: OrderRow, explanation: str, *, lacks_fills: bool, lacks_value: bool) -> None:
        order, (price, quantity) = row.order, row.factors
        is_new = order.first_seq > stored_seq
        # The report `order` merges the events of a link, so they need different numbers.
        nth = order.link.place if order.link_bits else 0
        seq = order.first_seq if is_new else min(entry_seq + nth, engine.event_seq)
        order.event_seq, order.updated_ns, row.last_place = seq, time_ns, seq - entry_seq
        rows[EVENT].append((
            order.first_seq, seq, row.last_place, order.order_id, GAP, "", e4(order.limit, price),
            order.order_qty * quantity, order.leaves * quantity, 0, explanation,
        ))  # fmt: skip
        row.record_former_ids(seq, rows)
        changed[order.first_seq] = row
        rows[_LACKS].append((order.first_seq, int(is_new), int(lacks_fills), int(lacks_value)))

    place = 0
    for details in sorted(engine.order_details(), key=_order_of_entry):
        row = stored.pop(details.view.order_id, None)
        if row is None:
            row = _new_row(details.view, names, day=day, time_ns=time_ns)
            row.order.first_seq, row.place = entry_seq + place, place
            place += 1
        filled_before = row.filled
        _take_state(row, details)
        has_traded = row.filled != filled_before
        lacks_value = has_traded and not row.order.is_named
        write(row, _IS_OPEN, lacks_fills=has_traded, lacks_value=lacks_value)
    for row in stored.values():
        row.canceled += row.order.leaves * row.factors[1]
        row.order.leaves, row.order.status, row.order.reason = 0, int(OrdStatus.CANCELED), GAP
        write(row, _HAS_ENDED, lacks_fills=True, lacks_value=True)
    return changed


def _order_of_entry(details: OrderDetails) -> tuple[int, int]:
    return details.view.link_id or details.view.order_id, details.view.link.place


def _new_row(view: OrderView, names: Names, *, day: int, time_ns: int) -> OrderRow:
    order = OrderState(
        view.order_id, view.session_id, view.user_ref_num, view.account_id, view.instrument_id,
        view.side, created_ns=time_ns, entered_ns=time_ns, link_id=view.link_id,
        link_bits=view.link_bits,
    )  # fmt: skip
    return OrderRow(order, names.scales[view.instrument_id], names.factors[view.instrument_id], day)


def _take_state(row: OrderRow, details: OrderDetails) -> None:
    order, view, factor = row.order, details.view, row.factors[1]
    order.session_id = view.session_id
    order.user_ref_num = view.user_ref_num or order.user_ref_num
    order.ord_type, order.time_in_force = view.ord_type, view.time_in_force
    order.price, order.leaves = view.price, view.leaves_qty
    if details.client_order_id is None:  # The engine subtracts no bust from such an order.
        order.traded = max(0, view.cum_qty - row.busted // factor)
    else:
        order.client_order_id, order.is_named = details.client_order_id, True
        row.value += details.value - order.value
        order.traded, order.value = view.cum_qty, details.value
    order.order_qty = order.traded + order.leaves
    order.status = int(OrdStatus.PARTIALLY_FILLED if order.traded else OrdStatus.NEW)
    order.is_hidden, order.is_dormant = view.is_hidden, view.is_dormant
    order.entry_stop_price = view.first_stop
    terms = {name: details.terms.get(name, 0) for name in NO_TERMS._fields}
    terms |= {name: getattr(view, name) or terms[name] for name in _TERMS_OF_VIEW}
    is_duration = view.time_in_force == TimeInForce.GTT
    terms["expire_ns"] = view.expires_ns - (order.entered_ns if is_duration else 0)
    order.terms, order.has_terms = NO_TERMS._replace(**terms), True
    row.filled = order.traded * factor + row.busted
    row.fee_account_id, row.queued_as = details.fee_account_id, view.public_id or view.order_id
